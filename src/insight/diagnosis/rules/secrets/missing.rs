//! Explains a Secret or a key that its user cannot find, although an object is there to write it.

use std::sync::Arc;

use super::{Failure, controller, label, misplaced, report_retry, users, writer::State};
use crate::{
    domain::{Conditions, Custom, Key, Kind, ObjectRef},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::{conditions, success},
        },
        graph::secrets::Writer,
    },
};

/// The kubelet retries a volume at least once in this many seconds.
const RETRY_SECONDS: i64 = 130;

/// A Secret that was not found.
pub(super) struct Demand<'d> {
    pub secret: &'d Key,
    /// The object that names the Secret.
    pub user: ObjectRef,
    /// The object that has the error: the user, or a writer whose source is the user.
    pub waiting: &'d ObjectRef,
    pub failure: &'d Failure,
}

/// Returns whether the path of the Secret explains its absence.
pub(super) fn explain(cx: &mut Context<'_>, demand: &Demand<'_>) -> bool {
    let writers = cx.graph().writers_of(demand.secret);
    let Some(first) = writers.first() else {
        return misplaced::explain(cx, demand);
    };
    if writers
        .iter()
        .any(|writer| State::of(cx, writer).is_broken())
    {
        return users::follow_broken(cx, &writers, &demand.failure.signal.evidence());
    }
    despite_writer(cx, demand, first)
}

/// Returns whether the writer of a Secret explains why that lacks a key.
pub(super) fn explain_key(
    cx: &mut Context<'_>,
    demand: &Demand<'_>,
    object: &Arc<Custom>,
    key: &str,
) -> bool {
    let error = demand.failure.signal.evidence();
    if users::follow_broken(cx, &[object], &error) {
        return true;
    }
    let Some(writer) = Writer::of(object) else {
        return false;
    };
    let writes_key = writer.keys().map(|keys| keys.contains(&key));
    if writes_key == Some(false) {
        return false;
    }
    if let Some(outdated) = controller::outdated_status(object)
        && let Some(policy) = controller::single_sync_policy(object)
    {
        let facts = [
            ("secret", &*demand.secret.name),
            ("key", key),
            ("policy", &*policy.quote),
        ];
        let values = Comparison::between(policy.clone(), outdated);
        let cause = causes::EXTERNAL_SECRET_NOT_REFRESHED;
        let finding = Finding::new(cause, &writer.object, confidence::CERTAIN)
            .evidence([error])
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
        return true;
    }
    if writes_key == Some(true)
        && let Some(since) = success::last_success(object)
        && demand.failure.is_before(since)
    {
        report_retry(cx, demand.waiting, &writer.object, since, demand.failure);
        return true;
    }
    false
}

/// Explains a Secret whose writer reports no problem.
fn despite_writer(cx: &mut Context<'_>, demand: &Demand<'_>, object: &Custom) -> bool {
    let Some(writer) = Writer::of(object) else {
        return false;
    };
    let error = demand.failure.signal.evidence();
    let name = label(&writer.object);
    let facts = [("secret", &*demand.secret.name), ("writer", &*name)];
    let before = cx.findings.mark();
    if matches!(State::of(cx, object), State::Starting) {
        report_awaited(cx, demand, object);
        return true;
    }
    let conditions = object.conditions.as_slice();
    let Some(outcome) = conditions.condition(writer.operator.condition()) else {
        controller::explain(cx, object, field(&writer.object, "status", "none"));
        cx.support_since(before, error);
        return true;
    };
    let status = conditions::signal(&writer.object, outcome).evidence();
    if outcome.reason == "SecretDeleted" || outcome.message.contains("DeletionPolicy=") {
        let values = Comparison::between(status, error);
        let finding = Finding::new(
            causes::EXTERNAL_SECRET_EMPTY,
            &writer.object,
            confidence::CERTAIN,
        )
        .facts(&facts)
        .confirmed_by(values);
        cx.report(finding);
        return true;
    }
    let state = cx.inventory().exists(&Kind::Secret.at(demand.secret));
    let is_absent = state.is_absent();
    let exists = state.found().is_some();
    if let Some(since) = success::ready_since(object)
        && !is_absent
        && (exists || demand.failure.is_before(since) || cx.is_newer_than(since, RETRY_SECONDS))
    {
        report_retry(cx, demand.waiting, &writer.object, since, demand.failure);
        return true;
    }
    if exists {
        return false;
    }
    if controller::is_down(cx, writer.operator) {
        cx.support_since(before, error);
        return true;
    }
    let finding = Finding::new(
        causes::SECRET_NOT_REWRITTEN,
        &writer.object,
        confidence::STRONG,
    )
    .evidence([error, status])
    .facts(&facts);
    cx.report(finding);
    true
}

/// Reports a Secret whose writer has only just begun. Its source may be a part of the same sync.
fn report_awaited(cx: &mut Context<'_>, demand: &Demand<'_>, writer: &Custom) {
    let reference = writer.reference();
    let name = label(&reference);
    let mut facts = vec![("secret", &*demand.secret.name), ("writer", &*name)];
    let mut evidence = vec![demand.failure.signal.evidence()];
    let attempt = Failure::newest(cx, writer);
    match &attempt {
        Some(attempt) => {
            facts.push(("error", attempt.reason()));
            evidence.push(attempt.signal.evidence());
        }
        None => evidence.push(field(
            &reference,
            "spec",
            format!("writes Secret {}", demand.secret.name),
        )),
    }
    let finding = Finding::new(causes::SECRET_AWAITED, demand.waiting, confidence::STRONG)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
}
