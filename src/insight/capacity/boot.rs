//! Checks whether any node can take a VM that is about to boot.

use std::collections::BTreeMap;

use super::{
    scheduler::{SCHEDULABLE, Scoring, Simulation, Snapshot},
    what_if::{has_kubevirt, vm_requests},
};
use crate::{
    domain::{Container, Kind, Labels, Pod, PodSpec, Quantity, ResourceList, Vm},
    inventory::Inventory,
};

/// Why no node takes the next pod of a VM, once its present one is gone.
pub(crate) fn boot_refusal(inventory: &Inventory, vm: &Vm) -> Option<String> {
    if inventory.nodes.is_empty() || !inventory.is_listed(Kind::Node.as_str()) {
        return None;
    }
    let launchers = inventory.vmis.get(&vm.meta.key).into_iter();
    let launchers = launchers.flat_map(|vmi| inventory.launchers(vmi));
    let launchers: Vec<&Pod> = launchers
        .map(|pod| &**pod)
        .filter(|pod| !pod.is_finished())
        .collect();
    let estimate = estimated_pod(inventory, vm);
    // the present pod shows the exact requests, unless the template has changed since
    let present = if vm.restart_required().is_none() {
        launchers.first().copied()
    } else {
        None
    };
    let next = present.or(estimate.as_ref())?;
    let snapshot = Snapshot::new(inventory);
    let mut simulation = Simulation::new(&snapshot);
    for pod in &launchers {
        simulation.remove(pod);
    }
    let placed = simulation.schedule(&snapshot.incoming(next), Scoring::Preferred, &|_| None);
    placed.err().map(|refusals| refusals.summary())
}

/// The pod that KubeVirt would create from the VM's template, before any webhook changes it.
fn estimated_pod(inventory: &Inventory, vm: &Vm) -> Option<Pod> {
    let (instancetype, _) = &vm.instance_type;
    let (vcpus, guest) = if instancetype.is_empty() {
        (vm.spec.vcpus(), vm.spec.memory)
    } else {
        let size = inventory.vm_size(vm)?;
        (size.vcpus, size.memory)
    };
    let memory = vm.pod_memory.unwrap_or(guest);
    let [cpu, memory] = vm_requests(inventory, i64::from(vcpus), memory);
    let mut requests = BTreeMap::from([("cpu".into(), cpu), ("memory".into(), memory)]);
    for device in &vm.device_resources {
        let count = requests.entry(device.clone()).or_default();
        *count = count.plus(Quantity::whole(1));
    }
    let container = Container {
        requests: ResourceList::new(requests.into_iter().collect()),
        ..Container::default()
    };
    let labels = vm.spec.node_selector.iter();
    let labels = labels.filter(|(key, _)| key.as_str() != SCHEDULABLE);
    let mut selector: Vec<_> = labels
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect();
    if has_kubevirt(inventory) {
        selector.push((SCHEDULABLE.into(), "true".into()));
    }
    let spec = PodSpec {
        containers: std::iter::once(container.into()).collect(),
        node_selector: Labels::new(selector),
        affinity: vm.affinity.clone(),
        tolerations: vm.tolerations.clone(),
        ..PodSpec::default()
    };
    let mut pod = Pod {
        spec: spec.into(),
        ..Pod::default()
    };
    pod.meta.key = vm.meta.key.clone();
    pod.meta.labels = vm.spec.labels.clone();
    Some(pod)
}
