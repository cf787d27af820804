//! Rules for NetworkPolicies that block a pod from a Service that it needs.

use std::sync::Arc;

use super::traffic::{
    Addresses, Obstruction, Passage, control_plane, has_port, obstruction, port_names, selects,
};
use crate::{
    domain::{Kind, NetworkPolicy, Peer, Pod, PolicyRule, Service, ServicePort},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        rules::network::service,
        spec::ports,
    },
};

/// Reports a policy that blocks a client from a Service that it needs. Returns whether one does.
pub(crate) fn blocks(
    cx: &mut Context<'_>,
    client: &Pod,
    service: &Service,
    port: Option<i32>,
    need: Evidence,
    confidence: f64,
) -> bool {
    let Some((found, port)) = on_the_way(cx, client, service, port) else {
        return false;
    };
    let client = name_of(cx, client);
    let to = format!("{}:{port}", service.meta.name());
    report(cx, &found, &client, &to, need, confidence)
}

/// Whether a policy is known to block a client from a Service.
pub(crate) fn is_blocked(
    cx: &Context<'_>,
    client: &Pod,
    service: &Service,
    port: Option<i32>,
) -> bool {
    on_the_way(cx, client, service, port)
        .is_some_and(|(found, _)| found.passage == Passage::Blocked)
}

pub(super) fn name_of(cx: &Context<'_>, client: &Pod) -> String {
    cx.inventory().workload_of(&client.reference()).short()
}

/// Checks a webhook that times out. The API server is no pod, and comes from its node's address or from
/// one in the pod network. Some network plugins give it the labels of a namespace.
pub(crate) fn before_webhook(cx: &mut Context<'_>, service: &Service, timeout: &Evidence) {
    let backends = service::live_pods(cx, service);
    let Some(pod) = backends.iter().find(|pod| pod.is_ready()) else {
        return;
    };
    let is_served = |rule: &PolicyRule| {
        service.ports.iter().map(ports::target).any(|target| {
            let mut containers = pod.spec.all_containers();
            let number = containers.find_map(|container| ports::number(container, &target));
            number.is_some_and(|number| has_port(rule, number, "TCP", &[&target]))
        })
    };
    let may_be_api_server =
        |_: &NetworkPolicy, peer: &Peer| peer.namespaces.present && !peer.pods.present;
    let mut neighbours = control_plane(cx);
    if !neighbours.is_empty() {
        neighbours.extend(Addresses::of_pods([&**pod]).real);
    }
    let from = Addresses {
        neighbours,
        ..Addresses::default()
    };
    let Some(found) = obstruction(cx, (pod, true), &from, &is_served, &may_be_api_server) else {
        return;
    };
    let before = cx.findings.mark();
    let client = "the API server";
    let to = service.meta.name();
    if report(cx, &found, client, to, timeout.clone(), confidence::CERTAIN) {
        cx.demote_if_deeper(causes::WEBHOOK_UNAVAILABLE, before);
    }
}

/// Returns the policy that may keep a client from a Service, and the Service's port.
fn on_the_way(
    cx: &Context<'_>,
    client: &Pod,
    service: &Service,
    port: Option<i32>,
) -> Option<(Obstruction, i32)> {
    let policies = &cx.inventory().network_policies;
    let has_any = |namespace: &str| policies.in_namespace(namespace).next().is_some();
    if client.spec.host_network
        || !has_any(client.meta.namespace()) && !has_any(service.meta.namespace())
    {
        return None;
    }
    let backends = service::live_pods(cx, service);
    let to = backends
        .first()
        .filter(|to| to.meta.key != client.meta.key)?;
    let only = if service.ports.len() == 1 && port.is_none() {
        service.ports.first()
    } else {
        None
    };
    let port = service
        .ports
        .iter()
        .find(|service_port| Some(service_port.port) == port)
        .or(only)?;
    let target = ports::target(port);
    let mut containers = to.spec.all_containers();
    let number = containers.find_map(|container| ports::number(container, &target))?;
    let names = port_names(to, number);
    let is_on_port =
        |rule: &PolicyRule| has_port(rule, number, ports::protocol(&port.protocol), &names);
    let judge = |end: (&Pod, bool), other: &Pod, mut addresses: Addresses| {
        // Of a pod with two address families, only the first address is known.
        let is_ipv6 = service.cluster_ip.contains(':');
        addresses.real.retain(|ip| ip.is_ipv6() == is_ipv6);
        let is_selected = |policy: &NetworkPolicy, peer: &Peer| selects(cx, policy, peer, other);
        obstruction(cx, end, &addresses, &is_on_port, &is_selected)
    };
    let servers = Addresses::of_pods(backends.iter().map(Arc::as_ref));
    let ends = [
        judge((to, true), client, Addresses::of_pods([client])),
        judge((client, false), to, servers),
    ];
    let worst = ends.into_iter().flatten().min_by_key(|end| end.passage)?;
    Some((worst, port.port))
}

/// The policies that isolate a pod in one direction.
pub(crate) fn isolating(cx: &Context<'_>, pod: &Pod, inbound: bool) -> Vec<Arc<NetworkPolicy>> {
    let direction = if inbound { "Ingress" } else { "Egress" };
    let own = cx
        .inventory()
        .network_policies
        .in_namespace(pod.meta.namespace());
    let selects = |policy: &NetworkPolicy| {
        !pod.spec.host_network && (!policy.pods.present || policy.pods.matches(&pod.meta.labels))
    };
    let directed = |policy: &NetworkPolicy| {
        policy.types.iter().any(|kind| kind == direction) || inbound && policy.types.is_empty()
    };
    own.filter(|policy| selects(policy) && directed(policy))
        .cloned()
        .collect()
}

/// Reports a policy as a cause, or as a check that could not be made. Returns whether it is a cause.
pub(super) fn report(
    cx: &mut Context<'_>,
    found: &Obstruction,
    client: &str,
    destination: &str,
    need: Evidence,
    confidence: f64,
) -> bool {
    let key = &found.policy.meta.key;
    let object = Kind::NetworkPolicy.at(key);
    let direction = if found.inbound { "ingress" } else { "egress" };
    let quote = |text: &str| field(&object, &format!("spec.{direction}"), text);
    let finding = |confidence| {
        Finding::new(causes::NETWORK_POLICY_BLOCKS, &object, confidence).facts(&[
            ("client", client),
            ("destination", destination),
            ("direction", direction),
        ])
    };
    let remark = found.remark.as_deref();
    if found.passage == Passage::Blocked {
        let gap = format!("no rule allows {client} to {destination}");
        let gap = remark.map_or_else(|| gap.clone(), |remark| format!("{gap}: {remark}"));
        cx.fail(format!("NetworkPolicy {key} blocks {destination}"), &gap);
        cx.report(finding(confidence).confirmed_by(Comparison::between(need, quote(&gap))));
        return true;
    }
    let remark = remark.unwrap_or_default();
    cx.unknown(format!("NetworkPolicy {key} allows {destination}"), remark);
    let is_probable = found.passage == Passage::ProbablyBlocked;
    if is_probable {
        cx.report(finding(confidence::SUPPORTED).evidence([need, quote(remark)]));
    }
    is_probable
}

/// Whether the cluster has policies of a kind that can open what a NetworkPolicy closes.
pub(super) fn may_be_overruled(cx: &Context<'_>) -> bool {
    let kinds = [
        "CiliumNetworkPolicy",
        "CiliumClusterwideNetworkPolicy",
        "AdminNetworkPolicy",
    ];
    let mut tables = kinds.iter().filter_map(|kind| cx.inventory().custom(kind));
    tables.any(|all| !all.is_empty())
}

/// Reports a port that a Service offers outside the cluster, and that no rule opens to anyone.
pub(crate) fn closes_port(cx: &mut Context<'_>, service: &Service, pod: &Pod) -> bool {
    let is_exposed = matches!(&*service.kind, "LoadBalancer" | "NodePort");
    let policies = if is_exposed || service.ports.len() == 1 {
        isolating(cx, pod, true)
    } else {
        Vec::new()
    };
    let Some(policy) = policies.iter().max_by_key(|policy| policy.rules.len()) else {
        return false;
    };
    let is_closed = |port: &&ServicePort| {
        let target = ports::target(port);
        let number = target.parse().ok().or_else(|| {
            pod.spec
                .all_containers()
                .find_map(|container| ports::number(container, &target))
        });
        number.is_some_and(|number| {
            let names = port_names(pod, number);
            !policies
                .iter()
                .flat_map(|policy| policy.rules_for(true))
                .any(|rule| has_port(rule, number, ports::protocol(&port.protocol), &names))
        })
    };
    let Some(port) = service.ports.iter().find(is_closed) else {
        return false;
    };
    if !is_exposed && super::routes::leading_to(cx, service).is_none() {
        return false;
    }
    if may_be_overruled(cx) {
        return false;
    }
    let object = Kind::NetworkPolicy.at(&policy.meta.key);
    let target = ports::target(port);
    let evidence = vec![
        field(
            &service.reference(),
            &format!("spec.ports[{}].targetPort", port.port),
            &target,
        ),
        field(
            &object,
            "spec.ingress",
            format!("no rule has port {target}"),
        ),
    ];
    cx.fail(
        format!("NetworkPolicy {} closes port {target}", object.key),
        "",
    );
    let finding = Finding::new(
        causes::NETWORK_POLICY_CLOSES_PORT,
        &object,
        confidence::LIKELY,
    )
    .evidence(evidence)
    .fact("port", &target)
    .fact("service", service.meta.name());
    cx.report(finding);
    true
}
