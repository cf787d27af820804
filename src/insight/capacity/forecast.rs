//! Forecasts whether evicted, migrated or added pods can be scheduled: in every order, in some, or
//! in none.

use std::{cmp::Reverse, collections::BTreeSet, ptr, sync::Arc};

use rustc_hash::FxHashSet;

use super::{
    Loss, Stranded, not_modelled,
    scheduler::{Incoming, Obstacle, Run, Scoring, Simulation, Snapshot, is_hotplug_pod, risks},
};
use crate::{
    domain::{CompactSort, Key, Pod, PodSpec, Text, Workload},
    insight::vm_fate::{AfterShutdown, Fate, on_eviction},
    inventory::Inventory,
};

/// Whether the pods fit.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Verdict {
    /// Every pod gets a node, in any order and without preemption.
    Fits,
    /// The pods fit as far as was checked, but a relevant constraint could not be checked.
    Unknown,
    /// Every pod gets a node in some order, or by preemption.
    Tight,
    /// A pod is left without a node in every order that was tried.
    No,
}

impl Verdict {
    pub(crate) const fn as_str(self) -> &'static str {
        match self {
            Self::Fits => "fits",
            Self::Unknown => "unknown",
            Self::Tight => "tight",
            Self::No => "no",
        }
    }
}

/// A running pod that is evicted for one of higher priority.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Preemption {
    pub victim: Key,
    pub by: Key,
    pub node: Text,
}

/// The predicted result of scheduling some new pods.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Forecast {
    /// The result of one order. It includes the victims of preemption.
    pub loss: Loss,
    /// Pods whose placement depends on the order, each with the reason.
    pub tight: Vec<(Key, String)>,
    pub(crate) preemptions: Vec<Preemption>,
    /// Constraints that apply to these pods and could not be checked.
    pub unchecked: Vec<String>,
    /// The VMs in evicted pods.
    pub(crate) vms: Vec<EvictedVm>,
}

/// A VM whose pod is evicted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct EvictedVm {
    pub vm: Key,
    pub pod: Key,
    pub fate: Fate,
}

/// The predicted placement of one pod.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PodPlacement<'a> {
    On(&'a Text),
    Tight(&'a str),
    Nowhere(&'a Obstacle),
}

impl Forecast {
    pub(crate) fn verdict(&self) -> Verdict {
        if !self.loss.stranded.is_empty() {
            Verdict::No
        } else if !self.tight.is_empty() || !self.preemptions.is_empty() {
            Verdict::Tight
        } else if !self.unchecked.is_empty() {
            Verdict::Unknown
        } else {
            Verdict::Fits
        }
    }

    /// The node that a pod goes to in the simulated order.
    pub(crate) fn target(&self, pod: &Key) -> Option<&Text> {
        let found = self.loss.moves.iter().find(|(key, _)| key == pod);
        found.map(|(_, node)| node)
    }

    /// Returns a pod's placement, or `None` if it needs no node.
    pub(crate) fn placement(&self, pod: &Key) -> Option<PodPlacement<'_>> {
        let tight = self.tight.iter().find(|(key, _)| key == pod);
        let stranded = || {
            self.loss
                .stranded
                .iter()
                .find(|stranded| stranded.pod == *pod)
        };
        tight
            .map(|(_, reason)| PodPlacement::Tight(reason))
            .or_else(|| stranded().map(|stranded| PodPlacement::Nowhere(&stranded.why)))
            .or_else(|| self.target(pod).map(PodPlacement::On))
    }

    /// The VMs that neither migrate nor are listed as unable to.
    pub(crate) fn interrupted_vms(&self) -> impl Iterator<Item = &EvictedVm> {
        let vms = self.vms.iter();
        vms.filter(|vm| !matches!(vm.fate, Fate::Migrates | Fate::Blocks(_)))
    }

    /// Describes a preemption and what happens to its victim.
    pub(crate) fn describe(&self, preemption: &Preemption) -> String {
        let Preemption { victim, by, node } = preemption;
        let outcome = match self.target(victim) {
            Some(target) => format!("moves to {target}"),
            None => "cannot be rescheduled".into(),
        };
        format!("{by} preempts {victim} on {node}, which {outcome}")
    }
}

/// The order in which the pods reach the scheduler.
#[derive(Clone, Copy)]
pub(crate) enum Order {
    /// By priority, as in the scheduler's queue. VMs come last, because their migrations start
    /// later.
    Likely,
    LargestFirst,
    SmallestFirst,
    FewestNodesFirst,
}

/// The orders to try if the likely one leaves a pod Pending.
const ALTERNATIVES: [(Order, Scoring); 5] = [
    (Order::LargestFirst, Scoring::Spread),
    (Order::LargestFirst, Scoring::Pack),
    (Order::FewestNodesFirst, Scoring::Spread),
    (Order::FewestNodesFirst, Scoring::Pack),
    (Order::SmallestFirst, Scoring::Spread),
];

/// A cluster and the pods that need a node in it.
pub(crate) struct Scenario<'s, 'a> {
    start: Simulation<'s, 'a>,
    incoming: Vec<Incoming<'a>>,
    /// The lost node, and the number of its pods that are not rescheduled.
    node: Text,
    bound_to_node: usize,
    vms: Vec<EvictedVm>,
}

/// The result of one order.
pub(crate) struct OrderResult<'a> {
    pub loss: Loss,
    run: Run<'a>,
}

impl<'s, 'a> Scenario<'s, 'a> {
    fn new(start: Simulation<'s, 'a>) -> Self {
        Self {
            start,
            incoming: Vec::new(),
            node: Text::default(),
            bound_to_node: 0,
            vms: Vec::new(),
        }
    }

    /// A node is cordoned, and all its pods need another one.
    pub(crate) fn loss(start: Simulation<'s, 'a>, node: &str) -> Self {
        let mut scenario = Self {
            node: node.into(),
            ..Self::new(start)
        };
        scenario.drain(node);
        scenario
    }

    fn drain(&mut self, node: &str) {
        let snapshot = self.start.snapshot;
        if let Some(index) = snapshot.position(node) {
            self.incoming.extend(self.start.cordon(index));
        }
        for pod in snapshot.inventory.pods_on(node) {
            if pod.is_finished() || pod.stays_with_node() {
                self.bound_to_node += 1;
            } else {
                self.evict(pod);
            }
        }
    }

    fn evict(&mut self, pod: &'a Pod) {
        let snapshot = self.start.snapshot;
        // A ReplicaSet does not wait for a terminating pod before it replaces it.
        let is_replaced = pod.meta.deleting.is_some()
            && pod
                .meta
                .controller()
                .is_some_and(|owner| &*owner.kind == "ReplicaSet");
        if !self.start.remove(pod) || is_replaced || is_hotplug_pod(pod) {
            return;
        }
        let Some((vmi, fate)) = on_eviction(snapshot.inventory, pod) else {
            return self.incoming.push(snapshot.incoming(pod));
        };
        // the failure of its node counts as a failure of the VM, so there must be room for a rerun
        let may_rerun =
            !self.node.is_empty() && matches!(fate, Fate::Ends(_, AfterShutdown::BootsIfFailed));
        if may_rerun || !fate.stays_off() {
            self.incoming.push(successor(snapshot, pod, Some(&fate)));
        }
        self.vms.push(EvictedVm {
            vm: vmi.meta.key.clone(),
            pod: pod.meta.key.clone(),
            fate,
        });
    }

    fn fate_of(&self, pod: &Pod) -> Option<&Fate> {
        let found = self.vms.iter().find(|vm| vm.pod == pod.meta.key);
        found.map(|vm| &vm.fate)
    }

    /// Leaves out the pods that nothing recreates.
    fn without_bare_pods(mut self) -> Self {
        self.incoming
            .retain(|new| new.pod.meta.controller().is_some());
        self
    }

    pub(crate) fn simulate(&self, order: Order, scoring: Scoring) -> OrderResult<'a> {
        let mut pods = self.incoming.clone();
        pods.compact_sort_by_cached_key(|new| {
            let pod = new.pod;
            let size = (pod.request("memory").value(), pod.request("cpu").milli());
            let first = match order {
                Order::Likely => (-i64::from(pod.spec.priority), i64::from(pod.meta.runs_vm())),
                Order::LargestFirst => (0, 0),
                Order::SmallestFirst => size,
                Order::FewestNodesFirst => (i64::try_from(new.choices()).unwrap_or(i64::MAX), 0),
            };
            (first, Reverse(size), &pod.meta.key)
        });
        let mut simulation = self.start.clone();
        let run = simulation.run(pods, scoring);
        OrderResult {
            loss: self.loss_of(&simulation, &run),
            run,
        }
    }

    fn loss_of(&self, end: &Simulation<'s, 'a>, run: &Run<'a>) -> Loss {
        let snapshot = end.snapshot;
        let mut loss = Loss {
            node: self.node.clone(),
            bound_to_node: self.bound_to_node,
            ..Loss::default()
        };
        let mut strand = |pod: &Pod, reason: Obstacle| {
            let is_vm = pod.meta.runs_vm();
            loss.stranded.push(Stranded {
                pod: pod.meta.key.clone(),
                is_vm,
                why: reason,
            });
        };
        let preemptor = |pod: &Pod| {
            let found = run
                .preempted
                .iter()
                .find(|preemption| ptr::eq(preemption.victim.pod, pod));
            found.map(|preemption| &preemption.by.meta.key)
        };
        let incoming: FxHashSet<*const Pod> = self
            .incoming
            .iter()
            .map(|new| ptr::from_ref(new.pod))
            .collect();
        let is_moved =
            |pod: &Pod| incoming.contains(&ptr::from_ref(pod)) || preemptor(pod).is_some();
        let mut moves = Vec::new();
        for (new, node) in end.placed().iter().filter(|(new, _)| is_moved(new.pod)) {
            match self.fate_of(new.pod) {
                // once it is stopped it can boot on that node, so the capacity stays reserved
                Some(
                    Fate::Blocks(reason)
                    | Fate::Unknown {
                        blocker: Some(reason),
                        ..
                    },
                ) => strand(new.pod, Obstacle::CannotMigrate(reason.to_string())),
                Some(fate) if fate.stays_off() => {}
                _ => {
                    let pods = std::iter::once(&new.pod).chain(new.followers());
                    moves.extend(pods.map(|pod| {
                        (
                            pod.meta.key.clone(),
                            snapshot.nodes[*node].meta.name().clone(),
                        )
                    }));
                }
            }
        }
        for (pod, refusals) in &run.pending {
            let reason = refusals.most_common();
            strand(
                pod,
                match preemptor(pod) {
                    Some(by) => Obstacle::Preempted(by.clone(), Box::new(reason)),
                    None => reason,
                },
            );
        }
        for lost in run
            .preempted
            .iter()
            .filter(|preemption| !preemption.is_recreated())
        {
            strand(
                lost.victim.pod,
                Obstacle::NotRecreated(lost.by.meta.key.clone()),
            );
        }
        Loss { moves, ..loss }
    }

    /// Simulates the likely order, then others if that fails, and tries to prove the result for all
    /// orders.
    pub(super) fn forecast(&self) -> Forecast {
        let mut outcome = self.simulate(Order::Likely, Scoring::Preferred);
        let mut tight = Vec::new();
        if let Some(better) = self.better_than(&outcome) {
            let saved = outcome
                .loss
                .stranded
                .iter()
                .filter(|pod| !better.strands(&pod.pod));
            let reason = |stranded: &Stranded| {
                format!("it is scheduled only in some orders ({})", stranded.why)
            };
            tight.extend(saved.map(|stranded| (stranded.pod.clone(), reason(stranded))));
            if better.loss.stranded.is_empty() {
                outcome = better;
            }
        }
        let snapshot = self.start.snapshot;
        let victims = outcome
            .run
            .preempted
            .iter()
            .filter(|preemption| preemption.is_recreated());
        let victims: Vec<_> = victims
            .map(|preemption| preemption.victim.clone())
            .collect();
        let mut reported: BTreeSet<Key> = outcome
            .loss
            .stranded
            .iter()
            .map(|pod| pod.pod.clone())
            .collect();
        reported.extend(tight.iter().map(|(key, _)| key.clone()));
        for (pod, risk) in risks(&self.start, &self.incoming, &victims) {
            if reported.insert(pod.meta.key.clone()) {
                tight.push((pod.meta.key.clone(), risk.to_string()));
            }
        }
        let preemptions = outcome.run.preempted.iter().map(|preemption| Preemption {
            victim: preemption.victim.pod.meta.key.clone(),
            by: preemption.by.meta.key.clone(),
            node: snapshot.nodes[preemption.node].meta.name().clone(),
        });
        Forecast {
            preemptions: preemptions.collect(),
            unchecked: not_modelled::of(
                snapshot.inventory,
                self.incoming.iter().map(|new| new.pod),
            ),
            loss: outcome.loss,
            tight,
            vms: self.vms.clone(),
        }
    }

    /// An outcome that places every pod that `likely` places, and more.
    fn better_than(&self, likely: &OrderResult<'a>) -> Option<OrderResult<'a>> {
        let mut best: Option<OrderResult<'a>> = None;
        for (order, scoring) in ALTERNATIVES {
            let current = best.as_ref().unwrap_or(likely);
            if self.incoming.len() < 2 || current.run.pending.is_empty() {
                break;
            }
            let other = self.simulate(order, scoring);
            let stranded = &other.loss.stranded;
            if stranded.len() < current.loss.stranded.len()
                && stranded.iter().all(|pod| likely.strands(&pod.pod))
            {
                best = Some(other);
            }
        }
        best
    }
}

impl OrderResult<'_> {
    fn strands(&self, pod: &Key) -> bool {
        self.loss
            .stranded
            .iter()
            .any(|stranded| stranded.pod == *pod)
    }
}

/// The pod that follows an evicted one: the target of a migration, or an ordinary replacement.
pub(crate) fn successor<'a>(
    snapshot: &Snapshot<'a>,
    pod: &'a Pod,
    fate: Option<&Fate>,
) -> Incoming<'a> {
    match fate {
        // a migration has the stricter requirements
        Some(Fate::Migrates | Fate::Unknown { blocker: None, .. }) => {
            snapshot.migration_target(pod)
        }
        _ => snapshot.incoming(pod),
    }
}

impl Forecast {
    /// Maximum number of new replicas to simulate.
    pub(crate) const MAX_REPLICAS: usize = 1000;

    /// Forecasts the loss of a node, whose pods all need another one.
    pub fn of_loss(inventory: &Inventory, node: &str) -> Self {
        Scenario::loss(Simulation::new(&Snapshot::new(inventory)), node).forecast()
    }

    /// Forecasts draining several nodes together.
    pub(crate) fn of_drain<'n>(
        inventory: &Inventory,
        nodes: impl IntoIterator<Item = &'n str>,
    ) -> Self {
        let snapshot = Snapshot::new(inventory);
        let mut scenario = Scenario::new(Simulation::new(&snapshot));
        nodes.into_iter().for_each(|node| scenario.drain(node));
        scenario.without_bare_pods().forecast()
    }

    /// Forecasts evicting or deleting pods. Their replacements may return to the same nodes.
    pub(crate) fn of_replacements<'a>(
        inventory: &'a Inventory,
        pods: impl IntoIterator<Item = &'a Pod>,
    ) -> Self {
        let snapshot = Snapshot::new(inventory);
        let mut scenario = Scenario::new(Simulation::new(&snapshot));
        pods.into_iter().for_each(|pod| scenario.evict(pod));
        scenario.without_bare_pods().forecast()
    }

    /// Forecasts the live migration of the VMs in some virt-launcher pods.
    pub(crate) fn of_migrations<'a>(
        inventory: &'a Inventory,
        launchers: impl IntoIterator<Item = &'a Pod>,
    ) -> Self {
        let snapshot = Snapshot::new(inventory);
        let mut scenario = Scenario::new(Simulation::new(&snapshot));
        scenario.incoming.extend(
            launchers
                .into_iter()
                .map(|pod| snapshot.migration_target(pod)),
        );
        scenario.forecast()
    }

    /// Forecasts adding `count` replicas to a workload. All of them have the workload's key in the
    /// result.
    pub(crate) fn of_scale_up(inventory: &Inventory, workload: &Workload, count: usize) -> Self {
        let replica = replica_of(inventory, workload);
        let snapshot = Snapshot::new(inventory);
        let mut scenario = Scenario::new(Simulation::new(&snapshot));
        scenario.incoming = vec![snapshot.incoming(&replica); count.min(Self::MAX_REPLICAS)];
        let mut forecast = scenario.forecast();
        if count > Self::MAX_REPLICAS {
            forecast
                .unchecked
                .push(format!("more than {} new replicas", Self::MAX_REPLICAS));
        }
        if !workload.claim_templates.is_empty() {
            forecast
                .unchecked
                .push("where the PVCs of the new replicas can be used".into());
        }
        forecast
    }
}

/// Builds a new pod for a workload. A running pod shows what admission adds to the template:
/// priority, default requests, sidecars, overhead and the labels of its revision.
fn replica_of(inventory: &Inventory, workload: &Workload) -> Pod {
    let is_rolled_out = workload.observed_generation >= workload.meta.generation
        && workload.current > 0
        && workload.updated == workload.current;
    let pods = inventory.pods.in_namespace(workload.meta.namespace());
    let own = pods.filter(|pod| {
        is_rolled_out
            && !pod.is_finished()
            && pod.meta.deleting.is_none()
            && pod.meta.controller().is_some()
            && workload.selector.matches(&pod.meta.labels)
    });
    let mut replica = Pod::default();
    match own.max_by_key(|pod| pod.meta.created.time()) {
        Some(newest) => {
            replica.meta.labels = newest.meta.labels.clone();
            replica.meta.owners = newest.meta.owners.clone();
            // A StatefulSet's pod has its own PVCs.
            let volumes = workload.template.volumes.clone();
            replica.spec = Arc::new(PodSpec {
                volumes,
                ..(*newest.spec).clone()
            });
        }
        None => {
            replica.meta.labels = workload.template_labels.clone();
            replica.spec = workload.template.clone();
        }
    }
    replica.meta.key = workload.meta.key.clone();
    replica
}
