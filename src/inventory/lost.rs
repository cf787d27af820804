//! The past of the volumes, of which the cluster keeps no trace. Most of it comes from the history of
//! incidents.

use std::{collections::BTreeMap, sync::Arc};

use serde::{Deserialize, Serialize};

use super::Inventory;
use crate::domain::{Key, Text, Time, Volume, seconds_between};

/// The number of deleted PVs whose last state is remembered.
const MAX_REMOVED: usize = 256;
/// A deletion is dated if the volume was seen at most this many seconds before it was missed.
const EXACT_SECONDS: i64 = 300;

/// A volume whose data was deleted, until the user acknowledges that.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LostVolume {
    pub pvc: Key,
    pub pv: String,
    /// When its PV was last seen.
    pub seen: Time,
    /// The first time at which it is known to have been gone.
    pub gone: Time,
    pub last_pvc: Option<LastPvc>,
}

/// The PVC that a volume had last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct LastPvc {
    /// It may be empty.
    pub uid: Text,
    /// When the two were last seen together.
    pub seen: Time,
}

/// What is known of former volumes, apart from the open losses.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct VolumePast {
    /// The PVs that have lost Retain since the journal saved them, each with its last reclaim policy.
    pub unkept: BTreeMap<String, Text>,
    /// For each PVC, the last deletion of its data that was no loss, or was acknowledged.
    pub accepted: BTreeMap<Key, Time>,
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

    pub(crate) fn volume_past(&self) -> &VolumePast {
        &self.volume_past
    }

    pub(crate) fn set_volume_past(&mut self, past: VolumePast) {
        if *self.volume_past != past {
            self.volume_past = past.into();
            self.changes.record_global();
            self.version += 1;
            self.facts += 1;
        }
    }

    /// Returns the last state of the PV with a UID, if a watch has reported its deletion.
    pub(crate) fn removed_volume(&self, uid: &str) -> Option<&Volume> {
        let mut removed = self.removed_volumes.iter().map(|pv| &**pv);
        removed.find(|pv| !uid.is_empty() && pv.meta.uid == uid)
    }

    /// Remembers a PV before a watch removes it. Its last changes may be too brief for any look.
    pub(super) fn remember_volume(&mut self, key: &Key) {
        if let Some(pv) = self.volumes.get(key).cloned() {
            let removed = Arc::make_mut(&mut self.removed_volumes);
            removed.truncate(MAX_REMOVED - 1);
            removed.push_front(pv);
        }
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
