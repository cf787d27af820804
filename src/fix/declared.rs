//! Finds the value that Argo CD wants for a field, so that a dialog can say whether it sets a change back.

use serde_json::Value;

use super::Fixer;
use crate::{
    domain::{
        ObjectRef,
        declared::manifest::argocd_namespace,
        edit::FieldPath,
        installation::{Ignores, Installation, Installations},
        json::{items, text},
    },
    gate::InGit,
    gitops::{self, Target},
    inventory::Inventory,
};

const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";
const TRACKING_ID: &str = "argocd.argoproj.io/tracking-id";

impl Fixer {
    /// Reads it from a checkout that has what Argo CD deploys, or else from what Argo CD last applied.
    pub(crate) async fn value_in_git(
        &self,
        inventory: &Inventory,
        object: &ObjectRef,
        field: &FieldPath,
    ) -> InGit {
        let Ok(live) = self.live_object(inventory, object).await else {
            return InGit::NotRead;
        };
        let field = field.clone();
        let installations = inventory.installations().clone();
        let found = self.in_checkouts(live, move |checkouts, target| {
            let argocd = argocd_of(&installations, target);
            let manifest = gitops::deployed_manifest(checkouts, target).ok().flatten();
            let manifest = manifest.or_else(|| last_applied(&argocd, target, &field));
            Ok(manifest.map_or(InGit::NotRead, |manifest| {
                value(&argocd, target, &manifest, &field)
            }))
        });
        found.await.unwrap_or_default()
    }
}

fn argocd_of(installations: &Installations, target: &Target<'_>) -> Installation {
    let home = target.application.map(argocd_namespace).unwrap_or_default();
    installations.get(home).cloned().unwrap_or_default()
}

fn value(argocd: &Installation, target: &Target<'_>, manifest: &Value, field: &FieldPath) -> InGit {
    // the older way to say whether a VM runs
    let running = FieldPath::of(&["spec", "running"]);
    let (field, value) = match running.get(manifest).and_then(Value::as_bool) {
        Some(runs) => (
            &running,
            Some(if runs { "Always" } else { "Halted" }.into()),
        ),
        None => (field, field.get(manifest).cloned()),
    };
    let app = target.application.unwrap_or_default();
    let ignores = Ignores::of(app, &argocd.settings, target.live, target.live);
    match (value, ignores.covers(field)) {
        (None | Some(Value::Null), _) => InGit::Unset,
        (Some(_), Some(true)) => InGit::Ignored,
        (Some(_), None) => InGit::NotRead,
        (Some(value), Some(false)) => InGit::Set(value),
    }
}

/// The manifest that Argo CD last applied, if it has what Git has for a field. Auto-sync keeps it that
/// new. Without, the last sync must be of the present commit, or nothing may differ.
fn last_applied(argocd: &Installation, target: &Target<'_>, field: &FieldPath) -> Option<Value> {
    let app = target.application?;
    let automated = &app["spec"]["syncPolicy"]["automated"];
    let applied = text(&target.live["metadata"]["annotations"][LAST_APPLIED]);
    let manifest: Value = serde_json::from_str(applied).ok()?;
    let meta = &manifest["metadata"];
    let is_of_app = meta["annotations"][TRACKING_ID].is_string()
        || meta["labels"][argocd.settings.label_key()] == app["metadata"]["name"];
    // server-side apply leaves an old annotation behind
    let options = items(&app["spec"]["syncPolicy"]["syncOptions"]);
    let compared = &app["status"]["sync"];
    let operation = &app["status"]["operationState"];
    let has_synced_commit = operation["phase"] == "Succeeded"
        && operation["operation"]["sync"]["resources"].is_null()
        && operation["operation"]["sync"]["dryRun"] != true
        && compared["revision"].is_string()
        && operation["syncResult"]["revision"] == compared["revision"];
    let is_unchanged = compared["status"] == "Synced"
        && field
            .get(&manifest)
            .is_some_and(|value| Some(value) == field.get(target.live));
    let is_automated = automated.is_object() && automated["enabled"] != false;
    let is_current = (is_automated || has_synced_commit || is_unchanged)
        && options
            .iter()
            .all(|option| option != "ServerSideApply=true");
    (is_of_app && is_current).then_some(manifest)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::insight::installation::settings_of;

    fn replicas(applied: &Value, spec: Value) -> InGit {
        replicas_with(applied, spec, Value::Null)
    }

    fn replicas_with(applied: &Value, spec: Value, status: Value) -> InGit {
        replicas_in(&Installation::default(), applied, spec, status)
    }

    fn replicas_in(argocd: &Installation, applied: &Value, spec: Value, status: Value) -> InGit {
        let metadata = json!({"annotations": {LAST_APPLIED: applied.to_string()}});
        let live = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": metadata, "spec": {"replicas": 1}});
        let target = Target {
            object: &ObjectRef::new("Deployment", "shop", "web"),
            live: &live,
            application: Some(
                &json!({"metadata": {"name": "shop"}, "spec": spec, "status": status}),
            ),
            parents: &[],
        };
        let field = FieldPath::of(&["spec", "replicas"]);
        last_applied(argocd, &target, &field).map_or(InGit::NotRead, |manifest| {
            value(argocd, &target, &manifest, &field)
        })
    }

    fn tracked(spec: Value) -> Value {
        json!({"metadata": {"labels": {"app.kubernetes.io/instance": "shop"}}, "spec": spec})
    }

    #[test]
    fn only_what_auto_sync_applied_stands_for_git() {
        let automated = || json!({"syncPolicy": {"automated": {}}});
        let one = tracked(json!({"replicas": 1}));
        assert_eq!(replicas(&one, automated()), InGit::Set(json!(1)));
        assert_eq!(replicas(&tracked(json!({})), automated()), InGit::Unset);
        assert_eq!(replicas(&one, json!({})), InGit::NotRead);
        let by_hand = json!({"spec": {"replicas": 1}});
        assert_eq!(replicas(&by_hand, automated()), InGit::NotRead);
    }

    #[test]
    fn a_pause_of_auto_sync_keeps_the_value_while_git_has_not_moved() {
        let one = tracked(json!({"replicas": 1}));
        for (sync, revision, expected) in [
            ("OutOfSync", "a", InGit::Set(json!(1))),
            ("Synced", "b", InGit::Set(json!(1))),
            ("OutOfSync", "b", InGit::NotRead),
        ] {
            let last = json!({"phase": "Succeeded", "syncResult": {"revision": "a"}});
            let status =
                json!({"sync": {"status": sync, "revision": revision}, "operationState": last});
            assert_eq!(
                replicas_with(&one, json!({}), status),
                expected,
                "{sync} at {revision}"
            );
        }
    }

    #[test]
    fn a_difference_is_ignored_only_by_a_rule_for_that_object_and_field() {
        for (rule, is_ignored) in [
            (json!({"jsonPointers": ["/spec/replicas"]}), true),
            (json!({"kind": "*", "jqPathExpressions": [".spec"]}), true),
            (json!({"name": "db", "jsonPointers": ["/spec"]}), false),
            (json!({"jsonPointers": ["/spec/template"]}), false),
        ] {
            let mut rule = rule;
            rule["group"] = "apps".into();
            rule["kind"] = rule
                .get("kind")
                .cloned()
                .unwrap_or_else(|| "Deployment".into());
            let spec = json!({"syncPolicy": {"automated": {}}, "ignoreDifferences": [rule]});
            let found = replicas(&tracked(json!({"replicas": 1})), spec);
            assert_eq!(found == InGit::Ignored, is_ignored, "{rule}");
        }
    }

    #[test]
    fn the_settings_of_argo_cd_can_ignore_a_difference() {
        let key = "resource.customizations.ignoreDifferences.apps_Deployment";
        let argocd = Installation {
            settings: settings_of(&json!({key: "jsonPointers: [/spec/replicas]"})),
            ..Installation::default()
        };
        let applied = tracked(json!({"replicas": 1}));
        let spec = json!({"syncPolicy": {"automated": {}}});
        let found = replicas_in(&argocd, &applied, spec, Value::Null);
        assert_eq!(found, InGit::Ignored);
    }
}
