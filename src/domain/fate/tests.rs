use serde_json::{Value, json};

use super::*;
use crate::yaml;

fn pvc(annotations: &Value) -> ObjectOptions {
    let mut manifest = json!({"kind": "PersistentVolumeClaim"});
    for (key, value) in annotations.as_object().into_iter().flatten() {
        let prefix = if key.contains('/') {
            ""
        } else {
            "argocd.argoproj.io/"
        };
        manifest["metadata"]["annotations"][format!("{prefix}{key}")] = value.clone();
    }
    ObjectOptions::from_manifest(&manifest)
}

fn policy(case: &Value) -> SyncPolicy {
    let automated = case
        .get("automated")
        .cloned()
        .unwrap_or_else(|| json!({"prune": true}));
    let mut app =
        json!({"spec": {"syncPolicy": {"automated": automated, "syncOptions": case["options"]}}});
    let policy = match case["app"].as_str() {
        Some("deleted") => {
            app["metadata"]["finalizers"] = json!([APP_FINALIZER]);
            SyncPolicy::deletion(&app)
        }
        Some("deleted without finalizer") => SyncPolicy::deletion(&app),
        step => SyncPolicy::automatic(&app, step != Some("emptied")),
    };
    policy.on_argocd(Some(Release::new(3, 4)))
}

#[test]
fn every_case_of_the_table_has_its_fate() {
    let cases: Vec<Value> =
        yaml::from_str(include_str!("../../../tests/fixtures/sync/fates.yaml")).unwrap();
    for case in cases {
        let live = pvc(&case["live"]);
        let manifest = pvc(&case["manifest"]);
        let desired = match case["manifest"].as_str() {
            Some("removed") => Desired::Removed,
            Some("same") => Desired::Same(&live),
            _ => Desired::Changed(&manifest),
        };
        let found = match fate(
            &policy(&case),
            (case["live"] != "absent").then_some(&live),
            desired,
        ) {
            Fate::Applied => "applied",
            Fate::Recreated(_) => "recreated",
            Fate::Pruned => "pruned",
            Fate::Cascaded => "cascaded",
            Fate::Left(_) => "left",
            Fate::AwaitingConfirmation(_) => "awaiting confirmation",
            Fate::Unknown => "unknown",
        };
        assert_eq!(found, case["fate"], "{}", case["name"]);
    }
}

#[test]
fn without_a_manifest_only_a_protected_object_has_a_known_fate() {
    let fate_with = |options: &str| {
        let live = pvc(&json!({"sync-options": options}));
        fate(&policy(&json!({})), Some(&live), Desired::Unknown)
    };
    assert_eq!(fate_with(""), Fate::Unknown);
    assert_eq!(fate_with("Prune=false"), Fate::Applied);
    assert_eq!(
        fate_with("Prune=false,Force=true,Replace=true"),
        Fate::Unknown
    );
}

#[test]
fn an_option_of_the_application_counts_only_from_argo_cd_3_4() {
    let fate_on = |version| {
        let policy = policy(&json!({"options": ["Prune=false"]})).on_argocd(version);
        fate(&policy, Some(&pvc(&Value::Null)), Desired::Removed)
    };
    assert_eq!(
        fate_on(Some(Release::new(3, 4))),
        Fate::Left(LeftBecause::ApplicationOption)
    );
    assert_eq!(fate_on(Some(Release::new(3, 3))), Fate::Pruned);
    assert_eq!(fate_on(None), Fate::Unknown);
}

#[test]
fn force_and_replace_count_on_the_live_object_only_from_argo_cd_3_3() {
    let live = pvc(&json!({"sync-options": "Force=true,Replace=true"}));
    let fate_on = |version| {
        let policy = policy(&json!({})).on_argocd(version);
        fate(&policy, Some(&live), Desired::Changed(&pvc(&Value::Null)))
    };
    let replaced = Fate::Recreated(Recreation::Replaced);
    assert_eq!(fate_on(Some(Release::new(3, 3))), replaced);
    assert_eq!(fate_on(Some(Release::new(3, 1))), Fate::Applied);
    assert_eq!(fate_on(None), Fate::Unknown);
}

#[test]
fn a_namespace_is_not_replaced_and_a_crd_outlives_its_application() {
    let namespace = ObjectOptions::with_sync_options("Namespace", "Force=true,Replace=true");
    assert_eq!(
        fate(
            &policy(&json!({})),
            Some(&namespace),
            Desired::Changed(&namespace)
        ),
        Fate::Applied
    );
    let crd = ObjectOptions::with_sync_options("CustomResourceDefinition", "");
    let deletion = policy(&json!({"app": "deleted"}));
    assert_eq!(
        fate(&deletion, Some(&crd), Desired::Removed),
        Fate::Left(LeftBecause::OwnOption)
    );
}
