//! Chooses the node and the preemption victims for a pod that fits on no node.

use std::{cmp::Reverse, ptr};

use rustc_hash::FxHashMap;

use super::{
    Simulation, prefilter::amounts, relation::Relation, request::Request, simulation::lacking,
    topology::Topology,
};
use crate::{domain::Pod, inventory::Inventory};

/// A pod of lower priority.
pub(super) struct Victim<'a> {
    pub pod: &'a Pod,
    /// Whether the simulation placed this pod.
    pub is_new: bool,
    pub amounts: Vec<(usize, i64)>,
    relation: Option<Relation<'a>>,
    violates_budget: bool,
}

/// Among the nodes where preemption helps, picks the one with the fewest violated PDBs, then the
/// one with the lowest-priority victims.
pub(super) fn choose<'a>(
    simulation: &Simulation<'_, 'a>,
    request: &Request<'a>,
    topology: &mut Topology<'_, 'a>,
    nodes: impl Iterator<Item = usize>,
) -> Option<(usize, Vec<Victim<'a>>)> {
    /// Like kube-scheduler, stop after this many candidate nodes.
    const MAX_CANDIDATES: usize = 100;
    let spec = &request.pod.spec;
    if spec.never_preempts || spec.priority <= simulation.snapshot.lowest_priority {
        return None;
    }
    let options =
        nodes.filter_map(|node| Some((node, victims(simulation, request, topology, node)?)));
    options.take(MAX_CANDIDATES).min_by_key(|(_, victims)| {
        let priorities = || {
            victims
                .iter()
                .map(|victim| i64::from(victim.pod.spec.priority))
        };
        let violations = victims
            .iter()
            .filter(|victim| victim.violates_budget)
            .count();
        (
            violations,
            priorities().max(),
            victims.len(),
            priorities().sum::<i64>(),
        )
    })
}

/// Removes all pods of lower priority from a node, then puts back as many as possible while the
/// request still fits.
fn victims<'a>(
    simulation: &Simulation<'_, 'a>,
    request: &Request<'a>,
    topology: &mut Topology<'_, 'a>,
    node: usize,
) -> Option<Vec<Victim<'a>>> {
    let candidates = lower_priority(simulation, request, node);
    let mut free = simulation.free(node).to_vec();
    // adds or removes a pod, and returns whether the request then fits
    let mut change = |victim: &Victim<'a>, change: i64| {
        for (resource, amount) in &victim.amounts {
            free[*resource] = free[*resource].saturating_sub(change * amount);
        }
        if let Some(relation) = &victim.relation {
            topology.count([(relation, node)], change);
        }
        lacking(request, &free).is_none() && topology.refusal(node).is_none()
    };
    let mut helps = false;
    for candidate in &candidates {
        helps = change(candidate, -1);
    }
    let mut victims = Vec::new();
    for candidate in candidates {
        if !change(&candidate, 1) && helps {
            change(&candidate, -1);
            victims.push(candidate);
        }
    }
    for victim in &victims {
        change(victim, 1);
    }
    helps.then_some(victims)
}

/// The pods on a node that a request may preempt, in the order in which they are spared.
fn lower_priority<'a>(
    simulation: &Simulation<'_, 'a>,
    request: &Request<'a>,
    node: usize,
) -> Vec<Victim<'a>> {
    let snapshot = simulation.snapshot;
    let inventory = snapshot.inventory;
    let running = inventory
        .pods_on(snapshot.nodes[node].meta.name())
        .map(|pod| &**pod);
    let running = running
        .filter(|pod| !pod.is_finished() && !simulation.removed.contains(&ptr::from_ref(*pod)));
    let placed = simulation.placed().iter().filter(|(_, at)| *at == node);
    let placed = placed.map(|(new, _)| (new.pod, Some(&new.request)));
    let lower = running.map(|pod| (pod, None)).chain(placed);
    let lower = lower.filter(|(pod, _)| pod.spec.priority < request.pod.spec.priority);
    let candidates = lower.map(|(pod, new)| Victim {
        pod,
        is_new: new.is_some(),
        amounts: new.map_or_else(|| amounts(snapshot, [pod]), |new| new.amounts.clone()),
        relation: match new {
            Some(_) => Relation::of(inventory, request.pod, &request.spread, pod),
            None => {
                let neighbour = request
                    .neighbours
                    .iter()
                    .find(|other| ptr::eq(other.pod, pod));
                neighbour.map(|other| other.relation.clone())
            }
        },
        violates_budget: false,
    });
    let mut candidates: Vec<_> = candidates.collect();
    candidates.sort_by_key(|victim| {
        let meta = &victim.pod.meta;
        (
            Reverse(victim.pod.spec.priority),
            victim.is_new,
            meta.created.time(),
            &meta.key,
        )
    });
    mark_budget_violations(inventory, &mut candidates);
    candidates.sort_by_key(|victim| !victim.violates_budget);
    candidates
}

fn mark_budget_violations(inventory: &Inventory, candidates: &mut [Victim<'_>]) {
    let mut allowed = FxHashMap::default();
    for candidate in candidates {
        let meta = &candidate.pod.meta;
        let budgets = inventory.budgets.in_namespace(meta.namespace());
        for budget in budgets.filter(|budget| budget.selector.matches(&meta.labels)) {
            let left = allowed.entry(&budget.meta.key).or_insert(budget.allowed);
            *left -= 1;
            candidate.violates_budget |= *left < 0;
        }
    }
}
