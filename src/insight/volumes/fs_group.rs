//! Which volumes the kubelet gives to the `fsGroup` of a pod.

use crate::{
    domain::{Backend, Claim, ObjectRef, Pod, VolumeSource},
    inventory::Inventory,
};

/// Whether the persistent volume of this name in a pod gets an `fsGroup`, if that is known.
pub(crate) fn applies(inventory: &Inventory, pod: &Pod, volume: &str) -> Option<bool> {
    let volume = pod.spec.volumes.iter().find(|own| own.name == volume)?;
    match volume.source {
        VolumeSource::Nfs(..) | VolumeSource::HostPath(..) => Some(false),
        _ => applies_to_pvc(inventory, inventory.claims.get(&pod.claim_of(volume)?)?),
    }
}

/// Whether the volume of a PVC gets an `fsGroup`, if that is known.
pub(crate) fn applies_to_pvc(inventory: &Inventory, pvc: &Claim) -> Option<bool> {
    let pv = inventory.volumes.find("", &pvc.volume)?;
    let (driver, fs) = match &pv.backend {
        Backend::Local(_) => return Some(true),
        Backend::Nfs(..) | Backend::HostPath(_) => return Some(false),
        Backend::Other => return None,
        Backend::Csi { driver, fs, .. } => (driver, fs),
    };
    let declared = ObjectRef::new("CSIDriver", "", driver);
    let policy = match inventory.csi_drivers.get(&declared.key) {
        Some(driver) => &*driver.fs_group_policy,
        None if inventory.exists(&declared).is_absent() => "",
        None => return None,
    };
    let is_exclusive = pv
        .modes
        .iter()
        .any(|mode| mode.starts_with("ReadWriteOnce"));
    Some(match policy {
        "File" => true,
        "None" => false,
        _ => is_exclusive && !fs.is_empty(),
    })
}
