//! Caches shared by the diagnoses of one scan: log digests, and indexes that are built on first
//! use.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rustc_hash::FxHashMap;

use crate::{
    domain::{Custom, Key, LogBook, LogKey, Pod, Service, Text, Volume, Workload},
    insight::{
        diagnosis::{
            DiagnosisInput,
            engine::namespace_index::NamespaceIndex,
            logs::{digest::Digest, mentions::Mentions},
        },
        released::{former_pvc, released_volumes},
        status::{self, Status},
    },
    inventory::Inventory,
};

type ServicesByAddress = FxHashMap<Text, Arc<Service>>;
type VolumesByPvc = FxHashMap<Key, Vec<Arc<Volume>>>;

/// The shared caches. A digest stays valid while its log is unchanged. The indexes belong to one
/// state of the inventory, and [`Memo::next_scan`] drops them.
#[derive(Debug, Default)]
pub(crate) struct Memo {
    digests: Mutex<FxHashMap<LogKey, (u64, Arc<Digest>)>>,
    namespaces: Mutex<FxHashMap<Text, Arc<NamespaceIndex>>>,
    /// Results of searches through all objects, keyed by the search term.
    pods_named: Mutex<FxHashMap<String, Vec<Arc<Pod>>>>,
    provisioners: Mutex<FxHashMap<String, Vec<Arc<Workload>>>>,
    failing: Mutex<Option<Arc<[Arc<Custom>]>>>,
    mentions: Mutex<Option<(u64, Arc<Mentions>)>>,
    addresses: Mutex<Option<Arc<ServicesByAddress>>>,
    released: Mutex<Option<Arc<VolumesByPvc>>>,
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Memo {
    /// Returns the digest of a fetched log.
    pub(crate) fn digest(&self, case: &DiagnosisInput<'_>, key: &LogKey) -> Option<Arc<Digest>> {
        let (text, hash) = case.logs.hashed(key)?;
        if let Some((_, digest)) = locked(&self.digests)
            .get(key)
            .filter(|(cached_hash, _)| *cached_hash == hash)
        {
            return Some(digest.clone());
        }
        let digest = Arc::new(Digest::of(text, case.logs.times(key), case.runbooks));
        locked(&self.digests).insert(key.clone(), (hash, digest.clone()));
        Some(digest)
    }

    /// Returns the index of a namespace.
    pub(crate) fn namespace(&self, inventory: &Inventory, namespace: &str) -> Arc<NamespaceIndex> {
        let mut namespaces = locked(&self.namespaces);
        if let Some(index) = namespaces.get(namespace) {
            return index.clone();
        }
        let index = Arc::new(NamespaceIndex::new(inventory, namespace));
        namespaces.insert(namespace.into(), index.clone());
        index
    }

    /// Returns the Service with this cluster IP or load balancer address.
    pub(crate) fn service_at(&self, inventory: &Inventory, address: &str) -> Option<Arc<Service>> {
        let mut addresses = locked(&self.addresses);
        let index = addresses.get_or_insert_with(|| {
            let pairs = inventory.services.iter().flat_map(|service| {
                let service_addresses = service.balancer.iter().chain([&service.cluster_ip]);
                service_addresses.map(move |address| (address.clone(), service.clone()))
            });
            Arc::new(pairs.collect())
        });
        index.get(address).cloned()
    }

    /// Returns the kept volumes by their former PVC, the most recent loss first.
    pub(crate) fn released_volumes(&self, inventory: &Inventory) -> Arc<VolumesByPvc> {
        let mut released = locked(&self.released);
        let index = released.get_or_insert_with(|| {
            let mut index = VolumesByPvc::default();
            for volume in released_volumes(inventory) {
                if let Some(pvc) = former_pvc(volume) {
                    index.entry(pvc.clone()).or_default().push(volume.clone());
                }
            }
            Arc::new(index)
        });
        index.clone()
    }

    /// Returns the unfinished pods whose name contains `part`.
    pub(crate) fn pods_named(&self, inventory: &Inventory, part: &str) -> Vec<Arc<Pod>> {
        let mut searches = locked(&self.pods_named);
        let found = searches.entry(part.to_owned()).or_insert_with(|| {
            let finder = memchr::memmem::Finder::new(part);
            let named = inventory
                .pods
                .iter()
                .filter(|pod| finder.find(pod.meta.name().as_bytes()).is_some());
            named.filter(|pod| !pod.is_finished()).cloned().collect()
        });
        found.clone()
    }

    /// Returns the workloads that provision the volumes of a driver. Calls `search` on first use.
    pub(crate) fn provisioners(
        &self,
        driver: &str,
        search: impl FnOnce() -> Vec<Arc<Workload>>,
    ) -> Vec<Arc<Workload>> {
        locked(&self.provisioners)
            .entry(driver.to_owned())
            .or_insert_with(search)
            .clone()
    }

    /// Returns the custom resources whose status reports a problem.
    pub(crate) fn failing_resources(&self, case: &DiagnosisInput<'_>) -> Arc<[Arc<Custom>]> {
        let mut failing = locked(&self.failing);
        let found = failing.get_or_insert_with(|| {
            let fails = |resource: &&Arc<Custom>| {
                matches!(
                    status::of(case.inventory, resource, case.now),
                    Status::Failing(_)
                )
            };
            case.inventory
                .custom_objects()
                .filter(fails)
                .cloned()
                .collect()
        });
        found.clone()
    }

    /// Returns the names mentioned in the error lines of all fetched logs.
    pub(crate) fn mentions(&self, case: &DiagnosisInput<'_>) -> Arc<Mentions> {
        let version = case.logs.fingerprint();
        let mut mentions = locked(&self.mentions);
        if let Some((_, index)) = mentions
            .as_ref()
            .filter(|(cached_version, _)| *cached_version == version)
        {
            return index.clone();
        }
        let digests = case
            .logs
            .iter()
            .filter_map(|(key, _)| Some((key.clone(), self.digest(case, key)?)));
        let index = Arc::new(Mentions::new(digests.collect()));
        *mentions = Some((version, index.clone()));
        index
    }

    /// Drops the inventory indexes, and the digests of logs that were removed.
    pub(crate) fn next_scan(&self, logs: &LogBook) {
        locked(&self.namespaces).clear();
        *locked(&self.addresses) = None;
        *locked(&self.failing) = None;
        *locked(&self.released) = None;
        locked(&self.pods_named).clear();
        locked(&self.provisioners).clear();
        locked(&self.digests).retain(|key, _| logs.at(key).is_some());
    }
}
