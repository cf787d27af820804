//! Objects of any kind, judged by their own status and events.

use redbutton::internal::insight::diagnosis::CheckResult;
use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};

fn condition(kind: &str, status: &str, reason: &str, seconds: i64) -> Value {
    json!({"type": kind, "status": status, "reason": reason, "message": "the widget is jammed", "lastTransitionTime": ago(seconds)})
}

fn widget(status: Value) -> Cluster {
    Cluster::healthy().add("example.org/v1", "Widget", "w", json!({"status": status}))
}

#[test]
fn a_stalled_rollout_a_failed_job_and_a_rejected_route_are_three_incidents() {
    let stalled = json!({"status": {"conditions": [condition("Progressing", "False", "ProgressDeadlineExceeded", 900)]}});
    let job = json!({"status": {"failed": 1, "conditions": [condition("Failed", "True", "BackoffLimitExceeded", 900)]}});
    let route = json!({"spec": {"to": {"name": "web"}}, "status": {"ingress": [{"conditions": [condition("Admitted", "False", "HostAlreadyClaimed", 900)]}]}});
    let cluster = Cluster::healthy()
        .patch("Deployment", "api", stalled)
        .add("batch/v1", "Job", "export", job)
        .add("route.openshift.io/v1", "Route", "site", route);
    let mut roots: Vec<_> = cluster
        .scan()
        .incidents
        .into_iter()
        .map(|incident| incident.root.kind)
        .collect();
    roots.sort();
    assert_eq!(roots, ["Deployment", "Job", "Route"]);
}

#[test]
fn an_unknown_kind_is_judged_by_the_usual_conventions() {
    for bad in [
        condition("Ready", "False", "Jammed", 300),
        condition("Stalled", "True", "Jammed", 300),
        condition("NodeDegraded", "True", "Jammed", 300),
        condition("Ready", "Unknown", "Reconciling", 3000),
    ] {
        let cause = widget(json!({"conditions": [bad]}))
            .assert_one_incident("resource-health-degraded", "Widget/w");
        assert!(
            cause.title.contains("the widget is jammed") && cause.confidence < 0.9,
            "{cause:?}"
        );
    }
    widget(json!({"phase": "Failed"})).assert_one_incident("resource-health-degraded", "Widget/w");
    for fine in [
        condition("Ready", "False", "Progressing", 120),
        condition("Ready", "False", "Suspended", 3000),
        condition("Degraded", "False", "Fine", 3000),
        condition("Upgradeable", "False", "AdminAckRequired", 3000),
    ] {
        widget(json!({"conditions": [fine]})).assert_no_incidents();
    }
}

#[test]
fn an_object_that_no_rule_covers_is_not_checked() {
    let found = widget(json!({"colour": "green"})).diagnose("Widget", "w");
    assert!(!found.fault && !found.checks.is_empty());
    assert!(
        found
            .checks
            .iter()
            .all(|check| check.result == CheckResult::Unknown),
        "{found:?}"
    );
}

#[test]
fn a_recurring_warning_is_an_incident_unless_the_status_says_healthy() {
    widget(json!({}))
        .warning("Widget", "w", "Stuck", "cannot turn")
        .assert_one_incident("recurring-warning", "Widget/w");
    widget(json!({"phase": "Ready"}))
        .warning("Widget", "w", "Stuck", "cannot turn")
        .assert_no_incidents();
}

#[test]
fn resources_that_fail_because_of_a_referenced_resource_are_one_incident() {
    let failing = json!({"conditions": [condition("Ready", "False", "Jammed", 300)]});
    let part = json!({"spec": {"engineRef": {"kind": "Widget", "name": "w"}}, "status": failing});
    widget(failing)
        .add("example.org/v1", "Gear", "a", part.clone())
        .add("example.org/v1", "Gear", "b", part)
        .assert_one_incident("resource-health-degraded", "Widget/w");
}

#[test]
fn an_application_that_stays_progressing_or_out_of_sync_is_an_incident() {
    let app = |sync: &str, health: &str, seconds: i64| {
        let body = json!({
            "spec": {"syncPolicy": {"automated": {}}},
            "status": {
                "sync": {"status": sync}, "health": {"status": health, "lastTransitionTime": ago(seconds)}, "reconciledAt": ago(10),
                "operationState": {"phase": "Succeeded", "startedAt": ago(seconds), "finishedAt": ago(seconds)},
            },
        });
        Cluster::healthy().add("argoproj.io/v1alpha1", "Application", "site", body)
    };
    app("Synced", "Progressing", 60).assert_no_incidents();
    app("OutOfSync", "Healthy", 60).assert_no_incidents();
    app("Synced", "Progressing", 3000)
        .assert_one_incident("app-stuck-progressing", "Application/site");
    app("OutOfSync", "Healthy", 3000).assert_one_incident("app-out-of-sync", "Application/site");
}
