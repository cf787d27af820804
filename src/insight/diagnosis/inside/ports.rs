//! Compares the sockets that listen in a pod with the ports that its probes and Services use.

use std::{collections::BTreeSet, fmt, net::SocketAddr};

use super::{
    Report,
    findings::{About, Assessment, Bearing, Found, Stance},
};
use crate::{
    domain::{Key, ObjectRef, Pod, Text},
    insight::diagnosis::{
        CheckResult, Evidence, causes, confidence, engine::signal::field, spec::ports,
    },
    inventory::Inventory,
};

/// A TCP port that something outside the pod connects to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ExpectedPort {
    port: u16,
    client: Client,
}

impl ExpectedPort {
    fn evidence(&self, pod: &Pod) -> Evidence {
        let (object, path) = match &self.client {
            Client::Probe { kind, .. } => (pod.reference(), format!("{kind}Probe")),
            Client::Service { key, .. } => (ObjectRef::at("Service", key), "targetPort".into()),
        };
        field(&object, &path, format!("port {}", self.port))
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Client {
    Probe { kind: &'static str, container: Text },
    Service { key: Key, port: i32, name: Text },
}

impl fmt::Display for Client {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Probe { kind, .. } => write!(f, "the {kind} probe"),
            Self::Service { key, .. } => write!(f, "Service {}", key.name),
        }
    }
}

impl Client {
    /// Returns the runbook that says that this client uses the wrong port.
    fn wrong_port(&self) -> &'static [&'static str; 1] {
        match self {
            Self::Probe { kind, .. } => match *kind {
                "startup" => &[causes::STARTUP_PROBE_PORT],
                "liveness" => &[causes::LIVENESS_PROBE_PORT],
                _ => &[causes::READINESS_PROBE_PORT],
            },
            Self::Service { .. } => &[causes::SERVICE_TARGET_PORT_MISMATCH],
        }
    }

    /// Whether two clients are the same probe, or ports of the same Service.
    fn is_same(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Service { key, .. }, Self::Service { key: other, .. }) => key == other,
            (Self::Probe { kind, .. }, Self::Probe { kind: other, .. }) => kind == other,
            _ => false,
        }
    }

    /// Whether it may be what fails. A probe that passes reaches the pod, for example through
    /// `httpGet.host`, and a pod works without its metrics port.
    fn may_fail(&self, pod: &Pod) -> bool {
        match self {
            Self::Probe { kind, container } => pod
                .status_of(container)
                .is_none_or(|status| !status.ready || (*kind == "liveness" && status.restarts > 0)),
            Self::Service { name, .. } => !ports::is_auxiliary(name),
        }
    }
}

/// Returns the ports of a pod's probes, and those that its Services forward to.
pub(super) fn expected(inventory: &Inventory, pod: &Pod) -> Vec<ExpectedPort> {
    let probed = pod.spec.containers.iter().flat_map(|container| {
        ports::probes(container).map(move |(kind, probe)| {
            let port = ports::probe_port_number(container, probe);
            let container = container.name.clone();
            (port, Client::Probe { kind, container })
        })
    });
    let services = inventory.services.in_namespace(pod.meta.namespace());
    let services = services.filter(|service| {
        !service.selector.is_empty() && pod.meta.labels.contains(&service.selector)
    });
    let forwarded = services.flat_map(|service| {
        let tcp = service.ports.iter();
        let tcp = tcp.filter(|port| ports::protocol(&port.protocol) == "TCP");
        tcp.map(move |port| {
            let target = ports::target(port);
            let mut containers = pod.spec.all_containers();
            let client = Client::Service {
                key: service.meta.key.clone(),
                port: port.port,
                name: port.name.clone(),
            };
            let number = containers.find_map(|container| ports::number(container, &target));
            (number, client)
        })
    });
    let all = probed.chain(forwarded).filter_map(|(port, client)| {
        let port = port?.try_into().ok()?;
        Some(ExpectedPort { port, client })
    });
    all.collect()
}

fn list(items: impl IntoIterator<Item = impl ToString>) -> String {
    let items: Vec<String> = items.into_iter().map(|item| item.to_string()).collect();
    items.join(", ")
}

pub(super) fn assess(assessment: &mut Assessment<'_>, report: &Report) {
    let Some(listeners) = &report.listeners else {
        let reason = report.reason_for_gap("/proc/net/tcp");
        return assessment.check("listening ports", CheckResult::Unknown, reason);
    };
    let summary = if listeners.is_empty() {
        "listens on no TCP port".into()
    } else {
        format!("listens on {}", list(listeners))
    };
    let inspection = assessment.inspection;
    if inspection.ports.is_empty() {
        assessment.check("listening ports are read", CheckResult::Pass, &summary);
    }
    let sockets = Sockets {
        listeners,
        evidence: assessment.evidence(&summary),
    };
    for expected in &inspection.ports {
        let result = if sockets.is_reachable(expected.port) {
            CheckResult::Pass
        } else {
            CheckResult::Fail
        };
        let title = format!("port {} is open to {}", expected.port, expected.client);
        assessment.check(&title, result, &summary);
        if sockets.on(expected.port).next().is_some() {
            sockets.assess_listener(assessment, expected);
        } else {
            sockets.assess_closed(assessment, expected);
        }
    }
}

struct Sockets<'a> {
    listeners: &'a BTreeSet<SocketAddr>,
    evidence: Evidence,
}

impl Sockets<'_> {
    fn on(&self, port: u16) -> impl Iterator<Item = &SocketAddr> {
        let all = self.listeners.iter();
        all.filter(move |socket| socket.port() == port)
    }

    fn is_reachable(&self, port: u16) -> bool {
        self.on(port).any(|socket| !socket.ip().is_loopback())
    }

    /// Something listens on the port, so the port is right. The address may be wrong.
    fn assess_listener(&self, assessment: &mut Assessment<'_>, expected: &ExpectedPort) {
        let inspection = assessment.inspection;
        let client = &expected.client;
        let mut siblings = inspection
            .ports
            .iter()
            .filter(|other| other.client.is_same(client));
        let is_first = siblings.clone().next() == Some(expected);
        if is_first && siblings.all(|other| self.on(other.port).next().is_some()) {
            assessment.add(Bearing {
                evidence: self.evidence.clone(),
                stance: Stance::Refutes,
                causes: client.wrong_port(),
                about: About::Object(match client {
                    Client::Probe { .. } => assessment.workload(),
                    Client::Service { key, .. } => ObjectRef::at("Service", key),
                }),
            });
        }
        let pod = &inspection.pod;
        // On the host's network, the kubelet can reach loopback.
        if self.is_reachable(expected.port) || pod.spec.host_network || !client.may_fail(pod) {
            return;
        }
        // A sidecar can redirect a Service's connections to loopback.
        let has_sidecar = pod.spec.containers.len() > 1
            || pod
                .spec
                .init_containers
                .iter()
                .any(|init| init.is_sidecar());
        assessment.propose(Found {
            runbook: causes::INSIDE_LOOPBACK_ONLY,
            object: pod.reference(),
            level: match client {
                Client::Service { .. } if has_sidecar => confidence::SUPPORTED,
                _ => confidence::CERTAIN,
            },
            measured: self.evidence.clone(),
            needed: expected.evidence(pod),
            facts: &[
                ("listener", &list(self.on(expected.port))),
                ("client", &client.to_string()),
                ("port", &expected.port.to_string()),
            ],
            unless: None,
        });
    }

    /// Nothing listens on the port. It is the wrong one if the pod serves another.
    fn assess_closed(&self, assessment: &mut Assessment<'_>, expected: &ExpectedPort) {
        let inspection = assessment.inspection;
        let client = &expected.client;
        let pod = &inspection.pod;
        let is_taken = |port: u16| {
            let mut others = inspection.ports.iter();
            others.any(|other| other.port == port && other.client.is_same(client))
        };
        let served: BTreeSet<u16> = self
            .listeners
            .iter()
            .map(SocketAddr::port)
            .filter(|port| self.is_reachable(*port) && !is_taken(*port))
            .collect();
        if served.is_empty() || pod.spec.host_network || !client.may_fail(pod) {
            return;
        }
        let actual = list(&served).replace(',', " or");
        let [runbook] = *client.wrong_port();
        let wanted = expected.port.to_string();
        let mut facts = vec![("actual", &*actual), ("wanted", &*wanted)];
        let service_port;
        let (object, level) = match client {
            // A program that is still starting may have opened only some of its ports.
            Client::Probe { container, .. } => {
                facts.extend([("port", &*wanted), ("container", &**container)]);
                (pod.reference(), confidence::STRONG)
            }
            Client::Service { key, port, .. } if pod.is_ready() => {
                service_port = port.to_string();
                facts.push(("port", &service_port));
                (ObjectRef::at("Service", key), confidence::CERTAIN)
            }
            Client::Service { .. } => return,
        };
        assessment.propose(Found {
            runbook,
            object,
            level,
            measured: self.evidence.clone(),
            needed: expected.evidence(pod),
            facts: &facts,
            unless: None,
        });
    }
}
