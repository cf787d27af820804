//! Whether an application brings a LimitRange, and whether it fits the one that its namespace has.

use super::{Site, neighbours::pod_spec, resources};
use crate::{
    domain::{Declared, Quantity, json::text},
    insight::capacity::Footprint,
};

const RESOURCES: [&str; 2] = ["cpu", "memory"];

/// A LimitRange in the checkout or the cluster.
struct Existing<'a> {
    name: &'a str,
    source: &'a str,
    /// The least and the most that it allows a container, for each of [`RESOURCES`].
    bounds: [[Option<Quantity>; 2]; 2],
}

/// Whether the application brings a LimitRange. It would put limits on pods that already run in the
/// namespace, so there is none if the namespace is in use.
pub(super) fn is_needed(
    site: Site<'_>,
    (namespace, name): (&str, &str),
    size: &Footprint,
    notes: &mut Vec<String>,
) -> bool {
    if let Some(range) = declared(site, namespace).or_else(|| live(site, namespace)) {
        notes.push(format!(
            "LimitRange {}: from {}. It applies to {namespace}, so no other is written.",
            range.name, range.source
        ));
        notes.extend(range.rejections(size));
        return false;
    }
    let is_in_use = site.inventory.pods.in_namespace(namespace).next().is_some()
        || site
            .checkout
            .iter()
            .any(|object| may_run_pods_in(object, namespace));
    if is_in_use {
        notes.push(format!(
            "There is no LimitRange, because it would also limit the pods that run in {namespace}."
        ));
    } else if namespace != name {
        notes.push(format!(
            "The LimitRange gives default limits to every pod in {namespace}."
        ));
    }
    !is_in_use
}

/// An Application counts, because its objects may come from a chart or another repository.
pub(super) fn may_run_pods_in(object: &Declared, namespace: &str) -> bool {
    match object.kind() {
        "Application" => object.text("/spec/destination/namespace") == Some(namespace),
        "HelmRelease" | "VirtualMachine" => object.namespace == namespace,
        _ => object.namespace == namespace && pod_spec(&object.manifest).is_some(),
    }
}

fn declared<'a>(site: Site<'a>, namespace: &str) -> Option<Existing<'a>> {
    let range = site
        .declared("LimitRange")
        .find(|range| range.namespace == namespace)?;
    let mut items = range.items("/spec/limits").iter();
    let item = items.find(|item| item["type"] == "Container");
    let bound = |side: &str, resource: &str| -> Option<Quantity> {
        let value = &item?[side][resource];
        if value.is_number() {
            value.to_string().parse().ok()
        } else {
            text(value).parse().ok()
        }
    };
    Some(Existing {
        name: &range.name,
        source: &range.origin,
        bounds: RESOURCES.map(|resource| [bound("min", resource), bound("max", resource)]),
    })
}

fn live<'a>(site: Site<'a>, namespace: &str) -> Option<Existing<'a>> {
    let mut ranges = site.inventory.limit_ranges.iter();
    let range = ranges.find(|range| **range.meta.namespace() == *namespace)?;
    let item = range.items.iter().find(|item| &*item.kind == "Container");
    let bounds = RESOURCES.map(|resource| {
        item.map_or([None, None], |item| {
            [item.min.get(resource), item.max.get(resource)]
        })
    });
    Some(Existing {
        name: range.meta.name(),
        source: "the cluster",
        bounds,
    })
}

impl Existing<'_> {
    /// Returns a note for each resource for which it rejects a container of this size.
    fn rejections(&self, size: &Footprint) -> Vec<String> {
        let requests = [size.cpu, size.memory];
        let limits = resources::limits(size);
        let notes = RESOURCES.iter().enumerate().filter_map(|(index, resource)| {
            let reason = match self.bounds[index] {
                [Some(min), _] if requests[index] < min => "request is below the minimum",
                [_, Some(max)] if limits[index] > max => "limit is above the maximum",
                _ => return None,
            };
            Some(format!(
                "LimitRange {} will reject the pod: the {resource} {reason}. --size chooses another size.",
                self.name
            ))
        });
        notes.collect()
    }
}
