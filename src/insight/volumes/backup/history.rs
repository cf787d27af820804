//! The age and expiry of a copy, and whether it was ever restored.

use jiff::SignedDuration;

use super::{
    contents::Binding,
    records::{Record, RecordKind, Records, label_value},
    restores::{self, POD_VOLUME_RESTORE, RESTORE_LABEL},
    velero::{began, ended, objects, phase, time},
    vm_snapshots::{VM_SNAPSHOT, VM_SNAPSHOT_CONTENT},
};
use crate::{
    domain::{Claim, Custom, Key, Kind, Time, ago},
    inventory::Inventory,
};

/// A copy with less time left is no proof: it may be gone before a mistake is noticed and repaired.
pub(super) const MIN_LIFETIME: SignedDuration = SignedDuration::from_hours(1);
/// A copy with less time left gets a warning.
const SHORT_LIFETIME: SignedDuration = SignedDuration::from_hours(24);

/// What a person should know about a copy before relying on it. Each text is a clause.
pub(crate) struct CopyHistory {
    /// When it was taken, and when it expires.
    pub lifetime: String,
    /// Its last restore.
    pub restore: String,
    pub warnings: Vec<String>,
}

/// Describes a Backup, a VolumeSnapshot or a VolumeSnapshotContent that is a copy of `pvc`.
pub(crate) fn describe_copy(
    inventory: &Inventory,
    copy: &Custom,
    pvc: Option<&Key>,
    now: Time,
) -> String {
    let history = CopyHistory::of(inventory, &Records::of(inventory), copy, pvc, now);
    let fixed = "later writes are not in it".to_owned();
    let clauses = [history.lifetime, fixed, history.restore].into_iter();
    Vec::from_iter(clauses.chain(history.warnings)).join("; ")
}

impl CopyHistory {
    pub(super) fn of(
        inventory: &Inventory,
        records: &Records<'_>,
        copy: &Custom,
        pvc: Option<&Key>,
        now: Time,
    ) -> Self {
        let mut warnings = Vec::new();
        let (taken, restore) = if &*copy.kind == Kind::Backup.as_str() {
            let restore = restore_of_backup(inventory, records, copy, pvc, now);
            (ended(copy).or_else(|| began(copy)), restore)
        } else {
            let kind = match &*copy.kind {
                "VolumeSnapshotContent" => RecordKind::VolumeSnapshotContent,
                _ => RecordKind::VolumeSnapshot,
            };
            let record = Record { kind, object: copy };
            warnings.extend(snapshot_warnings(records, record));
            let restore = restore_of_snapshot(inventory, records, record);
            (record.taken(), restore)
        };
        let taken = taken.map_or_else(|| "at an unknown time".into(), |at| ago(at, now));
        let expiry = match time(copy, "status.expiration") {
            Some(at) => {
                if at.duration_since(now) < SHORT_LIFETIME {
                    warnings.push("Velero deletes the copy within a day".into());
                }
                expiry(at, now)
            }
            None => "has no expiry".into(),
        };
        Self {
            lifetime: format!("taken {taken} and {expiry}"),
            restore,
            warnings,
        }
    }
}

/// Formats an expiry, such as `expires in 29d (2027-01-28 03:48 UTC)`.
pub(super) fn expiry(at: Time, now: Time) -> String {
    let when = match u64::try_from(at.duration_since(now).as_secs()) {
        Ok(left) => format!("expires in {}", crate::domain::seconds(left)),
        Err(_) => format!("expired {}", ago(at, now)),
    };
    format!("{when} ({} UTC)", at.strftime("%F %R"))
}

fn snapshot_warnings(records: &Records<'_>, record: Record<'_>) -> Vec<String> {
    let own = records.contents.binding(record);
    let warning = |binding: &Binding<'_>| {
        let name = binding.content.meta.name();
        if own.is_some_and(|own| own.content.meta.name() == name) {
            let is_going = binding.content.meta.deleting.is_some();
            return is_going.then(|| {
                format!("its VolumeSnapshotContent {name} is being deleted, and only a finalizer holds it")
            });
        }
        let snapshot = binding.deleted_with()?;
        Some(format!(
            "VolumeSnapshot {snapshot} has the same snapshot handle: deleting it deletes this copy too"
        ))
    };
    let sharing = records.contents.sharing(record).iter();
    sharing.filter_map(warning).collect()
}

fn no_restore(unread: Option<&str>) -> String {
    let caveat = unread.map(|kinds| format!(" ({kinds} were not read)"));
    format!("no restore of it is known{}", caveat.unwrap_or_default())
}

/// A snapshot was restored if a PVC has it as its data source.
fn restore_of_snapshot(inventory: &Inventory, records: &Records<'_>, record: Record<'_>) -> String {
    let copy = record.object;
    let sharing = records.contents.sharing(record).iter();
    let mut snapshots: Vec<&Key> = sharing
        .filter_map(|binding| Some(&binding.snapshot?.meta.key))
        .collect();
    if matches!(&*copy.kind, VM_SNAPSHOT | VM_SNAPSHOT_CONTENT) {
        let disks = records.disks.iter();
        let held = disks.filter(|disk| disk.holder.meta.key == copy.meta.key);
        snapshots.extend(held.map(|disk| &disk.snapshot));
    } else {
        snapshots.push(&copy.meta.key);
    }
    let restored = snapshots.into_iter().flat_map(|snapshot| {
        let pvcs = inventory.claims.in_namespace(&snapshot.namespace);
        pvcs.filter(move |pvc| {
            let names_it = pvc.source.as_ref().is_some_and(|source| {
                &*source.kind == Kind::VolumeSnapshot.as_str() && source.name == snapshot.name
            });
            // an older PVC came from an earlier snapshot with the same name
            let times = pvc.meta.created.time().zip(record.taken());
            names_it && times.is_none_or(|(pvc, taken)| pvc.as_second() >= taken.as_second())
        })
    });
    match restored.max_by_key(|pvc| is_bound(pvc)) {
        Some(pvc) if is_bound(pvc) => format!("it was restored to PVC {}", pvc.meta.key),
        Some(pvc) => format!("its restore to PVC {} has not finished", pvc.meta.key),
        None => no_restore((!inventory.is_listed(Kind::Claim.as_str())).then_some("PVCs")),
    }
}

fn is_bound(pvc: &Claim) -> bool {
    &*pvc.phase == "Bound"
}

fn restore_of_backup(
    inventory: &Inventory,
    records: &Records<'_>,
    backup: &Custom,
    pvc: Option<&Key>,
    now: Time,
) -> String {
    let attempt = pvc.and_then(|pvc| last_volume_restore(inventory, records, backup, pvc));
    if let Some(attempt) = attempt {
        let title = format!("{} {}", attempt.kind, attempt.meta.name());
        return match (phase(attempt), ended(attempt)) {
            ("Completed", Some(at)) => format!("it was restored {} ({title})", ago(at, now)),
            ("Completed", None) => format!("it was restored ({title})"),
            ("Failed", _) => format!("its last restore failed ({title})"),
            _ => format!("its last restore has not finished ({title})"),
        };
    }
    let newest = restores_from(inventory, backup).max_by_key(|restore| began(restore));
    let Some(restore) = newest else {
        let kind = inventory.kind_in_group(&"Restore".into(), "velero.io");
        return no_restore((!inventory.is_listed(&kind)).then_some("Restores"));
    };
    let state = match phase(restore) {
        "" => "has not started".to_owned(),
        phase => format!("is {phase}"),
    };
    let restore = format!(
        "the Backup's last Restore, {}, {state}",
        restore.meta.name()
    );
    match pvc {
        Some(_) => format!("{restore}, but no restore of this volume is known"),
        None => restore,
    }
}

fn restores_from<'a>(
    inventory: &'a Inventory,
    backup: &'a Custom,
) -> impl Iterator<Item = &'a Custom> {
    restores::all(inventory).filter(move |restore| {
        let created = restore.meta.created.time().zip(backup.meta.created.time());
        restore.meta.namespace() == backup.meta.namespace()
            && restore.text("spec.backupName") == Some(&**backup.meta.name())
            && created.is_none_or(|(restore, backup)| restore >= backup)
    })
}

/// The newest PodVolumeRestore or DataDownload that restores a PVC from a Backup.
pub(super) fn last_volume_restore<'a>(
    inventory: &'a Inventory,
    records: &Records<'_>,
    backup: &Custom,
    pvc: &Key,
) -> Option<&'a Custom> {
    let restores: Vec<String> = restores_from(inventory, backup)
        .map(|restore| label_value(restore.meta.name()))
        .collect();
    if restores.is_empty() {
        return None;
    }
    let label = label_value(backup.meta.name());
    // a PodVolumeRestore names no PVC, but the pod and the volume of its PodVolumeBackup
    let is_of_record = |attempt: &Custom| {
        records.at(pvc).iter().any(|(backup, record)| {
            let is_same = |path| attempt.text(path) == record.object.text(path);
            backup.as_ref() == Some(&label)
                && record.kind == RecordKind::PodVolumeBackup
                && is_same("spec.pod.name")
                && is_same("spec.volume")
        })
    };
    let files = objects(inventory, POD_VOLUME_RESTORE).filter(|attempt| is_of_record(attempt));
    let moved = objects(inventory, "DataDownload")
        .filter(|attempt| attempt.text("spec.targetVolume.pvc") == Some(&*pvc.name));
    let attempts = files.chain(moved).filter(|attempt| {
        let restore = attempt.meta.labels.get(RESTORE_LABEL);
        let namespace = attempt.text("spec.sourceNamespace");
        restore.is_some_and(|name| restores.iter().any(|known| **known == **name))
            && namespace.or_else(|| attempt.text("spec.pod.namespace")) == Some(&*pvc.namespace)
    });
    attempts.max_by_key(|attempt| attempt.meta.created.time())
}
