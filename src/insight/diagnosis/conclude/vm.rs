//! Words a cause for a VM. The rules for pods and PVCs find many of them, but the user writes
//! neither the launcher pod nor the files on its volume.

use crate::{
    domain::{Key, Kind, ObjectRef, bytes},
    insight::diagnosis::{causes, engine::findings::Finding},
    inventory::Inventory,
};

/// Chooses the runbook for a VM, and adds the facts that its steps need.
pub(super) fn look_up(inventory: &Inventory, finding: &mut Finding) {
    match &*finding.runbook {
        causes::DISK_FULL if finding.object.kind == Kind::Claim.as_str() => {
            let mut pods = inventory.pods_of_claim(&finding.object.key);
            if let Some(vmi) = pods.find_map(|pod| inventory.vmi_controlling(pod)) {
                finding.runbook = causes::VM_DISK_FULL.into();
                let state = if vmi.has_io_error() { "paused" } else { "user" };
                finding
                    .facts
                    .insert(state.into(), vmi.meta.name().to_string());
            }
        }
        _ if finding.cause == causes::OOM_KILLED
            && inventory.vm_key_of(&finding.object).is_some() =>
        {
            finding.runbook = causes::VM_OOM_KILLED.into();
        }
        causes::VM_DISK_IN_USE => {
            let holder = holder(inventory, &finding.object);
            finding.facts.extend(holder.into_iter().flatten());
        }
        _ => {}
    }
}

/// Names the running VM that has a disk of another, and that PVC.
fn holder(inventory: &Inventory, object: &ObjectRef) -> Option<[(String, String); 2]> {
    let own = inventory.vmis.get(&inventory.vm_key_of(object)?)?;
    let mut others = inventory.vmis.in_namespace(own.meta.namespace());
    others.find_map(|other| {
        let shared = other
            .spec
            .claims()
            .find(|name| own.spec.claims().any(|own| own == *name))?;
        (other.phase == "Running" && other.meta.key != own.meta.key).then(|| {
            [
                ("holder".into(), other.meta.name().to_string()),
                ("claim".into(), shared.to_string()),
            ]
        })
    })
}

/// Returns the PVC that has no room for the image of a disk, and adds both sizes.
pub(super) fn small_claim(inventory: &Inventory, finding: &mut Finding) -> Option<ObjectRef> {
    for name in ["needed", "available"] {
        if let Some(size) = finding.facts.get(name).and_then(|size| size.parse().ok()) {
            finding.facts.insert(name.into(), bytes(size));
        }
    }
    let key = inventory.vm_key_of(&finding.object)?;
    let vmi = inventory.vmis.get(&key).map(|vmi| &vmi.spec);
    let spec = vmi.or_else(|| inventory.vms.get(&key).map(|vm| &vm.spec))?;
    let name = finding.facts.get("disk")?;
    let disk = spec.disks.iter().find(|disk| disk.name == *name)?;
    let claim = disk.source.claim()?;
    finding.facts.insert("claim".into(), claim.to_string());
    Some(Kind::Claim.at(&Key::new(&key.namespace, claim)))
}
