//! The PVCs of a cluster that have no proven backup.

use std::sync::Arc;

use jiff::SignedDuration;

use super::{BackupStatus, Backups, records::RecordKind};
use crate::{
    domain::{Claim, Custom, Key, Kind, Profile, Time},
    inventory::{Inventory, Table},
};

/// How long a result is reused while no PVC and no backup changes. Pods and time also affect it.
const REUSE: SignedDuration = SignedDuration::from_secs(30);

/// The bound PVCs without a proven backup.
#[derive(Debug, Default)]
pub(crate) struct Gaps {
    /// Their data is in no backup.
    pub without: Vec<Key>,
    /// Their backup is likely or unknown.
    pub unproven: Vec<Key>,
}

impl Gaps {
    /// Checks every bound PVC. Returns `None` if the cluster has no Backups or they were not read.
    pub(crate) fn of(inventory: &Inventory, profile: &Profile, now: Time) -> Option<Self> {
        inventory.custom(Kind::Backup.as_str())?;
        let backups = Backups::new(inventory, profile.backup_max_age_days, now);
        let mut gaps = Self::default();
        for pvc in inventory.claims.iter().filter(|pvc| &*pvc.phase == "Bound") {
            match backups.check(pvc).status {
                BackupStatus::Proven => {}
                BackupStatus::Likely | BackupStatus::Unknown => {
                    gaps.unproven.push(pvc.meta.key.clone())
                }
                BackupStatus::None => gaps.without.push(pvc.meta.key.clone()),
            }
        }
        Some(gaps)
    }
}

/// [`Gaps`] for a screen that is redrawn whenever any pod changes.
#[derive(Clone, Default)]
pub(crate) struct CachedGaps {
    pub gaps: Option<Arc<Gaps>>,
    inputs: Option<Inputs>,
}

#[derive(Clone)]
struct Inputs {
    at: Time,
    pvcs: Table<Claim>,
    backups: Vec<Option<Table<Custom>>>,
    are_read: [bool; 5],
}

impl CachedGaps {
    /// Recomputes the gaps if they may be out of date.
    pub(crate) fn update(&mut self, inventory: &Inventory, profile: &Profile, now: Time) {
        let kinds = [Kind::Backup, Kind::BackupLocation]
            .map(Kind::as_str)
            .into_iter();
        let kinds = kinds.chain(RecordKind::ALL.map(RecordKind::as_str));
        let needed = [
            Kind::Backup.as_str(),
            Kind::BackupLocation.as_str(),
            Kind::Pod.as_str(),
            Kind::Volume.as_str(),
            RecordKind::PodVolumeBackup.as_str(),
        ];
        let inputs = Inputs {
            at: now,
            pvcs: inventory.claims.clone(),
            backups: kinds.map(|kind| inventory.custom(kind).cloned()).collect(),
            are_read: needed.map(|kind| inventory.is_listed(kind)),
        };
        if self
            .inputs
            .as_ref()
            .is_none_or(|old| !old.is_still_valid(&inputs))
        {
            self.gaps = Gaps::of(inventory, profile, now).map(Arc::new);
            self.inputs = Some(inputs);
        }
    }
}

impl Inputs {
    fn is_still_valid(&self, new: &Self) -> bool {
        let same_backups = self
            .backups
            .iter()
            .zip(&new.backups)
            .all(|tables| match tables {
                (Some(old), Some(new)) => old.is_clone_of(new),
                (old, new) => old.is_none() && new.is_none(),
            });
        same_backups
            && self.pvcs.is_clone_of(&new.pvcs)
            && self.are_read == new.are_read
            && new.at.duration_since(self.at).abs() < REUSE
    }
}
