//! Tests which log lines are quoted, and when a matching line counts as a cause.

use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};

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
fn without_a_rule_the_root_cause_is_quoted_but_no_info_line_or_stack_frame() {
    let log = "INFO permission denied errors are retried\nERROR run failed\na.StartException: wrapped\n\tat a.NoSpaceLeftOnDevice.check(A.java:1)\nCaused by: a.LicenceException: expired\n\tat a.B.c(B.java:2)\n";
    let cause = crash(log).assert_one_incident("app-error-unknown", "Deployment/web");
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
            .all(|evidence| !evidence.quote.contains("INFO") && !evidence.quote.contains("\tat "))
    );
}

#[test]
fn an_empty_previous_log_does_not_hide_the_current_one() {
    let cluster = crash("FATAL the licence has lapsed\n").log_file("web-1-a/app.previous.log", "");
    let cause = cluster.assert_one_incident("app-error-unknown", "Deployment/web");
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
fn a_missing_log_is_requested_and_not_reported_as_empty() {
    let cluster = Cluster::healthy().crashing("web");
    assert!(
        cluster
            .assert_one_incident("app-error-unknown", "Deployment/web")
            .title
            .ends_with("its log is not in the dump")
    );
    assert_eq!(cluster.scan().wanted().len(), 1);
}

#[test]
fn a_match_that_the_objects_do_not_confirm_stays_likely() {
    let cause = crash("FATAL password authentication failed for user \"web\"\n")
        .assert_one_incident("db-auth-failed", "Deployment/web");
    assert!(
        (0.6..0.9).contains(&cause.confidence),
        "{}",
        cause.confidence
    );
}

#[test]
fn a_cause_specific_to_network_shares_is_dropped_on_a_block_volume() {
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
fn a_database_error_in_a_client_log_is_attributed_to_the_database() {
    let cluster = crash("FATAL: sorry, too many clients already\n")
        .container("api", json!({"image": "postgres:17"}));
    cluster.assert_one_incident("db-connections-exhausted", "Deployment/api");
}

#[test]
fn a_ready_pod_is_an_incident_only_while_its_errors_continue() {
    let errors = "ERROR checkout is broken\n".repeat(12);
    Cluster::healthy()
        .log("web", &errors)
        .assert_one_incident("recurring-error", "Deployment/web");
    Cluster::healthy()
        .log("web", &(errors + &"INFO served\n".repeat(30)))
        .assert_no_incidents();
}

/// Returns lines with the kubelet's timestamps, one a second, the last `seconds` before the scan.
fn timed(text: &str, seconds: i64) -> String {
    let lines = (seconds..).zip(text.lines().rev());
    let stamp = |age| ago(age).replace('Z', ".000000000Z");
    let mut lines: Vec<String> = lines
        .map(|(age, line)| format!("{} {line}\n", stamp(age)))
        .collect();
    lines.reverse();
    lines.concat()
}

#[test]
fn a_worker_whose_work_fails_is_reported_with_the_course_of_its_error() {
    let log = format!(
        "{}switched to tariff B\n{}",
        "invoice 1 sent\n".repeat(3000),
        "invoice 2 failed: no rate\n".repeat(6)
    );
    let worker = Cluster::healthy().without("Service", "web");
    let cause = worker
        .log("web", &timed(&log, 1))
        .assert_one_incident("recurring-error", "Deployment/web");
    assert!(
        cause
            .title
            .contains("6 times since 2026-03-01 11:59:54 UTC"),
        "{cause:?}"
    );
    assert!(
        cause.fix.steps[0].ends_with("switched to tariff B"),
        "{cause:?}"
    );
    assert_eq!(cause.evidence[1].quote, "switched to tariff B");
}

#[test]
fn a_runbook_explains_the_error_of_a_ready_pod() {
    let log = "ERROR x509: certificate signed by unknown authority\nsleeping\n".repeat(4);
    Cluster::healthy()
        .log("web", &log)
        .assert_one_incident("tls-untrusted-ca", "Deployment/web");
}

#[test]
fn a_burst_that_has_stopped_is_a_note() {
    let cluster = Cluster::healthy().log("web", &timed(&"ERROR no rate\n".repeat(40), 900));
    cluster.assert_no_incidents();
    let note = &cluster.diagnose("Deployment", "web").causes[0];
    assert!(
        note.title.contains("40 times from 2026-03-01 11:44:21"),
        "{note:?}"
    );
}

#[test]
fn noise_in_a_ready_pods_log_is_no_incident() {
    for log in [
        format!(
            "{}connected\n",
            "cannot connect to api: connection refused\n".repeat(20)
        ),
        "a - - [x] \"GET /wp-admin HTTP/1.1\" 404 9\n".repeat(50),
        "WARNING option x is deprecated and will fail in 2.0\n".repeat(50),
        format!("{}ERROR job failed\n", "job done\n".repeat(60)).repeat(12),
        "FATAL:  password authentication failed for user \"a\"\n".into(),
    ] {
        Cluster::healthy().log("web", &log).assert_no_incidents();
    }
}

#[test]
fn a_failure_that_client_and_server_log_is_one_incident() {
    let both = |client: &str, server: &str| {
        let cluster = Cluster::healthy().log("web", &client.repeat(9));
        cluster.log("api", &server.repeat(9))
    };
    both(
        "wget: server returned error: HTTP/1.0 500 Internal Server Error\n",
        "KeyError: 'rate'\na - - [x] \"GET /v1 HTTP/1.1\" 500 -\n",
    )
    .assert_one_incident("recurring-error", "Deployment/api");
    let refusal = "FATAL:  password authentication failed for user \"web\"\n";
    both(refusal, refusal).assert_one_incident("db-auth-failed", "Deployment/web");
}

#[test]
fn the_kubelets_message_in_place_of_a_log_is_not_the_programs_error() {
    let cluster = crash("unable to retrieve container logs for containerd://0a");
    let cause = cluster.assert_one_incident("app-error-unknown", "Deployment/web");
    assert!(
        cause.title.contains("its log could not be read"),
        "{cause:?}"
    );
    let end =
        json!({"terminated": {"exitCode": 1, "reason": "Error", "message": "FATAL no licence"}});
    let waiting = json!({"waiting": {"reason": "CrashLoopBackOff"}});
    let cause = cluster
        .status(
            "web",
            json!({"restartCount": 5, "state": waiting, "lastState": end}),
        )
        .assert_one_incident("app-error-unknown", "Deployment/web");
    assert!(cause.title.ends_with("no licence"), "{cause:?}");
}

#[test]
fn what_cannot_be_located_is_a_module_only_in_perl() {
    crash("Can't locate DBD/Pg.pm in @INC (you may need to install the DBD::Pg module)\n")
        .assert_one_incident("module-missing", "Deployment/web");
    crash("ERROR Can't locate revision identified by '1a2b'\n")
        .assert_one_incident("alembic-revision-unknown", "Deployment/web");
}
