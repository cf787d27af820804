//! Tells of which volume a copy was taken. A PVC that was deleted and created again has had several,
//! and the newest copy may be that of an empty one.

use super::copies::{Copies, taken};
use crate::{
    domain::{Backend, Custom, Key, Time, Volume},
    insight::volumes::{
        keeping::is_bound,
        released::{REBOUND, first_use, predecessors, replacement},
    },
    inventory::Inventory,
};

pub(crate) enum CopiedFrom<'a> {
    Volume(&'a Volume),
    /// A volume that has no PV any more.
    Deleted,
    Unknown,
}

/// The volumes that a PVC of one name has had.
pub(crate) struct VolumeHistory<'a> {
    all: Vec<&'a Volume>,

    /// The one that has the data.
    preferred: Option<&'a Volume>,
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
            present.is_some_and(|it| {
                seconds_in_use(it, now) > seconds_in_use(former, now).clamp(DAY, 7 * DAY)
            })
        };
        let former = predecessors(inventory, pvc).into_iter().map(|pv| &**pv);
        let lost = former.filter(|pv| {
            present.is_none() || replacement(inventory, pv).is_some() && !has_settled(pv)
        });
        Self {
            preferred: lost.max_by_key(|pv| seconds_in_use(pv, now)).or(present),
            all,
        }
    }

    pub(crate) fn source_of(&self, copies: &Copies<'_>, copy: &Custom) -> CopiedFrom<'a> {
        let mut all = self.all.iter().copied();
        let content = copies.content_of(copy).unwrap_or(copy);
        let found = match (content.text("spec.source.volumeHandle"), taken(copy)) {
            _ if self.all.is_empty() => return CopiedFrom::Unknown,
            (Some(source), _) => all
                .find(|pv| matches!(&pv.backend, Backend::Csi { handle, .. } if handle == source)),
            // a volume that came back is older than the one that stood in for it
            (None, Some(at)) => all
                .filter(|pv| first_use(pv) <= Some(at) && last_use(pv).is_none_or(|end| at <= end))
                .max_by_key(|pv| first_use(pv)),
            (None, None) => return CopiedFrom::Unknown,
        };
        found.map_or(CopiedFrom::Deleted, CopiedFrom::Volume)
    }

    /// Orders the copies of the preferred volume first, and those of a stand-in last.
    pub(crate) fn rank(&self, source: &CopiedFrom<'_>) -> u8 {
        let was_chosen = |pv: &Volume| pv.meta.annotations.has(REBOUND);
        match source {
            CopiedFrom::Unknown => 0,
            CopiedFrom::Volume(pv)
                if self.preferred.is_some_and(|it| it.meta.key == pv.meta.key) =>
            {
                0
            }
            CopiedFrom::Volume(pv)
                if !was_chosen(pv) && self.all.iter().any(|it| first_use(it) < first_use(pv)) =>
            {
                2
            }
            CopiedFrom::Volume(_) | CopiedFrom::Deleted => 1,
        }
    }
}

const DAY: i64 = 86_400;

fn last_use(pv: &Volume) -> Option<Time> {
    pv.phase_since.filter(|_| !is_bound(pv))
}

fn seconds_in_use(pv: &Volume, now: Time) -> i64 {
    first_use(pv).map_or(0, |from| {
        last_use(pv).unwrap_or(now).duration_since(from).as_secs()
    })
}
