//! What an ordinary cluster has and is no incident, each beside the fault that looks like it.

use redbutton::internal::sources::dump;
use serde_json::json;

use crate::common::cluster::{Cluster, ago, owned_by};

#[test]
fn the_newest_copy_of_an_object_counts_in_any_order() {
    for (first, second, incidents) in [
        (("9", "True"), ("10", "False"), 0),
        (("10", "False"), ("9", "True"), 0),
        (("10", "True"), ("9", "False"), 1),
    ] {
        let mut cluster = Cluster::healthy();
        for (version, degraded) in [first, second] {
            cluster = with_operator(cluster, version, degraded);
        }
        assert_eq!(cluster.scan().incidents.len(), incidents, "{first:?}");
    }
}

#[test]
fn insights_data_is_read_only_if_it_is_the_dump() {
    let folder = tempfile::tempdir().unwrap();
    let old = folder.path().join("insights-data");
    std::fs::create_dir(&old).unwrap();
    Cluster::healthy().write(&old);
    Cluster::healthy()
        .without("Pod", "web-1-a")
        .write(folder.path());
    assert_eq!(dump::read(folder.path()).unwrap().inventory.pods.len(), 1);
    assert_eq!(dump::read(&old).unwrap().inventory.pods.len(), 2);
}

fn with_operator(cluster: Cluster, version: &str, degraded: &str) -> Cluster {
    let condition = json!({"type": "Degraded", "status": degraded, "message": "a reason", "lastTransitionTime": ago(3000)});
    let related = json!({"resource": "namespaces", "name": "shop"});
    let body = json!({
        "metadata": {"namespace": null, "resourceVersion": version},
        "status": {"conditions": [condition], "relatedObjects": [related]},
    });
    let cluster = cluster.add("config.openshift.io/v1", "ClusterOperator", "sales", body);
    cluster.patch(
        "ClusterOperator",
        "sales",
        owned_by("ClusterVersion", "version"),
    )
}

#[test]
fn a_part_of_openshift_is_judged_by_its_operator_and_never_changed_in_git() {
    let own = Cluster::healthy().patch(
        "Service",
        "api",
        json!({"spec": {"selector": {"app": "apii"}}}),
    );
    own.assert_one_incident("service-selector-mismatch", "Service/api");
    let shipped = own
        .without("Deployment", "web")
        .without("Pod", "web-1-a")
        .without("Service", "web");
    let shipped = ["Service", "Deployment"].iter().fold(shipped, |all, kind| {
        all.patch(kind, "api", owned_by("ClusterVersion", "version"))
    });
    with_operator(shipped.clone(), "1", "False").assert_no_incidents();
    for (degraded, fault) in [("False", false), ("True", true)] {
        let found = with_operator(shipped.clone(), "1", degraded).diagnose("Service", "api");
        assert_eq!(found.fault, fault);
        assert!(
            found.causes[0].fix.summary.starts_with("OpenShift manages"),
            "{found:?}"
        );
    }
}

#[test]
fn an_operator_that_is_down_cannot_vouch_for_itself() {
    let cluster =
        Cluster::healthy().patch("Deployment", "web", owned_by("ClusterVersion", "version"));
    let cause = with_operator(cluster.crashing("web"), "1", "False")
        .assert_one_incident("app-error-unknown", "Deployment/web");
    assert!(!cause.title.contains("version"), "{cause:?}");
}

#[test]
fn a_status_that_is_only_repeated_has_no_known_cause() {
    let scan = with_operator(Cluster::healthy(), "1", "True").scan();
    assert_eq!(scan.incidents[0].certainty(), "unknown");
}

#[test]
fn waiting_for_a_pod_is_a_rollout_until_its_grace_period_ends() {
    let rolling = |ended: i64| {
        let term = json!({"topologyKey": "host", "labelSelector": {"matchLabels": {"app": "web"}}});
        let message = "0/1 nodes are available: 1 node(s) didn't match pod anti-affinity rules.";
        let unscheduled = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message});
        let new = json!({
            "metadata": {"name": "web-1-b", "uid": "b", "creationTimestamp": ago(120)},
            "spec": {"nodeName": null, "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [term]}}},
            "status": {"phase": "Pending", "conditions": [unscheduled], "containerStatuses": null},
        });
        let cluster = Cluster::healthy().patch(
            "Node",
            "n1",
            json!({"metadata": {"labels": {"host": "n1"}}}),
        );
        let old = cluster.object("Pod", "web-1-a").clone();
        cluster
            .add_copy(old, &new)
            .patch(
                "Pod",
                "web-1-a",
                json!({"metadata": {"deletionTimestamp": ago(ended)}}),
            )
            .patch("Deployment", "web", json!({"status": {"readyReplicas": 0}}))
    };
    rolling(-50).assert_no_incidents();
    rolling(60).assert_one_incident("blocked-by-terminating-pod", "Deployment/web");
}

#[test]
fn the_list_has_a_step_for_each_incident_and_one_line_for_the_platforms_logs() {
    let mut cluster = Cluster::healthy().crashing("web");
    for name in ["dns", "proxy"] {
        let pod = cluster.object("Pod", "api-1-a").clone();
        let meta = json!({"name": name, "uid": name, "namespace": "openshift-net", "ownerReferences": null});
        cluster = cluster.add_copy(pod, &json!({"metadata": meta})).log_file(
            &format!("../openshift-net/{name}/app.log"),
            &"ERROR odd state\n".repeat(12),
        );
    }
    let folder = tempfile::tempdir().unwrap();
    let home = tempfile::tempdir().unwrap();
    cluster.write(folder.path());
    let output = std::process::Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args(["diagnose", "--now", Cluster::NOW, "--dump"])
        .arg(folder.path())
        .envs(["HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"].map(|name| (name, home.path())))
        .output()
        .unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    for once in [
        "\n  → ",
        "name an object: redbutton diagnose ",
        "Note: ",
        "2 errors in the platform's logs",
    ] {
        assert_eq!(text.matches(once).count(), 1, "{once}: {text}");
    }
}

#[test]
fn an_error_from_before_a_controller_restarted_is_not_quoted() {
    let degraded = json!({"type": "Degraded", "status": "True", "message": "a reason", "lastTransitionTime": ago(3000)});
    let status = json!({"status": {"conditions": [degraded]}});
    let cluster = Cluster::healthy().add("tuning.example/v1", "Profile", "quick", status);
    for (file, is_quoted) in [("app.log", true), ("app.previous.log", false)] {
        let line = "ERROR profile shop/quick is in an odd state\n";
        let logged = cluster.clone().log_file(&format!("api-1-a/{file}"), line);
        let title = &logged.scan().incidents[0].title;
        assert_eq!(title.contains("odd state"), is_quoted, "{file}: {title}");
    }
}
