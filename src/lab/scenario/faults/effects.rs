//! The side effects of faults on other objects, and their reversal.

use jiff::Timestamp;
use serde_json::json;

use super::catalog::Fault;
use crate::lab::{objects::event, world::World};

/// Applies or reverts the side effects of a fault.
pub(super) fn apply(world: &World, name: &str, on: bool, at: Timestamp) {
    match name {
        "lvm-leftover" => leftover(world, on, at),
        "node-selector" => selector(world, on),
        "vm-not-migratable" => migratable(world, on, at),
        "db-refused" => world.edit("StatefulSet", "keycloak", "keycloak-db", |set| {
            set["spec"]["replicas"] = json!(i32::from(!on));
        }),
        _ => {}
    }
}

/// Restarts the pods of a workload whose fault was turned off.
pub(super) fn restart(world: &World, fault: &Fault) {
    for pod in world.all("Pod") {
        let is_affected = pod["metadata"]["namespace"] == fault.namespace
            && pod["metadata"]["labels"]["app"] == fault.object;
        if is_affected {
            world.edit(
                "Pod",
                fault.namespace,
                pod["metadata"]["name"].as_str().unwrap_or_default(),
                |pod| {
                    pod["status"] = json!({"phase": "Pending", "qosClass": "Burstable"});
                },
            );
        }
    }
}

fn leftover(world: &World, on: bool, at: Timestamp) {
    let failure = "failed to create thin pool: thin pool thin-pool-1 already exists in volume group vg1 but was not created by LVMS";
    world.edit(
        "LVMVolumeGroupNodeStatus",
        "openshift-storage",
        "wow-ocp-node4",
        |object| {
            object["spec"]["nodeStatus"] = if on {
                json!([{"name": "vg1", "status": "Failed", "reason": failure}])
            } else {
                json!([{"name": "vg1", "status": "Ready"}])
            };
            object["status"] = if on {
                json!({"message": failure})
            } else {
                json!({})
            };
        },
    );
    world.edit("LVMCluster", "openshift-storage", "lvmcluster", |object| {
        let (state, ready_status, reason, message) = if on { ("Degraded", "False", "VGsDegraded", failure) } else { ("Ready", "True", "ResourcesAvailable", "") };
        object["status"] = json!({"state": state, "ready": !on, "conditions": [{"type": "ResourcesAvailable", "status": "True"}, {"type": "VolumeGroupsReady", "status": ready_status, "reason": reason, "message": message}]});
    });
    if on && let Some(cluster) = world.find("LVMCluster", "openshift-storage", "lvmcluster") {
        event(
            world,
            &cluster,
            true,
            "VolumeGroupFailed",
            &format!("error on node wow-ocp-node4: {failure}"),
            at,
        );
    }
}

fn selector(world: &World, on: bool) {
    world.edit("Deployment", "media", "tdarr", |object| {
        let spec = &mut object["spec"]["template"]["spec"];
        if on {
            spec["nodeSelector"] = json!({"kubernetes.io/hostname": "wow-ocp-node1"});
        } else if let Some(fields) = spec.as_object_mut() {
            fields.remove("nodeSelector");
        }
    });
}

fn migratable(world: &World, on: bool, at: Timestamp) {
    let message = "cannot migrate VMI: PVC win2022-root is not shared, live migration requires that all PVCs must be shared (using ReadWriteMany access mode)";
    let live = if on {
        json!({"type": "LiveMigratable", "status": "False", "reason": "DisksNotLiveMigratable", "message": message})
    } else {
        json!({"type": "LiveMigratable", "status": "True"})
    };
    world.edit("VirtualMachineInstance", "vms", "win2022", |object| {
        object["status"]["conditions"] = json!([{"type": "Ready", "status": "True"}, {"type": "AgentConnected", "status": "True"}, live]);
    });
    world.edit("PersistentVolumeClaim", "vms", "win2022-root", |claim| {
        claim["spec"]["accessModes"] = json!([if on { "ReadWriteOnce" } else { "ReadWriteMany" }]);
    });
    if on && let Some(vmi) = world.find("VirtualMachineInstance", "vms", "win2022") {
        event(
            world,
            &vmi,
            true,
            "Migrated",
            &format!("EvictionStrategy is set but vmi is not migratable; {message}"),
            at,
        );
    }
}
