//! Compares the ports of a Service with the ports of its pods.
//!
//! A container may listen on a port that it does not declare, so an undeclared `targetPort` is a
//! fault only if something else shows which port the container serves.

use std::sync::Arc;

use crate::{
    domain::{Container, Pod, Port, Service, ServicePort},
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::{log_tail, ports},
        rules::network::usage,
    },
};

/// Sidecars whose ports say nothing about the application.
const PROXIES: [&str; 4] = ["istio-proxy", "linkerd-proxy", "envoy", "kube-rbac-proxy"];

/// Checks each port of a Service. Returns whether one of them is not served.
pub(crate) fn examine(cx: &mut Context<'_>, service: &Service, pods: &[Arc<Pod>]) -> bool {
    let Some(pod) = pods.iter().max_by_key(|pod| pod.meta.created.time()) else {
        return false;
    };
    let is_served = |port: &ServicePort| {
        pods.iter()
            .any(|pod| declared(pod, &ports::target(port)).next().is_some())
    };
    let others_served = service.ports.iter().any(is_served);
    let mut failing = false;
    for port in &service.ports {
        failing |= if is_served(port) {
            wrong_protocol(cx, service, port, pod)
        } else {
            undeclared(cx, service, port, pod, others_served)
        };
    }
    failing
}

/// Returns the declared ports of a pod that have this name or number.
fn declared<'p>(pod: &'p Pod, target: &'p str) -> impl Iterator<Item = &'p Port> {
    let number = target.parse::<i32>().ok();
    let all = pod.spec.all_containers().flat_map(|one| &one.ports);
    all.filter(move |one| *one.name == *target || Some(one.container) == number)
}

fn wrong_protocol(cx: &mut Context<'_>, service: &Service, port: &ServicePort, pod: &Pod) -> bool {
    let (target, wanted) = (ports::target(port), ports::protocol(&port.protocol));
    let Some(actual) = declared(pod, &target)
        .next()
        .map(|one| ports::protocol(&one.protocol))
    else {
        return false;
    };
    // DNS and similar servers serve both protocols and often declare only one.
    let mut siblings = service
        .ports
        .iter()
        .filter(|one| ports::target(one) == target);
    if declared(pod, &target).any(|one| ports::protocol(&one.protocol) == wanted)
        || siblings.any(|one| ports::protocol(&one.protocol) == actual)
    {
        return false;
    }
    let object = service.reference();
    let mut evidence = vec![
        field(
            &object,
            &format!("spec.ports[{}].protocol", port.port),
            wanted,
        ),
        field(
            &pod.reference(),
            &format!("spec.containers[].ports[{target}].protocol"),
            actual,
        ),
    ];
    let usage = usage::of(cx, service);
    // TCP is also the default for a port that is declared without a protocol.
    let number = declared(pod, &target).next().map(|one| one.container);
    let probed = pod.spec.all_containers().any(|container| {
        ports::probes(container).any(|(_, probe)| ports::of_probe(container, probe) == number)
    });
    let index = cx.index(service.meta.namespace());
    let twin = index
        .services(&pod.meta.labels)
        .flat_map(|one| &one.ports)
        .any(|one| ports::target(one) == target && ports::protocol(&one.protocol) == actual);
    let is_named_for_tcp = wanted != "TCP" && ["http", "grpc", "tcp"].contains(&&*port.name);
    let sure = usage.complaint.is_some()
        || is_named_for_tcp
        || !twin && (probed || actual != "TCP" || usage.is_used());
    evidence.extend(usage.evidence());
    cx.fail(
        format!(
            "Service {} forwards {wanted} to a {actual} port",
            service.meta.key
        ),
        target.clone(),
    );
    let facts = [
        ("port", &*port.port.to_string()),
        ("wanted", wanted),
        ("actual", actual),
    ];
    cx.report_or_note(
        sure || !twin,
        "service-protocol-mismatch",
        &object,
        if sure { 0.93 } else { 0.65 },
        evidence,
        &facts,
    )
}

fn undeclared(
    cx: &mut Context<'_>,
    service: &Service,
    port: &ServicePort,
    pod: &Pod,
    others_served: bool,
) -> bool {
    let target = ports::target(port);
    let index = cx.index(service.meta.namespace());
    let mut slices = index.slices(service.meta.name()).iter();
    // The EndpointSlice controller has resolved the port name, whatever the pods in the inventory
    // declare.
    if target.parse::<i32>().is_err() && slices.any(|slice| slice.has_port(&port.name)) {
        return false;
    }
    let own: Vec<&Container> = pod
        .spec
        .containers
        .iter()
        .map(|one| &**one)
        .filter(|one| !PROXIES.contains(&&*one.name))
        .collect();
    let listening = listening(cx, pod, &own);
    let number = target.parse::<i32>().ok();
    if let Some(number) = number {
        let uses = |one: &&Container| {
            ports::declared_or_probed(one).any(|port| port == number)
                || ports::is_configured(one, number)
        };
        if own.iter().any(uses) || listening.iter().any(|(port, _)| *port == number) {
            return false;
        }
    }
    let served = served_instead(cx, service, port, pod, &own, &listening);
    let title = format!("targetPort {target} of Service {}", service.meta.key);
    if number.is_some() && served.is_none() || ports::is_auxiliary(&port.name) && others_served {
        cx.unknown(
            format!("{title} was not checked"),
            "the pod does not declare it",
        );
        return false;
    }
    let usage = usage::of(cx, service);
    let refused = usage
        .complaint
        .as_ref()
        .is_some_and(|line| line.quote.contains(&format!(":{}", port.port)));
    let shown = served.as_ref().is_some_and(|served| served.is_shown);
    let fault = refused
        || !others_served && (shown || number.is_none() && !ports::is_auxiliary(&port.name));
    let object = service.reference();
    let mut evidence = vec![field(
        &object,
        &format!("spec.ports[{}].targetPort", port.port),
        target.clone(),
    )];
    let actual = served
        .as_ref()
        .map_or_else(String::new, |served| served.port.to_string());
    evidence.extend(served.into_iter().flat_map(|served| served.evidence));
    evidence.extend(usage.evidence());
    if fault {
        cx.fail(format!("{title} is not served by its pods"), "");
    }
    let confidence = if refused || number.is_none() {
        0.94
    } else {
        0.82
    };
    let facts = [
        ("port", &*port.port.to_string()),
        ("wanted", &*target),
        ("actual", &*actual),
    ];
    cx.report_or_note(
        fault,
        "service-target-port-mismatch",
        &object,
        confidence,
        evidence,
        &facts,
    )
}

/// The port that a pod serves instead of the one that a Service forwards to.
struct Served {
    port: i32,
    evidence: Vec<Evidence>,
    /// Whether something besides its declaration shows that it is the application's port.
    is_shown: bool,
}

fn served_instead(
    cx: &Context<'_>,
    service: &Service,
    port: &ServicePort,
    pod: &Pod,
    own: &[&Container],
    listening: &[(i32, Evidence)],
) -> Option<Served> {
    let is_taken = |declared: &Port| {
        let mut targets = service.ports.iter().map(ports::target);
        targets.any(|target| *declared.name == *target || declared.container.to_string() == target)
    };
    let index = cx.index(service.meta.namespace());
    let all = own
        .iter()
        .flat_map(|container| container.ports.iter().map(move |one| (*container, one)));
    let free = all.filter(|(container, one)| {
        !ports::is_auxiliary(&one.name)
            && !ports::is_auxiliary(&container.name)
            && !container.name.contains("exporter")
            && !is_taken(one)
    });
    let candidates = free.map(|(container, one)| {
        let path = format!("spec.containers[{}].ports[].containerPort", container.name);
        let mut evidence = vec![field(&pod.reference(), &path, one.container.to_string())];
        let logged = listening.iter().find(|(port, _)| *port == one.container);
        evidence.extend(logged.map(|(_, line)| line.clone()));
        let probed = ports::probes(container)
            .any(|(_, probe)| ports::of_probe(container, probe) == Some(one.container));
        let same_role = one.container == port.port || !one.name.is_empty() && one.name == port.name;
        // A second Service for the same pods usually exists for a second port.
        let mut others = index
            .services(&pod.meta.labels)
            .filter(|other| other.meta.key != service.meta.key);
        let has_own_service = others.any(|other| {
            other.ports.iter().any(|at| {
                (at.port, &at.name) != (port.port, &port.name)
                    && ports::number(container, &ports::target(at)) == Some(one.container)
            })
        });
        let shown = logged.is_some() || probed || ports::is_configured(container, one.container);
        Served {
            port: one.container,
            evidence,
            is_shown: !has_own_service && (same_role || shown && !ports::is_auxiliary(&port.name)),
        }
    });
    candidates.max_by_key(|served| served.is_shown)
}

/// Returns the ports that these containers listen on, according to the logs fetched so far.
pub(crate) fn listening(
    cx: &Context<'_>,
    pod: &Pod,
    containers: &[&Container],
) -> Vec<(i32, Evidence)> {
    let mut found = Vec::new();
    for container in containers {
        for (key, digest) in log_tail::digests(cx, pod, &container.name) {
            let line =
                |text: &str| Signal::line(&pod.reference(), "log:app", &key, text, None).evidence();
            found.extend(
                digest
                    .listening
                    .iter()
                    .map(|(port, text)| (*port, line(text))),
            );
        }
    }
    found
}
