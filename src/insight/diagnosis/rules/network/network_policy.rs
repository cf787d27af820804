//! Rules for NetworkPolicies that block a pod from a Service that it needs.
//!
//! An `ipBlock` counts as allowing the traffic: whether it covers pod addresses depends on the
//! network plugin.

use std::sync::Arc;

use crate::{
    domain::{DnsPolicy, Kind, NetworkPolicy, Peer, Pod, PolicyRule, Service, ServicePort},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::Finding,
            signal::{Signal, field},
        },
        rules::network::service,
        spec::ports,
    },
};

/// A connection to a port of a pod.
struct Connection<'p> {
    from: &'p Pod,
    to: &'p Pod,
    port: i32,
    protocol: &'p str,
}

/// Reports a policy that blocks a client from a Service that it needs. Returns whether one does.
pub(crate) fn blocks(
    cx: &mut Context<'_>,
    client: &Pod,
    service: &Service,
    port: Option<i32>,
    need: Evidence,
    confidence: f64,
) -> bool {
    let Some((policy, inbound, port)) = blocking(cx, client, service, port) else {
        return false;
    };
    let client = name_of(cx, client);
    let to = format!("{}:{port}", service.meta.name());
    report(cx, &policy, inbound, &client, &to, need, confidence);
    true
}

pub(super) fn name_of(cx: &Context<'_>, client: &Pod) -> String {
    cx.inventory().workload_of(&client.reference()).short()
}

/// Checks a webhook that times out. The API server is no pod, so only a rule without peers or with an
/// `ipBlock` is sure to let it in. Some network plugins also give it the labels of a namespace.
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
        |peer: &Peer| !peer.cidr.is_empty() || peer.namespaces.present && !peer.pods.present;
    let allows = |policy: &Arc<NetworkPolicy>| {
        policy.rules_for(true).any(|rule| {
            is_served(rule) && (rule.peers.is_empty() || rule.peers.iter().any(may_be_api_server))
        })
    };
    let policies = isolating(cx, pod, true);
    let Some(policy) = policies.first() else {
        return;
    };
    if policies.iter().any(allows) {
        return;
    }
    let before = cx.findings.mark();
    let client = "the API server";
    let to = service.meta.name();
    report(
        cx,
        policy,
        true,
        client,
        to,
        timeout.clone(),
        confidence::CERTAIN,
    );
    cx.demote_if_deeper(causes::WEBHOOK_UNAVAILABLE, before);
}

/// Whether a pod's egress is restricted, and no rule lets it reach a DNS port.
pub(crate) fn blocks_dns(cx: &mut Context<'_>, pod: &Pod, signal: &Signal) -> bool {
    let policies = isolating(cx, pod, false);
    let ports = dns_ports(cx, pod);
    let allows = |policy: &Arc<NetworkPolicy>| {
        policy.rules_for(false).any(|rule| {
            let leaves_namespace = rule.peers.is_empty()
                || rule
                    .peers
                    .iter()
                    .any(|peer| peer.namespaces.present || !peer.cidr.is_empty());
            leaves_namespace
                && ports
                    .iter()
                    .any(|&port| has_port(rule, port, "UDP", &["dns"]))
        })
    };
    let Some(policy) = policies.first() else {
        return false;
    };
    if policies.iter().any(allows) {
        return false;
    }
    let to = format!("cluster DNS (port {})", ports[0]);
    let client = name_of(cx, pod);
    let need = signal.evidence();
    report(cx, policy, false, &client, &to, need, confidence::CERTAIN);
    true
}

/// The ports on which a pod's DNS server may listen, the likeliest first. A policy sees the port of the
/// server's pod, not that of its Service, and OpenShift's DNS pods listen on 5353.
fn dns_ports(cx: &Context<'_>, pod: &Pod) -> &'static [i32] {
    let inventory = cx.inventory();
    let is_openshift = !inventory.identity.openshift.is_empty()
        || inventory.namespaces.find("", "openshift-dns").is_some();
    let uses_cluster_dns = !matches!(pod.spec.dns_policy, DnsPolicy::None | DnsPolicy::Default);
    if is_openshift && uses_cluster_dns {
        &[5353]
    } else {
        &[53, 5353]
    }
}

/// Returns the policy that blocks a client from a Service, whether it blocks ingress, and the
/// Service's port.
pub(crate) fn blocking(
    cx: &Context<'_>,
    client: &Pod,
    service: &Service,
    port: Option<i32>,
) -> Option<(Arc<NetworkPolicy>, bool, i32)> {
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
    let connection = Connection {
        from: client,
        to,
        port: to
            .spec
            .all_containers()
            .find_map(|container| ports::number(container, &target))?,
        protocol: ports::protocol(&port.protocol),
    };
    [true, false].into_iter().find_map(|inbound| {
        let policies = isolating(cx, if inbound { to } else { client }, inbound);
        let blocked = !policies
            .iter()
            .any(|policy| allows(cx, policy, &connection, inbound));
        if !blocked {
            return None;
        }
        // The policy written for this pod is the one to change, not the default deny.
        let policy = policies
            .into_iter()
            .max_by_key(|policy| policy.peer_count())?;
        Some((policy, inbound, port.port))
    })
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

fn allows(
    cx: &Context<'_>,
    policy: &NetworkPolicy,
    connection: &Connection<'_>,
    inbound: bool,
) -> bool {
    let other = if inbound {
        connection.from
    } else {
        connection.to
    };
    let declared = connection
        .to
        .spec
        .all_containers()
        .flat_map(|container| &container.ports);
    let names: Vec<&str> = declared
        .filter(|port| port.container == connection.port)
        .map(|port| &*port.name)
        .collect();
    let is_peer = |peer: &Peer| {
        let in_namespace = if peer.namespaces.present {
            let namespace = cx.inventory().namespaces.find("", other.meta.namespace());
            namespace.is_none_or(|namespace| peer.namespaces.matches(&namespace.meta.labels))
        } else {
            other.meta.namespace() == policy.meta.namespace()
        };
        !peer.cidr.is_empty()
            || in_namespace && (!peer.pods.present || peer.pods.matches(&other.meta.labels))
    };
    policy.rules_for(inbound).any(|rule| {
        (rule.peers.is_empty() || rule.peers.iter().any(is_peer))
            && has_port(rule, connection.port, connection.protocol, &names)
    })
}

pub(super) fn has_port(rule: &PolicyRule, port: i32, protocol: &str, names: &[&str]) -> bool {
    rule.ports.is_empty()
        || rule
            .ports
            .iter()
            .any(|allowed| allowed.protocol == protocol && allowed.ports.includes(port, names))
}

pub(super) fn report(
    cx: &mut Context<'_>,
    policy: &NetworkPolicy,
    inbound: bool,
    client: &str,
    destination: &str,
    need: Evidence,
    confidence: f64,
) {
    let key = &policy.meta.key;
    let cause = causes::NETWORK_POLICY_BLOCKS;
    let object = Kind::NetworkPolicy.at(key);
    let direction = if inbound { "ingress" } else { "egress" };
    let gap = format!("no rule allows {client} to {destination}");
    cx.fail(format!("NetworkPolicy {key} blocks {destination}"), &gap);
    let values = Comparison::between(need, field(&object, &format!("spec.{direction}"), gap));
    let facts = [
        ("client", client),
        ("destination", destination),
        ("direction", direction),
    ];
    let finding = Finding::new(cause, &object, confidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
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
            let declared = pod
                .spec
                .all_containers()
                .flat_map(|container| &container.ports);
            let names: Vec<&str> = declared
                .filter(|own| own.container == number)
                .map(|own| &*own.name)
                .collect();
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
