//! GitOps rules: objects that are not in Git, and the sync settings of Argo CD Applications.

use std::collections::BTreeSet;

use jiff::SignedDuration;
use serde_json::{Value, json};

use crate::{
    domain::{App, Kind, Meta, SyncStatus},
    insight::{
        health::drift::out_of_sync_since,
        policy::{
            Finding, Severity, context::PolicyContext, patch::manifest,
            platform::is_created_by_platform,
        },
    },
};

/// Maximum total size of an object's annotations, in bytes.
const MAX_ANNOTATION_BYTES: usize = 262_144;
/// The API server's error message when that size is exceeded.
const TOO_LONG: &str = "metadata.annotations: Too long";

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    for app in cx.apps() {
        found.extend(manual_sync(cx, app));
        found.extend(server_side(cx, app));
        found.extend(out_of_sync(cx, app));
    }
    found.extend(unmanaged_objects(cx));
    found
}

fn finding(cx: &PolicyContext<'_>, id: &str, severity: Severity, app: &App) -> Finding {
    let mut finding = cx.finding(id, severity, Kind::App.as_str(), &app.meta);
    // an Application's key may include the Argo CD instance that reported it
    finding.object.namespace = app.namespace_there().into();
    finding
}

fn patch(app: &App, policy: Value) -> String {
    let change = json!({"spec": {"syncPolicy": policy}});
    let namespace = app.namespace_there();
    let name = &app.meta.key.name;
    manifest(
        Kind::App.as_str(),
        &Kind::App.api_version(),
        namespace,
        name,
        change,
    )
}

fn manual_sync(cx: &PolicyContext<'_>, app: &App) -> Option<Finding> {
    let change = match app.auto_sync {
        None if app.resting_sync.is_some() => json!({"enabled": true, "selfHeal": true}),
        None => json!({"prune": true, "selfHeal": true}),
        Some(_) => json!({"selfHeal": true}),
    };
    let (id, at, quote) = match app.auto_sync {
        None if app.resting_sync.is_some() => (
            "app-not-automated",
            "spec.syncPolicy.automated.enabled",
            "false",
        ),
        None => ("app-not-automated", "spec.syncPolicy.automated", "not set"),
        Some(auto) if !auto.self_heal => (
            "app-self-heal-off",
            "spec.syncPolicy.automated.selfHeal",
            "not true",
        ),
        Some(_) => return None,
    };
    Some(
        finding(cx, id, Severity::Low, app)
            .with_evidence(at, quote)
            .with_patch(patch(app, json!({"automated": change}))),
    )
}

fn server_side(cx: &PolicyContext<'_>, app: &App) -> Option<Finding> {
    let is_on = |option: &str| option.replace(' ', "") == "ServerSideApply=true";
    if app.sync_options.iter().any(|option| is_on(option)) {
        return None;
    }
    let managed: BTreeSet<&str> = app
        .resources
        .iter()
        .filter(|resource| &*resource.kind == "CustomResourceDefinition")
        .map(|resource| &*resource.name)
        .collect();
    let definitions = || {
        cx.extras
            .definitions
            .iter()
            .filter(|(name, crd)| managed.contains(&***name) || crd.app == app.meta.key.name)
    };
    let mut evidence: Vec<(String, String)> = definitions()
        .filter(|(_, crd)| crd.bytes > MAX_ANNOTATION_BYTES && !crd.server_side)
        .map(|(name, crd)| {
            (
                format!("CustomResourceDefinition {name}"),
                format!("{} bytes", crd.bytes),
            )
        })
        .collect();
    // the CRD that failed may since have been given the option itself
    let fixed = definitions().any(|(_, crd)| crd.server_side && crd.bytes > MAX_ANNOTATION_BYTES);
    if evidence.is_empty() && !fixed {
        evidence.extend(too_long_errors(app).map(|at| (at, TOO_LONG.to_owned())));
    }
    if evidence.is_empty() {
        return None;
    }
    let mut options: Vec<&str> = app.sync_options.iter().map(|option| &**option).collect();
    options.retain(|option| !option.starts_with("ServerSideApply"));
    options.push("ServerSideApply=true");
    let mut finding = finding(cx, "app-needs-server-side-apply", Severity::High, app);
    for (at, quote) in evidence {
        finding = finding.with_evidence(at, quote);
    }
    Some(finding.with_patch(patch(app, json!({"syncOptions": options}))))
}

/// Returns the places in an Application's status that report its annotations as too long.
fn too_long_errors(app: &App) -> impl Iterator<Item = String> {
    let operation = app.operation.iter();
    let results = operation.clone().flat_map(|operation| &operation.results);
    let in_message = operation
        .filter(|operation| operation.message.contains(TOO_LONG))
        .map(|_| "status.operationState.message".to_owned());
    let conditions = app
        .conditions
        .iter()
        .filter(|condition| condition.message.contains(TOO_LONG))
        .map(|condition| format!("status.conditions[{}]", condition.kind));
    results
        .filter(|result| result.message.contains(TOO_LONG))
        .map(|result| format!("{} {}", result.kind, result.name))
        .chain(in_message)
        .chain(conditions)
}

fn out_of_sync(cx: &PolicyContext<'_>, app: &App) -> Option<Finding> {
    if app.sync != SyncStatus::OutOfSync {
        return None;
    }
    let error = app
        .conditions
        .iter()
        .find(|condition| &*condition.kind == "SyncError");
    let failing_since = error.and_then(|condition| condition.since.time());
    let drifted = out_of_sync_since(cx.inventory, app);
    let last_sync = || app.operation.as_ref()?.finished;
    let since = drifted.or(failing_since).or_else(last_sync)?;
    let elapsed = cx.now.duration_since(since);
    if elapsed <= SignedDuration::from_hours(cx.profile.policy.out_of_sync_hours.into()) {
        return None;
    }
    let hours = elapsed.as_hours();
    let quote = match (drifted, failing_since) {
        (Some(_), _) => format!("OutOfSync for {hours}h, since {since}"),
        (_, Some(_)) => format!("OutOfSync, with a sync error for {hours}h, since {since}"),
        _ => format!("OutOfSync, last synced {hours}h ago; when it drifted is not recorded"),
    };
    Some(
        finding(cx, "app-out-of-sync-long", Severity::Medium, app)
            .with_evidence("status.sync.status", quote),
    )
}

/// Reports objects in managed namespaces that no Application manages and nothing owns.
fn unmanaged_objects(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let managed = cx.managed_namespaces();
    let customs = cx
        .inventory
        .custom_objects()
        .map(|custom| custom.reference());
    let builtin = Kind::ALL.iter().filter(|kind| {
        kind.resource().namespaced && !cx.inventory.customs.contains_key(kind.as_str())
    });
    let builtin = builtin.flat_map(|kind| {
        let keys = cx.inventory.keys_of(*kind).into_iter();
        keys.map(|key| kind.at(&key))
    });
    builtin
        .chain(customs)
        .filter(|reference| {
            managed.contains(&*reference.key.namespace) && cx.in_scope(&reference.key.namespace)
        })
        .filter_map(|reference| {
            let object = cx.inventory.object(&reference)?;
            let meta = object.meta();
            let is_unmanaged = meta.owners.is_empty()
                && !is_tracked(cx, &reference.kind, meta)
                && !is_created_by_platform(cx, &object);
            is_unmanaged.then(|| {
                cx.finding("not-in-git", Severity::Medium, &reference.kind, meta)
                    .with_evidence(
                        "metadata",
                        format!(
                            "no Argo CD tracking label or annotation and no owner, in {}",
                            reference.key.namespace
                        ),
                    )
            })
        })
        .collect()
}

/// Whether an Application manages an object, judging by its resource list, the tracking annotation,
/// or a label that names an Application.
fn is_tracked(cx: &PolicyContext<'_>, kind: &str, meta: &Meta) -> bool {
    let names_app = |label: &str| {
        meta.labels.get(label).is_some_and(|value| {
            cx.inventory.apps.iter().any(|app| {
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
        || !cx.inventory.apps_managing(kind, meta).is_empty()
}
