//! Leads from comparing a pod with its template, a revision with the last one, and a node with its peers.

use base64::{Engine, prelude::BASE64_STANDARD};
use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};

const OBSCURE: &str = "FATAL: the flux is unbalanced";

/// `web` crashes in its second revision, created `age` seconds ago with a change to its container.
fn rolled_out(change: Value, age: i64) -> Cluster {
    let healthy = Cluster::healthy();
    let revision = |number: &str| json!({"deployment.kubernetes.io/revision": number});
    let old = healthy.object("ReplicaSet", "web-1").clone();
    let retired = json!({
        "metadata": {"name": "web-0", "uid": "old", "annotations": revision("1")},
        "spec": {"replicas": 0}, "status": {"replicas": 0, "readyReplicas": 0},
    });
    let current = json!({
        "metadata": {"annotations": revision("2"), "creationTimestamp": ago(age)},
        "status": {"readyReplicas": 0},
    });
    healthy
        .container("web", change)
        .patch("ReplicaSet", "web-1", current)
        .add_copy(old, &retired)
        .crashing("web")
        .log("web", OBSCURE)
}

#[test]
fn the_only_change_of_a_rollout_is_the_lead_for_an_unknown_error() {
    let cluster = rolled_out(json!({"image": "registry.example/app:2"}), 600);
    let cause = cluster.assert_one_incident("changed-by-rollout", "Deployment/web");
    assert!(
        cause.title.contains("app:1 → registry.example/app:2"),
        "{cause:?}"
    );
    assert!(cause.title.contains("the flux is unbalanced"), "{cause:?}");
    assert!((0.6..0.9).contains(&cause.confidence), "{cause:?}");
}

#[test]
fn an_old_rollout_is_no_lead() {
    rolled_out(json!({"image": "registry.example/app:2"}), 30 * 86_400)
        .assert_one_incident("app-error-unknown", "Deployment/web");
}

#[test]
fn a_comparison_names_variables_and_options_without_their_values() {
    let change = json!({"env": [{"name": "MODE", "value": "hunter2"}], "args": ["--key=hunter2"]});
    let cause = rolled_out(change, 600).assert_one_incident("changed-by-rollout", "Deployment/web");
    let all = format!("{cause:?}");
    assert!(
        all.contains("variable MODE added") && all.contains("option --key added"),
        "{all}"
    );
    assert!(!all.contains("hunter2") && cause.confidence < 0.6, "{all}");
}

/// The pod of `web`, but not its template, has an annotation and a changed container.
fn admitted(annotations: Value, change: Value) -> Cluster {
    Cluster::healthy().container("web-1-a", change).patch(
        "Pod",
        "web-1-a",
        json!({"metadata": {"annotations": annotations}}),
    )
}

#[test]
fn a_known_cause_names_who_changed_the_pod() {
    let limit = json!({"resources": {"limits": {"memory": "64Mi"}}});
    let killed = json!({
        "restartCount": 4, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"reason": "OOMKilled", "exitCode": 137, "finishedAt": ago(30)}},
    });
    let cause = admitted(json!({"kubernetes.io/limit-ranger": "set"}), limit)
        .status("web", killed)
        .assert_one_incident("oom-killed", "Deployment/web");
    assert!(
        cause.why.contains("LimitRange") && cause.why.contains("none → 64Mi"),
        "{cause:?}"
    );
}

#[test]
fn a_change_by_admission_is_a_lead_only_if_it_fits_the_error() {
    let user = json!({"securityContext": {"runAsUser": 1_000_680_000}});
    let cluster = admitted(json!({"openshift.io/scc": "restricted-v2"}), user).crashing("web");
    let cause = cluster
        .clone()
        .log("web", "FATAL: this flux is not permitted")
        .assert_one_incident("changed-by-admission", "Deployment/web");
    assert!(cause.title.contains("SCC restricted-v2"), "{cause:?}");
    cluster
        .log("web", OBSCURE)
        .assert_one_incident("app-error-unknown", "Deployment/web");
}

fn node(ready: &str, kernel: &str) -> Value {
    json!({"status": {
        "nodeInfo": {"kernelVersion": kernel},
        "conditions": [{"type": "Ready", "status": ready, "lastTransitionTime": ago(900)}],
    }})
}

#[test]
fn a_replica_that_fails_on_one_node_is_compared_with_the_others() {
    let healthy = Cluster::healthy();
    let replica = healthy.object("Pod", "web-1-a").clone();
    let cause = healthy
        .patch("Node", "n1", node("True", "6.9"))
        .add("v1", "Node", "n2", node("True", "6.1"))
        .add_copy(
            replica,
            &json!({"metadata": {"name": "web-1-b", "uid": "b"}, "spec": {"nodeName": "n2"}}),
        )
        .crashing("web")
        .log("web", OBSCURE)
        .assert_one_incident("node-differs", "Deployment/web");
    assert!(cause.title.contains("kernel 6.1 → 6.9"), "{cause:?}");
}

/// Node `n2` is unresponsive, and a kubelet has asked for a certificate as `name`.
fn joining_as(name: &str) -> Cluster {
    let mut params = rcgen::CertificateParams::default();
    let subject = format!("system:node:{name}");
    params
        .distinguished_name
        .push(rcgen::DnType::CommonName, subject);
    let key = rcgen::KeyPair::generate().unwrap();
    let pem = params.serialize_request(&key).unwrap().pem().unwrap();
    let request = json!({"metadata": {"creationTimestamp": ago(600)}, "spec": {
        "request": BASE64_STANDARD.encode(pem),
        "signerName": "kubernetes.io/kube-apiserver-client-kubelet",
        "username": "system:bootstrap:abc",
    }});
    Cluster::healthy()
        .patch("Node", "n1", node("True", "6.1"))
        .add("v1", "Node", "n2", node("Unknown", "6.9"))
        .add(
            "certificates.k8s.io/v1",
            "CertificateSigningRequest",
            "csr-a",
            request,
        )
}

#[test]
fn only_a_request_for_the_nodes_own_name_is_offered_for_approval() {
    for (name, runbook) in [
        ("n2", "kubelet-not-signed"),
        ("localhost", "node-name-changed"),
        ("n1", "node-not-ready"),
    ] {
        let cause = joining_as(name).assert_one_incident("node-not-ready", "Node/n2");
        assert_eq!(cause.runbook, runbook);
        let approves = cause.fix.steps.concat().contains("approve csr-a");
        assert_eq!(approves, name == "n2", "{cause:?}");
        assert_eq!(cause.confidence < 0.9, name == "localhost", "{cause:?}");
        assert!(cause.why.contains("kernel 6.1 → 6.9"), "{cause:?}");
    }
}
