//! The state of a simulated cluster: free resources, cordoned nodes, and removed and new pods.

use std::{ptr, sync::Arc};

use rustc_hash::{FxHashMap, FxHashSet};

use super::{
    Incoming, Snapshot, pod_index::PodIndex, prefilter::amounts, request::Request,
    snapshot::accepts_pods, topology::Topology,
};
use crate::domain::{Pod, PodSpec, Taint};

/// The state of a cluster as pods are removed and scheduled.
#[derive(Clone)]
pub(crate) struct Simulation<'s, 'a> {
    pub snapshot: &'s Snapshot<'a>,
    free: Vec<i64>,
    /// By node: whether it is ready and not cordoned.
    pub(super) open: Vec<bool>,
    /// Pods of the snapshot that have been removed.
    pub(super) removed: FxHashSet<*const Pod>,
    /// New pods with their nodes.
    pub(super) placed: Vec<(Incoming<'a>, usize)>,
    /// An index of the pods in `placed`, in the same order.
    index: PodIndex<'a>,
    /// The number of pods in `placed`, by spec and node.
    replicas: FxHashMap<(*const PodSpec, usize), usize>,
}

impl<'s, 'a> Simulation<'s, 'a> {
    pub(crate) fn new(snapshot: &'s Snapshot<'a>) -> Self {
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
            replicas: FxHashMap::default(),
        }
    }

    /// The new pods with their nodes.
    pub(crate) fn placed(&self) -> &[(Incoming<'a>, usize)] {
        &self.placed
    }

    /// Records a new pod on a node.
    pub(super) fn place(&mut self, incoming: Incoming<'a>, node: usize) {
        let spec = Arc::as_ptr(&incoming.pod.spec);
        *self.replicas.entry((spec, node)).or_default() += 1;
        self.index.push(incoming.pod);
        self.placed.push((incoming, node));
    }

    /// Returns the number of new pods on a node that have the same spec as `pod`.
    pub(super) fn new_replicas(&self, pod: &Pod, node: usize) -> usize {
        let count = self.replicas.get(&(Arc::as_ptr(&pod.spec), node));
        count.copied().unwrap_or(0)
    }

    /// Rebuilds the indexes after pods were removed from `placed`.
    pub(super) fn reindex(&mut self) {
        self.index = PodIndex::default();
        self.replicas.clear();
        for (incoming, node) in std::mem::take(&mut self.placed) {
            self.place(incoming, node);
        }
    }

    /// Cordons a node, and removes and returns the pods that were placed on it. The node still
    /// counts as a topology domain.
    pub(crate) fn cordon(&mut self, node: usize) -> Vec<Incoming<'a>> {
        self.open[node] = false;
        let here = self.placed.extract_if(.., |(_, at)| *at == node);
        let here = here.map(|(incoming, _)| incoming).collect();
        self.reindex();
        here
    }

    /// Removes a pod of the snapshot. Returns whether it was still there.
    pub(crate) fn remove(&mut self, pod: &Pod) -> bool {
        let was_there = self.removed.insert(pod);
        if was_there && let Some(node) = self.snapshot.node_of(pod) {
            self.release(node, &amounts(self.snapshot, [pod]), 1);
        }
        was_there
    }

    /// Frees resources (`sign` is 1) or takes them (-1).
    pub(super) fn release(&mut self, node: usize, amounts: &[(usize, i64)], sign: i64) {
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
            key: if node.unschedulable || accepts_pods(node) {
                "node.kubernetes.io/unschedulable".into()
            } else {
                "node.kubernetes.io/not-ready".into()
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
                .map(|(at, relation)| (relation, &self.placed[*at]))
                .map(|(relation, (_, node))| (relation, *node)),
            1,
        );
        topology
    }

    /// Returns the schedulable nodes, except the source node of a migration.
    pub(super) fn candidates(&self, request: &Request<'_>) -> impl Iterator<Item = usize> {
        (0..self.open.len()).filter(|node| self.open[*node] && request.source != Some(*node))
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
