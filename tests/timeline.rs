//! The changes that a timeline includes for each subject, tested on a dump of the lab with its
//! faults active.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

#[path = "common/dumped.rs"]
mod dumped;

use std::process::Command;

use dumped::{dump, now};
use redbutton::{
    domain::{ObjectRef, Time},
    insight::timeline::{ChangeKind, TimedChange, timeline},
};
use serde_json::json;

fn deed(at: Time, object: ObjectRef) -> TimedChange {
    TimedChange {
        at,
        kind: ChangeKind::Deed,
        object,
        what: "oc rollout restart by anna (stuck): done".into(),
    }
}

#[test]
fn an_application_tells_of_its_pods_and_claims() {
    let dump = dump();
    let app = ObjectRef::new("Application", "openshift-gitops", "keycloak");
    let told = timeline(&dump.inventory, Some(&app), &[]);
    assert!(
        told.iter().any(|one| one.kind == ChangeKind::Restart),
        "{told:?}"
    );
    assert!(
        told.iter().all(|one| *one.object.key.namespace != *"media"),
        "{told:?}"
    );
    assert!(told.is_sorted_by_key(|one| one.at));
}

#[test]
fn a_claim_tells_of_the_pods_that_use_it() {
    let dump = dump();
    let claim = ObjectRef::new("PersistentVolumeClaim", "media", "riven-data");
    let told = timeline(&dump.inventory, Some(&claim), &[]);
    let kinds: Vec<&str> = told.iter().map(|one| &*one.object.kind).collect();
    assert!(
        kinds.contains(&"PersistentVolumeClaim") && kinds.contains(&"Pod"),
        "{told:?}"
    );
}

#[test]
fn what_was_done_from_here_stands_in_the_story_of_its_object_and_of_no_other() {
    let dump = dump();
    let object = ObjectRef::new("Deployment", "keycloak", "keycloak");
    let deeds = [deed(now(), object.clone())];
    let deeds_of = |subject: Option<&ObjectRef>| {
        timeline(&dump.inventory, subject, &deeds)
            .into_iter()
            .filter(|one| one.kind == ChangeKind::Deed)
            .count()
    };
    assert_eq!(deeds_of(Some(&object)), 1);
    assert_eq!(deeds_of(None), 1);
    let app = ObjectRef::new("Application", "openshift-gitops", "keycloak");
    assert_eq!(
        deeds_of(Some(&app)),
        1,
        "an application's timeline should include its Deployments"
    );
    let other = ObjectRef::new("Deployment", "media", "sonarr");
    assert_eq!(deeds_of(Some(&other)), 0);
}

#[test]
fn what_needs_no_events_is_told_without_them_and_that_they_lack_is_said() {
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
    let told = Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args(["timeline", "--dump"])
        .arg(folder.path())
        .env("XDG_CONFIG_HOME", folder.path())
        .env("XDG_STATE_HOME", folder.path())
        .output()
        .unwrap();
    let (said, wrong) = (
        String::from_utf8_lossy(&told.stdout),
        String::from_utf8_lossy(&told.stderr),
    );
    assert!(said.contains("deploy/app/web"), "{said}{wrong}");
    assert!(wrong.contains("events are not known here"), "{wrong}");
    assert_eq!(told.status.code(), Some(3));
}
