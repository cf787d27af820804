//! Which nodes a clause speaks of. The scheduler only counts them, and newer ones do not name a taint either:
//! its filters are gone through again here, in its order (cordon, taints, selector, the rest).

use std::collections::BTreeMap;

use crate::{
    domain::{Node, Pod, Quantity, Taint},
    insight::diagnosis::{
        Evidence,
        engine::signal::field,
        rules::scheduling::message::{Clause, meaning},
    },
    inventory::Inventory,
};

/// What a newer scheduler says of a dead node, a full one and one of the control plane alike.
pub(crate) const NAMELESS_TAINT: &str = "node(s) had untolerated taint(s)";

/// A node that is cordoned but for pods that tolerate this.
const CORDON: &str = "node.kubernetes.io/unschedulable";

fn is_closed(pod: &Pod, node: &Node) -> bool {
    let tolerated = |taint: &Taint| &*taint.key == CORDON && pod.spec.tolerates(taint);
    node.unschedulable && !node.taints.iter().any(tolerated)
}

/// The taint for which a node turns a pod away.
fn taint<'a>(pod: &Pod, node: &'a Node) -> Option<&'a Taint> {
    let first = node.taints.iter().find(|taint| !pod.spec.tolerates(taint));
    first.filter(|_| !is_closed(pod, node))
}

/// Nodes that the pod may go to if there is room.
pub(crate) fn open<'a>(inventory: &'a Inventory, pod: &Pod) -> impl Iterator<Item = &'a Node> {
    let nodes = inventory.nodes.iter().map(|node| &**node);
    nodes.filter(|node| {
        !is_closed(pod, node) && taint(pod, node).is_none() && pod.spec.selects(node)
    })
}

/// What is left of a resource on a node, by requests.
pub(crate) fn free(inventory: &Inventory, node: &Node, resource: &str) -> Quantity {
    let asked = inventory.indexes.asked_by_node.get(node.meta.name());
    let asked = asked.copied().unwrap_or_default();
    let taken = match resource {
        "cpu" => asked.cpu,
        "memory" => asked.memory,
        _ => inventory
            .pods_on(node.meta.name())
            .filter(|pod| !pod.is_finished())
            .map(|pod| pod.request(resource))
            .sum(),
    };
    node.allocatable.of(resource) - taken
}

/// The clauses, with one for each taint that the nodes have in place of the one that names none.
pub(crate) fn with_taints(inventory: &Inventory, pod: &Pod, mut parts: Vec<Clause>) -> Vec<Clause> {
    let Some(at) = parts.iter().position(|part| part.why == NAMELESS_TAINT) else {
        return parts;
    };
    let mut counts: BTreeMap<String, u32> = BTreeMap::new();
    for taint in inventory.nodes.iter().filter_map(|node| taint(pod, node)) {
        let why = format!(
            "node(s) had untolerated taint {{{}: {}}}",
            taint.key, taint.value
        );
        *counts.entry(why).or_default() += 1;
    }
    if !counts.is_empty() {
        let named = counts.into_iter().map(|(why, nodes)| Clause { nodes, why });
        parts.splice(at..=at, named);
    }
    parts
}

/// The nodes of a clause; none where they do not come to the scheduler's count, for then they would be a guess.
pub(crate) fn of<'a>(inventory: &'a Inventory, pod: &Pod, part: &Clause) -> Vec<&'a Node> {
    let all = inventory.nodes.iter().map(|node| &**node);
    let lacks = |node: &Node, resource| free(inventory, node, resource) < pod.request(resource);
    let cause = meaning(&part.why).map(|(cause, _)| cause);
    let nodes: Vec<&Node> = if part.why.contains("taint") {
        let is_meant = |taint: &Taint| part.why.contains(&format!("{{{}:", taint.key));
        all.filter(|node| taint(pod, node).is_some_and(is_meant))
            .collect()
    } else if cause == Some("node-cordoned") {
        all.filter(|node| is_closed(pod, node)).collect()
    } else if cause == Some("node-selector-mismatch") {
        let reached = all.filter(|node| !is_closed(pod, node) && taint(pod, node).is_none());
        reached.filter(|node| !pod.spec.selects(node)).collect()
    } else if let Some(resource) = part.why.strip_prefix("Insufficient ") {
        open(inventory, pod)
            .filter(|node| lacks(node, resource))
            .collect()
    } else {
        open(inventory, pod).collect()
    };
    if u32::try_from(nodes.len()) == Ok(part.nodes) {
        nodes
    } else {
        Vec::new()
    }
}

/// The taint of a node that keeps the pod away, as proof.
pub(crate) fn proof(pod: &Pod, node: &Node) -> Option<Evidence> {
    let Taint {
        key, value, effect, ..
    } = taint(pod, node)?;
    let is = if value.is_empty() { "" } else { "=" };
    Some(field(
        &node.reference(),
        "spec.taints",
        format!("{key}{is}{value}:{effect}"),
    ))
}
