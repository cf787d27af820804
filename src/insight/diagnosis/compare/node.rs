//! The differences between a node and its healthy peers.

use std::collections::BTreeSet;

use super::{
    difference::{Area, Delta, Difference},
    revision::MAX_REPLICAS,
};
use crate::{
    domain::{Conditions, Node, Pod},
    inventory::Inventory,
};

/// Maximum number of peers to compare with.
const MAX_PEERS: usize = 16;
/// The MachineConfig that OpenShift is applying to a node, or has applied.
const MACHINE_CONFIG: &str = "machineconfiguration.openshift.io/desiredConfig";

/// Reads a property of a node; empty if the node does not report it.
type Property = fn(&Node) -> &str;

const PROPERTIES: [(&str, Property); 6] = [
    ("architecture", |node| &node.architecture),
    ("OS image", |node| &node.os_image),
    ("kernel", |node| &node.kernel),
    ("kubelet", |node| &node.kubelet),
    ("container runtime", |node| &node.runtime),
    ("MachineConfig", |node| {
        let config = node.meta.annotations.get(MACHINE_CONFIG);
        config.map_or("", |name| name)
    }),
];

/// Returns the healthy nodes that have the same roles.
pub(crate) fn healthy_peers<'a>(inventory: &'a Inventory, node: &Node) -> Vec<&'a Node> {
    let roles = node.roles();
    let is_peer = |other: &&Node| {
        other.meta.key != node.meta.key
            && other.conditions.as_slice().holds("Ready")
            && other.ailments().next().is_none()
            && other.roles() == roles
    };
    let all = inventory.nodes.iter().map(|other| &**other);
    all.filter(is_peer).take(MAX_PEERS).collect()
}

/// Returns the nodes on which replicas of a failing pod are ready; none if one is ready on the pod's
/// own node.
pub(crate) fn hosts_of_ready_replicas<'a>(inventory: &'a Inventory, pod: &Pod) -> Vec<&'a Node> {
    let owner = pod.meta.controller().into_iter();
    let replicas = owner.flat_map(|owner| inventory.pods_owned_by(&owner.uid).take(MAX_REPLICAS));
    let revision = |pod: &Pod| pod.meta.labels.get("controller-revision-hash").cloned();
    let names: BTreeSet<_> = replicas
        .filter(|replica| replica.is_ready() && revision(replica) == revision(pod))
        .filter_map(|replica| replica.node.as_ref())
        .collect();
    if pod.node.as_ref().is_none_or(|own| names.contains(own)) {
        return Vec::new();
    }
    let nodes = names.into_iter();
    let nodes = nodes.filter_map(|name| inventory.nodes.find("", name));
    nodes.map(|node| &**node).take(MAX_PEERS).collect()
}

/// Returns what sets a node apart from all its peers: a version that none of them has, and the
/// labels and CSI drivers that all of them have.
pub(crate) fn differences(inventory: &Inventory, node: &Node, peers: &[&Node]) -> Vec<Difference> {
    let Some(first) = peers.first() else {
        return Vec::new();
    };
    let versions = PROPERTIES.into_iter().filter_map(|(name, read)| {
        let own = read(node);
        let differs = |peer: &&Node| !read(peer).is_empty() && read(peer) != own;
        let change = Delta::Values(Some(read(first).into()), Some(own.into()));
        (!own.is_empty() && peers.iter().all(differs))
            .then(|| (Area::Node, name.to_owned(), change))
    });
    let labels = first.meta.labels.iter().filter_map(|(key, value)| {
        let is_shared = || peers.iter().all(|peer| peer.meta.labels.has(key));
        let is_role = key.starts_with("node-role.");
        let change = Delta::Values(Some(value.to_string()), None);
        (!node.meta.labels.has(key) && !is_role && is_shared())
            .then(|| (Area::Node, format!("label {key}"), change))
    });
    let drivers = missing_drivers(inventory, node, peers).into_iter();
    let drivers = drivers.map(|driver| {
        let change = Delta::Values(Some("registered".into()), None);
        (Area::Storage, format!("CSI driver {driver}"), change)
    });
    let all = versions.chain(drivers).chain(labels);
    all.map(|(area, field, change)| Difference {
        area,
        container: None,
        field,
        change,
    })
    .collect()
}

/// Returns the CSI drivers that all peers have registered and the node has not.
fn missing_drivers<'a>(inventory: &'a Inventory, node: &Node, peers: &[&Node]) -> Vec<&'a str> {
    let drivers = |node: &Node| -> Option<BTreeSet<&'a str>> {
        let registered = &inventory.csi_nodes.get(&node.meta.key)?.drivers;
        Some(registered.iter().map(|(name, _)| &**name).collect())
    };
    let of_peers = peers.iter().filter_map(|peer| drivers(peer));
    match (of_peers.reduce(|all, next| &all & &next), drivers(node)) {
        (Some(shared), Some(own)) => shared.difference(&own).copied().collect(),
        _ => Vec::new(),
    }
}
