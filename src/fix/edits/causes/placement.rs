//! Turns a node selector or a required node affinity that no node meets into a preference.

use serde_json::{Value, json};

use super::failing::quoted_pods;
use crate::{
    domain::{
        CompactSort, Node,
        edit::Proposal,
        json::{items, text},
    },
    fix::edits::{
        FixInput, NoFix,
        no_fix::undecided,
        target::{Target, append, remove},
    },
    insight::{
        diagnosis::Cause,
        policy::{PREFERRED, REQUIRED},
    },
};

/// Labels without which a pod cannot run at all.
const ESSENTIAL: [&str; 2] = ["kubernetes.io/os", "kubernetes.io/arch"];

pub(super) fn prefer(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let target = Target::of(input, &cause.object)?;
    let name = target.name();
    let pod = if target.object.kind == "DaemonSet" {
        None
    } else {
        quoted_pods(input.inventory, cause).next()
    };
    let Some((pod, _)) = pod else {
        return undecided(cause.fix.summary.clone());
    };
    let nodes = input.inventory.nodes.iter().map(|node| &**node);
    let mut nodes: Vec<&Node> = nodes
        .filter(|node| {
            !node.unschedulable && node.taints.iter().all(|taint| pod.spec.tolerates(taint))
        })
        .collect();

    // Keep each constraint that a remaining node meets, starting with the essential ones.
    let selector_path = target.pod_field(&["nodeSelector"]);
    let selector = target.at(&selector_path).as_object().into_iter().flatten();
    let mut selector: Vec<(&str, &str)> =
        selector.map(|(key, value)| (&**key, text(value))).collect();
    selector.compact_sort_by_key(|(key, _)| !is_essential(key));
    let mut unmet = selector.clone();
    unmet.retain(|(key, value)| !narrow(&mut nodes, |node| node.meta.labels.is(key, value)));
    let affinity = |key: &str| target.pod_field(&["affinity", "nodeAffinity", key]);
    let required = &pod.spec.affinity.node_required;
    let is_met = narrow(&mut nodes, |node| {
        required.iter().any(|term| term.accepts(node))
    });
    let terms = if is_met {
        &[]
    } else {
        items(&target.at(&affinity(REQUIRED))["nodeSelectorTerms"])
    };

    let expressions = terms
        .iter()
        .flat_map(|term| items(&term["matchExpressions"]));
    let mut keys = expressions
        .map(|rule| text(&rule["key"]))
        .chain(unmet.iter().map(|(key, _)| *key));
    if let Some(key) = keys.find(|key| is_essential(key)) {
        return undecided(format!(
            "{name} requires a node by {key}, which a preference cannot replace: add such a node, or correct the requirement"
        ));
    }
    if nodes.is_empty() || unmet.is_empty() && terms.is_empty() {
        return undecided(format!(
            "a preference in the manifest of {name} would not let it run: check the taints of the nodes and the node selector of its namespace"
        ));
    }

    let mut edits = Vec::new();
    let mut preferences = terms.to_vec();
    // A node that does not exist is not worth a preference.
    let is_gone = matches!(unmet[..], [(key @ "kubernetes.io/hostname", host)] if terms.is_empty() && !input.inventory.nodes.iter().any(|node| node.meta.labels.is(key, host)));
    if !unmet.is_empty() && !is_gone {
        let rules = unmet
            .iter()
            .map(|(key, value)| json!({"key": key, "operator": "In", "values": [value]}));
        preferences.push(json!({"matchExpressions": rules.collect::<Value>()}));
    }
    let weighted = preferences
        .iter()
        .map(|term| json!({"weight": 100, "preference": term}));
    edits.extend(weighted.map(|term| append(affinity(PREFERRED), term)));
    edits.extend((!terms.is_empty()).then(|| remove(affinity(REQUIRED))));
    if unmet.len() == selector.len() {
        edits.push(remove(selector_path))
    } else {
        edits.extend(
            unmet
                .iter()
                .map(|(key, _)| remove(selector_path.clone().keys(&[key]))),
        )
    }

    let mut constraints: Vec<String> = unmet
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    constraints.extend((!terms.is_empty()).then(|| "the required node affinity".to_owned()));
    let constraints = constraints.join(" and ");
    let (summary, reason) = if is_gone {
        (
            format!("Let {name} run on another node"),
            format!("No node has {constraints}."),
        )
    } else {
        (
            format!("Let {name} prefer its nodes instead of requiring them"),
            format!(
                "No available node meets {constraints}. As a preference, it is still followed whenever a node does."
            ),
        )
    };
    let mut proposal = target.propose(summary, reason, edits)?;
    let note = "If the pod needs a device or data of those nodes, label or restore a node instead.";
    proposal.notes.push(note.into());
    Ok(proposal)
}

fn is_essential(key: &str) -> bool {
    ESSENTIAL.contains(&key.trim_start_matches("beta."))
}

/// Keeps the nodes that meet a constraint, unless none does. Returns whether one does.
fn narrow(nodes: &mut Vec<&Node>, meets: impl Fn(&Node) -> bool) -> bool {
    let is_met = nodes.iter().any(|node| meets(node));
    if is_met {
        nodes.retain(|node| meets(node));
    }
    is_met
}
