//! The identity of each table: its command-bar words, title and kind.

use crate::domain::Kind;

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
}
