//! What ended with its node belongs to the node, until it has had its usual time to come back.

use redbutton::internal::insight::incidents::Incident;
use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};

/// Returns a cluster whose node came back some seconds ago, and whose `api` is not ready since then.
fn returned(seconds: i64) -> Cluster {
    let ready = json!({"type": "Ready", "status": "True", "lastTransitionTime": ago(seconds)});
    let vanished = json!({"reason": "Unknown", "exitCode": 255, "startedAt": ago(3000), "finishedAt": ago(seconds)});
    let status = json!({"restartCount": 1, "state": {"running": {"startedAt": ago(seconds)}}, "lastState": {"terminated": vanished}});
    Cluster::healthy()
        .patch("Node", "n1", json!({"status": {"conditions": [ready]}}))
        .status("api", status)
}

fn causes(cluster: &Cluster) -> Vec<String> {
    let incidents = cluster.scan().incidents.into_iter();
    incidents
        .map(|incident| incident.cause.to_string())
        .collect()
}

#[test]
fn a_pod_waits_with_its_node_for_as_long_as_its_probes_allow() {
    assert_eq!(causes(&returned(20)), ["node-returned"]);
    let probe: Value =
        json!({"tcpSocket": {"port": 8080}, "periodSeconds": 10, "failureThreshold": 60});
    let slow = returned(400).container("api", json!({"startupProbe": probe}));
    assert_eq!(causes(&slow), ["node-returned"]);

    let late = returned(400).scan().incidents;
    assert!(late.iter().any(|own| own.root.key.name.starts_with("api")));
    let blames_reboot = |own: &Incident| own.root.kind == "Node" || own.title.contains("255");
    assert!(!late.iter().any(blames_reboot), "{late:?}");
}

#[test]
fn a_crash_loop_from_before_the_reboot_is_not_the_nodes() {
    let crashing = returned(20).crashing("api");
    assert_eq!(causes(&crashing), ["app-error-unknown"]);
}

#[test]
fn a_diagnosis_names_a_crash_until_the_container_has_outlived_that_run() {
    let notes = |uptime: i64| {
        let end = json!({"reason": "Error", "exitCode": 1, "startedAt": ago(uptime + 200), "finishedAt": ago(uptime)});
        let status = json!({"ready": true, "restartCount": 1, "state": {"running": {"startedAt": ago(uptime)}}, "lastState": {"terminated": end}});
        let diagnosis = Cluster::healthy()
            .status("api", status)
            .diagnose("Deployment", "api");
        Vec::from_iter(diagnosis.causes.iter().map(|cause| cause.id.to_string()))
    };
    assert_eq!(notes(100), ["container-crashed"]);
    assert!(notes(400).is_empty());
}
