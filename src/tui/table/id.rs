//! The identity of each table: its command-bar words, title and kind.

use crate::domain::{Kind, Profile};

/// Identifies a full-screen table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum TableId {
    Nodes,
    Hosts,
    /// Incidents with their causes.
    Incidents,
    /// All problems as the cluster reports them, before diagnosis.
    Symptoms,
    Alerts,
    Timeline,
    History,
    Journal,
    Findings,
    Pods,
    Containers,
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
    /// Any kind, as the server prints it.
    Server,
    /// A kind outside [`Kind::ALL`] in a dump.
    Stored,
}

/// Command-bar words for each table. Help and completion offer the first, and stored views hold it.
const COMMAND_WORDS: &[(TableId, &[&str])] = &[
    (TableId::Nodes, &["nodes", "node", "no", "blades"]),
    (TableId::Hosts, &["hosts", "host"]),
    (TableId::Incidents, &["incidents", "incident"]),
    (TableId::Symptoms, &["symptoms"]),
    (TableId::Alerts, &["alerts", "alert"]),
    (TableId::Timeline, &["timeline", "changes"]),
    (TableId::History, &["history"]),
    (TableId::Findings, &["policy", "findings", "rules"]),
    (TableId::Pods, &["pods", "pod", "po"]),
    (TableId::Containers, &["containers", "container"]),
    (
        TableId::Claims,
        &["pvc", "persistentvolumeclaims", "storage"],
    ),
    (TableId::Volumes, &["pv", "persistentvolumes", "volumes"]),
    (TableId::Classes, &["storageclasses", "sc", "classes"]),
    (TableId::Apps, &["applications", "apps", "app", "argo"]),
    (TableId::Vms, &["vms", "vm", "vmi"]),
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
    (TableId::Budgets, &["pdb", "budgets"]),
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

    /// Returns the main command-bar word, unless the table shows any kind.
    pub(crate) fn word(self) -> Option<&'static str> {
        if let Self::Custom(kind) = self {
            return Some(kind.resource().plural);
        }
        let found = COMMAND_WORDS.iter().find(|(view, _)| *view == self);
        found.map(|(_, words)| words[0])
    }

    /// Returns the main command-bar word of each table.
    pub(crate) fn words() -> impl Iterator<Item = &'static str> {
        COMMAND_WORDS.iter().map(|(_, words)| words[0])
    }

    /// Returns the other command-bar words of all tables.
    pub(crate) fn aliases() -> impl Iterator<Item = &'static str> {
        COMMAND_WORDS
            .iter()
            .flat_map(|(_, words)| &words[1..])
            .copied()
    }

    /// Returns the title of the table, which also names its rows in messages.
    pub(super) fn title(self, profile: &Profile) -> String {
        let title = match self {
            Self::Nodes => return profile.nodes_noun(),
            Self::Hosts => "hosts",
            Self::Incidents => "incidents",
            Self::Symptoms => "symptoms",
            Self::Alerts => "alerts",
            Self::Timeline => "timeline",
            Self::History => "history",
            Self::Journal => "journal",
            Self::Findings => "policy",
            Self::Pods => "pods",
            Self::Containers => "containers",
            Self::Claims => "PVCs",
            Self::Volumes => "PVs",
            Self::Classes => "StorageClasses",
            Self::Apps => "applications",
            Self::Vms => "VMs",
            Self::Guests => "Proxmox guests",
            Self::Tasks => "tasks",
            Self::PveStorages => "Proxmox VE storages",
            Self::Probes => "probes",
            Self::Deployments => "deployments",
            Self::ReplicaSets => "ReplicaSets",
            Self::StatefulSets => "StatefulSets",
            Self::DaemonSets => "DaemonSets",
            Self::Jobs => "jobs",
            Self::CronJobs => "CronJobs",
            Self::Events => "events",
            Self::Namespaces => "namespaces",
            Self::Services => "services",
            Self::Ingresses => "ingresses",
            Self::Budgets => "PDBs",
            Self::Quotas => "quotas",
            Self::Policies => "NetworkPolicies",
            Self::Custom(kind) => kind.resource().plural,
            Self::Server | Self::Stored => "objects",
        };
        title.to_owned()
    }

    /// Returns the kind whose freshness the table shows, or `None` for tables with several sources.
    pub(crate) const fn kind(self) -> Option<Kind> {
        Some(match self {
            Self::Nodes => Kind::Node,
            Self::Pods | Self::Containers => Kind::Pod,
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
            | Self::Alerts
            | Self::Timeline
            | Self::History
            | Self::Journal
            | Self::Findings
            | Self::Guests
            | Self::Tasks
            | Self::Server
            | Self::Stored
            | Self::PveStorages
            | Self::Probes => {
                return None;
            }
        })
    }

    /// Returns the main kind that a table with several sources is computed from.
    pub(super) const fn derived_from(self) -> Option<Kind> {
        match self {
            Self::Incidents | Self::Symptoms | Self::Timeline | Self::Findings => Some(Kind::Pod),
            Self::Hosts => Some(Kind::Node),
            _ => None,
        }
    }

    /// Whether each row is the object that it opens, so that it disappears with that object.
    pub(super) fn lists_objects(self) -> bool {
        self == Self::Server || self.kind().is_some_and(|kind| kind != Kind::Event)
    }

    /// Whether the rows are Kubernetes objects, which have labels.
    pub(crate) const fn has_labels(self) -> bool {
        matches!(self, Self::Server | Self::Stored) || self.kind().is_some()
    }

    /// Whether the rows belong to namespaces.
    pub(crate) fn is_namespaced(self) -> bool {
        self.kind().map_or_else(
            || {
                matches!(
                    self,
                    Self::Incidents
                        | Self::Symptoms
                        | Self::Alerts
                        | Self::Timeline
                        | Self::Findings
                )
            },
            |kind| kind.resource().namespaced,
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn standard_word_is_offered_and_its_alias_opens_the_same_table() {
        for (word, alias) in [
            ("nodes", "blades"),
            ("pvc", "storage"),
            ("pv", "volumes"),
            ("storageclasses", "classes"),
            ("vms", "vm"),
            ("pdb", "budgets"),
        ] {
            assert!(TableId::words().any(|offered| offered == word), "{word}");
            assert_eq!(TableId::named(alias), TableId::named(word), "{alias}");
        }
    }
}
