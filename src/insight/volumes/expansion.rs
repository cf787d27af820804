//! A PVC that has yet to get the size that it requests.

use crate::{
    domain::{Claim, Conditions},
    inventory::Inventory,
};

/// Says what is requested, what is provided, and what the expansion waits for. `None` without one.
pub(crate) fn pending(inventory: &Inventory, pvc: &Claim) -> Option<String> {
    if pvc.capacity.is_zero() || pvc.requested <= pvc.capacity {
        return None;
    }
    let conditions = pvc.conditions.as_slice();
    let events = inventory
        .events_about("PersistentVolumeClaim", &pvc.meta)
        .into_iter();
    let failure = events
        .filter(|event| event.reason.contains("ResizeFailed"))
        .max_by_key(|event| event.last);
    let class = pvc
        .class_name()
        .and_then(|name| inventory.classes.find("", name));
    let driver = pvc.provisioner().or(class.map(|class| &class.provisioner));
    let driver = driver.map_or("its driver", |name| name);
    let state = match failure {
        _ if conditions.holds("FileSystemResizePending") => {
            "waits for the volume to be mounted again".into()
        }
        Some(event) => format!("has failed ({})", event.message),
        None if conditions.holds("Resizing") => format!("is being done by {driver}"),
        None => format!("waits for the csi-resizer of {driver}"),
    };
    Some(format!(
        "the expansion of PVC {} {state}: {} is requested, and {} is provided",
        pvc.meta.name(),
        pvc.requested.in_manifest(),
        pvc.capacity.in_manifest()
    ))
}
