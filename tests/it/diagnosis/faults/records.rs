//! Log records of several lines, and logs that speak against a rule.

use serde_json::json;

use crate::common::cluster::{Cluster, ago};

#[test]
fn the_innermost_cause_of_a_record_is_its_error() {
    let head = "ERROR the nightly import of the whole catalog has failed once more";
    for rest in [
        "[v1.2] System.IO.IOException: odd state\n   at Disk.Read(String path)",
        "a.JobException: the step could not be completed\n\tat a.B.c(B.java:1)\nCaused by: a.StateException: odd state\n\tat a.B.d(B.java:2)",
        "Reason: odd state",
        "Errno::EODD (odd state)\n  at job.rb:4",
    ] {
        let cluster = Cluster::healthy().log("web", &format!("{head}\n{rest}\n").repeat(9));
        let cause = cluster.assert_one_incident("recurring-error", "Deployment/web");
        assert!(cause.title.contains("odd state"), "{rest}: {}", cause.title);
    }
    Cluster::healthy()
        .log("web", &"INFO import skipped\nReason: odd state\n".repeat(9))
        .assert_no_incidents();
}

#[test]
fn the_clients_of_one_stale_share_are_one_incident() {
    let incidents = |exports: [&str; 2]| {
        let record = "[Error] Import failed\n\n[v1] System.IO.IOException: Stale file handle : '/data/in'\n   at Disk.Read()\n";
        let mut cluster = Cluster::healthy();
        for (name, export) in ["web", "api"].into_iter().zip(exports) {
            let volumes = [("own", name), ("data", export)]
                .map(|(name, path)| json!({"name": name, "nfs": {"server": "nas", "path": path}}));
            cluster = cluster
                .container(
                    name,
                    json!({"env": null, "volumeMounts": [{"name": "data", "mountPath": "/data"}]}),
                )
                .patch(
                    "Pod",
                    &format!("{name}-1-a"),
                    json!({"spec": {"volumes": volumes}}),
                )
                .log(name, &record.repeat(9));
        }
        cluster.scan().incidents
    };
    let shared = incidents(["/a", "/a"]);
    assert!(
        shared.len() == 1 && shared[0].title.contains("nas:/a"),
        "{shared:?}"
    );
    assert_eq!(incidents(["/a", "/b"]).len(), 2);
}

#[test]
fn a_container_that_listened_in_time_is_not_slow_to_start() {
    let runbook = |listens_after: i64| {
        let probe =
            json!({"tcpSocket": {"port": 8080}, "periodSeconds": 10, "failureThreshold": 3});
        let end = json!({"reason": "Error", "exitCode": 137, "startedAt": ago(120), "finishedAt": ago(60)});
        let cluster = Cluster::healthy()
            .container("web", json!({"livenessProbe": probe}))
            .status("web", json!({"restartCount": 5, "state": {"waiting": {"reason": "CrashLoopBackOff"}}, "lastState": {"terminated": end}}))
            .warning("Pod", "web-1-a", "Unhealthy", "Liveness probe failed: dial tcp 10.1.0.5:8080: i/o timeout")
            .log("web", &format!("{} INFO listening on :8080", ago(120 - listens_after)));
        cluster
            .assert_one_incident("liveness-probe-kill", "Deployment/web")
            .runbook
    };
    assert_eq!(runbook(2), "liveness-probe-unreachable");
    assert_eq!(runbook(45), "liveness-probe-timing");
}

#[test]
fn a_lookup_that_times_out_finds_no_service_missing() {
    let cluster = Cluster::healthy()
        .crashing("web")
        .log("web", "ERROR failed to resolve upstream: i/o timeout");
    let found = cluster.diagnose("Deployment", "web");
    assert_eq!(found.causes[0].runbook, "dns-lookup-unanswered");
}

#[test]
fn a_wrapped_record_has_its_own_severity() {
    let cluster = |key: &str, severity: &str| {
        let inner = json!({"error_severity": severity, "message": "could not locate a valid checkpoint record"});
        let line = json!({"level": "info", "msg": "record", key: inner});
        Cluster::healthy()
            .crashing("web")
            .log("web", &line.to_string())
    };
    cluster("record", "PANIC").assert_one_incident("db-data-corrupt", "Deployment/web");
    cluster("record", "DEBUG").assert_one_incident("app-error-unknown", "Deployment/web");
    cluster("alert", "PANIC").assert_one_incident("app-error-unknown", "Deployment/web");
}

#[test]
fn what_an_error_record_echoes_is_not_its_error() {
    let cluster = |key: &str| {
        let line =
            json!({"level": "error", "msg": "odd state", key: "database disk image is malformed"});
        Cluster::healthy()
            .crashing("web")
            .log("web", &line.to_string())
    };
    cluster("error").assert_one_incident("db-data-corrupt", "Deployment/web");
    cluster("query").assert_one_incident("app-error-unknown", "Deployment/web");
}
