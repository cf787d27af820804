//! A real Prometheus and Alertmanager beside a real API server, through the program.

mod alerts;
mod history;
mod review;
mod routes;
mod series;
pub mod servers;
mod silences;

use serde_json::{Value, json};

use super::{cluster::Cluster, redbutton, report};

const PODS: &str = "/api/v1/namespaces/default/pods";

/// Writes the configuration that [`redbutton`] reads.
fn configure(cluster: &Cluster, text: &str) {
    let folder = cluster.folder.path().join("redbutton");
    std::fs::create_dir_all(&folder).unwrap();
    std::fs::write(folder.join("config.toml"), text).unwrap();
}

async fn json_report(cluster: &Cluster, user: &str) -> Value {
    report(&redbutton(cluster, user, &["report", "-o", "json"]).await)
}

/// Sets the status of an object, as its kubelet or controller would.
async fn set_status(cluster: &Cluster, path: &str, status: Value) {
    let path = format!("{path}/status");
    let patch = json!({"status": status});
    let merge = "application/merge-patch+json";
    cluster
        .request("PATCH", &path, merge, &patch)
        .await
        .unwrap();
}

/// Creates a node with 2 cores and 16 GiB that is ready.
async fn create_node(cluster: &Cluster, name: &str) {
    let size = json!({"cpu": "2", "memory": "16Gi", "pods": "110"});
    let ready = json!([{"type": "Ready", "status": "True"}]);
    let status = json!({"capacity": size, "allocatable": size, "conditions": ready});
    let node = json!({"metadata": {"name": name}, "status": status});
    cluster.create("/api/v1/nodes", node).await;
}

/// Creates the pod `default/NAME` with a limit of 512Mi, whose container `app` keeps running out of
/// memory. Returns its manifest.
async fn create_oom_killed_pod(cluster: &Cluster, name: &str, node: &str) -> Value {
    let image = "registry.example/app:1";
    let container =
        json!({"name": "app", "image": image, "resources": {"limits": {"memory": "512Mi"}}});
    let manifest = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name, "namespace": "default"}, "spec": {"nodeName": node, "containers": [container]}});
    cluster.create(PODS, manifest.clone()).await;
    let killed =
        json!({"exitCode": 137, "reason": "OOMKilled", "finishedAt": jiff::Timestamp::now()});
    let status = json!({
        "name": "app", "image": image, "imageID": "", "ready": false, "restartCount": 9,
        "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": killed},
    });
    let status = json!({"phase": "Running", "containerStatuses": [status]});
    set_status(cluster, &format!("{PODS}/{name}"), status).await;
    manifest
}
