//! The workloads and VMs that take the most CPU and memory on each node.

use std::{cmp::Reverse, collections::HashMap, sync::Arc};

use crate::{
    domain::{CompactSort, Key, Kind, ObjectRef, Pod, Quantity, Text, Time, seconds_between},
    insight::{
        capacity::{Compute, uncounted_pods},
        diagnosis::is_large,
    },
    inventory::Inventory,
};

/// With more nodes than this, no screen has room for their charts and consumers.
pub(super) const MAX_NODES: usize = 32;
/// Number of consumers that are kept for each node and resource.
const MAX_CONSUMERS: usize = 30;
/// Seconds for which they are reused in a large cluster, where reading every pod is costly.
const LARGE_LIFETIME_SECS: i64 = 60;

/// An amount of each resource, in the order of [`Compute::ALL`].
type Amounts = [Quantity; 2];

/// The pods of one workload or VM on one node.
pub(crate) struct Consumer {
    pub workload: ObjectRef,
    pub amount: Quantity,
}

/// The largest consumers. There are none while some pods are not known.
#[derive(Default)]
pub(crate) struct Consumers {
    /// Whether the amounts are usage. Without metrics they are requests.
    pub is_measured: bool,
    by_node: HashMap<Text, [Vec<Consumer>; 2]>,
    /// The usage of the pod that each VM runs in.
    by_vm: HashMap<Key, Amounts>,
    computed: Option<Time>,
}

impl Consumers {
    /// Returns their successor.
    pub(super) fn updated(self: Arc<Self>, inventory: &Inventory, now: Time) -> Arc<Self> {
        if inventory.nodes.len() > MAX_NODES || uncounted_pods(inventory).is_some() {
            return Arc::default();
        }
        let is_measured = !inventory.pod_usage.is_empty();
        let is_recent = |at: Time| (0..LARGE_LIFETIME_SECS).contains(&seconds_between(at, now));
        if is_large(inventory)
            && self.is_measured == is_measured
            && self.computed.is_some_and(is_recent)
        {
            return self;
        }
        let mut next = Self {
            is_measured,
            computed: Some(now),
            ..Self::default()
        };
        for node in inventory.nodes.iter() {
            next.add_node(inventory, node.meta.name());
        }
        Arc::new(next)
    }

    fn add_node(&mut self, inventory: &Inventory, node: &Text) {
        let mut sums: HashMap<ObjectRef, Amounts> = HashMap::new();
        for pod in inventory.pods_on(node).filter(|pod| !pod.is_finished()) {
            let Some(amounts) = self.amounts(inventory, pod) else {
                continue;
            };
            let workload = match inventory.vmi_controlling(pod) {
                Some(vmi) => {
                    // during a migration, a VM also has a pod on its target
                    if self.is_measured && vmi.node == *node {
                        self.by_vm.insert(vmi.meta.key.clone(), amounts);
                    }
                    Kind::Vm.at(&vmi.meta.key)
                }
                None => inventory.workload_of(&Kind::Pod.at(&pod.meta.key)),
            };
            for (sum, amount) in sums.entry(workload).or_default().iter_mut().zip(amounts) {
                *sum += amount;
            }
        }
        let lists = Compute::ALL.map(|resource| largest(&sums, resource));
        self.by_node.insert(node.clone(), lists);
    }

    fn amounts(&self, inventory: &Inventory, pod: &Pod) -> Option<Amounts> {
        if !self.is_measured {
            return Some(Compute::ALL.map(|resource| pod.request(resource.as_str())));
        }
        let usage = inventory.usage_of(&pod.meta.key)?;
        Some([usage.cpu(), usage.memory()])
    }

    /// Returns the consumers of a resource on a node, the largest first.
    pub(super) fn on(&self, node: &Text, resource: Compute) -> &[Consumer] {
        match self.by_node.get(node) {
            Some(lists) => &lists[resource as usize],
            None => &[],
        }
    }

    /// Whether no node has any.
    pub(super) fn is_empty(&self) -> bool {
        self.by_node.values().flatten().all(Vec::is_empty)
    }

    /// Returns what the pod of a VM uses, if that was measured.
    pub(super) fn used_by_vm(&self, vm: &Key, resource: Compute) -> Option<Quantity> {
        Some(self.by_vm.get(vm)?[resource as usize])
    }
}

fn largest(sums: &HashMap<ObjectRef, Amounts>, resource: Compute) -> Vec<Consumer> {
    let mut all: Vec<(Reverse<Quantity>, &ObjectRef)> = sums
        .iter()
        .map(|(workload, amounts)| (Reverse(amounts[resource as usize]), workload))
        .filter(|(Reverse(amount), _)| !amount.is_zero())
        .collect();
    all.compact_sort();
    all.into_iter()
        .take(MAX_CONSUMERS)
        .map(|(Reverse(amount), workload)| Consumer {
            workload: workload.clone(),
            amount,
        })
        .collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;
    use crate::{
        domain::PodUsage,
        insight::trends::tests::{Cluster, at, storage},
        inventory::Update,
    };

    fn pod(name: &str, (kind, owner): (&str, &str), node: &str, phase: &str) -> Value {
        json!({"apiVersion": "v1", "kind": "Pod",
            "metadata": {"namespace": "shop", "name": name,
                "ownerReferences": [{"kind": kind, "name": owner, "uid": owner, "controller": true}]},
            "spec": {"nodeName": node, "containers": [{"name": "main", "resources": {"requests": {"cpu": "1"}}}]},
            "status": {"phase": phase}})
    }

    /// Returns a cluster in which the VM `erp` is migrating from node1 to node2.
    fn inventory() -> Inventory {
        let vmi = ("VirtualMachineInstance", "erp");
        let mut objects = storage();
        objects.extend([
            pod("db-0", ("StatefulSet", "db"), "node1", "Running"),
            pod("db-1", ("StatefulSet", "db"), "node1", "Running"),
            pod("export", ("Job", "export"), "node1", "Succeeded"),
            pod("source", vmi, "node1", "Running"),
            pod("target", vmi, "node2", "Running"),
            json!({"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance",
                "metadata": {"namespace": "shop", "name": "erp"}, "status": {"nodeName": "node1"}}),
        ]);
        Cluster::new(objects, None).inventory
    }

    fn listed(consumers: &Consumers, resource: Compute) -> Vec<(&str, i64)> {
        let all = consumers.on(&"node1".into(), resource).iter();
        all.map(|one| (&*one.workload.key.name, one.amount.value()))
            .collect()
    }

    #[test]
    fn without_metrics_the_requests_of_unfinished_pods_are_summed() {
        let consumers = Arc::new(Consumers::default()).updated(&inventory(), at(0));
        assert!(!consumers.is_measured);
        assert_eq!(listed(&consumers, Compute::Cpu), [("db", 2), ("erp", 1)]);
        assert!(listed(&consumers, Compute::Memory).is_empty());
        let vm = Key::new("shop", "erp");
        assert_eq!(consumers.used_by_vm(&vm, Compute::Cpu), None);
    }

    #[test]
    fn with_metrics_no_request_counts_and_a_vm_uses_what_its_guest_does() {
        let mut inventory = inventory();
        let usage = [("db-0", 3), ("export", 9), ("source", 4), ("target", 1)];
        let usage = usage.into_iter().filter_map(|(name, cores)| {
            let container = (Text::from("main"), Quantity::whole(cores), Quantity::ZERO);
            PodUsage::of_containers(Key::new("shop", name), [container].into_iter())
        });
        inventory.apply(Update::PodUsage(usage.collect()));
        let consumers = Arc::new(Consumers::default()).updated(&inventory, at(0));
        assert_eq!(listed(&consumers, Compute::Cpu), [("erp", 4), ("db", 3)]);
        let used = consumers.used_by_vm(&Key::new("shop", "erp"), Compute::Cpu);
        assert_eq!(used, Some(Quantity::whole(4)));
    }
}
