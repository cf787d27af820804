//! The first stage: the controller of the operator that a writer belongs to.

use std::sync::Arc;

use jiff::SignedDuration;

use crate::{
    domain::{Custom, Pod, Workload},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::{controller_logs, success, workloads},
            rules::{self, workload},
        },
        graph::secrets::Operator,
    },
};

/// Seconds that a controller may take to give a new object a status, or to do what is due.
const GRACE: i64 = 60;
/// A controller that runs is given this many seconds, because it may have a long queue.
const RUNNING_GRACE: i64 = 300;

pub(super) fn is_new(cx: &Context<'_>, object: &Custom) -> bool {
    let created = object.meta.created.time();
    created.is_some_and(|created| cx.is_newer_than(created, GRACE))
}

/// Returns the running pods of a controller.
pub(super) fn pods(cx: &Context<'_>, operator: Operator) -> Vec<Arc<Pod>> {
    let controllers = operator.controllers(cx.inventory());
    let pods = controllers
        .iter()
        .flat_map(|deployment| workloads::pods_of(cx, deployment));
    pods.filter(|pod| pod.is_ready()).collect()
}

/// Returns the Deployment of a controller, if none has a ready pod and none is about to get one.
fn stopped<'a>(cx: &Context<'a>, operator: Operator) -> Option<&'a Arc<Workload>> {
    let controllers = operator.controllers(cx.inventory());
    let works = |deployment: &&Arc<Workload>| deployment.ready > 0;
    if controllers.iter().any(works) {
        return None;
    }
    let deployment = controllers
        .into_iter()
        .max_by_key(|deployment| deployment.desired)?;
    let pods = workloads::pods_of(cx, deployment);
    let has_restarted = pods.iter().any(|pod| pod.restarts() > 0);
    let is_young = |pod: &Arc<Pod>| {
        let created = pod.meta.created.time();
        created.is_some_and(|created| cx.is_newer_than(created, GRACE))
    };
    if workload::is_starting(cx, deployment) && !has_restarted && pods.iter().all(is_young) {
        return None;
    }
    Some(deployment)
}

/// Returns the evidence that no controller attends to a writer which reports no problem.
pub(super) fn neglect(cx: &Context<'_>, object: &Custom) -> Option<Evidence> {
    let operator = Operator::of_writer(&object.kind)?;
    let backlog = backlog(cx, object)?;
    if stopped(cx, operator).is_some() {
        return Some(backlog);
    }
    // Sealed Secrets can be told to write no status.
    let writes_status = operator != Operator::SealedSecrets;
    let is_overdue = cx.is_older_than(object.meta.created.time()?, RUNNING_GRACE);
    let is_ignored = writes_status && object.conditions.is_empty() && is_overdue;
    if is_ignored && !operator.controllers(cx.inventory()).is_empty() {
        return Some(backlog);
    }
    None
}

/// Returns the field which shows that a controller has work left on a writer.
fn backlog(cx: &Context<'_>, object: &Custom) -> Option<Evidence> {
    let reference = object.reference();
    if object.conditions.is_empty() {
        if is_new(cx, object) {
            return None;
        }
        return Some(field(&reference, "status", "none"));
    }
    if single_sync_policy(object).is_some() {
        return None;
    }
    if let Some(outdated) = outdated_status(object) {
        return Some(outdated);
    }
    if object
        .text("spec.refreshPolicy")
        .is_some_and(|policy| policy != "Periodic")
    {
        return None;
    }
    let refreshed = success::time_at(object, "status.refreshTime")?;
    let interval = refresh_interval(object)?;
    if cx.is_older_than(refreshed, interval.as_secs() + GRACE) {
        let text = format!("{refreshed}, but it is due every {interval:#}");
        return Some(field(&reference, "status.refreshTime", text));
    }
    None
}

/// Returns the evidence that a writer's spec has changed since its controller last acted on it.
pub(super) fn outdated_status(object: &Custom) -> Option<Evidence> {
    let generation = object.meta.generation;
    let observed = observed_generation(object)?;
    if observed >= generation {
        return None;
    }
    let text = format!("is for generation {observed}, but metadata.generation is {generation}");
    Some(field(&object.reference(), "status", text))
}

/// Returns the setting that has an ExternalSecret synced once, and not even when its spec changes.
pub(super) fn single_sync_policy(object: &Custom) -> Option<Evidence> {
    let reference = object.reference();
    match object.text("spec.refreshPolicy") {
        Some("CreatedOnce") => Some(field(&reference, "spec", "refreshPolicy CreatedOnce")),
        None | Some("Periodic") if refresh_interval(object)?.is_zero() => {
            Some(field(&reference, "spec", "refreshInterval 0"))
        }
        _ => None,
    }
}

fn refresh_interval(object: &Custom) -> Option<SignedDuration> {
    match object.text("spec.refreshInterval")? {
        "0" => Some(SignedDuration::ZERO),
        interval => interval.parse().ok(),
    }
}

/// Each operator records the generation in another place.
fn observed_generation(object: &Custom) -> Option<i64> {
    let number = |path| object.at(path)?.as_i64();
    let of_external_secret = || {
        let (generation, _hash) = object
            .text("status.syncedResourceVersion")?
            .split_once('-')?;
        generation.parse().ok()
    };
    number("status.observedGeneration")
        .or_else(|| number("status.conditions.0.observedGeneration"))
        .or_else(of_external_secret)
}

/// Reports why an operator's controller does not run. Returns whether it does not.
pub(super) fn is_down(cx: &mut Context<'_>, operator: Operator) -> bool {
    let Some(deployment) = stopped(cx, operator) else {
        return false;
    };
    let reference = deployment.reference();
    let title = format!("The controller of {} has no ready pod", operator.name());
    cx.fail(title, deployment.ready_words());
    if deployment.desired > 0 {
        let before = cx.findings.mark();
        let was_examined = cx.has_seen(&reference);
        rules::resource(cx, &reference);
        if was_examined || cx.has_root_cause_since(before, confidence::WEAK) {
            return true;
        }
    }
    let replicas = workloads::counts(deployment);
    let facts = [
        ("operator", operator.name()),
        ("writers", operator.writer_kind().as_str()),
    ];
    if deployment.desired == 0 {
        let values = Comparison::differs(replicas, "1");
        let cause = causes::SECRET_CONTROLLER_STOPPED;
        let finding = Finding::new(cause, &reference, confidence::CERTAIN)
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
    } else {
        let cause = causes::SECRET_CONTROLLER_NOT_READY;
        let finding = Finding::new(cause, &reference, confidence::STRONG)
            .evidence([replicas])
            .facts(&facts);
        cx.report(finding);
    }
    true
}

/// Reports why no controller attends to a writer.
pub(super) fn explain(cx: &mut Context<'_>, object: &Custom, neglect: Evidence) {
    let Some(operator) = Operator::of_writer(&object.kind) else {
        return;
    };
    let reference = object.reference();
    let before = cx.findings.mark();
    if is_down(cx, operator) {
        return cx.support_since(before, neglect);
    }
    let pods = pods(cx, operator);
    for pod in &pods {
        controller_logs::match_errors_of(cx, pod, &reference);
    }
    if cx.has_root_cause_since(before, confidence::LIKELY) {
        return cx.support_since(before, neglect);
    }
    let facts = [("operator", operator.name())];
    if pods.is_empty() {
        let cause = causes::SECRET_CONTROLLER_NOT_FOUND;
        let finding = Finding::new(cause, &reference, confidence::LIKELY)
            .evidence([neglect])
            .facts(&facts);
        cx.report(finding);
    } else if let Some(class) = store_class(cx, object) {
        let cause = causes::SECRET_STORE_OF_OTHER_CONTROLLER;
        let evidence = vec![class.clone(), neglect];
        let finding = Finding::new(cause, &class.object, confidence::STRONG)
            .evidence(evidence)
            .fact("class", &class.quote);
        cx.report(finding);
    } else {
        let cause = causes::SECRET_WRITER_IGNORED;
        let finding = Finding::new(cause, &reference, confidence::LIKELY)
            .evidence([neglect])
            .facts(&facts);
        cx.report(finding);
    }
}

/// Returns the `spec.controller` of a writer's store. Only a controller of that class acts on it.
fn store_class(cx: &Context<'_>, object: &Custom) -> Option<Evidence> {
    let stores = super::source::of_writer(cx, object);
    stores.iter().find_map(|store| {
        let class = store
            .text("spec.controller")
            .filter(|class| !class.is_empty())?;
        Some(field(&store.reference(), "spec.controller", class))
    })
}
