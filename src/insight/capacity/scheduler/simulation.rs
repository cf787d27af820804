//! Schedules pods one after the other.

use std::{cmp::Reverse, collections::VecDeque, ptr, rc::Rc, sync::Arc};

use rustc_hash::FxHashSet;

use super::{
    Incoming, Refusal, Snapshot,
    pod_index::PodIndex,
    preemption::{self, Victim},
    refusal::Refusals,
    request::{Request, amounts},
    snapshot::{CPU, MEMORY, accepts_pods},
    topology::Topology,
};
use crate::domain::{Node, Pod, Taint};

/// The strategy for choosing among the nodes that pass the filters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scoring {
    /// Like the scheduler: preferred node affinity, then as [`Self::Spread`].
    Preferred,
    /// The fewest new replicas of the same pod, then the emptiest node.
    Spread,
    /// The fullest node.
    Pack,
}

/// A pod that is evicted for one of higher priority.
#[derive(Clone)]
pub struct Preempted<'a> {
    pub victim: Incoming<'a>,
    pub by: &'a Pod,
    pub node: usize,
    /// Whether the simulation had placed the victim.
    pub was_new: bool,
}

/// The pods left Pending or preempted by a scheduling run.
#[derive(Default)]
pub struct Run<'a> {
    pub pending: Vec<(&'a Pod, Refusals)>,
    pub preempted: Vec<Preempted<'a>>,
}

/// The state of a cluster as pods are removed and scheduled.
#[derive(Clone)]
pub struct Simulation<'s, 'a> {
    pub snapshot: &'s Snapshot<'a>,
    free: Vec<i64>,
    /// By node: whether it is ready and not cordoned.
    pub(super) open: Vec<bool>,
    /// Pods of the snapshot that have been removed.
    pub(super) removed: FxHashSet<*const Pod>,
    /// New pods with their nodes.
    placed: Vec<(Incoming<'a>, usize)>,
    /// An index of the pods in `placed`, in the same order.
    index: PodIndex<'a>,
}

impl<'s, 'a> Simulation<'s, 'a> {
    pub fn new(snapshot: &'s Snapshot<'a>) -> Self {
        Self {
            snapshot,
            free: snapshot.free.clone(),
            open: snapshot
                .nodes
                .iter()
                .map(|node| accepts_pods(node))
                .collect(),
            removed: FxHashSet::default(),
            placed: Vec::new(),
            index: PodIndex::default(),
        }
    }

    /// The new pods with their nodes.
    pub fn placed(&self) -> &[(Incoming<'a>, usize)] {
        &self.placed
    }

    fn reindex(&mut self) {
        self.index = self.placed.iter().map(|(new, _)| new.pod).collect();
    }

    /// Cordons a node, and removes and returns the pods that were placed on it. The node still
    /// counts as a topology domain.
    pub fn cordon(&mut self, node: usize) -> Vec<Incoming<'a>> {
        self.open[node] = false;
        let here = self.placed.extract_if(.., |(_, at)| *at == node);
        let here = here.map(|(incoming, _)| incoming).collect();
        self.reindex();
        here
    }

    /// Removes a pod of the snapshot. Returns whether it was still there.
    pub fn remove(&mut self, pod: &Pod) -> bool {
        let was_there = self.removed.insert(pod);
        if let Some(node) = self.snapshot.node_of(pod).filter(|_| was_there) {
            self.release(node, &amounts(self.snapshot, [pod]), 1);
        }
        was_there
    }

    /// Frees resources (`sign` is 1) or takes them (-1).
    fn release(&mut self, node: usize, amounts: &[(usize, i64)], sign: i64) {
        for (resource, amount) in amounts {
            let free = &mut self.free[node * self.snapshot.resources.len() + resource];
            *free = free.saturating_add(sign * amount);
        }
    }

    /// Returns a node's free amount of each resource.
    pub(super) fn free(&self, node: usize) -> &[i64] {
        let width = self.snapshot.resources.len();
        &self.free[node * width..][..width]
    }

    /// Whether a pod tolerates a node's taints, including the one implied by being cordoned or not
    /// ready.
    pub(super) fn tolerates(&self, pod: &Pod, at: usize) -> bool {
        let node = self.snapshot.nodes[at];
        let implied_taint = || Taint {
            key: match node.unschedulable || accepts_pods(node) {
                true => "node.kubernetes.io/unschedulable".into(),
                false => "node.kubernetes.io/not-ready".into(),
            },
            effect: "NoSchedule".into(),
            ..Taint::default()
        };
        node.taints.iter().all(|taint| pod.spec.tolerates(taint))
            && (self.open[at] || pod.spec.tolerates(&implied_taint()))
    }

    /// Returns the current topology counts of the pods that affect a request.
    pub(super) fn topology(&self, request: &Request<'a>) -> Topology<'s, 'a> {
        let mut topology = Topology::new(self.snapshot, request, |node| {
            self.tolerates(request.pod, node)
        });
        let is_source = |pod: &Pod| request.source.is_some() && ptr::eq(pod, request.pod);
        let running = request.neighbours.iter();
        let running = running.filter(|other| {
            !self.removed.contains(&ptr::from_ref(other.pod)) || is_source(other.pod)
        });
        topology.count(running.map(|other| (&other.relation, other.node)), 1);
        let placed = self.index.related(self.snapshot.inventory, request);
        topology.count(
            placed
                .iter()
                .map(|(at, relation)| (relation, self.placed[*at].1)),
            1,
        );
        topology
    }

    /// Returns the schedulable nodes, except the source node of a migration.
    pub(super) fn candidates(&self, request: &Request<'_>) -> impl Iterator<Item = usize> {
        (0..self.open.len()).filter(|node| self.open[*node] && request.source != Some(*node))
    }

    /// Schedules one pod, with preemption if necessary. `veto` is an additional filter.
    pub fn schedule(
        &mut self,
        incoming: &Incoming<'a>,
        scoring: Scoring,
        veto: &dyn Fn(&Node) -> Option<Refusal>,
    ) -> Result<(usize, Vec<Preempted<'a>>), Refusals> {
        let request = &*incoming.request;
        let mut topology = self.topology(request);
        let fixed = |node: usize| {
            veto(self.snapshot.nodes[node]).or_else(|| request.refusals[node].clone())
        };
        let refusal = |node: usize| {
            fixed(node).or_else(|| topology.refusal(node)).or_else(|| {
                let resource = lacking(request, self.free(node))?;
                Some(Refusal::Resource(self.snapshot.resources[resource].clone()))
            })
        };
        let feasible = self
            .candidates(request)
            .filter(|node| refusal(*node).is_none());
        let (node, victims) = match self.best(request, scoring, feasible) {
            Some(node) => (node, Vec::new()),
            None => {
                let refusals = self.candidates(request).filter_map(refusal).collect();
                let nodes = self
                    .candidates(request)
                    .filter(|node| fixed(*node).is_none());
                preemption::choose(self, request, &mut topology, nodes).ok_or(refusals)?
            }
        };
        let preempted = victims.into_iter().filter_map(|victim| {
            let was_new = victim.is_new;
            let victim = self.evict(victim, node)?;
            Some(Preempted {
                victim,
                by: incoming.pod,
                node,
                was_new,
            })
        });
        let preempted = preempted.collect();
        self.release(node, &request.amounts, -1);
        self.placed.push((incoming.clone(), node));
        self.index.push(incoming.pod);
        Ok((node, preempted))
    }

    /// Takes a victim off its node, and returns its replacement.
    fn evict(&mut self, victim: Victim<'a>, node: usize) -> Option<Incoming<'a>> {
        if !victim.is_new {
            self.remove(victim.pod);
            return victim
                .pod
                .meta
                .deleting
                .is_none()
                .then(|| self.snapshot.incoming(victim.pod));
        }
        let mut placed = self.placed.iter();
        let at = placed.position(|(new, at)| *at == node && ptr::eq(new.pod, victim.pod))?;
        self.release(node, &victim.amounts, 1);
        let (evicted, _) = self.placed.remove(at);
        self.reindex();
        Some(evicted)
    }

    fn best(
        &self,
        request: &Request<'a>,
        scoring: Scoring,
        feasible: impl Iterator<Item = usize>,
    ) -> Option<usize> {
        let mut replicas = vec![0_usize; self.open.len()];
        for (other, node) in &self.placed {
            if Arc::ptr_eq(&other.pod.spec, &request.pod.spec) {
                replicas[*node] += 1;
            }
        }
        let score = |at: usize| {
            let node = self.snapshot.nodes[at];
            let all = [
                (CPU, node.allocatable.cpu().milli()),
                (MEMORY, node.allocatable.memory().value()),
            ];
            let shares = all.map(|(resource, all)| {
                let left = self.free(at)[resource].saturating_sub(request.amount(resource));
                i128::from(left) * 1_000_000 / i128::from(all.max(1))
            });
            let left: i128 = shares.iter().sum();
            let preferences = request.pod.spec.affinity.node_preferred.iter();
            let preference = preferences
                .filter(|(_, term)| term.accepts(node))
                .map(|(weight, _)| i64::from(*weight));
            match scoring {
                Scoring::Preferred => (Reverse(preference.sum()), replicas[at], -left),
                Scoring::Spread => (Reverse(0), replicas[at], -left),
                Scoring::Pack => (Reverse(0), 0, left),
            }
        };
        feasible.min_by_key(|node| score(*node))
    }

    /// Schedules pods in this order, then the replacements of their victims. Like the scheduler, it tries a
    /// pod again when others have been placed.
    pub fn run(&mut self, pods: Vec<Incoming<'a>>, scoring: Scoring) -> Run<'a> {
        let mut queue = VecDeque::from(pods);
        let mut failed: Vec<(Incoming<'a>, Refusals)> = Vec::new();
        let mut preempted = Vec::new();
        // failures from this index on occurred in the current state
        let mut current = 0;
        while let Some(incoming) = queue.pop_front() {
            let same = failed[current..]
                .last()
                .filter(|(last, _)| Rc::ptr_eq(&last.request, &incoming.request));
            let result = match same {
                Some((_, refusals)) => Err(refusals.clone()),
                None => self.schedule(&incoming, scoring, &|_| None),
            };
            match result {
                Ok((_, victims)) => {
                    let recreated = victims
                        .iter()
                        .filter(|preemption| preemption.is_recreated());
                    queue.extend(recreated.map(|preemption| preemption.victim.clone()));
                    preempted.extend(victims);
                    current = failed.len();
                }
                Err(refusals) => failed.push((incoming, refusals)),
            }
            if queue.is_empty() && current > 0 {
                queue.extend(failed.drain(..).map(|(incoming, _)| incoming));
                current = 0;
            }
        }
        let pending = failed
            .into_iter()
            .map(|(incoming, refusals)| (incoming.pod, refusals));
        Run {
            pending: pending.collect(),
            preempted,
        }
    }
}

impl Preempted<'_> {
    /// Whether a controller replaces the victim with a pod that may go to another node.
    pub fn is_recreated(&self) -> bool {
        let pod = self.victim.pod;
        pod.meta.controller().is_some() && !pod.stays_with_node()
    }
}

/// The first resource of which a request needs more than is free.
pub(super) fn lacking(request: &Request<'_>, free: &[i64]) -> Option<usize> {
    let lacking = request
        .amounts
        .iter()
        .find(|(resource, amount)| *amount > free[*resource]);
    lacking.map(|(resource, _)| *resource)
}
