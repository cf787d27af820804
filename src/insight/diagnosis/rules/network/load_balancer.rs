//! Services of type LoadBalancer that get no address.

use std::sync::Arc;

use crate::{
    domain::{Custom, Service, json::texts},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::Finding,
            signal::{Signal, field},
        },
        rules::component,
    },
};

/// Seconds that a load balancer may take to assign an address.
const GRACE: i64 = 180;

/// Returns whether a Service is stuck without an external address, or its address is not announced.
pub(crate) fn examine(cx: &mut Context<'_>, service: &Service) -> bool {
    if &*service.kind != "LoadBalancer" {
        return false;
    }
    let name = &service.meta.key;
    if let Some(address) = service.balancer.first() {
        cx.pass(
            format!("Service {name} has an external address"),
            address.to_string(),
        );
        return is_unannounced(cx, service);
    }
    let warning = cx
        .events("Service", service)
        .into_iter()
        .rfind(|event| event.warning);
    // `describe` does not print when a Service was created.
    if warning.is_none()
        && !cx.inventory().is_described(&service.reference())
        && service
            .meta
            .created
            .time()
            .is_none_or(|at| cx.is_newer_than(at, GRACE))
    {
        return false;
    }
    cx.fail(format!("Service {name} has no external address"), "");
    let object = service.reference();
    let mut evidence: Vec<Evidence> = warning
        .map(|event| Signal::event(event).evidence())
        .into_iter()
        .collect();
    evidence.push(field(&object, "status.loadBalancer.ingress", "none"));
    if shared_address(cx, service, &evidence)
        || exhausted_pool(cx, service, &evidence)
        || cx.read_events("Service", &service.meta, |event| event.warning) > 0
    {
        return true;
    }
    let before = cx.findings.mark();
    component::failing_pods_of(cx, &["metallb", "kube-vip", "svclb"]);
    let message = warning.map_or("", |event| &event.message);
    let finding = Finding::new(
        causes::LOAD_BALANCER_NO_ADDRESS,
        &object,
        confidence::SUPPORTED,
    )
    .evidence(evidence)
    .fact("message", message);
    cx.report(finding);
    cx.demote_if_deeper(causes::LOAD_BALANCER_NO_ADDRESS, before);
    true
}

/// Returns the value of one of MetalLB's annotations, under any of its prefixes.
fn annotated(service: &Service, name: &str) -> Option<String> {
    let mut annotations = service.meta.annotations.iter();
    let found = annotations.find(|(key, _)| key.starts_with("metallb.") && key.ends_with(name));
    found.map(|(_, value)| value.to_string())
}

/// MetalLB gives two Services one address only if they have the same sharing key and different ports, and
/// either both have the Cluster traffic policy or both select the same pods.
fn shared_address(cx: &mut Context<'_>, service: &Service, prior_evidence: &[Evidence]) -> bool {
    let wanted = annotated(service, "/loadBalancerIPs")
        .or_else(|| service.requested_address.as_deref().map(str::to_owned));
    let Some((address, holder)) =
        wanted.and_then(|address| cx.service_at(&address).map(|holder| (address, holder)))
    else {
        return false;
    };
    let keys = [service, &*holder].map(|service| annotated(service, "/allow-shared-ip"));
    let clash = service.ports.iter().find(|own| {
        holder
            .ports
            .iter()
            .any(|other| (other.port, &other.protocol) == (own.port, &own.protocol))
    });
    let local = service.has_local_traffic_policy || holder.has_local_traffic_policy;
    let obstacle = if keys[0].is_none() || keys[0] != keys[1] {
        "they do not have the same allow-shared-ip annotation".to_owned()
    } else if let Some(port) = clash {
        format!("both use port {}", port.port)
    } else if local && service.selector != holder.selector {
        "externalTrafficPolicy is Local and their selectors differ".to_owned()
    } else {
        return false;
    };
    let values = Comparison::between(
        field(&service.reference(), "(requested address)", &address),
        field(&holder.reference(), "status.loadBalancer.ingress", &address),
    );
    let facts = [
        ("address", &*address),
        ("holder", &*holder.meta.key.to_string()),
        ("obstacle", &*obstacle),
    ];
    let finding = Finding::new(
        causes::LOAD_BALANCER_ADDRESS_TAKEN,
        &service.reference(),
        confidence::CERTAIN,
    )
    .evidence(prior_evidence.to_vec())
    .facts(&facts)
    .confirmed_by(values);
    cx.report(finding);
    true
}

/// Reports the pool of a Service, if every pool that may serve it says that it has no free address.
fn exhausted_pool(cx: &mut Context<'_>, service: &Service, prior_evidence: &[Evidence]) -> bool {
    if annotated(service, "/loadBalancerIPs").is_some() || service.requested_address.is_some() {
        return false;
    }
    let requested = annotated(service, "/address-pool");
    let may_serve = |pool: &&Arc<Custom>| match &requested {
        Some(name) => **pool.meta.name() == **name,
        None => pool.body["spec"]["autoAssign"] != false,
    };
    let all = cx.inventory().custom("IPAddressPool").into_iter();
    let pools: Vec<_> = all
        .flat_map(|table| table.iter())
        .filter(may_serve)
        .collect();
    let is_reported = prior_evidence
        .iter()
        .any(|item| item.quote.contains("no available IPs"));
    let is_full = |pool: &&Arc<Custom>| match pool.at("status.availableIPv4") {
        Some(free) => *free == 0 && pool.body["status"]["assignedIPv4"] != 0,
        // Releases before 0.15 give a pool no status.
        None => is_reported,
    };
    let Some(pool) = pools.first() else {
        return false;
    };
    if !pools.iter().all(is_full) {
        return false;
    }
    let object = pool.reference();
    let addresses = texts(&pool.body["spec"]["addresses"]).join(", ");
    let mut evidence = vec![field(&object, "spec.addresses", &addresses)];
    evidence.extend_from_slice(prior_evidence);
    let free = pool
        .at("status.availableIPv4")
        .map(|free| field(&object, "status.availableIPv4", free.to_string()));
    let values = free.and_then(|free| Comparison::against(prior_evidence.last(), &free));
    let cause = causes::METALLB_POOL_FULL;
    let finding = Finding::new(cause, &object, confidence::CERTAIN)
        .evidence(evidence)
        .fact("addresses", &addresses)
        .confirmed_by(values);
    cx.report(finding);
    true
}

/// MetalLB announces an address only from nodes that are not excluded from load balancers.
fn is_unannounced(cx: &mut Context<'_>, service: &Service) -> bool {
    const EXCLUDED: &str = "node.kubernetes.io/exclude-from-external-load-balancers";
    let inventory = cx.inventory();
    if !inventory
        .nodes
        .iter()
        .all(|node| node.meta.labels.has(EXCLUDED))
    {
        return false;
    }
    let Some(node) = inventory.nodes.iter().next() else {
        return false;
    };
    let containers = inventory
        .daemon_sets
        .iter()
        .flat_map(|daemon_set| &daemon_set.template.containers);
    let mut speakers = containers.filter(|container| container.image.contains("metallb/speaker"));
    if !speakers.any(|speaker| {
        !speaker
            .args
            .iter()
            .any(|flag| flag.starts_with("--ignore-exclude-lb"))
    }) {
        return false;
    }
    cx.fail(
        format!(
            "No node may announce the address of Service {}",
            service.meta.key
        ),
        "",
    );
    let evidence = vec![field(&node.reference(), "metadata.labels", EXCLUDED)];
    let finding = Finding::new(
        causes::LOAD_BALANCER_NODES_EXCLUDED,
        &node.reference(),
        confidence::STRONG,
    )
    .evidence(evidence);
    cx.report(finding);
    true
}
