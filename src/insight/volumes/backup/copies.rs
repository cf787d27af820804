//! The copies from which a PVC can be restored, whether or not the PVC still exists.

use std::{cmp::Reverse, collections::HashMap};

use serde_json::Value;

use super::{
    filters::Filters,
    records::{Record, RecordKind, Records, label_value},
    restores::pod_of,
    velero::{self, objects},
};
use crate::{
    domain::{Backend, CompactSort, Custom, Key, Kind, Text, Time},
    inventory::Inventory,
};

pub(crate) const CONTENT: &str = RecordKind::VolumeSnapshotContent.as_str();

/// A volume whose data is in a Velero Backup.
#[derive(Clone, Debug)]
pub(crate) struct CopiedVolume {
    pub namespace: Text,
    /// The name of its PVC. A volume that is part of its pod has none.
    pub pvc: Option<Text>,
    /// For a file system backup, the pod and its name for the volume.
    pub through: Option<(Text, Text)>,
    /// Whether that pod belongs to a VM, so that the copy cannot be restored.
    pub is_of_vm_pod: bool,
}

/// The Velero Backups, VolumeSnapshots and VolumeSnapshotContents of a cluster.
pub(crate) struct Copies<'a> {
    inventory: &'a Inventory,
    records: Records<'a>,
}

impl<'a> Copies<'a> {
    pub(crate) fn of(inventory: &'a Inventory) -> Self {
        let records = Records::of(inventory);
        Self { inventory, records }
    }

    /// The finished copies that hold a PVC of this name, or may hold it, newest first.
    pub(crate) fn of_pvc(&self, pvc: &Key) -> Vec<&'a Custom> {
        let inventory = self.inventory;
        let backups = velero::all(inventory).filter(|backup| {
            let volumes = self.volumes_in(backup);
            let is_recorded = |volume: &CopiedVolume| {
                volume.namespace == pvc.namespace && volume.pvc.as_ref() == Some(&pvc.name)
            };
            volumes.iter().any(is_recorded)
                || has_unrecorded_snapshots(backup)
                    && Filters::of(backup).includes_namespace(&pvc.namespace)
        });
        let kinds = [Kind::VolumeSnapshot.as_str(), CONTENT].into_iter();
        let snapshots = kinds
            .flat_map(|kind| objects(inventory, kind))
            .filter(|copy| !copy.meta.labels.has("velero.io/backup-name"))
            .filter(|copy| self.snapshot_of(copy).is_none());
        let sources = self.sources();
        let snapshots = snapshots.filter(|copy| self.source(&sources, copy).as_ref() == Some(pvc));
        let mut all: Vec<&Custom> = backups.chain(snapshots).collect();
        all.retain(|copy| self.defect(copy).is_none());
        all.compact_sort_by_key(|copy| Reverse(taken(copy)));
        all
    }

    /// Returns the reason why nothing can be restored from a copy, worded to follow its name.
    pub(crate) fn defect(&self, copy: &Custom) -> Option<String> {
        if let Some(record) = as_record(copy) {
            return self.records.own_defect(record);
        }
        match velero::phase(copy) {
            "Completed" | "PartiallyFailed" => None,
            "" => Some("has not started".into()),
            phase => Some(format!("is {phase}")),
        }
    }

    /// The VolumeSnapshot that a content is bound to, unless that is gone or being deleted.
    pub(crate) fn snapshot_of(&self, content: &Custom) -> Option<&'a Custom> {
        if content.kind != CONTENT {
            return None;
        }
        let record = as_record(content)?;
        let snapshot = self.records.contents.binding(record)?.snapshot;
        snapshot.filter(|snapshot| snapshot.meta.deleting.is_none())
    }

    /// The content of a VolumeSnapshot.
    pub(crate) fn content_of(&self, snapshot: &Custom) -> Option<&'a Custom> {
        let binding = self.records.contents.binding(as_record(snapshot)?)?;
        Some(binding.content)
    }

    /// The PVC of which a VolumeSnapshot or its content was taken.
    pub(crate) fn source_of(&self, copy: &Custom) -> Option<Key> {
        self.source(&self.sources(), copy)
    }

    /// The PVCs that the records of snapshots name, by the snapshot's UID.
    fn sources(&self) -> HashMap<&str, &Key> {
        let all = self.records.all();
        all.filter(|(_, _, record)| record.kind.is_snapshot())
            .map(|(pvc, _, record)| (&*record.object.meta.uid, pvc))
            .collect()
    }

    fn source(&self, sources: &HashMap<&str, &Key>, copy: &Custom) -> Option<Key> {
        let copies = [Some(copy), self.snapshot_of(copy)].into_iter();
        let mut recorded = copies
            .flatten()
            .filter_map(|copy| sources.get(&*copy.meta.uid));
        recorded.next().map(|key| (*key).clone()).or_else(|| {
            // A kept PV still names the PVC that is gone.
            let source = copy.text("spec.source.volumeHandle")?;
            let driver = copy.text("spec.driver")?;
            let mut volumes = self.inventory.volumes.iter();
            let pv = volumes.find(|pv| {
                matches!(&pv.backend, Backend::Csi { driver: own, handle, .. } if own == driver && handle == source)
            })?;
            pv.claim.as_ref().map(|(key, _)| key.clone())
        })
    }

    /// The volumes of a Backup that have a record. A CSI snapshot usually leaves none.
    pub(crate) fn volumes_in(&self, backup: &Custom) -> Vec<CopiedVolume> {
        let name = label_value(backup.meta.name());
        let kinds = [RecordKind::PodVolumeBackup, RecordKind::DataUpload].into_iter();
        let records = kinds.flat_map(|kind| {
            let table = self.inventory.custom(kind.as_str()).into_iter();
            let all = table.flat_map(|table| table.in_namespace(backup.meta.namespace()));
            all.map(move |object| Record { kind, object })
        });
        let held = records
            .filter(|record| record.backup().as_ref() == Some(&name))
            .filter(|record| record.own_defect().is_none());
        held.filter_map(|record| copied_volume(record.object, record.is_of_vm_pod(self.inventory)))
            .collect()
    }

    /// The UID that a PVC had when a Backup copied it, if the Backup's records say so.
    pub(super) fn pvc_uid_in(&self, backup: &Custom, pvc: &Key) -> Option<&'a str> {
        let name =
            (backup.kind == Kind::Backup.as_str()).then(|| label_value(backup.meta.name()))?;
        let records = self.records.at(pvc).iter();
        let mut own = records.filter(|(of, _)| of.as_ref() == Some(&name));
        own.find_map(|(_, record)| record.pvc_uid())
    }

    /// The namespaces from which a Backup holds volumes, or may hold them.
    pub(crate) fn namespaces_in(&self, backup: &Custom) -> Vec<Text> {
        let volumes = self.volumes_in(backup).into_iter();
        let mut all: Vec<Text> = volumes.map(|volume| volume.namespace).collect();
        if has_unrecorded_snapshots(backup) {
            let named = backup.list("spec.includedNamespaces").iter();
            let named = named.filter_map(Value::as_str);
            all.extend(
                named
                    .filter(|name| !name.contains(['*', '?', '[']))
                    .map(Text::from),
            );
        }
        all.sort();
        all.dedup();
        all
    }
}

fn copied_volume(record: &Custom, is_of_vm_pod: bool) -> Option<CopiedVolume> {
    let Some(pod) = pod_of(record) else {
        return Some(CopiedVolume {
            namespace: record.text("spec.sourceNamespace")?.into(),
            pvc: Some(record.text("spec.sourcePVC")?.into()),
            through: None,
            is_of_vm_pod,
        });
    };
    Some(CopiedVolume {
        namespace: pod.namespace,
        pvc: record.meta.annotations.get("velero.io/pvc-name").cloned(),
        through: Some((pod.name, record.text("spec.volume")?.into())),
        is_of_vm_pod,
    })
}

/// Whether a Backup counts snapshots whose PVCs only its files in the bucket name.
pub(crate) fn has_unrecorded_snapshots(backup: &Custom) -> bool {
    let counts = ["csiVolumeSnapshotsCompleted", "volumeSnapshotsCompleted"];
    let is_counted = |count: &&str| backup.body["status"][*count].as_u64() > Some(0);
    counts.iter().any(is_counted)
}

fn as_record(copy: &Custom) -> Option<Record<'_>> {
    let kinds = [
        RecordKind::VolumeSnapshot,
        RecordKind::VolumeSnapshotContent,
    ];
    let kind = kinds.into_iter().find(|kind| copy.kind == kind.as_str())?;
    Some(Record { kind, object: copy })
}

/// Returns the time at which a copy was taken.
pub(crate) fn taken(copy: &Custom) -> Option<Time> {
    as_record(copy).map_or_else(|| velero::began(copy), Record::taken)
}
