//! Decides whether the data of a PVC is in a backup. The gate, the overview, the details and the
//! policy checks all use `Backups::check`. `docs/volumes.md` explains each status.

mod check;
mod contents;
pub(crate) mod copies;
mod coverage;
mod filters;
mod gaps;
mod history;
mod last_copy;
mod method;
pub(crate) mod origin;
mod parsed;
mod records;
pub(crate) mod restores;
mod secret;
mod snapshots;
mod survival;
mod velero;
mod vm_snapshots;
mod volume_policy;
mod ways;

pub(crate) use check::Backups;
pub(crate) use coverage::{BackupStatus, Coverage};
pub(crate) use filters::Filters;
pub(crate) use gaps::{CachedGaps, Gaps};
pub(crate) use history::describe_copy;
pub(crate) use records::THROUGH_VM_POD;
pub(crate) use secret::SecretFacts;
pub(crate) use survival::outlives_volume;
pub(crate) use velero::{all, began, ended, expired, phase};
pub(crate) use vm_snapshots::{VM_SNAPSHOT, VM_SNAPSHOT_CONTENT, vm_snapshot_owner};
pub(crate) use ways::{NoWay, Outlive, file_backup, snapshot_class};

use crate::{
    domain::{Custom, Object, ObjectRef, Profile, Time},
    inventory::Inventory,
};

/// Returns the backup status of a bound PVC with its reason, or `None` for any other object.
pub(crate) fn describe_status(
    inventory: &Inventory,
    profile: &Profile,
    object: &ObjectRef,
    now: Time,
) -> Option<String> {
    match inventory.object(object)? {
        Object::Claim(pvc) if !pvc.volume.is_empty() => {
            let coverage = Backups::new(inventory, profile.backup_max_age_days, now).check(&pvc);
            Some(format!("{}: {}", coverage.status.as_str(), coverage.reason))
        }
        _ => None,
    }
}

/// Whether a Backup includes a namespace.
pub(crate) fn names_namespace(backup: &Custom, namespace: &str) -> bool {
    Filters::of(backup).includes_namespace(namespace)
}
