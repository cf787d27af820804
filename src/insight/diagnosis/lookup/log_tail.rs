//! Reads a container's log: its fatal error, the lines around it, and the ports that it listens on.

use std::sync::Arc;

use crate::{
    domain::{CompactSort, Container, ContainerState, ContainerStatus, LogKey, Pod, Text},
    insight::diagnosis::{
        DiagnosisInput, Evidence, Memo,
        engine::{context::Context, signal::Signal},
        logs::{
            compact, csi,
            digest::{Digest, Entry},
            line::Role,
        },
        lookup::csi_drivers,
    },
};

/// Bytes that are kept as text of the digested log of a failed container.
const KEPT_BYTES: usize = 2048;
/// Maximum number of error lines quoted per container.
const MAX_ERRORS: usize = 5;

/// Returns the digests of a container's fetched, non-empty logs, the previous run first.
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

/// Returns the log of a container's last failure: the current one if the container has just
/// terminated, otherwise the previous one. A log with a fatal error takes precedence.
pub(crate) fn failure_log(
    cx: &Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
) -> Option<(LogKey, Arc<Digest>)> {
    let mut both: Vec<_> = digests(cx, pod, &status.name).collect();
    if matches!(status.state, ContainerState::Terminated(_)) {
        both.reverse();
    }
    both.compact_sort_by_key(|(_, digest)| digest.fatal.is_none());
    both.into_iter().next()
}

/// Whether a record is about the program itself. A CSI driver also logs the error with which it answers
/// a request, and that counts only for the volume.
pub(crate) fn is_own(pod: &Pod, entry: &Entry) -> bool {
    entry.role == Role::Fatal
        || !(csi::is_about_volume(&entry.text) && csi_drivers::is_driver(&pod.spec))
}

/// Returns the field that has a container's last termination.
pub(crate) fn termination_path(status: &ContainerStatus) -> String {
    let state = match status.state {
        ContainerState::Terminated(_) => "state",
        _ => "lastState",
    };
    format!(
        "status.containerStatuses[{}].{state}.terminated",
        status.name
    )
}

/// Returns the error in a container's termination message, which stands in for a log that was not read.
pub(crate) fn termination_error(
    cx: &Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
) -> Option<(Signal, String)> {
    let end = status.last_termination().filter(|end| end.exit_code != 0)?;
    let mut digest = Digest::of(&end.message, &[], cx.input.runbooks);
    let entry = digest.fatal.or_else(|| digest.entries.pop())?;
    let path = format!("{}.message", termination_path(status));
    let topic = log_topic(pod, &status.name);
    let signal = Signal {
        rest: entry.rest.clone(),
        ..Signal::field(&pod.reference(), topic, &path, &entry.text)
    };
    Some((signal.with_exit(end.exit_code), entry.message()))
}

/// Returns the fatal error of a container, then its other errors, newest first.
pub(crate) fn last_errors(cx: &Context<'_>, pod: &Pod, status: &ContainerStatus) -> Vec<Signal> {
    let Some((key, digest)) = failure_log(cx, pod, status) else {
        return Vec::new();
    };
    let is_fatal = |entry: &Entry| digest.fatal.iter().any(|fatal| fatal.text == entry.text);
    let others = digest.errors().rev().filter(|entry| !is_fatal(entry));
    let errors = digest
        .fatal
        .iter()
        .chain(others)
        .filter(|entry| is_own(pod, entry))
        .take(MAX_ERRORS);
    let signal = |entry: &Entry| {
        let mut signal = Signal::entry("log:app", &key, entry, None);
        if entry.is_outlived {
            signal.reference.push_str(", an error that it outlived");
        }
        signal
    };
    errors.map(signal).collect()
}

/// Like `last_errors`, followed by the very last lines, because a program may exit without any
/// error keyword.
pub(crate) fn last_lines(cx: &Context<'_>, pod: &Pod, status: &ContainerStatus) -> Vec<Signal> {
    let mut lines = last_errors(cx, pod, status);
    if let Some((key, digest)) = failure_log(cx, pod, status) {
        let last = digest
            .entries
            .iter()
            .rev()
            .filter(|entry| !entry.is_error && entry.distance < 4);
        lines.extend(last.map(|entry| Signal::entry("log:app", &key, entry, None)));
    }
    lines
}

/// Returns the signal topic of a container's log. The same messages mean different things in
/// importers and storage drivers.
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

/// Returns the ports that these containers listen on, according to the logs fetched so far.
pub(crate) fn listening_ports(
    cx: &Context<'_>,
    pod: &Pod,
    containers: &[&Container],
) -> Vec<(i32, Evidence)> {
    let mut found = Vec::new();
    for container in containers {
        for (key, digest) in digests(cx, pod, &container.name) {
            let line =
                |text: &str| Signal::line(&pod.reference(), "log:app", &key, text, None).evidence();
            found.extend(
                digest
                    .listening
                    .iter()
                    .map(|(port, text)| (*port, line(text))),
            );
        }
    }
    found
}

/// Digests a log. Returns the lines that rules may still search as text, and a hash of what it says.
pub(crate) fn compacted(
    input: &DiagnosisInput<'_>,
    memo: &Memo,
    key: &LogKey,
    text: &str,
) -> (Arc<str>, u64) {
    let pod = input.inventory.pods.find(&key.namespace, &key.pod);
    let status = pod.and_then(|pod| pod.status_of(&key.container));
    let has_failed = key.previous || status.is_some_and(|status| !status.ready);
    let digest = memo.digest(input, key).unwrap_or_default();
    let part = if has_failed {
        crate::text::end(text, KEPT_BYTES).into()
    } else {
        compact::without_repeats(text).into()
    };
    (
        part,
        compact::meaning(&digest, input.logs.read_at(key), has_failed),
    )
}
