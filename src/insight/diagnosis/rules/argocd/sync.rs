//! Rules for an Application's sync operation: its errors, its hooks and the resources it waits for.

use std::sync::Arc;

use crate::{
    domain::{App, Condition, Health, Kind, ObjectRef, Operation, Phase, SyncResult, SyncStatus},
    insight::diagnosis::{
        causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding, signal::Signal},
        rules,
    },
};

/// Seconds that a pruned resource may take to be deleted.
const DELETION_GRACE: i64 = 300;
/// Seconds after which a running hook counts as stuck.
const LONGEST_HOOK: i64 = 3600;

/// Examines the last or running operation and its result for each resource.
pub(crate) fn examine(cx: &mut Context<'_>, app: &Arc<App>, object: &ObjectRef) -> bool {
    let Some(op) = app
        .operation
        .as_ref()
        .filter(|op| !is_resolved(app, op) && !app.cannot_build())
    else {
        return false;
    };
    let before = cx.findings.mark();
    let mut fault = matches!(op.phase, Phase::Failed | Phase::Error) || app.is_retrying();
    cx.match_runbooks(&argo_facts(message(object, op), app));
    for result in &op.results {
        if &*result.status == "SyncFailed" {
            let signal = result_of(object, result)
                .with("resource_kind", &*result.kind)
                .with("resource", &*result.name)
                .with("resource_ns", &*result.namespace);
            cx.match_runbooks(&argo_facts(signal, app));
        }
        if !result.hook.is_empty() && &*result.hook_phase != "Succeeded" {
            fault |= hook(cx, app, object, result, op);
        }
    }
    // The messages of the resources are more specific than the operation's.
    let failed = op
        .results
        .iter()
        .filter(|result| result.status == "SyncFailed");
    for result in failed.take(2) {
        cx.support_since(before, result_of(object, result).evidence());
    }
    fault |= awaited_resources(cx, app, object, op);
    if fault && !cx.findings.has_since(before) {
        let evidence = vec![message(object, op).evidence()];
        let finding = Finding::new(causes::SYNC_FAILED, object, confidence::WEAK)
            .evidence(evidence)
            .fact("message", &op.message);
        cx.report(finding);
    }
    fault
}

/// Whether a condition is left from the failed sync of an older commit.
pub(crate) fn is_outdated(app: &App, condition: &Condition) -> bool {
    let named = condition.message.strip_prefix("Failed").and_then(|rest| {
        let (_, attempt) = rest.split_once("sync attempt to ")?;
        let (revisions, _) = attempt.split_once(':')?;
        revisions
            .split([' ', '[', ']'])
            .find(|word| word.len() >= 40)
    });
    let is_older = named
        .zip(app.operation.as_ref())
        .is_some_and(|(named, op)| !op.revision.is_empty() && !op.revision.contains(named));
    condition.kind == "SyncError" && (is_older || app.cannot_build())
}

/// Whether an operation succeeded, or its failure has since been fixed.
fn is_resolved(app: &App, op: &Operation) -> bool {
    let hooks_succeeded = op
        .results
        .iter()
        .all(|result| result.hook.is_empty() || &*result.hook_phase == "Succeeded");
    let fixed = matches!(op.phase, Phase::Failed | Phase::Error)
        && app.sync == SyncStatus::Synced
        && app.true_health() == Health::Healthy
        && app.error().is_none()
        && hooks_succeeded;
    op.phase == Phase::Succeeded || fixed
}

pub(crate) fn message(object: &ObjectRef, op: &Operation) -> Signal {
    Signal::field(
        object,
        "sync",
        "status.operationState.message",
        &*op.message,
    )
}

/// Returns what the operation says about one resource.
pub(crate) fn result_of(object: &ObjectRef, result: &SyncResult) -> Signal {
    let SyncResult { kind, name, .. } = result;
    let path = format!("status.operationState.syncResult.resources[{kind}/{name}].message");
    let text = if result.message.is_empty() {
        &result.hook_phase
    } else {
        &result.message
    };
    Signal::field(object, "sync", &path, &**text)
}

/// Examines the resources that the operation waits for. Returns whether one has a fault.
fn awaited_resources(cx: &mut Context<'_>, app: &App, object: &ObjectRef, op: &Operation) -> bool {
    let deletion = op.message.contains("waiting for deletion of");
    if !deletion
        && !op.message.contains("waiting for healthy state of")
        && !op.message.contains("waiting for completion of")
    {
        return false;
    }
    let mut fault = false;
    let named = op.message.split([' ', ',']).filter_map(|word| {
        let mut parts = word.split('/');
        match (parts.next(), parts.next(), parts.next(), parts.next()) {
            (Some(_), Some(kind), Some(name), None) => Some((kind, name)),
            _ => None,
        }
    });
    for (kind, name) in named {
        let reference = resolve(app, kind, name);
        let before = cx.findings.mark();
        let broken = rules::resource(cx, &reference);
        fault |= broken;
        cx.support_since(before, message(object, op).evidence());
        let since = op.started.map_or(0, |at| cx.age(at));
        let late = since >= DELETION_GRACE;
        fault |= !deletion && !broken && hook_is_stuck(cx, object, op, &reference, since);
        if deletion && late && !broken {
            fault = true;
            let finding = Finding::new(causes::FINALIZER_STUCK, &reference, confidence::SUPPORTED)
                .evidence([message(object, op).evidence()]);
            cx.report(finding);
        }
    }
    fault
}

/// Reports a hook that will not complete: its Job was deleted before Argo CD saw it finish, or it
/// has run too long.
fn hook_is_stuck(
    cx: &mut Context<'_>,
    object: &ObjectRef,
    op: &Operation,
    hook: &ObjectRef,
    since: i64,
) -> bool {
    let deleted = &*hook.kind == "Job" && cx.inventory().object(hook).is_none();
    let sure = deleted && since >= DELETION_GRACE && cx.is_read(Kind::Job, &hook.key.namespace);
    if !op.message.contains("completion of hook") || !sure && since < LONGEST_HOOK {
        return false;
    }
    cx.fail(format!("hook {} has not completed", hook.short()), "");
    let facts = [("hook", &*hook.key.name)];
    let confidence = if sure {
        confidence::CONFIRMED
    } else {
        confidence::SUPPORTED
    };
    let cause = causes::SYNC_HOOK_FAILED;
    let waiting = message(object, op).evidence();
    let values = Comparison::absent(waiting.clone(), &cx.inventory().exists(hook));
    let finding = Finding::new(cause, hook, confidence)
        .evidence([waiting])
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}

/// Resolves the namespace of a resource that the operation names without one.
pub(super) fn resolve(app: &App, kind: &str, name: &str) -> ObjectRef {
    let resource = app
        .resources
        .iter()
        .find(|resource| &*resource.kind == kind && &*resource.name == name);
    let namespace = resource.map_or(&app.namespace, |resource| &resource.namespace);
    ObjectRef::new(kind, namespace, name)
}

/// Examines a failed or unfinished hook through its Job's pods.
fn hook(
    cx: &mut Context<'_>,
    app: &App,
    object: &ObjectRef,
    result: &SyncResult,
    op: &Operation,
) -> bool {
    let namespace = if result.namespace.is_empty() {
        &app.namespace
    } else {
        &result.namespace
    };
    let reference = ObjectRef::new(&result.kind, namespace, &result.name);
    let failed = matches!(&*result.hook_phase, "Failed" | "Error");
    let before = cx.findings.mark();
    let unhealthy = rules::resource(cx, &reference);

    if !failed && !unhealthy && op.phase == Phase::Running {
        return false;
    }
    let outcome = result_of(object, result).evidence();
    let level = if failed {
        confidence::CERTAIN
    } else {
        confidence::SUPPORTED
    };
    let facts = [("hook", &*result.name), ("phase", &result.hook)];
    let cause = causes::SYNC_HOOK_FAILED;
    let mut finding = Finding::new(cause, &reference, level).facts(&facts);
    finding.quote([message(object, op).evidence(), outcome]);
    cx.report(finding);
    cx.explain(|found| found.cause == cause, before, confidence::POSSIBLE);
    true
}

/// Adds the placeholders for an Application.
pub(super) fn argo_facts(signal: Signal, app: &App) -> Signal {
    let source = app.sources.first();
    signal
        .with("app", &*app.meta.key.name)
        .with("path", app.path())
        .with("repo", source.map_or("", |source| &source.repo))
        .with("target", source.map_or("", |source| &source.revision))
        .with("project", &*app.project)
        .with("destination", &*app.namespace)
}
