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
mod parsed;
mod records;
pub(crate) mod restores;
mod snapshots;
mod survival;
mod velero;
mod vm_snapshots;
mod volume_policy;
mod ways;

pub(crate) use check::Backups;
pub(crate) use coverage::{BackupStatus, Coverage};
pub(crate) use gaps::{CachedGaps, Gaps};
pub(crate) use history::describe_copy;
pub(crate) use records::THROUGH_VM_POD;
pub(crate) use survival::outlives_volume;
pub use velero::{all, began, ended, expired, phase};
pub(crate) use vm_snapshots::{VM_SNAPSHOT, VM_SNAPSHOT_CONTENT, vm_snapshot_owner};
pub(crate) use ways::{NoWay, Outlive, file_backup, snapshot_class};

use crate::{
    domain::{Claim, Custom, Kind, Object, ObjectRef, Profile, Text, Time},
    inventory::Inventory,
};
use filters::Filters;

/// The time and name of the newest proven or likely backup of a PVC. The outer `None` means that the
/// cluster has no Backups, or that they were not read.
#[must_use]
pub fn last(inventory: &Inventory, claim: &Claim, now: Time) -> Option<Option<(Time, Text)>> {
    inventory.custom(Kind::Backup.as_str())?;
    let coverage = Backups::new(inventory, 0, now).check(claim);
    Some(
        coverage
            .source
            .filter(|_| coverage.status >= BackupStatus::Likely),
    )
}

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
#[must_use]
pub fn names_namespace(backup: &Custom, namespace: &str) -> bool {
    Filters::of(backup).includes_namespace(namespace)
}

/// Whether a Backup is completed and unexpired, and its spec selects a PVC.
#[must_use]
#[deprecated(note = "a selected PVC is not always backed up: use `last`")]
#[allow(deprecated)]
pub fn is_good(backup: &Custom, claim: &Claim, now: Time) -> bool {
    phase(backup) == "Completed"
        && ended(backup).is_some()
        && !expired(backup, now)
        && holds(backup, claim).is_ok()
}

/// Whether a Backup's spec selects a PVC, regardless of its pods and its PV.
///
/// # Errors
/// The reason, worded to follow the Backup's name.
#[deprecated(note = "a selected PVC is not always backed up: use `last`")]
pub fn holds(backup: &Custom, claim: &Claim) -> Result<(), &'static str> {
    let filters = Filters::of(backup);
    filters.admits(claim)?;
    if !filters.selects(&claim.meta.labels) {
        return Err("does not select the PVC's labels");
    }
    if !filters.takes_snapshots && !filters.copies_files_by_default {
        return Err("backs up only manifests, no volumes");
    }
    Ok(())
}
