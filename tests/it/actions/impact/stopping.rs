//! What goes with a pod that stops, and whether a new one can come.

use serde_json::{Value, json};

use super::{claim, explain::Objects};
use redbutton::internal::gate::Tier;

fn owned_by(kind: &str, name: &str) -> Value {
    json!({"labels": {"app": "web"}, "ownerReferences": [{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": name, "controller": true}]})
}

pub(super) fn template() -> Value {
    let mounts = json!([{"name": "data", "mountPath": "/srv/data"}, {"name": "token", "mountPath": "/srv/data/token"}]);
    json!({"spec": {"serviceAccountName": "web",
        "containers": [{"name": "app", "image": "app:1", "volumeMounts": mounts}, {"name": "proxy", "image": "proxy:1"}],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}, {"name": "token", "downwardAPI": {}}]}})
}

/// Adds the Deployment `web`, whose pod `web-1-a` mounts the PVC `data`.
pub(super) fn with_web(objects: Objects) -> Objects {
    let spec = json!({"replicas": 1, "strategy": {"type": "Recreate"}, "template": template()});
    let mut pod = json!({"metadata": owned_by("ReplicaSet", "web-1"), "spec": template()["spec"], "status": {"phase": "Running"}});
    pod["spec"]["nodeName"] = "node".into();
    objects
        .without("Pod")
        .add("apps/v1", "Deployment", "db/web", json!({"spec": spec}))
        .add(
            "apps/v1",
            "ReplicaSet",
            "db/web-1",
            json!({"metadata": owned_by("Deployment", "web"), "spec": spec}),
        )
        .add("v1", "ServiceAccount", "db/web", json!({}))
        .add("v1", "Pod", "db/web-1-a", pod)
}

pub(super) fn web() -> Objects {
    with_web(Objects(claim("data").into()))
}

pub(super) fn terminating(objects: Objects) -> Objects {
    objects.patch(
        "PersistentVolumeClaim",
        json!({"metadata": {"deletionTimestamp": "2026-11-20T11:59:00Z"}}),
    )
}

#[track_caller]
pub(super) fn assert_loses_data(objects: &Objects, line: &str, is_lost: bool) {
    let explained = objects.explain(line);
    let found = [
        explained["override_required"] == true,
        explained["volumes"][0]["pvc"] == "db/data",
    ];
    assert_eq!(found, [is_lost; 2], "{line}: {explained}");
}

#[track_caller]
pub(super) fn assert_says(explained: &Value, expected: &str, unwanted: &str) {
    let impact = explained["impact"].to_string();
    assert!(
        impact.contains(expected) && !impact.contains(unwanted),
        "{impact}"
    );
}

#[test]
fn every_way_to_stop_the_last_pod_of_a_terminating_pvc_needs_the_override() {
    let objects = || web().add("v1", "Node", "/node", json!({}));
    for line in [
        "oc delete pod web-1-a -n db",
        "oc delete rs web-1 -n db",
        "oc delete deploy web -n db",
        "oc delete node node",
        "oc adm drain node",
        "oc rollout restart deploy/web -n db",
        "oc rollout undo deploy/web -n db",
        "oc scale deploy/web -n db --replicas=0",
        "oc set image deploy/web app=app:2 -n db",
        r#"oc patch deploy web -n db -p '{"spec":{"replicas":0}}'"#,
    ] {
        assert_loses_data(&objects(), line, false);
        assert_loses_data(&terminating(objects()), line, true);
    }
}

#[test]
fn a_shared_pvc_is_within_reach_of_each_pod_and_goes_with_all_of_them() {
    let mut other = template();
    other["spec"]["nodeName"] = "node".into();
    let objects = terminating(web()).add("v1", "Pod", "db/other", other);
    let line = "oc delete pod other -n db";
    assert_loses_data(&objects, line, true);
    assert_says(
        &objects.explain(line),
        "if this stops its last pod",
        "does not cancel",
    );
    assert_loses_data(
        &objects,
        "oc delete pod other -n db && oc scale deploy/web -n db --replicas=0",
        true,
    );
}

#[test]
fn a_rolling_update_hangs_unless_it_may_stop_the_pod_first() {
    for (limits, is_lost) in [
        (json!({}), false),
        (json!({"maxSurge": 0}), true),
        (json!({"maxUnavailable": "100%"}), true),
    ] {
        let strategy =
            json!({"spec": {"strategy": {"type": "RollingUpdate", "rollingUpdate": limits}}});
        assert_loses_data(
            &terminating(web()).patch("Deployment", strategy),
            "oc rollout restart deploy/web -n db",
            is_lost,
        );
    }
}

#[test]
fn no_new_pod_is_promised_if_none_can_come() {
    let line = "oc delete pod web-1-a -n db";
    assert_says(
        &web().explain(line),
        "creates a new pod",
        "without a replacement",
    );
    let renamed = web().patch("ServiceAccount", json!({"metadata": {"name": "other"}}));
    assert_says(
        &renamed.explain(line),
        "ServiceAccount web does not exist",
        "creates a new pod",
    );
    let failure =
        json!({"type": "ReplicaFailure", "status": "True", "message": "no SCC admits it"});
    let refused = web().patch("ReplicaSet", json!({"status": {"conditions": [failure]}}));
    assert_says(
        &refused.explain(line),
        "no SCC admits it",
        "creates a new pod",
    );
}

#[test]
fn a_typed_deletion_ignores_pdbs_and_goes_on_after_a_failure() {
    let pdb = json!({"spec": {"selector": {"matchLabels": {"app": "web"}}}, "status": {"disruptionsAllowed": 0}});
    let labelled = json!({"metadata": {"labels": {"app": "web"}}});
    let objects = web()
        .add("policy/v1", "PodDisruptionBudget", "db/web", pdb)
        .add("v1", "ConfigMap", "db/web", labelled);
    assert_says(
        &objects.explain("oc delete pod,cm -l app=web -n db"),
        "a delete ignores it",
        "the first failure",
    );
}

#[test]
fn an_unknown_tool_warns_of_volumes_whatever_its_words() {
    for line in ["labctl rebuild media", "labctl destroy media"] {
        assert_says(
            &web().explain(line),
            "whether it deletes volumes",
            "not assessed",
        );
    }
}

#[test]
fn a_restart_that_deletes_an_ephemeral_pvc_has_the_tier_of_deleting_its_pod() {
    let scratch = json!({"spec": {"volumes": [{"name": "tmp", "ephemeral": {"volumeClaimTemplate": {"spec": {}}}}]}});
    for (patch, tier) in [(json!({}), Tier::Disrupt), (scratch, Tier::Destroy)] {
        let inventory = super::cluster(web().patch("Pod", patch).0);
        for line in [
            "oc rollout restart deploy/web -n db",
            "oc delete pod web-1-a -n db",
        ] {
            assert_eq!(
                super::commands::planned(&inventory, line).unwrap().tier,
                tier,
                "{line}"
            );
        }
    }
}

#[test]
fn a_restart_names_the_files_of_an_empty_dir() {
    let volumes = json!({"spec": {"volumes": [{"name": "data", "emptyDir": {}}]}});
    let objects = web().patch("Pod", volumes);
    let explained = objects.explain("oc rollout restart deploy/web -n db");
    assert_says(&explained, "emptyDir", "Nothing needs undoing");
}
