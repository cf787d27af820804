//! The ports that containers declare or are probed on.

use crate::domain::{Container, EnvValue, HealthProbe, Port, ProbeAction, Service, ServicePort};

/// Keywords in the names of ports that do not serve the application's own traffic.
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

/// Returns the probes of a container, each with its type, such as `liveness`.
pub(crate) fn probes(container: &Container) -> impl Iterator<Item = (&'static str, &HealthProbe)> {
    let all = [
        ("startup", &container.startup),
        ("liveness", &container.liveness),
        ("readiness", &container.readiness),
    ];
    all.into_iter()
        .filter_map(|(name, probe)| Some((name, probe.as_ref()?)))
}

/// Returns the port of a probe as specified: a number or a name.
pub(crate) fn probe_port(probe: &HealthProbe) -> Option<String> {
    match &probe.action {
        ProbeAction::Http(_, port, _) | ProbeAction::Tcp(port) => Some(port.to_string()),
        ProbeAction::Grpc(port) => Some(port.to_string()),
        ProbeAction::Exec(_) | ProbeAction::Unknown => None,
    }
}

/// Resolves a port number, or the name of a declared port, to a number.
pub(crate) fn number(container: &Container, port: &str) -> Option<i32> {
    let named = || {
        container
            .ports
            .iter()
            .find(|declared| *declared.name == *port)
    };
    port.parse()
        .ok()
        .or_else(|| named().map(|declared| declared.container))
}

/// Returns the port number that a probe uses.
pub(crate) fn probe_port_number(container: &Container, probe: &HealthProbe) -> Option<i32> {
    number(container, &probe_port(probe)?)
}

/// Whether a probe of a container uses a port.
pub(crate) fn is_probed(container: &Container, port: i32) -> bool {
    probes(container).any(|(_, probe)| probe_port_number(container, probe) == Some(port))
}

/// Whether a Service forwards one of its ports to a declared port.
pub(crate) fn is_target(service: &Service, declared: &Port) -> bool {
    let mut targets = service.ports.iter().map(target);
    targets.any(|target| *declared.name == *target || declared.container.to_string() == target)
}

/// Returns all ports that a container declares or is probed on.
pub(crate) fn declared_or_probed(container: &Container) -> impl Iterator<Item = i32> {
    let probed = probes(container).filter_map(|(_, probe)| probe_port_number(container, probe));
    container
        .ports
        .iter()
        .map(|port| port.container)
        .chain(probed)
}

/// Whether the environment or arguments of a container set this number as the container's own port.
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
            let before = &text[..at];
            let after = &text[at + port.len()..];
            // `other-service:8080` is another host's port.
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

/// Whether the name of a port indicates metrics, health checks or similar.
pub(crate) fn is_auxiliary(name: &str) -> bool {
    AUXILIARY.iter().any(|word| name.contains(word))
}

/// Returns the protocol of a port, which defaults to TCP.
pub(crate) fn protocol(specified: &str) -> &str {
    if specified.is_empty() {
        "TCP"
    } else {
        specified
    }
}

/// Returns the target port of a Service port, as a number or a name.
pub(crate) fn target(port: &ServicePort) -> String {
    match &*port.target {
        "" | "0" => port.port.to_string(),
        target => target.to_owned(),
    }
}

/// Whether a Service lists a port, if one is given.
pub(crate) fn serves(service: &Service, port: Option<i32>) -> bool {
    port.is_none_or(|port| service.ports.iter().any(|own| own.port == port))
}

/// Whether a Service lets connections to a port through. One without a cluster IP only resolves.
pub(crate) fn forwards(service: &Service, port: i32) -> bool {
    service.cluster_ip == "None" || service.kind == "ExternalName" || serves(service, Some(port))
}

/// Formats the ports of a Service, such as `80, 443`.
pub(crate) fn format_service_ports(service: &Service) -> String {
    let ports: Vec<String> = service
        .ports
        .iter()
        .map(|port| port.port.to_string())
        .collect();
    ports.join(", ")
}
