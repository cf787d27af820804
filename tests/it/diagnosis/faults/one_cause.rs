//! Failures in several objects that have one cause, and one place to fix it.

use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago};

fn condition(kind: &str, message: &str) -> Value {
    json!([{"type": kind, "status": "True", "reason": "DeadlineExceeded", "message": message, "lastTransitionTime": ago(3000)}])
}

fn without_secret() -> Cluster {
    let waiting =
        json!({"reason": "CreateContainerConfigError", "message": "secret \"login\" not found"});
    Cluster::healthy().status("web", json!({"state": {"waiting": waiting}}))
}

fn with_app(cluster: Cluster, status: Value) -> Cluster {
    let destination = json!({"server": "https://kubernetes.default.svc", "namespace": "shop"});
    let app = json!({"spec": {"project": "sales", "destination": destination}, "status": {"health": {"status": "Healthy"}, "sync": {"status": "Synced"}}});
    cluster
        .add("argoproj.io/v1alpha1", "Application", "store", app)
        .patch("Application", "store", json!({"status": status}))
}

#[test]
fn a_sync_explains_only_the_object_that_it_pruned() {
    let pruning = |cluster: Cluster, kind: &str, name: &str| {
        let result = json!({"kind": kind, "namespace": "shop", "name": name, "status": "Pruned", "message": "pruned"});
        with_app(
            cluster,
            json!({"operationState": {"phase": "Succeeded", "syncResult": {"resources": [result]}}}),
        )
    };
    pruning(without_secret(), "Secret", "login")
        .assert_one_incident("pruned-by-sync", "Secret/login");
    for (kind, name) in [("Secret", "other"), ("Role", "login")] {
        pruning(without_secret(), kind, name).assert_one_incident("missing-secret", "Secret/login");
    }
    pruning(Cluster::healthy(), "Secret", "login").assert_no_incidents();
    let controller = Cluster::healthy().log(
        "web",
        &"ERROR exports.example.org \"daily\" not found\n".repeat(9),
    );
    pruning(controller, "Export", "daily")
        .assert_one_incident("pruned-by-sync", "Application/store");
}

#[test]
fn a_failed_sync_explains_only_the_object_that_it_did_not_create() {
    let failing = |name: &str| {
        let resource =
            json!({"kind": "Secret", "namespace": "shop", "name": name, "status": "OutOfSync"});
        let operation = json!({"phase": "Failed", "message": "an odd state"});
        with_app(
            without_secret(),
            json!({"sync": {"status": "OutOfSync"}, "resources": [resource], "operationState": operation}),
        )
    };
    failing("login").assert_one_incident("sync-failed", "Application/store");
    assert_eq!(failing("other").scan().incidents.len(), 2);
}

#[test]
fn a_project_that_does_not_exist_forbids_nothing() {
    for (message, cause) in [
        (
            "Application referencing project sales which does not exist",
            "project-missing",
        ),
        (
            "application repo x is not permitted in project 'sales'",
            "project-not-permitted",
        ),
    ] {
        let status = json!({"conditions": condition("InvalidSpecError", message)});
        with_app(Cluster::healthy(), status).assert_one_incident(cause, "Application/store");
    }
}

#[test]
fn the_object_that_was_meant_comes_before_creating_one() {
    for (kind, name, start) in [
        ("Secret", "login-v2", "Check whether Secret login-v2"),
        ("ConfigMap", "login", "Check whether ConfigMap login"),
        ("Secret", "other", "Create"),
    ] {
        let cause = without_secret()
            .add("v1", kind, name, json!({}))
            .assert_one_incident("missing-secret", "Secret/login");
        assert!(cause.fix.summary.starts_with(start), "{cause:?}");
    }
}

#[test]
fn a_blocked_drain_is_one_incident_at_its_budget() {
    let reason = "failed to drain node: n1 after 1 hour";
    let annotations = json!({"machineconfiguration.openshift.io/state": "Degraded", "machineconfiguration.openshift.io/reason": reason});
    let pool = json!({"metadata": {"namespace": null}, "status": {"degradedMachineCount": 1, "conditions": condition("Degraded", reason)}});
    let budget = json!({"spec": {"selector": {"matchLabels": {"app": "web"}}}, "status": {"disruptionsAllowed": 0}});
    let cluster = Cluster::healthy().add("policy/v1", "PodDisruptionBudget", "web", budget);
    cluster.assert_no_incidents();
    cluster
        .patch(
            "Node",
            "n1",
            json!({"metadata": {"annotations": annotations}, "spec": {"unschedulable": true}}),
        )
        .add(
            "machineconfiguration.openshift.io/v1",
            "MachineConfigPool",
            "worker",
            pool,
        )
        .assert_one_incident("node-cordoned", "PodDisruptionBudget/web");
}

fn subscription(status: Value) -> Cluster {
    let body = json!({"spec": {"sourceNamespace": "shop"}, "status": status});
    Cluster::healthy().add(
        "operators.coreos.com/v1alpha1",
        "Subscription",
        "tool",
        body,
    )
}

#[test]
fn a_failed_unpack_is_one_incident_with_its_job() {
    let with_job = |label: &str| {
        let job = json!({"metadata": {"labels": {label: "x"}}, "status": {"failed": 1, "conditions": condition("Failed", "too long")}});
        subscription(
            json!({"conditions": condition("BundleUnpackFailed", "bundle unpacking failed")}),
        )
        .add("batch/v1", "Job", "x", job)
    };
    with_job("operatorframework.io/bundle-unpack-ref")
        .assert_one_incident("olm-bundle-unpack-failed", "Subscription/tool");
    assert_eq!(with_job("app").scan().incidents.len(), 2);
}

#[test]
fn a_subscription_needs_exactly_one_operator_group() {
    let with_groups = |namespaces: &[&str]| {
        let groups = namespaces.iter().zip(["a", "b"]);
        groups.fold(subscription(json!({})), |cluster, (namespace, name)| {
            cluster.add(
                "operators.coreos.com/v1",
                "OperatorGroup",
                name,
                json!({"metadata": {"namespace": namespace}}),
            )
        })
    };
    with_groups(&["shop"]).assert_no_incidents();
    // Without any, the kind was not read.
    with_groups(&[]).assert_no_incidents();
    for wrong in [&["other"][..], &["shop", "shop"]] {
        with_groups(wrong).assert_one_incident("olm-operatorgroup-count", "Subscription/tool");
    }
}

#[test]
fn an_unknown_error_of_an_application_is_its_headline() {
    let status = json!({"conditions": condition("InvalidSpecError", "the spec is odd")});
    let cause = with_app(Cluster::healthy(), status)
        .assert_one_incident("unexplained", "Application/store");
    assert!(cause.title.ends_with("the spec is odd"), "{cause:?}");
}
