//! Changes applications by patching their Kubernetes objects, when no Argo CD API is configured.

use serde_json::{Value, json};

use super::request::{JSON_PATCH, KubeCall, path};
use crate::{
    domain::{AppResource, AppVia},
    gate::{
        DryRun, OperationPlan, SyncOptions,
        exec::argocd::{
            request::{prunes, resource_json, strategy, sync_options},
            revisions::Revisions,
            verify::history_entry,
        },
        operation::argocd::AppRequest,
    },
    sources::argocd::application,
};

/// The user name recorded as the initiator of an operation.
const INITIATOR: &str = "redbutton";
/// The annotation that requests a refresh.
pub(in crate::gate) const REFRESH: &str = "argocd.argoproj.io/refresh";

/// Builds the request for an application. Refuses if the application has changed since it was
/// shown.
pub(super) fn call(
    request: AppRequest,
    plan: &OperationPlan,
    nth: usize,
    found: &Value,
) -> Result<KubeCall, DryRun> {
    let target = &plan.targets[nth];
    match plan.apps.shown.get(nth) {
        Some(snapshot) => snapshot.check(target, found, AppVia::Kubernetes, plan.operation)?,
        None => target.check_version(found)?,
    }
    let app_path = path(&target.object, "").unwrap_or_default();
    let merge_patch = |mut patch: Value| {
        // the patch is rejected if the object was written since it was read
        patch["metadata"]["uid"] = found["metadata"]["uid"].clone();
        patch["metadata"]["resourceVersion"] = found["metadata"]["resourceVersion"].clone();
        KubeCall::patch(app_path.clone(), "application/merge-patch+json", patch)
    };
    Ok(match request {
        AppRequest::Refresh(kind) => {
            merge_patch(json!({"metadata": {"annotations": {REFRESH: kind}}}))
        }
        AppRequest::Patch(patch) => merge_patch(patch),
        // on an idle application the phase would stay `Terminating` forever
        AppRequest::Terminate if !found["operation"].is_object() => {
            return Err(DryRun::Refused("no operation is in progress".into()));
        }
        AppRequest::Terminate => {
            merge_patch(json!({"status": {"operationState": {"phase": "Terminating"}}}))
        }
        AppRequest::Sync(_) | AppRequest::Rollback(_) if found["operation"].is_object() => {
            return Err(DryRun::Refused(
                "another operation is already in progress".into(),
            ));
        }
        AppRequest::Sync(options) => operation_patch(
            &app_path,
            found,
            sync(options, &plan.apps.resources, found)?,
        ),
        AppRequest::Rollback(id) => operation_patch(&app_path, found, rollback(id, found)?),
    })
}

/// Builds a patch that adds an operation only if there is none. A plain patch would overwrite a
/// running operation.
fn operation_patch(app_path: &str, found: &Value, sync: Value) -> KubeCall {
    let meta = &found["metadata"];
    let operation = json!({"initiatedBy": {"username": INITIATOR}, "sync": sync, "retry": {}});
    let mut steps = vec![
        json!({"op": "test", "path": "/metadata/uid", "value": meta["uid"]}),
        json!({"op": "test", "path": "/metadata/resourceVersion", "value": meta["resourceVersion"]}),
        json!({"op": "test", "path": "/operation", "value": null}),
        json!({"op": "add", "path": "/operation", "value": operation}),
    ];
    // The controller merges the new state into the last one and resumes from the result. The new
    // operation would inherit its prune flag, and skip the resources that it had synced.
    if found["status"]["operationState"].is_object() {
        steps.push(json!({"op": "remove", "path": "/status/operationState"}));
    }
    KubeCall::patch(app_path.to_owned(), JSON_PATCH, steps.into())
}

/// The `sync` field of an operation that syncs the compared revision.
fn sync(options: SyncOptions, resources: &[AppResource], found: &Value) -> Result<Value, DryRun> {
    let mut sync = json!({});
    let prune = prunes(options, resources, found);
    for (field, on) in [("dryRun", options.dry_run), ("prune", prune)] {
        if on {
            sync[field] = json!(true);
        }
    }
    sync["syncStrategy"] = strategy(options);
    if !resources.is_empty() {
        sync["resources"] = resources.iter().map(resource_json).collect();
    }
    // the spec may be newer than the comparison that was shown
    let compared = &found["status"]["sync"];
    let options = sync_options(found, options.replace);
    pinned(sync, compared, &compared["comparedTo"], options)
}

/// The `sync` field of an operation that returns to a past deployment.
fn rollback(id: i64, found: &Value) -> Result<Value, DryRun> {
    if application(found, AppVia::Kubernetes).auto_sync.is_some() {
        let message = "rollback cannot be initiated when auto-sync is enabled";
        return Err(DryRun::Refused(message.into()));
    }
    let entry = history_entry(found, id)
        .ok_or_else(|| DryRun::Refused(format!("its history has no deployment with id {id}")))?;
    let sync = json!({"syncStrategy": {"apply": {}}});
    pinned(sync, entry, entry, sync_options(found, false))
}

/// Adds the revisions, sources and options to a `sync`. Without revisions the controller would take
/// the newest commit.
fn pinned(
    mut sync: Value,
    revisions: &Value,
    sources: &Value,
    options: Vec<Value>,
) -> Result<Value, DryRun> {
    Revisions::of(revisions)
        .ok_or_else(|| DryRun::Refused("Argo CD names no revision to sync".into()))?
        .set_in_operation(&mut sync);
    if let Some(field) = ["sources", "source"]
        .iter()
        .find(|field| !sources[field].is_null())
    {
        sync[field] = sources[field].clone();
    }
    if !options.is_empty() {
        sync["syncOptions"] = options.into();
    }
    Ok(sync)
}
