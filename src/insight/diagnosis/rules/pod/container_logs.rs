//! Matches the logs of a failing container against the runbooks, with a fallback if none matches.

use crate::{
    domain::{ContainerState, ContainerStatus, LogKey, Pod},
    insight::diagnosis::{
        causes, confidence,
        engine::{
            context::Context,
            findings::{Finding, Remark},
            signal::{Signal, field},
        },
        logs::{
            digest::{Digest, Entry},
            line::Role,
        },
        lookup::log_tail,
        rules::pod::containers,
    },
};

/// The program is assumed to have survived an error that is more than this many lines before the
/// fatal one.
pub(super) const MAX_LINES_BEFORE_FATAL: usize = 12;
/// An error that a log has this often is more than a slow start.
const MIN_REPEATS: usize = 3;

/// The weight of an outlived error of a program that did not end by itself. It may have kept a part
/// of the program from starting.
const OUTLIVED: f64 = 0.45;
/// The exit codes of SIGKILL and SIGTERM.
const STOPPED: [i32; 2] = [137, 143];

/// Reads the logs of a container, and requests those that are not fetched yet. Returns whether they
/// point to a cause.
pub(crate) fn read(
    cx: &mut Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    exit: Option<i32>,
) -> bool {
    let before = cx.findings.mark();
    let keys = [true, false].map(|previous| LogKey::of(&pod.meta.key, &status.name, previous));
    let logs = cx.input.logs;
    let unfetched = keys
        .iter()
        .filter(|key| logs.at(key).is_none() && has_log(status, key.previous));
    // Request one log at a time: the other is needed only if the first has no error.
    if log_tail::failure_log(cx, pod, status).is_none_or(|(_, digest)| digest.fatal.is_none()) {
        let just_ended = matches!(status.state, ContainerState::Terminated(_));
        cx.wanted.extend(
            unfetched
                .min_by_key(|key| key.previous == just_ended)
                .cloned(),
        );
    }
    let digests: Vec<_> = log_tail::digests(cx, pod, &status.name).collect();
    if digests.is_empty() {
        cx.unknown(
            format!("The log of {} was not checked", status.name),
            no_quote_reason(cx, pod, status),
        );
        if let Some((signal, _)) = log_tail::termination_error(cx, pod, status) {
            let signal = containers::with_container_facts(signal, pod, status);
            cx.match_runbooks(&signal);
        }
    }
    let topic = log_tail::log_topic(pod, &status.name);
    for (key, digest) in digests {
        let crashed = exit.is_some_and(|code| code != 0);
        let fatal = if crashed { digest.fatal.as_ref() } else { None };
        let has_ended = exit.is_some_and(|code| !STOPPED.contains(&code));
        let is_other = |entry: &&Entry| fatal.is_none_or(|fatal| fatal.text != entry.text);
        let entries = fatal
            .into_iter()
            .chain(digest.entries.iter().filter(is_other));
        for entry in entries.filter(|entry| entry.matches && log_tail::is_own(pod, entry)) {
            if entry.is_outlived && has_ended {
                continue;
            }
            let signal = Signal::entry(topic, &key, entry, exit);
            let mut signal = containers::with_container_facts(signal, pod, status);
            signal.weight *= weight(entry, fatal);
            let mark = cx.findings.mark();
            cx.match_runbooks(&signal);
            if fatal.is_some_and(|fatal| !entry.leads_to(fatal)) {
                let limit = Remark::AtMost(confidence::POSSIBLE);
                cx.findings.remark(mark, |_| true, limit);
            }
        }
    }
    // The last error speaks for the most likely cause, also if that is in an earlier line.
    let object = pod.reference();
    let own = cx
        .findings
        .since(before)
        .filter(|found| found.object == object);
    let likeliest = own.max_by(|a, b| a.confidence.total_cmp(&b.confidence));
    if let Some(cause) = likeliest.map(|found| found.cause.clone())
        && let Some(last) = log_tail::last_errors(cx, pod, status).first()
    {
        cx.support(&cause, &[last.evidence()]);
    }
    let mut found = cx.findings.since(before);
    found.any(|found| found.confidence >= confidence::SUPPORTED)
}

/// Returns the error with which a container ended by itself. Some programs log one and exit with 0.
pub(crate) fn fatal_error(cx: &Context<'_>, pod: &Pod, status: &ContainerStatus) -> Option<Signal> {
    let end = status.last_termination()?;
    if STOPPED.contains(&end.exit_code) || end.reason == "OOMKilled" {
        return None;
    }
    let Some((key, digest)) = log_tail::failure_log(cx, pod, status) else {
        return log_tail::termination_error(cx, pod, status).map(|(signal, _)| signal);
    };
    let fatal = digest.fatal.as_ref()?;
    let is_running = !key.previous && matches!(status.state, ContainerState::Running(_));
    let is_failure = end.exit_code != 0 || fatal.role >= Role::Error;
    (is_failure && !is_running && log_tail::is_own(pod, fatal))
        .then(|| Signal::entry("log:app", &key, fatal, None))
}

/// Returns the weight of a line: full for the fatal error, less for errors that the program
/// survived.
fn weight(entry: &Entry, fatal: Option<&Entry>) -> f64 {
    match fatal {
        Some(fatal) if fatal.text == entry.text => 1.0,
        _ if entry.is_outlived => OUTLIVED,
        Some(fatal)
            if entry.role == Role::Warning
                && fatal.role >= Role::Error
                && entry.distance > fatal.distance + 3 =>
        {
            0.3
        }
        _ if entry.role == Role::Warning => 0.7,
        Some(fatal) if entry.distance > fatal.distance + MAX_LINES_BEFORE_FATAL => 0.6,
        Some(_) => 0.98,
        None => 1.0,
    }
}

/// Whether the kubelet can have a log: a container that never started has none.
const fn has_log(status: &ContainerStatus, previous: bool) -> bool {
    let ended = status.last.is_some();
    match &status.state {
        ContainerState::Waiting { .. } => ended,
        _ => !previous || (status.restarts > 0 && ended),
    }
}

/// Explains why no line of a container's log can be quoted.
fn no_quote_reason(cx: &Context<'_>, pod: &Pod, status: &ContainerStatus) -> String {
    let log = |previous| {
        cx.input
            .logs
            .at(&LogKey::of(&pod.meta.key, &status.name, previous))
    };
    let fetched = [false, true].into_iter().filter_map(log);
    match fetched.min_by_key(Result::is_err) {
        Some(Ok(text)) if text.trim().is_empty() => "its log is empty".into(),
        Some(Ok(_)) => "its log shows no error".into(),
        Some(Err(err)) => format!("its log could not be read: {err}"),
        None if cx.is_dump() => "its log is not in the dump".into(),
        None => "its log has not been fetched".into(),
    }
}

/// Returns the error that a log repeats most, except for lines that only record a probe's requests.
fn most_frequent(digest: &Digest) -> Option<&Entry> {
    let repeated = digest.errors().filter(|entry| {
        entry.count >= MIN_REPEATS
            && !entry.is_outlived
            && entry.role >= Role::Error
            && !entry.text.contains(" HTTP/1.1\" 5")
    });
    repeated.max_by_key(|entry| (entry.count, !entry.is_wrapper))
}

/// Reports the error that a container keeps logging while it is not ready, which says more than its
/// `probe`. Returns whether there is one.
pub(crate) fn repeated_error(
    cx: &mut Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    probe: &str,
) -> bool {
    let mut digests = log_tail::digests(cx, pod, &status.name);
    let found = digests.find_map(|(key, digest)| Some((key, most_frequent(&digest)?.clone())));
    let Some((key, entry)) = found else {
        return false;
    };
    let facts = [
        ("container", &*status.name),
        ("probe_name", probe),
        ("error", &*entry.message()),
        ("count", &*entry.count.to_string()),
    ];
    let evidence = vec![Signal::entry("log:app", &key, &entry, None).evidence()];
    let cause = causes::ERROR_BEHIND_PROBE;
    let object = pod.reference();
    let finding = Finding::new(cause, &object, confidence::POSSIBLE)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
    true
}

/// Quotes a container's fatal or most frequent error, for when no rule explains the failure.
pub(crate) fn unexplained(
    cx: &mut Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    exit: Option<i32>,
) {
    let Some(code) = exit.filter(|code| *code != 0 || fatal_error(cx, pod, status).is_some())
    else {
        repeated_error(cx, pod, status, "");
        return;
    };
    let line = log_tail::failure_log(cx, pod, status).and_then(|(key, digest)| {
        let last = digest.entries.last().filter(|entry| entry.distance == 0);
        let entry = digest.fatal.as_ref().or(most_frequent(&digest)).or(last)?;
        Some((Signal::entry("log:app", &key, entry, None), entry.message()))
    });
    let (line, error) = line
        .or_else(|| log_tail::termination_error(cx, pod, status))
        .unzip();
    let log = line.as_ref().and_then(|line| line.log.as_ref());
    let is_previous = log.map_or(status.restarts > 0, |key| key.previous);
    let is_init = pod
        .init_statuses
        .iter()
        .any(|init| init.name == status.name);
    let (cause, confidence) = match (is_init, &line) {
        (true, _) => (causes::INIT_CONTAINER_FAILING, confidence::LIKELY),
        (false, Some(_)) => (causes::APP_ERROR_UNKNOWN, confidence::WEAK),
        (false, None) => (causes::APP_ERROR_UNKNOWN, confidence::GUESS),
    };
    let path = format!("{}.exitCode", log_tail::termination_path(status));
    let mut evidence = Vec::from_iter(line.as_ref().map(Signal::evidence));
    evidence.push(field(&pod.reference(), &path, format!("exit code {code}")));
    let restarts = (status.restarts > 1).then(|| status.restarts.to_string());
    let facts = [
        ("container", &*status.name),
        ("exit", &*code.to_string()),
        ("restarts", restarts.as_deref().unwrap_or_default()),
        ("error", error.as_deref().unwrap_or_default()),
        ("known", &*no_quote_reason(cx, pod, status)),
        ("previous", if is_previous { " --previous" } else { "" }),
    ];
    let finding = Finding::new(cause, &pod.reference(), confidence)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
}
