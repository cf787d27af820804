//! Tests which log lines are quoted, and when a matching line counts as a cause.

use serde_json::{Value, json};

use crate::cluster::Cluster;

fn crash(log: &str) -> Cluster {
    Cluster::healthy().crashing("web").log("web", log)
}

fn with_volume(cluster: Cluster, source: Value) -> Cluster {
    let claim = json!({"spec": {"volumeName": "pv1"}, "status": {"phase": "Bound"}});
    cluster
        .add("v1", "PersistentVolume", "pv1", json!({"spec": source, "status": {"phase": "Bound"}}))
        .add("v1", "PersistentVolumeClaim", "data", claim)
        .patch("Pod", "web-1-a", json!({"spec": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]}}))
}

#[test]
fn without_a_rule_the_root_cause_is_quoted_and_no_info_line_or_frame() {
    let log = "INFO permission denied errors are retried\nERROR run failed\na.StartException: wrapped\n\tat a.NoSpaceLeftOnDevice.check(A.java:1)\nCaused by: a.LicenceException: expired\n\tat a.B.c(B.java:2)\n";
    let cause = crash(log).has_one("app-error-unknown", "Deployment/web");
    assert_eq!(
        cause.evidence[0].quote,
        "Caused by: a.LicenceException: expired"
    );
    assert!(
        cause.title.starts_with("shop: ") && cause.title.ends_with("a.LicenceException: expired"),
        "{}",
        cause.title
    );
    assert!(
        cause
            .evidence
            .iter()
            .all(|one| !one.quote.contains("INFO") && !one.quote.contains("\tat "))
    );
}

#[test]
fn an_empty_previous_log_does_not_hide_the_current_one() {
    let cluster = crash("FATAL the licence has lapsed\n").log_file("web-1-a/app.previous.log", "");
    let cause = cluster.has_one("app-error-unknown", "Deployment/web");
    assert_eq!(cause.evidence[0].quote, "FATAL the licence has lapsed");
    assert!(
        cause
            .fix
            .verify
            .iter()
            .all(|line| !line.contains("--previous"))
    );
}

#[test]
fn a_log_that_is_not_at_hand_is_requested_and_not_called_empty() {
    let cluster = Cluster::healthy().crashing("web");
    assert!(
        cluster
            .has_one("app-error-unknown", "Deployment/web")
            .title
            .ends_with("its log is not in the dump")
    );
    assert_eq!(cluster.survey().wanted().len(), 1);
}

#[test]
fn a_match_that_the_objects_do_not_confirm_stays_likely() {
    let cause = crash("FATAL password authentication failed for user \"web\"\n")
        .has_one("db-auth-failed", "Deployment/web");
    assert!(
        (0.6..0.9).contains(&cause.confidence),
        "{}",
        cause.confidence
    );
}

#[test]
fn a_cause_that_needs_a_share_is_dropped_on_a_block_volume() {
    let locked = || crash("sqlite3.OperationalError: database is locked\n");
    let first = |cluster: Cluster| cluster.diagnose("Pod", "web-1-a").causes.remove(0);
    let on_share = first(with_volume(
        locked(),
        json!({"nfs": {"server": "nas", "path": "/d"}}),
    ));
    assert!(on_share.confidence >= 0.9, "{on_share:?}");
    let on_disk = first(with_volume(
        locked(),
        json!({"csi": {"driver": "disk.example", "fsType": "ext4"}}),
    ));
    assert!(
        on_disk.runbook != on_share.runbook && on_disk.confidence < 0.9,
        "{on_disk:?}"
    );
}

#[test]
fn what_a_database_tells_its_client_is_fixed_at_the_database() {
    let cluster = crash("FATAL: sorry, too many clients already\n")
        .container("api", json!({"image": "postgres:17"}));
    cluster.has_one("db-connections-exhausted", "Deployment/api");
}

#[test]
fn a_ready_pod_is_an_incident_only_while_its_errors_go_on() {
    let errors = "ERROR checkout is broken\n".repeat(12);
    Cluster::healthy()
        .log("web", &errors)
        .has_one("recurring-error", "Deployment/web");
    Cluster::healthy()
        .log("web", &(errors + &"INFO served\n".repeat(30)))
        .is_silent();
}
