//! The ports of containers: those that they declare, and those that their probes use.

use crate::domain::{Container, EnvValue, HealthProbe, ProbeAction, Service, ServicePort};

/// Words in the names of ports that serve something other than the application's own traffic.
const AUXILIARY: [&str; 10] = [
    "metric",
    "health",
    "prom",
    "admin",
    "probe",
    "debug",
    "jmx",
    "manage",
    "status",
    "telemetry",
];

/// The probes of a container, each with its name as in `livenessProbe`.
pub(crate) fn probes(container: &Container) -> impl Iterator<Item = (&'static str, &HealthProbe)> {
    let all = [
        ("startup", &container.startup),
        ("liveness", &container.liveness),
        ("readiness", &container.readiness),
    ];
    all.into_iter()
        .filter_map(|(name, probe)| Some((name, probe.as_ref()?)))
}

/// The port of a probe as it is written: a number or a name.
pub(crate) fn written(probe: &HealthProbe) -> Option<String> {
    match &probe.action {
        ProbeAction::Http(_, port, _) | ProbeAction::Tcp(port) => Some(port.to_string()),
        ProbeAction::Grpc(port) => Some(port.to_string()),
        ProbeAction::Exec(_) | ProbeAction::Unknown => None,
    }
}

/// The number of a port that is given as a number or by the name of a declared one.
pub(crate) fn number(container: &Container, port: &str) -> Option<i32> {
    let named = || container.ports.iter().find(|one| *one.name == *port);
    port.parse()
        .ok()
        .or_else(|| named().map(|one| one.container))
}

/// The number of the port that a probe uses.
pub(crate) fn of_probe(container: &Container, probe: &HealthProbe) -> Option<i32> {
    number(container, &written(probe)?)
}

/// All ports that a container declares or is probed on.
pub(crate) fn declared_or_probed(container: &Container) -> impl Iterator<Item = i32> {
    let probed = probes(container).filter_map(|(_, probe)| of_probe(container, probe));
    container
        .ports
        .iter()
        .map(|one| one.container)
        .chain(probed)
}

/// Whether the environment or the arguments of a container have a port number as a setting of its own.
pub(crate) fn is_configured(container: &Container, port: i32) -> bool {
    let port = port.to_string();
    let literals = container
        .env
        .iter()
        .filter_map(|variable| match &variable.value {
            EnvValue::Literal(text) => Some(text),
            _ => None,
        });
    let mut texts = literals.chain(&container.args).chain(&container.command);
    texts.any(|text| {
        text.match_indices(&port).any(|(at, _)| {
            let (before, after) = (&text[..at], &text[at + port.len()..]);
            // `other-service:8080` is somebody else's port
            let own = before.strip_suffix(':').is_none_or(|host| {
                host.is_empty()
                    || host.ends_with(['=', ' ', '+', '*', ']'])
                    || host.ends_with("0.0.0.0")
            });
            let is_digit = |c: char| c.is_ascii_digit();
            own && !before.ends_with(is_digit) && !after.starts_with(is_digit)
        })
    })
}

/// Whether the name of a port says that it serves metrics, health checks or the like.
pub(crate) fn is_auxiliary(name: &str) -> bool {
    AUXILIARY.iter().any(|word| name.contains(word))
}

/// The protocol of a port, which is TCP where none is written.
pub(crate) fn protocol(written: &str) -> &str {
    if written.is_empty() { "TCP" } else { written }
}

/// The port of the pod that a Service port leads to, as a number or a name.
pub(crate) fn target(port: &ServicePort) -> String {
    match &*port.target {
        "" | "0" => port.port.to_string(),
        target => target.to_owned(),
    }
}

/// The ports of a Service in words, as `80, 443`.
pub(crate) fn of_service(service: &Service) -> String {
    let ports: Vec<String> = service
        .ports
        .iter()
        .map(|one| one.port.to_string())
        .collect();
    ports.join(", ")
}
