//! Reverse indexes: from a node, owner, PVC or StorageClass to the objects that reference it.

use std::{collections::BTreeSet, hash::Hash, sync::Arc};

use hashbrown::HashMap;
use smallvec::SmallVec;

use crate::domain::{App, Claim, Event, HasMeta, Key, Pod, Quantity, Recorder, Text, Vmi};

/// Most values belong to a single object, so one key is stored inline.
type Keys = SmallVec<Key, 1>;

/// Maps a value to the keys of the objects that have it.
#[derive(Clone, Debug)]
pub struct Index<K> {
    entries: Arc<HashMap<K, Keys>>,
    /// On only in the indexes whose keys lie in any namespace.
    recorder: Recorder,
}

impl<K> Default for Index<K> {
    fn default() -> Self {
        Self {
            entries: Arc::default(),
            recorder: Recorder::default(),
        }
    }
}

impl<K: Hash + Eq + Clone> Index<K> {
    /// Returns the keys of the objects that have `value`, in no particular order.
    pub fn get<Q>(&self, value: &Q) -> &[Key]
    where
        Q: Hash + hashbrown::Equivalent<K> + ?Sized,
    {
        self.recorder.cluster();
        self.entries.get(value).map_or(&[], SmallVec::as_slice)
    }

    fn add(&mut self, value: K, key: &Key) {
        let keys = Arc::make_mut(&mut self.entries).entry(value).or_default();
        // An object is removed before it is indexed again, so only it can have added its key last.
        if keys.last() != Some(key) {
            keys.push(key.clone());
        }
    }

    fn drop_key(&mut self, value: &K, key: &Key) {
        let entries = Arc::make_mut(&mut self.entries);
        if let Some(keys) = entries.get_mut(value) {
            keys.retain(|existing| existing != key);
            if keys.is_empty() {
                entries.remove(value);
            }
        }
    }
}

/// All indexes of the inventory.
#[derive(Clone, Debug, Default)]
pub struct Indexes {
    /// Pods by node.
    pub pods_by_node: Index<Text>,
    /// Pods by the UID of an owner.
    pub pods_by_owner: Index<Text>,
    /// Pods by PVC, including the PVCs of generic ephemeral volumes.
    pub pods_by_claim: Index<Key>,
    /// Events by kind and key of the involved object.
    pub events_by_object: Index<(Text, Key)>,
    /// PVCs by PV.
    pub claims_by_volume: Index<Text>,
    /// PVCs by StorageClass, for those that name one.
    pub claims_by_class: Index<Text>,
    /// Applications by kind and key of a managed object.
    pub apps_by_object: Index<(Text, Key)>,
    /// VMIs by PVC.
    pub vmis_by_claim: Index<Key>,
    /// Total requests and limits of non-terminated pods, by node.
    pub asked_by_node: Arc<HashMap<Text, RequestTotals>>,
    /// Pods that are neither running and ready nor completed.
    pub unwell_pods: Arc<BTreeSet<Key>>,
}

/// Total requests and limits of a set of pods. The sums are exact, so a pod can be subtracted
/// again.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RequestTotals {
    /// Number of pods.
    pub pods: usize,
    /// Pods without a memory limit.
    pub unbounded: usize,
    /// CPU requests.
    pub cpu: Quantity,
    /// Memory requests.
    pub memory: Quantity,
    /// CPU limits; containers without one add nothing.
    pub cpu_limit: Quantity,
    /// Memory limits; containers without one add nothing.
    pub memory_limit: Quantity,
}

impl RequestTotals {
    /// Returns the totals for a single pod.
    pub fn of(pod: &Pod) -> Self {
        Self {
            pods: 1,
            unbounded: usize::from(pod.spec.limit("memory").is_none()),
            cpu: pod.spec.request("cpu"),
            memory: pod.spec.request("memory"),
            cpu_limit: pod.spec.sum_of_limits("cpu"),
            memory_limit: pod.spec.sum_of_limits("memory"),
        }
    }

    /// Adds `other` to the totals.
    pub fn add(&mut self, other: &Self) {
        self.pods += other.pods;
        self.unbounded += other.unbounded;
        self.cpu += other.cpu;
        self.memory += other.memory;
        self.cpu_limit += other.cpu_limit;
        self.memory_limit += other.memory_limit;
    }

    fn subtract(&mut self, other: &Self) {
        self.pods = self.pods.saturating_sub(other.pods);
        self.unbounded = self.unbounded.saturating_sub(other.unbounded);
        self.cpu = self.cpu.minus(other.cpu);
        self.memory = self.memory.minus(other.memory);
        self.cpu_limit = self.cpu_limit.minus(other.cpu_limit);
        self.memory_limit = self.memory_limit.minus(other.memory_limit);
    }
}

impl Indexes {
    pub(super) fn record(&mut self, recorder: &Recorder) {
        self.pods_by_node.recorder = recorder.clone();
        self.claims_by_volume.recorder = recorder.clone();
        self.claims_by_class.recorder = recorder.clone();
    }

    /// Updates the indexes for a new version of a pod. Most updates change only the status. Those
    /// do not touch the indexes, which avoids copying them while a diagnosis holds a clone.
    pub(super) fn replace_pod(&mut self, old: Option<&Pod>, new: &Pod) {
        let is_unchanged = |old: &Pod| {
            old.node == new.node && old.meta.owners == new.meta.owners && old.spec == new.spec
        };
        if !old.is_some_and(is_unchanged) {
            if let Some(old) = old {
                self.index_pod(old, false);
            }
            self.index_pod(new, true);
        }
        if !old.is_some_and(|old| is_unchanged(old) && old.is_finished() == new.is_finished()) {
            if let Some(old) = old {
                self.update_totals(old, false);
            }
            self.update_totals(new, true);
        }
        self.update_unhealthy(new, true);
    }

    /// Removes a deleted pod.
    pub(super) fn remove_pod(&mut self, pod: &Pod) {
        self.index_pod(pod, false);
        self.update_totals(pod, false);
        self.update_unhealthy(pod, false);
    }

    fn index_pod(&mut self, pod: &Pod, present: bool) {
        let key = &pod.meta.key;
        if let Some(node) = &pod.node {
            set(&mut self.pods_by_node, node.clone(), key, present);
        }
        for owner in &pod.meta.owners {
            set(&mut self.pods_by_owner, owner.uid.clone(), key, present);
        }
        for claim in pod.claims() {
            set(&mut self.pods_by_claim, claim, key, present);
        }
    }

    fn update_unhealthy(&mut self, pod: &Pod, present: bool) {
        let key = &pod.meta.key;
        let unhealthy = present && !is_healthy(pod);
        if unhealthy != self.unwell_pods.contains(key) {
            let pods = Arc::make_mut(&mut self.unwell_pods);
            if unhealthy {
                pods.insert(key.clone());
            } else {
                pods.remove(key);
            }
        }
    }

    fn update_totals(&mut self, pod: &Pod, present: bool) {
        if pod.is_finished() {
            return;
        }
        let Some(node) = pod.node.as_ref() else {
            return;
        };
        let sums = Arc::make_mut(&mut self.asked_by_node);
        let sum = sums.entry(node.clone()).or_default();
        if present {
            sum.add(&RequestTotals::of(pod));
        } else {
            sum.subtract(&RequestTotals::of(pod));
            if sum.pods == 0 {
                sums.remove(node);
            }
        }
    }

    pub(super) fn event(&mut self, event: &Event, present: bool) {
        set(
            &mut self.events_by_object,
            (event.about_kind.clone(), event.about.clone()),
            &event.meta.key,
            present,
        );
    }

    pub(super) fn claim(&mut self, claim: &Claim, present: bool) {
        let key = &claim.meta.key;
        if !claim.volume.is_empty() {
            set(
                &mut self.claims_by_volume,
                claim.volume.clone(),
                key,
                present,
            );
        }
        if let Some(class) = claim.class_name() {
            set(&mut self.claims_by_class, class.clone(), key, present);
        }
    }

    pub(super) fn app(&mut self, app: &App, present: bool) {
        for resource in &app.resources {
            let object = Key {
                namespace: resource.namespace.clone(),
                name: resource.name.clone(),
            };
            set(
                &mut self.apps_by_object,
                (resource.kind.clone(), object),
                &app.meta().key,
                present,
            );
        }
    }

    pub(super) fn vmi(&mut self, vmi: &Vmi, present: bool) {
        for disk in &vmi.spec.disks {
            if let Some(claim) = disk.source.claim() {
                let claim = Key {
                    namespace: vmi.meta.key.namespace.clone(),
                    name: claim.clone(),
                };
                set(&mut self.vmis_by_claim, claim, &vmi.meta.key, present);
            }
        }
    }
}

fn set<K: Hash + Eq + Clone>(index: &mut Index<K>, value: K, key: &Key, present: bool) {
    if present {
        index.add(value, key);
    } else {
        index.drop_key(&value, key);
    }
}

fn is_healthy(pod: &Pod) -> bool {
    match pod.status_word().as_str() {
        "Completed" | "Succeeded" => true,
        "Running" => pod.is_ready(),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use proptest::prelude::*;

    use super::*;
    use crate::{
        domain::{Container, Object, PodSpec, ResourceList},
        inventory::{Inventory, ObjectChange, Update},
    };

    fn pod(name: u8, node: u8, phase: &str, cpu: &str) -> Pod {
        let mut container = Container::default();
        let requests = vec![("cpu".into(), cpu.parse().unwrap())];
        container.requests = ResourceList::new(requests);
        let spec = PodSpec {
            containers: thin_vec::thin_vec![container.into()],
            ..PodSpec::default()
        };
        let mut pod = Pod {
            spec: Arc::new(spec),
            node: (node > 0).then(|| format!("node{node}").into()),
            phase: phase.into(),
            ..Pod::default()
        };
        pod.meta.key = Key::new("media", &format!("pod{name}"));
        pod
    }

    proptest! {
        #[test]
        fn totals_and_unhealthy_pods_match_a_full_scan(
            changes in prop::collection::vec((0_u8..6, 0_u8..3, 0_usize..4, 0_usize..3), 1..60),
        ) {
            let mut inventory = Inventory::new();
            for (name, node, phase, cpu) in changes {
                let key = Key::new("media", &format!("pod{name}"));
                let change = match ["Running", "Succeeded", "Pending"].get(phase) {
                    None => ObjectChange::Gone(crate::domain::Kind::Pod, key),
                    Some(phase) => {
                        let pod = pod(name, node, phase, ["100m", "2", "0"][cpu]);
                        ObjectChange::Put(Object::Pod(pod.into()))
                    }
                };
                inventory.apply(Update::Changes(vec![change]));
            }
            let mut sums: HashMap<Text, RequestTotals> = HashMap::new();
            for pod in inventory.pods.iter().filter(|pod| !pod.is_finished()) {
                if let Some(node) = &pod.node {
                    sums.entry(node.clone()).or_default().add(&RequestTotals::of(pod));
                }
            }
            prop_assert_eq!(&*inventory.indexes.asked_by_node, &sums);
            let unhealthy: BTreeSet<Key> = inventory
                .pods
                .iter()
                .filter(|pod| !is_healthy(pod))
                .map(|pod| pod.meta.key.clone())
                .collect();
            prop_assert_eq!(&*inventory.indexes.unwell_pods, &unhealthy);
        }
    }
}
