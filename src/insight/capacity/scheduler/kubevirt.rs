//! Scheduling constraints that KubeVirt adds to a VM's pods.

use crate::{
    domain::{Node, Pod, Text, Vmi},
    inventory::Inventory,
};

/// The label that virt-handler sets to `true` on nodes that can run VMs.
pub(crate) const SCHEDULABLE: &str = "kubevirt.io/schedulable";
/// The device that a VM needs unless KubeVirt emulates the CPU.
pub(crate) const KVM: &str = "devices.kubevirt.io/kvm";

const HOST_MODEL: &str = "host-model-cpu.node.kubevirt.io/";
const HOST_FEATURE: &str = "host-model-required-features.node.kubevirt.io/";
const TARGET_MODEL: &str = "cpu-model-migration.node.kubevirt.io/";
const TARGET_FEATURE: &str = "cpu-feature.node.kubevirt.io/";

/// Whether the pod attaches hot-plugged disks. KubeVirt recreates it on the node of its virt-launcher pod.
pub(crate) fn is_hotplug_pod(pod: &Pod) -> bool {
    pod.meta.labels.is("kubevirt.io", "hotplug-disk")
}

/// The hot-plug pods of a virt-launcher pod.
pub(super) fn hotplug_pods<'a>(inventory: &'a Inventory, launcher: &Pod) -> Vec<&'a Pod> {
    let owned = inventory
        .pods_owned_by(&launcher.meta.uid)
        .map(|pod| &**pod);
    owned
        .filter(|pod| is_hotplug_pod(pod) && !pod.is_finished())
        .collect()
}

/// The labels that the target of a live migration needs, beyond the node selector of the source pod.
pub(super) fn target_labels(vmi: &Vmi, launcher: &Pod, source: &Node) -> Vec<Text> {
    // the first migration pins the CPU model in the node selector, and later ones keep it
    let is_fixed = launcher
        .spec
        .node_selector
        .iter()
        .any(|(key, _)| key.starts_with(TARGET_MODEL) || key.starts_with(TARGET_FEATURE));
    if is_fixed || !matches!(&*vmi.spec.cpu_model, "" | "host-model") {
        return Vec::new();
    }
    let labels = source.meta.labels.iter().filter_map(|(key, _)| {
        let model = key
            .strip_prefix(HOST_MODEL)
            .map(|model| [TARGET_MODEL, model]);
        let parts = model.or_else(|| Some([TARGET_FEATURE, key.strip_prefix(HOST_FEATURE)?]))?;
        Some(parts.concat().into())
    });
    labels.collect()
}
