//! Real `kubectl describe` output gives the same first cause as the JSON of the same objects.

use std::path::Path;

use serde_json::{Value, json};

use super::{
    cluster::{Cluster, assets, unavailable},
    pod, report,
};

const NAMESPACE: &str = "/api/v1/namespaces/default";

/// Saves the output of kubectl. Returns `None` if it is not installed.
fn save(cluster: &Cluster, arguments: &[&str], file: &Path) -> Option<()> {
    std::fs::write(file, super::kubectl(cluster, arguments)?).unwrap();
    Some(())
}

async fn failing_pod(
    cluster: &Cluster,
    name: &str,
    status: Value,
    (reason, message): (&str, &str),
) {
    let created = pod(cluster, "default", name).await;
    let path = format!("{NAMESPACE}/pods/{name}");
    if !status.is_null() {
        let binding = json!({"metadata": {"name": name}, "target": {"name": "worker-1"}});
        cluster.create(&format!("{path}/binding"), binding).await;
        let patch = json!({"status": {"phase": "Running", "containerStatuses": [status]}});
        let merge = "application/merge-patch+json";
        cluster
            .request("PATCH", &format!("{path}/status"), merge, &patch)
            .await
            .unwrap();
    }
    let now = &created["metadata"]["creationTimestamp"];
    let about = json!({"kind": "Pod", "namespace": "default", "name": name, "uid": created["metadata"]["uid"]});
    let event = json!({"metadata": {"name": name}, "involvedObject": about, "type": "Warning", "reason": reason, "message": message, "count": 3, "firstTimestamp": now, "lastTimestamp": now, "source": {"component": "kubelet"}});
    cluster.create(&format!("{NAMESPACE}/events"), event).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn describe_gives_the_same_first_cause_as_json() {
    let Some(assets) = assets(&[]) else { return };
    let cluster = Cluster::start(&assets).await;
    let waiting = |reason: &str, last: Value| json!({"name": "app", "image": "registry.example/app:1", "imageID": "", "ready": false, "restartCount": 4, "state": {"waiting": {"reason": reason}}, "lastState": last});
    let killed = json!({"terminated": {"reason": "OOMKilled", "exitCode": 137}});
    let pods = [
        (
            "memory",
            waiting("CrashLoopBackOff", killed),
            ("BackOff", "Back-off restarting failed container app"),
        ),
        (
            "image",
            waiting("ImagePullBackOff", json!({})),
            (
                "Failed",
                "Failed to pull image \"registry.example/app:1\": manifest unknown",
            ),
        ),
        (
            "secret",
            waiting("CreateContainerConfigError", json!({})),
            ("Failed", "Error: secret \"db\" not found"),
        ),
        (
            "large",
            Value::Null,
            (
                "FailedScheduling",
                "0/3 nodes are available: 3 Insufficient cpu.",
            ),
        ),
    ];
    for (name, status, event) in &pods {
        failing_pod(&cluster, name, status.clone(), *event).await;
    }
    let [described, listed] =
        ["pods.txt", "pods.json"].map(|name| cluster.folder.path().join(name));
    if save(&cluster, &["describe", "pods"], &described).is_none() {
        return unavailable("kubectl is not installed");
    }
    save(&cluster, &["get", "pods,events", "-o", "json"], &listed).unwrap();
    for (name, ..) in pods {
        let mut causes = Vec::new();
        for dump in [&described, &listed] {
            let subject = format!("pod/{name}");
            let output = std::process::Command::new(env!("CARGO_BIN_EXE_redbutton"))
                .args(["diagnose", &subject, "-o", "json", "--dump"])
                .arg(dump)
                .env_clear()
                .env("HOME", cluster.folder.path())
                .output();
            causes.push(report(&output.unwrap())["causes"][0]["id"].clone());
        }
        assert!(
            causes[0].is_string() && causes[0] == causes[1],
            "{name}: {causes:?}"
        );
    }
}
