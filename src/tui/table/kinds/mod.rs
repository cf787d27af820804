//! Table definitions: the columns and rows of each kind.

mod argocd;
mod cluster;
mod hosts;
mod incidents;
mod misc;
mod policy;
mod probes;
mod proxmox;
mod status;
mod storage;
mod timeline;
mod vms;
mod workloads;

pub(crate) use argocd::{app_level, destination_namespace, health_label, operation_label};
pub(crate) use hosts::{pve_level, used_fraction};
pub(crate) use incidents::{concerns, incident_level, namespace_of};
pub(crate) use misc::amount;
pub(crate) use probes::sparkline as probe_past;
pub(crate) use proxmox::{guest_level, storage_fill};
pub(crate) use status::{pod_state, state_at};
pub(crate) use storage::{claim_level, claim_status};
pub(crate) use vms::{status_level, vm_level};
pub(crate) use workloads::workload_level;

use std::sync::Arc;

use super::{
    listing::{List, Listing},
    spec::{Cell, ColumnSpec, TableSpec},
};
use crate::{
    domain::{HasMeta, Kind, Labels, ObjectRef, Profile, Time},
    insight::{
        capacity::{Level, Loss, NodeCapacity},
        incidents::Incident,
        policy::Finding,
        symptoms::Symptom,
        timeline::TimedChange,
    },
    inventory::Inventory,
};

/// Identifies a full-screen table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum TableId {
    Nodes,
    Hosts,
    /// Incidents with their causes.
    Incidents,
    /// All problems as the cluster reports them, before diagnosis.
    Symptoms,
    Timeline,
    Findings,
    Pods,
    Claims,
    Volumes,
    Classes,
    Apps,
    Vms,
    Guests,
    Tasks,
    PveStorages,
    Probes,
    Deployments,
    ReplicaSets,
    StatefulSets,
    DaemonSets,
    Jobs,
    CronJobs,
    Events,
    Namespaces,
    Services,
    Ingresses,
    Budgets,
    Quotas,
    Policies,
    Custom(Kind),
}

/// The data that tables are built from.
#[derive(Clone, Copy)]
pub(crate) struct TableData<'a> {
    pub inventory: &'a Inventory,
    pub profile: &'a Profile,
    pub nodes: &'a [NodeCapacity],
    /// The effect of losing each node, in node order. Nodes that were not simulated have no entry.
    pub losses: &'a [Loss],
    pub incidents: &'a [Incident],
    pub symptoms: &'a [Symptom],
    /// The changes of the open timeline, oldest first.
    pub changes: &'a [Arc<TimedChange>],
    /// The selected namespace, if any.
    pub namespace: Option<&'a str>,
    /// The policy findings, if their table is open.
    pub findings: &'a [Arc<Finding>],
    pub now: Time,
}

/// Command-bar words for each table. The first is also its title.
const COMMAND_WORDS: &[(TableId, &[&str])] = &[
    (TableId::Nodes, &["blades", "nodes", "node", "no"]),
    (TableId::Hosts, &["hosts", "host"]),
    (TableId::Incidents, &["incidents", "incident"]),
    (TableId::Symptoms, &["symptoms", "troubles"]),
    (TableId::Timeline, &["timeline", "changes"]),
    (TableId::Findings, &["policy", "findings", "rules"]),
    (TableId::Pods, &["pods", "pod", "po"]),
    (
        TableId::Claims,
        &["claims", "pvc", "persistentvolumeclaims", "storage"],
    ),
    (TableId::Volumes, &["volumes", "pv", "persistentvolumes"]),
    (TableId::Classes, &["classes", "sc", "storageclasses"]),
    (TableId::Apps, &["applications", "apps", "app", "argo"]),
    (TableId::Vms, &["machines", "vms", "vm", "vmi"]),
    (
        TableId::Guests,
        &["guests", "lxc", "qemu", "proxmox", "pve"],
    ),
    (TableId::Tasks, &["tasks"]),
    (TableId::PveStorages, &["pvestorages", "pve-storages"]),
    (TableId::Deployments, &["deployments", "deploy"]),
    (TableId::ReplicaSets, &["replicasets", "rs"]),
    (TableId::StatefulSets, &["statefulsets", "sts"]),
    (TableId::DaemonSets, &["daemonsets", "ds"]),
    (TableId::Jobs, &["jobs", "job"]),
    (TableId::CronJobs, &["cronjobs", "cj"]),
    (TableId::Events, &["events", "event", "ev"]),
    (TableId::Namespaces, &["namespaces"]),
    (TableId::Services, &["services", "svc"]),
    (TableId::Ingresses, &["ingresses", "ing"]),
    (TableId::Budgets, &["budgets", "pdb"]),
    (TableId::Quotas, &["quotas", "quota"]),
    (
        TableId::Policies,
        &["networkpolicies", "netpol", "policies"],
    ),
    (TableId::Probes, &["probes", "probe"]),
];

impl TableId {
    /// Returns the table that a command-bar word names.
    pub(crate) fn named(word: &str) -> Option<Self> {
        let word = word.to_lowercase();
        COMMAND_WORDS
            .iter()
            .find(|(_, words)| words.contains(&word.as_str()))
            .map(|(view, _)| *view)
            .or_else(|| {
                let custom = Kind::ALL.iter().copied().find(|kind| {
                    let resource = kind.resource();
                    resource.plural == word
                        || kind.short() == word
                        || resource.kind.to_lowercase() == word
                })?;
                let mut views = COMMAND_WORDS.iter().map(|(view, _)| *view);
                Some(
                    views
                        .find(|view| view.kind() == Some(custom))
                        .unwrap_or(Self::Custom(custom)),
                )
            })
    }

    /// Returns the main command-bar word of each table.
    pub(crate) fn words() -> impl Iterator<Item = &'static str> {
        COMMAND_WORDS.iter().map(|(_, words)| words[0])
    }

    /// Returns the title of the table.
    pub(crate) fn title(self) -> String {
        match self {
            Self::Custom(kind) => kind.resource().plural.to_owned(),
            view => COMMAND_WORDS
                .iter()
                .find(|(id, _)| *id == view)
                .map_or_else(String::new, |(_, words)| words[0].to_owned()),
        }
    }

    /// Returns the kind whose freshness the table shows, or `None` for tables with several sources.
    pub(crate) const fn kind(self) -> Option<Kind> {
        Some(match self {
            Self::Nodes => Kind::Node,
            Self::Pods => Kind::Pod,
            Self::Claims => Kind::Claim,
            Self::Volumes => Kind::Volume,
            Self::Classes => Kind::StorageClass,
            Self::Apps => Kind::App,
            Self::Vms => Kind::Vm,
            Self::Deployments => Kind::Deployment,
            Self::ReplicaSets => Kind::ReplicaSet,
            Self::StatefulSets => Kind::StatefulSet,
            Self::DaemonSets => Kind::DaemonSet,
            Self::Jobs => Kind::Job,
            Self::CronJobs => Kind::CronJob,
            Self::Events => Kind::Event,
            Self::Namespaces => Kind::Namespace,
            Self::Services => Kind::Service,
            Self::Ingresses => Kind::Ingress,
            Self::Budgets => Kind::DisruptionBudget,
            Self::Quotas => Kind::Quota,
            Self::Policies => Kind::NetworkPolicy,
            Self::Custom(kind) => kind,
            Self::Hosts
            | Self::Incidents
            | Self::Symptoms
            | Self::Timeline
            | Self::Findings
            | Self::Guests
            | Self::Tasks
            | Self::PveStorages
            | Self::Probes => {
                return None;
            }
        })
    }

    /// Whether the rows belong to namespaces.
    pub(super) fn is_namespaced(self) -> bool {
        self.kind().map_or_else(
            || {
                matches!(
                    self,
                    Self::Incidents | Self::Symptoms | Self::Timeline | Self::Findings
                )
            },
            |kind| kind.resource().namespaced,
        )
    }

    /// Creates an empty row list for the table. For pods, `early` selects the server-side table
    /// that is shown while the full objects load.
    pub(crate) fn listing(self, early: bool) -> Box<dyn Listing> {
        fn of<T: Send + Sync>(spec: &'static TableSpec<T>, view: TableId) -> Box<dyn Listing> {
            Box::new(List::new(spec, view))
        }
        match self {
            Self::Nodes => of(&cluster::NODES, self),
            Self::Hosts => of(&hosts::HOSTS, self),
            Self::Incidents => of(&incidents::INCIDENTS, self),
            Self::Symptoms => of(&incidents::SYMPTOMS, self),
            Self::Timeline => of(&timeline::CHANGES, self),
            Self::Findings => of(&policy::FINDINGS, self),
            Self::Events => of(&cluster::EVENTS, self),
            Self::Namespaces => of(&cluster::NAMESPACES, self),
            Self::Services => of(&misc::SERVICES, self),
            Self::Ingresses => of(&misc::INGRESSES, self),
            Self::Quotas => of(&misc::QUOTAS, self),
            Self::Policies => of(&misc::POLICIES, self),
            Self::Pods if early => of(&workloads::EARLY_PODS, self),
            Self::Pods => of(&workloads::PODS, self),
            Self::Deployments | Self::ReplicaSets | Self::StatefulSets | Self::DaemonSets => {
                of(&workloads::WORKLOADS, self)
            }
            Self::Jobs => of(&workloads::JOBS, self),
            Self::CronJobs => of(&workloads::CRON_JOBS, self),
            Self::Budgets => of(&workloads::BUDGETS, self),
            Self::Apps => of(&argocd::APPS, self),
            Self::Claims => of(&storage::CLAIMS, self),
            Self::Volumes => of(&storage::VOLUMES, self),
            Self::Classes => of(&storage::CLASSES, self),
            Self::Vms => of(&vms::VMS, self),
            Self::Guests => of(&proxmox::GUESTS, self),
            Self::Tasks => of(&proxmox::TASKS, self),
            Self::PveStorages => of(&proxmox::STORAGES, self),
            Self::Probes => of(&probes::PROBES, self),
            Self::Custom(_) => of(&misc::OTHERS, self),
        }
    }
}

/// Returns a reference to an object of the given kind.
fn object_ref(kind: &str, object: &impl HasMeta) -> ObjectRef {
    ObjectRef::at(kind, &object.meta().key)
}

const fn namespace<T: HasMeta>() -> ColumnSpec<T> {
    ColumnSpec::<T>::new("NAMESPACE", |_, object| {
        Cell::text(&**object.meta().namespace())
    })
    .between(9, 30)
}

const fn name<T: HasMeta>() -> ColumnSpec<T> {
    ColumnSpec::name("NAME", |_, object| Cell::text(&**object.meta().name()))
}

const fn age<T: HasMeta>() -> ColumnSpec<T> {
    ColumnSpec::since("AGE", |source, object| {
        since_cell(object.meta().created.time(), source.now)
    })
}

/// The column with the controller or the first owner.
const fn owner<T: HasMeta>() -> ColumnSpec<T> {
    ColumnSpec::<T>::new("OWNER", |_, object| {
        let meta = object.meta();
        let owner = meta.controller().or_else(|| meta.owners.first());
        Cell::text(owner.map_or_else(String::new, |owner| {
            let kind = Kind::parse(&owner.kind).map_or(&*owner.kind, |kind| kind.short());
            format!("{kind}/{}", owner.name)
        }))
    })
    .middle()
    .between(16, 60)
    .rank(6)
}

const fn labels<T: HasMeta>() -> ColumnSpec<T> {
    ColumnSpec::<T>::new("LABELS", |_, object| {
        Cell::text(pairs(&object.meta().labels))
    })
    .between(24, 200)
    .rank(8)
}

/// Formats labels as `key=value key=value`.
fn pairs(labels: &Labels) -> String {
    let pairs: Vec<String> = labels
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    pairs.join(" ")
}

/// Returns an age cell that sorts by seconds.
#[allow(clippy::cast_precision_loss)] // sorting only
fn since_cell<'a>(since: Option<Time>, now: Time) -> Cell<'a> {
    let seconds = since.map_or(f64::MAX, |since| now.duration_since(since).as_secs() as f64);
    Cell::number(crate::tui::text::age(since, now), seconds)
}
