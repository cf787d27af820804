//! Rules for ready pods that keep logging an error, or did so for a while.

use crate::{
    domain::{Pod, counted, is_platform_namespace},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            context::Context,
            findings::{Finding, Mark, Remark},
            signal::Signal,
        },
        logs::{
            digest::Repeated,
            recurrence::Onset,
            wording::{Sense, Wording},
        },
        lookup::{
            csi_drivers, log_tail, operator_records,
            repeated_errors::{self, RunningLog},
        },
        rules::{
            pod::containers,
            resolve::{self, call},
        },
    },
};

/// The weight of a line that the program survives.
const SURVIVED: f64 = 0.85;
/// An error that is no fault is worth a note from this many occurrences.
const MIN_NOTED: usize = 10;
/// Maximum number of errors that are quoted beside the most telling one.
const MAX_OTHERS: usize = 2;

/// Returns whether a ready pod's log shows that its work keeps failing.
pub(crate) fn examine(cx: &mut Context<'_>, pod: &Pod) -> bool {
    cx.visit(&pod.reference());
    let mut failing = false;
    for log in repeated_errors::running_logs(cx, pod) {
        failing |= container(cx, pod, &log);
    }
    failing
}

fn match_runbooks(cx: &mut Context<'_>, signals: &[Signal]) {
    for signal in signals {
        cx.match_runbooks(&Signal {
            weight: SURVIVED * signal.weight,
            ..signal.clone()
        });
    }
}

/// Looks for the cause of errors of a container that are known to go on. Returns whether a
/// resolver found it.
fn explain_all(cx: &mut Context<'_>, pod: &Pod, container: &str, signals: &[Signal]) -> bool {
    match_runbooks(cx, signals);
    resolve::errors(cx, pod, container, signals)
}

/// Whether a server's error only records a rejection that one of its clients logs too.
fn is_callers_fault(cx: &mut Context<'_>, server: &Pod, error: &Repeated) -> bool {
    if !error.course.wording.has(Sense::Rejection) {
        return false;
    }
    let namespace = server.meta.namespace();
    let logs = cx.input.logs;
    let client = logs.in_namespace(namespace).find_map(|key| {
        let client = cx.inventory().pods.find(namespace, &key.pod)?;
        let digest = cx.digest(key)?;
        if client.meta.labels == server.meta.labels {
            return None;
        }
        let entry = digest
            .errors()
            .rfind(|entry| Wording::of(&entry.text).has(Sense::Rejection))?;
        let line = Signal::entry("log:app", key, entry, None);
        call::leads_to(cx, client, &line, server).then_some(client.meta.name())
    });
    if let Some(client) = client {
        let title = format!("{} rejects the requests of {client}", server.meta.name());
        cx.fail(title, repeated_errors::describe(error));
    }
    client.is_some()
}

fn container(cx: &mut Context<'_>, pod: &Pod, log: &RunningLog<'_>) -> bool {
    let all = log.digest.repeated.iter();
    let all = all.filter(|error| log_tail::is_own(pod, &error.entry));
    let (of_objects, of_program): (Vec<_>, Vec<_>) =
        all.partition(|error| operator_records::is_left_to_object(cx, pod, &error.entry));
    let (ongoing, stopped): (Vec<_>, Vec<_>) = of_program
        .into_iter()
        .partition(|error| log.is_ongoing(cx, error));
    let (mut frequent, rare): (Vec<_>, Vec<_>) = ongoing
        .into_iter()
        .partition(|error| error.course.is_frequent);
    frequent.retain(|error| !is_callers_fault(cx, pod, error));
    let failing = if frequent.is_empty() {
        rare_errors(cx, pod, log, &rare)
    } else {
        frequent_errors(cx, pod, log, &frequent)
    };
    if !failing && frequent.is_empty() {
        let title = format!("The log of {}", log.key.container);
        match log.digest.length {
            0 => cx.unknown(format!("{title} was not checked"), "it is empty"),
            _ if of_objects.iter().any(|error| log.is_ongoing(cx, error)) => cx.unknown(
                format!("{title} repeats errors that were not checked"),
                "they are about other objects, which are checked instead",
            ),
            lines => cx.pass(
                format!("{title} shows no ongoing failure"),
                format!("{} read", counted(lines, "line")),
            ),
        }
        past_burst(cx, pod, log, stopped);
    }
    failing
}

/// Reports errors that end much of the work: by their cause, or else by quoting them.
fn frequent_errors(
    cx: &mut Context<'_>,
    pod: &Pod,
    log: &RunningLog<'_>,
    errors: &[&Repeated],
) -> bool {
    let Some(worst) = repeated_errors::most_telling(&log.digest, errors) else {
        return false;
    };
    cx.fail(
        format!("{} keeps logging an error", log.key.container),
        repeated_errors::describe(worst),
    );
    let before = cx.findings.mark();
    let others = errors.iter().filter(|error| !std::ptr::eq(**error, worst));
    let mut errors: Vec<&Repeated> = [&worst].into_iter().chain(others).copied().collect();
    let signals: Vec<Signal> = errors.iter().map(|error| signal(pod, log, error)).collect();
    // Platform operators and CSI drivers log errors all the time, so there it takes a clear cause.
    let is_platform =
        is_platform_namespace(pod.meta.namespace()) || csi_drivers::is_driver(&pod.spec);
    let mut is_explained = if is_platform {
        match_runbooks(cx, &signals);
        let is_unclear = |found: &Finding| {
            if found.confirmed {
                found.confidence < confidence::CONFIRMED
            } else {
                found.confidence <= confidence::SUPPORTED
            }
        };
        cx.findings.remark(before, is_unclear, Remark::Superseded);
        resolve::denial(cx, &signals);
        signals
            .iter()
            .any(|signal| call::follow_if_down(cx, pod, signal))
    } else {
        explain_all(cx, pod, &log.key.container, &signals)
    };
    for (error, signal) in errors.iter().zip(&signals) {
        is_explained |= add_line_before(cx, signal, error);
    }
    let is_explained = is_explained || cx.findings.has_since(before);
    errors.truncate(1 + MAX_OTHERS);
    is_explained || quote(cx, pod, log, causes::RECURRING_ERROR, !is_platform, &errors)
}

/// Follows errors among many successes. They are a fault only if the objects show one.
fn rare_errors(
    cx: &mut Context<'_>,
    pod: &Pod,
    log: &RunningLog<'_>,
    errors: &[&Repeated],
) -> bool {
    let failing = errors
        .iter()
        .any(|error| call::follow_if_down(cx, pod, &signal(pod, log, error)));
    if !failing && let Some(error) = worth_a_note(log, errors) {
        quote(cx, pod, log, causes::OCCASIONAL_ERROR, false, &[error]);
    }
    failing
}

/// Notes errors that were frequent and have stopped, unless the program was only waiting to start.
fn past_burst(cx: &mut Context<'_>, pod: &Pod, log: &RunningLog<'_>, mut errors: Vec<&Repeated>) {
    errors.retain(|error| error.course.is_frequent && error.course.onset != Onset::Waiting);
    if let Some(error) = worth_a_note(log, &errors) {
        quote(cx, pod, log, causes::PAST_ERROR_BURST, false, &[error]);
    }
}

fn worth_a_note<'r>(log: &RunningLog<'_>, errors: &[&'r Repeated]) -> Option<&'r Repeated> {
    let common = errors.iter().filter(|error| error.entry.count >= MIN_NOTED);
    repeated_errors::most_telling(&log.digest, &common.copied().collect::<Vec<_>>())
}

/// Reports errors that nothing explains, under the first one's message. Returns `fault`.
fn quote(
    cx: &mut Context<'_>,
    pod: &Pod,
    log: &RunningLog<'_>,
    cause: &str,
    fault: bool,
    errors: &[&Repeated],
) -> bool {
    let Some(first) = errors.first() else {
        return false;
    };
    let lines = errors
        .iter()
        .map(|error| signal(pod, log, error).evidence());
    let signal = signal(pod, log, first);
    let evidence: Vec<Evidence> = lines
        .chain(repeated_errors::line_before(&signal, first))
        .collect();
    let facts = repeated_errors::facts(first);
    let facts = facts.iter().map(|(name, value)| (*name, value.as_str()));
    let facts: Vec<_> = facts.chain([("container", &*log.key.container)]).collect();
    let finding = Finding::new(cause, &signal.object, confidence::WEAK)
        .evidence(evidence)
        .facts(&facts)
        .noted_unless(fault);
    cx.report(finding);
    fault
}

fn signal(pod: &Pod, log: &RunningLog<'_>, error: &Repeated) -> Signal {
    let topic = log_tail::log_topic(pod, &log.key.container);
    let signal = Signal::entry(topic, &log.key, &error.entry, None);
    containers::with_container_facts(signal, pod, log.status)
}

/// Adds the line before a new error to the causes that quote the error. Returns whether any does.
fn add_line_before(cx: &mut Context<'_>, signal: &Signal, error: &Repeated) -> bool {
    let quote = signal.evidence().quote;
    let line = if error.course.onset == Onset::New {
        repeated_errors::line_before(signal, error)
    } else {
        None
    };
    let quotes = |found: &Finding| found.evidence.iter().any(|item| item.quote == quote);
    let remark = Remark::Supported(line.into_iter().collect());
    cx.findings.remark(Mark::START, quotes, remark);
    cx.findings.iter().any(quotes)
}
