//! Shows a quoted log line among its neighbours, which often name the mistake.

use crate::{
    domain::Object,
    insight::{
        diagnosis::{
            Cause, Evidence, LogContext,
            engine::{context::Context, findings::Finding, signal::Signal},
            lookup::log_tail,
        },
        incidents::says_why,
    },
    text::fit,
};

/// Maximum width of a line beside the quote.
const MAX_CELLS: usize = 300;

/// Gives the first quote from a log its context.
pub(super) fn add(cx: &Context<'_>, finding: &Finding, cause: &mut Cause) {
    let has_log = cause.evidence.iter().any(|item| item.log.is_some());
    if !has_log && !says_why(&cause.id, cause.confidence) {
        cause.evidence.extend(last_line(cx, finding));
    }
    if let Some(quoted) = cause.evidence.iter_mut().find(|item| item.log.is_some()) {
        quoted.context = around(cx, quoted).map(Box::new);
    }
}

/// Quotes the end of the log of a container that fails without an error.
fn last_line(cx: &Context<'_>, finding: &Finding) -> Option<Evidence> {
    let Object::Pod(pod) = cx.inventory().object(&finding.object)? else {
        return None;
    };
    let status = pod.status_of(finding.facts.get("container")?)?;
    let (key, digest) = log_tail::failure_log(cx, &pod, status)?;
    let line = Signal::line(&finding.object, "log:app", &key, digest.tail.last()?, None);
    Some(line.evidence())
}

fn around(cx: &Context<'_>, quoted: &Evidence) -> Option<LogContext> {
    let digest = cx.digest(quoted.log.as_ref()?)?;
    let first = quoted.quote.lines().next()?;
    let (lines, at) = [&digest.block.lines, &digest.tail]
        .into_iter()
        .find_map(|lines| Some((lines, lines.iter().rposition(|line| line == first)?)))?;
    let shown = |line: &String| fit(line, MAX_CELLS);
    let after = lines[at..].iter().skip(quoted.quote.lines().count());
    let context = LogContext {
        before: lines[..at].iter().map(shown).collect(),
        after: after.map(shown).collect(),
    };
    (!context.before.is_empty() || !context.after.is_empty()).then_some(context)
}
