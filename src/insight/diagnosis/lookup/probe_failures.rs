//! Finds the failing probes of a container, and the misconfiguration that explains a failure.

use crate::{
    domain::{CompactSort, Container, ContainerStatus, Event, HealthProbe, Pod, ProbeAction},
    insight::diagnosis::{
        Evidence, confidence,
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::{listeners, log_tail},
        spec::ports,
    },
};

/// Phrases in the message of a probe whose connection was not accepted.
const NOT_LISTENING: [&str; 4] = [
    "connection refused",
    "failed to connect service",
    "i/o timeout",
    "no route to host",
];

/// Phrases in the message of a probe that reached a server with a different protocol.
const WRONG_PROTOCOL: [&str; 9] = [
    "malformed HTTP",
    "HTTP response to HTTPS client",
    "does not look like a TLS handshake",
    "server preface",
    "does not implement the grpc health protocol",
    "unknown service grpc.health",
    "HTTP request to an HTTPS server",
    "frame too large",
    "statuscode: 415",
];

/// The port to which Istio redirects the probes of an application.
const ISTIO_PROBES: i32 = 15020;

/// A probe of a container and the events of its failures.
pub(crate) struct FailingProbe<'a> {
    /// `liveness`, `readiness` or `startup`.
    pub name: &'static str,
    container: &'a Container,
    pub probe: Option<&'a HealthProbe>,
    pub unhealthy: Option<&'a Event>,
    pub killed: Option<&'a Event>,
    /// Total number of failures, over all events.
    count: i32,
}

/// A probe misconfiguration, with its evidence and facts. `kind` is the suffix of the runbook id.
pub(crate) struct ProbeMisconfiguration {
    pub kind: &'static str,
    pub confidence: f64,
    pub evidence: Vec<Evidence>,
    pub actual: String,
}

pub(crate) fn failing<'a>(
    cx: &Context<'a>,
    pod: &'a Pod,
    status: &ContainerStatus,
    name: &'static str,
) -> Option<FailingProbe<'a>> {
    let container = pod.spec.container(&status.name)?;
    let events = cx.inventory().events_about("Pod", &pod.meta);
    let is_own = |event: &Event| {
        event.field.is_empty() || event.field.contains(&format!("{{{}}}", status.name))
    };
    let of_probe = |event: &Event| {
        event
            .message
            .get(..name.len())
            .is_some_and(|start| start.eq_ignore_ascii_case(name))
    };
    let failures: Vec<&Event> = events
        .iter()
        .map(|event| &***event)
        .filter(|event| event.reason == "Unhealthy" && of_probe(event) && is_own(event))
        .collect();
    let killed = events.iter().map(|event| &***event).rfind(|event| {
        event.reason == "Killing"
            && event.message.contains(&format!("failed {name} probe"))
            && event.message.contains(&format!(" {} ", status.name))
    });
    // Probes also fail while a container starts or stops. The most frequent message shows the real
    // problem.
    let unhealthy = failures
        .iter()
        .copied()
        .max_by_key(|event| (has_any(event, &WRONG_PROTOCOL), event.count));
    let probe = ports::probes(container)
        .find(|(own, _)| *own == name)
        .map(|(_, probe)| probe);
    // An event without a field path may be about the probe of another container.
    let is_others = probe.is_none() && pod.spec.containers.len() > 1;
    (unhealthy.or(killed).is_some() && !is_others).then(|| FailingProbe {
        name,
        container,
        probe,
        unhealthy,
        killed,
        count: failures.iter().map(|event| event.count.max(1)).sum(),
    })
}

fn has_any(event: &Event, phrases: &[&str]) -> bool {
    phrases.iter().any(|word| event.message.contains(word))
}

/// Whether a probe failed recently in a way that waiting will not fix, or has just caused its
/// container to be killed.
pub(crate) fn fail_permanently(cx: &Context<'_>, pod: &Pod, status: &ContainerStatus) -> bool {
    let names = ["liveness", "startup", "readiness"].into_iter();
    let relevant = names.filter(|name| *name == "liveness" || !status.ready);
    let mut failures = relevant.filter_map(|name| failing(cx, pod, status, name));
    failures.any(|failure| {
        let mut times = failure
            .unhealthy
            .iter()
            .chain(&failure.killed)
            .filter_map(|event| event.last);
        let is_over_limit = |probe: &HealthProbe| failure.count >= probe.failures.max(2);
        let kills = failure.name != "readiness"
            && status.restarts > 0
            && (failure.killed.is_some() || failure.probe.is_some_and(is_over_limit));
        let is_wrong = || {
            let mistake = misconfiguration(cx, pod, status, &failure);
            mistake.is_some_and(|found| found.confidence >= confidence::CONFIRMED)
        };
        times.any(|at| cx.is_newer_than(at, 120)) && (kills || failure.count >= 2 && is_wrong())
    })
}

pub(crate) fn misconfiguration(
    cx: &Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    failure: &FailingProbe<'_>,
) -> Option<ProbeMisconfiguration> {
    let (probe, event) = failure.probe.zip(failure.unhealthy)?;
    let plain = |kind, confidence, actual: &str| {
        Some(ProbeMisconfiguration {
            kind,
            confidence,
            evidence: Vec::new(),
            actual: actual.into(),
        })
    };
    let port = ports::probe_port_number(failure.container, probe);
    if has_any(event, &WRONG_PROTOCOL) {
        return plain("protocol", confidence::CERTAIN, "");
    }
    let mut codes = ["404", "400", "401", "403", "405"].into_iter();
    if let Some(code) = codes.find(|code| event.message.contains(&format!("statuscode: {code}"))) {
        return if code == "404" && failure.count >= probe.failures {
            plain("path", confidence::CONFIRMED, code)
        } else {
            plain("path", confidence::STRONG, code)
        };
    }
    let unreachable = has_any(event, &NOT_LISTENING) || event.message.contains("strconv.Atoi");
    if unreachable
        && port != Some(ISTIO_PROBES)
        && ports::probe_port(probe).is_some()
        && (port.is_some() || event.message.contains("strconv.Atoi"))
        && let Some(found) = wrong_port(cx, pod, status, failure, port)
    {
        return Some(found);
    }
    // The same port responds to another kind of probe, so the server is up and this probe uses the
    // wrong protocol.
    let hangs_up = event.message.ends_with("EOF") || event.message.contains("connection reset");
    let differs = |other: &HealthProbe| {
        ports::probe_port_number(failure.container, other) == port
            && match (&probe.action, &other.action) {
                (ProbeAction::Http(..), ProbeAction::Grpc(_))
                | (ProbeAction::Grpc(_), ProbeAction::Http(..)) => true,
                (ProbeAction::Http(..), ProbeAction::Tcp(_)) => hangs_up,
                _ => false,
            }
    };
    if passing_probes(cx, pod, status, failure).any(differs)
        && failure.count >= probe.failures.max(3)
    {
        return plain("protocol", confidence::CONFIRMED, "");
    }
    if failure.name != "readiness"
        && unreachable
        && let Some(line) = listened_in_time(cx, pod, status, probe, port)
    {
        return Some(ProbeMisconfiguration {
            kind: "unreachable",
            confidence: confidence::LIKELY,
            evidence: vec![line],
            actual: String::new(),
        });
    }
    if failure.name == "liveness" && unreachable {
        // It killed the container as early as it could, with no startup probe to delay it.
        if failure.container.startup.is_some() {
            return None;
        }
        let end = status.last_termination()?;
        let lived = end.finished?.duration_since(end.started?).as_secs();
        let allowed = probe.allowance();
        // The kubelet waits up to 30 s after it sends the signal.
        let is_early = lived <= allowed + i64::from(probe.period) + 30;
        return if is_early {
            plain("timing", confidence::STRONG, &allowed.to_string())
        } else {
            None
        };
    }
    let times_out =
        failure.name != "startup" && has_any(event, &["Client.Timeout", "timed out after"]);
    if times_out && probe.timeout <= 1 {
        plain("timeout", confidence::LIKELY, "")
    } else {
        None
    }
}

/// Returns the line in which a container said that it listens on a port, before the probe gave up.
fn listened_in_time(
    cx: &Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    probe: &HealthProbe,
    port: Option<i32>,
) -> Option<Evidence> {
    let end = status.last_termination()?;
    log_tail::digests(cx, pod, &status.name).find_map(|(key, digest)| {
        let (_, line) = digest
            .listening
            .iter()
            .find(|(own, _)| Some(*own) == port)?;
        let since = digest.listening_since.filter(|stamp| stamp.has_zone);
        let is_in_time = match since.zip(end.started) {
            Some((since, start)) => {
                since.time.duration_since(start).as_secs()
                    < probe.allowance() - i64::from(probe.period)
            }
            // A program that had to be killed may have finished starting after it was told to stop.
            None => end.exit_code != 137 && (key.previous || !status.ready),
        };
        is_in_time.then(|| Signal::line(&pod.reference(), "log:app", &key, line, None).evidence())
    })
}

/// Returns the container's other probes that show that it is up.
fn passing_probes<'a>(
    cx: &'a Context<'_>,
    pod: &'a Pod,
    status: &'a ContainerStatus,
    failure: &'a FailingProbe<'_>,
) -> impl Iterator<Item = &'a HealthProbe> {
    let others = ports::probes(failure.container).filter(|(name, _)| *name != failure.name);
    let passes = move |name| {
        let failures = failing(cx, pod, status, name).map_or(0, |other| other.count);
        // A liveness probe that really failed would have restarted the container.
        let survives = name == "liveness" && status.restarts == 0 && failures < failure.count;
        name == "readiness" && status.ready || survives || failures * 2 < failure.count
    };
    // No other probe runs until the startup probe passes.
    others
        .filter(move |(name, _)| failure.name != "startup" && passes(name))
        .map(|(_, probe)| probe)
}

/// Detects a probe of a port that the container neither declares nor is configured with, or does
/// not listen on.
fn wrong_port(
    cx: &Context<'_>,
    pod: &Pod,
    status: &ContainerStatus,
    failure: &FailingProbe<'_>,
    port: Option<i32>,
) -> Option<ProbeMisconfiguration> {
    let container = failure.container;
    let listening = listeners::ports(cx, pod, &[container]);
    if listening.iter().any(|(own, _)| Some(*own) == port) {
        return None;
    }
    let declared = |port: i32| {
        let mut all = pod.spec.all_containers().flat_map(|own| &own.ports);
        all.any(|other| other.container == port)
    };
    let is_known = port.is_some_and(|port| declared(port) || ports::is_configured(container, port));
    let mut passing = passing_probes(cx, pod, status, failure)
        .filter_map(|other| ports::probe_port_number(container, other));
    let answered = passing.find(|other| Some(*other) != port);
    let (logged, line) = listening.into_iter().next().unzip();
    let (actual, confidence) = match (logged.or(answered), is_known) {
        (Some(served), false) => (served, confidence::CERTAIN),
        (_, true) => (logged.filter(|own| !declared(*own))?, confidence::STRONG),
        // The probe names a port that no container has.
        (None, false) if port.is_none() => {
            (container.ports.first()?.container, confidence::CERTAIN)
        }
        (None, false) => (container.ports.first()?.container, confidence::STRONG),
    };
    let path = format!("spec.containers[{}].ports[].containerPort", status.name);
    let declaration = declared(actual).then(|| field(&pod.reference(), &path, actual.to_string()));
    Some(ProbeMisconfiguration {
        kind: "port",
        confidence,
        evidence: line.into_iter().chain(declaration).collect(),
        actual: actual.to_string(),
    })
}

/// Returns the ports that a failing probe may be meant for, each with what shows it. Only the
/// strongest kind of evidence counts: a passing probe, then the log, then the declared ports.
pub(crate) fn candidate_ports(
    cx: &Context<'_>,
    pod: &Pod,
    container: &Container,
    name: &'static str,
) -> Vec<(i32, String)> {
    let status = pod.status_of(&container.name);
    let Some((status, failure)) =
        status.and_then(|status| Some((status, failing(cx, pod, status, name)?)))
    else {
        return Vec::new();
    };
    let number = |probe| ports::probe_port_number(container, probe);
    let wrong = failure.probe.and_then(number);
    let answered = passing_probes(cx, pod, status, &failure).filter_map(number);
    let logged = listeners::ports(cx, pod, &[container]);
    let declared = container
        .ports
        .iter()
        .filter(|port| ports::protocol(&port.protocol) == "TCP");
    let sources: [(Vec<i32>, &str); 3] = [
        (answered.collect(), "Another probe passes on port"),
        (
            logged.iter().map(|(port, _)| *port).collect(),
            "The log shows that the container listens on port",
        ),
        (
            declared.map(|port| port.container).collect(),
            "The container declares only port",
        ),
    ];
    let strongest = sources.into_iter().find_map(|(mut found, evidence)| {
        found.retain(|port| Some(*port) != wrong);
        found.compact_sort();
        found.dedup();
        let described = found
            .iter()
            .map(|port| (*port, format!("{evidence} {port}")));
        (!found.is_empty()).then(|| described.collect())
    });
    strongest.unwrap_or_default()
}
