//! Rules for why the name of an existing Service does not resolve: the pod's DNS settings, a
//! NetworkPolicy, or cluster DNS itself.

use std::{net::IpAddr, sync::Arc};

use super::{
    network_policy::{isolating, name_of, report},
    service::live_pods,
    traffic::{Addresses, Passage, has_port, obstruction, selects},
};
use crate::{
    domain::{DnsPolicy, NetworkPolicy, Peer, Pod, PolicyRule},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::Finding,
            signal::{Signal, field},
        },
        lookup::workloads,
        rules::workload,
        spec::endpoints,
    },
};

/// The namespaces of cluster DNS, each with a part of the names of its pods.
const DNS_PODS: [(&str, &str); 3] = [
    ("openshift-dns", "dns-default-"),
    ("kube-system", "coredns-"),
    ("kube-system", "kube-dns-"),
];
/// How a lookup fails that may succeed later.
const TEMPORARY: [&str; 3] = ["emporary", "EAI_AGAIN", "Try again"];
/// How a lookup fails that a name server has answered.
const ANSWERED: [&str; 6] = [
    "misbehaving",
    "no such host",
    "NXDOMAIN",
    "ENOTFOUND",
    "not known",
    "does not resolve",
];

/// Returns evidence and a description of the setting that stops a pod from using cluster DNS.
pub(crate) fn own_settings(cx: &Context<'_>, pod: &Pod) -> Option<(Evidence, String)> {
    let object = pod.reference();
    let servers = &pod.spec.nameservers;
    match pod.spec.dns_policy {
        DnsPolicy::None if servers.iter().any(|server| is_cluster_dns(cx, server)) => None,
        DnsPolicy::None => {
            let servers = servers.join(", ");
            let description = format!("dnsPolicy None and dnsConfig.nameservers {servers}");
            Some((
                field(&object, "spec.dnsConfig.nameservers", servers),
                description,
            ))
        }
        DnsPolicy::Default => Some((
            field(&object, "spec.dnsPolicy", "Default"),
            "dnsPolicy Default".into(),
        )),
        DnsPolicy::ClusterFirst if pod.spec.host_network => {
            let description = "hostNetwork without dnsPolicy ClusterFirstWithHostNet";
            Some((
                field(&object, "spec.hostNetwork", "true"),
                description.into(),
            ))
        }
        _ => None,
    }
}

/// Whether a name server is a Service, the node-local cache, or a sidecar: each may forward to cluster DNS.
fn is_cluster_dns(cx: &Context<'_>, server: &str) -> bool {
    server.starts_with("169.254.") || server.starts_with("127.") || cx.service_at(server).is_some()
}

/// Reports a pod that needs a name from cluster DNS but does not use it. Returns whether that is so.
pub(crate) fn is_bypassed(
    cx: &mut Context<'_>,
    pod: &Pod,
    host: &str,
    need: Evidence,
    confidence: f64,
) -> bool {
    let Some((setting, description)) = own_settings(cx, pod) else {
        return false;
    };
    cx.fail(
        format!("Pod {} does not use cluster DNS", pod.meta.key),
        &description,
    );
    let facts = [("settings", &*description), ("host", host)];
    let values = Comparison::between(need, setting);
    let cause = causes::POD_DNS_SETTINGS;
    let finding = Finding::new(cause, &pod.reference(), confidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}

/// Returns whether a lookup failed on its way to cluster DNS, and not because of the name.
pub(crate) fn is_broken(
    cx: &mut Context<'_>,
    pod: &Pod,
    signal: &Signal,
    host: &str,
    exists: bool,
    is_unanswered: bool,
) -> bool {
    let is_outside = !exists && host.contains('.') && !host.contains(".svc");
    let confidence = if exists {
        confidence::CERTAIN
    } else {
        confidence::STRONG
    };
    // "no such host" is a valid response. DNS itself is suspect only if the name exists or there
    // was no response.
    let is_temporary = TEMPORARY.iter().any(|words| signal.text.contains(words));
    let may_be_lost = exists || is_temporary || is_unanswered;
    let bypasses = |cx: &mut Context<'_>| is_bypassed(cx, pod, host, signal.evidence(), confidence);
    if !is_outside && bypasses(cx) {
        return true;
    }
    // Java and curl have the same words for an unknown name and for a lost query.
    let was_answered = ANSWERED.iter().any(|words| signal.text.contains(words));
    let is_blocked = (may_be_lost || !was_answered)
        && policy_blocks(cx, pod, signal, may_be_lost && !was_answered);
    if is_outside && !is_blocked && pod.spec.dns_policy == DnsPolicy::None && bypasses(cx) {
        return true;
    }
    may_be_lost && cluster_dns_is_down(cx, signal) || is_blocked
}

/// Returns the address of the name server that an error names.
pub(crate) fn server_in(error: &str) -> Option<IpAddr> {
    let named = endpoints::in_text(error).into_iter();
    let mut servers = named.filter(|at| at.port == Some(53) && !at.is_loopback());
    servers.find_map(|at| at.ip()).map(Into::into)
}

/// Reports an egress policy that keeps a pod from its name server. Returns whether there is one.
/// A policy that may allow it counts only if the query is known to be lost.
fn policy_blocks(cx: &mut Context<'_>, pod: &Pod, signal: &Signal, is_lost: bool) -> bool {
    if isolating(cx, pod, false).is_empty() {
        return false;
    }
    let has_own = matches!(pod.spec.dns_policy, DnsPolicy::None | DnsPolicy::Default);
    let configured = pod.spec.nameservers.first().filter(|_| has_own);
    let dialed = server_in(&signal.text).or_else(|| configured?.parse().ok());
    let is_inside = !has_own || dialed.is_some_and(|ip| is_cluster_dns(cx, &ip.to_string()));
    let is_node_cache = matches!(dialed, Some(IpAddr::V4(ip)) if ip.is_link_local());
    let (servers, addresses) = if is_inside && !is_node_cache {
        let servers = dns_pods(cx, dialed);
        let addresses = Addresses {
            dialed,
            neighbours: Addresses::of_pods([pod]).real,
            ..Addresses::of_pods(servers.iter().map(Arc::as_ref))
        };
        (servers, addresses)
    } else {
        let addresses = Addresses {
            real: Vec::from_iter(dialed),
            ..Addresses::default()
        };
        (Vec::new(), addresses)
    };
    let ports = dns_ports(cx, is_inside);
    let is_on_port = |rule: &PolicyRule| {
        let mut ports = ports.iter();
        ports.any(|&port| has_port(rule, port, "UDP", &["dns"]))
    };
    let is_selected = |policy: &NetworkPolicy, peer: &Peer| match &servers[..] {
        [] => is_inside && peer.namespaces.present,
        all => all.iter().any(|server| selects(cx, policy, peer, server)),
    };
    let Some(found) = obstruction(cx, (pod, false), &addresses, &is_on_port, &is_selected) else {
        return false;
    };
    if !is_lost && found.passage != Passage::Blocked {
        return false;
    }
    let server = match dialed {
        _ if is_inside => "cluster DNS".into(),
        Some(ip) => format!("name server {ip}"),
        None => "the node's name server".into(),
    };
    let to = format!("{server} (port {})", ports[0]);
    let client = name_of(cx, pod);
    let need = signal.evidence();
    report(cx, &found, &client, &to, need, confidence::CERTAIN)
}

/// Returns the pods of the Service that was dialed, or else those of cluster DNS.
fn dns_pods(cx: &Context<'_>, dialed: Option<IpAddr>) -> Vec<Arc<Pod>> {
    if let Some(service) = dialed.and_then(|ip| cx.service_at(&ip.to_string())) {
        return live_pods(cx, &service);
    }
    let pods = DNS_PODS.iter().flat_map(|&(namespace, part)| {
        let pods = cx.inventory().pods.in_namespace(namespace);
        pods.filter(move |pod| pod.meta.name().contains(part) && !pod.is_finished())
    });
    pods.cloned().collect()
}

/// The ports on which a name server may listen, the likeliest first. A policy sees the port of the
/// server's pod, not that of its Service, and OpenShift's DNS pods listen on 5353.
fn dns_ports(cx: &Context<'_>, is_cluster_dns: bool) -> &'static [i32] {
    let inventory = cx.inventory();
    let is_openshift = !inventory.identity.openshift.is_empty()
        || inventory.namespaces.find("", "openshift-dns").is_some()
        || inventory
            .pods
            .in_namespace("openshift-dns")
            .next()
            .is_some();
    match (is_cluster_dns, is_openshift) {
        (true, true) => &[5353],
        (true, false) => &[53, 5353],
        (false, _) => &[53],
    }
}

fn cluster_dns_is_down(cx: &mut Context<'_>, signal: &Signal) -> bool {
    let inventory = cx.inventory();
    let servers = [
        inventory.deployments.find("kube-system", "coredns"),
        inventory.daemon_sets.find("openshift-dns", "dns-default"),
    ];
    let Some(server) = servers
        .into_iter()
        .flatten()
        .find(|workload| workload.ready == 0)
    else {
        return false;
    };
    let before = cx.findings.mark();
    cx.descend(&server.reference(), |cx| {
        workload::examine(cx, server);
    });
    cx.fail("Cluster DNS has no ready pod", server.ready_words());
    let finding = Finding::new(
        causes::CLUSTER_DNS_DOWN,
        &server.reference(),
        confidence::CERTAIN,
    )
    .confirmed_by(Comparison::between(
        signal.evidence(),
        workloads::counts(server),
    ));
    cx.report(finding);
    cx.demote_if_deeper(causes::CLUSTER_DNS_DOWN, before);
    true
}
