//! Finds why a pod cannot run where its PVs are: no node has their labels, or the node is cordoned,
//! is not ready or is excluded by the pod itself.

use super::{MAX_NAMED, filters, labels};
use crate::{
    domain::{Conditions, Node, ObjectRef, Pod, Volume, join_truncated},
    insight::diagnosis::{Evidence, engine::signal::field},
    inventory::Inventory,
};

/// Returns the facts of the PV that keeps the pod from running, and quotes the node affinity of all.
pub(super) fn facts(
    inventory: &Inventory,
    pod: &Pod,
    evidence: &mut Vec<Evidence>,
) -> Vec<(&'static str, String)> {
    for volume in volumes(inventory, pod) {
        for want in labels::of_terms(&volume.node_affinity) {
            let text = format!(
                "{} {} [{}]",
                want.key,
                want.operator,
                want.values.join(", ")
            );
            evidence.push(field(
                &volume.reference(),
                "spec.nodeAffinity.required",
                text,
            ));
        }
    }
    let Some(volume) = blocking(inventory, pod) else {
        return Vec::new();
    };
    let required = || labels::of_terms(&volume.node_affinity);
    let pinned: Vec<String> = required().map(|want| want.values.join(", ")).collect();
    let mut facts = vec![
        ("volume", volume.meta.name().to_string()),
        ("pinned", pinned.join(", ")),
        ("reclaim", volume.reclaim.to_string()),
    ];
    let nodes = allowed(inventory, volume);
    if let Some(node) = only_closed(&nodes) {
        let name = node.meta.name().to_string();
        facts.extend(node.unschedulable.then(|| ("cordoned", name.clone())));
        facts.push(("closed", name));
    } else if let Some(first) = nodes.first() {
        let names: Vec<&str> = nodes.iter().map(|node| &**node.meta.name()).collect();
        facts.push(("allowed", join_truncated(&names, MAX_NAMED)));
        facts.extend(filters::refusal(inventory, pod, first).map(|why| ("refusal", why)));
    } else if let Some(unmet) = labels::unmet(inventory, required()).next() {
        facts.push(("label", unmet.key.to_string()));
        facts.extend(labels::near(inventory, unmet).map(|near| ("near", near.to_owned())));
        facts.extend(labels::offered(inventory, required()).map(|offered| ("offered", offered)));
    }
    facts
}

/// Returns the object to change, unless that is the pod: a PV that fits no node, or its closed node.
pub(super) fn object(inventory: &Inventory, pod: &Pod) -> Option<ObjectRef> {
    let volume = blocking(inventory, pod)?;
    let nodes = allowed(inventory, volume);
    if nodes.is_empty() && labels::are_known(inventory) {
        return Some(volume.reference());
    }
    Some(only_closed(&nodes)?.reference())
}

/// Returns the PVs of a pod that have a node affinity.
fn volumes<'a>(inventory: &'a Inventory, pod: &Pod) -> Vec<&'a Volume> {
    let claims = pod.claims().filter_map(|key| inventory.claims.get(&key));
    let volumes = claims.filter_map(|claim| inventory.volumes.find("", &claim.volume));
    let pinned = volumes.filter(|volume| !volume.node_affinity.is_empty());
    pinned.map(|volume| &**volume).collect()
}

/// Returns the PV that leaves the pod the fewest nodes.
fn blocking<'a>(inventory: &'a Inventory, pod: &Pod) -> Option<&'a Volume> {
    volumes(inventory, pod).into_iter().min_by_key(|volume| {
        let nodes = allowed(inventory, volume);
        let is_usable = |node: &&Node| filters::refusal(inventory, pod, node).is_none();
        (
            !nodes.is_empty(),
            only_closed(&nodes).is_none(),
            nodes.iter().any(is_usable),
        )
    })
}

fn allowed<'a>(inventory: &'a Inventory, volume: &Volume) -> Vec<&'a Node> {
    let nodes = inventory.nodes.iter().map(|node| &**node);
    let terms = &volume.node_affinity;
    nodes
        .filter(|node| terms.iter().any(|term| term.accepts(node)))
        .collect()
}

/// Returns the only node, if it is cordoned or not ready.
fn only_closed<'a>(nodes: &[&'a Node]) -> Option<&'a Node> {
    match *nodes {
        [node] if node.unschedulable || !node.conditions.as_slice().holds("Ready") => Some(node),
        _ => None,
    }
}
