//! Compares the port that a Service forwards to with what the container says it listens on.

use crate::{
    domain::{LogKey, Pod, Service, ServicePort},
    insight::diagnosis::{
        causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        lookup::listeners,
        rules::{network::usage, resolve},
        spec::ports,
    },
};

/// Returns whether a ready container listens on loopback alone, or on another port. A declared port
/// says nothing about either. This takes the container's log, so it is checked only on demand.
pub(crate) fn examine(
    cx: &mut Context<'_>,
    service: &Service,
    port: &ServicePort,
    pod: &Pod,
) -> bool {
    let target = ports::target(port);
    let containers = &pod.spec.containers;
    let serving = containers.iter().find_map(|container| {
        let number = ports::number(container, &target)?;
        let declares = container.ports.iter().any(|own| own.container == number);
        (declares || containers.len() == 1).then_some((container, number))
    });
    let Some((container, number)) = serving else {
        return false;
    };
    let is_read = cx
        .digest(&LogKey::of(&pod.meta.key, &container.name, false))
        .is_some();
    let is_open = is_read && pod.is_ready() && !ports::is_probed(container, number);
    if !is_open || ports::is_auxiliary(&port.name) {
        return false;
    }
    let all = listeners::of(cx, pod, container);
    let other = all.iter().find(|listener| {
        let is_declared = |port| ports::declared_or_probed(container).any(|own| own == port);
        listener.port.is_some_and(|port| !is_declared(port))
            && !ports::is_auxiliary(&listener.evidence.quote.to_ascii_lowercase())
    });
    let other = if all.iter().all(|listener| listener.port != Some(number)) {
        other
    } else {
        None
    };
    if other.is_none() && listeners::loopback_only(&all, number).is_empty() {
        return false;
    }
    let usage = usage::of(cx, service);
    let was_refused = usage.error_line.is_some();
    let Some((listener, actual)) = other.and_then(|other| Some((other, other.port?))) else {
        return resolve::listener::loopback_only(cx, pod, container, number, was_refused);
    };
    // A program may listen on more ports than it logs or is configured with.
    let is_configured = all
        .iter()
        .any(|at| at.port == Some(actual) && at.setting.is_some());
    if !was_refused && (!is_configured || ports::is_configured(container, number)) {
        return false;
    }
    let object = service.reference();
    let path = format!("spec.ports[{}].targetPort", port.port);
    let values = Comparison::between(field(&object, &path, &target), listener.evidence.clone());
    let evidence: Vec<_> = usage.evidence().collect();
    cx.fail(
        format!("{} listens on port {actual}, not {number}", container.name),
        "",
    );
    let confidence = if was_refused {
        confidence::CERTAIN
    } else {
        confidence::SUPPORTED
    };
    let facts = [
        ("port", &*port.port.to_string()),
        ("wanted", &*target),
        ("actual", &*actual.to_string()),
    ];
    let finding = Finding::new(causes::SERVICE_TARGET_PORT_MISMATCH, &object, confidence)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}
