//! Impact of evicting or deleting a pod.

use std::sync::Arc;

use super::{ImpactContext, budgets, by_number, maker, placement, senders, terminating_pvc, vm};
use crate::{
    domain::{Conditions, DisruptionBudget, Kind, Labels, Pod, VolumeSource},
    insight::capacity::is_hotplug_pod,
    redbutton::{Fact, Plan, Verb, Weight},
};

/// Adds the impact on a pod and its clients.
pub(super) fn of_pod(plan: &mut Plan, cx: &ImpactContext<'_>, pod: &Pod) {
    match maker(pod) {
        _ if is_launcher(pod) => of_launcher(plan, cx, pod),
        Some(owner) => plan.impact.push(
            Fact::new(Weight::Plain, format!("{owner} creates a new pod"))
                .of_several("are recreated by their controllers"),
        ),
        None => plan.impact.push(
            Fact::new(
                Weight::Loss,
                "nothing recreates this pod: it has no controller",
            )
            .of_several("have no controller: nothing recreates them"),
        ),
    }
    if matches!(plan.verb, Verb::Evict | Verb::DeletePod) {
        placement::of_replacements(plan, cx, pod);
    }
    of_budgets(plan, cx, pod);
    if loses_scratch(pod) {
        let fact = Fact::new(Weight::Caution, "its emptyDir volumes are lost");
        plan.impact
            .push(fact.of_several("lose their emptyDir volumes"));
    }
    plan.impact.extend(own_claims(pod));
    terminating_pvc::of_pod(plan, cx, pod);
    let stays = plan.verb == Verb::Evict && is_shielded(cx, pod);
    if !is_launcher(pod) && !stays && pod.conditions.as_slice().holds("Ready") {
        plan.impact.extend(silence(cx, pod));
    }
}

/// Whether a PDB delays some of the evictions until new pods are ready.
fn is_shielded(cx: &ImpactContext<'_>, pod: &Pod) -> bool {
    let mut budgets = budgets(cx, pod.meta.namespace(), &pod.meta.labels);
    budgets.any(|budget| at_once(budget) < going(cx, budget))
}

/// Returns the number of evictions that a PDB allows at a time.
fn at_once(budget: &DisruptionBudget) -> usize {
    usize::try_from(budget.allowed).unwrap_or(0)
}

/// Returns the number of a PDB's pods that this change removes.
fn going(cx: &ImpactContext<'_>, budget: &DisruptionBudget) -> usize {
    let there = cx.inventory.pods.in_namespace(budget.meta.namespace());
    there
        .filter(|one| cx.taken.contains(&one.meta.key))
        .filter(|one| budget.selector.matches(&one.meta.labels))
        .count()
}

/// Returns a warning about the Services that have no ready endpoint after the change.
fn silence(cx: &ImpactContext<'_>, pod: &Pod) -> Option<Fact> {
    let namespace = pod.meta.namespace();
    let ready = |one: &&Arc<Pod>| one.conditions.as_slice().holds("Ready");
    let others = || {
        let there = cx.inventory.pods.in_namespace(namespace).filter(ready);
        there.filter(|other| other.meta.key != pod.meta.key)
    };
    let stays = |other: &&Arc<Pod>| !cx.taken.contains(&other.meta.key);
    let owner = pod.meta.controller().map(|owner| &owner.uid);
    let is_sibling =
        |other: &&Arc<Pod>| owner.is_some() && other.meta.controller().map(|one| &one.uid) == owner;
    let serves = |selector: &Labels| {
        let mut left = others().filter(stays);
        left.any(|other| other.meta.labels.contains(selector))
    };
    let behind: Vec<_> = senders(cx, namespace, &pod.meta.labels).collect();
    let silent: Vec<String> = behind
        .iter()
        .filter(|service| !serves(&service.selector))
        .map(|service| service.meta.key.name.to_string())
        .collect();
    let whose = match (behind.len(), silent.as_slice()) {
        (0, _) if others().filter(is_sibling).any(|other| stays(&other)) => return None,
        (0, _) => "no pod serves requests".to_owned(),
        (_, []) => return None,
        _ => by_number(
            &silent,
            "Service {} has no ready endpoints",
            "Services {} have no ready endpoints",
        ),
    };
    if others().any(|other| is_sibling(&other)) {
        // a batch can span several workloads, so the line names the owner
        let unnamed = pod.meta.controller().filter(|_| behind.is_empty());
        let of = unnamed.map_or_else(String::new, |owner| format!(" of {}", owner.name));
        let text = format!("no ready pod{of} is left: {whose} until new ones are up");
        return Some(Fact::new(Weight::Caution, text).of_whole());
    }
    if owner.is_none() {
        let text = format!("it is the only ready pod: {whose} any more");
        return Some(Fact::new(Weight::Caution, text));
    }
    let text = format!("it is the only ready pod: {whose} until the new one is up");
    let common = "are the only ready pods of their kind: no pod serves requests until new ones are up";
    Some(Fact::new(Weight::Caution, text).of_several(common))
}

fn of_launcher(plan: &mut Plan, cx: &ImpactContext<'_>, pod: &Pod) {
    if pod.is_finished() {
        return plan.fact(Weight::Plain, "its VM has migrated");
    }
    if plan.verb == Verb::DeletePod {
        let text = "the VM that runs in it is shut down, and data on disks without a PVC is lost; it boots again if its run strategy says so";
        plan.fact(Weight::Loss, text);
    } else {
        let text = "a VM runs in it: it migrates if it can, otherwise its eviction strategy decides";
        plan.fact(Weight::Caution, text);
        vm::of_eviction(plan, cx, pod);
    }
}

fn of_budgets(plan: &mut Plan, cx: &ImpactContext<'_>, pod: &Pod) {
    cx.needs(plan, Kind::DisruptionBudget, "PDBs");
    let is_asked = plan.verb != Verb::DeletePod;
    for budget in budgets(cx, pod.meta.namespace(), &pod.meta.labels) {
        let name = &budget.meta.key.name;
        let (at_once, going) = (at_once(budget), going(cx, budget));
        if at_once >= going {
            continue;
        }
        let mut text = if at_once == 0 {
            let (healthy, expected) = (budget.healthy, budget.expected);
            format!("PDB {name} allows no disruption now ({healthy} of {expected} are healthy)")
        } else {
            format!("PDB {name} allows {at_once} of these {going} pods to be evicted at a time")
        };
        text.push_str(match at_once {
            _ if !is_asked => "; a delete ignores it",
            0 => ": it refuses the eviction",
            _ => ": the others wait until new ones are ready",
        });
        plan.impact
            .push(Fact::new(Weight::Caution, text).of_whole());
    }
}

/// Whether a VM runs in a pod.
fn is_launcher(pod: &Pod) -> bool {
    pod.meta.carries_machine()
}

/// Whether a pod loses emptyDir data. A launcher pod has its own line.
pub(super) fn loses_scratch(pod: &Pod) -> bool {
    pod.has_scratch() && !is_launcher(pod) && !is_hotplug_pod(pod)
}

/// Returns the impact line about a pod's generic ephemeral volumes.
pub(super) fn own_claims(pod: &Pod) -> Option<Fact> {
    let volumes = pod.spec.volumes.iter();
    let own = volumes.filter(|one| matches!(one.source, VolumeSource::Ephemeral { .. }));
    let names: Vec<String> = own
        .map(|volume| format!("{}-{}", pod.meta.key.name, volume.name))
        .collect();
    let text = by_number(
        &names,
        "its ephemeral PVC {} is deleted with it",
        "its ephemeral PVCs {} are deleted with it",
    );
    let fact = Fact::new(Weight::Loss, text).of_several("lose their ephemeral PVCs");
    (!names.is_empty()).then_some(fact)
}
