//! Rules for hard node placement constraints.

use serde_json::json;

use super::super::{Finding, Severity, estate::Estate, load::Load};
use crate::domain::{Kind, Labels, Node, NodeTerm, Requirement};

const HOSTNAME: &str = "kubernetes.io/hostname";

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let apps = of.loads.iter().filter(|load| load.kind != Kind::DaemonSet);
    apps.filter_map(|load| pinned(of, load)).collect()
}

fn pinned(of: &Estate<'_>, load: &Load<'_>) -> Option<Finding> {
    let spec = load.spec;
    let mut seen = Vec::new();
    let mut change = json!({});
    for (key, value) in spec.node_selector.iter() {
        if is_one_blades(of, key, |found| found == Some(&**value)) {
            seen.push((format!("nodeSelector[{key}]"), format!("{key}={value}")));
            change["nodeSelector"][&**key] = json!(null);
        }
    }
    // terms are alternatives, so one that pins no node leaves the scheduler a choice
    let terms = &spec.affinity.node_required;
    if !terms.is_empty() && terms.iter().all(|term| pins(of, term)) {
        let words: Vec<String> = terms
            .iter()
            .flat_map(|term| term.labels.iter().chain(&term.fields))
            .map(told)
            .collect();
        let field = "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution";
        seen.push((field.to_owned(), words.join("; ")));
        change["affinity"]["nodeAffinity"] = preferred_instead(terms);
    }
    if seen.is_empty() {
        return None;
    }
    let mut finding = of.load_finding("node-selector-hard", Severity::Medium, load);
    for (field, words) in seen {
        finding = finding.saw(load.path(&field), words);
    }
    Some(finding.patched(load.change(change)))
}

fn told(one: &Requirement) -> String {
    format!("{} {} {}", one.key, one.operator, one.values.join(", "))
}

fn pins(of: &Estate<'_>, term: &NodeTerm) -> bool {
    term.fields.iter().any(|one| &*one.key == "metadata.name")
        || term
            .labels
            .iter()
            .any(|one| is_one_blades(of, &one.key, |found| one.accepts(found)))
}

/// Whether a label requirement matches exactly one node, or selects by hostname. Pinning to a
/// storage node is intentional, and a single-node cluster offers no choice, so neither counts as
/// matching one node.
fn is_one_blades(of: &Estate<'_>, key: &str, accepts: impl Fn(Option<&str>) -> bool) -> bool {
    let nodes = &of.inventory.nodes;
    let fits = |node: &Node| accepts(node.meta.labels.get(key).map(|value| &**value));
    let mut chosen = nodes.iter().filter(|node| fits(node));
    let first = chosen.next();
    let for_storage = first.is_some_and(|node| is_for_storage(&node.meta.labels))
        && !nodes.iter().all(|node| is_for_storage(&node.meta.labels));
    if key.contains("storage") || for_storage {
        return false;
    }
    key == HOSTNAME || (nodes.len() > 1 && first.is_some() && chosen.next().is_none())
}

fn is_for_storage(labels: &Labels) -> bool {
    labels.iter().any(|(key, _)| {
        key.strip_prefix("node-role.kubernetes.io/")
            .is_some_and(|role| role.contains("storage"))
            || &**key == "cluster.ocs.openshift.io/openshift-storage"
    })
}

/// Converts required terms into preferred ones.
fn preferred_instead(terms: &[NodeTerm]) -> serde_json::Value {
    let rule = |one: &Requirement| {
        let values: Vec<&str> = one.values.iter().map(|value| &**value).collect();
        json!({"key": &*one.key, "operator": &*one.operator, "values": values})
    };
    let wishes: Vec<_> = terms
        .iter()
        .map(|term| {
            let labels: Vec<_> = term.labels.iter().map(rule).collect();
            let fields: Vec<_> = term.fields.iter().map(rule).collect();
            let mut preference = json!({});
            if !labels.is_empty() {
                preference["matchExpressions"] = labels.into();
            }
            if !fields.is_empty() {
                preference["matchFields"] = fields.into();
            }
            json!({"weight": 100, "preference": preference})
        })
        .collect();
    json!({
        "requiredDuringSchedulingIgnoredDuringExecution": null,
        "preferredDuringSchedulingIgnoredDuringExecution": wishes,
    })
}
