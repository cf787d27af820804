//! Applies a sync to the objects of the simulated world.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::git::{app_key, differs_from, has_option, qualified_name, remove_dropped_fields};
use crate::lab::{
    kube::{
        admission::{Attributes, denial},
        kinds::of_kind,
        patch,
    },
    objects::put,
    sim::{apps, garbage_collector, provision},
    world::{
        World,
        git_store::{Item, at as entry_at},
    },
};

/// The user as which Argo CD writes.
pub(super) const CONTROLLER: &str =
    "system:serviceaccount:openshift-gitops:openshift-gitops-argocd-application-controller";
/// The file from which Argo CD applies a manifest, which its errors name.
const MANIFEST_FILE: &str = "\"/dev/shm/2871460935\"";

/// The outcome of a sync.
pub(super) struct SyncOutcome {
    /// The final phase of the operation.
    pub phase: &'static str,
    /// The message of the operation.
    pub message: String,
    /// The result for each resource.
    pub results: Vec<Value>,
}

impl SyncOutcome {
    /// Returns the outcome of a sync that failed without changing anything.
    pub(super) fn failed(message: &str) -> Self {
        Self {
            phase: "Failed",
            message: message.into(),
            results: Vec::new(),
        }
    }
}

/// Returns a resource reference as an operation lists it. The core group is omitted.
pub(super) fn resource_ref(entry: &Value) -> Value {
    let mut out = json!({"kind": entry["kind"], "name": entry["name"]});
    for field in ["group", "namespace"] {
        if entry[field].as_str().is_some_and(|value| !value.is_empty()) {
            out[field] = entry[field].clone();
        }
    }
    out
}

/// The options of a sync.
struct SyncOptions<'a> {
    dry: bool,
    prune: bool,
    force: bool,
    replace: bool,
    only: Option<&'a Vec<Value>>,
    now: Timestamp,
}

impl SyncOptions<'_> {
    fn includes(&self, entry: &Value) -> bool {
        let (kind, namespace, name) = entry_at(entry);
        self.only.is_none_or(|only| {
            only.iter().any(|selected| {
                let (selected_kind, selected_namespace, selected_name) = entry_at(selected);
                (selected_kind, selected_name) == (kind, name)
                    && (selected_namespace.is_empty() || selected_namespace == namespace)
            })
        })
    }

    fn message_suffix(&self) -> &'static str {
        if self.dry { " (dry run)" } else { "" }
    }
}

/// Performs a sync or its dry run.
pub(super) fn sync(world: &World, app: &Value, operation: &Value, now: Timestamp) -> SyncOutcome {
    let sync = &operation["sync"];
    let has_sync_option = |wanted: &str| {
        sync["syncOptions"]
            .as_array()
            .is_some_and(|all| all.iter().any(|option| option == wanted))
    };
    let strategy = &sync["syncStrategy"];
    let options = SyncOptions {
        dry: sync["dryRun"] == true,
        prune: sync["prune"] == true,
        // `Force=true` counts only in a resource's annotation
        force: strategy["hook"]["force"] == true || strategy["apply"]["force"] == true,
        replace: has_sync_option("Replace=true"),
        only: sync["resources"].as_array(),
        now,
    };
    let place = app_key(app);
    let revision = sync["revision"].as_str();
    let pinned = revision.and_then(|revision| world.git.commit(&place, Some(revision)));
    let Some(commit) = pinned.or_else(|| world.git.head(&place)) else {
        return SyncOutcome::failed("ComparisonError: no manifests");
    };
    let named: Vec<_> = commit.items.iter().map(Item::key).collect();
    let resources = app["status"]["resources"].as_array().into_iter().flatten();
    let pruned: Vec<Value> = resources
        .filter(|entry| !named.contains(&entry_at(entry)) && options.includes(entry))
        .filter_map(|entry| prune_resource(world, entry, &options))
        .collect();
    // Nothing is applied after a failed prune.
    if pruned.iter().any(is_failed) {
        return summarize(pruned, &options);
    }
    let mut results = Vec::new();
    for item in commit
        .items
        .iter()
        .filter(|item| options.includes(&item.entry))
    {
        let result = apply_item(world, item, &options);
        if !options.dry && result["status"] == "Synced" {
            world.git.record_applied(item);
        }
        results.push(result);
    }
    // The CRD that fails does not keep the other resources from being applied.
    let fault = world.fault(app);
    let fault = fault.as_deref();
    if fault == Some("crd-too-long") && !has_sync_option("ServerSideApply=true") {
        let script = apps::too_long(world, app);
        let state = &script["operationState"];
        let mut end = SyncOutcome::failed(state["message"].as_str().unwrap_or_default());
        end.results = state["syncResult"]["resources"]
            .as_array()
            .cloned()
            .unwrap_or_default();
        return end;
    }
    results.extend(pruned);
    summarize(results, &options)
}

fn is_failed(result: &Value) -> bool {
    result["status"] == "SyncFailed"
}

fn summarize(results: Vec<Value>, options: &SyncOptions<'_>) -> SyncOutcome {
    let failed = results.iter().filter(|result| is_failed(result));
    let reasons: Vec<&str> = failed
        .filter_map(|result| result["message"].as_str())
        .collect();
    if !reasons.is_empty() {
        let reason = reasons.join(",");
        return SyncOutcome {
            phase: "Failed",
            message: format!("one or more objects failed to apply, reason: {reason}"),
            results,
        };
    }
    let rest = if options.dry || results.is_empty() {
        "no more tasks"
    } else {
        "all tasks run"
    };
    SyncOutcome {
        phase: "Succeeded",
        message: format!("successfully synced ({rest})"),
        results,
    }
}

fn result(entry: &Value, status: &str, message: String, hook_phase: &str) -> Value {
    json!({"group": entry["group"], "version": entry["version"], "kind": entry["kind"], "namespace": entry["namespace"], "name": entry["name"], "status": status, "message": message, "hookPhase": hook_phase, "syncPhase": "Sync"})
}

/// Creates or updates one resource to match its manifest in Git.
fn apply_item(world: &World, item: &Item, options: &SyncOptions<'_>) -> Value {
    let (kind, namespace, name) = item.key();
    let phase = if options.dry { "Succeeded" } else { "Running" };
    let synced = |verb: &str| {
        let message = format!(
            "{} {verb}{}",
            qualified_name(kind, name),
            options.message_suffix()
        );
        result(&item.entry, "Synced", message, phase)
    };
    let Some(live) = world.find(kind, namespace, name) else {
        if !options.dry {
            put(world, item.manifest.clone(), options.now);
        }
        return synced("created");
    };
    let force = options.force || has_option(&item.manifest, "Force=true");
    let replace = options.replace || has_option(&item.manifest, "Replace=true");
    if !differs_from(world, item) && !replace {
        return synced("unchanged");
    }
    let recreated = force && immutable_field_error(&item.manifest, &live).is_some();
    // A dry run is client-side only, so it does not detect immutable fields.
    if let Some(message) = immutable_field_error(&item.manifest, &live)
        && !(recreated || replace || options.dry)
    {
        return result(&item.entry, "SyncFailed", message, "Failed");
    }
    if options.dry {
        return synced(if replace { "replaced" } else { "configured" });
    }
    let refused = |verb: &str, message: String| {
        let message = format!("error when {verb} {MANIFEST_FILE}: {message}");
        result(&item.entry, "SyncFailed", message, "Failed")
    };
    if recreated || (replace && force) {
        if let Err(message) = garbage_collector::remove_as(world, CONTROLLER, &live, options.now) {
            return refused("deleting", message);
        }
        put(world, item.manifest.clone(), options.now);
        return synced("replaced");
    }
    let applied = world.git.applied(item);
    let change = |object: &mut Value| {
        remove_dropped_fields(applied.as_ref(), &item.manifest, object);
        if replace {
            object["spec"] = item.manifest["spec"].clone();
        }
        patch::strategic(object, &item.manifest);
    };
    let mut changed = live.clone();
    change(&mut changed);
    let request = of_kind(kind).map(|kind| Attributes {
        operation: "UPDATE",
        object: &changed,
        ..Attributes::deleting(CONTROLLER, kind, &live)
    });
    if let Some(message) = request.and_then(|request| denial(world, &request)) {
        return refused(if replace { "replacing" } else { "patching" }, message);
    }
    world.edit(kind, namespace, name, change);
    synced(if replace { "replaced" } else { "configured" })
}

/// Returns the API server's error message if the manifest changes an immutable field.
fn immutable_field_error(wanted: &Value, live: &Value) -> Option<String> {
    let kind = wanted["kind"].as_str().unwrap_or_default();
    let name = wanted["metadata"]["name"].as_str().unwrap_or_default();
    let group = of_kind(kind).map_or("", |kind| kind.group);
    let dot = if group.is_empty() { "" } else { "." };
    let selector = &wanted["spec"]["selector"];
    let selects = matches!(kind, "Deployment" | "StatefulSet" | "DaemonSet");
    if selects && selector.is_object() && *selector != live["spec"]["selector"] {
        return Some(format!(
            "{kind}{dot}{group} \"{name}\" is invalid: spec.selector: Invalid value: {selector}: field is immutable"
        ));
    }
    let class = &wanted["spec"]["storageClassName"];
    if kind == "PersistentVolumeClaim"
        && class.is_string()
        && *class != live["spec"]["storageClassName"]
    {
        return Some(format!(
            "PersistentVolumeClaim \"{name}\" is invalid: spec: Forbidden: spec is immutable after creation except resources.requests and volumeAttributesClassName for bound claims"
        ));
    }
    provision::shrink_error(wanted, live)
}

/// Handles a resource that is no longer in Git: deletes it if pruning was requested.
fn prune_resource(world: &World, entry: &Value, options: &SyncOptions<'_>) -> Option<Value> {
    let (kind, namespace, name) = entry_at(entry);
    if of_kind(kind).is_none() {
        let message = format!(
            "{} unchanged{}",
            qualified_name(kind, name),
            options.message_suffix()
        );
        return Some(result(entry, "Synced", message, "Running"));
    }
    let live = world.find(kind, namespace, name)?;
    if options.prune && has_option(&live, "Prune=false") {
        let message = "ignored (no prune)".to_owned();
        return Some(result(entry, "PruneSkipped", message, "Succeeded"));
    }
    if !options.prune {
        let message = "ignored (requires pruning)".to_owned();
        return Some(result(entry, "PruneSkipped", message, "Succeeded"));
    }
    if !options.dry
        && let Err(message) = garbage_collector::remove_as(world, CONTROLLER, &live, options.now)
    {
        return Some(result(entry, "SyncFailed", message, "Failed"));
    }
    let message = format!("pruned{}", options.message_suffix());
    Some(result(entry, "Pruned", message, "Succeeded"))
}
