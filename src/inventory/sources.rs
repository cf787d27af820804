//! Data sources and their connection state.

use serde::{Deserialize, Serialize};

use crate::domain::{Text, Time};

/// A source of updates.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub enum SourceId {
    /// The Kubernetes API server.
    Kube,
    /// metrics.k8s.io.
    Metrics,
    /// The kubelets' statistics.
    Kubelets,
    /// An Argo CD instance by its name in the configuration.
    Argo(Text),
    /// A Proxmox VE installation by its name in the configuration.
    Proxmox(Text),
    /// The probes of configured endpoints.
    Probes,
    /// A dump read from files.
    Dump,
}

impl SourceId {
    /// Returns the short label shown in the header.
    pub fn word(&self) -> &str {
        match self {
            Self::Kube => "k8s",
            Self::Metrics => "metrics",
            Self::Kubelets => "kubelets",
            Self::Argo(_) => "argo",
            Self::Proxmox(_) => "pve",
            Self::Probes => "probes",
            Self::Dump => "dump",
        }
    }
}

/// The overall connection state of a source.
#[derive(Clone, Debug, Default, PartialEq)]
pub enum SourceState {
    /// Connecting for the first time.
    #[default]
    Connecting,
    /// Connected. Holds the time of the last contact.
    Live(Time),
    /// Contact was lost; the cached rows are kept.
    Stale {
        /// Time of the last contact.
        since: Time,
        /// The reason: the backend's error message, if there was one.
        why: Text,
        /// Time of the next retry.
        retry: Option<Time>,
    },
    /// Never reached.
    Unreachable {
        /// The reason.
        why: Text,
        /// Time of the next retry.
        retry: Option<Time>,
    },
    /// The credentials were rejected.
    Refused {
        /// The server's error message.
        why: Text,
        /// Suggested fix.
        advice: Text,
    },
    /// Reachable, but some requests fail.
    Limited {
        /// Time of the last contact.
        at: Time,
        /// The missing data and how to get access to it.
        why: Text,
    },
}

impl SourceState {
    /// Returns the severity of the state. If one label covers several sources, the highest severity
    /// is shown.
    pub const fn weight(&self) -> u8 {
        match self {
            Self::Live(_) => 0,
            Self::Limited { .. } => 1,
            Self::Connecting => 2,
            Self::Stale { .. } => 3,
            Self::Unreachable { .. } => 4,
            Self::Refused { .. } => 5,
        }
    }
}

/// The state, version and address of a source.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct SourceStatus {
    /// State.
    pub state: SourceState,
    /// Version of the backend; may be empty.
    pub version: Text,
    /// Address without credentials; may be empty.
    pub address: Text,
    /// Time of the last response, if known. The cached rows date from then.
    pub heard: Option<Time>,
}

/// The identity of the cluster and of the current user.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// Context of the kubeconfig.
    pub context: Text,
    /// Cluster name.
    pub cluster: Text,
    /// Kubernetes version, such as `v1.33.2`.
    pub kubernetes: Text,
    /// OpenShift version; empty elsewhere.
    pub openshift: Text,
    /// User name, as the server sees it; may be empty.
    pub user: Text,
    /// Groups of the user.
    pub groups: Vec<Text>,
    /// Whether the server reports that the user has all permissions.
    pub admin: bool,
    /// Namespace of the context.
    pub namespace: Text,
    /// Server address; empty until the server has identified the user.
    pub server: Text,
}
