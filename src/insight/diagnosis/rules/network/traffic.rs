//! Judges a connection by the NetworkPolicies of one of its ends.
//!
//! A policy sees a packet after the address of a Service was translated, so an `ipBlock` is compared
//! with the address of the pod or server behind it.

use std::{net::IpAddr, sync::Arc};

use super::network_policy::isolating;
use crate::{
    domain::{NetworkPolicy, Peer, Pod, PolicyRule, join_truncated},
    insight::diagnosis::engine::context::Context,
};

/// The number of address blocks that are quoted.
const MAX_BLOCKS: usize = 3;

/// What policies do to a connection, the worst first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Passage {
    Blocked,
    /// The address is not known, and no `ipBlock` covers those near it.
    ProbablyBlocked,
    /// It depends on an address that is not known.
    Unknown,
    Allowed,
}

/// What is known of the address at the other end of a connection.
#[derive(Default)]
pub(super) struct Addresses {
    /// Those that a policy sees. Empty if they are not known.
    pub real: Vec<IpAddr>,
    /// The one that the client dialed, which may be that of a Service.
    pub dialed: Option<IpAddr>,
    /// Others from the same network as the real ones.
    pub neighbours: Vec<IpAddr>,
}

impl Addresses {
    pub(super) fn of_pods<'p>(pods: impl IntoIterator<Item = &'p Pod>) -> Self {
        let real = pods.into_iter().filter_map(|pod| pod.ip.parse().ok());
        Self {
            real: real.collect(),
            ..Self::default()
        }
    }

    fn hints(&self) -> impl Iterator<Item = IpAddr> {
        self.neighbours.iter().copied().chain(self.dialed)
    }

    fn judge(&self, block: &Peer) -> Passage {
        let covers = |address: IpAddr| block.covers(address);
        if self.real.iter().copied().any(covers) {
            return Passage::Allowed;
        }
        if !self.real.is_empty() {
            return Passage::Blocked;
        }
        if block.cidr == "0.0.0.0/0" && block.except.is_empty() {
            return Passage::Allowed;
        }
        let is_excepted = self.hints().any(|hint| block.exception(hint).is_some())
            && !self.neighbours.iter().copied().any(covers);
        let is_outside = !self.neighbours.is_empty() && !self.hints().any(covers);
        if is_excepted || is_outside {
            Passage::ProbablyBlocked
        } else {
            Passage::Unknown
        }
    }

    /// Says which entry of `except` has a real address.
    fn exception(&self, block: &Peer) -> Option<String> {
        self.real.iter().find_map(|address| {
            let part = block.exception(*address)?;
            Some(format!(
                "ipBlock {} excepts {part}, which has {address}",
                block.cidr
            ))
        })
    }

    /// Says why none of these peers is known to allow the connection.
    fn remark(&self, peers: &[&Peer]) -> Option<String> {
        let blocks = Vec::from_iter(peers.iter().filter_map(|peer| peer.block()));
        if blocks.is_empty() {
            return None;
        }
        let blocks = join_truncated(&blocks, MAX_BLOCKS);
        let exception = peers.iter().find_map(|peer| self.exception(peer));
        Some(exception.unwrap_or_else(|| match self.real.first() {
            Some(address) => format!("{address} is not in ipBlock {blocks}"),
            None => format!("the address to compare with ipBlock {blocks} is not known"),
        }))
    }
}

/// The policy to change for a connection that is not known to be allowed.
pub(super) struct Obstruction {
    pub policy: Arc<NetworkPolicy>,
    pub inbound: bool,
    pub passage: Passage,
    /// Why its `ipBlock` does not help, if it has one for the port.
    pub remark: Option<String>,
}

/// Judges a connection by the policies of `pod`. `is_selected` tells whether a peer without an
/// `ipBlock` selects the other end. Returns `None` if the connection is allowed.
pub(super) fn obstruction(
    cx: &Context<'_>,
    (pod, inbound): (&Pod, bool),
    other: &Addresses,
    is_on_port: &dyn Fn(&PolicyRule) -> bool,
    is_selected: &dyn Fn(&NetworkPolicy, &Peer) -> bool,
) -> Option<Obstruction> {
    let judge = |policy: Arc<NetworkPolicy>| {
        let rules = Vec::from_iter(policy.rules_for(inbound).filter(|rule| is_on_port(rule)));
        let peers = Vec::from_iter(rules.iter().flat_map(|rule| rule.peers.iter()));
        let is_open = rules.iter().any(|rule| rule.peers.is_empty());
        let passages = peers.iter().map(|peer| match &*peer.cidr {
            "" if is_selected(&policy, peer) => Passage::Allowed,
            "" => Passage::Blocked,
            _ => other.judge(peer),
        });
        let passage = passages.chain(is_open.then_some(Passage::Allowed)).max();
        let passage = passage.unwrap_or(Passage::Blocked);
        let has_exception = peers.iter().any(|peer| other.exception(peer).is_some());
        // The policy written for this connection is the one to change, not the default deny.
        let rank = (passage, has_exception, policy.peer_count());
        let remark = (passage < Passage::Allowed).then(|| other.remark(&peers));
        let found = Obstruction {
            remark: remark.flatten(),
            policy: policy.clone(),
            inbound,
            passage,
        };
        (rank, found)
    };
    let judged = isolating(cx, pod, inbound).into_iter().map(judge);
    let (_, nearest) = judged.max_by_key(|(rank, _)| *rank)?;
    (nearest.passage < Passage::Allowed).then_some(nearest)
}

/// Whether the selectors of a peer match a pod. A namespace that was not read may have any labels.
pub(super) fn selects(cx: &Context<'_>, policy: &NetworkPolicy, peer: &Peer, pod: &Pod) -> bool {
    let in_namespace = if peer.namespaces.present {
        let namespace = cx.inventory().namespaces.find("", pod.meta.namespace());
        namespace.is_none_or(|namespace| peer.namespaces.matches(&namespace.meta.labels))
    } else {
        pod.meta.namespace() == policy.meta.namespace()
    };
    in_namespace && (!peer.pods.present || peer.pods.matches(&pod.meta.labels))
}

pub(super) fn has_port(rule: &PolicyRule, port: i32, protocol: &str, names: &[&str]) -> bool {
    rule.ports.is_empty()
        || rule
            .ports
            .iter()
            .any(|allowed| allowed.protocol == protocol && allowed.ports.includes(port, names))
}

/// Returns the names that a pod gives to a port.
pub(super) fn port_names(pod: &Pod, number: i32) -> Vec<&str> {
    let containers = pod.spec.all_containers();
    let declared = containers.flat_map(|container| &container.ports);
    let own = declared.filter(|port| port.container == number);
    own.map(|port| &*port.name).collect()
}

/// Returns the addresses of the nodes on which the API server runs.
pub(super) fn control_plane(cx: &Context<'_>) -> Vec<IpAddr> {
    let nodes = cx.inventory().nodes.iter().filter(|node| {
        let labels = &node.meta.labels;
        labels.has("node-role.kubernetes.io/control-plane")
            || labels.has("node-role.kubernetes.io/master")
    });
    nodes.filter_map(|node| node.address.parse().ok()).collect()
}
