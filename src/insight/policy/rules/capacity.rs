//! Rules for node capacity and for PDBs, which govern node drains.

use serde_json::json;

use super::super::{Finding, Severity, build::bare, estate::Estate, load::Load, patch::manifest};
use crate::{
    domain::{DisruptionBudget, Kind, ObjectRef},
    insight::capacity::{self, Share},
};

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let mut found: Vec<Finding> = of
        .loads
        .iter()
        .filter_map(|load| no_budget(of, load))
        .collect();
    found.extend(
        of.of(&of.inventory.budgets)
            .filter_map(|budget| blocks(of, budget)),
    );
    if of.only.is_none() {
        found.extend(full(of));
    }
    found
}

fn no_budget(of: &Estate<'_>, load: &Load<'_>) -> Option<Finding> {
    let is_spread = matches!(
        load.kind,
        Kind::Deployment | Kind::StatefulSet | Kind::ReplicaSet
    );
    let labels = load.labels?;
    let namespace = &load.meta.key.namespace;
    let mut budgets = of.inventory.budgets.in_namespace(namespace);
    if !is_spread || load.replicas < 2 || budgets.any(|one| one.selector.matches(labels)) {
        return None;
    }
    let pairs: serde_json::Map<_, _> = labels
        .iter()
        .map(|(key, value)| (key.to_string(), json!(&**value)))
        .collect();
    let change = json!({"spec": {"maxUnavailable": 1, "selector": {"matchLabels": pairs}}});
    let kind = Kind::DisruptionBudget;
    let budget = manifest(
        kind.as_str(),
        &kind.api_version(),
        namespace,
        &load.meta.key.name,
        change,
    );
    Some(
        of.load_finding("pdb-missing", Severity::Low, load)
            .saw(
                "spec.replicas",
                format!("{} replicas, and no PDB selects them", load.replicas),
            )
            .patched(budget),
    )
}

fn blocks(of: &Estate<'_>, budget: &DisruptionBudget) -> Option<Finding> {
    let is_of_machine = budget
        .meta
        .owners
        .iter()
        .any(|owner| *owner.kind == *Kind::Vmi.as_str());
    let is_well = budget.expected > 0 && budget.healthy >= budget.expected;
    if is_of_machine || !is_well || budget.allowed != 0 {
        return None;
    }
    let words = format!(
        "0, though {} of {} pods are healthy",
        budget.healthy, budget.expected
    );
    Some(
        of.finding(
            "pdb-blocks-drain",
            Severity::Medium,
            Kind::DisruptionBudget.as_str(),
            &budget.meta,
        )
        .saw("status.disruptionsAllowed", words),
    )
}

/// Reports the nodes, and the cluster, whose requests exceed the threshold.
fn full(of: &Estate<'_>) -> Vec<Finding> {
    let id = "capacity-over-threshold";
    let blades = capacity::blades(of.inventory, of.profile);
    let cluster = capacity::cluster(of.inventory, of.profile, &blades);
    let over = |cpu: &Share, memory: &Share| -> Vec<(&str, String)> {
        [("cpu", cpu), ("memory", memory)]
            .into_iter()
            .filter_map(|(name, share)| {
                let asked = share.requested_share()?;
                (asked > of.profile.policy.requested)
                    .then(|| (name, format!("{:.0} % requested", asked * 100.0)))
            })
            .collect()
    };
    let nodes = blades.iter().filter_map(|blade| {
        let seen = over(&blade.cpu, &blade.memory);
        let node = of.inventory.nodes.find("", &blade.node)?;
        (!seen.is_empty()).then(|| {
            (
                of.finding(id, Severity::High, Kind::Node.as_str(), &node.meta),
                seen,
            )
        })
    });
    let seen = over(&cluster.cpu, &cluster.memory);
    let whole = (!seen.is_empty()).then(|| {
        (
            bare(id, Severity::High, ObjectRef::new("Cluster", "", "cluster")),
            seen,
        )
    });
    nodes
        .chain(whole)
        .map(|(finding, seen)| {
            seen.into_iter()
                .fold(finding, |finding, (name, words)| finding.saw(name, words))
        })
        .collect()
}
