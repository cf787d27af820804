//! Faults on the path of a Secret. `web` uses Secret `db`, and `api` is the provider of a store.

mod certificates;
mod external;
mod records;
mod sealed;

use redbutton::internal::insight::{diagnosis::Cause, incidents::Severity};
use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};

fn condition(kind: &str, status: &str, reason: &str, message: &str, age: i64) -> Value {
    json!({"type": kind, "status": status, "reason": reason, "message": message, "lastTransitionTime": ago(age)})
}

/// A healthy cluster in which Deployment `operator` runs a controller.
fn with_controller(program: &str) -> Cluster {
    let variable = json!({"name": "PASSWORD", "valueFrom": {"secretKeyRef": {"name": "db", "key": "password"}}});
    let container = json!({
        "image": format!("registry.example/{program}:1"),
        "args": ["--cluster-resource-namespace=$(POD_NAMESPACE)"],
    });
    Cluster::healthy()
        .container("web", json!({"env": [variable]}))
        .application("operator", json!([]))
        .without("Service", "operator")
        .container("operator", container)
}

fn scaled_to_zero(cluster: Cluster, name: &str) -> Cluster {
    let stopped = json!({"spec": {"replicas": 0}, "status": {"replicas": 0, "readyReplicas": 0, "updatedReplicas": 0}});
    cluster
        .patch("Deployment", name, stopped.clone())
        .patch("ReplicaSet", &format!("{name}-1"), stopped)
        .without("Pod", &format!("{name}-1-a"))
}

/// Adds a warning that last occurred `age` seconds ago.
fn warned(cluster: Cluster, about: [&str; 2], reason: &str, message: &str, age: i64) -> Cluster {
    let [kind, name] = about;
    let namespace = if kind.starts_with("Cluster") {
        ""
    } else {
        "shop"
    };
    let event = json!({
        "involvedObject": {"kind": kind, "name": name, "namespace": namespace},
        "type": "Warning", "reason": reason, "message": message, "count": 5,
        "firstTimestamp": ago(age + 60), "lastTimestamp": ago(age),
    });
    cluster.add("v1", "Event", &format!("{kind}.{name}.{age}"), event)
}

/// The pod of `web` does not start, and the kubelet has last said why `age` seconds ago.
fn not_starting(cluster: Cluster, message: &str, age: i64) -> Cluster {
    let waiting = json!({"reason": "CreateContainerConfigError", "message": message});
    let cluster = cluster
        .status("web", json!({"state": {"waiting": waiting}}))
        .patch("Pod", "web-1-a", json!({"status": {"phase": "Pending"}}));
    warned(
        cluster,
        ["Pod", "web-1-a"],
        "Failed",
        &format!("Error: {message}"),
        age,
    )
}

fn without_secret(cluster: Cluster) -> Cluster {
    not_starting(cluster, r#"secret "db" not found"#, 5)
}

/// Asserts that there is one incident, and that the diagnosis of `web` arrives at it too.
#[track_caller]
fn assert_from_both_ends(cluster: &Cluster, cause: &str, root: &str) -> Cause {
    let listed = cluster.assert_one_incident(cause, root);
    let from_user = cluster.diagnose("Deployment", "web");
    let first = from_user
        .causes
        .first()
        .map(|first| (&first.id, &first.object));
    assert_eq!(first, Some((&listed.id, &listed.object)), "{from_user:#?}");
    listed
}

#[track_caller]
fn assert_says(cause: &Cause, phrase: &str) {
    let text = format!("{}\n{}", cause.title, cause.fix.steps.join("\n"));
    assert!(text.contains(phrase), "no {phrase:?} in: {text}");
}

fn severity(cluster: &Cluster) -> Severity {
    cluster.scan().incidents[0].severity
}
