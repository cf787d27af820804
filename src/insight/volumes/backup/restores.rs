//! Finds Velero's Restores and their transfers: a PodVolumeRestore or DataDownload for each volume.

use super::{records::label_value, velero::objects};
use crate::{
    domain::{ContainerState, Custom, Key, Meta, Pod, Text, group_of},
    inventory::Inventory,
};

/// The label that Velero sets on a transfer and on every object that it restores.
pub(crate) const RESTORE_LABEL: &str = "velero.io/restore-name";
pub(crate) const POD_VOLUME_RESTORE: &str = "PodVolumeRestore";
const TRANSFERS: [&str; 2] = [POD_VOLUME_RESTORE, "DataDownload"];
/// The init container that holds a restored pod until its files are written.
const WAIT_CONTAINER: &str = "restore-wait";

/// The state of a transfer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TransferState {
    /// No node agent has taken it, or its volume is not ready.
    Waiting,
    Copying,
    Completed,
    Failed,
}

impl TransferState {
    pub(crate) fn of(transfer: &Custom) -> Self {
        Self::of_phase(super::phase(transfer))
    }

    pub(crate) fn of_phase(phase: &str) -> Self {
        match phase {
            "Completed" => Self::Completed,
            "Failed" | "Canceling" | "Canceled" => Self::Failed,
            "Prepared" | "InProgress" => Self::Copying,
            _ => Self::Waiting,
        }
    }
}

fn is_of_velero(object: &Custom) -> bool {
    group_of(&object.api_version) == "velero.io"
}

pub(crate) fn is_restore(object: &Custom) -> bool {
    is_of_velero(object) && object.kind.split('.').next() == Some("Restore")
}

pub(crate) fn is_transfer(object: &Custom) -> bool {
    is_of_velero(object) && TRANSFERS.contains(&&*object.kind)
}

/// All Restores. The plain name of the kind may belong to another operator.
pub(crate) fn all(inventory: &Inventory) -> impl Iterator<Item = &Custom> {
    let kinds = ["Restore", "Restore.velero.io"].into_iter();
    kinds
        .flat_map(|kind| objects(inventory, kind))
        .filter(|object| is_restore(object))
}

/// Whether a Restore has created an object.
pub(crate) fn has_created(restore: &Custom, object: &Meta) -> bool {
    let name = label_value(restore.meta.name());
    object.labels.is(RESTORE_LABEL, &name)
}

/// The Restore that created an object.
pub(crate) fn creator_of<'a>(inventory: &'a Inventory, object: &Meta) -> Option<&'a Custom> {
    all(inventory).find(|restore| has_created(restore, object))
}

pub(crate) fn transfers_of<'a>(
    inventory: &'a Inventory,
    restore: &'a Custom,
) -> impl Iterator<Item = &'a Custom> {
    let all = TRANSFERS.into_iter();
    all.flat_map(|kind| objects(inventory, kind))
        .filter(|transfer| transfer.meta.namespace() == restore.meta.namespace())
        .filter(|transfer| has_created(restore, &transfer.meta))
}

/// The transfers that write files through a pod.
pub(crate) fn transfers_into<'a>(
    inventory: &'a Inventory,
    pod: &'a Pod,
) -> impl Iterator<Item = &'a Custom> {
    objects(inventory, POD_VOLUME_RESTORE).filter(|transfer| is_through(transfer, pod))
}

/// Whether a transfer writes through this pod, and not through an earlier one of the same name.
pub(crate) fn is_through(transfer: &Custom, pod: &Pod) -> bool {
    let uid = transfer.text("spec.pod.uid");
    pod_of(transfer).as_ref() == Some(&pod.meta.key) && uid.is_none_or(|uid| uid == &*pod.meta.uid)
}

/// The pod of a PodVolumeRestore or a PodVolumeBackup.
pub(crate) fn pod_of(record: &Custom) -> Option<Key> {
    let namespace = record.text("spec.pod.namespace")?;
    Some(Key::new(namespace, record.text("spec.pod.name")?))
}

/// The PVC of a DataDownload.
pub(crate) fn pvc_of(transfer: &Custom) -> Option<Key> {
    let namespace = transfer.text("spec.targetVolume.namespace")?;
    Some(Key::new(namespace, transfer.text("spec.targetVolume.pvc")?))
}

/// The name of the Restore for whose files a pod still waits.
pub(crate) fn awaited_by(pod: &Pod) -> Option<&Text> {
    let restore = pod.meta.labels.get(RESTORE_LABEL)?;
    pod.spec.container(WAIT_CONTAINER)?;
    let has_ended = pod.status_of(WAIT_CONTAINER).is_some_and(
        |status| matches!(&status.state, ContainerState::Terminated(end) if end.exit_code == 0),
    );
    (!has_ended).then_some(restore)
}

/// Whether a pod has started to wait, so that a node agent can write its files.
pub(crate) fn is_ready_for_files(pod: &Pod) -> bool {
    let status = pod.status_of(WAIT_CONTAINER);
    status.is_some_and(|status| matches!(status.state, ContainerState::Running(_)))
}
