//! The volumes whose data was deleted, until the user acknowledges that. They come from the history of
//! incidents, because the cluster keeps no trace of them.

use super::Inventory;
use crate::domain::{Key, Time, seconds_between};

/// A deletion is dated if the volume was seen at most this many seconds before it was missed.
const EXACT_SECONDS: i64 = 300;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LostVolume {
    pub pvc: Key,
    pub pv: String,
    /// When its PV was last seen.
    pub seen: Time,
    /// The first time at which it is known to have been gone.
    pub gone: Time,
}

impl LostVolume {
    /// Says when it was deleted, as exactly as that is known.
    pub(crate) fn when(&self) -> String {
        let is_exact = seconds_between(self.seen, self.gone) <= EXACT_SECONDS;
        let word = if is_exact { "at" } else { "by" };
        format!("{word} {}", self.gone.strftime("%F %R UTC"))
    }
}

impl Inventory {
    pub(crate) fn lost_volumes(&self) -> &[LostVolume] {
        &self.lost_volumes
    }

    /// Returns the first loss of a PVC. That volume had the oldest data.
    pub(crate) fn lost_volume(&self, pvc: &Key) -> Option<&LostVolume> {
        let own = self.lost_volumes.iter().filter(|lost| lost.pvc == *pvc);
        own.min_by_key(|lost| lost.gone)
    }

    pub(crate) fn set_lost_volumes(&mut self, lost: Vec<LostVolume>) {
        if *self.lost_volumes != lost {
            self.lost_volumes = lost.into();
            self.changes.record_global();
            self.version += 1;
            self.facts += 1;
        }
    }
}
