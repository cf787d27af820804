//! Operations on KubeVirt VMs.

pub(super) mod cancel_migration;
mod disk_names;
pub(super) mod force_stop;
mod halt;
pub(super) mod lifecycle;
pub(super) mod restore;
mod restore_run;
pub(super) mod snapshot;
mod sync_pause;

use super::requests::{self, find};
use crate::{
    domain::{Key, Kind, Lookup, ObjectRef, Vm, Vmi},
    gate::Refusal,
    inventory::Inventory,
};

/// Returns a VM, or `None` if it is known not to exist.
fn vm_at<'a>(inventory: &'a Inventory, key: &Key) -> Result<Option<&'a Vm>, String> {
    match inventory.look_up(Kind::Vm, &inventory.vms, key) {
        Lookup::Found(vm) => Ok(Some(&**vm)),
        Lookup::Absent => Ok(None),
        Lookup::NotRead(reason) => Err(format!("VM {key} was not read ({reason})")),
    }
}

/// Returns the VM that was selected.
fn selected_vm<'a>(inventory: &'a Inventory, object: &ObjectRef) -> Result<&'a Vm, String> {
    vm_at(inventory, &object.key)?.ok_or_else(|| Refusal::Gone(object.clone()).to_string())
}

/// Returns the VMI of a VM, or `None` if it is known to have none.
fn vmi_at<'a>(inventory: &'a Inventory, key: &Key) -> Result<Option<&'a Vmi>, String> {
    match inventory.look_up(Kind::Vmi, &inventory.vmis, key) {
        Lookup::Found(vmi) => Ok(Some(&**vmi)),
        Lookup::Absent => Ok(None),
        Lookup::NotRead(reason) => Err(format!("the VMI of {key} was not read ({reason})")),
    }
}
