//! The faults of KubeVirt and its guests that can be turned on while the lab runs.
//!
//! `POST /lab/kubevirt/NAMESPACE/VM/FAULT` gives a VM one fault, and `DELETE` ends it. A hanging
//! shutdown lasts until it is forced. A panic and a killed QEMU strike one instance.

use serde_json::{Value, json};

use super::{VM, key};
use crate::lab::world::World;

pub(super) const MIGRATION_FAILS: &str = "migration-fails";
pub(super) const MIGRATION_HANGS: &str = "migration-hangs";
pub(super) const GUEST_CRASHES: &str = "guest-crashes";
pub(super) const SHUTDOWN_HANGS: &str = "shutdown-hangs";
pub(super) const NO_AGENT: &str = "no-agent";
pub(crate) const GUEST_PANICS: &str = "guest-panics";
pub(super) const GUEST_POWERS_OFF: &str = "guest-powers-off";
pub(super) const QEMU_KILLED: &str = "qemu-killed";
pub(super) const DISK_FULL: &str = "disk-full";
const OF_VMS: [&str; 9] = [
    GUEST_PANICS,
    GUEST_POWERS_OFF,
    QEMU_KILLED,
    DISK_FULL,
    MIGRATION_FAILS,
    MIGRATION_HANGS,
    GUEST_CRASHES,
    SHUTDOWN_HANGS,
    NO_AGENT,
];

/// Turns the feature gate Snapshot off. It is stored as a fault of virt-api.
const NO_SNAPSHOTS: &str = "no-snapshots";
const VIRT_API: (&str, &str, &str) = ("Deployment", "openshift-cnv", "virt-api");

/// Turns `NAMESPACE/VM/FAULT` or `no-snapshots` on or off. Returns whether there is such a fault.
pub(crate) fn set(world: &World, path: &[&str], on: bool) -> bool {
    let ((kind, namespace, name), fault) = match *path {
        [NO_SNAPSHOTS] => (VIRT_API, NO_SNAPSHOTS),
        [namespace, name, fault] if OF_VMS.contains(&fault) => ((VM, namespace, name), fault),
        _ => return false,
    };
    world.set_fault(kind, (namespace.into(), name.into()), on.then_some(fault));
    true
}

fn is_on(world: &World, (kind, namespace, name): (&str, &str, &str), fault: &str) -> bool {
    let object = json!({"kind": kind, "metadata": {"namespace": namespace, "name": name}});
    world.fault(&object).as_deref() == Some(fault)
}

/// Returns whether the VM of a VMI has a fault.
pub(super) fn has(world: &World, vmi: &Value, fault: &str) -> bool {
    let (namespace, name) = key(vmi);
    is_on(world, (VM, namespace, name), fault)
}

/// Ends the faults that go with a VMI.
pub(super) fn end_with(world: &World, vmi: &Value) {
    if has(world, vmi, GUEST_PANICS) || has(world, vmi, QEMU_KILLED) {
        let (namespace, name) = key(vmi);
        world.set_fault(VM, (namespace.into(), name.into()), None);
    }
}

pub(crate) fn are_snapshots_disabled(world: &World) -> bool {
    is_on(world, VIRT_API, NO_SNAPSHOTS)
}
