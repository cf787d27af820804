//! Reports the recent Warning events of an object in which no other rule finds a fault.

use crate::insight::diagnosis::{causes, confidence, engine::findings::Finding};
use crate::{
    domain::{Event, Meta, ObjectRef, counted},
    insight::diagnosis::engine::{context::Context, signal::Signal},
};

/// Seconds for which a Warning event counts as current.
pub(crate) const RECENT: i64 = 600;
/// Minimum number of occurrences. A warning that occurs less often may come from a single failed
/// attempt.
pub(super) const MIN_OCCURRENCES: i32 = 3;

/// Reports a recurring warning, only as a note if the object's status is healthy. Returns whether
/// it is a fault.
pub(crate) fn examine(
    cx: &mut Context<'_>,
    object: &ObjectRef,
    meta: &Meta,
    reports_healthy: bool,
) -> bool {
    let events = cx.inventory().events_about(&object.kind, meta);
    let is_current = |event: &Event| {
        event.warning
            && event.count >= MIN_OCCURRENCES
            && event.last.is_some_and(|at| cx.is_newer_than(at, RECENT))
            && !cx.is_past(event, &events)
    };
    let Some(newest) = events.iter().rfind(|event| is_current(event)) else {
        return false;
    };
    // A controller that has reported progress since then has recovered.
    if events
        .iter()
        .any(|later| !later.warning && later.last > newest.last)
    {
        return false;
    }
    let signal = Signal::event(newest);
    cx.fail(
        format!(
            "{} has a recurring {} warning",
            object.short(),
            newest.reason
        ),
        counted(newest.count, "time"),
    );
    if !reports_healthy && cx.match_runbooks(&signal) > 0 {
        return true;
    }
    let facts = [("reason", &*newest.reason), ("message", &*newest.message)];
    let finding = Finding::new(causes::RECURRING_WARNING, object, confidence::POSSIBLE)
        .evidence([signal.evidence()])
        .facts(&facts)
        .noted_unless(!reports_healthy);
    cx.report(finding);
    !reports_healthy
}
