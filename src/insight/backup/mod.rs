//! Decides whether the data of a PVC is in a backup. The gate, the overview, the details and the
//! policy checks all use `Backups::check`. `docs/backups.md` lists the rules.

mod check;
mod filters;
mod gaps;
mod method;
mod records;
mod snapshots;
mod volume_policy;

pub(crate) use check::{BackupStatus, Backups, Coverage};
pub(crate) use gaps::{CachedGaps, Gaps};

use crate::{
    domain::{Claim, Custom, Kind, Text, Time},
    inventory::Inventory,
};
use filters::Filters;

/// All Velero Backups.
pub fn all(inventory: &Inventory) -> impl Iterator<Item = &Custom> {
    objects(inventory, Kind::Backup.as_str())
        .filter(|backup| backup.api_version.starts_with("velero.io/"))
}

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

/// A Backup's `status.phase`.
#[must_use]
pub fn phase(backup: &Custom) -> &str {
    backup.text("status.phase").unwrap_or_default()
}

/// Returns the time at which a Backup started.
#[must_use]
pub fn began(backup: &Custom) -> Option<Time> {
    time(backup, "status.startTimestamp").or(backup.meta.created.time())
}

/// Returns the time at which a Backup completed.
#[must_use]
pub fn ended(backup: &Custom) -> Option<Time> {
    time(backup, "status.completionTimestamp")
}

/// Whether Velero may already have deleted a Backup's data.
#[must_use]
pub fn expired(backup: &Custom, now: Time) -> bool {
    time(backup, "status.expiration").is_some_and(|at| at < now)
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

fn objects<'a>(inventory: &'a Inventory, kind: &str) -> impl Iterator<Item = &'a Custom> + use<'a> {
    let table = inventory.custom(kind).into_iter();
    table.flat_map(|table| table.iter()).map(|object| &**object)
}

fn time(object: &Custom, path: &str) -> Option<Time> {
    object.text(path)?.parse().ok()
}
