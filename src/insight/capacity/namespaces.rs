//! Requests and usage per namespace.

use std::collections::BTreeMap;

use super::Share;
use crate::{
    domain::{CompactSort, Quantity, Text},
    inventory::{Inventory, RequestTotals},
};

/// The resources that a namespace takes up in the cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct NamespaceUse {
    /// Its name.
    pub name: Text,
    /// CPU in cores; `allocatable` is that of the cluster.
    pub cpu: Share,
    /// Memory in bytes; `allocatable` is that of the cluster.
    pub memory: Share,
    /// Pods that have a node and have not finished.
    pub pods: usize,
    /// Number of those pods that have no memory limit.
    pub unbounded: usize,
}

/// Returns all namespaces whose pods hold resources, largest memory request first.
pub(crate) fn namespaces(inventory: &Inventory) -> Vec<NamespaceUse> {
    let mut sums: BTreeMap<&Text, (RequestTotals, Option<[Quantity; 2]>)> = BTreeMap::new();
    let holds_resources = |pod: &&std::sync::Arc<_>| {
        let pod: &crate::domain::Pod = pod;
        pod.node.is_some() && !pod.is_finished()
    };
    for pod in inventory.pods.iter().filter(holds_resources) {
        let (totals, used) = sums.entry(pod.meta.namespace()).or_default();
        totals.add(&RequestTotals::of(pod));
        if let Some(usage) = inventory.usage_of(&pod.meta.key) {
            let [cpu, memory] = used.get_or_insert_default();
            *cpu += usage.cpu();
            *memory += usage.memory();
        }
    }
    let allocatable = |resource: &str| -> Quantity {
        let nodes = inventory.nodes.iter();
        nodes.map(|node| node.allocatable.of(resource)).sum()
    };
    let cpu = allocatable("cpu");
    let memory = allocatable("memory");
    let mut out: Vec<NamespaceUse> = sums
        .into_iter()
        .map(|(name, (totals, used))| NamespaceUse {
            name: name.clone(),
            cpu: Share {
                allocatable: cpu,
                requested: totals.cpu,
                limited: totals.cpu_limit,
                used: used.map(|[cpu, _]| cpu),
            },
            memory: Share {
                allocatable: memory,
                requested: totals.memory,
                limited: totals.memory_limit,
                used: used.map(|[_, memory]| memory),
            },
            pods: totals.pods,
            unbounded: totals.unbounded,
        })
        .collect();
    out.compact_sort_by_key(|namespace| {
        std::cmp::Reverse((namespace.memory.requested, namespace.cpu.requested))
    });
    out
}
