//! GitOps rules: objects that are not in Git, and the sync settings of Argo CD Applications.

use std::collections::BTreeSet;

use jiff::SignedDuration;
use serde_json::{Value, json};

use super::super::{
    Finding, Severity, estate::Estate, patch::manifest, platform::is_made_by_platform,
};
use crate::domain::{App, Kind, Meta, SyncStatus};

/// Maximum total size of an object's annotations, in bytes.
const ANNOTATIONS: usize = 262_144;
/// The API server's error message when that size is exceeded.
const TOO_LONG: &str = "metadata.annotations: Too long";

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    for app in of.apps() {
        found.extend(by_hand(of, app));
        found.extend(server_side(of, app));
        found.extend(out_of_sync(of, app));
    }
    found.extend(strays(of));
    found
}

fn finding(of: &Estate<'_>, id: &str, severity: Severity, app: &App) -> Finding {
    let mut finding = of.finding(id, severity, Kind::App.as_str(), &app.meta);
    // an Application's key may include the Argo CD instance that reported it
    finding.object.namespace = app.namespace_there().into();
    finding
}

fn patch(app: &App, policy: Value) -> String {
    let change = json!({"spec": {"syncPolicy": policy}});
    let (namespace, name) = (app.namespace_there(), &app.meta.key.name);
    manifest(
        Kind::App.as_str(),
        &Kind::App.api_version(),
        namespace,
        name,
        change,
    )
}

fn by_hand(of: &Estate<'_>, app: &App) -> Option<Finding> {
    let change = json!({"automated": {"prune": true, "selfHeal": true}});
    let (id, at, words) = match app.auto_sync {
        None if app.resting_sync.is_some() => (
            "app-not-automated",
            "spec.syncPolicy.automated.enabled",
            "false",
        ),
        None => (
            "app-not-automated",
            "spec.syncPolicy.automated",
            "not set",
        ),
        Some(auto) if !auto.self_heal => (
            "app-self-heal-off",
            "spec.syncPolicy.automated.selfHeal",
            "not true",
        ),
        Some(_) => return None,
    };
    Some(
        finding(of, id, Severity::Low, app)
            .saw(at, words)
            .patched(patch(app, change)),
    )
}

fn server_side(of: &Estate<'_>, app: &App) -> Option<Finding> {
    let is_on = |option: &str| option.replace(' ', "") == "ServerSideApply=true";
    if app.sync_options.iter().any(|option| is_on(option)) {
        return None;
    }
    let managed: BTreeSet<&str> = app
        .resources
        .iter()
        .filter(|one| &*one.kind == "CustomResourceDefinition")
        .map(|one| &*one.name)
        .collect();
    let definitions = || {
        of.extras
            .definitions
            .iter()
            .filter(|(name, one)| managed.contains(&***name) || one.app == app.meta.key.name)
    };
    let mut seen: Vec<(String, String)> = definitions()
        .filter(|(_, one)| one.bytes > ANNOTATIONS && !one.server_side)
        .map(|(name, one)| {
            (
                format!("CustomResourceDefinition {name}"),
                format!("{} bytes", one.bytes),
            )
        })
        .collect();
    // the CRD that failed may since have been given the option itself
    let mended = definitions().any(|(_, one)| one.server_side && one.bytes > ANNOTATIONS);
    if seen.is_empty() && !mended {
        seen.extend(refusals(app).map(|at| (at, TOO_LONG.to_owned())));
    }
    if seen.is_empty() {
        return None;
    }
    let mut options: Vec<&str> = app.sync_options.iter().map(|one| &**one).collect();
    options.push("ServerSideApply=true");
    let mut finding = finding(of, "app-needs-server-side-apply", Severity::High, app);
    for (at, words) in seen {
        finding = finding.saw(at, words);
    }
    Some(finding.patched(patch(app, json!({"syncOptions": options}))))
}

/// Returns the places in an Application's status that report its annotations as too long.
fn refusals(app: &App) -> impl Iterator<Item = String> {
    let operation = app.operation.iter();
    let results = operation.clone().flat_map(|operation| &operation.results);
    let whole = operation
        .filter(|operation| operation.message.contains(TOO_LONG))
        .map(|_| "status.operationState.message".to_owned());
    let conditions = app
        .conditions
        .iter()
        .filter(|one| one.message.contains(TOO_LONG))
        .map(|one| format!("status.conditions[{}]", one.kind));
    results
        .filter(|one| one.message.contains(TOO_LONG))
        .map(|one| format!("{} {}", one.kind, one.name))
        .chain(whole)
        .chain(conditions)
}

fn out_of_sync(of: &Estate<'_>, app: &App) -> Option<Finding> {
    if app.sync != SyncStatus::OutOfSync {
        return None;
    }
    let error = app.conditions.iter().find(|one| &*one.kind == "SyncError");
    let since = error
        .and_then(|one| one.since.time())
        .or_else(|| app.operation.as_ref()?.finished)?;
    let hours = i64::from(of.profile.policy.out_of_sync_hours);
    let passed = of.now.duration_since(since);
    if passed <= SignedDuration::from_hours(hours) {
        return None;
    }
    let words = format!("OutOfSync for {} h, since {since}", passed.as_hours());
    Some(
        finding(of, "app-out-of-sync-long", Severity::Medium, app).saw("status.sync.status", words),
    )
}

/// Reports objects in managed namespaces that no Application manages and nothing owns.
fn strays(of: &Estate<'_>) -> Vec<Finding> {
    let managed = of.managed_namespaces();
    let customs = of.inventory.custom_objects().map(|one| one.reference());
    let known = Kind::ALL.iter().filter(|kind| {
        kind.resource().namespaced && !of.inventory.customs.contains_key(kind.as_str())
    });
    let known = known.flat_map(|kind| {
        let keys = of.inventory.keys_of(*kind).into_iter();
        keys.map(|key| kind.at(&key))
    });
    known
        .chain(customs)
        .filter(|one| managed.contains(&*one.key.namespace) && of.judges(&one.key.namespace))
        .filter_map(|one| {
            let object = of.inventory.object(&one)?;
            let meta = object.meta();
            let is_stray = meta.owners.is_empty()
                && !is_tracked(of, &one.kind, meta)
                && !is_made_by_platform(of, &object);
            is_stray.then(|| {
                of.finding("not-in-git", Severity::Medium, &one.kind, meta)
                    .saw(
                        "metadata",
                        format!(
                            "no Argo CD tracking label or annotation and no owner, in {}",
                            one.key.namespace
                        ),
                    )
            })
        })
        .collect()
}

/// Whether an Application manages an object, judging by its resource list, the tracking annotation,
/// or a label that names an Application.
fn is_tracked(of: &Estate<'_>, kind: &str, meta: &Meta) -> bool {
    let names_app = |label: &str| {
        meta.labels.get(label).is_some_and(|value| {
            of.inventory.apps.iter().any(|app| {
                let name = &app.meta.key.name;
                value == name || **value == *format!("{}_{name}", app.namespace_there())
            })
        })
    };
    meta.annotations
        .get("argocd.argoproj.io/tracking-id")
        .is_some_and(|id| !id.is_empty())
        || meta.annotations.has("argocd.argoproj.io/hook")
        || names_app("argocd.argoproj.io/instance")
        || names_app("app.kubernetes.io/instance")
        || !of.inventory.apps_managing(kind, meta).is_empty()
}
