//! The rule for a NetworkPolicy that keeps a pod from an address that is not that of a Service with
//! pods: the API server, the LAN, the internet or a single pod. The client's own policies decide that.

use std::{net::Ipv4Addr, sync::Arc};

use super::{
    network_policy::{isolating, may_be_overruled, name_of, report},
    traffic::{Addresses, control_plane, has_port, obstruction, port_names, selects},
};
use crate::{
    domain::{NetworkPolicy, Peer, Pod, PolicyRule},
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
/// The namespace and the name of that Service.
const API_SERVICE: (&str, &str) = ("default", "kubernetes");

/// A destination as a policy sees it, after the address of a Service was translated.
struct Destination {
    name: String,
    addresses: Addresses,
    ports: Vec<i32>,
    pod: Option<Arc<Pod>>,
}

/// Reports the policy that drops the connection which an error is about. Returns whether there is one.
pub(crate) fn blocks(cx: &mut Context<'_>, client: &Pod, error: &ErrorText, line: &Signal) -> bool {
    let policies = isolating(cx, client, false);
    if policies.is_empty() || !error.has(&DROPPED) || may_be_overruled(cx) {
        return false;
    }
    // A client names the URL first, and then the address that it dialed.
    let named = error.endpoints().into_iter().rev();
    let mut named = named.filter(|at| !at.is_loopback() && *at.host != *client.ip);
    let Some(to) = named.find_map(|at| destination(cx, client, &resolved(at, error))) else {
        return false;
    };
    let is_on_port = |rule: &PolicyRule| {
        to.ports.iter().any(|&port| {
            let names = to.pod.as_ref().map(|pod| port_names(pod, port));
            has_port(rule, port, "TCP", &names.unwrap_or_default())
        })
    };
    let is_selected = |policy: &NetworkPolicy, peer: &Peer| {
        let pod = to.pod.as_ref();
        pod.is_some_and(|pod| selects(cx, policy, peer, pod))
    };
    let from = (client, false);
    let Some(found) = obstruction(cx, from, &to.addresses, &is_on_port, &is_selected) else {
        return false;
    };
    // A selector matches only pods, but the address may be that of a pod which was not read.
    let rules = policies.iter().flat_map(|policy| policy.rules_for(false));
    let rules = rules.filter(|rule| is_on_port(rule));
    let mut peers = rules.flat_map(|rule| rule.peers.iter());
    let level = if to.pod.is_none() && peers.any(|peer| peer.namespaces.present) {
        confidence::STRONG
    } else {
        confidence::CERTAIN
    };
    let before = cx.findings.mark();
    let name = name_of(cx, client);
    if !report(cx, &found, &name, &to.name, line.evidence(), level) {
        return false;
    }
    if let (None, Some(port)) = (&to.pod, to.ports.last()) {
        let fact = Remark::Fact("outside_port", port.to_string());
        cx.findings.remark(before, |_| true, fact);
    }
    let own = client.reference();
    let is_effect =
        |found: &Finding| found.object == own && found.cause == causes::DEPENDENCY_REFUSED;
    cx.findings
        .remark(Mark::START, is_effect, Remark::Superseded);
    true
}

fn is_cluster_name(host: &str) -> bool {
    host.contains(".svc") || !host.contains('.')
}

/// Replaces a name by its address, where an error has both as Java writes them: `db.example/192.0.2.4`.
fn resolved(at: Endpoint, error: &ErrorText) -> Endpoint {
    let pair = error.text.split_once(&format!("{}/", at.host));
    let word = pair.and_then(|(_, rest)| rest.split([']', ':', ' ']).next());
    match word.filter(|word| word.parse::<Ipv4Addr>().is_ok() && !is_cluster_name(&at.host)) {
        Some(ip) => Endpoint {
            host: ip.into(),
            ..at
        },
        None => at,
    }
}

/// Returns what is behind an address, unless that is a Service with pods.
fn destination(cx: &Context<'_>, client: &Pod, at: &Endpoint) -> Option<Destination> {
    let port = at.port?;
    let Some(service) = hostnames::service(cx, client.meta.namespace(), &at.host) else {
        return (!is_cluster_name(&at.host)).then(|| without_service(cx, at, port));
    };
    if !service.selector.is_empty() {
        return None;
    }
    let own = service.ports.iter().find(|own| own.port == port)?;
    let index = cx.index(service.meta.namespace());
    let slices = index.slices(service.meta.name()).iter();
    let endpoints = slices.flat_map(|slice| slice.endpoints.iter());
    let mut addresses = Addresses {
        real: endpoints.filter_map(|(ip, ..)| ip.parse().ok()).collect(),
        dialed: service.cluster_ip.parse().ok(),
        neighbours: Vec::new(),
    };
    let mut name = at.to_string();
    if (&**service.meta.namespace(), &**service.meta.name()) == API_SERVICE {
        name = format!("the API server ({at})");
        addresses.neighbours = control_plane(cx);
    }
    Some(Destination {
        name,
        addresses,
        ports: vec![ports::target(own).parse().unwrap_or(port)],
        pod: None,
    })
}

fn without_service(cx: &Context<'_>, at: &Endpoint, port: i32) -> Destination {
    let inventory = cx.inventory();
    let has_it = |pod: &&Arc<Pod>| *pod.ip == *at.host && !pod.spec.host_network;
    let pods = inventory.pods.iter().filter(has_it);
    let mut to = Destination {
        name: at.to_string(),
        addresses: Addresses::default(),
        ports: vec![port],
        pod: pods.min_by_key(|pod| pod.is_finished()).cloned(),
    };
    // The API server has the first address of the Service network, which may not have been read.
    let (namespace, name) = API_SERVICE;
    let may_be_api = port == 443
        && at.ip().is_some_and(|ip| ip.octets()[3] == 1)
        && inventory.services.find(namespace, name).is_none();
    let ip = at.ip().map(Into::into);
    if may_be_api {
        to.addresses.dialed = ip;
        to.addresses.neighbours = control_plane(cx);
        to.ports.push(API_PORT);
    } else {
        to.addresses.real.extend(ip);
    }
    to
}
