//! Judges a snapshot that left no record. Velero removes its VolumeSnapshots after a backup, so
//! often only the counts in the Backup's status remain.

use serde_json::Value;

use super::{
    coverage::{BackupStatus, Finding},
    method::unread_pv,
    parsed::Backup,
    records::{RecordKind, Records},
    velero::phase,
};
use crate::{
    domain::{Backend, Claim},
    inventory::Inventory,
};

/// Judges whether one of the snapshots counted in a Backup's status can belong to a PVC that its
/// rules select.
pub(super) fn by_counts(
    inventory: &Inventory,
    records: &Records<'_>,
    backup: &Backup<'_>,
    pvc: &Claim,
) -> Finding {
    let none = |reason: &str| (BackupStatus::None, reason.to_owned());
    let likely = |reason: &str| (BackupStatus::Likely, reason.to_owned());
    let counted = |field: &str| {
        let count = backup.object.body["status"][field].as_u64().unwrap_or(0);
        usize::try_from(count).unwrap_or(usize::MAX)
    };
    let moves_data = backup.object.at("spec.snapshotMoveData") == Some(&Value::Bool(true));
    let native = counted("volumeSnapshotsCompleted");
    let mut csi = counted("csiVolumeSnapshotsCompleted");
    if phase(backup.object) == "Completed" {
        // A failed attempt would have made the Backup PartiallyFailed.
        csi = csi.max(counted("csiVolumeSnapshotsAttempted"));
    }
    if moves_data {
        csi = csi.max(counted("backupItemOperationsCompleted"));
    }
    let has_no_counts = native == 0 && csi == 0;
    if has_no_counts && !backup.filters.is_abridged {
        return none(
            "has only the manifest: it took no volume snapshot and copied no files of the PVC",
        );
    }
    let recorded = |kind| records.count(&backup.label, kind);
    let all_belong_to_others = if moves_data {
        recorded(RecordKind::DataUpload) > 0
    } else {
        recorded(RecordKind::VolumeSnapshot).max(recorded(RecordKind::VolumeSnapshotContent)) >= csi
    };
    match inventory
        .volumes
        .find("", &pvc.volume)
        .map(|pv| &pv.backend)
    {
        Some(Backend::Nfs(..) | Backend::Local(_) | Backend::HostPath(_)) => {
            none("cannot snapshot the PV, which is not a CSI volume, and copied none of its files")
        }
        _ if has_no_counts => likely(
            "selects the PVC, but the Backup object is abridged and does not say what was copied",
        ),
        None => (BackupStatus::Unknown, unread_pv(pvc)),
        Some(Backend::Other) if native == 0 => {
            none("took only CSI snapshots, and the PV is not a CSI volume")
        }
        Some(Backend::Csi { .. }) if native == 0 && all_belong_to_others => {
            none("has snapshots only of other PVCs")
        }
        Some(Backend::Csi { .. } | Backend::Other) => likely(
            "took volume snapshots and selects the PVC, but no record of its snapshot could be read",
        ),
    }
}
