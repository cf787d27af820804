//! Changes applications by patching their Kubernetes objects, when no Argo CD API is configured.

use serde_json::{Value, json};

use super::request::{KubeCall, STEPS, path};
use crate::{
    domain::AppVia,
    redbutton::{
        DryRun, Plan, Target, Verb,
        exec::argocd::{
            request::{APPROVED, named, now, prunes, strategy, sync_options},
            revisions::Revisions,
            verify::history_entry,
        },
        planner::argocd,
    },
    sources::argocd::application,
};

/// The user name recorded as the initiator of an operation.
const WHO: &str = "redbutton";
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
        Some(shown) => shown.check(target, found, AppVia::Kubernetes, plan.verb)?,
        None => target.check_version(found)?,
    }
    let own = path(&target.object, "").unwrap_or_default();
    let merged = |mut patch: Value| {
        // the patch is rejected if the object was written since it was read
        patch["metadata"]["uid"] = found["metadata"]["uid"].clone();
        patch["metadata"]["resourceVersion"] = found["metadata"]["resourceVersion"].clone();
        KubeCall::patch(own.clone(), "application/merge-patch+json", patch)
    };
    let marked =
        |name: &str, value: Value| merged(json!({"metadata": {"annotations": {name: value}}}));
    Ok(match plan.verb {
        Verb::Refresh => marked(REFRESH, json!("normal")),
        Verb::HardRefresh => marked(REFRESH, json!("hard")),
        Verb::ApproveDeletion => marked(APPROVED, json!(now())),
        Verb::AutoSync(on) => merged(argocd::switch(on)),
        // on an idle application the phase would stay `Terminating` forever
        Verb::Terminate if !found["operation"].is_object() => {
            return Err(DryRun::Refused("no operation is in progress".into()));
        }
        Verb::Terminate => merged(json!({"status": {"operationState": {"phase": "Terminating"}}})),
        _ if found["operation"].is_object() => {
            return Err(DryRun::Refused(
                "another operation is already in progress".into(),
            ));
        }
        _ => filed(&own, found, operation(plan, found)?),
    })
}

/// Builds a patch that adds an operation only if there is none. A plain patch would overwrite a
/// running operation.
fn filed(own: &str, found: &Value, sync: Value) -> KubeCall {
    let meta = &found["metadata"];
    let operation = json!({"initiatedBy": {"username": WHO}, "sync": sync, "retry": {}});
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
    KubeCall::patch(own.to_owned(), STEPS, steps.into())
}

/// The `sync` of the operation. It always names its revisions: without them the controller takes the
/// newest commit.
fn operation(plan: &Plan, found: &Value) -> Result<Value, DryRun> {
    let refused = |message: &str| DryRun::Refused(message.into());
    let mut sync = json!({});
    let (revisions, sources, replace) = match plan.verb {
        Verb::Sync(options) => {
            let prune = prunes(options, &plan.apps.resources, found);
            for (field, on) in [("dryRun", options.dry_run), ("prune", prune)] {
                if on {
                    sync[field] = json!(true);
                }
            }
            sync["syncStrategy"] = strategy(options);
            if !plan.apps.resources.is_empty() {
                sync["resources"] = plan.apps.resources.iter().map(named).collect();
            }
            // the spec may be newer than the comparison that was shown
            let compared = &found["status"]["sync"];
            (compared, &compared["comparedTo"], options.replace)
        }
        Verb::Rollback(id) => {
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
