//! The released API of `insight::volumes::backup` that the program does not use.

use crate::{
    domain::{Claim, Custom, Kind, Text, Time},
    insight::volumes::backup::{BackupStatus, Backups, Filters, ended, expired, phase},
    inventory::Inventory,
};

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
