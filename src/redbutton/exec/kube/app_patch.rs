//! Changes applications by patching their Kubernetes objects, when no Argo CD API is configured.

use serde_json::{Value, json};

use super::request::{JSON_PATCH, KubeCall, path};
use crate::{
    domain::AppVia,
    redbutton::{
        Action, DryRun, Plan, Target,
        exec::argocd::{
            request::{APPROVED, now, prunes, resource_json, strategy, sync_options},
            revisions::Revisions,
            verify::history_entry,
        },
        planner::argocd,
    },
    sources::argocd::application,
};

/// The user name recorded as the initiator of an operation.
const INITIATOR: &str = "redbutton";
/// The annotation that requests a refresh.
pub(super) const REFRESH: &str = "argocd.argoproj.io/refresh";

/// Builds the request for an application. Refuses if the application has changed since it was
/// shown.
pub(super) fn call(
    plan: &Plan,
    nth: usize,
    target: &Target,
    found: &Value,
) -> Result<KubeCall, DryRun> {
    match plan.apps.shown.get(nth) {
        Some(snapshot) => snapshot.check(target, found, AppVia::Kubernetes, plan.verb)?,
        None => target.check_version(found)?,
    }
    let app_path = path(&target.object, "").unwrap_or_default();
    let merge_patch = |mut patch: Value| {
        // the patch is rejected if the object was written since it was read
        patch["metadata"]["uid"] = found["metadata"]["uid"].clone();
        patch["metadata"]["resourceVersion"] = found["metadata"]["resourceVersion"].clone();
        KubeCall::patch(app_path.clone(), "application/merge-patch+json", patch)
    };
    let annotate =
        |name: &str, value: Value| merge_patch(json!({"metadata": {"annotations": {name: value}}}));
    Ok(match plan.verb {
        Action::Refresh => annotate(REFRESH, json!("normal")),
        Action::HardRefresh => annotate(REFRESH, json!("hard")),
        Action::ApproveDeletion => annotate(APPROVED, json!(now())),
        Action::AutoSync(on) => merge_patch(argocd::auto_sync_patch(on)),
        // on an idle application the phase would stay `Terminating` forever
        Action::Terminate if !found["operation"].is_object() => {
            return Err(DryRun::Refused("no operation is in progress".into()));
        }
        Action::Terminate => {
            merge_patch(json!({"status": {"operationState": {"phase": "Terminating"}}}))
        }
        _ if found["operation"].is_object() => {
            return Err(DryRun::Refused(
                "another operation is already in progress".into(),
            ));
        }
        _ => operation_patch(&app_path, found, operation(plan, found)?),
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

/// The `sync` of the operation. It always names its revisions: without them the controller takes the
/// newest commit.
fn operation(plan: &Plan, found: &Value) -> Result<Value, DryRun> {
    let refused = |message: &str| DryRun::Refused(message.into());
    let mut sync = json!({});
    let (revisions, sources, replace) = match plan.verb {
        Action::Sync(options) => {
            let prune = prunes(options, &plan.apps.resources, found);
            for (field, on) in [("dryRun", options.dry_run), ("prune", prune)] {
                if on {
                    sync[field] = json!(true);
                }
            }
            sync["syncStrategy"] = strategy(options);
            if !plan.apps.resources.is_empty() {
                sync["resources"] = plan.apps.resources.iter().map(resource_json).collect();
            }
            // the spec may be newer than the comparison that was shown
            let compared = &found["status"]["sync"];
            (compared, &compared["comparedTo"], options.replace)
        }
        Action::Rollback(id) => {
            if application(found, AppVia::Kubernetes).auto_sync.is_some() {
                return Err(refused(
                    "rollback cannot be initiated when auto-sync is enabled",
                ));
            }
            let entry = history_entry(found, id)
                .ok_or_else(|| refused(&format!("its history has no deployment with id {id}")))?;
            sync["syncStrategy"] = json!({"apply": {}});
            (entry, entry, false)
        }
        _ => return Err(refused("applications have no such action")),
    };
    Revisions::of(revisions)
        .ok_or_else(|| refused("Argo CD names no revision to sync"))?
        .set_in_operation(&mut sync);
    if let Some(field) = ["sources", "source"]
        .iter()
        .find(|field| !sources[field].is_null())
    {
        sync[field] = sources[field].clone();
    }
    let options = sync_options(found, replace);
    if !options.is_empty() {
        sync["syncOptions"] = json!(options);
    }
    Ok(sync)
}
