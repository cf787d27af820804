//! Compares the labels that a pod or a PV requires with those that the nodes have.

use std::collections::BTreeSet;

use crate::{
    domain::{Kind, List, Node, NodeTerm, Pod, Requirement, join_truncated},
    inventory::Inventory,
    text::similar,
};

/// Maximum number of values to name for a label.
const MAX_VALUES: usize = 4;

/// Whether every node is known with its labels, so that what none of them has does not exist.
pub(super) fn are_known(inventory: &Inventory) -> bool {
    !inventory.nodes.is_empty()
        && !inventory.is_unlisted_in_paste(Kind::Node)
        && !inventory.is_only_described(Kind::Node)
}

/// Returns the requirements of the terms of a node affinity.
pub(super) fn of_terms(terms: &[NodeTerm]) -> impl Iterator<Item = &Requirement> {
    terms
        .iter()
        .flat_map(|term| term.labels.iter().chain(&term.fields))
}

/// Returns the field of a pod that no node satisfies, and what the nodes have instead.
pub(super) fn selector_facts(inventory: &Inventory, pod: &Pod) -> Vec<(&'static str, String)> {
    let spec = &pod.spec;
    let selected = spec.node_selector.iter().map(|(key, value)| Requirement {
        key: key.clone(),
        operator: "In".into(),
        values: std::iter::once(value.clone()).collect(),
    });
    let selected: Vec<Requirement> = selected.collect();
    let mut nodes = inventory.nodes.iter();
    let is_met = nodes.any(|node| node.meta.labels.contains(&spec.node_selector));
    let affinity = &spec.affinity.node_required;
    let field = if selected.is_empty() || is_met && !affinity.is_empty() {
        "spec.affinity.nodeAffinity"
    } else {
        "spec.nodeSelector"
    };
    let wanted = || selected.iter().chain(of_terms(affinity));
    let offered = offered(inventory, wanted()).or_else(|| {
        let nodes = inventory.nodes.iter().filter(|node| spec.selects(node));
        let names: Vec<&str> = nodes.map(|node| &**node.meta.name()).collect();
        let text = if names.is_empty() {
            "each label is on some node, but no node has them all".into()
        } else {
            let names = join_truncated(&names, MAX_VALUES);
            format!("the labels are only on {names}, where the pod cannot run")
        };
        (are_known(inventory) && wanted().next().is_some()).then_some(text)
    });
    let mut facts = Vec::new();
    // KubeVirt adds selectors of its own to the pod of a VM.
    facts.extend(
        inventory
            .vmi_controlling(pod)
            .is_none()
            .then(|| ("field", field.to_owned())),
    );
    facts.extend(offered.map(|offered| ("offered", offered)));
    facts
}

/// Describes the topology keys of a pod's spread constraints that no node has.
pub(super) fn spread_fact(inventory: &Inventory, pod: &Pod) -> Option<(&'static str, String)> {
    let wanted = pod.spec.spread.iter().map(|term| Requirement {
        key: term.topology_key.clone(),
        operator: "Exists".into(),
        values: List::default(),
    });
    Some((
        "offered",
        offered(inventory, Vec::from_iter(wanted).iter())?,
    ))
}

/// Describes what the nodes have for each requirement that none of them meets.
pub(super) fn offered<'a>(
    inventory: &Inventory,
    wanted: impl Iterator<Item = &'a Requirement>,
) -> Option<String> {
    let keys: BTreeSet<&str> = unmet(inventory, wanted).map(|one| &*one.key).collect();
    let described: Vec<String> = keys.iter().map(|key| describe(inventory, key)).collect();
    (!described.is_empty()).then(|| described.join("; "))
}

/// Returns the requirements that no node meets.
pub(super) fn unmet<'a>(
    inventory: &Inventory,
    wanted: impl Iterator<Item = &'a Requirement>,
) -> impl Iterator<Item = &'a Requirement> {
    wanted.filter(move |one| {
        let mut nodes = inventory.nodes.iter();
        are_known(inventory) && !nodes.any(|node| one.accepts(value(node, &one.key)))
    })
}

/// Returns the only value on the nodes that a required one is a near miss of, such as the short form
/// of a hostname.
pub(super) fn near<'a>(inventory: &'a Inventory, wanted: &Requirement) -> Option<&'a str> {
    let is_near = |own: &&str| {
        let mut values = wanted.values.iter();
        values.any(|value| {
            value.split('.').next() == Some(*own)
                || own.split('.').next() == Some(&**value)
                || similar::is_misspelling(value, own)
        })
    };
    let mut near = values(inventory, &wanted.key).into_iter().filter(is_near);
    near.next().filter(|_| near.next().is_none())
}

fn describe(inventory: &Inventory, key: &str) -> String {
    let pairs = |key: &str| {
        let values = values(inventory, key).into_iter();
        let pairs: Vec<String> = values.map(|value| format!("{key}={value}")).collect();
        join_truncated(&pairs, MAX_VALUES)
    };
    let own = pairs(key);
    if !own.is_empty() {
        return format!("the nodes have {own}");
    }
    let labels = inventory
        .nodes
        .iter()
        .flat_map(|node| node.meta.labels.iter());
    let keys: BTreeSet<&str> = labels.map(|(key, _)| &**key).collect();
    let is_near = |other: &&str| {
        similar::is_misspelling(key, other) || other.rsplit('/').next() == key.rsplit('/').next()
    };
    keys.into_iter().find(is_near).map_or_else(
        || format!("no node has the label {key}"),
        |other| format!("no node has the label {key}, but there is {}", pairs(other)),
    )
}

fn values<'a>(inventory: &'a Inventory, key: &str) -> BTreeSet<&'a str> {
    let nodes = inventory.nodes.iter();
    nodes.filter_map(|node| value(node, key)).collect()
}

fn value<'a>(node: &'a Node, key: &str) -> Option<&'a str> {
    match key {
        "metadata.name" => Some(&**node.meta.name()),
        _ => node.meta.labels.get(key).map(|value| &**value),
    }
}
