//! Caches shared by the diagnoses of one scan: log digests, the graph, and searches.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rustc_hash::FxHashMap;

use crate::{
    domain::{Custom, Key, LogBook, LogKey, Pod, Recorder, Text, Volume, Workload},
    insight::{
        diagnosis::{
            DiagnosisInput,
            logs::{digest::Digest, mentions::Mentions},
        },
        graph::{Indexes, group},
        health::status::{self, Status},
        volumes::released::{former_pvc, released_volumes},
    },
    inventory::{Cached, Inventory},
};

type VolumesByPvc = FxHashMap<Key, Vec<Arc<Volume>>>;

/// The shared caches. A digest stays valid while its log is unchanged. The indexes belong to one
/// state of the inventory, and [`Memo::next_scan`] drops them.
#[derive(Debug, Default)]
pub(crate) struct Memo {
    digests: Mutex<FxHashMap<LogKey, (u64, Arc<Digest>)>>,
    mentions: Mutex<Option<(u64, Arc<Mentions>)>>,
    pub graph: Arc<Indexes>,
    pods_named: Cached<String, Vec<Arc<Pod>>>,
    /// By the name of the driver.
    pub provisioners: Cached<String, Vec<Arc<Workload>>>,
    /// Masked values, by the name of their variable and their text. Many pods have the same ones.
    pub masked: Cached<(Text, String), String>,
    failing: Cached<(), Vec<Arc<Custom>>>,
    released: Cached<(), VolumesByPvc>,
}

pub(super) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Memo {
    /// Returns the digest of a fetched log.
    pub(crate) fn digest(&self, input: &DiagnosisInput<'_>, key: &LogKey) -> Option<Arc<Digest>> {
        let (text, hash) = input.logs.hashed(key)?;
        if let Some((_, digest)) = locked(&self.digests)
            .get(key)
            .filter(|(cached_hash, _)| *cached_hash == hash)
        {
            return Some(digest.clone());
        }
        let digest = Arc::new(Digest::of(text, input.logs.times(key), input.runbooks));
        locked(&self.digests).insert(key.clone(), (hash, digest.clone()));
        Some(digest)
    }

    /// Returns the kept volumes by their former PVC, the most recent loss first.
    pub(crate) fn released_volumes(&self, inventory: &Inventory) -> Arc<VolumesByPvc> {
        self.released.get(inventory, (), || {
            let volumes = released_volumes(inventory).into_iter();
            group(volumes.filter_map(|pv| Some((former_pvc(pv)?.clone(), pv.clone()))))
        })
    }

    /// Returns the unfinished pods whose name contains `part`.
    pub(crate) fn pods_named(&self, inventory: &Inventory, part: &str) -> Arc<Vec<Arc<Pod>>> {
        self.pods_named.get(inventory, part.to_owned(), || {
            let pods = inventory.pods.iter().filter(|pod| !pod.is_finished());
            pods.filter(|pod| pod.meta.name().contains(part))
                .cloned()
                .collect()
        })
    }

    /// Returns the custom resources whose status reports a problem.
    pub(crate) fn failing_resources(&self, input: &DiagnosisInput<'_>) -> Arc<Vec<Arc<Custom>>> {
        self.failing.get(input.inventory, (), || {
            let status = |resource: &Custom| status::of(input.inventory, resource, input.now);
            let all = input.inventory.custom_objects();
            let failing = all.filter(|one| matches!(status(one), Status::Failing(_)));
            failing.cloned().collect()
        })
    }

    /// Returns the names mentioned in the error lines of all fetched logs. That does not count as
    /// reading the logs.
    pub(crate) fn mentions(&self, input: &DiagnosisInput<'_>) -> Arc<Mentions> {
        let logs = &input.logs.recorded_by(&Recorder::default());
        let input = &DiagnosisInput { logs, ..*input };
        let version = logs.fingerprint();
        let mut mentions = locked(&self.mentions);
        if let Some((_, index)) = mentions
            .as_ref()
            .filter(|(cached_version, _)| *cached_version == version)
        {
            return index.clone();
        }
        let digests = input.logs.iter().filter_map(|(key, _)| {
            Some((key.clone(), logs.version_of(key), self.digest(input, key)?))
        });
        let index = Arc::new(Mentions::new(digests.collect()));
        *mentions = Some((version, index.clone()));
        index
    }

    /// Drops the inventory indexes, and the digests of logs that were removed.
    pub(crate) fn next_scan(&self, logs: &LogBook) {
        self.graph.clear();
        self.pods_named.clear();
        self.provisioners.clear();
        self.masked.clear();
        self.failing.clear();
        self.released.clear();
        locked(&self.digests).retain(|key, _| logs.at(key).is_some());
    }
}
