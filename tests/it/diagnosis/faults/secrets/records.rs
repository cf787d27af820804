//! An operator's records and an object's old events count only for that object, and only until it works.

use super::{external::*, *};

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
    without_status
        .log("api", &log)
        .assert_one_incident("recurring-error", "Deployment/api");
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
