//! Requests and usage per namespace.

use std::collections::BTreeMap;

use super::Share;
use crate::{
    domain::{Quantity, Text},
    inventory::{Asked, Inventory},
};

/// The resources that a namespace takes up in the cluster.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NamespaceUse {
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
#[must_use]
pub fn namespaces(inventory: &Inventory) -> Vec<NamespaceUse> {
    let mut sums: BTreeMap<&Text, (Asked, Option<[Quantity; 2]>)> = BTreeMap::new();
    let holds = |pod: &&std::sync::Arc<_>| {
        let pod: &crate::domain::Pod = pod;
        pod.node.is_some() && !pod.is_finished()
    };
    for pod in inventory.pods.iter().filter(holds) {
        let (asked, used) = sums.entry(pod.meta.namespace()).or_default();
        asked.add(&Asked::of(pod));
        if let Some(usage) = inventory.usage_of(&pod.meta.key) {
            let [cpu, memory] = used.get_or_insert_default();
            *cpu += usage.cpu();
            *memory += usage.memory();
        }
    }
    let all = |resource: &str| -> Quantity {
        let nodes = inventory.nodes.iter();
        nodes.map(|node| node.allocatable.of(resource)).sum()
    };
    let (cpu, memory) = (all("cpu"), all("memory"));
    let mut out: Vec<NamespaceUse> = sums
        .into_iter()
        .map(|(name, (asked, used))| NamespaceUse {
            name: name.clone(),
            cpu: Share {
                allocatable: cpu,
                requested: asked.cpu,
                limited: asked.cpu_limit,
                used: used.map(|[cpu, _]| cpu),
            },
            memory: Share {
                allocatable: memory,
                requested: asked.memory,
                limited: asked.memory_limit,
                used: used.map(|[_, memory]| memory),
            },
            pods: asked.pods,
            unbounded: asked.unbounded,
        })
        .collect();
    out.sort_by_key(|one| std::cmp::Reverse((one.memory.requested, one.cpu.requested)));
    out
}
