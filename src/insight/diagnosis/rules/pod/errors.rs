//! The errors of a failing container: those in its status, and those that are worth resolving.

use crate::{
    domain::{ContainerState, ContainerStatus, Pod, ProbeAction},
    insight::diagnosis::{
        engine::{context::Context, signal::Signal},
        logs::{digest::Entry, line::Role},
        lookup::{log_tail, probe_failures},
        rules::pod::{container_logs::MAX_LINES_BEFORE_FATAL, containers::with_container_facts},
    },
};

const MAX_ERRORS: usize = 5;

/// Returns the message of the runtime, the errors of the log and the output of exec probes, most
/// telling first.
pub(crate) fn of(cx: &Context<'_>, pod: &Pod, status: &ContainerStatus) -> Vec<Signal> {
    let end = status.last_termination();
    if end.is_some_and(|end| end.reason == "OOMKilled") {
        return Vec::new();
    }
    let ended = match end.map(|end| end.message.trim().lines().count()) {
        None | Some(0) => None,
        Some(1) => ended(pod, status),
        // With FallbackToLogsOnError it is the end of the log, most of which is no error.
        Some(_) => log_tail::termination_error(cx, pod, status).map(|(signal, _)| signal),
    };
    let mut all = Vec::from_iter(waiting(pod, status).filter(is_runtime_error).or(ended));
    let probes = ["liveness", "startup", "readiness"].into_iter();
    let probes: Vec<_> = probes
        .filter_map(|name| probe_failures::failing(cx, pod, status, name))
        .collect();
    let was_stopped = probes.iter().any(|failure| failure.killed.is_some());
    let exit = if was_stopped {
        None
    } else {
        end.map(|end| end.exit_code)
    };
    if let Some((key, digest)) = log_tail::failure_log(cx, pod, status) {
        let has_error = digest.errors().any(|entry| entry.role >= Role::Error);
        let is_telling = |entry: &&Entry| match exit {
            Some(_) => {
                entry.distance <= MAX_LINES_BEFORE_FATAL
                    && (entry.role != Role::Warning || !has_error)
            }
            None => entry.count > 1 || entry.matches,
        };
        let fatal = exit.and(digest.fatal.as_ref()).into_iter();
        let others = digest.entries.iter().rev().filter(is_telling);
        let others = others.filter(|entry| {
            let is_last_words = exit.is_some_and(|code| code != 0) && entry.distance < 4;
            let bears_on_end = match exit.and(digest.fatal.as_ref()) {
                Some(fatal) => fatal.text != entry.text && entry.leads_to(fatal),
                None => !entry.is_outlived,
            };
            (entry.is_error || is_last_words) && bears_on_end
        });
        let entries = fatal
            .chain(others)
            .filter(|entry| log_tail::is_own(pod, entry))
            .take(MAX_ERRORS);
        all.extend(entries.map(|entry| Signal::entry("log:app", &key, entry, exit)));
    }
    let commands = probes.iter().filter(|failure| {
        failure
            .probe
            .is_some_and(|probe| matches!(probe.action, ProbeAction::Exec(_)))
    });
    all.extend(commands.filter_map(|failure| failure.unhealthy.map(Signal::event)));
    all
}

/// Returns the reason why a container is waiting.
pub(crate) fn waiting(pod: &Pod, status: &ContainerStatus) -> Option<Signal> {
    let ContainerState::Waiting { reason, message } = &status.state else {
        return None;
    };
    let name = &status.name;
    let topic = format!("waiting:{reason}");
    let path = format!("status.containerStatuses[{name}].state.waiting.message");
    let signal = Signal::field(&pod.reference(), topic, &path, or_reason(message, reason));
    Some(with_container_facts(signal, pod, status))
}

/// Whether the runtime could not create a container.
pub(crate) fn is_runtime_error(signal: &Signal) -> bool {
    signal.topic == "waiting:CreateContainerError"
}

/// Returns the way in which a container last ended.
pub(crate) fn ended(pod: &Pod, status: &ContainerStatus) -> Option<Signal> {
    let end = status.last_termination()?;
    let topic = match log_tail::log_topic(pod, &status.name) {
        "log:importer" => format!("importer-ended:{}", end.reason),
        _ => format!("ended:{}", end.reason),
    };
    let reason = format!("{} (exit code {})", end.reason, end.exit_code);
    let path = log_tail::termination_path(status);
    let text = or_reason(&end.message, &reason);
    let signal = Signal::field(&pod.reference(), topic, &path, text).with_exit(end.exit_code);
    Some(with_container_facts(signal, pod, status))
}

pub(crate) const fn or_reason<'t>(message: &'t str, reason: &'t str) -> &'t str {
    if message.is_empty() { reason } else { message }
}
