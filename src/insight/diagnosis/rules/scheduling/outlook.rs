//! Checks the scheduler's clauses against the present: which no longer hold, and which never clear.

use super::{
    filters,
    message::{Clause, meaning},
};
use crate::{
    domain::{CompactSort, Conditions, Kind, Node, Pod, Quantity},
    insight::diagnosis::causes,
    inventory::Inventory,
};

/// Whether the objects show that a clause has ceased to be true. The scheduler does not withdraw a
/// message, and may take minutes to try again.
pub(crate) fn is_outdated(inventory: &Inventory, pod: &Pod, clause: &Clause) -> bool {
    let no_node = |is_meant: &dyn Fn(&Node) -> bool| {
        knows_nodes(inventory) && !inventory.nodes.iter().any(|node| is_meant(node))
    };
    match meaning(&clause.reason).map(|(cause, _)| cause) {
        Some(causes::UNBOUND_PVC) => {
            let mut claims = pod
                .claims()
                .map(|key| inventory.claims.get(&key))
                .peekable();
            claims.peek().is_some()
                && claims.all(|claim| claim.is_some_and(|claim| claim.phase == "Bound"))
        }
        Some(causes::NODE_CORDONED) => no_node(&|node| node.unschedulable),
        Some(causes::NODE_NOT_READY) => {
            no_node(&|node| !node.conditions.as_slice().holds("Ready") || is_tainted(pod, node))
        }
        Some(causes::NODE_DISK_PRESSURE) => no_node(&|node| {
            node.conditions.as_slice().holds("DiskPressure") || is_tainted(pod, node)
        }),
        Some(causes::UNTOLERATED_TAINT) => no_node(&|node| is_tainted(pod, node)),
        _ => false,
    }
}

/// Returns the clauses that the scheduler would give now, as far as its filters can be replayed.
pub(crate) fn current_clauses(inventory: &Inventory, pod: &Pod) -> Vec<Clause> {
    let nodes = inventory.nodes.iter();
    let reasons: Option<Vec<String>> = nodes
        .map(|node| filters::refusal(inventory, pod, node))
        .collect();
    let mut reasons = match reasons {
        Some(reasons) if knows_nodes(inventory) => reasons,
        _ => Vec::new(),
    };
    reasons.compact_sort();
    let clause = |same: &[String]| {
        Some(Clause {
            nodes: same.len().try_into().ok()?,
            reason: same.first()?.clone(),
        })
    };
    reasons.chunk_by(|a, b| a == b).filter_map(clause).collect()
}

/// Returns the clause that holds whatever else is freed, uncordoned or tolerated: no node has the
/// labels, the device or the size.
pub(crate) fn permanent<'c>(
    inventory: &Inventory,
    pod: &Pod,
    clauses: &'c [Clause],
) -> Option<&'c Clause> {
    let never_clears = |clause: &&Clause| match clause.reason.strip_prefix("Insufficient ") {
        Some(resource) => exceeded_maximum(inventory, pod, resource).is_some(),
        None => {
            meaning(&clause.reason).is_some_and(|(id, _)| id == causes::NODE_SELECTOR_MISMATCH)
                && knows_nodes(inventory)
                && !inventory.nodes.iter().any(|node| pod.spec.selects(node))
        }
    };
    // A request for CPU or memory can be lowered, but a pod cannot do without its device.
    let is_device = |clause: &&Clause| clause.reason.contains('/');
    let all = clauses.iter().rev();
    all.filter(never_clears).max_by_key(is_device)
}

/// Returns the most that any selected node has of a resource, if the pod requests more.
pub(crate) fn exceeded_maximum(
    inventory: &Inventory,
    pod: &Pod,
    resource: &str,
) -> Option<Quantity> {
    let selected = inventory.nodes.iter().filter(|node| pod.spec.selects(node));
    let sizes = selected.map(|node| {
        // A node that is down may have lost its devices with their plugin.
        let is_known = node.conditions.as_slice().holds("Ready") || !resource.contains('/');
        (is_known && !node.allocatable.is_empty()).then(|| node.allocatable.of(resource))
    });
    let largest = sizes.collect::<Option<Vec<_>>>()?.into_iter().max()?;
    (knows_nodes(inventory) && largest < pod.request(resource)).then_some(largest)
}

fn knows_nodes(inventory: &Inventory) -> bool {
    !inventory.nodes.is_empty() && !inventory.is_only_described(Kind::Node)
}

fn is_tainted(pod: &Pod, node: &Node) -> bool {
    node.taints.iter().any(|taint| !pod.spec.tolerates(taint))
}
