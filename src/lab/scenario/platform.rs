//! The lab's platform: nodes, OpenShift and storage.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::workloads::PvcRow;
use crate::lab::{
    objects::{claim, class, node, put, stamp},
    sim::provision::PROTECTION,
    world::World,
};

/// Name, address and network speed of each node.
const NODES: [(&str, &str, &str); 3] = [
    ("wow-ocp-node2", "172.16.100.102", "10g"),
    ("wow-ocp-node3", "172.16.100.103", "10g"),
    ("wow-ocp-node4", "172.16.100.104", "1g"),
];

/// Creates all platform objects.
pub(super) fn build(world: &World, at: Timestamp) {
    nodes(world, at);
    openshift(world, at);
    classes(world, at);
    local_storage(world, at);
    library(world, at);
}

fn nodes(world: &World, at: Timestamp) {
    for (name, address, links) in NODES {
        put(world, node(name, address, links), at);
        put(
            world,
            json!({"kind": "Lease", "metadata": {"namespace": "kube-node-lease", "name": name}, "spec": {"holderIdentity": name, "leaseDurationSeconds": 40, "renewTime": stamp(at)}}),
            at,
        );
        let drivers = json!([{"name": "topolvm.io", "nodeID": name, "topologyKeys": ["topology.topolvm.io/node"]}, {"name": "org.democratic-csi.truenas-nfs", "nodeID": name}]);
        put(
            world,
            json!({"kind": "CSINode", "metadata": {"name": name}, "spec": {"drivers": drivers}}),
            at,
        );
    }
}

/// The ClusterOperators of a cluster of this size.
const OPERATORS: [&str; 20] = [
    "authentication",
    "baremetal",
    "cloud-credential",
    "config-operator",
    "console",
    "dns",
    "etcd",
    "image-registry",
    "ingress",
    "kube-apiserver",
    "kube-controller-manager",
    "kube-scheduler",
    "machine-config",
    "marketplace",
    "monitoring",
    "network",
    "node-tuning",
    "openshift-apiserver",
    "operator-lifecycle-manager",
    "storage",
];

/// Builds conditions. OpenShift's kinds require `lastTransitionTime` on each.
fn conditions(at: Timestamp, states: &[(&str, bool)]) -> Value {
    states.iter()
        .map(|(kind, is_true)| json!({"type": kind, "status": if *is_true { "True" } else { "False" }, "lastTransitionTime": stamp(at)}))
        .collect()
}

fn openshift(world: &World, at: Timestamp) {
    let image = format!(
        "quay.io/openshift-release-dev/ocp-release@sha256:{}",
        "4f".repeat(32)
    );
    let settled = [
        ("Available", true),
        ("Failing", false),
        ("Progressing", false),
    ];
    put(
        world,
        json!({"kind": "ClusterVersion", "metadata": {"name": "version"}, "spec": {"clusterID": "5f0e0b52-1f0c-4d6b-9c4f-3d2a7e6b8c10", "channel": "stable-4.20"}, "status": {"desired": {"version": "4.20.6", "image": image}, "history": [{"state": "Completed", "version": "4.20.6", "image": image, "startedTime": stamp(at), "completionTime": stamp(at), "verified": true}], "observedGeneration": 1, "versionHash": "dGhlIGxhYg==", "availableUpdates": null, "conditions": conditions(at, &settled)}}),
        at,
    );
    let settled = [
        ("Available", true),
        ("Degraded", false),
        ("Progressing", false),
    ];
    for name in OPERATORS {
        put(
            world,
            json!({"kind": "ClusterOperator", "metadata": {"name": name}, "spec": {}, "status": {"versions": [{"name": "operator", "version": "4.20.6"}], "conditions": conditions(at, &settled)}}),
            at,
        );
    }
    put(
        world,
        json!({"kind": "MachineConfigPool", "metadata": {"name": "master"}, "status": {"machineCount": 3, "readyMachineCount": 3, "updatedMachineCount": 3, "degradedMachineCount": 0, "conditions": conditions(at, &[("Updated", true)])}}),
        at,
    );
}

fn classes(world: &World, at: Timestamp) {
    put(
        world,
        class(
            "truenas-nfs",
            "org.democratic-csi.truenas-nfs",
            "Immediate",
            true,
        ),
        at,
    );
    put(
        world,
        class(
            "truenas-iscsi",
            "org.democratic-csi.truenas-iscsi",
            "Immediate",
            false,
        ),
        at,
    );
    put(
        world,
        class("lvms-vg1", "topolvm.io", "Immediate", false),
        at,
    );
    for (name, driver) in [
        ("truenas-nfs", "org.democratic-csi.truenas-nfs"),
        ("lvms-vg1", "topolvm.io"),
    ] {
        put(
            world,
            json!({"kind": "VolumeSnapshotClass", "metadata": {"name": name}, "driver": driver, "deletionPolicy": "Delete"}),
            at,
        );
    }
    for name in [
        "org.democratic-csi.truenas-nfs",
        "org.democratic-csi.truenas-iscsi",
        "topolvm.io",
    ] {
        put(
            world,
            json!({"kind": "CSIDriver", "metadata": {"name": name}, "spec": {"attachRequired": false, "podInfoOnMount": true, "storageCapacity": name == "topolvm.io"}}),
            at,
        );
    }
}

fn local_storage(world: &World, at: Timestamp) {
    put(
        world,
        json!({"kind": "LVMCluster", "metadata": {"namespace": "openshift-storage", "name": "lvmcluster"}, "spec": {"storage": {"deviceClasses": [{"name": "vg1", "thinPoolConfig": {"name": "thin-pool-1", "sizePercent": 90, "overprovisionRatio": 10}}]}}, "status": {"state": "Ready", "ready": true, "conditions": conditions(at, &[("ResourcesAvailable", true), ("VolumeGroupsReady", true)])}}),
        at,
    );
    for name in NODES.map(|(name, ..)| name) {
        put(
            world,
            json!({"kind": "LVMVolumeGroupNodeStatus", "metadata": {"namespace": "openshift-storage", "name": name}, "spec": {"nodeStatus": [{"name": "vg1", "status": "Ready"}]}, "status": {}}),
            at,
        );
    }
}

/// Creates the media library, an NFS share that predates the cluster.
fn library(world: &World, at: Timestamp) {
    put(
        world,
        json!({"kind": "PersistentVolume", "metadata": {"name": "media-library", "finalizers": [PROTECTION]}, "spec": {"accessModes": ["ReadWriteMany"], "capacity": {"storage": "11Ti"}, "nfs": {"server": "172.16.160.100", "path": "/mnt/tank/media"}, "persistentVolumeReclaimPolicy": "Retain", "storageClassName": "", "volumeMode": "Filesystem", "claimRef": {"kind": "PersistentVolumeClaim", "namespace": "media", "name": "media-library"}}, "status": {"phase": "Bound"}}),
        at,
    );
    let mut library = claim(&PvcRow::of_share("media", "media-library", "11Ti"));
    library["spec"]["volumeName"] = json!("media-library");
    // Eleven terabytes of films are too much for a nightly backup.
    library["metadata"]["labels"] = json!({"velero.io/exclude-from-backup": "true"});
    library["status"] = json!({"phase": "Bound", "accessModes": ["ReadWriteMany"], "capacity": {"storage": "11Ti"}});
    put(world, library, at);
    if let Some(claim) = world.find("PersistentVolumeClaim", "media", "media-library") {
        world.edit("PersistentVolume", "", "media-library", |volume| {
            volume["spec"]["claimRef"]["uid"] = claim["metadata"]["uid"].clone();
        });
    }
}
