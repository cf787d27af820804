//! Predicts whether the PDBs let a drain finish.

use std::collections::BTreeMap;

use super::context::{ImpactContext, budgets};
use crate::{
    domain::{DisruptionBudget, Key, Kind, Pod, counted, join_truncated},
    gate::{ImpactLevel, ImpactLine, OperationPlan, model::prediction::Prediction},
    insight::capacity::{Forecast, PodPlacement},
};

const MAX_NAMES: usize = 4;
/// KubeVirt before 1.5 protects a VM with such a PDB until it has migrated.
const KUBEVIRT_PREFIX: &str = "kubevirt-disruption-budget";

/// Whether a ready pod takes the place of one that is evicted.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Replacement {
    Starts,
    MayStart,
    Never,
}

/// The pods of one PDB on the nodes that are drained.
struct Covered<'a> {
    budget: &'a DisruptionBudget,
    names: Vec<&'a str>,
    /// For each ready pod. The eviction of any other takes nothing from the budget.
    replacements: Vec<Replacement>,
}

fn replacement(
    plan: &OperationPlan,
    cx: &ImpactContext<'_>,
    pod: &Pod,
    forecast: &Forecast,
) -> Replacement {
    let Some(owner) = cx.inventory.top_owner(&pod.meta) else {
        return Replacement::Never;
    };
    let mut own = plan.predictions().iter();
    let cannot_start = own.any(|predicted| {
        predicted.object == owner
            && matches!(&predicted.result, Prediction::StaysDown(blocker) if !blocker.is_about_room())
    });
    match forecast.placement(&pod.meta.key) {
        _ if cannot_start => Replacement::Never,
        Some(PodPlacement::Nowhere(_)) => Replacement::Never,
        Some(PodPlacement::Tight(_)) => Replacement::MayStart,
        Some(PodPlacement::On(_)) | None => Replacement::Starts,
    }
}

impl Covered<'_> {
    fn count(&self, wanted: Replacement) -> i32 {
        let matching = self.replacements.iter().filter(|found| **found == wanted);
        i32::try_from(matching.count()).unwrap_or(i32::MAX)
    }

    fn line(&self) -> Option<ImpactLine> {
        use ImpactLevel::{Caution, Loss};
        let budget = self.budget;
        let key = &budget.meta.key;
        let allowed = budget.allowed;
        let names = join_truncated(&self.names, MAX_NAMES);
        let lost = self.count(Replacement::Never);
        let at_risk = lost + self.count(Replacement::MayStart);
        // Its pods that are not ready may recover, and an operator may move a pod or relax its own PDB.
        let at_best = allowed.max(budget.expected - budget.desired);
        let hangs = |reason: String| match budget.meta.controller() {
            Some(owner) => ImpactLine::new(
                Caution,
                format!(
                    "unless {} {} steps in, the drain will not finish: {reason}",
                    owner.kind, owner.name
                ),
            ),
            None => ImpactLine::new(Loss, format!("the drain will not finish: {reason}")),
        };
        let here = counted(self.names.len(), "pod");
        Some(if at_best < 1 && !self.replacements.is_empty() {
            hangs(format!("PDB {key} allows no eviction of {names}"))
        } else if lost > at_best {
            hangs(format!(
                "no replacement can start, so PDB {key} keeps {} of its {here} here",
                lost - allowed.max(0)
            ))
        } else if allowed < 1 {
            let text =
                format!("PDB {key} allows no disruption now and blocks the eviction of {names}");
            ImpactLine::new(Caution, text).listed(
                "these PDBs allow no disruption now, and block the drain",
                key,
            )
        } else if at_risk >= allowed && self.outnumbers(allowed) {
            let text = format!(
                "the drain may not finish: PDB {key} waits for replacements that may not start"
            );
            ImpactLine::new(Caution, text).listed(
                "the drain may not finish, because these PDBs wait for replacements that may not start",
                key,
            )
        } else if self.outnumbers(allowed) {
            ImpactLine::detail(format!(
                "PDB {key} allows {allowed} of its {here} here to be evicted at a time"
            ))
        } else {
            return None;
        })
    }

    fn outnumbers(&self, allowed: i32) -> bool {
        usize::try_from(allowed).is_ok_and(|allowed| allowed < self.replacements.len())
    }
}

/// Adds the PDBs that delay or block the evictions from all nodes of a drain. What stops it comes first.
pub(super) fn of_drain(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    pods: &[&Pod],
    forecast: &Forecast,
) {
    cx.require_kind(plan, Kind::DisruptionBudget, "PDBs");
    let mut covered: BTreeMap<&Key, Covered<'_>> = BTreeMap::new();
    let mut lines = Vec::new();
    // The server evicts a pod that is pending or terminating without asking a PDB.
    let running = pods.iter().copied();
    for pod in running.filter(|pod| pod.phase != "Pending" && pod.meta.deleting.is_none()) {
        let own = budgets(cx, pod.meta.namespace(), &pod.meta.labels);
        let own = own.filter(|budget| !budget.meta.name().starts_with(KUBEVIRT_PREFIX));
        let own = Vec::from_iter(own);
        if let [first, second, ..] = own[..] {
            let text = format!(
                "the drain will not finish: the server evicts no pod that both PDB {} and PDB {} select",
                first.meta.key, second.meta.key
            );
            lines.push(ImpactLine::new(ImpactLevel::Loss, text));
            continue;
        }
        for budget in own {
            let entry = covered.entry(&budget.meta.key).or_insert(Covered {
                budget,
                names: Vec::new(),
                replacements: Vec::new(),
            });
            entry.names.push(pod.meta.name());
            if pod.is_ready() {
                let found = replacement(plan, cx, pod, forecast);
                entry.replacements.push(found);
            }
        }
    }
    lines.extend(covered.values().filter_map(Covered::line));
    let lines = lines.into_iter().map(ImpactLine::for_whole_change);
    plan.impact.splice(0..0, lines);
}
