//! The inventory: its tables and its version counters.

use std::{collections::BTreeMap, sync::Arc};

use super::{DumpSummary, Identity, Indexes, SourceId, SourceStatus, Table, changes::Changes};
use crate::domain::*;

/// All objects and state from all sources.
#[derive(Clone, Debug, Default)]
#[allow(missing_docs)] // each table is named after its kind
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
    /// Whether the last list from Argo CD contained applications. Each one arrives in a separate
    /// update.
    pub apps_named: bool,
    /// Custom objects by kind name, such as `LVMCluster`.
    pub customs: BTreeMap<Text, Table<Custom>>,
    /// Reverse indexes.
    pub indexes: Indexes,
    /// Usage of nodes by name.
    pub node_usage: Arc<BTreeMap<Text, NodeUsage>>,
    /// Usage of pods, sorted by key.
    pub pod_usage: Arc<Vec<PodUsage>>,
    /// File system usage of PVCs.
    pub volume_usage: Arc<BTreeMap<Key, VolumeUsage>>,
    /// The nodes whose kubelets have reported usage.
    pub measured_nodes: Arc<std::collections::BTreeSet<Text>>,
    /// Server-side pod table rows, shown while the pods are loading.
    pub pod_rows: Arc<Vec<PodRow>>,
    /// Proxmox VE installations by name.
    pub proxmox: Arc<BTreeMap<Text, Arc<PveState>>>,
    /// Probes.
    pub probes: Arc<Vec<ProbeState>>,
    /// The identity of the cluster and the user.
    pub identity: Arc<Identity>,
    /// State of each source.
    pub sources: Arc<BTreeMap<SourceId, SourceStatus>>,
    /// When each Application was seen to go OutOfSync.
    pub(super) drifts: Arc<BTreeMap<Key, Time>>,
    /// The applications that each Argo CD instance has listed and not sent yet. Their stream has no
    /// end marker.
    pub(super) awaited_apps: Arc<BTreeMap<Text, std::collections::BTreeSet<Key>>>,
    pub(super) freshness: Arc<BTreeMap<Kind, Freshness>>,
    /// The discovered kinds, by their name in the inventory.
    pub(super) kinds: Arc<BTreeMap<Text, Arc<KindStatus>>>,
    /// The namespaces of the kinds that may be read only in some. Stale data does not say.
    pub(super) readable_in: Arc<BTreeMap<Kind, Vec<Text>>>,
    pub(super) described: Arc<std::collections::BTreeSet<ObjectRef>>,
    /// The reasons that sources have marked as time-outs.
    pub(super) timeouts: Arc<std::collections::BTreeSet<Text>>,
    pub(super) details: super::Details,
    /// The server's answers on whether single objects exist. They outrank the tables.
    pub(super) checked: Arc<BTreeMap<ObjectRef, Lookup<()>>>,
    /// The guests whose logs show that they hang, by the UID of their VMI.
    pub(super) hangs: Arc<BTreeMap<Text, crate::domain::Hang>>,
    pub(super) keeping: Arc<super::Keeping>,
    /// Whether a typed `argocd` command goes to another Argo CD than the one that is read.
    pub(crate) is_argocd_cli_elsewhere: bool,
    /// The clones that the console has found for the Applications.
    pub(crate) checkouts: Arc<Vec<crate::domain::CheckoutState>>,
    pub(super) installations: Arc<installation::Installations>,
    pub(super) lost_volumes: Arc<Vec<super::LostVolume>>,
    pub(super) volume_past: Arc<super::VolumePast>,
    /// The latest first.
    pub(super) removed_volumes: Arc<std::collections::VecDeque<Arc<Volume>>>,
    /// The keys of Sealed Secrets, by the namespace of their controller.
    pub(super) key_lists: Arc<BTreeMap<Text, super::KeyList>>,
    pub(super) monitoring: super::Monitoring,
    pub(super) usage_log: super::usage::UsageLog,
    pub(super) version: u64,
    pub(super) changes: Changes,
    pub(super) facts: u64,
    pub(super) repeats: u64,
    pub(super) same_crashes: u64,
    pub(super) unapplied: bool,
    pub(super) lacks_clock: bool,
    /// What the messages are about, if no objects were read.
    pub(super) message_subjects: Arc<Vec<super::MessageSubject>>,
    pub(super) dump_summary: Option<Arc<DumpSummary>>,
    pub(super) recorder: Recorder,
}

impl Inventory {
    /// Creates an empty inventory.
    pub fn new() -> Self {
        Self::default()
    }

    /// Returns a counter that grows with every visible change. A result computed from one version
    /// stays valid until the version changes. Renewed contact with a source is not a change.
    pub const fn version(&self) -> u64 {
        self.version
    }

    /// Like [`Self::version`], but counts only changes to objects and their status, not changes of
    /// usage.
    pub const fn facts(&self) -> u64 {
        self.facts
    }

    /// Returns a counter that grows when only usage changes.
    pub const fn amounts(&self) -> u64 {
        self.version - self.facts - self.repeats
    }

    /// Returns a counter that grows with changes to objects and usage, but not when an event merely
    /// recurs.
    pub(crate) const fn version_without_repeats(&self) -> u64 {
        self.version - self.repeats + self.details.version()
    }

    /// Like [`Self::facts`], but counts the details, and not another crash with the same ending.
    pub(crate) const fn diagnosed_version(&self) -> u64 {
        self.facts + self.details.version() - self.same_crashes
    }

    /// Returns a counter that grows on any change that objects in `namespace` may depend on, except
    /// changes of usage.
    pub(crate) fn changes_in(&self, namespace: &str) -> u64 {
        self.changes.shared
            + self.details.changes_in(namespace)
            + self
                .changes
                .namespaces
                .get(namespace)
                .copied()
                .unwrap_or_default()
    }

    /// Returns a counter that grows with changes to the kinds that `is_counted` accepts. `None` stands
    /// for all custom objects.
    pub(crate) fn changes_of(&self, is_counted: impl Fn(Option<Kind>) -> bool) -> u64 {
        let counted = self
            .changes
            .kinds
            .iter()
            .filter(|(kind, _)| is_counted(**kind));
        counted.map(|(_, count)| count).sum()
    }

    /// Returns the part of `changes_in` that is common to all namespaces.
    pub(crate) const fn shared_changes(&self) -> u64 {
        self.changes.shared
    }

    /// Returns a counter that grows when Applications change, but not when they are merely refreshed.
    pub(crate) const fn app_changes(&self) -> u64 {
        self.changes.apps
    }

    /// Returns every namespace that has ever contained an object.
    pub(crate) fn changed_namespaces(&self) -> impl Iterator<Item = &Text> {
        self.changes.namespaces.keys()
    }

    /// Freshness of a kind.
    pub fn freshness(&self, kind: Kind) -> &Freshness {
        self.freshness.get(&kind).unwrap_or(&Freshness::Waiting)
    }

    /// The custom objects of a kind.
    pub fn custom(&self, kind: &str) -> Option<&Table<Custom>> {
        self.customs.get(kind)
    }
}
