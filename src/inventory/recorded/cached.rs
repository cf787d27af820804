//! Results that remember what they were computed from.

use std::{
    hash::Hash,
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
};

use rustc_hash::FxHashMap;

use crate::{domain::ReadSet, inventory::Inventory};

type Entry<V> = Arc<OnceLock<(Arc<V>, ReadSet)>>;

/// Results that are computed once for one state of the inventory. Whoever uses one has thereby read
/// all that it was computed from.
#[derive(Debug)]
pub(crate) struct Cached<K, V> {
    /// By key, and by whether the reads were recorded.
    entries: Mutex<FxHashMap<(K, bool), Entry<V>>>,
}

impl<K, V> Default for Cached<K, V> {
    fn default() -> Self {
        Self {
            entries: Mutex::default(),
        }
    }
}

impl<K: Hash + Eq, V> Cached<K, V> {
    /// Returns the result for a key. `compute` may ask for any other key.
    pub(crate) fn get(&self, inventory: &Inventory, key: K, compute: impl FnOnce() -> V) -> Arc<V> {
        let recorder = &inventory.recorder;
        let key = (key, recorder.is_on());
        let entry = self.entries().entry(key).or_default().clone();
        let (value, reads) = entry.get_or_init(|| recorder.capture(|| Arc::new(compute())));
        recorder.replay(reads);
        value.clone()
    }

    pub(crate) fn clear(&self) {
        self.entries().clear();
    }

    /// Drops all results if there are more than `limit`.
    pub(crate) fn clear_above(&self, limit: usize) {
        let mut entries = self.entries();
        if entries.len() > limit {
            entries.clear();
        }
    }

    fn entries(&self) -> MutexGuard<'_, FxHashMap<(K, bool), Entry<V>>> {
        self.entries.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
