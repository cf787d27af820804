//! Rules for hard node placement constraints.

use serde_json::json;

use super::super::{Finding, Severity, context::PolicyContext, workload::PolicyWorkload};
use crate::domain::{Kind, Labels, Node, NodeTerm, Requirement};

const HOSTNAME: &str = "kubernetes.io/hostname";

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let apps = cx
        .workloads
        .iter()
        .filter(|workload| workload.kind != Kind::DaemonSet);
    apps.filter_map(|workload| pinned(cx, workload)).collect()
}

fn pinned(cx: &PolicyContext<'_>, workload: &PolicyWorkload<'_>) -> Option<Finding> {
    let spec = workload.spec;
    let mut evidence = Vec::new();
    let mut change = json!({});
    for (key, value) in spec.node_selector.iter() {
        if selects_single_node(cx, key, |found| found == Some(&**value)) {
            evidence.push((format!("nodeSelector[{key}]"), format!("{key}={value}")));
            change["nodeSelector"][&**key] = json!(null);
        }
    }
    // terms are alternatives, so one that pins no node leaves the scheduler a choice
    let terms = &spec.affinity.node_required;
    if !terms.is_empty() && terms.iter().all(|term| pins(cx, term)) {
        let requirements: Vec<String> = terms
            .iter()
            .flat_map(|term| term.labels.iter().chain(&term.fields))
            .map(describe)
            .collect();
        let field = "affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution";
        evidence.push((field.to_owned(), requirements.join("; ")));
        change["affinity"]["nodeAffinity"] = preferred_instead(terms);
    }
    if evidence.is_empty() {
        return None;
    }
    let mut finding = cx.workload_finding("node-selector-hard", Severity::Medium, workload);
    for (field, quote) in evidence {
        finding = finding.with_evidence(workload.path(&field), quote);
    }
    Some(finding.with_patch(workload.patch_pod_spec(change)))
}

fn describe(requirement: &Requirement) -> String {
    format!(
        "{} {} {}",
        requirement.key,
        requirement.operator,
        requirement.values.join(", ")
    )
}

fn pins(cx: &PolicyContext<'_>, term: &NodeTerm) -> bool {
    term.fields
        .iter()
        .any(|requirement| &*requirement.key == "metadata.name")
        || term.labels.iter().any(|requirement| {
            selects_single_node(cx, &requirement.key, |found| requirement.accepts(found))
        })
}

/// Whether a label requirement matches exactly one node, or selects by hostname. Pinning to a
/// storage node is intentional, and a single-node cluster offers no choice, so neither counts as
/// matching one node.
fn selects_single_node(
    cx: &PolicyContext<'_>,
    key: &str,
    accepts: impl Fn(Option<&str>) -> bool,
) -> bool {
    let nodes = &cx.inventory.nodes;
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
    let rule = |requirement: &Requirement| {
        let values: Vec<&str> = requirement.values.iter().map(|value| &**value).collect();
        json!({"key": &*requirement.key, "operator": &*requirement.operator, "values": values})
    };
    let preferences: Vec<_> = terms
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
        "preferredDuringSchedulingIgnoredDuringExecution": preferences,
    })
}
