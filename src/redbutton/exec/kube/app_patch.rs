//! Applications by their Kubernetes objects, where no API of Argo CD is configured.

use serde_json::{Value, json};

use super::request::{KubeCall, STEPS, path};
use crate::{
    domain::AppVia,
    redbutton::{
        DryRun, Plan, Target, Verb,
        exec::argocd::request::{APPROVED, named, now, strategy},
        planner::argocd,
    },
    sources::argocd::application,
};

/// Who files an operation.
const WHO: &str = "redbutton";

/// The call for an application; refused where it is not as it was shown.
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
        // refused where anybody wrote between this look and the patch
        patch["metadata"]["uid"] = found["metadata"]["uid"].clone();
        patch["metadata"]["resourceVersion"] = found["metadata"]["resourceVersion"].clone();
        KubeCall::patch(own.clone(), "application/merge-patch+json", patch)
    };
    let marked =
        |name: &str, value: Value| merged(json!({"metadata": {"annotations": {name: value}}}));
    Ok(match plan.verb {
        Verb::Refresh => marked("argocd.argoproj.io/refresh", json!("normal")),
        Verb::HardRefresh => marked("argocd.argoproj.io/refresh", json!("hard")),
        Verb::ApproveDeletion => marked(APPROVED, json!(now())),
        Verb::AutoSync(on) => merged(argocd::switch(on)),
        // on an idle application the phase would stay so for ever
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

/// A patch that puts an operation in only where none is: a plain one would write over a running one.
fn filed(own: &str, found: &Value, sync: Value) -> KubeCall {
    let meta = &found["metadata"];
    let operation = json!({"initiatedBy": {"username": WHO}, "sync": sync, "retry": {}});
    let patch = json!([
        {"op": "test", "path": "/metadata/uid", "value": meta["uid"]},
        {"op": "test", "path": "/metadata/resourceVersion", "value": meta["resourceVersion"]},
        {"op": "test", "path": "/operation", "value": null},
        {"op": "add", "path": "/operation", "value": operation},
    ]);
    KubeCall::patch(own.to_owned(), STEPS, patch)
}

/// What Argo CD's server would file.
fn operation(plan: &Plan, found: &Value) -> Result<Value, DryRun> {
    let policy = &found["spec"]["syncPolicy"];
    let mut options: Vec<Value> = policy["syncOptions"]
        .as_array()
        .cloned()
        .unwrap_or_default();
    let mut sync = json!({});
    match plan.verb {
        Verb::Sync(asked) => {
            if asked.replace {
                options.push(json!("Replace=true"));
            }
            for (field, on) in [("dryRun", asked.dry_run), ("prune", asked.prune)] {
                if on {
                    sync[field] = json!(true);
                }
            }
            sync["syncStrategy"] = strategy(asked);
            if !plan.apps.resources.is_empty() {
                sync["resources"] = plan.apps.resources.iter().map(named).collect();
            }
        }
        Verb::Rollback(id) => {
            if application(found, AppVia::Kubernetes).auto_sync.is_some() {
                return Err(DryRun::Refused(
                    "rollback cannot be initiated when auto-sync is enabled".into(),
                ));
            }
            let past = found["status"]["history"]
                .as_array()
                .into_iter()
                .flatten()
                .find(|past| past["id"].as_i64().unwrap_or(0) == id)
                .ok_or_else(|| {
                    DryRun::Refused(format!("its history has no deployment with id {id}"))
                })?;
            for field in ["revision", "revisions", "source", "sources"] {
                if !past[field].is_null() {
                    sync[field] = past[field].clone();
                }
            }
            sync["syncStrategy"] = json!({"apply": {}});
        }
        _ => return Err(DryRun::Refused("applications have no such action".into())),
    }
    if !options.is_empty() {
        sync["syncOptions"] = json!(options);
    }
    Ok(sync)
}
