//! Impact of evicting or deleting a pod.

use std::sync::Arc;

use super::{
    context::{ImpactContext, budgets, selecting_services},
    format::singular_or_plural,
    placement, stopping, vm,
};
use crate::{
    domain::{Conditions, DisruptionBudget, Kind, Labels, Pod},
    gate::{
        ImpactLevel, ImpactLine, OperationPlan, Tier,
        model::prediction::Predicted,
        operation::{Operation, PodOperation},
    },
    insight::{capacity::Verdict, vm_fate::Launcher},
};

/// Adds the impact on a pod and its clients.
pub(in crate::gate) fn of_pod(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pod: &Pod) {
    let loses_controller = cx.deletes_controllers_of(&pod.meta);
    if !loses_controller && let Some(launcher) = Launcher::of(cx.inventory, pod) {
        plan.raise_tier(Tier::Destroy);
        vm::of_launcher(plan, cx, launcher);
    }
    let forecast = cx.replacements.get_or_init(|| {
        let pods = cx
            .targets
            .iter()
            .filter_map(|key| cx.inventory.pods.get(key));
        let forecast = placement::of_replacements(cx, pods.map(|pod| &**pod));
        if forecast.verdict() > Verdict::Unknown {
            placement::of_forecast(plan, &forecast);
        }
        forecast
    });
    let results = stopping::of_pod(plan, cx, pod, forecast);
    let is_replaced = results
        .iter()
        .any(|predicted| predicted.result.expects_new_pod());
    for Predicted { object, result } in results {
        plan.predict(object, result);
    }
    of_budgets(plan, cx, pod);
    let stays = plan.operation == Operation::Pod(PodOperation::Evict) && is_delayed_by_pdb(cx, pod);
    if !pod.meta.runs_vm() && !stays && !loses_controller && pod.is_ready() {
        plan.impact.extend(lost_endpoints(cx, pod, is_replaced));
    }
}

/// Whether a PDB delays some of the evictions until new pods are ready.
fn is_delayed_by_pdb(cx: &ImpactContext<'_>, pod: &Pod) -> bool {
    let mut budgets = budgets(cx, pod.meta.namespace(), &pod.meta.labels);
    budgets.any(|budget| allowed_evictions(budget) < removed_pod_count(cx, budget))
}

/// Returns the number of evictions that a PDB allows at a time.
fn allowed_evictions(budget: &DisruptionBudget) -> usize {
    usize::try_from(budget.allowed).unwrap_or(0)
}

/// Returns the number of a PDB's pods that this change removes.
fn removed_pod_count(cx: &ImpactContext<'_>, budget: &DisruptionBudget) -> usize {
    let pods = cx.inventory.pods.in_namespace(budget.meta.namespace());
    pods.filter(|pod| cx.targets.contains(&pod.meta.key))
        .filter(|pod| budget.selector.matches(&pod.meta.labels))
        .count()
}

/// Returns a warning about the Services that have no ready endpoint after the change.
fn lost_endpoints(cx: &ImpactContext<'_>, pod: &Pod, is_replaced: bool) -> Option<ImpactLine> {
    let namespace = pod.meta.namespace();
    let ready = |other: &&Arc<Pod>| other.conditions.as_slice().holds("Ready");
    let others = || {
        let ready_pods = cx.inventory.pods.in_namespace(namespace).filter(ready);
        ready_pods.filter(|other| other.meta.key != pod.meta.key)
    };
    let stays = |other: &&Arc<Pod>| !cx.targets.contains(&other.meta.key);
    let owner = pod.meta.controller().map(|owner| &owner.uid);
    let is_sibling = |other: &&Arc<Pod>| {
        owner.is_some() && other.meta.controller().map(|controller| &controller.uid) == owner
    };
    let serves = |selector: &Labels| {
        let mut remaining = others().filter(stays);
        remaining.any(|other| other.meta.labels.contains(selector))
    };
    let services = selecting_services(cx, namespace, &pod.meta.labels);
    let without_endpoints: Vec<String> = services
        .iter()
        .filter(|service| !serves(&service.selector))
        .map(|service| service.meta.key.name.to_string())
        .collect();
    let outage = match (services.len(), without_endpoints.as_slice()) {
        (0, _) if others().filter(is_sibling).any(|other| stays(&other)) => return None,
        (0, _) => "no pod serves requests".to_owned(),
        (_, []) => return None,
        _ => singular_or_plural(
            &without_endpoints,
            "Service {} has no ready endpoints",
            "Services {} have no ready endpoints",
        ),
    };
    if others().any(|other| is_sibling(&other)) {
        // a batch can span several workloads, so the line names the owner
        let owner_suffix = match pod.meta.controller() {
            Some(owner) if services.is_empty() => format!(" of {}", owner.name),
            _ => String::new(),
        };
        let until = if is_replaced {
            "until new ones are up"
        } else {
            "any more"
        };
        let text = format!("no ready pod{owner_suffix} is left: {outage} {until}");
        return Some(ImpactLine::new(ImpactLevel::Caution, text).for_whole_change());
    }
    if !is_replaced {
        let text = format!("it is the only ready pod: {outage} any more");
        return Some(ImpactLine::new(ImpactLevel::Caution, text));
    }
    let text = format!("it is the only ready pod: {outage} until the new one is up");
    let common = "are the only replicas: no pod serves requests until new ones are up";
    Some(ImpactLine::new(ImpactLevel::Caution, text).with_plural(common))
}

fn of_budgets(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pod: &Pod) {
    cx.require_kind(plan, Kind::DisruptionBudget, "PDBs");
    let is_eviction = plan.operation == Operation::Pod(PodOperation::Evict);
    for budget in budgets(cx, pod.meta.namespace(), &pod.meta.labels) {
        let name = &budget.meta.key.name;
        let allowed = allowed_evictions(budget);
        let removed = removed_pod_count(cx, budget);
        if allowed >= removed {
            continue;
        }
        let mut text = if allowed == 0 {
            let healthy = budget.healthy;
            let expected = budget.expected;
            format!("PDB {name} allows no disruption now ({healthy} of {expected} are healthy)")
        } else {
            format!("PDB {name} allows {allowed} of these {removed} pods to be evicted at a time")
        };
        text.push_str(match allowed {
            _ if !is_eviction => "; a delete ignores it",
            0 => ": it refuses the eviction",
            _ => ": the others wait until new ones are ready",
        });
        plan.impact
            .push(ImpactLine::new(ImpactLevel::Caution, text).for_whole_change());
    }
}
