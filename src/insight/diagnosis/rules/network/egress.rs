//! The rule for a NetworkPolicy that keeps a pod from an address that is no pod: the API server, the
//! LAN or the internet. The client's own policies decide that.

use std::{net::IpAddr, sync::Arc};

use super::network_policy::{has_port, isolating, may_be_overruled, name_of, report};
use crate::{
    domain::{Peer, Pod, PolicyRule, cidr::cidr_contains},
    insight::diagnosis::{
        causes, confidence,
        engine::{
            context::Context,
            findings::{Finding, Mark, Remark},
            signal::Signal,
        },
        logs::error_text::ErrorText,
        lookup::hostnames,
        spec::{endpoints::Endpoint, ports},
    },
};

/// How a connection fails whose packets are dropped, in lower case.
const DROPPED: [&str; 5] = [
    "timeout",
    "timed out",
    "timedout",
    "deadline exceeded",
    "no route to host",
];
/// The port on which the API server listens behind its Service.
const API_PORT: i32 = 6443;

/// A destination as a policy sees it, after the address of a Service was translated.
struct Destination {
    name: String,
    /// Empty if they are not known.
    addresses: Vec<IpAddr>,
    ports: Vec<i32>,
}

/// Reports the policy that drops the connection which an error is about. Returns whether there is one.
pub(crate) fn blocks(cx: &mut Context<'_>, client: &Pod, error: &ErrorText, line: &Signal) -> bool {
    let policies = isolating(cx, client, false);
    if policies.is_empty()
        || !error.has(&DROPPED)
        || error.has(&["lookup "])
        || may_be_overruled(cx)
    {
        return false;
    }
    // A client names the URL first, and then the address that it dialed.
    let named = error.endpoints().into_iter().rev();
    let mut named = named.filter(|at| !at.is_loopback() && *at.host != *client.ip);
    let Some(to) = named.find_map(|at| destination(cx, client, &at)) else {
        return false;
    };
    let rules = policies.iter().flat_map(|policy| policy.rules_for(false));
    let on_port = |rule: &&PolicyRule| {
        to.ports
            .iter()
            .any(|port| has_port(rule, *port, "TCP", &[]))
    };
    let rules: Vec<&PolicyRule> = rules.filter(on_port).collect();
    let covers = |peer: &Peer| {
        let mut addresses = to.addresses.iter();
        !peer.cidr.is_empty()
            && (to.addresses.is_empty() || addresses.any(|ip| cidr_contains(&peer.cidr, *ip)))
    };
    if rules
        .iter()
        .any(|rule| rule.peers.is_empty() || rule.peers.iter().any(covers))
    {
        return false;
    }
    // A selector matches only pods, but the address may be that of a pod which was not read.
    let mut peers = rules.iter().flat_map(|rule| rule.peers.iter());
    let level = if peers.any(|peer| peer.namespaces.present) {
        confidence::STRONG
    } else {
        confidence::CERTAIN
    };
    // The policy written for this pod is the one to change, not the default deny.
    let Some(policy) = policies.iter().max_by_key(|policy| policy.peer_count()) else {
        return false;
    };
    let before = cx.findings.mark();
    report(
        cx,
        policy,
        false,
        &name_of(cx, client),
        &to.name,
        line.evidence(),
        level,
    );
    let ports = Vec::from_iter(to.ports.last().map(i32::to_string)).concat();
    cx.findings
        .remark(before, |_| true, Remark::Fact("outside_port", ports));
    let own = client.reference();
    let is_effect =
        |found: &Finding| found.object == own && found.cause == causes::DEPENDENCY_REFUSED;
    cx.findings
        .remark(Mark::START, is_effect, Remark::Superseded);
    true
}

/// Returns what is behind an address, unless that is a pod.
fn destination(cx: &Context<'_>, client: &Pod, at: &Endpoint) -> Option<Destination> {
    let inventory = cx.inventory();
    let port = at.port?;
    let Some(service) = hostnames::service(cx, client.meta.namespace(), &at.host) else {
        let is_pod = |pod: &Arc<Pod>| *pod.ip == *at.host && !pod.spec.host_network;
        if at.host.contains(".svc") || !at.host.contains('.') || inventory.pods.iter().any(is_pod) {
            return None;
        }
        // The API server has the first address of the Service network, which may not have been read.
        let may_be_api = port == 443 && at.ip().is_some_and(|ip| ip.octets()[3] == 1);
        return Some(Destination {
            name: at.to_string(),
            addresses: match at.ip() {
                Some(ip) if !may_be_api => vec![ip.into()],
                _ => Vec::new(),
            },
            ports: [port]
                .into_iter()
                .chain(may_be_api.then_some(API_PORT))
                .collect(),
        });
    };
    if !service.selector.is_empty() {
        return None;
    }
    let own = service.ports.iter().find(|own| own.port == port)?;
    let index = cx.index(service.meta.namespace());
    let slices = index.slices(service.meta.name()).iter();
    let endpoints = slices.flat_map(|slice| slice.endpoints.iter());
    let name = match (&**service.meta.namespace(), &**service.meta.name()) {
        ("default", "kubernetes") => format!("the API server ({at})"),
        _ => at.to_string(),
    };
    Some(Destination {
        name,
        addresses: endpoints.filter_map(|(ip, ..)| ip.parse().ok()).collect(),
        ports: vec![ports::target(own).parse().unwrap_or(port)],
    })
}
