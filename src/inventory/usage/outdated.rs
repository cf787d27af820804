//! Discards the measurements of a PVC that was expanded, recreated or deleted.
//!
//! A file system's size cannot be compared with its PVC's: it is smaller by its overhead, or it is
//! a whole NFS share. So a change of the PVC marks the last measured sizes as outdated.

use std::sync::Arc;

use jiff::SignedDuration;

use super::UsageLog;
use crate::{
    domain::{Claim, Growth, Key, Store, Time, VolumeUsage},
    inventory::Inventory,
};

/// The time after a measurement in which a cache or a late scrape can still repeat its size. A size
/// that lasts longer is real, as on a share without quotas.
const REPEATED_FOR: SignedDuration = SignedDuration::from_mins(8);
/// The time after which an outdated measurement is too old for any forecast.
const RETENTION: SignedDuration = SignedDuration::from_hours(24);

/// The size of a volume at one time.
#[derive(Clone, Copy, Debug)]
struct Size {
    bytes: u64,
    at: Time,
}

impl Size {
    /// Whether a later measurement may only repeat this one. The usable size varies slightly.
    fn is_repeated(self, bytes: u64, at: Time) -> bool {
        self.bytes.abs_diff(bytes) <= self.bytes / 100 && at.duration_since(self.at) < REPEATED_FOR
    }
}

/// The last sizes that each source measured before a PVC changed.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct OutdatedSizes {
    kubelet: Option<Size>,
    prometheus: Option<Size>,
}

impl UsageLog {
    /// Whether a kubelet measured a volume as it was before its PVC changed.
    pub(in crate::inventory) fn is_outdated(&self, usage: &VolumeUsage) -> bool {
        let size = self.outdated.get(&usage.claim).and_then(|old| old.kubelet);
        size.zip(usage.at)
            .is_some_and(|(size, at)| size.is_repeated(usage.capacity, at))
    }

    /// Whether a trend from Prometheus describes a volume as it was before its PVC changed.
    pub(crate) fn is_outdated_trend(&self, claim: &Key, growth: &Growth) -> bool {
        let size = self.outdated.get(claim).and_then(|old| old.prometheus);
        size.is_some_and(|size| size.is_repeated(growth.capacity, growth.until))
    }

    pub(super) fn prune_outdated(&mut self, now: Time) {
        Arc::make_mut(&mut self.outdated).retain(|_, old| {
            let mut sizes = old.kubelet.iter().chain(&old.prometheus);
            sizes.any(|size| now.duration_since(size.at) < RETENTION)
        });
    }
}

impl Inventory {
    /// Discards the usage of a PVC, unless its new version stands for the same volume at the same
    /// size.
    pub(in crate::inventory) fn claim_changed(&mut self, old: &Claim, new: Option<&Claim>) {
        let is_same = |new: &Claim| new.meta.uid == old.meta.uid && new.capacity == old.capacity;
        if old.capacity.is_zero() || new.is_some_and(is_same) {
            return;
        }
        let key = &old.meta.key;
        let usage = Arc::make_mut(&mut self.volume_usage).remove(key);
        let log = &mut self.usage_log;
        Arc::make_mut(&mut log.fills).remove(&Store::Claim(key.clone()));
        let kubelet = usage.and_then(|usage| {
            let bytes = usage.capacity;
            usage.at.map(|at| Size { bytes, at })
        });
        let history = self.monitoring.history.as_ref();
        let prometheus = history.and_then(|history| {
            let fill = history.volumes.get(key)?;
            let bytes = fill.capacity;
            let at = fill.used.last()?.at;
            Some(Size { bytes, at })
        });
        if kubelet.is_some() || prometheus.is_some() {
            let outdated = Arc::make_mut(&mut log.outdated);
            let sizes = outdated.entry(key.clone()).or_default();
            sizes.kubelet = kubelet.or(sizes.kubelet);
            sizes.prometheus = prometheus.or(sizes.prometheus);
        }
    }
}
