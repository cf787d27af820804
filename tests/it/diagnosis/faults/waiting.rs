//! A pod that waits without a warning is one incident, which says at which stage.

use redbutton::internal::insight::diagnosis::Cause;
use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};

const POD: &str = "web-1-a";
const WEB: &str = "Deployment/web";

fn creating(has_sandbox: bool, spec: Value) -> Cluster {
    let sandbox = json!({"type": "PodReadyToStartContainers", "status": if has_sandbox { "True" } else { "False" }});
    let conditions = json!([sandbox, {"type": "Ready", "status": "False"}]);
    Cluster::healthy()
        .status(
            "web",
            json!({"state": {"waiting": {"reason": "ContainerCreating"}}}),
        )
        .patch(
            "Pod",
            POD,
            json!({"spec": spec, "status": {"phase": "Pending", "conditions": conditions}}),
        )
}

fn with_event(cluster: Cluster, reason: &str, message: &str) -> Cluster {
    let pod = json!({"kind": "Pod", "name": POD, "namespace": "shop", "fieldPath": "spec.containers{app}"});
    let event = json!({"involvedObject": pod, "type": "Normal", "reason": reason, "message": message, "lastTimestamp": ago(3500)});
    cluster.add("v1", "Event", reason, event)
}

/// Returns the cause of the only incident, which also has the Service.
fn stage(cluster: &Cluster, cause: &str) -> Cause {
    let incidents = cluster.scan().incidents;
    let mut blocked = incidents[0].held_up();
    assert!(
        blocked.any(|object| object.kind == "Service"),
        "{incidents:#?}"
    );
    cluster.assert_one_incident(cause, WEB)
}

#[test]
fn before_the_sandbox_the_volumes_are_listed() {
    let volumes =
        json!({"volumes": [{"name": "films", "nfs": {"server": "nas", "path": "/films"}}]});
    let cause = stage(&creating(false, volumes), "unexplained");
    assert!(cause.title.contains("its volumes (films)"), "{cause:#?}");
    assert_eq!(cause.evidence[1].quote, "films: NFS nas:/films");
}

#[test]
fn two_volumes_of_one_pvc_are_found_without_the_pvc() {
    let volume = |name: &str| json!({"name": name, "persistentVolumeClaim": {"claimName": "data"}});
    let volumes = json!({"volumes": [volume("one"), volume("two")]});
    stage(&creating(false, volumes.clone()), "pvc-in-two-volumes");
    stage(&creating(true, volumes), "unexplained");
}

#[test]
fn a_normal_event_is_newer_than_the_conditions() {
    let pulling = with_event(
        creating(false, json!({})),
        "Pulling",
        "Pulling image \"app:1\"",
    );
    assert_eq!(
        stage(&pulling, "unexplained").runbook,
        "pod-waits-for-image"
    );
    let hook = json!({"lifecycle": {"postStart": {"exec": {"command": ["wait-for", "db"]}}}});
    let hooked = creating(false, json!({})).container("web", hook);
    let started = with_event(hooked, "Started", "Started container app");
    let cause = stage(&started, "post-start-hook-blocks");
    assert_eq!(cause.evidence[0].quote, "wait-for db");
}

#[test]
fn an_init_container_that_does_not_end_is_shown_with_its_log() {
    let init = json!({"initContainers": [{"name": "seed", "image": "seed:1", "command": ["seed", "--watch"]}]});
    let running = json!([{"name": "seed", "state": {"running": {"startedAt": ago(3000)}}}]);
    let template = json!({"spec": {"template": {"spec": init}}});
    let cluster = creating(true, init)
        .patch("Deployment", "web", template.clone())
        .patch("ReplicaSet", "web-1", template)
        .patch(
            "Pod",
            POD,
            json!({"status": {"initContainerStatuses": running}}),
        )
        .log_file("web-1-a/seed.log", "INFO watching\n");
    let cause = stage(&cluster, "unexplained");
    assert!(cause.title.contains("init container seed"), "{cause:#?}");
    let release = json!({"metadata": {"labels": {"app.kubernetes.io/instance": "shop"}}});
    let released = cluster
        .patch("Pod", POD, release.clone())
        .patch("Deployment", "api", release)
        .log("api", &"ERROR no shelf is available\n".repeat(4));
    let title = released.scan().incidents.swap_remove(0).title;
    assert!(
        title.ends_with("api logs: no shelf is available"),
        "{title}"
    );
    for quote in ["seed --watch", "INFO watching"] {
        assert!(
            cause.evidence.iter().any(|item| item.quote == quote),
            "{cause:#?}"
        );
    }
}

#[test]
fn a_pod_without_a_status_waits_for_its_kubelet() {
    let status = json!({"status": {"containerStatuses": null, "conditions": null}});
    let cluster = creating(false, json!({})).patch("Pod", POD, status);
    assert_eq!(
        stage(&cluster, "unexplained").runbook,
        "pod-waits-for-kubelet"
    );
}

#[test]
fn a_readiness_gate_is_named() {
    let message =
        "corresponding condition of pod readiness gate \"example.org/registered\" does not exist.";
    let ready = json!({"type": "Ready", "status": "False", "reason": "ReadinessGatesNotReady", "message": message});
    let cluster = Cluster::healthy()
        .patch("Pod", POD, json!({"status": {"conditions": [ready]}}))
        .patch("Deployment", "web", json!({"status": {"readyReplicas": 0}}));
    assert!(
        stage(&cluster, "unexplained")
            .title
            .contains("example.org/registered")
    );
}

#[test]
fn a_service_joins_the_incident_of_a_pod_that_gives_no_reason() {
    let deleted = json!({"metadata": {"deletionTimestamp": ago(600)}});
    let cluster = creating(false, json!({})).patch("Pod", POD, deleted);
    stage(&cluster, "unexplained");
}
