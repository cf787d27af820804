//! The objects that record a copy of one PVC: PodVolumeBackups, DataUploads and CSI snapshots.

use std::collections::HashMap;

use serde_json::Value;
use sha2::{Digest, Sha256};

use super::{
    contents::Contents,
    velero::{objects, time},
    vm_snapshots::{DiskCopy, disk_copies},
};
use crate::{
    domain::{Backend, Claim, Custom, Key, Time},
    inventory::Inventory,
};

/// Velero writes files back only through the same pod, which KubeVirt's plugin does not restore.
pub(crate) const THROUGH_VM_POD: &str =
    "was copied through a VM's pod, which is never restored, so the disk would come back empty";

/// The kind of a record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(super) enum RecordKind {
    PodVolumeBackup,
    DataUpload,
    VolumeSnapshot,
    VolumeSnapshotContent,
}

impl RecordKind {
    pub(super) const ALL: [Self; 4] = [
        Self::PodVolumeBackup,
        Self::DataUpload,
        Self::VolumeSnapshot,
        Self::VolumeSnapshotContent,
    ];

    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Self::PodVolumeBackup => "PodVolumeBackup",
            Self::DataUpload => "DataUpload",
            Self::VolumeSnapshot => "VolumeSnapshot",
            Self::VolumeSnapshotContent => "VolumeSnapshotContent",
        }
    }

    pub(super) const fn is_snapshot(self) -> bool {
        matches!(self, Self::VolumeSnapshot | Self::VolumeSnapshotContent)
    }
}

/// One attempt to copy a PVC.
#[derive(Clone, Copy)]
pub(super) struct Record<'a> {
    pub kind: RecordKind,
    pub object: &'a Custom,
}

impl<'a> Record<'a> {
    /// Its kind and name.
    pub(super) fn title(self) -> String {
        format!("{} {}", self.kind.as_str(), self.object.meta.name())
    }

    /// The name of its Backup, in the form of [`label_value`].
    pub(super) fn backup(self) -> Option<String> {
        let meta = &self.object.meta;
        let owner = meta.owners.iter().find(|owner| &*owner.kind == "Backup");
        let name = owner
            .map(|owner| &owner.name)
            .or_else(|| meta.labels.get("velero.io/backup-name"));
        name.map(|name| &**name)
            .or_else(|| self.object.text("spec.tags.backup"))
            .map(label_value)
    }

    /// Returns the time at which the data was copied.
    pub(super) fn taken(self) -> Option<Time> {
        let nanos = self
            .object
            .at("status.creationTime")
            .and_then(Value::as_i64);
        nanos
            .and_then(|nanos| Time::from_nanosecond(nanos.into()).ok())
            .or_else(|| time(self.object, "status.creationTime"))
            .or_else(|| time(self.object, "status.completionTimestamp"))
            .or(self.object.meta.created.time())
    }

    /// The VolumeSnapshot that a VolumeSnapshotContent is bound to.
    pub(super) fn snapshot(self) -> Option<Key> {
        self.key(
            "spec.volumeSnapshotRef.namespace",
            "spec.volumeSnapshotRef.name",
        )
    }

    /// Returns the reason that the object itself holds no data, worded to follow [`Self::title`].
    pub(super) fn own_defect(self) -> Option<String> {
        let text = |path| self.object.text(path).unwrap_or_default();
        if self.object.meta.deleting.is_some() {
            return Some("is being deleted".into());
        }
        if self.kind.is_snapshot() {
            let is_ready = self.object.at("status.readyToUse") == Some(&Value::Bool(true));
            return (!is_ready).then(|| "is not ready to use".into());
        }
        match text("status.phase") {
            "Completed" if text("status.message").contains("volume was empty") => {
                Some("found the volume empty and stored nothing".into())
            }
            "Completed" => None,
            "" => Some("has not started".into()),
            phase => Some(format!("is {phase}")),
        }
    }

    /// Whether it is a file system backup of a VM's disk. Of a pod that is gone, only the name is known.
    pub(super) fn is_of_vm_pod(self, inventory: &Inventory) -> bool {
        let Some(key) = self.key("spec.pod.namespace", "spec.pod.name") else {
            return false;
        };
        match inventory.pods.get(&key) {
            Some(pod) => pod.meta.holds_vm_disks(),
            None => key.name.starts_with("virt-launcher-") || key.name.starts_with("hp-volume-"),
        }
    }

    pub(super) fn pvc_uid(self) -> Option<&'a str> {
        let label = self.object.meta.labels.get("velero.io/pvc-uid");
        label
            .map(|uid| &**uid)
            .or_else(|| self.object.text("spec.tags.pvc-uid"))
    }

    fn key(self, namespace: &str, name: &str) -> Option<Key> {
        Some(Key::new(
            self.object.text(namespace)?,
            self.object.text(name)?,
        ))
    }

    /// The PVC that it names. `by_id` finds a PVC by its UID or by its CSI volume handle.
    fn pvc(self, inventory: &Inventory, by_id: &HashMap<&str, &Key>) -> Option<Key> {
        let find = |id: &str| by_id.get(id).map(|key| (*key).clone());
        self.pvc_uid().and_then(find).or_else(|| match self.kind {
            RecordKind::PodVolumeBackup => self.pvc_of_pod_volume(inventory),
            RecordKind::DataUpload => self.key("spec.sourceNamespace", "spec.sourcePVC"),
            RecordKind::VolumeSnapshot => {
                let name = self.object.text("spec.source.persistentVolumeClaimName")?;
                Some(Key::new(self.object.meta.namespace(), name))
            }
            RecordKind::VolumeSnapshotContent => {
                find(self.object.text("spec.source.volumeHandle")?)
            }
        })
    }

    /// Finds the PVC by its annotation. Velero sets none for a generic ephemeral volume, so that is
    /// looked up in the pod.
    fn pvc_of_pod_volume(self, inventory: &Inventory) -> Option<Key> {
        let namespace = self.object.text("spec.pod.namespace")?;
        if let Some(name) = self.object.meta.annotations.get("velero.io/pvc-name") {
            return Some(Key::new(namespace, name));
        }
        let pod = inventory
            .pods
            .find(namespace, self.object.text("spec.pod.name")?)?;
        if self
            .object
            .text("spec.pod.uid")
            .is_some_and(|uid| uid != &*pod.meta.uid)
        {
            return None;
        }
        let name = self.object.text("spec.volume")?;
        pod.claim_of(
            pod.spec
                .volumes
                .iter()
                .find(|volume| &*volume.name == name)?,
        )
    }
}

/// All records of a cluster.
#[derive(Default)]
pub(super) struct Records<'a> {
    by_pvc: HashMap<Key, Vec<(Option<String>, Record<'a>)>>,
    per_backup: HashMap<String, HashMap<RecordKind, usize>>,
    pub contents: Contents<'a>,
    pub disks: Vec<DiskCopy<'a>>,
}

impl<'a> Records<'a> {
    pub(super) fn of(inventory: &'a Inventory) -> Self {
        let by_id = &pvcs_by_id(inventory);
        let mut records = Self {
            contents: Contents::of(inventory),
            disks: disk_copies(inventory),
            ..Self::default()
        };
        for kind in RecordKind::ALL {
            for object in objects(inventory, kind.as_str()) {
                let record = Record { kind, object };
                let backup = record.backup();
                if let Some(backup) = backup.clone() {
                    *records
                        .per_backup
                        .entry(backup)
                        .or_default()
                        .entry(kind)
                        .or_default() += 1;
                }
                // an imported snapshot names its PVC only through another object with the same handle
                let sharing = records.contents.sharing(record).iter();
                let mut naming =
                    std::iter::once(record).chain(sharing.flat_map(|binding| binding.records()));
                let by_handle = records
                    .contents
                    .volume_handle(record)
                    .and_then(|id| by_id.get(id));
                let pvc = by_handle.map(|key| (*key).clone());
                let pvc =
                    pvc.or_else(move || naming.find_map(|record| record.pvc(inventory, by_id)));
                if let Some(pvc) = pvc {
                    records
                        .by_pvc
                        .entry(pvc)
                        .or_default()
                        .push((backup, record));
                }
            }
        }
        records
    }

    /// The records that name a PVC, each with the name of its Backup.
    pub(super) fn of_pvc(&self, pvc: &Claim) -> &[(Option<String>, Record<'a>)] {
        self.at(&pvc.meta.key)
    }

    /// Like [`Self::of_pvc`], also for a PVC that no longer exists.
    pub(super) fn at(&self, pvc: &Key) -> &[(Option<String>, Record<'a>)] {
        self.by_pvc.get(pvc).map_or(&[], Vec::as_slice)
    }

    /// The disk of a VirtualMachineSnapshot that a snapshot is the copy of.
    pub(super) fn disk(&self, record: Record<'_>) -> Option<&DiskCopy<'a>> {
        let bound = self
            .contents
            .binding(record)
            .and_then(|binding| binding.snapshot);
        let key = &bound.unwrap_or(record.object).meta.key;
        let mut disks = self.disks.iter();
        disks.find(|disk| record.kind.is_snapshot() && disk.snapshot == *key)
    }

    /// Returns the reason that a record holds no data, worded to follow its title.
    pub(super) fn own_defect(&self, record: Record<'_>) -> Option<String> {
        let with_vm_snapshot = || {
            let disk = self.disk(record).filter(|disk| disk.is_being_deleted)?;
            Some(format!("is being deleted with {}", disk.title()))
        };
        record
            .own_defect()
            .or_else(|| self.contents.pending_deletion(record))
            .or_else(with_vm_snapshot)
    }

    /// Whether a record is of this PVC's volume, and not of an earlier PVC with the same name. The volume
    /// handle decides where it is known, so a snapshot still counts after its PV was bound again.
    pub(super) fn is_of(&self, inventory: &Inventory, record: Record<'_>, pvc: &Claim) -> bool {
        let handles = self.contents.volume_handle(record);
        match (handles.zip(volume_handle(inventory, pvc)), record.pvc_uid()) {
            (Some((copied, current)), _) => copied == current,
            (None, Some(uid)) if !pvc.meta.uid.is_empty() => uid == &*pvc.meta.uid,
            _ => {
                let times = record.taken().zip(pvc.meta.created.time());
                times.is_none_or(|(taken, created)| taken >= created)
            }
        }
    }

    /// All records that name a PVC, whether or not it exists, each with the name of its Backup.
    pub(super) fn all(&self) -> impl Iterator<Item = (&Key, Option<&String>, Record<'a>)> {
        self.by_pvc.iter().flat_map(|(pvc, records)| {
            let records = records.iter();
            records.map(move |(backup, record)| (pvc, backup.as_ref(), *record))
        })
    }

    /// Returns the number of records of a kind that a Backup has, for any PVC.
    pub(super) fn count(&self, backup: &str, kind: RecordKind) -> usize {
        let counts = self.per_backup.get(backup);
        counts
            .and_then(|counts| counts.get(&kind))
            .copied()
            .unwrap_or(0)
    }
}

fn volume_handle<'a>(inventory: &'a Inventory, pvc: &Claim) -> Option<&'a str> {
    match &inventory.volumes.find("", &pvc.volume)?.backend {
        Backend::Csi { handle, .. } if !handle.is_empty() => Some(handle),
        _ => None,
    }
}

fn pvcs_by_id(inventory: &Inventory) -> HashMap<&str, &Key> {
    let mut by_id = HashMap::new();
    for pvc in inventory.claims.iter() {
        by_id.insert(&*pvc.meta.uid, &pvc.meta.key);
        if let Some(handle) = volume_handle(inventory, pvc) {
            by_id.insert(handle, &pvc.meta.key);
        }
    }
    by_id.remove("");
    by_id
}

/// Returns a Backup's name as Velero writes it into labels: a long name is truncated and ends in
/// part of its hash.
pub(super) fn label_value(name: &str) -> String {
    const MAX_LEN: usize = 63;
    const HASH_BYTES: usize = 3;
    if name.len() <= MAX_LEN {
        return name.to_owned();
    }
    let start: String = name.chars().take(MAX_LEN - 2 * HASH_BYTES).collect();
    start + &hex::encode(&Sha256::digest(name)[..HASH_BYTES])
}
