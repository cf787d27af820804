//! A CSI driver that is laid out as democratic-csi is.

use serde_json::{Value, json};

use super::{Cluster, ago, owned_by};

pub const DRIVER: &str = "org.example-csi.nfs";
pub const PVC: &str = "PersistentVolumeClaim";
pub const DRIVER_LOG: &str = "nas-0/csi-driver.log";

/// Adds a part of a driver, with its ready pod `NAME-0` on `n1`.
pub fn with_driver(
    cluster: Cluster,
    kind: &str,
    name: &str,
    driver: &str,
    sidecars: &[&str],
) -> Cluster {
    let mut containers = vec![json!({
        "name": "csi-driver", "image": "driver:1",
        "args": [format!("--csi-name={driver}"), "--driver-config-file=/config/driver.yaml"],
        "volumeMounts": [{"name": "config", "mountPath": "/config"}],
    })];
    containers.extend(
        sidecars
            .iter()
            .map(|name| json!({"name": name, "image": "sidecar:1"})),
    );
    let running = |container: &Value| json!({"name": container["name"], "ready": true, "state": {"running": {"startedAt": ago(3000)}}});
    let statuses: Vec<Value> = containers.iter().map(running).collect();
    let spec = json!({"nodeName": "n1", "containers": containers, "volumes": [{"name": "config", "secret": {"secretName": "nas-config"}}]});
    let counts = json!({"replicas": 1, "readyReplicas": 1, "updatedReplicas": 1, "desiredNumberScheduled": 1, "currentNumberScheduled": 1, "updatedNumberScheduled": 1, "numberReady": 1});
    let pod = format!("{name}-0");
    cluster
        .add("apps/v1", kind, name, json!({"spec": {"replicas": 1, "template": {"spec": spec}}, "status": counts}))
        .add("v1", "Pod", &pod, json!({"spec": spec, "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": statuses}}))
        .patch("Pod", &pod, owned_by(kind, name))
}

/// A healthy driver with these sidecars in its controller `nas`, and the pending PVC `data`.
pub fn pending_with(sidecars: &[&str]) -> Cluster {
    let cluster = with_driver(Cluster::healthy(), "StatefulSet", "nas", DRIVER, sidecars);
    let api = "storage.k8s.io/v1";
    with_driver(cluster, "DaemonSet", "nas-node", DRIVER, &["driver-registrar"])
        .add(api, "StorageClass", "nas", json!({"provisioner": DRIVER, "allowVolumeExpansion": true}))
        .add(api, "CSIDriver", DRIVER, json!({"spec": {"attachRequired": false}}))
        .add(api, "CSINode", "n1", json!({"spec": {"drivers": [{"name": DRIVER}]}}))
        .add("v1", PVC, "data", json!({
            "metadata": {"uid": "5eed"},
            "spec": {"storageClassName": "nas", "accessModes": ["ReadWriteMany"], "resources": {"requests": {"storage": "500Mi"}}},
            "status": {"phase": "Pending"},
        }))
}

pub fn pending() -> Cluster {
    pending_with(&["external-provisioner", "external-snapshotter"])
}
