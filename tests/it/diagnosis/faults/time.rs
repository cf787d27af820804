//! Tests that definite failures are reported immediately and that resolved failures are not
//! reported.

use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};

fn new_pod(cluster: Cluster) -> Cluster {
    cluster.patch(
        "Pod",
        "api-1-a",
        json!({"metadata": {"creationTimestamp": ago(0)}, "status": {"phase": "Pending"}}),
    )
}

fn waiting(reason: &str) -> Cluster {
    new_pod(Cluster::healthy().status("api", json!({"state": {"waiting": {"reason": reason}}})))
}

fn restarted(restarts: i32, lived: i64, uptime: i64) -> Cluster {
    let end = json!({"reason": "Error", "exitCode": 143, "startedAt": ago(uptime + lived), "finishedAt": ago(uptime)});
    Cluster::healthy().status("api", json!({"ready": true, "restartCount": restarts, "state": {"running": {"startedAt": ago(uptime)}}, "lastState": {"terminated": end}}))
}

#[test]
fn only_a_pod_that_is_merely_starting_has_a_grace_period() {
    waiting("ContainerCreating").assert_no_incidents();
    waiting("ImagePullBackOff").assert_one_incident("image-pull-failed", "Deployment/api");
    let killed =
        "Failed to create pod sandbox: container init was OOM-killed (memory limit too low?)";
    waiting("ContainerCreating")
        .container("api", json!({"resources": {"limits": {"memory": "4Mi"}}}))
        .warning("Pod", "api-1-a", "FailedCreatePodSandBox", killed)
        .assert_one_incident("oom-killed", "Deployment/api");
    let refused = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "0/1 nodes are available: 1 Insufficient cpu."});
    waiting("").patch("Pod", "api-1-a", json!({"spec": {"nodeName": null}, "status": {"conditions": [refused], "containerStatuses": null}})).assert_one_incident("insufficient-cpu", "Deployment/api");
}

#[test]
fn a_ready_pod_is_an_incident_while_it_keeps_being_restarted() {
    restarted(30, 1800, 1000).assert_one_incident("app-error-unknown", "Deployment/api");
    restarted(4, 10, 2000).assert_no_incidents();
    restarted(1, 2000, 30).assert_no_incidents();
}

#[test]
fn a_probe_that_does_not_fit_its_container_is_named_with_the_mistake() {
    let probed = |probe: Value, message: &str| {
        let cluster = restarted(2, 30, 20).container("api", json!({"livenessProbe": probe}));
        cluster
            .warning(
                "Pod",
                "api-1-a",
                "Unhealthy",
                &format!("Liveness probe failed: {message}"),
            )
            .assert_one_incident("liveness-probe-kill", "Deployment/api")
            .runbook
    };
    let get = |port: i32| json!({"httpGet": {"path": "/", "port": port}, "periodSeconds": 10, "failureThreshold": 3});
    assert_eq!(
        probed(get(8081), "dial tcp: connection refused"),
        "liveness-probe-port"
    );
    assert_eq!(
        probed(get(8080), "malformed HTTP response"),
        "liveness-probe-protocol"
    );
    assert_eq!(
        probed(get(8080), "HTTP probe failed with statuscode: 404"),
        "liveness-probe-path"
    );
    assert_eq!(
        probed(get(8080), "dial tcp: connection refused"),
        "liveness-probe-timing"
    );
}

#[test]
fn a_service_account_that_exists_is_not_reported_missing() {
    let missing = "Error creating: pods \"api-1-\" is forbidden: error looking up service account shop/api: serviceaccount \"api\" not found";
    let refused = Cluster::healthy().warning("ReplicaSet", "api-1", "FailedCreate", missing);
    refused
        .clone()
        .crashing("api")
        .assert_one_incident("app-error-unknown", "Deployment/api");
    let none = json!({"status": {"replicas": 0, "readyReplicas": 0}});
    let podless = refused
        .without("Pod", "api-1-a")
        .patch("ReplicaSet", "api-1", none.clone())
        .patch("Deployment", "api", none);
    podless.assert_one_incident("serviceaccount-missing", "ServiceAccount/api");
    let found = podless
        .add("v1", "ServiceAccount", "api", json!({}))
        .diagnose("Deployment", "api");
    assert_eq!(found.causes[0].id, "missing-object-exists-now");
}

#[test]
fn a_failure_followed_by_a_successful_run_is_not_an_incident() {
    let run = |phase: &str, code: i32, seconds: i64| {
        json!({
            "metadata": {"labels": {"app": "installer"}, "creationTimestamp": ago(seconds)},
            "spec": {"nodeName": "n1", "restartPolicy": "Never", "containers": [{"name": "c"}]},
            "status": {"phase": phase, "containerStatuses": [{"name": "c", "state": {"terminated": {"exitCode": code, "reason": "Error"}}}]},
        })
    };
    let failed = Cluster::healthy().add("v1", "Pod", "installer-3", run("Failed", 1, 9000));
    failed.assert_one_incident("app-error-unknown", "Pod/installer-3");
    failed
        .add(
            "v1",
            "Pod",
            "installer-3-retry-1",
            run("Succeeded", 0, 8000),
        )
        .assert_no_incidents();
    let backup = |phase: &str, seconds: i64| json!({"metadata": {"labels": {"velero.io/schedule-name": "daily"}, "creationTimestamp": ago(seconds)}, "status": {"phase": phase}});
    let failed =
        Cluster::healthy().add("velero.io/v1", "Backup", "daily-1", backup("Failed", 9000));
    assert_eq!(failed.scan().incidents.len(), 1);
    failed
        .add(
            "velero.io/v1",
            "Backup",
            "daily-2",
            backup("Completed", 8000),
        )
        .assert_no_incidents();
}

#[test]
fn a_job_is_held_by_a_container_that_outlives_its_work() {
    let causes = |seconds| {
        let owner =
            json!([{"kind": "Job", "name": "export", "uid": "Job-export", "controller": true}]);
        let pod = json!({
            "metadata": {"ownerReferences": owner},
            "spec": {"nodeName": "n1", "restartPolicy": "Never", "containers": [{"name": "work"}, {"name": "proxy"}]},
            "status": {"phase": "Running", "containerStatuses": [
                {"name": "work", "state": {"terminated": {"exitCode": 0, "finishedAt": ago(seconds)}}},
                {"name": "proxy", "ready": true, "state": {"running": {"startedAt": ago(3000)}}},
            ]},
        });
        let cluster = Cluster::healthy()
            .add(
                "batch/v1",
                "Job",
                "export",
                json!({"status": {"active": 1}}),
            )
            .add("v1", "Pod", "export-a", pod);
        let causes = cluster.diagnose("Job", "export").causes;
        causes
            .iter()
            .any(|cause| cause.id == "job-held-by-container")
    };
    assert!(causes(600) && !causes(30));
}
