//! The bounds on a new resource limit: LimitRanges and nodes.

use super::failing::Failing;
use crate::{
    domain::{Quantity, edit::Proposal},
    inventory::Inventory,
};

const REQUEST_WRITTEN: &str =
    "The present request is written out, because it would otherwise rise with the limit.";
const BURSTABLE: &str = "The request stays, so the pod's QoS class becomes Burstable.";
const REQUEST_RISES: &str = "The request rises with the limit, because the source has no place for it: the pod needs that much room on a node.";

impl Proposal {
    /// Returns only the higher limit, if the other edit writes out the request that it implied.
    pub(crate) fn without_kept_request(&self) -> Option<Self> {
        let at = self.notes.iter().position(|note| note == REQUEST_WRITTEN)?;
        let mut rest = self.clone();
        rest.edits.truncate(1);
        rest.notes[at] = REQUEST_RISES.into();
        rest.notes.retain(|note| note != BURSTABLE);
        Some(rest)
    }
}

/// Returns the highest limit that the LimitRanges and the nodes allow, and what sets it.
pub(super) fn ceiling(
    inventory: &Inventory,
    failing: &Failing<'_>,
    resource: &str,
) -> Option<(Quantity, String)> {
    let containers = failing.pod.spec.containers.iter();
    let others = containers.filter(|other| other.name != failing.container.name);
    let others: Quantity = others.map(|other| other.limits.of(resource)).sum();
    let ranges = inventory
        .limit_ranges
        .in_namespace(failing.pod.meta.namespace());
    let of_ranges = ranges.flat_map(|range| {
        range.items.iter().filter_map(move |item| {
            let most = match &*item.kind {
                "Container" => item.max.get(resource)?,
                "Pod" => item.max.get(resource)? - others,
                _ => return None,
            };
            Some((most, format!("LimitRange {}", range.meta.name())))
        })
    });
    let nodes = inventory.nodes.iter();
    let largest = nodes
        .filter_map(|node| node.allocatable.get(resource))
        .max();
    let of_nodes = largest.map(|most| (most, "the largest node".to_owned()));
    of_ranges.chain(of_nodes).min()
}

/// Returns what the failing container requests now. Without a request, that is its limit.
pub(super) fn running_request(failing: &Failing<'_>, resource: &str) -> Quantity {
    let container = failing.container;
    let request = container.requests.get(resource);
    request.unwrap_or_else(|| container.limits.of(resource))
}

/// Says what follows from keeping the request while the limit rises.
pub(super) fn request_notes(failing: &Failing<'_>, is_declared: bool) -> Vec<String> {
    let written = (!is_declared).then_some(REQUEST_WRITTEN);
    let class = (failing.pod.qos == "Guaranteed").then_some(BURSTABLE);
    written.into_iter().chain(class).map(String::from).collect()
}
