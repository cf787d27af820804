//! Rules for probes that restart a container or keep it from becoming ready.

use crate::{
    domain::{ContainerState, ContainerStatus, HealthProbe, Pod, ProbeAction, masked},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Remark},
            signal::{Signal, field},
        },
        lookup::probe_failures::{FailingProbe, failing, misconfiguration},
        rules::{
            pod::{container_logs, throttling},
            resolve,
        },
        spec::ports,
    },
};

/// Examines the probes of a container that failed or is not ready. `log_explains` is true if a
/// cause was found in its log.
pub(crate) fn examine(
    cx: &mut Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    log_explains: bool,
) {
    let end = status.last_termination();
    if end.is_some_and(|end| end.reason == "OOMKilled") {
        return;
    }
    for name in ["liveness", "startup", "readiness"] {
        if let Some(failure) = failing(cx, pod, status, name)
            && !is_on_loopback(cx, pod, status, &failure)
        {
            report(cx, pod, status, &failure, log_explains);
        }
    }
}

fn report(
    cx: &mut Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    failure: &FailingProbe<'_>,
    log_explains: bool,
) {
    let name = failure.name;
    let end = status.last_termination();
    let is_readiness = name == "readiness";
    let mistake = misconfiguration(cx, pod, status, failure);
    let is_definite = mistake
        .iter()
        .any(|found| found.confidence >= confidence::CONFIRMED);
    let has_effect = if is_readiness {
        matches!(status.state, ContainerState::Running(_))
            && (end.is_none() || !cx.has_root_cause(confidence::POSSIBLE))
    } else {
        end.is_some()
    };
    if is_readiness && status.ready || !is_definite && !has_effect {
        return;
    }
    // A program that is asked to stop is terminated by the signal, or exits with 0 if it handles it.
    let by_signal = end.is_some_and(|end| matches!(end.exit_code, 0 | 137 | 143));
    // A container that crashes on its own also fails its probes in the process.
    let by_events = match (failure.killed.is_some(), by_signal, log_explains) {
        _ if is_readiness => confidence::WEAK,
        (true, true, _) | (true, false, false) | (false, true, false) => confidence::STRONG,
        (true, false, true) => confidence::LIKELY,
        _ => confidence::WEAK,
    };
    let is_plausible = !log_explains && (is_readiness || by_events >= confidence::LIKELY);
    let mistake = if is_definite || is_plausible {
        mistake
    } else {
        None
    };
    let (kind, actual) = mistake
        .as_ref()
        .map_or(("", ""), |found| (found.kind, &found.actual));
    let id = match kind {
        "" if is_readiness => causes::READINESS_PROBE_FAILING.into(),
        "" => format!("{name}-probe-kill"),
        _ => format!("{name}-probe-{kind}"),
    };
    let level = mistake
        .as_ref()
        .map_or(by_events, |found| found.confidence.max(by_events));
    let object = pod.reference();
    let description = failure.probe.map(describe_probe).unwrap_or_default();
    let path = format!("spec.containers[{}].{name}Probe", status.name);
    let declared = failure.probe.map(|_| field(&object, &path, &description));
    let events = failure.unhealthy.iter().chain(&failure.killed);
    let mut evidence: Vec<Evidence> = events
        .map(|event| Signal::event(event).evidence())
        .collect();
    let observed = mistake.iter().flat_map(|found| &found.evidence);
    let definite = if is_definite { declared.clone() } else { None };
    let values = observed
        .clone()
        .next()
        .or(evidence.first())
        .zip(definite)
        .and_then(|(observed, declared)| Comparison::between(observed.clone(), declared));
    evidence.extend(declared.into_iter().chain(observed.cloned()));
    let message = failure.unhealthy.map_or("", |event| &event.message);
    cx.fail(
        format!("The {name} probe of {} fails", status.name),
        message,
    );
    let port = failure.probe.and_then(ports::probe_port);
    let mut facts = vec![
        ("container", &*status.name),
        ("probe", &*description),
        ("port", port.as_deref().unwrap_or_default()),
        ("actual", actual),
        ("url_path", failure.probe.map_or("", url_path)),
    ];
    facts.extend((actual == "400").then_some(("bad_request", "400")));
    let is_symptom =
        !is_definite && (log_explains || container_logs::repeated_error(cx, pod, status, name));
    let before = cx.findings.mark();
    let finding = Finding::new(&id, &object, level)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    if is_symptom {
        cx.findings.remark(before, |_| true, Remark::Symptom);
    }
    // Slowness explains neither a wrong probe nor a container that ends with its own error.
    let was_stopped = by_signal && (failure.killed.is_some() || !is_readiness);
    if matches!(kind, "" | "timeout" | "timing") && !log_explains && (end.is_none() || was_stopped)
    {
        let is_starting = name == "startup" || kind == "timing" || end.is_none();
        let runbook = cx.input.runbooks.get(&id);
        let cause = runbook.map_or(&*id, |runbook| &*runbook.cause);
        throttling::behind_probe(cx, pod, status, failure, is_starting, cause);
    }
}

/// Reports a container whose probe is refused because it listens on loopback alone.
fn is_on_loopback(
    cx: &mut Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    failure: &FailingProbe<'_>,
) -> bool {
    let refused = failure
        .unhealthy
        .filter(|event| event.message.contains("connection refused"));
    let container = pod.spec.container(&status.name);
    let Some(((event, container), probe)) = refused.zip(container).zip(failure.probe) else {
        return false;
    };
    let is_local = ports::probe_port_number(container, probe)
        .is_some_and(|port| resolve::listener::loopback_only(cx, pod, container, port, true));
    cx.support(
        causes::LISTENS_ON_LOOPBACK,
        &[Signal::event(event).evidence()],
    );
    is_local
}

fn url_path(probe: &HealthProbe) -> &str {
    match &probe.action {
        ProbeAction::Http(path, ..) => crate::domain::without_query(path),
        _ => "",
    }
}

fn describe_probe(probe: &HealthProbe) -> String {
    let action = match &probe.action {
        ProbeAction::Http(path, port, _) => format!("GET :{port}{path}"),
        ProbeAction::Tcp(port) => format!("tcp :{port}"),
        ProbeAction::Exec(command) => masked(&command.join(" ")),
        ProbeAction::Grpc(port) => format!("grpc :{port}"),
        ProbeAction::Unknown => "probe".into(),
    };
    format!(
        "{action}, delay {} s, period {} s, timeout {} s, {} failures",
        probe.delay, probe.period, probe.timeout, probe.failures
    )
}
