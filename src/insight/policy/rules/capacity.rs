//! Rules for node capacity and for PDBs, which govern node drains.

use serde_json::json;

use crate::{
    domain::{DisruptionBudget, Kind, ObjectRef},
    insight::{
        capacity::{self, Share},
        policy::{
            Finding, Severity, context::PolicyContext, finding_builder::ownerless_finding,
            patch::manifest, workload::PolicyWorkload,
        },
    },
};

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let mut found: Vec<Finding> = cx
        .workloads
        .iter()
        .filter_map(|workload| missing_pdb(cx, workload))
        .collect();
    found.extend(
        cx.scoped(&cx.inventory.budgets)
            .filter_map(|budget| blocks_drain(cx, budget)),
    );
    if cx.only_namespace.is_none() {
        found.extend(over_threshold(cx));
    }
    found
}

fn missing_pdb(cx: &PolicyContext<'_>, workload: &PolicyWorkload<'_>) -> Option<Finding> {
    let is_spread = matches!(
        workload.kind,
        Kind::Deployment | Kind::StatefulSet | Kind::ReplicaSet
    );
    let labels = workload.labels?;
    let namespace = &workload.meta.key.namespace;
    let mut budgets = cx.inventory.budgets.in_namespace(namespace);
    if !is_spread || workload.replicas < 2 || budgets.any(|pdb| pdb.selector.matches(labels)) {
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
        &workload.meta.key.name,
        change,
    );
    Some(
        cx.workload_finding("pdb-missing", Severity::Low, workload)
            .with_evidence(
                "spec.replicas",
                format!("{} replicas, and no PDB selects them", workload.replicas),
            )
            .with_patch(budget),
    )
}

fn blocks_drain(cx: &PolicyContext<'_>, budget: &DisruptionBudget) -> Option<Finding> {
    let belongs_to_vm = budget
        .meta
        .owners
        .iter()
        .any(|owner| *owner.kind == *Kind::Vmi.as_str());
    let is_healthy = budget.expected > 0 && budget.healthy >= budget.expected;
    if belongs_to_vm || !is_healthy || budget.allowed != 0 {
        return None;
    }
    let quote = format!(
        "0, though {} of {} pods are healthy",
        budget.healthy, budget.expected
    );
    Some(
        cx.finding(
            "pdb-blocks-drain",
            Severity::Medium,
            Kind::DisruptionBudget.as_str(),
            &budget.meta,
        )
        .with_evidence("status.disruptionsAllowed", quote),
    )
}

/// Reports the nodes, and the cluster, whose requests exceed the threshold.
fn over_threshold(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let id = "capacity-over-threshold";
    let capacities = capacity::nodes(cx.inventory, cx.profile);
    let cluster = capacity::cluster(cx.inventory, cx.profile, &capacities);
    let over = |cpu: &Share, memory: &Share| -> Vec<(&str, String)> {
        [("cpu", cpu), ("memory", memory)]
            .into_iter()
            .filter_map(|(name, share)| {
                let requested = share.requested_share()?;
                (requested > cx.profile.policy.requested)
                    .then(|| (name, format!("{:.0}% requested", requested * 100.0)))
            })
            .collect()
    };
    let nodes = capacities.iter().filter_map(|capacity| {
        let evidence = over(&capacity.cpu, &capacity.memory);
        let node = cx.inventory.nodes.find("", &capacity.node)?;
        (!evidence.is_empty()).then(|| {
            (
                cx.finding(id, Severity::High, Kind::Node.as_str(), &node.meta),
                evidence,
            )
        })
    });
    let evidence = over(&cluster.cpu, &cluster.memory);
    let cluster_finding = (!evidence.is_empty()).then(|| {
        (
            ownerless_finding(id, Severity::High, ObjectRef::new("Cluster", "", "cluster")),
            evidence,
        )
    });
    nodes
        .chain(cluster_finding)
        .map(|(finding, seen)| {
            seen.into_iter().fold(finding, |finding, (name, quote)| {
                finding.with_evidence(name, quote)
            })
        })
        .collect()
}
