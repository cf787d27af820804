//! Velero Restores that are stuck or have failed, and those that only take their time.

use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};

const POD: &str = "api-1-a";
const NO_REPOSITORY: &str =
    "error to connect to repository: repository not initialized in the provided storage";

fn restore(cluster: Cluster, name: &str, status: Value) -> Cluster {
    let body = json!({"spec": {"backupName": "nightly"}, "status": status});
    cluster.add("velero.io/v1", "Restore", name, body)
}

/// The Restore `first` has created the pod of `api`, whose init container is in this state.
fn restoring(init: Value, transfer: Value) -> Cluster {
    let labels = json!({"velero.io/restore-name": "first", "velero.io/backup-name": "nightly"});
    let pod = json!({
        "metadata": {"labels": labels},
        "spec": {"initContainers": [{"name": "restore-wait", "image": "velero:1"}]},
        "status": {"phase": "Pending", "initContainerStatuses": [{"name": "restore-wait", "state": init}]},
    });
    let through = json!({"namespace": "shop", "name": POD, "uid": format!("Pod-{POD}")});
    let transfer = json!({"metadata": {"labels": labels}, "spec": {"pod": through, "volume": "data"}, "status": transfer});
    let initializing = json!({"state": {"waiting": {"reason": "PodInitializing"}}});
    let cluster = Cluster::healthy()
        .without("Service", "api")
        .container("web", json!({"env": null}))
        .status("api", initializing)
        .patch("Pod", POD, pod)
        .add("velero.io/v1", "PodVolumeRestore", "first-x", transfer);
    restore(cluster, "first", json!({"phase": "InProgress"}))
}

fn waiting() -> Value {
    json!({"running": {"startedAt": ago(3000)}})
}

fn unmounted() -> Cluster {
    let message = r#"MountVolume.SetUp failed for volume "conf" : configmap "conf" not found"#;
    let backup = json!({"spec": {"labelSelector": {"matchLabels": {"app": "api"}}}});
    restoring(json!({"waiting": {"reason": "PodInitializing"}}), json!({}))
        .warning("Pod", POD, "FailedMount", message)
        .add("velero.io/v1", "Backup", "nightly", backup)
}

#[track_caller]
fn assert_cause(cluster: &Cluster, kind: &str, name: &str, cause: &str) {
    let diagnosis = cluster.diagnose(kind, name);
    let first = diagnosis.causes.first().map(|cause| &*cause.id);
    assert_eq!(
        (diagnosis.fault, first),
        (true, Some(cause)),
        "{diagnosis:#?}"
    );
}

#[test]
fn a_lost_repository_is_named_from_the_restore_and_from_its_pod() {
    let failed = json!({"phase": "Failed", "message": NO_REPOSITORY});
    let ended = json!({"status": {"phase": "PartiallyFailed", "errors": 1}});
    let running = restoring(waiting(), failed);
    for cluster in [running.clone(), running.patch("Restore", "first", ended)] {
        assert_cause(&cluster, "Restore", "first", "velero-repository-missing");
        let new = json!({"metadata": {"creationTimestamp": ago(20)}});
        let cluster = cluster.patch("Pod", POD, new);
        assert_cause(&cluster, "Pod", POD, "velero-repository-missing");
        cluster.assert_one_incident("velero-repository-missing", "PodVolumeRestore/first-x");
    }
}

#[test]
fn a_long_copy_and_the_restore_behind_it_are_no_fault() {
    let copying = restoring(waiting(), json!({"phase": "InProgress"}));
    let cluster = restore(copying, "second", json!({}));
    for (kind, name) in [("Pod", POD), ("Restore", "first"), ("Restore", "second")] {
        assert!(!cluster.diagnose(kind, name).fault, "{name}");
    }
}

#[test]
fn a_pod_that_cannot_start_blocks_its_restore_and_the_next_one() {
    let cluster = restore(unmounted(), "second", json!({}));
    for (kind, name) in [("Pod", POD), ("Restore", "first"), ("Restore", "second")] {
        assert_cause(&cluster, kind, name, "missing-configmap");
    }
    let cause = cluster.diagnose("Restore", "second").causes.remove(0);
    let mut quotes = cause.evidence.iter().map(|evidence| &evidence.quote);
    assert!(quotes.any(|quote| quote.contains("not in the Backup")));
}

#[test]
fn a_restore_whose_pod_was_deleted_is_stuck() {
    let cluster = unmounted().patch("Pod", POD, json!({"metadata": {"uid": "another"}}));
    assert_cause(&cluster, "Restore", "first", "velero-restore-pod-gone");
}

#[test]
fn a_transfer_that_nobody_takes_points_to_the_node_agent() {
    let cluster = restoring(waiting(), json!({}));
    assert_cause(&cluster, "Pod", POD, "velero-node-agent-missing");
}

#[test]
fn a_restore_that_nobody_starts_is_a_fault_only_after_a_while() {
    let cluster = restore(Cluster::healthy(), "first", json!({}));
    cluster.assert_one_incident("velero-restore-not-started", "Restore/first");
    let new = json!({"metadata": {"creationTimestamp": ago(5)}});
    cluster.patch("Restore", "first", new).assert_no_incidents();
}

#[test]
fn errors_that_are_only_in_the_bucket_are_said_to_be_there() {
    let ended = |phase: &str| {
        restore(
            Cluster::healthy(),
            "first",
            json!({"phase": phase, "errors": 2}),
        )
    };
    ended("PartiallyFailed").assert_one_incident("velero-restore-errors", "Restore/first");
    ended("Completed").assert_no_incidents();
}
