//! The inventory and how updates change it.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::{
    Change, Identity, Indexes, SourceId, SourceStatus, Table, Update,
    changes::Changes,
    news::{News, news},
};
use crate::domain::*;

/// Everything that is known, from all sources.
#[derive(Clone, Debug, Default)]
#[allow(missing_docs)] // a table for each noun of its name
pub struct Inventory {
    pub nodes: Table<Node>,
    pub pods: Table<Pod>,
    pub claims: Table<Claim>,
    pub volumes: Table<Volume>,
    pub classes: Table<StorageClass>,
    pub csi_drivers: Table<CsiDriver>,
    pub csi_nodes: Table<CsiNode>,
    pub storage_capacities: Table<StorageCapacity>,
    pub attachments: Table<VolumeAttachment>,
    pub events: Table<Event>,
    pub namespaces: Table<Namespace>,
    pub quotas: Table<Quota>,
    pub limit_ranges: Table<LimitRange>,
    pub deployments: Table<Workload>,
    pub replica_sets: Table<Workload>,
    pub stateful_sets: Table<Workload>,
    pub daemon_sets: Table<Workload>,
    pub revisions: Table<Revision>,
    pub jobs: Table<Job>,
    pub cron_jobs: Table<CronJob>,
    pub budgets: Table<DisruptionBudget>,
    pub network_policies: Table<NetworkPolicy>,
    pub services: Table<Service>,
    pub endpoint_slices: Table<EndpointSlice>,
    pub ingresses: Table<Ingress>,
    pub config_maps: Table<ConfigObject>,
    pub secrets: Table<ConfigObject>,
    pub vms: Table<Vm>,
    pub vmis: Table<Vmi>,
    pub migrations: Table<Migration>,
    pub data_volumes: Table<DataVolume>,
    pub apps: Table<App>,
    /// Argo CD named applications in its last list; it tells of each by itself.
    pub apps_named: bool,
    /// Custom kinds by their word, as `LVMCluster`.
    pub customs: BTreeMap<Text, Table<Custom>>,
    /// Ways back.
    pub indexes: Indexes,
    /// Usage of nodes by name.
    pub node_usage: Arc<BTreeMap<Text, NodeUsage>>,
    /// Usage of pods, in order of their keys.
    pub pod_usage: Arc<Vec<PodUsage>>,
    /// Fill of claims.
    pub volume_usage: Arc<BTreeMap<Key, VolumeUsage>>,
    /// Disks of nodes by name.
    pub node_disks: Arc<BTreeMap<Text, NodeDisk>>,
    /// Rows of the pod table while the pods stream in.
    pub pod_rows: Arc<Vec<PodRow>>,
    /// Proxmox VE installations by name.
    pub proxmox: Arc<BTreeMap<Text, Arc<PveState>>>,
    /// Probes.
    pub probes: Arc<Vec<ProbeState>>,
    /// What the cluster is.
    pub identity: Arc<Identity>,
    /// State of each source.
    pub sources: Arc<BTreeMap<SourceId, SourceStatus>>,
    freshness: Arc<BTreeMap<Kind, Freshness>>,
    version: u64,
    pub(super) changes: Changes,
    facts: u64,
    repeats: u64,
}

impl Inventory {
    /// An inventory that knows nothing.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Grows with every change that can be seen: what was computed from one version holds as long
    /// as it stands still. That a source was heard of again is no change.
    #[must_use]
    pub const fn version(&self) -> u64 {
        self.version
    }

    /// The same, but of what there is and how it is doing: it stands still while only amounts in
    /// use change.
    #[must_use]
    pub const fn facts(&self) -> u64 {
        self.facts
    }

    /// Grows while only amounts in use change.
    #[must_use]
    pub const fn amounts(&self) -> u64 {
        self.version - self.facts - self.repeats
    }

    /// Grows with facts and amounts. It stands still while only the counts of recurring events grow.
    pub(crate) const fn substance(&self) -> u64 {
        self.version - self.repeats
    }

    /// Freshness of a kind.
    #[must_use]
    pub fn freshness(&self, kind: Kind) -> &Freshness {
        self.freshness.get(&kind).unwrap_or(&Freshness::Waiting)
    }

    /// The custom objects of a kind.
    #[must_use]
    pub fn custom(&self, kind: &str) -> Option<&Table<Custom>> {
        self.customs.get(kind)
    }

    /// Takes in what a source sent.
    pub fn apply(&mut self, update: Update) {
        match news(self, &update) {
            News::None => {}
            News::Repeats => {
                self.version += 1;
                self.repeats += 1;
            }
            News::Amounts => self.version += 1,
            News::Facts => {
                self.version += 1;
                self.facts += 1;
            }
        }
        match update {
            Update::Source(id, status) => {
                Arc::make_mut(&mut self.sources).insert(id, status);
            }
            Update::Identity(identity) => self.identity = Arc::new(identity),
            Update::Freshness(kind, freshness) => self.set_freshness(kind, freshness),
            Update::Changes(changes) => changes.into_iter().for_each(|change| self.change(change)),
            Update::Listed {
                kind,
                namespace,
                keys,
            } => self.keep_listed(kind, namespace.as_deref(), keys),
            Update::AppsListed { instance, keys } => self.keep_apps(&instance, keys),
            // rows that come after the pods themselves are late: nobody looks at them
            Update::PodRows(_) if self.freshness(Kind::Pod).is_complete() => {}
            Update::PodRows(rows) => self.pod_rows = Arc::new(rows),
            Update::NodeUsage(usage) => {
                self.node_usage = Arc::new(
                    usage
                        .into_iter()
                        .map(|row| (row.node.clone(), row))
                        .collect(),
                );
            }
            Update::PodUsage(usage) => self.pod_usage = Arc::new(self.usage_by_pod(usage)),
            Update::NodeFill { disk, volumes } => {
                Arc::make_mut(&mut self.node_disks).insert(disk.node.clone(), disk);
                let fill = Arc::make_mut(&mut self.volume_usage);
                fill.extend(volumes.into_iter().map(|row| (row.claim.clone(), row)));
            }
            Update::Proxmox(name, state) => {
                Arc::make_mut(&mut self.proxmox).insert(name, state);
            }
            Update::Probes(probes) => self.probes = Arc::new(probes),
        }
    }

    /// Usage under the pods' own keys, so that their names are held once.
    fn usage_by_pod(&self, mut usage: Vec<PodUsage>) -> Vec<PodUsage> {
        usage.sort_unstable_by(|a, b| a.pod.cmp(&b.pod));
        let mut keys = self.pods.keys().peekable();
        for row in &mut usage {
            while keys.next_if(|key| **key < row.pod).is_some() {}
            if let Some(key) = keys.next_if(|key| **key == row.pod) {
                row.pod.clone_from(key);
            }
        }
        usage.shrink_to_fit();
        usage
    }

    fn set_freshness(&mut self, kind: Kind, freshness: Freshness) {
        if kind == Kind::Pod && freshness.is_complete() {
            self.pod_rows = Arc::default();
        }
        if std::mem::discriminant(self.freshness(kind)) != std::mem::discriminant(&freshness) {
            self.changes.everywhere();
        }
        Arc::make_mut(&mut self.freshness).insert(kind, freshness);
    }

    fn change(&mut self, change: Change) {
        match change {
            Change::Put(object) => self.put(object),
            Change::Gone(Kind::App, key) => self.app_object_is_gone(&key),
            Change::Gone(kind, key) => self.remove(kind, &key),
            Change::GoneCustom(kind, key) => {
                if let Some(table) = self.customs.get_mut(&kind) {
                    table.remove(&key);
                    self.changes.within(&key.namespace);
                }
            }
        }
    }

    /// Puts one object in.
    pub fn put(&mut self, object: Object) {
        if !self.is_repeat(&object) {
            self.changes.of(&object);
        }
        match object {
            Object::Pod(pod) => {
                let old = self.pods.put(pod.clone());
                self.indexes.replace_pod(old.as_deref(), &pod);
            }
            Object::Event(event) => {
                if let Some(old) = self.events.put(event.clone()) {
                    self.indexes.event(&old, false);
                }
                self.indexes.event(&event, true);
            }
            Object::Claim(claim) => {
                if let Some(old) = self.claims.put(claim.clone()) {
                    self.indexes.claim(&old, false);
                }
                self.indexes.claim(&claim, true);
            }
            Object::App(app) => self.put_app(app),
            Object::Vmi(vmi) => {
                if let Some(old) = self.vmis.put(vmi.clone()) {
                    self.indexes.vmi(&old, false);
                }
                self.indexes.vmi(&vmi, true);
            }
            other => self.put_plain(other),
        }
    }

    pub(super) fn remove(&mut self, kind: Kind, key: &Key) {
        let old = self.take(kind, key);
        if let Some(old) = &old {
            self.changes.of(old);
        }
        match old {
            Some(Object::Pod(old)) => self.indexes.remove_pod(&old),
            Some(Object::Event(old)) => self.indexes.event(&old, false),
            Some(Object::Claim(old)) => self.indexes.claim(&old, false),
            Some(Object::App(old)) => self.indexes.app(&old, false),
            Some(Object::Vmi(old)) => self.indexes.vmi(&old, false),
            _ => {}
        }
    }

    fn keep_listed(&mut self, kind: Kind, namespace: Option<&str>, keys: Vec<Key>) {
        let listed: BTreeSet<Key> = keys.into_iter().collect();
        let gone: Vec<Key> = self
            .keys_of(kind)
            .into_iter()
            .filter(|key| {
                namespace.is_none_or(|namespace| namespace_there(key) == namespace)
                    && !listed.contains(key)
                    && (kind != Kind::App || self.is_unlisted_object(key, &listed))
            })
            .collect();
        for key in gone {
            self.remove(kind, &key);
        }
    }
}
