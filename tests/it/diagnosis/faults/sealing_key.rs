//! A sealing key that is gone while its controller runs, and the states that only look like that.

use redbutton::internal::insight::incidents::Severity;
use serde_json::json;

use crate::common::cluster::{Cluster, ago};

const CAUSE: &str = "sealing-key-gone";
const ROOT: &str = "Deployment/api";

/// `api` is the controller. The dump has Secrets, among them these keys.
fn with_keys(names: &[&str]) -> Cluster {
    let labels = json!({"sealedsecrets.bitnami.com/sealed-secrets-key": "active"});
    let mut cluster = controller().add("v1", "Secret", "other", json!({}));
    for name in names {
        cluster = cluster.add(
            "v1",
            "Secret",
            name,
            json!({"metadata": {"labels": labels}}),
        );
    }
    cluster
}

fn controller() -> Cluster {
    Cluster::healthy().container(
        "api",
        json!({"image": "example/sealed-secrets-controller:1"}),
    )
}

#[test]
fn a_controller_without_any_key_is_critical() {
    let cluster = with_keys(&[]);
    let cause = cluster.assert_one_incident(CAUSE, ROOT);
    assert!(cause.fix.steps[0].contains("Do not restart"), "{cause:?}");
    assert_eq!(cluster.scan().incidents[0].severity, Severity::Critical);
    with_keys(&["seal-a"]).assert_no_incidents();
}

#[test]
fn the_log_shows_that_one_of_several_keys_is_gone() {
    for log in [
        "Searching for existing private keys\n----- seal-a\n----- seal-b\n".to_owned(),
        "level=INFO msg=\"registered private key\" secretname=seal-a\n".to_owned(),
        json!({"msg": "registered private key", "secretname": "seal-a"}).to_string(),
        format!("{} New key written to shop/seal-a\n", ago(900)),
        format!(
            "{} INFO New key written namespace=shop name=seal-a\n",
            ago(900)
        ),
    ] {
        let incidents = with_keys(&["seal-b"]).log("api", &log).scan().incidents;
        assert!(
            incidents[0].title.contains("seal-a is gone"),
            "{incidents:?}"
        );
        with_keys(&["seal-a", "seal-b"])
            .log("api", &log)
            .assert_no_incidents();
    }
}

#[test]
fn a_key_that_is_new_unread_or_without_a_label_is_not_gone() {
    let started = json!({"ready": true, "state": {"running": {"startedAt": ago(5)}}});
    with_keys(&[]).status("api", started).assert_no_incidents();
    let created = format!(
        "{} New key written to shop/seal-b\n",
        ago(1).replace('Z', ".000000001Z")
    );
    with_keys(&["seal-a"])
        .log("api", &created)
        .assert_no_incidents();
    with_keys(&[])
        .log("api", "----- sealed-secrets-key\n")
        .assert_no_incidents();

    let unread = controller().log("api", "----- seal-a\n");
    unread.assert_no_incidents();
    let checks = unread.diagnose("Deployment", "api").checks;
    assert!(
        checks
            .iter()
            .any(|check| check.title.contains("keys were not checked"))
    );
}
