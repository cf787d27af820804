//! Puts the error that ended a program among the evidence, whatever the cause is.

use crate::insight::diagnosis::{
    Cause, Evidence,
    engine::{
        context::Context,
        findings::{Finding, NAMED_CONTAINER},
    },
    logs::line,
};

/// Makes the fatal error the first evidence of a cause that lies in its container or its workload. Any
/// other cause starts with the error of its own object, and the fatal error follows.
pub(super) fn show(cx: &Context<'_>, finding: &Finding, cause: &mut Cause) {
    let site = cause.evidence.first();
    let container = site.and_then(|first| Some(first.log.as_ref()?.container.as_str()));
    let container = container.or(finding.facts.get(NAMED_CONTAINER).map(String::as_str));
    let is_own = |error: &&Evidence| {
        let mut logs = error.log.iter();
        let is_other = logs.any(|log| container.is_some_and(|name| *name != *log.container));
        !is_other
            && (site.is_some_and(|site| site.object == error.object)
                || cx.inventory().workload_of(&error.object) == cause.object)
    };
    let position = |error: &Evidence| cause.evidence.iter().position(|item| repeats(item, error));
    // Of several replicas, the one that is quoted already.
    let own = cx.fatal_errors.iter().filter(is_own);
    let own = own.min_by_key(|error| position(error).unwrap_or(usize::MAX));
    let Some(error) = own.or(cx.fatal_errors.first()) else {
        return;
    };
    let place = usize::from(own.is_none());
    let quoted = position(error);
    if quoted.is_some_and(|at| at <= place) {
        return;
    }
    // A quote that is there has its telling phrase marked.
    let error = quoted.map_or_else(|| error.clone(), |at| cause.evidence.remove(at));
    cause
        .evidence
        .insert(place.min(cause.evidence.len()), error);
}

/// Whether a quote has the message of an error. A program often logs it, and then panics with it.
fn repeats(quoted: &Evidence, error: &Evidence) -> bool {
    let first_line = error.quote.lines().next().unwrap_or_default();
    let message = line::message(first_line);
    quoted.object == error.object
        && [first_line, message.trim_start_matches("panic: ")]
            .iter()
            .any(|text| !text.is_empty() && quoted.quote.contains(text))
}
