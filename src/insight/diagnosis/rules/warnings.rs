//! Recent Warning events of an object that nothing else finds fault with.

use crate::{
    domain::{Event, Meta, ObjectRef, counted},
    insight::diagnosis::engine::{context::Context, signal::Signal},
};

/// Seconds for which a Warning event counts as current.
pub(crate) const RECENT: i64 = 600;
/// A warning that came less often may have been a single failed attempt.
const REPEATED: i32 = 3;

/// Reports a warning that keeps coming. Where the object's status says that it is healthy, that is only a note.
/// Returns whether it is a fault.
pub(crate) fn examine(
    cx: &mut Context<'_>,
    object: &ObjectRef,
    meta: &Meta,
    reports_healthy: bool,
) -> bool {
    let events = cx.inventory().events_about(&object.kind, meta);
    let is_current = |event: &Event| {
        event.warning && event.count >= REPEATED && event.last.is_some_and(|at| cx.age(at) < RECENT)
    };
    let Some(newest) = events.iter().rfind(|event| is_current(event)) else {
        return false;
    };
    // a controller that has reported progress since then got past it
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
    cx.report_or_note(
        !reports_healthy,
        "recurring-warning",
        object,
        0.5,
        vec![signal.evidence()],
        &facts,
    )
}
