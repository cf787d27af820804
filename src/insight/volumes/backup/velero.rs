//! Finds Velero's objects and reads their status.

use crate::{
    domain::{Custom, Kind, Time},
    inventory::Inventory,
};

/// All Velero Backups.
pub(crate) fn all(inventory: &Inventory) -> impl Iterator<Item = &Custom> {
    objects(inventory, Kind::Backup.as_str())
        .filter(|backup| backup.api_version.starts_with("velero.io/"))
}

/// A Backup's `status.phase`.
pub(crate) fn phase(backup: &Custom) -> &str {
    backup.text("status.phase").unwrap_or_default()
}

/// Returns the time at which a Backup started.
pub(crate) fn began(backup: &Custom) -> Option<Time> {
    time(backup, "status.startTimestamp").or(backup.meta.created.time())
}

/// Returns the time at which a Backup completed.
pub(crate) fn ended(backup: &Custom) -> Option<Time> {
    time(backup, "status.completionTimestamp")
}

/// Whether Velero may already have deleted a Backup's data.
pub(crate) fn expired(backup: &Custom, now: Time) -> bool {
    time(backup, "status.expiration").is_some_and(|at| at < now)
}

pub(super) fn objects<'a>(
    inventory: &'a Inventory,
    kind: &str,
) -> impl Iterator<Item = &'a Custom> + use<'a> {
    let table = inventory.custom(kind).into_iter();
    table.flat_map(|table| table.iter()).map(|object| &**object)
}

pub(super) fn time(object: &Custom, path: &str) -> Option<Time> {
    object.text(path)?.parse().ok()
}
