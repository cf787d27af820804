//! The end of a container's log: its fatal error, and the lines around it.

use std::sync::Arc;

use crate::{
    domain::{ContainerState, ContainerStatus, LogKey, Pod, Terminated, Text},
    insight::diagnosis::{
        engine::{context::Context, signal::Signal},
        logs::digest::{self, Digest, Entry},
        lookup::csi_drivers,
    },
};

/// Lines from the end of a log that [`tail`] gives.
const LAST_LINES: usize = 300;
/// Error lines of one container that are quoted.
const MOST_ERRORS: usize = 5;

/// The digests of a container's logs that are at hand and not empty, the previous run first.
pub(crate) fn digests(
    cx: &Context<'_>,
    pod: &Pod,
    container: &Text,
) -> impl Iterator<Item = (LogKey, Arc<Digest>)> + use<> {
    let both = [true, false].map(|previous| {
        let key = LogKey::of(&pod.meta.key, container, previous);
        let digest = cx.digest(&key).filter(|digest| digest.length > 0)?;
        Some((key, digest))
    });
    both.into_iter().flatten()
}

/// The log that tells how a container last failed: the current one if it has just ended, else that of the run
/// before; and of the two, one that has an error.
pub(crate) fn of_failure(
    cx: &Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
) -> Option<(LogKey, Arc<Digest>)> {
    let mut both: Vec<_> = digests(cx, pod, &status.name).collect();
    if matches!(status.state, ContainerState::Terminated(_)) {
        both.reverse();
    }
    both.sort_by_key(|(_, digest)| digest.fatal.is_none());
    both.into_iter().next()
}

/// The fatal error of a container, then its other errors, the newest first.
pub(crate) fn last_errors(cx: &Context<'_>, pod: &Pod, status: &ContainerStatus) -> Vec<Signal> {
    let Some((key, digest)) = of_failure(cx, pod, status) else {
        return Vec::new();
    };
    let is_fatal = |entry: &Entry| {
        digest
            .fatal
            .as_ref()
            .is_some_and(|fatal| fatal.text == entry.text)
    };
    let others = digest.errors().rev().filter(|entry| !is_fatal(entry));
    let errors = digest.fatal.iter().chain(others).take(MOST_ERRORS);
    errors
        .map(|entry| Signal::entry("log:app", &key, entry, None))
        .collect()
}

/// The same, followed by the very last lines: a program may give up without any word for an error.
pub(crate) fn last_lines(cx: &Context<'_>, pod: &Pod, status: &ContainerStatus) -> Vec<Signal> {
    let mut lines = last_errors(cx, pod, status);
    if let Some((key, digest)) = of_failure(cx, pod, status) {
        let last = digest
            .entries
            .iter()
            .rev()
            .filter(|entry| !entry.is_error && entry.distance < 4);
        lines.extend(last.map(|entry| Signal::entry("log:app", &key, entry, None)));
    }
    lines
}

/// The last lines of a log that are not empty, at any level.
pub(crate) fn tail(text: &str) -> impl Iterator<Item = &str> {
    let lines = digest::last_lines(text, LAST_LINES).lines();
    lines.map(str::trim_end).filter(|line| !line.is_empty())
}

/// Whose log it is: importers and storage drivers mean other things by the same words.
pub(crate) fn log_topic(pod: &Pod, container: &str) -> &'static str {
    if container == "importer"
        || container.starts_with("cdi-")
        || pod.meta.labels.is("app", "containerized-data-importer")
    {
        "log:importer"
    } else if csi_drivers::is_driver(&pod.spec) {
        "log:driver"
    } else {
        "log:app"
    }
}

/// How a container ended: now, or the last time.
pub(crate) fn ended(status: &ContainerStatus) -> Option<&Terminated> {
    match &status.state {
        ContainerState::Terminated(end) => Some(end),
        _ => status.last.as_deref(),
    }
}
