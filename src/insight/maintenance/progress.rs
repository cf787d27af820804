//! How far the drain of a maintenance has come, and what blocks it.

use std::{collections::BTreeMap, fmt};

use super::Maintenance;
use crate::{
    domain::{DisruptionBudget, Key, Pod, counted, distinct, join_truncated},
    insight::{
        capacity::uncounted_pods,
        health::reboot,
        vm_fate::{Fate, on_eviction},
    },
    inventory::Inventory,
};

const MAX_NAMES: usize = 3;

/// The reason why pods are still on a node that is drained.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Blocker {
    /// A PDB that allows no disruption although all its pods are ready.
    StrictBudget(Key),
    /// A PDB with a pod that cannot be scheduled.
    BudgetWithoutRoom(Key),
    /// A PDB with a pod that is not ready yet.
    Budget(Key),
    NotMigratable,
    NoMigrationTarget,
    Finalizer,
    /// No eviction is known to be refused. The drain may have been stopped.
    NotEvicted,
}

/// A blocker with the names of its pods or VMs.
pub(crate) struct Blocked {
    pub by: Blocker,
    names: Vec<String>,
}

impl fmt::Display for Blocked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let names = join_truncated(&self.names, MAX_NAMES);
        match &self.by {
            Blocker::StrictBudget(pdb) => write!(f, "PDB {pdb} allows no eviction of {names}"),
            Blocker::BudgetWithoutRoom(pdb) => {
                write!(f, "PDB {pdb} holds {names}: no replacement finds a node")
            }
            Blocker::Budget(pdb) => {
                write!(f, "PDB {pdb} holds {names}, until its other pods are ready")
            }
            Blocker::NotMigratable => write!(f, "stop what cannot migrate: VM {names}"),
            Blocker::NoMigrationTarget => write!(f, "no other node has room for VM {names}"),
            Blocker::Finalizer => write!(f, "a finalizer holds {names}"),
            Blocker::NotEvicted => write!(f, "not evicted yet: {names}"),
        }
    }
}

fn is_unscheduled(pod: &Pod) -> bool {
    pod.node.is_none() && !pod.is_finished()
}

fn budget_blocker(inventory: &Inventory, budget: &DisruptionBudget) -> Blocker {
    let key = budget.meta.key.clone();
    let mut pods = inventory.pods.in_namespace(budget.meta.namespace());
    if pods.any(|pod| is_unscheduled(pod) && budget.selector.matches(&pod.meta.labels)) {
        Blocker::BudgetWithoutRoom(key)
    } else if budget.healthy >= budget.expected {
        Blocker::StrictBudget(key)
    } else {
        Blocker::Budget(key)
    }
}

/// Returns what keeps a pod on its node, and the name of the pod or its VM. `None` if it is on its way.
fn blocker(inventory: &Inventory, pod: &Pod) -> Option<(Blocker, String)> {
    let name = pod.meta.name().to_string();
    if pod.meta.deleting.is_some() {
        return (!pod.meta.finalizers.is_empty()).then_some((Blocker::Finalizer, name));
    }
    if let Some((vmi, fate)) = on_eviction(inventory, pod) {
        let mut launchers = inventory.launchers(vmi);
        let blocker = match fate {
            Fate::Blocks(_) => Blocker::NotMigratable,
            _ if launchers.any(|launcher| is_unscheduled(launcher)) => Blocker::NoMigrationTarget,
            _ if vmi.evacuation_node.is_some() => return None,
            _ => Blocker::NotEvicted,
        };
        return Some((blocker, vmi.meta.key.to_string()));
    }
    let mut budgets = inventory.budgets.in_namespace(pod.meta.namespace());
    let budget =
        budgets.find(|budget| budget.allowed < 1 && budget.selector.matches(&pod.meta.labels));
    let blocker = budget.map_or(Blocker::NotEvicted, |pdb| budget_blocker(inventory, pdb));
    Some((blocker, name))
}

impl Maintenance<'_> {
    fn remaining<'i>(&self, inventory: &'i Inventory) -> Vec<&'i Pod> {
        let pods = inventory.pods_on(self.node.meta.name()).map(|pod| &**pod);
        pods.filter(|pod| !pod.is_finished() && !pod.stays_with_node())
            .collect()
    }

    /// Says in a few words how far it has come.
    pub(crate) fn progress(&self, inventory: &Inventory) -> String {
        let Some(ready) = reboot::ready_since(self.node) else {
            return "the node is down".into();
        };
        if uncounted_pods(inventory).is_some() {
            return "? pods not read".into();
        }
        let remaining = self.remaining(inventory).len();
        let all = self.record.forecast.pods.max(remaining);
        match remaining {
            0 if ready > self.record.since => "the node is back".into(),
            0 => "drained".into(),
            _ => format!("{} of {} evicted", all - remaining, counted(all, "pod")),
        }
    }

    /// Returns what keeps pods on the node, the most lasting first.
    pub(crate) fn blockers(&self, inventory: &Inventory) -> Vec<Blocked> {
        let mut names: BTreeMap<Blocker, Vec<String>> = BTreeMap::new();
        let pods = self.remaining(inventory).into_iter();
        for (by, name) in pods.filter_map(|pod| blocker(inventory, pod)) {
            names.entry(by).or_default().push(name);
        }
        let all = names.into_iter();
        all.map(|(by, names)| Blocked { by, names }).collect()
    }

    /// Names the workloads that have a pod which cannot start meanwhile.
    pub(crate) fn waiting(&self, inventory: &Inventory) -> Option<String> {
        let unhealthy = inventory.unwell_pods().iter();
        let pods = unhealthy.filter_map(|key| inventory.pods.get(key));
        let pods = Vec::from_iter(pods.filter(|pod| self.keeps_waiting(inventory, pod)));
        let owners = pods.iter().filter_map(|pod| inventory.top_owner(&pod.meta));
        let names = Vec::from_iter(distinct(owners.map(|owner| owner.key.name)));
        let verb = if pods.len() == 1 { "waits" } else { "wait" };
        (!pods.is_empty()).then(|| {
            let names = join_truncated(&names, MAX_NAMES);
            format!(
                "{} {verb}, as expected: {names}",
                counted(pods.len(), "pod")
            )
        })
    }
}
