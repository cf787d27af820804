//! Scheduler filters, replayed in order (cordon, taints, selector, the rest) to find the nodes
//! behind a clause. The scheduler only counts them, and newer versions do not name the taint.

use std::collections::BTreeMap;

use crate::{
    domain::{Node, Pod, Quantity, Taint},
    insight::diagnosis::{
        Evidence, causes,
        engine::signal::field,
        rules::scheduling::message::{Clause, meaning},
    },
    inventory::Inventory,
};

/// The clause that newer schedulers use for every taint.
pub(crate) const NAMELESS_TAINT: &str = "node(s) had untolerated taint(s)";

/// The taint of a cordoned node.
const CORDON: &str = "node.kubernetes.io/unschedulable";

fn is_cordoned(pod: &Pod, node: &Node) -> bool {
    let tolerated = |taint: &Taint| &*taint.key == CORDON && pod.spec.tolerates(taint);
    node.unschedulable && !node.taints.iter().any(tolerated)
}

/// The first taint of a node that the pod does not tolerate.
fn taint<'a>(pod: &Pod, node: &'a Node) -> Option<&'a Taint> {
    let first = node
        .taints
        .iter()
        .find(|taint| !pod.spec.tolerates(taint))?;
    if is_cordoned(pod, node) {
        None
    } else {
        Some(first)
    }
}

/// Nodes that pass the cordon and taint filters, and so reach that of the selector.
pub(crate) fn reached_nodes<'a>(
    inventory: &'a Inventory,
    pod: &Pod,
) -> impl Iterator<Item = &'a Node> {
    let nodes = inventory.nodes.iter().map(|node| &**node);
    nodes.filter(|node| !is_cordoned(pod, node) && taint(pod, node).is_none())
}

/// Nodes that pass the cordon, taint and selector filters.
pub(crate) fn eligible_nodes<'a>(
    inventory: &'a Inventory,
    pod: &Pod,
) -> impl Iterator<Item = &'a Node> {
    reached_nodes(inventory, pod).filter(|node| pod.spec.selects(node))
}

/// Allocatable minus requests, for one resource of a node.
pub(crate) fn free(inventory: &Inventory, node: &Node, resource: &str) -> Quantity {
    let requests = inventory.requests_on(node.meta.name());
    let requests = requests.copied().unwrap_or_default();
    let taken = match resource {
        "cpu" => requests.cpu,
        "memory" => requests.memory,
        _ => inventory
            .pods_on(node.meta.name())
            .filter(|pod| !pod.is_finished())
            .map(|pod| pod.request(resource))
            .sum(),
    };
    node.allocatable.of(resource) - taken
}

/// The reason for which the first filter rejects a node, in the scheduler's words.
pub(crate) fn refusal(inventory: &Inventory, pod: &Pod, node: &Node) -> Option<String> {
    if is_cordoned(pod, node) {
        return Some("node(s) were unschedulable".into());
    }
    if let Some(taint) = taint(pod, node) {
        return Some(taint_reason(taint));
    }
    if !pod.spec.selects(node) {
        return Some("node(s) didn't match Pod's node affinity/selector".into());
    }
    let containers = pod.spec.all_containers();
    let mut requested = containers.flat_map(|container| container.requests.iter());
    let (resource, _) =
        requested.find(|(name, _)| free(inventory, node, name) < pod.request(name))?;
    Some(format!("Insufficient {resource}"))
}

fn taint_reason(Taint { key, value, .. }: &Taint) -> String {
    format!("node(s) had untolerated taint {{{key}: {value}}}")
}

/// Replaces the unnamed-taint clause with one clause per taint found on the nodes.
pub(crate) fn with_taints(inventory: &Inventory, pod: &Pod, mut parts: Vec<Clause>) -> Vec<Clause> {
    let Some(at) = parts.iter().position(|part| part.reason == NAMELESS_TAINT) else {
        return parts;
    };
    let mut counts: BTreeMap<String, u32> = BTreeMap::new();
    for taint in inventory.nodes.iter().filter_map(|node| taint(pod, node)) {
        *counts.entry(taint_reason(taint)).or_default() += 1;
    }
    if !counts.is_empty() {
        let named = counts
            .into_iter()
            .map(|(reason, nodes)| Clause { nodes, reason });
        parts.splice(at..=at, named);
    }
    parts
}

/// The nodes behind a clause; empty if their number differs from the scheduler's count.
pub(crate) fn of<'a>(inventory: &'a Inventory, pod: &Pod, part: &Clause) -> Vec<&'a Node> {
    let all = inventory.nodes.iter().map(|node| &**node);
    let lacks = |node: &Node, resource| free(inventory, node, resource) < pod.request(resource);
    let cause = meaning(&part.reason).map(|(cause, _)| cause);
    let nodes: Vec<&Node> = if part.reason.contains("taint") {
        let is_meant = |taint: &Taint| part.reason.contains(&format!("{{{}:", taint.key));
        all.filter(|node| taint(pod, node).is_some_and(is_meant))
            .collect()
    } else if cause == Some(causes::NODE_CORDONED) {
        all.filter(|node| is_cordoned(pod, node)).collect()
    } else if cause == Some(causes::NODE_SELECTOR_MISMATCH) {
        let reached = reached_nodes(inventory, pod);
        reached.filter(|node| !pod.spec.selects(node)).collect()
    } else if let Some(resource) = part.reason.strip_prefix("Insufficient ") {
        eligible_nodes(inventory, pod)
            .filter(|node| lacks(node, resource))
            .collect()
    } else {
        eligible_nodes(inventory, pod).collect()
    };
    if u32::try_from(nodes.len()) == Ok(part.nodes) {
        nodes
    } else {
        Vec::new()
    }
}

/// The untolerated taint of a node, as evidence.
pub(crate) fn taint_evidence(pod: &Pod, node: &Node) -> Option<Evidence> {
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
