//! What a container said last, and which of its lines speak of an error.

use super::{
    Inquiry, containers,
    sign::{Sign, field},
};
use crate::domain::{ContainerStatus, LogKey, Pod};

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
pub(super) fn is_grave(line: &str) -> bool {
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
pub(super) fn last_lines(look: &Inquiry<'_>, pod: &Pod, status: &ContainerStatus) -> Vec<Sign> {
    let book = look.case.logs;
    let signs = |previous: bool| -> Option<Vec<Sign>> {
        let key = LogKey::of(&pod.meta.key, &status.name, previous);
        let text = book.at(&key)?.ok()?;
        let lines: Vec<&str> = containers::tail(text).collect();
        let grave = lines.iter().rev().filter(|line| is_grave(line));
        let mut told: Vec<&str> = grave.take(MOST_GRAVE).copied().collect();
        // what was said at the very end may be told without any such word
        let mut last: Vec<&str> = lines.iter().rev().take(VERY_LAST).copied().collect();
        last.retain(|line| !told.contains(line) && !line.trim_start().starts_with("at "));
        last.sort_by_key(|line| is_chat(line));
        told.extend(last);
        let sign = |line: &str| Sign::line(&pod.reference(), "log:app", &key, line, None);
        Some(told.into_iter().map(sign).collect())
    };
    signs(true).or_else(|| signs(false)).unwrap_or_default()
}

/// The line with which a program gave up is proof too of what an earlier line told.
pub(super) fn dying_words(
    look: &mut Inquiry<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    before: usize,
) {
    let last = last_lines(look, pod, status).into_iter().find(|line| {
        let lower = line.text.to_lowercase();
        ["fatal", "panic", "emerg", "critical"]
            .iter()
            .any(|word| lower.contains(word))
    });
    let surest = look.findings[before..]
        .iter()
        .max_by(|a, b| a.confidence.total_cmp(&b.confidence))
        .map(|found| found.cause.clone());
    if let Some((last, cause)) = last.zip(surest) {
        look.support(&cause, &[last.evidence()]);
    }
}

/// Nothing is known of it: what it said last is all there is.
pub(super) fn last_words(
    look: &mut Inquiry<'_>,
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
    let mut evidence: Vec<_> = last_lines(look, pod, status)
        .iter()
        .map(Sign::evidence)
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
    look.find(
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
