//! Schedules pods one after the other: filtering, scoring and preemption.

use std::{cmp::Reverse, collections::VecDeque, ptr, rc::Rc};

use super::{
    Incoming, Refusal, Simulation,
    preemption::{self, Victim},
    refusal::Refusals,
    request::Request,
    simulation::lacking,
    snapshot::{CPU, MEMORY},
};
use crate::domain::{Node, Pod};

/// The strategy for choosing among the nodes that pass the filters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scoring {
    /// Like the scheduler: preferred node affinity, then as [`Self::Spread`].
    Preferred,
    /// The fewest new replicas of the same pod, then the emptiest node.
    Spread,
    /// The fullest node.
    Pack,
}

/// A pod that is evicted for one of higher priority.
#[derive(Clone)]
pub(crate) struct Preempted<'a> {
    pub victim: Incoming<'a>,
    pub by: &'a Pod,
    pub node: usize,
    /// Whether the simulation had placed the victim.
    pub was_new: bool,
}

/// The pods left Pending or preempted by a scheduling run.
#[derive(Default)]
pub(crate) struct Run<'a> {
    pub pending: Vec<(&'a Pod, Refusals)>,
    pub preempted: Vec<Preempted<'a>>,
}

impl Preempted<'_> {
    /// Whether a controller replaces the victim with a pod that may go to another node.
    pub(crate) fn is_recreated(&self) -> bool {
        let pod = self.victim.pod;
        pod.meta.controller().is_some() && !pod.stays_with_node()
    }
}

impl<'a> Simulation<'_, 'a> {
    /// Schedules one pod, with preemption if necessary. `veto` is an additional filter.
    pub(crate) fn schedule(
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
        self.place(incoming.clone(), node);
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
            let replicas = self.new_replicas(request.pod, at);
            match scoring {
                Scoring::Preferred => (Reverse(preference.sum()), replicas, -left),
                Scoring::Spread => (Reverse(0), replicas, -left),
                Scoring::Pack => (Reverse(0), 0, left),
            }
        };
        feasible.min_by_key(|node| score(*node))
    }

    /// Schedules pods in this order, then the replacements of their victims. Like the scheduler, it tries a
    /// pod again when others have been placed.
    pub(crate) fn run(&mut self, pods: Vec<Incoming<'a>>, scoring: Scoring) -> Run<'a> {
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
