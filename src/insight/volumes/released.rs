//! Kept volumes whose PVC is gone, and the PVCs that have taken their names.

use std::{cmp::Reverse, sync::Arc};

use crate::{
    domain::{
        Backend, Claim, CompactSort, Key, Kind, Lookup, Text, Time, Vm, Volume, ago, counted,
    },
    insight::volumes::{
        backup::restores::RESTORE_LABEL,
        keeping::{
            LeftAlone, bound_pvc, former_temporary_use, is_kept, note::UseNote, why_left_alone,
        },
        terminating::is_being_deleted,
    },
    inventory::Inventory,
};

/// Marks a PV whose PVC was replaced on purpose, by a rebind. Its value is the UID of
/// that PVC, so the mark lapses when the PV is bound again.
pub(crate) const DISPLACED: &str = "redbutton.io/displaced";
/// Marks a PV that was chosen for a rebind. Its value is the name of the PVC.
pub(crate) const REBOUND: &str = "redbutton.io/rebound";
/// Marks a PVC that was restored from a snapshot. Its value is the copy.
pub(crate) const RESTORED_FROM: &str = "redbutton.io/restored-from";

/// Returns the former PVC of a kept volume that has none now. That includes a volume whose rebind
/// has not ended.
pub(crate) fn former_pvc(volume: &Volume) -> Option<&Key> {
    let has_no_pvc = matches!(&*volume.phase, "Released" | "Failed") || is_reserved(volume);
    if !has_no_pvc || !is_kept(volume) {
        return None;
    }
    let (pvc, _) = volume.claim.as_ref()?;
    Some(pvc)
}

/// Returns the deleted PVC of a volume that is still Bound. The PV controller has yet to release it, or
/// the PVs were read before the PVCs.
pub(crate) fn just_deleted_pvc<'a>(inventory: &Inventory, volume: &'a Volume) -> Option<&'a Key> {
    if volume.phase != "Bound" {
        return None;
    }
    let (key, uid) = volume.claim.as_ref()?;
    let is_deleted = match inventory.look_up(Kind::Claim, &inventory.claims, key) {
        Lookup::Found(pvc) => !uid.is_empty() && pvc.meta.uid != *uid,
        Lookup::Absent => true,
        Lookup::NotRead(_) => false,
    };
    is_deleted.then_some(key)
}

/// Returns the volumes whose [`just_deleted_pvc`] had this name.
pub(crate) fn awaiting_release<'a>(inventory: &'a Inventory, pvc: &Key) -> Vec<&'a Arc<Volume>> {
    let volumes = inventory.volumes.iter();
    volumes
        .filter(|pv| just_deleted_pvc(inventory, pv) == Some(pvc))
        .collect()
}

/// Whether a rebind has reserved the volume for a PVC that has not bound to it yet.
pub(crate) fn is_reserved(volume: &Volume) -> bool {
    matches!(&*volume.phase, "Available" | "Pending") && volume.meta.annotations.has(REBOUND)
}

/// Whether a rebind has put another volume in its place.
pub(crate) fn is_displaced(volume: &Volume) -> bool {
    let claim = volume.claim.as_ref();
    claim.is_some_and(|(_, uid)| volume.meta.annotations.is(DISPLACED, uid))
}

/// Says how long a volume without a PVC was in use, counted from its creation to its last release.
pub(crate) fn describe_use(volume: &Volume) -> String {
    const UNITS: [(i64, &str); 4] = [
        (365 * 86_400, "year"),
        (86_400, "day"),
        (3600, "hour"),
        (60, "minute"),
    ];

    let released = if is_reserved(volume) || volume.phase == "Bound" {
        None
    } else {
        volume.phase_since
    };
    match (first_use(volume), released) {
        (Some(from), Some(until)) => {
            let seconds = until.duration_since(from).as_secs().max(0);
            let unit = UNITS.into_iter().find(|(length, _)| seconds >= 2 * length);
            let (length, unit) = unit.unwrap_or((1, "second"));
            format!("in use for {}", counted(seconds / length, unit))
        }
        (Some(from), None) => format!("in use from {}", from.strftime("%F")),
        (None, _) => "in use for an unknown time".into(),
    }
}

/// Says how long a volume was in use and how it lost its PVC. With `now`, it also says when.
pub(crate) fn describe_release(volume: &Volume, now: Option<Time>) -> String {
    let used = describe_use(volume);
    let how = match &*volume.phase {
        "Bound" => return used,
        _ if is_reserved(volume) => "reserved by an unfinished rebind",
        _ if is_displaced(volume) => "displaced by a rebind",
        _ => "released",
    };
    match volume.phase_since.zip(now) {
        Some((at, now)) => format!("{used}, {how} {}", ago(at, now)),
        None => format!("{used}, {how}"),
    }
}

/// Returns a VM that has a PVC of this name as a disk, whether or not it runs.
pub(crate) fn vm_of<'a>(inventory: &'a Inventory, pvc: &Key) -> Option<&'a Arc<Vm>> {
    let mut vms = inventory.vms.in_namespace(&pvc.namespace);
    vms.find(|vm| {
        let mut disks = vm.spec.disks.iter();
        disks.any(|disk| disk.source.claim() == Some(&pvc.name))
    })
}

/// Returns the volumes that were kept when last seen and whose PV was deleted, so that only the journal
/// has them. Each is as it would be if it were Released. Whether the storage still has its data is not known.
pub(crate) fn journal_only(inventory: &Inventory) -> impl Iterator<Item = &Arc<Volume>> {
    deleted_since_saved(inventory).filter(|pv| unkept_policy(inventory, pv.meta.name()).is_none())
}

/// Returns the last reclaim policy of a PV that has lost Retain since the journal saved it.
pub(crate) fn unkept_policy<'a>(inventory: &'a Inventory, pv: &str) -> Option<&'a Text> {
    inventory.volume_past().unkept.get(pv)
}

/// Returns why a deleted PV must not be created again from the journal, if it must not.
pub(crate) fn why_not_recreated(inventory: &Inventory, pv: &Volume) -> Option<String> {
    let name = pv.meta.name();
    let policy = unkept_policy(inventory, name)?;
    let way = former_pvc(pv).map(|pvc| format!(". Run `redbutton volumes restore {pvc}`"));
    Some(format!(
        "PV {name} was last seen with the reclaim policy {policy} and is gone, so creating it again may give an empty volume{}",
        way.unwrap_or_default()
    ))
}

/// Like [`journal_only`], with the volumes that were no longer kept.
pub(crate) fn deleted_since_saved(inventory: &Inventory) -> impl Iterator<Item = &Arc<Volume>> {
    let saved = inventory.keeping().saved.iter();
    saved
        .filter_map(|saved| saved.volume.as_ref())
        .filter(|pv| {
            let found = inventory.look_up(Kind::Volume, &inventory.volumes, &pv.meta.key);
            found.is_absent()
                && with_same_storage(inventory, pv).is_none()
                && former_temporary_use(pv).is_none()
        })
}

/// Whether one of the [`released_volumes`] has no PV in the cluster.
pub(crate) fn is_journal_only(inventory: &Inventory, volume: &Volume) -> bool {
    inventory.volumes.get(&volume.meta.key).is_none()
}

/// Returns the PV that has the CSI volume of a deleted one by now.
pub(crate) fn with_same_storage<'a>(
    inventory: &'a Inventory,
    deleted: &Volume,
) -> Option<&'a Arc<Volume>> {
    fn storage(volume: &Volume) -> Option<(&Text, &Text)> {
        match &volume.backend {
            Backend::Csi { driver, handle, .. } => Some((driver, handle)),
            _ => None,
        }
    }
    let own = storage(deleted)?;
    inventory
        .volumes
        .iter()
        .find(|other| storage(other) == Some(own))
}

/// Whether a kept PV is Terminating, and waits only for a PVC that is not being deleted.
pub(crate) fn is_deleted_in_use(inventory: &Inventory, volume: &Volume) -> bool {
    volume.meta.deleting.is_some()
        && is_kept(volume)
        && bound_pvc(inventory, volume).is_some_and(|pvc| !is_being_deleted(inventory, pvc))
}

/// Returns the kept volumes whose PVC is gone, the most recent loss first. Those that only the journal
/// has come last.
pub(crate) fn released_volumes(inventory: &Inventory) -> Vec<&Arc<Volume>> {
    let volumes = inventory.volumes.iter().chain(journal_only(inventory));
    let mut released: Vec<_> = volumes.filter(|pv| former_pvc(pv).is_some()).collect();
    released.compact_sort_by_key(|pv| Reverse(pv.phase_since));
    released
}

/// Like [`replacement`], if a pod or a VM uses that PVC.
pub(crate) fn successor<'a>(inventory: &'a Inventory, volume: &Volume) -> Option<&'a Arc<Claim>> {
    replacement(inventory, volume).filter(|pvc| {
        let mut users = inventory.pods_of_claim(&pvc.meta.key);
        users.any(|pod| pod.node.is_some() && !pod.is_finished())
            || vm_of(inventory, &pvc.meta.key).is_some()
    })
}

/// Returns the PVC that has the name of the volume's former PVC, and has another volume although
/// nobody chose that.
pub(crate) fn replacement<'a>(inventory: &'a Inventory, volume: &Volume) -> Option<&'a Arc<Claim>> {
    let pvc = inventory.claims.get(former_pvc(volume)?)?;
    let present = inventory.volumes.find("", &pvc.volume)?;
    let is_new = pvc.phase == "Bound" && present.meta.key != volume.meta.key;
    let is_restored = pvc.meta.annotations.has(RESTORED_FROM) || pvc.meta.labels.has(RESTORE_LABEL);
    let was_chosen = is_restored || is_displaced(volume) || present.meta.annotations.has(REBOUND);

    let is_scratch = matches!(
        why_left_alone(volume, pvc, &inventory.keeping().exclusions),
        Some(LeftAlone::Temporary(_) | LeftAlone::Excluded(_))
    );
    (is_new && !was_chosen && !is_scratch).then_some(pvc)
}

/// Returns the kept volumes that could give a PVC its data back, the most recent loss first.
pub(crate) fn predecessors<'a>(inventory: &'a Inventory, pvc: &Key) -> Vec<&'a Arc<Volume>> {
    let mut all = released_volumes(inventory);
    all.retain(|pv| former_pvc(pv) == Some(pvc) && !is_displaced(pv));
    all
}

/// When a volume was first created. Its PV is younger if it was created again from the journal.
pub(super) fn first_use(volume: &Volume) -> Option<Time> {
    let noted = UseNote::of(volume).and_then(|note| note.since.parse().ok());
    noted.or(volume.meta.created.time())
}
