//! The changes that a timeline includes for each subject, tested on a dump of the lab with its
//! faults active.

use crate::common::dump;
use std::process::Command;

use dump::{dump, now};
use redbutton::internal::{
    domain::{ObjectRef, Time},
    insight::timeline::{ChangeKind, TimedChange, timeline},
};
use serde_json::json;

fn action(at: Time, object: ObjectRef) -> TimedChange {
    TimedChange {
        at,
        kind: ChangeKind::Action,
        object,
        what: "oc rollout restart by anna (stuck): done".into(),
    }
}

#[test]
fn application_timeline_includes_its_pods_and_pvcs() {
    let dump = dump();
    let app = ObjectRef::new("Application", "openshift-gitops", "keycloak");
    let changes = timeline(&dump.inventory, Some(&app), &[]);
    assert!(
        changes
            .iter()
            .any(|change| change.kind == ChangeKind::Restart),
        "{changes:?}"
    );
    assert!(
        changes
            .iter()
            .all(|change| *change.object.key.namespace != *"media"),
        "{changes:?}"
    );
    assert!(changes.is_sorted_by_key(|change| change.at));
}

#[test]
fn pvc_timeline_includes_the_pods_that_use_it() {
    let dump = dump();
    let claim = ObjectRef::new("PersistentVolumeClaim", "media", "riven-data");
    let changes = timeline(&dump.inventory, Some(&claim), &[]);
    let kinds: Vec<&str> = changes.iter().map(|change| &*change.object.kind).collect();
    assert!(
        kinds.contains(&"PersistentVolumeClaim") && kinds.contains(&"Pod"),
        "{changes:?}"
    );
}

#[test]
fn action_appears_only_in_timelines_that_include_its_object() {
    let dump = dump();
    let object = ObjectRef::new("Deployment", "keycloak", "keycloak");
    let actions = [action(now(), object.clone())];
    let count_actions = |subject: Option<&ObjectRef>| {
        timeline(&dump.inventory, subject, &actions)
            .into_iter()
            .filter(|change| change.kind == ChangeKind::Action)
            .count()
    };
    assert_eq!(count_actions(Some(&object)), 1);
    assert_eq!(count_actions(None), 1);
    let app = ObjectRef::new("Application", "openshift-gitops", "keycloak");
    assert_eq!(
        count_actions(Some(&app)),
        1,
        "an application's timeline should include its Deployments"
    );
    let other = ObjectRef::new("Deployment", "media", "sonarr");
    assert_eq!(count_actions(Some(&other)), 0);
}

#[test]
fn timeline_works_without_events_and_reports_that_they_are_missing() {
    let set = |revision: &str| {
        let name = format!("web-{revision}");
        let owner = json!([{"apiVersion": "apps/v1", "kind": "Deployment", "name": "web", "uid": "w", "controller": true}]);
        let pods =
            json!({"spec": {"containers": [{"name": "web", "image": format!("web:{revision}")}]}});
        json!({
            "apiVersion": "apps/v1", "kind": "ReplicaSet",
            "metadata": {
                "name": name, "namespace": "app", "uid": name, "ownerReferences": owner,
                "creationTimestamp": format!("2026-03-0{revision}T10:00:00Z"),
                "annotations": {"deployment.kubernetes.io/revision": revision},
            },
            "spec": {"template": pods},
        })
    };
    let folder = tempfile::tempdir().unwrap();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": [set("1"), set("2")]});
    std::fs::write(folder.path().join("objects.json"), list.to_string()).unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args(["timeline", "--dump"])
        .arg(folder.path())
        .env("XDG_CONFIG_HOME", folder.path())
        .env("HOME", folder.path())
        .env("XDG_STATE_HOME", folder.path())
        .output()
        .unwrap();
    let stdout = String::from_utf8_lossy(&output.stdout);
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert!(stdout.contains("deploy/app/web"), "{stdout}{stderr}");
    assert!(stderr.contains("no data for events"), "{stderr}");
    assert_eq!(output.status.code(), Some(3));
}
