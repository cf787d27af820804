//! Rules for hard node placement constraints.

use serde_json::json;

use super::super::{
    Finding, Severity,
    context::PolicyContext,
    node_affinity::{PREFERRED, REQUIRED, one_of, preferences},
    workload::PolicyWorkload,
};
use crate::domain::{Kind, Labels, Node, NodeTerm, Requirement};

const HOSTNAME: &str = "kubernetes.io/hostname";

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let apps = cx
        .workloads
        .iter()
        .filter(|workload| workload.role != Kind::DaemonSet);
    apps.filter_map(|workload| pinned(cx, workload)).collect()
}

fn pinned(cx: &PolicyContext<'_>, workload: &PolicyWorkload<'_>) -> Option<Finding> {
    let spec = workload.spec;
    let mut evidence = Vec::new();
    let mut change = json!({});
    let mut preferred = Vec::new();
    let mut pinned_labels = Vec::new();
    for (key, value) in spec.node_selector.iter() {
        if selects_single_node(cx, key, |found| found == Some(&**value)) {
            evidence.push((format!("nodeSelector[{key}]"), format!("{key}={value}")));
            change["nodeSelector"][&**key] = json!(null);
            pinned_labels.push(one_of(key, [&**value]));
        }
    }
    if !pinned_labels.is_empty() {
        preferred.push(NodeTerm {
            labels: pinned_labels.into(),
            ..NodeTerm::default()
        });
    }
    // terms are alternatives, so one that pins no node leaves the scheduler a choice
    let terms = &spec.affinity.node_required;
    if !terms.is_empty() && terms.iter().all(|term| pins(cx, term)) {
        let requirements: Vec<String> = terms
            .iter()
            .flat_map(|term| term.labels.iter().chain(&term.fields))
            .map(describe)
            .collect();
        evidence.push((
            format!("affinity.nodeAffinity.{REQUIRED}"),
            requirements.join("; "),
        ));
        change["affinity"]["nodeAffinity"][REQUIRED] = json!(null);
        preferred.extend(terms.iter().cloned());
    }
    if evidence.is_empty() {
        return None;
    }
    change["affinity"]["nodeAffinity"][PREFERRED] =
        preferences(&spec.affinity.node_preferred, &preferred);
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
