//! Finds the volumes that lose every backup when some objects are deleted.

use std::collections::{BTreeMap, BTreeSet};

use super::{
    check::{Backups, unusable},
    contents::handle,
    coverage::BackupStatus,
    method::{Method, method},
    parsed::Backup,
    records::{Record, RecordKind},
};
use crate::domain::{Claim, Custom, Key, Kind, ObjectRef};

/// A volume whose backups are all deleted.
pub(crate) struct LastCopy {
    /// `PVC NAMESPACE/NAME`, or the handle of a volume whose PVC is not known.
    pub volume: String,
    /// Its PVC, if that still exists.
    pub pvc: Option<Key>,
    /// Whether it is known which volume that is. An imported snapshot does not say.
    pub is_known: bool,
    /// The deleted Backups and snapshots.
    pub copies: Vec<String>,
}

/// The snapshots in a deleted Backup of which no record says which PVCs they copied.
pub(crate) struct UnknownSnapshots {
    pub backup: String,
    /// The field of the Backup's status that counts them.
    pub field: &'static str,
    pub count: usize,
}

/// The name of a volume of which only a snapshot is known.
const SOURCE_OF: &str = "the source volume of snapshot";

/// The copies of each volume, with whether they are deleted. A volume is its name and its existing PVC,
/// so the copies of an earlier PVC of the same name are kept apart.
type Copies = BTreeMap<(String, Option<Key>), Vec<(String, bool)>>;

impl Backups<'_> {
    /// The volumes that have a backup now, and none once these objects are deleted.
    pub(crate) fn lost_with(&self, is_deleted: &dyn Fn(&ObjectRef) -> bool) -> Vec<LastCopy> {
        let mut copies = self.recorded_copies(is_deleted);
        self.add_vm_snapshots(&mut copies, is_deleted);
        let is_deleted = |object: &Custom| is_deleted(&object.reference());
        if self.backups.iter().any(|backup| is_deleted(backup.object)) {
            self.add_likely_copies(&mut copies, &is_deleted);
        }
        let lost = copies
            .into_iter()
            .filter(|(_, copies)| copies.iter().all(|(_, is_lost)| *is_lost));
        lost.map(|((volume, pvc), copies)| {
            let titles: BTreeSet<String> = copies.into_iter().map(|(title, _)| title).collect();
            LastCopy {
                is_known: !volume.starts_with(SOURCE_OF),
                volume,
                pvc,
                copies: titles.into_iter().collect(),
            }
        })
        .collect()
    }

    /// Velero removes its VolumeSnapshots after a backup, and leaves only their number. Returns those in
    /// deleted Backups that no record and no existing PVC accounts for.
    pub(crate) fn unknown_snapshots(
        &self,
        is_deleted: &dyn Fn(&ObjectRef) -> bool,
    ) -> Vec<UnknownSnapshots> {
        let deleted = self.backups.iter().filter(|backup| {
            is_deleted(&backup.object.reference()) && unusable(backup.object, self.now).is_none()
        });
        let unknown = deleted.filter_map(|backup| {
            let fields = ["volumeSnapshotsCompleted", "csiVolumeSnapshotsCompleted"];
            let counts = fields.map(|field| {
                let count = backup.object.body["status"][field].as_u64().unwrap_or(0);
                (usize::try_from(count).unwrap_or(usize::MAX), field)
            });
            let [(native, _), (csi, _)] = counts;
            let total = native.saturating_add(csi);
            let count = total.saturating_sub(self.known_snapshots(backup));
            let (_, field) = counts.into_iter().max()?;
            let backup = title(backup.object);
            (count > 0).then_some(UnknownSnapshots {
                backup,
                field,
                count,
            })
        });
        unknown.collect()
    }

    fn known_snapshots(&self, backup: &Backup<'_>) -> usize {
        let kinds = [
            RecordKind::VolumeSnapshot,
            RecordKind::VolumeSnapshotContent,
            RecordKind::DataUpload,
        ];
        let recorded = kinds.map(|kind| self.records.count(&backup.label, kind));
        let is_selected = |pvc: &Claim| {
            let mut records = self.records.of_pvc(pvc).iter();
            let method = method(self.inventory, &backup.filters, &backup.policies, pvc);
            matches!(method, Method::Snapshot)
                && !records.any(|(label, _)| label.as_ref() == Some(&backup.label))
                && matches!(self.by_rules(backup, pvc), (BackupStatus::Likely, _))
        };
        let selected = self.inventory.claims.iter().filter(|pvc| is_selected(pvc));
        recorded.into_iter().max().unwrap_or(0) + selected.count()
    }

    /// Whether a record no longer leads to its data once these objects are deleted.
    fn is_lost(&self, record: Record<'_>, is_deleted: &dyn Fn(&ObjectRef) -> bool) -> bool {
        let contents = &self.records.contents;
        let Some(own) = contents.binding(record) else {
            return is_deleted(&record.object.reference());
        };
        let is_deleted_in_storage = contents.sharing(record).iter().any(|binding| {
            binding.deleted_with().is_some_and(|snapshot| {
                is_deleted(&Kind::VolumeSnapshot.at(&snapshot))
                    || is_deleted(&binding.content.reference())
            })
        });
        // a retained content outlives its VolumeSnapshot
        is_deleted_in_storage || is_deleted(&own.content.reference())
    }

    fn recorded_copies(&self, is_deleted: &dyn Fn(&ObjectRef) -> bool) -> Copies {
        let records = &self.records;
        let mut copies = Copies::new();
        // a VolumeSnapshot and its content are one copy
        let title_of = |record: Record<'_>| {
            let first = records
                .contents
                .binding(record)
                .and_then(|binding| binding.records().next());
            let record = first.unwrap_or(record);
            let own = || match record.kind {
                // an imported one may have the same name in another namespace
                RecordKind::VolumeSnapshot => format!("VolumeSnapshot {}", record.object.meta.key),
                _ => record.title(),
            };
            records.disk(record).map_or_else(own, |disk| disk.title())
        };
        let mut attributed = BTreeSet::new();
        for (key, label, record) in records.all() {
            if record.kind.is_snapshot() {
                attributed.insert(&record.object.meta.key);
            }
            let mut backups = self.backups.iter();
            let backup = backups.find(|backup| Some(&backup.label) == label);
            let backup = backup.map(|backup| backup.object);
            let is_usable = match backup {
                Some(backup) => unusable(backup, self.now).is_none(),
                None => record.kind.is_snapshot(),
            };
            if !is_usable || records.own_defect(record).is_some() {
                continue;
            }
            let pvc = self.inventory.claims.get(key);
            let pvc = pvc.filter(|pvc| {
                pvc.meta.deleting.is_none() && records.is_of(self.inventory, record, pvc)
            });
            let is_lost = self.is_lost(record, is_deleted);
            let copy = match backup {
                Some(backup) => (title(backup), is_deleted(&backup.reference()) || is_lost),
                None => (title_of(record), is_lost),
            };
            let volume = (format!("PVC {key}"), pvc.map(|_| key.clone()));
            copies.entry(volume).or_default().push(copy);
        }
        // a snapshot that has outlived every object that names its PVC, or that was imported
        for binding in records.contents.all().flatten() {
            for record in binding.records() {
                if attributed.contains(&record.object.meta.key)
                    || records.own_defect(record).is_some()
                {
                    continue;
                }
                let volume = match (
                    records.contents.volume_handle(record),
                    handle(binding.content),
                ) {
                    (Some(volume), _) => format!("the PVC of volume {volume}"),
                    (None, Some((_, snapshot))) => format!("{SOURCE_OF} {snapshot}"),
                    (None, None) => continue,
                };
                let copy = (title_of(record), self.is_lost(record, is_deleted));
                copies.entry((volume, None)).or_default().push(copy);
            }
        }
        copies
    }

    /// Adds the copies in VirtualMachineSnapshots whose VolumeSnapshots were not read.
    fn add_vm_snapshots(&self, copies: &mut Copies, is_deleted: &dyn Fn(&ObjectRef) -> bool) {
        for disk in &self.records.disks {
            if disk.ready_since.is_none()
                || disk.is_being_deleted
                || !disk.is_only_reported(self.inventory)
            {
                continue;
            }
            let pvc = self.inventory.claims.get(&disk.pvc);
            let pvc = pvc.filter(|pvc| pvc.meta.deleting.is_none() && disk.is_of(pvc));
            let volume = (format!("PVC {}", disk.pvc), pvc.map(|_| disk.pvc.clone()));
            let is_lost = is_deleted(&Kind::VolumeSnapshot.at(&disk.snapshot));
            copies
                .entry(volume)
                .or_default()
                .push((disk.title(), is_lost));
        }
    }

    /// Adds the deleted Backups that left no record of a PVC, but probably have its data, and the ones
    /// that would remain beside them.
    fn add_likely_copies(&self, copies: &mut Copies, is_deleted: &dyn Fn(&Custom) -> bool) {
        for pvc in self.inventory.claims.iter() {
            for backup in self.of_namespace(pvc) {
                if self.in_backup(backup, pvc, None).status == BackupStatus::Likely {
                    let key = &pvc.meta.key;
                    let volume = (format!("PVC {key}"), Some(key.clone()));
                    let copy = (title(backup.object), is_deleted(backup.object));
                    copies.entry(volume).or_default().push(copy);
                }
            }
        }
    }
}

fn title(backup: &Custom) -> String {
    format!("Velero backup {}", backup.meta.name())
}
