//! Assigns each guest its backups on all storages. A list that was filtered by privileges looks
//! like an empty one, so a guest is only reported as having no backup if the user may see all of
//! its backups.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{
    answer::Answer,
    part::{GuestPart, Part},
    plan, privileges,
    schedule::Schedule,
    translate::{self, ListedBackup},
};
use crate::domain::{Archive, Backup, CompactSort, Guest, PveState, PveStorage, Text};

/// The backups on one storage.
pub(super) struct Listing {
    by_guest: BTreeMap<u32, Vec<ListedBackup>>,
    /// The privileges by which it was filtered.
    permissions: Value,
    acl_path: String,
}

impl Listing {
    pub(super) fn new(storage: &str, rows: &Value, permissions: &Value) -> Self {
        let mut by_guest: BTreeMap<u32, Vec<ListedBackup>> = BTreeMap::new();
        for (id, backup) in translate::backups(storage, rows) {
            by_guest.entry(id).or_default().push(backup);
        }
        Self {
            by_guest,
            permissions: permissions.clone(),
            acl_path: format!("/storage/{storage}"),
        }
    }

    /// Names the privilege without which the backups of a guest were left out.
    fn hides(&self, guest: &Guest) -> Option<Text> {
        let has = |path: &str, privilege: &str| privileges::has(&self.permissions, path, privilege);
        if has(&self.acl_path, "Datastore.Allocate") {
            return None;
        }
        let guest_path = format!("/vms/{}", guest.id);
        let needed = [
            (self.acl_path.as_str(), "Datastore.AllocateSpace"),
            (guest_path.as_str(), "VM.Backup"),
        ];
        let mut needed = needed.into_iter();
        let (path, privilege) = needed.find(|&(path, privilege)| !has(path, privilege))?;
        Some(format!("they are hidden without {privilege} on {path}").into())
    }
}

/// Gives each guest the backups listed under its ID, or the reason why there may be more.
pub(super) fn assign(state: &mut PveState, parts: &Schedule) {
    let storages = state.storages.iter();
    let storages = storages.filter(|storage| storage.content.iter().any(|kind| *kind == "backup"));
    let mut listings = Vec::new();
    let mut unread = None;
    for storage in storages {
        match listing(storage, parts) {
            Ok(listing) => listings.push(listing),
            Err(reason) => unread = unread.or(Some(reason)),
        }
    }
    if listings.is_empty() && unread.is_none() {
        unread = Some("no storage for backups is visible".into());
    }
    for guest in &mut state.guests {
        guest.backups = backups_of(guest, &listings);
        let hidden = || listings.iter().find_map(|listing| listing.hides(guest));
        let reason = unread.clone().or_else(hidden);
        let newest = guest.newest_usable_backup();
        guest.last_backup = (newest.is_some() || reason.is_none()).then_some(newest);
        if guest.last_backup.is_none() {
            guest.unread_backups = reason;
        }
        guest.archive = archive(guest, parts).unwrap_or_default();
    }
}

/// Returns the volumes in a guest's newest usable backup, once their request has ended.
fn archive(guest: &Guest, parts: &Schedule) -> Option<Archive> {
    let (_, revision) = plan::inspected_backup(guest)?;
    let part = Part::Guest(guest.id, GuestPart::BackupVolumes);
    let received = parts
        .received(&part)
        .filter(|received| received.revision == revision);
    match received.map(|received| &received.value) {
        Some(Answer::Archive(archive)) => Some(archive.clone()),
        _ => parts.error(&part).map(|_| Archive::Unreadable),
    }
}

/// Returns the last listing of a storage, or the reason why none counts.
fn listing<'a>(storage: &PveStorage, parts: &'a Schedule) -> Result<&'a Listing, Text> {
    let part = Part::storage(storage);
    let name = &storage.name;
    // Nothing can be restored from an inactive storage, whatever it listed before.
    if storage.active == Some(false) && parts.error(&part).is_some() {
        return Err(format!("storage {name} is offline").into());
    }
    match parts.answer(&part) {
        Some(Answer::Backups(listing)) => Ok(listing),
        _ => Err(format!("storage {name} was not listed: {}", parts.why_unread(&part)).into()),
    }
}

/// Newest first.
fn backups_of(guest: &Guest, listings: &[&Listing]) -> Vec<Backup> {
    let listed = listings.iter();
    let listed = listed.filter_map(|listing| listing.by_guest.get(&guest.id));
    // Another type's backup is kept, to be shown with its defect, unless it would pass for usable:
    // a storage plugin need not put the type into the name.
    let kept = listed.flatten().filter(|row| {
        let is_own_type = ["", "unknown", guest.kind.as_str()].contains(&&*row.subtype);
        is_own_type || guest.backup_defect(&row.backup).is_some()
    });
    let mut backups: Vec<Backup> = kept.map(|row| row.backup.clone()).collect();
    backups.compact_sort_by_key(|backup| std::cmp::Reverse(backup.at));
    backups
}
