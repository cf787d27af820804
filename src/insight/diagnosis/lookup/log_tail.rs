//! What a container said last, and which of its lines speak of an error.

use crate::{
    domain::{ContainerState, ContainerStatus, LogKey, Pod, Terminated},
    insight::diagnosis::{
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::csi_drivers,
    },
};

/// Words of lines that speak of an error.
const GRAVE_WORDS: [&str; 13] = [
    "error",
    "fatal",
    "panic",
    "fail",
    "exception",
    "cannot",
    "denied",
    "invalid",
    "mismatch",
    "missing",
    "refused",
    "unable",
    "killed",
];

/// Whether a line speaks of an error.
pub(crate) fn is_grave(line: &str) -> bool {
    let line = line.to_lowercase();
    GRAVE_WORDS.iter().any(|word| line.contains(word))
}

/// Whether a line is of a level below a warning.
fn is_chat(line: &str) -> bool {
    let mut words = line.split(|c: char| !c.is_ascii_alphabetic());
    words.any(|word| {
        matches!(
            word,
            "INFO" | "DEBUG" | "TRACE" | "info" | "debug" | "trace"
        )
    })
}

/// Lines that speak of an error, and lines at the very end, that count as last words.
const MOST_GRAVE: usize = 5;
const VERY_LAST: usize = 4;

/// The last lines of the log that speak of an error, the newest first, then the very last ones.
pub(crate) fn last_lines(cx: &Context<'_>, pod: &Pod, status: &ContainerStatus) -> Vec<Signal> {
    let book = cx.case.logs;
    let signs = |previous: bool| -> Option<Vec<Signal>> {
        let key = LogKey::of(&pod.meta.key, &status.name, previous);
        let text = book.at(&key)?.ok()?;
        let lines: Vec<&str> = tail(text).collect();
        let grave = lines.iter().rev().filter(|line| is_grave(line));
        let mut told: Vec<&str> = grave.take(MOST_GRAVE).copied().collect();
        // what was said at the very end may be told without any such word
        let mut last: Vec<&str> = lines.iter().rev().take(VERY_LAST).copied().collect();
        last.retain(|line| !told.contains(line) && !line.trim_start().starts_with("at "));
        last.sort_by_key(|line| is_chat(line));
        told.extend(last);
        let signal = |line: &str| Signal::line(&pod.reference(), "log:app", &key, line, None);
        Some(told.into_iter().map(signal).collect())
    };
    signs(true).or_else(|| signs(false)).unwrap_or_default()
}

/// The line with which a program gave up is proof too of what an earlier line told.
pub(crate) fn dying_words(
    cx: &mut Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    before: usize,
) {
    let last = last_lines(cx, pod, status).into_iter().find(|line| {
        let lower = line.text.to_lowercase();
        ["fatal", "panic", "emerg", "critical"]
            .iter()
            .any(|word| lower.contains(word))
    });
    let surest = cx.findings[before..]
        .iter()
        .max_by(|a, b| a.confidence.total_cmp(&b.confidence))
        .map(|found| found.cause.clone());
    if let Some((last, cause)) = last.zip(surest) {
        cx.support(&cause, &[last.evidence()]);
    }
}

/// Nothing is known of it: what it said last is all there is.
pub(crate) fn last_words(
    cx: &mut Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    exit: Option<i32>,
) {
    if exit.is_none_or(|code| code == 0) {
        return;
    }
    let object = pod.reference();
    let init = pod.init_statuses.iter().any(|one| one.name == status.name);
    let code = exit.unwrap_or_default().to_string();
    let path = format!(
        "status.containerStatuses[{}].lastState.terminated.exitCode",
        status.name
    );
    let mut evidence: Vec<_> = last_lines(cx, pod, status)
        .iter()
        .map(Signal::evidence)
        .collect();
    let told = !evidence.is_empty();
    let ended = format!("exit code {code}");
    evidence.push(field(&object, &path, ended));
    let known = if told {
        "its last words are all that is known"
    } else {
        "there is no log to say why"
    };
    let cause = if init {
        "init-container-failing"
    } else {
        "app-error-unknown"
    };
    let confidence = if init {
        0.6
    } else if told {
        0.35
    } else {
        0.15
    };
    cx.report(
        cause,
        &object,
        confidence,
        evidence,
        &[
            ("container", &status.name),
            ("exit", &code),
            ("known", known),
        ],
    );
}

/// Lines from the end of a log that are read.
const LAST_LINES: usize = 300;

/// The last lines of a log that say anything.
pub(crate) fn tail(text: &str) -> impl Iterator<Item = &str> {
    let skip = text.lines().count().saturating_sub(LAST_LINES);
    text.lines()
        .skip(skip)
        .map(str::trim_end)
        .filter(|line| !line.is_empty())
}

/// Whose log it is: importers and storage drivers say other things by the same words.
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

/// How the container ended: now, or the last time.
pub(crate) fn ended(status: &ContainerStatus) -> Option<&Terminated> {
    match &status.state {
        ContainerState::Terminated(end) => Some(end),
        _ => status.last.as_deref(),
    }
}
