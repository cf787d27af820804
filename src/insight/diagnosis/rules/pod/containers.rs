//! Containers that crash, or run and are not ready: exit code, events and logs read together.

use std::sync::LazyLock;

use regex::Regex;

use crate::{
    domain::{ContainerState, ContainerStatus, LogKey, Pod, Quantity, Terminated, counted},
    insight::diagnosis::{
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::{log_tail, workloads::image_of},
        rules::pod::{fs_permissions, probes, service_dependency, upstream_error},
    },
};

const CONFIG: &str = "app-config-error";

/// Looks into one container that is in trouble.
pub(crate) fn examine(cx: &mut Context<'_>, pod: &Pod, status: &ContainerStatus) {
    let object = pod.reference();
    let end = log_tail::ended(status);
    let exit = end.map(|end| end.exit_code);
    if let ContainerState::Waiting { reason, message } = &status.state {
        let text = if message.is_empty() { reason } else { message };
        let path = format!(
            "status.containerStatuses[{}].state.waiting.message",
            status.name
        );
        cx.match_runbooks(&named(
            Signal::field(&object, format!("waiting:{reason}"), &path, &**text),
            pod,
            status,
        ));
    }
    if let Some(end) = end {
        how_it_ended(cx, pod, status, end);
    }
    cx.read_events("Pod", &pod.meta, |event| {
        (event.warning && !matches!(&*event.reason, "FailedScheduling" | "FailedMount"))
            && (event.field.is_empty() || event.field.contains(&format!("{{{}}}", status.name)))
    });
    let before = cx.findings.len();
    logs(cx, pod, status, exit);
    let log_told = cx.findings.len() > before;
    log_tail::dying_words(cx, pod, status, before);
    configuration_gives_way(cx, before);
    fs_permissions::examine(cx, pod, status);
    upstream_error::full_disk(cx, pod);
    upstream_error::login(cx, pod);
    full_claim(cx, pod);
    probes::kill(cx, pod, status, end, log_told);
    if !cx.blames("liveness-probe-kill") && !cx.blames("startup-probe-kill") {
        clean_exit(cx, pod, status, end);
    }
    if !cx.knows(0.3) {
        log_tail::last_words(cx, pod, status, exit);
    }
}

fn named(signal: Signal, pod: &Pod, status: &ContainerStatus) -> Signal {
    let limit = pod
        .spec
        .container(&status.name)
        .and_then(|container| container.limits.get("memory"))
        .map(Quantity::in_manifest);
    let signal = match limit {
        Some(limit) => signal.with("limit", limit),
        None => signal,
    };
    let signal = match status.restarts {
        0 | 1 => signal,
        many => signal.with("restarts", many.to_string()),
    };
    signal
        .with("container", &*status.name)
        .with("image", image_of(&pod.spec, &status.name))
        .with("node", pod.node.as_deref().unwrap_or_default())
}

/// A full volume is fixed at its claim, where it is plain which one it is.
fn full_claim(cx: &mut Context<'_>, pod: &Pod) {
    let object = pod.reference();
    let mut claims = pod.spec.claims();
    let (Some(name), None) = (claims.next(), claims.next()) else {
        return;
    };
    let claim = crate::domain::ObjectRef::new("PersistentVolumeClaim", pod.meta.namespace(), name);
    for found in &mut cx.findings {
        if &*found.cause == "disk-full" && found.object == object {
            found.object = claim.clone();
        }
    }
}

fn how_it_ended(cx: &mut Context<'_>, pod: &Pod, status: &ContainerStatus, end: &Terminated) {
    let object = pod.reference();
    let place = if matches!(status.state, ContainerState::Terminated(_)) {
        "state"
    } else {
        "lastState"
    };
    let path = format!(
        "status.containerStatuses[{}].{place}.terminated",
        status.name
    );
    let importer = log_tail::log_topic(pod, &status.name) == "log:importer";
    let word = if importer { "importer-ended" } else { "ended" };
    let topic = format!("{word}:{}", end.reason);
    let text = if end.message.is_empty() {
        format!("{} (exit code {})", end.reason, end.exit_code)
    } else {
        end.message.to_string()
    };
    cx.match_runbooks(&named(
        Signal::field(&object, topic, &path, text).with_exit(end.exit_code),
        pod,
        status,
    ));
    cx.check(
        format!("container {} ends well", status.name),
        end.exit_code == 0,
        format!(
            "{} with exit code {}, {}",
            end.reason,
            end.exit_code,
            counted(status.restarts, "restart")
        ),
    );
}

/// Reads the logs of a container, the previous one first.
pub(crate) fn logs(cx: &mut Context<'_>, pod: &Pod, status: &ContainerStatus, exit: Option<i32>) {
    let object = pod.reference();
    let book = cx.case.logs;
    let mut had = false;
    for previous in [true, false] {
        let key = LogKey::of(&pod.meta.key, &status.name, previous);
        match book.at(&key) {
            Some(Ok(text)) => {
                had = true;
                read_log(cx, pod, status, &object, &key, text, exit);
            }
            Some(Err(why)) if !previous => {
                cx.unknown(format!("log of {}", status.name), why.to_owned());
            }
            Some(Err(_)) => {}
            None if has_log(status, previous) => cx.wanted.push(key),
            None => {}
        }
    }
    let present = LogKey::of(&pod.meta.key, &status.name, false);
    if !had && book.at(&present).is_none() {
        cx.unknown(format!("log of {}", status.name), "it is not at hand");
    }
}

/// Whether the kubelet can have a log: of a container that never started there is none.
const fn has_log(status: &ContainerStatus, previous: bool) -> bool {
    let ended = status.last.is_some();
    match &status.state {
        ContainerState::Waiting { .. } => ended,
        _ => !previous || (status.restarts > 0 && ended),
    }
}

fn read_log(
    cx: &mut Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    object: &crate::domain::ObjectRef,
    key: &LogKey,
    text: &str,
    exit: Option<i32>,
) {
    let topic = log_tail::log_topic(pod, &status.name);
    let before = cx.findings.len();
    let lines: Vec<&str> = log_tail::tail(text).collect();
    for (at, line) in lines.iter().copied().enumerate() {
        let signal = Signal::line(object, topic, key, line, exit).followed_by(&lines[at + 1..]);
        let mut signal = named(signal, pod, status);
        // the last thing that a program said before its end counts in full, whatever it calls it
        let last = at + 1 == lines.len() && exit.is_some_and(|code| code != 0);
        signal.weight = if last { 1.0 } else { weight(line) };
        cx.match_runbooks(&signal);
        service_dependency::examine(cx, pod, &signal);
    }
    if cx.findings.len() == before {
        for (head, rest) in lines.iter().zip(lines.iter().skip(1)) {
            if rest.starts_with([' ', '\t']) {
                let both = format!("{head}\n{rest}");
                cx.match_runbooks(&named(
                    Signal::line(object, topic, key, &both, exit),
                    pod,
                    status,
                ));
            }
        }
    }
}

/// What a program itself calls a warning or less, it has lived through.
fn weight(line: &str) -> f64 {
    static MILD: LazyLock<Option<Regex>> = LazyLock::new(|| {
        Regex::new(r#"^.{0,60}?(\b(WARN|WARNING|INFO|DEBUG|NOTICE|TRACE)\b|\[(?i:warn|warning|info|debug|notice)\])|\blevel"?\s?[=:]\s?"?(warn|info|debug|trace)|^[WI]\d{4} "#).ok()
    });
    static GRAVE: LazyLock<Option<Regex>> = LazyLock::new(|| {
        Regex::new(r"\b(ERROR|FATAL|CRITICAL|PANIC|EMERG|Error|Fatal|Exception)\b|panic:").ok()
    });
    let holds =
        |one: &LazyLock<Option<Regex>>| one.as_ref().is_some_and(|regex| regex.is_match(line));
    if holds(&MILD) && !holds(&GRAVE) {
        0.7
    } else {
        1.0
    }
}

/// A process that ends with 0 where one is expected to stay.
fn clean_exit(cx: &mut Context<'_>, pod: &Pod, status: &ContainerStatus, end: Option<&Terminated>) {
    let Some(end) = end.filter(|end| end.exit_code == 0) else {
        return;
    };
    let init = pod.init_statuses.iter().any(|one| one.name == status.name);
    if init || &*pod.spec.restart_policy != "Always" || status.restarts == 0 {
        return;
    }
    let object = pod.reference();
    let path = format!(
        "status.containerStatuses[{}].lastState.terminated.reason",
        status.name
    );
    let mut evidence = vec![field(&object, &path, &*end.reason)];
    evidence.extend(
        log_tail::last_lines(cx, pod, status)
            .iter()
            .map(Signal::evidence),
    );
    // told to stop by a probe, a program ends with 0 too: only events tell the two apart
    let probed = pod
        .spec
        .container(&status.name)
        .is_some_and(|one| one.liveness.is_some() || one.startup.is_some());
    let blind = probed && cx.events("Pod", pod).is_empty();
    // and some say what they met, and end with 0 all the same
    let doubtful = blind || cx.knows(0.8);
    cx.report(
        "process-exits-cleanly",
        &object,
        if doubtful { 0.7 } else { 0.85 },
        evidence,
        &[("container", &status.name)],
    );
}

/// Programs read their configuration before anything else, and wrap what they meet then in words about
/// it: what was met is the cause.
fn configuration_gives_way(cx: &mut Context<'_>, before: usize) {
    let of_log = &mut cx.findings[before..];
    let surest = of_log
        .iter()
        .filter(|found| !found.symptom && &*found.cause != CONFIG)
        .map(|found| found.confidence)
        .fold(0.0, f64::max);
    if surest < 0.8 {
        return;
    }
    for found in of_log.iter_mut().filter(|found| &*found.cause == CONFIG) {
        found.confidence = found.confidence.min(surest - 0.1);
    }
}
