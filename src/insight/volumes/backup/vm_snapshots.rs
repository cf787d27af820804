//! The copies that a KubeVirt VirtualMachineSnapshot holds: its content names one VolumeSnapshot for
//! each disk.

use serde_json::Value;

use super::velero::objects;
use crate::{
    domain::{Claim, Custom, Key, Kind, ObjectRef, Time},
    inventory::Inventory,
};

pub(crate) const VM_SNAPSHOT: &str = "VirtualMachineSnapshot";
pub(crate) const VM_SNAPSHOT_CONTENT: &str = "VirtualMachineSnapshotContent";

/// The copy of one disk.
pub(super) struct DiskCopy<'a> {
    /// The VirtualMachineSnapshot, or else its content.
    pub holder: &'a Custom,
    /// The VolumeSnapshot.
    pub snapshot: Key,
    pub pvc: Key,
    pvc_uid: Option<&'a str>,
    /// When it was taken, if KubeVirt reports it as ready.
    pub ready_since: Option<Time>,
    pub is_being_deleted: bool,
}

impl DiskCopy<'_> {
    pub(super) fn title(&self) -> String {
        format!("{} {}", self.holder.kind, self.holder.meta.name())
    }

    /// Whether it is a copy of this PVC, and not of an earlier one with its name.
    pub(super) fn is_of(&self, pvc: &Claim) -> bool {
        self.pvc == pvc.meta.key && self.pvc_uid == Some(&*pvc.meta.uid)
    }

    /// Whether KubeVirt's report is all that is known of it, because VolumeSnapshots were not read.
    pub(super) fn is_only_reported(&self, inventory: &Inventory) -> bool {
        let snapshot = Kind::VolumeSnapshot.at(&self.snapshot);
        !inventory.is_listed(&snapshot.kind) && inventory.object(&snapshot).is_none()
    }
}

/// The copies in all VirtualMachineSnapshots.
pub(super) fn disk_copies(inventory: &Inventory) -> Vec<DiskCopy<'_>> {
    let mut copies = Vec::new();
    for content in objects(inventory, VM_SNAPSHOT_CONTENT) {
        let namespace = content.meta.namespace();
        let owner = vm_snapshot_of(inventory, &content.meta.key);
        let is_owner_going =
            owner.is_some_and(|owner| owner.meta.deleting.is_some() && deletes_content(owner));
        for disk in content.list("spec.volumeBackups") {
            let name = &disk["volumeSnapshotName"];
            let pvc = &disk["persistentVolumeClaim"]["metadata"];
            let (Some(snapshot), Some(pvc_name)) = (name.as_str(), pvc["name"].as_str()) else {
                continue;
            };
            let mut states = content.list("status.volumeSnapshotStatus").iter();
            let ready = states
                .find(|state| state["volumeSnapshotName"] == *name && state["readyToUse"] == true);
            copies.push(DiskCopy {
                holder: owner.unwrap_or(content),
                snapshot: Key::new(namespace, snapshot),
                pvc: Key::new(namespace, pvc_name),
                pvc_uid: pvc["uid"].as_str(),
                ready_since: ready.and_then(|state| state["creationTime"].as_str()?.parse().ok()),
                is_being_deleted: is_owner_going || content.meta.deleting.is_some(),
            });
        }
    }
    copies
}

/// The object with which KubeVirt deletes a VirtualMachineSnapshotContent or a VolumeSnapshot. A
/// content has no owner reference.
pub(crate) fn vm_snapshot_owner(inventory: &Inventory, object: &ObjectRef) -> Option<ObjectRef> {
    if &*object.kind == VM_SNAPSHOT_CONTENT {
        let owner = vm_snapshot_of(inventory, &object.key);
        return owner
            .filter(|owner| deletes_content(owner))
            .map(Custom::reference);
    }
    if &*object.kind != Kind::VolumeSnapshot.as_str() {
        return None;
    }
    let is_named = |disk: &Value| disk["volumeSnapshotName"] == *object.key.name;
    let contents = inventory.custom(VM_SNAPSHOT_CONTENT)?;
    let mut contents = contents.in_namespace(&object.key.namespace);
    let content = contents.find(|content| content.list("spec.volumeBackups").iter().any(is_named));
    content.map(|content| content.reference())
}

fn vm_snapshot_of<'a>(inventory: &'a Inventory, content: &Key) -> Option<&'a Custom> {
    let mut snapshots = objects(inventory, VM_SNAPSHOT);
    snapshots.find(|snapshot| {
        *snapshot.meta.namespace() == content.namespace
            && snapshot.text("status.virtualMachineSnapshotContentName") == Some(&*content.name)
    })
}

fn deletes_content(vm_snapshot: &Custom) -> bool {
    vm_snapshot.text("spec.deletionPolicy") != Some("Retain")
}
