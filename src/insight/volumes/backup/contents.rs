//! Joins VolumeSnapshots and their contents by driver and snapshot handle. Several contents can name
//! one snapshot in the storage, and any of them with `deletionPolicy: Delete` deletes it for all.

use std::collections::HashMap;

use super::{
    records::{Record, RecordKind},
    velero::objects,
};
use crate::{
    domain::{Custom, Key},
    inventory::Inventory,
};

/// A VolumeSnapshotContent, with the VolumeSnapshot that it is bound to now.
#[derive(Clone, Copy)]
pub(super) struct Binding<'a> {
    pub content: &'a Custom,
    pub snapshot: Option<&'a Custom>,
}

impl<'a> Binding<'a> {
    pub(super) fn is_retained(self) -> bool {
        self.content.text("spec.deletionPolicy") == Some("Retain")
    }

    /// The content and its VolumeSnapshot.
    pub(super) fn records(self) -> impl Iterator<Item = Record<'a>> {
        let record = |kind, object| Record { kind, object };
        let snapshot = self.snapshot.into_iter();
        snapshot
            .map(move |object| record(RecordKind::VolumeSnapshot, object))
            .chain([record(RecordKind::VolumeSnapshotContent, self.content)])
    }

    /// The VolumeSnapshot whose deletion deletes the snapshot in the storage. It may not have been read.
    pub(super) fn deleted_with(self) -> Option<Key> {
        let content = Record {
            kind: RecordKind::VolumeSnapshotContent,
            object: self.content,
        };
        if self.is_retained() {
            None
        } else {
            content.snapshot()
        }
    }
}

/// The snapshots in the storage, each with the objects that name it.
#[derive(Default)]
pub(super) struct Contents<'a> {
    stored: Vec<Vec<Binding<'a>>>,
    /// The index into `stored` of each content and VolumeSnapshot. Only the latter has a namespace.
    by_object: HashMap<&'a Key, usize>,
}

impl<'a> Contents<'a> {
    pub(super) fn of(inventory: &'a Inventory) -> Self {
        let mut contents = Self::default();
        let mut by_handle = HashMap::new();
        for content in objects(inventory, RecordKind::VolumeSnapshotContent.as_str()) {
            let next = contents.stored.len();
            let index = handle(content).map_or(next, |id| *by_handle.entry(id).or_insert(next));
            if index == next {
                contents.stored.push(Vec::new());
            }
            let snapshot = bound_snapshot(inventory, content);
            let binding = Binding { content, snapshot };
            contents.stored[index].push(binding);
            for record in binding.records() {
                contents.by_object.insert(&record.object.meta.key, index);
            }
        }
        contents
    }

    /// Every snapshot in the storage.
    pub(super) fn all(&self) -> impl Iterator<Item = &[Binding<'a>]> {
        self.stored.iter().map(Vec::as_slice)
    }

    /// The bindings of the stored snapshot that a record names; empty if no content of it is known.
    pub(super) fn sharing(&self, record: Record<'_>) -> &[Binding<'a>] {
        let index = if record.kind.is_snapshot() {
            self.by_object.get(&record.object.meta.key)
        } else {
            None
        };
        index.map_or(&[], |index| &self.stored[*index])
    }

    /// The binding of which a record is a part.
    pub(super) fn binding(&self, record: Record<'_>) -> Option<Binding<'a>> {
        let key = &record.object.meta.key;
        let mut sharing = self.sharing(record).iter().copied();
        sharing.find(|binding| binding.records().any(|own| own.object.meta.key == *key))
    }

    /// The CSI handle of the volume of which a snapshot was taken.
    pub(super) fn volume_handle(&self, record: Record<'_>) -> Option<&'a str> {
        let mut sharing = self.sharing(record).iter();
        sharing.find_map(|binding| binding.content.text("spec.source.volumeHandle"))
    }

    /// Returns the reason why the snapshot in the storage is about to be deleted, if it is.
    pub(super) fn pending_deletion(&self, record: Record<'_>) -> Option<String> {
        let is_going = |binding: &&Binding<'_>| {
            // a finalizer holds a content for as long as its VolumeSnapshot exists
            let last = binding.snapshot.unwrap_or(binding.content);
            !binding.is_retained() && last.meta.deleting.is_some()
        };
        let going = self.sharing(record).iter().find(is_going)?;
        Some(format!(
            "is being deleted in the storage, with VolumeSnapshotContent {}",
            going.content.meta.name()
        ))
    }
}

/// The driver and the handle of a snapshot.
pub(super) fn handle(content: &Custom) -> Option<(&str, &str)> {
    let handle = content
        .text("status.snapshotHandle")
        .or_else(|| content.text("spec.source.snapshotHandle"))
        .filter(|handle| !handle.is_empty())?;
    Some((content.text("spec.driver").unwrap_or_default(), handle))
}

/// A retained content goes on naming its deleted VolumeSnapshot, whose name another may have taken.
fn bound_snapshot<'a>(inventory: &'a Inventory, content: &Custom) -> Option<&'a Custom> {
    let reference = |field: &str| content.body["spec"]["volumeSnapshotRef"][field].as_str();
    let snapshots = inventory.custom(RecordKind::VolumeSnapshot.as_str())?;
    let snapshot = snapshots.find(reference("namespace")?, reference("name")?)?;
    let named = snapshot
        .text("status.boundVolumeSnapshotContentName")
        .or_else(|| snapshot.text("spec.source.volumeSnapshotContentName"));
    let is_bound = match named {
        Some(name) => name == &**content.meta.name(),
        None => reference("uid").is_none_or(|uid| uid == &*snapshot.meta.uid),
    };
    is_bound.then_some(&**snapshot)
}
