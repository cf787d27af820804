//! An operator's records and an object's old events count only for that object, and only until it works.

use serde_json::Value;

use super::{external::*, *};
use crate::common::cluster::ago;

/// A log in JSON that has repeated a record until now.
fn repeating(record: &Value) -> String {
    let line = |minutes: i64| {
        let mut record = record.clone();
        record["ts"] = ago(minutes * 60 + 5).into();
        format!("{record}\n")
    };
    (0..12).rev().map(line).collect()
}

fn reconciler_error(kind: &str, name: &str, error: &str) -> Value {
    json!({"level": "error", "msg": "Reconciler error", "controllerKind": kind, "namespace": "shop", "name": name, "error": error})
}

fn with_queue(status: &str) -> Cluster {
    let ready = condition(
        "Ready",
        status,
        "Sized",
        "the queue has no partitions",
        1000,
    );
    Cluster::healthy().add(
        "queues.example/v1",
        "Queue",
        "orders",
        json!({"status": {"conditions": [ready]}}),
    )
}

#[test]
fn a_record_about_a_resource_is_no_incident_of_its_operator() {
    let log = repeating(&reconciler_error(
        "Queue",
        "orders",
        "cannot size the queue",
    ));
    with_queue("True").log("api", &log).assert_no_incidents();
    with_queue("False")
        .log("api", &log)
        .assert_one_incident("resource-health-degraded", "Queue/orders");

    let without_status = with_queue("True").patch("Queue", "orders", json!({"status": null}));
    let cause = without_status
        .log("api", &log)
        .assert_one_incident("recurring-error", "Queue/orders");
    let title = "api keeps failing at Queue orders: Reconciler error: cannot size the queue";
    assert!(cause.title.ends_with(title), "{cause:?}");
}

#[test]
fn a_conflict_is_nothing_and_a_program_that_names_itself_still_fails() {
    let conflict = r#"Operation cannot be fulfilled on queues "orders": the object has been modified; please apply your changes to the latest version and try again"#;
    let without_status = with_queue("True").patch("Queue", "orders", json!({"status": null}));
    for record in [
        reconciler_error("Queue", "orders", conflict),
        json!({"level": "error", "msg": "Status update failed", "error": conflict}),
    ] {
        let cluster = without_status.clone().log("api", &repeating(&record));
        cluster.assert_no_incidents();
    }
    let warned = without_status.warning("Queue", "orders", "UpdateFailed", conflict);
    warned.assert_no_incidents();

    let record = |name: &str, uid: &str| json!({"level": "error", "msg": "Sync failed", "reason": "the moon is in the way", "namespace": "shop", "name": name, "uid": uid});
    let logging = |record: Value| with_queue("True").log("api", &repeating(&record));
    logging(record("gone", "0b6c5a1e-7a43-4a0e-9f51-3c2d1e0f9a87")).assert_no_incidents();
    for own in [record("api", ""), record("alice", "42")] {
        let cause = logging(own).assert_one_incident("recurring-error", "Deployment/api");
        assert!(cause.title.ends_with("the moon is in the way"), "{cause:?}");
    }
}

#[test]
fn the_first_error_of_a_run_is_the_cause() {
    let record = |run: &str, second: u32, error: &str| {
        let mut record = reconciler_error("Queue", "orders", error);
        record["reconcileID"] = json!(run);
        record["ts"] = json!(ago(i64::from(60 - second)));
        format!("{record}\n")
    };
    let runs = |errors: &[&str]| {
        let run = |nth: u32| {
            let lines = errors
                .iter()
                .map(move |error| record(&format!("r{nth}"), nth * 10, error));
            lines.collect::<String>()
        };
        let log: String = (0..5).map(run).collect();
        let cluster = with_queue("True").patch("Queue", "orders", json!({"status": null}));
        let cause = cluster
            .log("api", &log)
            .assert_one_incident("recurring-error", "Queue/orders");
        cause.title
    };
    let title = runs(&["cannot size the queue", "cleanup has failed"]);
    assert!(title.ends_with("cannot size the queue"), "{title}");
    let title = runs(&[
        "request timed out waiting for the broker",
        "cannot size the queue",
    ]);
    assert!(title.ends_with("cannot size the queue"), "{title}");
}

#[test]
fn a_controller_that_lacks_a_permission_is_still_an_incident() {
    let healthy = synced(with_store(), "db", 10);
    let repaired = repeating(&reconciler_error(
        "ExternalSecret",
        "db",
        "endpoint gave error 400",
    ));
    healthy
        .clone()
        .log("operator", &repaired)
        .assert_no_incidents();
    let forbidden = r#"secrets is forbidden: User "system:serviceaccount:shop:default" cannot list resource "secrets" in API group "" at the cluster scope"#;
    let record = json!({"level": "error", "msg": "Failed to watch", "error": forbidden});
    let scan = healthy.log("operator", &repeating(&record)).scan();
    let causes: Vec<_> = scan
        .incidents
        .iter()
        .map(|incident| &*incident.cause)
        .collect();
    assert_eq!(causes, ["rbac-forbidden"]);
}

#[test]
fn an_event_from_before_the_last_success_is_not_reported() {
    let causes = |age| {
        let cluster = warned(
            with_queue("True"),
            ["Queue", "orders"],
            "Resize",
            "cannot size the queue",
            age,
        );
        let recovered = condition("Ready", "True", "Sized", "", 100);
        let cluster = cluster.patch(
            "Queue",
            "orders",
            json!({"status": {"conditions": [recovered]}}),
        );
        cluster.diagnose("Queue", "orders").causes.len()
    };
    assert_eq!(causes(200), 0);
    assert_eq!(causes(50), 1);
}

#[test]
fn a_namesake_in_another_namespace_is_not_the_cause() {
    let ready = condition("Ready", "False", "Busy", "Queue orders is busy", 1000);
    let cluster = with_queue("False").patch(
        "Queue",
        "orders",
        json!({"status": {"conditions": [ready]}}),
    );
    let namesake = cluster.object("Queue", "orders").clone();
    let cluster = cluster.add_copy(
        namesake,
        &json!({"metadata": {"namespace": "blog", "uid": "other"}}),
    );
    let found = cluster.diagnose("Queue", "orders");
    assert!(
        found
            .causes
            .iter()
            .all(|cause| cause.object.key.namespace == "shop"),
        "{found:#?}"
    );
}

#[test]
fn a_log_whose_errors_are_left_to_resources_does_not_pass() {
    let log = repeating(&reconciler_error(
        "Queue",
        "orders",
        "cannot size the queue",
    ));
    let found = with_queue("False")
        .log("api", &log)
        .diagnose("Deployment", "api");
    let mut checks = found.checks.iter();
    let of_log = checks
        .find(|check| check.title.starts_with("The log of"))
        .unwrap();
    assert_eq!(
        of_log.title,
        "The log of app repeats errors that were not checked"
    );
}
