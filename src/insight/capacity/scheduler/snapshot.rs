//! The nodes and pods of a cluster, indexed once for any number of simulations.

use std::{cell::RefCell, rc::Rc};

use rustc_hash::FxHashMap;

use super::{pod_index::PodIndex, request::Request};
use crate::{
    domain::{Conditions, Labels, Node, Pod, PodSpec, Quantity, Text},
    inventory::Inventory,
};

/// Positions in [`Snapshot::resources`].
pub(super) const MEMORY: usize = 0;
pub(super) const CPU: usize = 1;
pub(super) const PODS: usize = 2;

/// Pods that agree in spec, namespace, labels and controller are scheduled alike.
pub(super) type Template<'a> = (*const PodSpec, &'a Text, &'a Labels, Option<&'a Text>);

/// A cluster as the scheduler sees it. A node is identified by its index in `nodes`.
pub(crate) struct Snapshot<'a> {
    pub inventory: &'a Inventory,
    pub nodes: Vec<&'a Node>,
    positions: FxHashMap<&'a str, usize>,
    /// Memory, CPU, pods, and whatever else a node offers.
    pub(super) resources: Vec<Text>,
    /// Free amounts, by node and then by resource.
    pub(super) free: Vec<i64>,
    /// Pods that have a node and have not finished.
    pub(super) running: PodIndex<'a>,
    /// Pods that are already waiting for the scheduler.
    pub(super) pending: Vec<&'a Pod>,
    pub(super) lowest_priority: i32,
    pub(super) requests: RefCell<FxHashMap<Template<'a>, Rc<Request<'a>>>>,
}

impl<'a> Snapshot<'a> {
    pub(crate) fn new(inventory: &'a Inventory) -> Self {
        let nodes: Vec<&Node> = inventory.nodes.iter().map(|node| &**node).collect();
        let mut resources: Vec<Text> = vec!["memory".into(), "cpu".into(), "pods".into()];
        for (name, _) in nodes.iter().flat_map(|node| node.allocatable.iter()) {
            if !resources.contains(name) {
                resources.push(name.clone());
            }
        }
        let mut free = Vec::with_capacity(nodes.len() * resources.len());
        for node in &nodes {
            let used = inventory.indexes.asked_by_node.get(node.meta.name());
            let used = used.copied().unwrap_or_default();
            let pods = Quantity::whole(i64::try_from(used.pods).unwrap_or(i64::MAX));
            let used = [used.memory, used.cpu, pods];
            free.extend(resources.iter().enumerate().map(|(at, name)| {
                let used = used.get(at).copied().unwrap_or_default();
                units(name, node.allocatable.of(name) - used)
            }));
        }
        let positions = nodes.iter().enumerate();
        let mut snapshot = Self {
            inventory,
            positions: positions
                .map(|(at, node)| (&**node.meta.name(), at))
                .collect(),
            nodes,
            resources,
            free,
            running: PodIndex::default(),
            pending: Vec::new(),
            lowest_priority: 0,
            requests: RefCell::default(),
        };
        for pod in inventory.pods.iter().filter(|pod| !pod.is_finished()) {
            snapshot.index(pod);
        }
        snapshot
    }

    fn index(&mut self, pod: &'a Pod) {
        if pod.node.is_none() {
            if is_schedulable(self.inventory, pod) {
                self.pending.push(pod);
            }
            return;
        }
        self.lowest_priority = self.lowest_priority.min(pod.spec.priority);
        self.running.push(pod);
        for name in other_resources(&pod.spec) {
            if let Some((node, resource)) = self.node_of(pod).zip(self.resource(name)) {
                let free = &mut self.free[node * self.resources.len() + resource];
                *free = free.saturating_sub(units(name, pod.request(name)));
            }
        }
    }

    pub(crate) fn position(&self, node: &str) -> Option<usize> {
        self.positions.get(node).copied()
    }

    pub(super) fn node_of(&self, pod: &Pod) -> Option<usize> {
        self.position(pod.node.as_ref()?)
    }

    pub(super) fn resource(&self, name: &str) -> Option<usize> {
        self.resources
            .iter()
            .position(|resource| **resource == *name)
    }

    /// The value of a topology key on a node.
    pub(super) fn domain(&self, node: usize, key: &str) -> Option<&'a str> {
        self.nodes[node].meta.labels.get(key).map(|value| &**value)
    }
}

/// An amount as the scheduler counts it: CPU in millicores, all else in whole units.
pub(super) fn units(resource: &str, amount: Quantity) -> i64 {
    if resource == "cpu" {
        amount.milli()
    } else {
        amount.value()
    }
}

/// Returns the resources other than CPU and memory that a pod names, without duplicates.
pub(super) fn other_resources(spec: &PodSpec) -> Vec<&str> {
    let lists = spec
        .all_containers()
        .flat_map(|container| [&container.requests, &container.limits]);
    let lists = lists.chain([&spec.overhead, &spec.requests, &spec.limits]);
    let names = lists.flat_map(|list| list.iter()).map(|(name, _)| &**name);
    let mut names: Vec<&str> = names
        .filter(|name| !matches!(*name, "cpu" | "memory"))
        .collect();
    names.sort_unstable();
    names.dedup();
    names
}

/// Whether a node is ready and not cordoned.
pub(super) fn accepts_pods(node: &Node) -> bool {
    !node.unschedulable && node.conditions.as_slice().holds("Ready")
}

/// Whether an unscheduled pod is waiting only for a node.
fn is_schedulable(inventory: &Inventory, pod: &Pod) -> bool {
    let awaits_volume = |name: &Text| {
        let claim = inventory.claims.find(pod.meta.namespace(), name);
        let unbound = claim.filter(|claim| claim.volume.is_empty());
        let class = unbound.and_then(|claim| inventory.classes.find("", claim.class_name()?));
        class.is_some_and(|class| &*class.binding != "WaitForFirstConsumer")
    };
    pod.meta.deleting.is_none()
        && pod.spec.gates.is_empty()
        && !pod.spec.claims().any(awaits_volume)
}
