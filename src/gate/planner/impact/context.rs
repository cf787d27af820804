//! The inputs of an impact analysis, and lookups in them.

use std::{cell::OnceCell, collections::BTreeSet, sync::Arc};

use super::ownership::{Cause, Deletion};
use crate::{
    domain::{Claim, CompactSort, Freshness, Key, Kind, Labels, Meta, Profile, Service},
    gate::{ImpactLevel, ImpactLine, OperationPlan},
    insight::{capacity::Forecast, graph::Graph, volumes::backup::Backups},
    inventory::Inventory,
};

/// The inputs from which the impact is computed.
#[derive(Clone, Copy)]
pub(in crate::gate) struct ImpactContext<'a> {
    pub inventory: &'a Inventory,
    pub graph: &'a Graph<'a>,
    pub profile: &'a Profile,
    /// All targets of the plan.
    pub targets: &'a BTreeSet<&'a Key>,
    pub backups: &'a Backups<'a>,
    /// The objects that are deleted, with all their dependents.
    pub(in crate::gate::planner) deletion: &'a Deletion<'a>,
    /// The PVCs that are deleted with the plan's targets.
    pub(in crate::gate::planner) dependent_pvcs: &'a [(&'a Claim, Cause)],
    /// Where the replacements of the pods among its targets are scheduled.
    pub(in crate::gate::planner) replacements: &'a OnceCell<Forecast>,
}

impl ImpactContext<'_> {
    /// Whether the plan also deletes the controllers that would recreate an object.
    pub(super) fn deletes_controllers_of(&self, meta: &Meta) -> bool {
        let controller = |meta: &Meta| {
            Some(
                self.inventory
                    .owner_reference(meta.controller()?, meta.namespace()),
            )
        };
        let parent = controller(meta);
        let grandparent = parent
            .as_ref()
            .and_then(|parent| controller(self.inventory.object(parent)?.meta()));
        grandparent
            .or(parent)
            .is_some_and(|top| self.deletion.includes(&top))
    }

    /// Adds a line if a kind was not read completely, and returns whether any of its objects are known.
    pub(super) fn require_kind(&self, plan: &mut OperationPlan, kind: Kind, label: &str) -> bool {
        let freshness = self.inventory.freshness(kind);
        if !freshness.is_complete() {
            let problem = match freshness {
                Freshness::Stale { .. } => "were last read before the connection was lost",
                Freshness::NotInstalled => return false,
                _ => "could not be read",
            };
            plan.premises.unread.insert(kind);
            plan.impact.push(
                ImpactLine::new(ImpactLevel::Unknown, format!("{label} {problem}"))
                    .listed(&format!("these {problem}"), label),
            );
        }
        freshness.has_rows()
    }
}

/// The PDBs that select pods with these labels.
pub(super) fn budgets<'a>(
    cx: &ImpactContext<'a>,
    namespace: &'a str,
    labels: &'a Labels,
) -> impl Iterator<Item = &'a Arc<crate::domain::DisruptionBudget>> {
    cx.inventory
        .budgets
        .in_namespace(namespace)
        .filter(|budget| budget.selector.matches(labels))
}

/// The Services that select pods with these labels.
pub(super) fn selecting_services(
    cx: &ImpactContext<'_>,
    namespace: &str,
    labels: &Labels,
) -> Vec<Arc<Service>> {
    let index = cx.graph.namespace(namespace);
    let mut services: Vec<Arc<Service>> = index.services(labels).cloned().collect();
    services.compact_sort_by(|a, b| a.meta.key.cmp(&b.meta.key));
    services
}

/// The names of those Services.
pub(super) fn services(cx: &ImpactContext<'_>, namespace: &str, labels: &Labels) -> Vec<String> {
    let matching = selecting_services(cx, namespace, labels).into_iter();
    matching
        .map(|service| service.meta.key.name.to_string())
        .collect()
}
