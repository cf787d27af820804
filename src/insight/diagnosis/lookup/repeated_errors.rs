//! Finds the errors that a running container keeps logging, and describes their course.

use std::sync::Arc;

use crate::{
    domain::{ContainerState, ContainerStatus, LogKey, Pod, Time, counted},
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::Signal},
        logs::{
            digest::{Digest, Repeated},
            line::{self, Role},
            recurrence::{Occurrence, Onset},
        },
    },
};

/// A program's clock shows UTC if its first line is within this many seconds of the container's start.
const SAME_CLOCK: i64 = 600;

/// The fetched log of a running container.
pub(crate) struct RunningLog<'p> {
    pub status: &'p ContainerStatus,
    pub key: LogKey,
    pub digest: Arc<Digest>,
    started: Option<Time>,
}

/// Returns the fetched logs of a pod's running containers, sidecars included.
pub(crate) fn running_logs<'p>(cx: &Context<'_>, pod: &'p Pod) -> Vec<RunningLog<'p>> {
    let logs = pod.all_statuses().filter_map(|status| {
        let started = match &status.state {
            ContainerState::Running(since) => since.time(),
            ContainerState::Unknown => None,
            ContainerState::Waiting { .. } | ContainerState::Terminated(_) => return None,
        };
        let key = LogKey::of(&pod.meta.key, &status.name, false);
        let digest = cx.digest(&key)?;
        Some(RunningLog {
            status,
            key,
            digest,
            started,
        })
    });
    logs.collect()
}

/// Whether much of a pod's work still fails, according to the logs fetched so far.
pub(crate) fn keeps_failing(cx: &Context<'_>, pod: &Pod) -> bool {
    let logs = running_logs(cx, pod);
    logs.iter().any(|log| log.failures(cx).next().is_some())
}

impl RunningLog<'_> {
    /// Whether an error goes on: the log does not show its end, and its next occurrence is not overdue.
    pub(crate) fn is_ongoing(&self, cx: &Context<'_>, error: &Repeated) -> bool {
        let start = self.digest.began.zip(self.started);
        let is_utc = start.is_some_and(|(began, started)| {
            began.time.duration_since(started).as_secs().abs() <= SAME_CLOCK
        });
        let course = &error.course;
        let last = course.last.stamp.filter(|last| last.has_zone || is_utc);
        // An old copy of a log does not show that the error has stopped since.
        let was_recent = |last: Time| {
            let read = cx.input.logs.read_at(&self.key);
            read.is_some_and(|read| read.duration_since(last).as_secs() <= course.quiet_limit)
        };
        !course.has_stopped
            && last.is_none_or(|last| {
                was_recent(last.time) || !cx.is_older_than(last.time, course.quiet_limit)
            })
    }

    /// Returns the errors that go on and end much of the work.
    pub(crate) fn failures(&self, cx: &Context<'_>) -> impl Iterator<Item = &Repeated> {
        let all = self.digest.repeated.iter();
        all.filter(|error| error.course.is_frequent && self.is_ongoing(cx, error))
    }
}

/// Chooses the error that says most: the root cause of a trace, and otherwise the longest message of
/// the common ones. A status in an access log says least.
pub(crate) fn most_telling<'r>(digest: &Digest, errors: &[&'r Repeated]) -> Option<&'r Repeated> {
    let most = errors.iter().map(|error| error.entry.count).max()?;
    let root = digest
        .fatal
        .as_ref()
        .filter(|fatal| fatal.role >= Role::Exception);
    errors.iter().copied().max_by_key(|error| {
        (
            root.is_some_and(|root| root.text == error.entry.text),
            !error.course.template.is_request,
            error.entry.count * 2 >= most,
            !error.entry.is_wrapper,
            error.entry.message().len(),
        )
    })
}

/// Returns the placeholder values of an error: its message, its count and its course.
pub(crate) fn facts(error: &Repeated) -> Vec<(&'static str, String)> {
    let course = &error.course;
    let mut facts = vec![
        ("error", error.entry.message()),
        ("count", error.entry.count.to_string()),
        ("first", moment(course.first)),
        ("last", moment(course.last)),
    ];
    // At the start of a log, every line is unusual.
    if course.onset == Onset::New
        && let Some(before) = course.before.as_deref()
    {
        facts.push(("before", line::message(before)));
    }
    facts
}

/// Describes an error for a check: `9 times from line 40 to line 61, new: job <*> failed`.
pub(crate) fn describe(error: &Repeated) -> String {
    let course = &error.course;
    format!(
        "{} from {} to {}{}: {}",
        counted(error.entry.count, "time"),
        moment(course.first),
        moment(course.last),
        if course.onset == Onset::New {
            ", new"
        } else {
            ""
        },
        course.pattern
    )
}

/// Quotes the unusual line just before an error's first occurrence.
pub(crate) fn line_before(signal: &Signal, error: &Repeated) -> Option<Evidence> {
    Some(Evidence {
        reference: format!("{}, just before the first error", signal.reference),
        quote: error.course.before.clone()?,
        ..signal.evidence()
    })
}

fn moment(occurrence: Occurrence) -> String {
    match occurrence.stamp {
        Some(stamp) => {
            let zone = if stamp.has_zone { " UTC" } else { "" };
            format!("{}{zone}", stamp.time.strftime("%F %T"))
        }
        None => format!("line {}", occurrence.line),
    }
}
