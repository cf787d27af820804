//! The memory of a VM whose launcher pod does not fit. The pod requests more than the guest gets.

use crate::{
    domain::{Pod, Quantity, Vm, Vmi},
    inventory::Inventory,
};

/// How a launcher pod's memory request comes about.
pub(crate) struct LauncherMemory {
    /// What the pod requests for QEMU and the launcher themselves.
    pub overhead: Quantity,
    /// The setting that the rest follows from.
    pub setting: String,
}

/// `None` for any other pod, and for a guest on huge pages, which are a resource of their own.
pub(crate) fn of_launcher(inventory: &Inventory, pod: &Pod) -> Option<LauncherMemory> {
    let vmi = inventory.vmi_controlling(pod)?;
    let guest = Some(vmi.requested_memory).filter(|guest| !guest.is_zero())?;
    let vm = inventory.vms.get(&vmi.meta.key);
    Some(LauncherMemory {
        overhead: (pod.request("memory") - guest).max(Quantity::ZERO),
        setting: vm.map_or_else(|| setting_of_vmi(vmi).into(), |vm| setting(vm)),
    })
}

/// Names the setting of a VM that determines the memory request of its pod.
pub(super) fn setting(vm: &Vm) -> String {
    let (instancetype, _) = &vm.instance_type;
    if !instancetype.is_empty() {
        return format!("the memory (spec.instancetype, now {instancetype})");
    }
    let fields = match (vm.has_guest_memory, vm.pod_memory.is_some()) {
        (true, true) => "memory.guest and resources.requests.memory",
        (true, false) => "memory.guest",
        (false, true) => "resources.requests.memory",
        (false, false) => "resources.limits.memory",
    };
    format!("spec.template.spec.domain.{fields}")
}

/// KubeVirt fills in both fields of a VMI, so they differ only if both were declared.
fn setting_of_vmi(vmi: &Vmi) -> &'static str {
    if vmi.requested_memory == vmi.spec.memory {
        "the memory in spec.domain"
    } else {
        "spec.domain.resources.requests.memory"
    }
}
