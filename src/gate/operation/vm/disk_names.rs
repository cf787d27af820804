//! Chooses whether a VM restore keeps the names of the disks.
//!
//! By default KubeVirt renames them and rewrites the VM. If Argo CD then puts the old names back, the VM
//! gets new, empty disks. KubeVirt 1.6 added the policy `InPlace`, which needs no change in Git.

use std::sync::Arc;

use super::sync_pause::SyncPause;
use crate::{
    domain::{Claim, Custom, Key, Kind, Vm, json::text_at},
    gate::operation::rebind::check_can_be_kept,
    inventory::Inventory,
};

/// The label that names the VM on the PVC of its TPM and EFI state, and the start of that volume's name.
pub(super) const STATE: &str = "persistent-state-for";

#[derive(Debug)]
pub(super) enum DiskNames {
    New,
    /// The names of the restored PVCs, each with the PVC that has it now. KubeVirt deletes those before it
    /// reads the snapshot, which some drivers delete with them, so their volumes are kept first.
    Old(Vec<(Key, Option<Arc<Claim>>)>),
}

/// Whether KubeVirt has the policy `InPlace`, if its version was read.
fn has_in_place(inventory: &Inventory) -> Option<bool> {
    let kubevirt = inventory.custom("KubeVirt")?.iter().next()?;
    // On OpenShift, the observed version is an image digest.
    ["status.observedKubeVirtVersion", "status.operatorVersion"]
        .into_iter()
        .find_map(|field| {
            let mut numbers = kubevirt.text(field)?.strip_prefix('v')?.split('.');
            let mut next = || numbers.next()?.parse::<u32>().ok();
            Some((next()?, next()?) >= (1, 6))
        })
}

impl DiskNames {
    /// Also returns the auto-sync that would take the VM off the restored disks.
    pub(super) fn choose(
        inventory: &Inventory,
        vm: Option<&Vm>,
        content: Option<&Custom>,
    ) -> Result<(Self, Option<SyncPause>), String> {
        let app = vm.and_then(|vm| {
            inventory
                .apps_managing(Kind::Vm.as_str(), &vm.meta)
                .first()
                .copied()
        });
        // If the version is not known, the dry run finds out.
        let (names, change) = match (has_in_place(inventory).unwrap_or(app.is_some()), content) {
            (false, _) => (Self::New, Some("KubeVirt before 1.6 renames the disks")),
            (true, None) => (
                Self::New,
                Some("the snapshot's content was not read, so the disks are renamed"),
            ),
            (true, Some(content)) => {
                let names = Self::in_place(inventory, content)?;
                let differs = vm.is_some_and(|vm| !names.are_those_of(vm));
                (
                    names,
                    differs.then_some("the snapshot has other disks than the VM"),
                )
            }
        };
        let syncing = app.filter(|app| app.auto_sync.is_some()).zip(change);
        let pause = syncing.map(|(app, change)| SyncPause::plan(inventory, app, change));
        Ok((names, pause.transpose()?))
    }

    fn in_place(inventory: &Inventory, content: &Custom) -> Result<Self, String> {
        let mut disks = Vec::new();
        for backup in content.list("spec.volumeBackups") {
            let name = text_at(backup, "/persistentVolumeClaim/metadata/name");
            let key = Key::new(content.meta.namespace(), name);
            let pvc = inventory.claims.get(&key);
            if let Some(pv) = pvc.and_then(|pvc| inventory.volumes.find("", &pvc.volume)) {
                check_can_be_kept(inventory, pv)?;
            }
            disks.push((key, pvc.cloned()));
        }
        Ok(Self::Old(disks))
    }

    /// The PVCs that are restored under their old names.
    pub(super) fn old(&self) -> &[(Key, Option<Arc<Claim>>)] {
        match self {
            Self::New => &[],
            Self::Old(disks) => disks,
        }
    }

    pub(super) fn keeps(&self, name: &str) -> bool {
        self.old().iter().any(|(key, _)| key.name == name)
    }

    /// Whether the VM already names all restored disks.
    pub(super) fn are_those_of(&self, vm: &Vm) -> bool {
        let is_named = |key: &Key| {
            let mut disks = vm.spec.disks.iter();
            key.name.starts_with(STATE) || disks.any(|disk| disk.source.claim() == Some(&key.name))
        };
        matches!(self, Self::Old(disks) if disks.iter().all(|(key, _)| is_named(key)))
    }
}
