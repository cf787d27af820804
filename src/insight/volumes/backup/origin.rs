//! Tells of which volume a copy was taken. A PVC that was deleted and created again has had several,
//! and the newest copy may be that of an empty one.

use super::{
    copies::{Copies, taken},
    restores::RESTORE_LABEL,
};
use crate::{
    domain::{Backend, Custom, Key, Time, Volume},
    insight::volumes::{
        keeping::is_bound,
        released::{REBOUND, RESTORED_FROM, first_use, is_journal_only, predecessors, replacement},
    },
    inventory::{Inventory, LostVolume},
};

pub(crate) enum CopiedFrom<'a> {
    Volume(&'a Volume),
    /// A volume that has no PV any more.
    Deleted,
    Unknown,
}

/// The volumes that a PVC of one name has had.
pub(crate) struct VolumeHistory<'a> {
    pvc: Key,
    all: Vec<&'a Volume>,
    preferred: Preferred<'a>,
}

/// The copies that have the data.
enum Preferred<'a> {
    /// Those from before a loss that the user has yet to acknowledge.
    BeforeLoss(&'a LostVolume),
    /// Those of a deleted volume, whose place a new one has just taken.
    OfDeleted,
    Of(&'a Volume),
    Any,
}

/// Returns the copies of a PVC from before it lost its volume, the newest first. `None` unless that loss is
/// open, or the volumes and the copies suggest one.
pub(crate) fn copies_before_loss<'a>(
    inventory: &'a Inventory,
    pvc: &Key,
    now: Time,
) -> Option<Vec<&'a Custom>> {
    let history = VolumeHistory::of(inventory, pvc, now);
    if matches!(history.preferred, Preferred::Of(_) | Preferred::Any) {
        return None;
    }
    let copies = Copies::of(inventory);
    let mut all = copies.of_pvc(pvc);
    all.retain(|copy| history.rank(&history.source_of(&copies, copy)) == 0);
    Some(all)
}

impl<'a> VolumeHistory<'a> {
    pub(crate) fn of(inventory: &'a Inventory, pvc: &Key, now: Time) -> Self {
        let volumes = inventory.volumes.iter().map(|pv| &**pv);
        let all: Vec<&Volume> = volumes
            .filter(|pv| pv.claim.as_ref().is_some_and(|(key, _)| key == pvc))
            .collect();
        let present = all.iter().copied().find(|pv| is_bound(pv));
        // Unless somebody chose the present volume, it counts only once it has been in use for a while.
        let has_settled = |former: &Volume| {
            present.is_some_and(|present| {
                seconds_in_use(present, now) > seconds_in_use(former, now).clamp(DAY, 7 * DAY)
            })
        };
        let former = predecessors(inventory, pvc).into_iter().map(|pv| &**pv);
        let lost = former.filter(|pv| {
            present.is_none() || replacement(inventory, pv).is_some() && !has_settled(pv)
        });
        let kept = lost.max_by_key(|pv| seconds_in_use(pv, now));
        let preferred = match inventory.lost_volume(pvc) {
            Some(loss) => Preferred::BeforeLoss(loss),
            None => kept.or(present).map_or(Preferred::Any, Preferred::Of),
        };
        let mut history = Self {
            pvc: pvc.clone(),
            all,
            preferred,
        };
        if let Preferred::Of(pv) = history.preferred
            && (is_journal_only(inventory, pv) || history.is_stand_in(inventory, pv, now))
        {
            history.preferred = Preferred::OfDeleted;
        }
        history
    }

    /// Whether a volume is new, nobody chose it, and a copy shows that the PVC had another before.
    fn is_stand_in(&self, inventory: &Inventory, pv: &Volume, now: Time) -> bool {
        let is_restored = inventory.claims.get(&self.pvc).is_some_and(|pvc| {
            pvc.meta.annotations.has(RESTORED_FROM) || pvc.meta.labels.has(RESTORE_LABEL)
        });
        if !is_bound(pv) || is_restored || was_chosen(pv) || seconds_in_use(pv, now) > 7 * DAY {
            return false;
        }
        let accepted = inventory.volume_past().accepted.get(&self.pvc).copied();
        let copies = Copies::of(inventory);
        copies.of_pvc(&self.pvc).into_iter().any(|copy| {
            taken(copy) > accepted && matches!(self.source_of(&copies, copy), CopiedFrom::Deleted)
        })
    }

    pub(crate) fn source_of(&self, copies: &Copies<'_>, copy: &Custom) -> CopiedFrom<'a> {
        let uid = copies.pvc_uid_in(copy, &self.pvc);
        match (self.existing_source(copies, copy, uid), &self.preferred) {
            (source @ CopiedFrom::Volume(_), _) => source,
            (_, Preferred::BeforeLoss(loss)) if is_before(loss, taken(copy), uid) => {
                CopiedFrom::Deleted
            }
            (_, Preferred::BeforeLoss(_)) => CopiedFrom::Unknown,
            (source, _) => source,
        }
    }

    /// Looks among the volumes that exist. `uid` is that of the PVC that was copied.
    fn existing_source(
        &self,
        copies: &Copies<'_>,
        copy: &Custom,
        uid: Option<&str>,
    ) -> CopiedFrom<'a> {
        let mut all = self.all.iter().copied();
        let content = copies.content_of(copy).unwrap_or(copy);
        // A volume that was provisioned for its PVC has had no other.
        let is_of_other_pvc = |pv: &Volume| {
            let own = pv.claim.as_ref().map(|(_, uid)| &**uid);
            uid.is_some() && uid != own && pv.meta.name().strip_prefix("pvc-") == own
        };
        let found = match (content.text("spec.source.volumeHandle"), taken(copy)) {
            _ if self.all.is_empty() => return CopiedFrom::Unknown,
            (Some(source), _) => all
                .find(|pv| matches!(&pv.backend, Backend::Csi { handle, .. } if handle == source)),
            // a volume that came back is older than the one that stood in for it
            (None, Some(at)) => all
                .filter(|pv| {
                    let has_pvc = pv
                        .claim
                        .as_ref()
                        .is_some_and(|(_, own)| uid == Some(&**own));
                    let was_in_use =
                        first_use(pv) <= Some(at) && last_use(pv).is_none_or(|end| at <= end);
                    has_pvc || was_in_use && !is_of_other_pvc(pv)
                })
                .max_by_key(|pv| first_use(pv)),
            (None, None) => return CopiedFrom::Unknown,
        };
        found.map_or(CopiedFrom::Deleted, CopiedFrom::Volume)
    }

    /// Orders the copies that have the data first, and those of a stand-in last.
    pub(crate) fn rank(&self, source: &CopiedFrom<'_>) -> u8 {
        match (&self.preferred, source) {
            (Preferred::BeforeLoss(_) | Preferred::OfDeleted, CopiedFrom::Deleted) => 0,
            (Preferred::BeforeLoss(loss), CopiedFrom::Volume(pv))
                if last_use(pv).is_some_and(|end| end <= last_with_pvc(loss)) =>
            {
                0
            }
            (Preferred::BeforeLoss(_), _) => 2,
            (_, CopiedFrom::Unknown) => 0,
            (Preferred::Of(own), CopiedFrom::Volume(pv)) if own.meta.key == pv.meta.key => 0,
            (_, CopiedFrom::Volume(pv))
                if !was_chosen(pv)
                    && self
                        .all
                        .iter()
                        .any(|other| first_use(other) < first_use(pv)) =>
            {
                2
            }
            (_, CopiedFrom::Volume(_) | CopiedFrom::Deleted) => 1,
        }
    }
}

fn was_chosen(pv: &Volume) -> bool {
    pv.meta.annotations.has(REBOUND)
}

/// Returns the last time at which the name of a PVC is known to have belonged to its lost volume.
fn last_with_pvc(loss: &LostVolume) -> Time {
    loss.last_pvc.as_ref().map_or(loss.seen, |pvc| pvc.seen)
}

/// Whether a copy of a volume that is gone is from before a loss. The loss may have been found long after
/// it happened, so the UID of the copied PVC says more than the time.
fn is_before(loss: &LostVolume, taken: Option<Time>, uid: Option<&str>) -> bool {
    let lost = loss.last_pvc.as_ref().map(|pvc| &*pvc.uid);
    match uid.zip(lost.filter(|lost| !lost.is_empty())) {
        Some((copied, lost)) => copied == lost || taken <= Some(last_with_pvc(loss)),
        None => taken <= Some(loss.gone),
    }
}

const DAY: i64 = 86_400;

fn last_use(pv: &Volume) -> Option<Time> {
    if is_bound(pv) { None } else { pv.phase_since }
}

fn seconds_in_use(pv: &Volume, now: Time) -> i64 {
    first_use(pv).map_or(0, |from| {
        last_use(pv).unwrap_or(now).duration_since(from).as_secs()
    })
}
