//! Compares the ports of a Service with the ports of its pods.
//!
//! A container may listen on a port that it does not declare, so an undeclared `targetPort` is a
//! fault only if something else shows which port the container serves.

use std::sync::Arc;

use crate::{
    domain::{Container, Pod, Port, Service, ServicePort},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{context::Context, findings::unserved_port, signal::field},
        lookup::{listeners, workloads},
        rules::network::{listening, report_pair, usage},
        spec::ports,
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
    // Only recent versions of `describe` print the names of container ports.
    let mut known = pod
        .spec
        .all_containers()
        .flat_map(|container| &container.ports);
    let lacks_names =
        cx.inventory().is_described(&pod.reference()) && known.all(|port| port.name.is_empty());
    let mut failing = false;
    for port in &service.ports {
        let target = ports::target(port);
        if lacks_names && target.parse::<i32>().is_err() {
            cx.unknown(
                format!("target port {target} was not checked"),
                "the describe output has no port names",
            );
            continue;
        }
        failing |= if is_served(port) {
            wrong_protocol(cx, service, port, pod)
        } else {
            undeclared(cx, service, port, pod, others_served)
        } || listening::examine(cx, service, port, pod);
    }
    failing
}

/// Returns the declared ports of a pod that have this name or number.
fn declared<'p>(pod: &'p Pod, target: &'p str) -> impl Iterator<Item = &'p Port> {
    let number = target.parse::<i32>().ok();
    let all = pod
        .spec
        .all_containers()
        .flat_map(|container| &container.ports);
    all.filter(move |port| *port.name == *target || Some(port.container) == number)
}

fn wrong_protocol(cx: &mut Context<'_>, service: &Service, port: &ServicePort, pod: &Pod) -> bool {
    let target = ports::target(port);
    let wanted = ports::protocol(&port.protocol);
    let Some(served) = declared(pod, &target).next() else {
        return false;
    };
    let actual = ports::protocol(&served.protocol);
    // DNS and similar servers serve both protocols and often declare only one.
    let mut siblings = service
        .ports
        .iter()
        .filter(|sibling| ports::target(sibling) == target);
    if declared(pod, &target).any(|own| ports::protocol(&own.protocol) == wanted)
        || siblings.any(|sibling| ports::protocol(&sibling.protocol) == actual)
    {
        return false;
    }
    let object = service.reference();
    let of_service = format!("spec.ports[{}].protocol", port.port);
    let of_pod = format!("spec.containers[].ports[{target}].protocol");
    let mut evidence = vec![
        field(&object, &of_service, wanted),
        field(&pod.reference(), &of_pod, actual),
    ];
    let usage = usage::of(cx, service);
    // TCP is also the default for a port that is declared without a protocol.
    let probed = pod
        .spec
        .all_containers()
        .any(|own| ports::is_probed(own, served.container));
    let index = cx.index(service.meta.namespace());
    let has_matching_port = index
        .services(&pod.meta.labels)
        .flat_map(|other| &other.ports)
        .any(|other| ports::target(other) == target && ports::protocol(&other.protocol) == actual);
    let is_named_for_tcp = wanted != "TCP" && ["http", "grpc", "tcp"].contains(&&*port.name);
    let sure = usage.error_line.is_some()
        || is_named_for_tcp
        || !has_matching_port && (probed || actual != "TCP" || usage.is_used());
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
    let confidence = sure.then_some(confidence::CERTAIN);
    let confidence = confidence.or((!has_matching_port).then_some(confidence::LIKELY));
    let cause = causes::SERVICE_PROTOCOL_MISMATCH;
    report_pair(cx, cause, &object, confidence, evidence, &facts)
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
    if target.parse::<i32>().is_err() && slices.any(|slice| slice.port_names.contains(&port.name)) {
        return false;
    }
    let containers = app_containers(pod);
    let listening = listeners::ports(cx, pod, &containers);
    let number = target.parse::<i32>().ok();
    if let Some(number) = number {
        let uses = |container: &&Container| {
            ports::declared_or_probed(container).any(|port| port == number)
                || ports::is_configured(container, number)
        };
        if containers.iter().any(uses) || listening.iter().any(|(port, _)| *port == number) {
            return false;
        }
    }
    let served = served_instead(cx, service, port, pod, &containers, &listening);
    let served = served.into_iter().max_by_key(|served| served.is_confirmed);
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
        .error_line
        .as_ref()
        .is_some_and(|line| line.quote.contains(&format!(":{}", port.port)));
    let confirmed = served.as_ref().is_some_and(|served| served.is_confirmed);
    let fault = refused
        || !others_served && (confirmed || number.is_none() && !ports::is_auxiliary(&port.name));
    let object = service.reference();
    let mut evidence = vec![field(
        &object,
        &format!("spec.ports[{}].targetPort", port.port),
        target.clone(),
    )];
    let actual = served
        .as_ref()
        .map_or_else(String::new, |served| served.port.to_string());
    let none = || {
        vec![field(
            &pod.reference(),
            "spec.containers[].ports",
            format!("no port {target}"),
        )]
    };
    evidence.extend(served.map_or_else(none, |served| served.evidence));
    evidence.extend(usage.evidence());
    if fault {
        cx.fail(format!("{title} is not served by its pods"), "");
    }
    let confidence = if refused || number.is_none() {
        confidence::CERTAIN
    } else {
        confidence::STRONG
    };
    let facts = [
        ("port", &*port.port.to_string()),
        ("wanted", &*target),
        ("actual", &*actual),
        (&*unserved_port(port.port), &*target),
    ];
    let cause = causes::SERVICE_TARGET_PORT_MISMATCH;
    let confidence = fault.then_some(confidence);
    report_pair(cx, cause, &object, confidence, evidence, &facts)
}

fn app_containers(pod: &Pod) -> Vec<&Container> {
    let containers = pod.spec.containers.iter().map(|container| &**container);
    containers
        .filter(|container| !PROXIES.contains(&&*container.name))
        .collect()
}

/// Returns the container ports that a port of a Service may be meant for: the confirmed ones, if
/// there are any.
pub(crate) fn candidates(cx: &Context<'_>, service: &Service, port: &ServicePort) -> Vec<i32> {
    let pods = workloads::pods_behind(cx, &service.meta.key);
    let Some(pod) = pods.iter().max_by_key(|pod| pod.meta.created.time()) else {
        return Vec::new();
    };
    let containers = app_containers(pod);
    let listening = listeners::ports(cx, pod, &containers);
    let mut served = served_instead(cx, service, port, pod, &containers, &listening);
    if served.iter().any(|served| served.is_confirmed) {
        served.retain(|served| served.is_confirmed);
    }
    let mut numbers: Vec<i32> = served.iter().map(|served| served.port).collect();
    numbers.dedup();
    numbers
}

/// The port that a pod serves instead of the one that a Service forwards to.
struct ServedPort {
    port: i32,
    evidence: Vec<Evidence>,
    /// Whether something besides its declaration shows that it is the application's port.
    is_confirmed: bool,
}

fn served_instead(
    cx: &Context<'_>,
    service: &Service,
    port: &ServicePort,
    pod: &Pod,
    containers: &[&Container],
    listening: &[(i32, Evidence)],
) -> Vec<ServedPort> {
    let index = cx.index(service.meta.namespace());
    let all = containers
        .iter()
        .flat_map(|container| container.ports.iter().map(move |own| (*container, own)));
    let free = all.filter(|(container, own)| {
        !ports::is_auxiliary(&own.name)
            && !ports::is_auxiliary(&container.name)
            && !container.name.contains("exporter")
            && !ports::is_target(service, own)
    });
    let candidates = free.map(|(container, own)| {
        let path = format!("spec.containers[{}].ports[].containerPort", container.name);
        let mut evidence = vec![field(&pod.reference(), &path, own.container.to_string())];
        let logged = listening.iter().find(|(port, _)| *port == own.container);
        evidence.extend(logged.map(|(_, line)| line.clone()));
        let probed = ports::is_probed(container, own.container);
        let same_role = own.container == port.port || !own.name.is_empty() && own.name == port.name;
        // A second Service for the same pods usually exists for a second port.
        let mut others = index
            .services(&pod.meta.labels)
            .filter(|other| other.meta.key != service.meta.key);
        let has_own_service = others.any(|other| {
            other.ports.iter().any(|other_port| {
                (other_port.port, &other_port.name) != (port.port, &port.name)
                    && ports::number(container, &ports::target(other_port)) == Some(own.container)
            })
        });
        let confirmed =
            logged.is_some() || probed || ports::is_configured(container, own.container);
        ServedPort {
            port: own.container,
            evidence,
            is_confirmed: !has_own_service
                && (same_role || confirmed && !ports::is_auxiliary(&port.name)),
        }
    });
    candidates.collect()
}
