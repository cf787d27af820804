//! Profiles: user-supplied facts about an environment, such as link speeds, storage backends,
//! thresholds and sizes.
//!
//! Everything specific to one environment belongs in a profile rather than in the code. The neutral
//! profile is the default.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::CommandRule;

/// Facts about an environment that no API reports.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct Profile {
    /// Name, as shown in the header and given to `--profile`.
    pub name: String,
    /// Node facts by node name. The label of the entry `*` is the word for any node, such as `blade`.
    #[serde(alias = "nodes")]
    pub blades: BTreeMap<String, NodeProfile>,
    /// Capabilities of StorageClasses, by name.
    pub storage: BTreeMap<String, StorageFacts>,
    /// Warning and critical thresholds.
    pub thresholds: Thresholds,
    /// Address blocks by network name.
    pub networks: BTreeMap<String, String>,
    /// The static media library, if there is one.
    pub media: Media,
    /// Location of the manifests in Git.
    pub git: GitFacts,
    /// Sizes of workloads by name (`small`, `medium`, `large`).
    pub sizes: BTreeMap<String, Size>,
    /// Sizes of virtual machines by name (`light`, `standard`, `heavy`).
    pub vm_sizes: BTreeMap<String, Size>,
    /// Ingress settings for web applications.
    pub ingress: IngressFacts,
    /// Backups older than this many days do not count.
    pub backup_max_age_days: u32,
    /// Namespace of Velero. It has no effect, and is accepted so that existing profiles load.
    pub backup_namespace: String,
    /// Name of the approved registry that comes with the profile; may be empty.
    pub approved: String,
    /// Endpoints that the environment depends on. They have no effect: only a `[[probe]]` of the
    /// configuration is probed.
    pub endpoints: Vec<Endpoint>,
    /// Thresholds and switches of the `policy` rules.
    pub policy: PolicyFacts,
    /// Rules for typed commands.
    #[serde(rename = "command-rule")]
    pub command_rules: Vec<CommandRule>,
}

impl Profile {
    /// Returns the word for a node in titles and headings.
    pub(crate) fn node_noun(&self) -> &str {
        let label = self.blades.get("*").map(|all| all.label.trim());
        label.filter(|label| !label.is_empty()).unwrap_or("node")
    }

    /// Returns the plural of [`Self::node_noun`].
    pub(crate) fn nodes_noun(&self) -> String {
        format!("{}s", self.node_noun())
    }
}

/// Facts about a node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct NodeProfile {
    /// Short name for narrow columns.
    pub label: String,
    /// Speed of the workload link in Gbit/s; 0 if unknown.
    pub link_gbit: u32,
    /// Location or description; may be empty.
    pub note: String,
}

/// Capabilities of a StorageClass.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct StorageFacts {
    /// Whether several nodes can use a volume at once, so that VMs on it can be live-migrated.
    pub shared: bool,
    /// Whether volumes are on the local disks of one node.
    pub local: bool,
    /// Whether snapshots are supported.
    pub snapshots: bool,
    /// Address of the backend; may be empty.
    pub server: String,
    /// Size of the backend as a quantity; empty if the cluster reports it.
    pub capacity: String,
}

/// Warning and critical thresholds, as fractions between 0 and 1.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct Thresholds {
    /// Warning threshold for the requests of the whole cluster.
    pub cluster_warning: f64,
    /// Critical threshold for the requests of the whole cluster.
    pub cluster_critical: f64,
    /// Warning threshold for the requests of one node.
    #[serde(alias = "node-warning")]
    pub blade_warning: f64,
    /// Critical threshold for the requests of one node.
    #[serde(alias = "node-critical")]
    pub blade_critical: f64,
    /// Warning threshold for the usage of a PVC or storage.
    pub storage_warning: f64,
    /// Critical threshold for the usage of a PVC or storage.
    pub storage_critical: f64,
    /// Fraction of the cluster at which a planned workload counts as large.
    pub large_share: f64,
}

impl Default for Thresholds {
    fn default() -> Self {
        Self {
            cluster_warning: 0.85,
            cluster_critical: 0.90,
            blade_warning: 0.80,
            blade_critical: 0.85,
            storage_warning: 0.80,
            storage_critical: 0.90,
            large_share: 0.25,
        }
    }
}

/// A static library that must never be lost.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct Media {
    /// NFS server; empty means there is no such library.
    pub server: String,
    /// NFS path.
    pub path: String,
    /// Applications that belong to the media stack.
    pub apps: Vec<String>,
    /// Containers that are mount sidecars.
    pub sidecars: Vec<String>,
    /// Directory in the pods where the sidecars mount; may be empty.
    pub mount: String,
}

/// Thresholds and switches of the `policy` rules.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct PolicyFacts {
    /// IDs of disabled rules.
    pub off: Vec<String>,
    /// Annotations that justify the size of a large workload.
    pub explained_by: Vec<String>,
    /// PVCs that must be backed up, as `namespace/name`; `*` matches any text.
    pub critical_claims: Vec<String>,
    /// Platform namespaces in addition to `openshift-*` and `kube-*`.
    pub system_namespaces: Vec<String>,
    /// A pod with more cores than this needs a justification.
    pub large_cpu: f64,
    /// A pod with more GiB of memory than this needs a justification.
    pub large_memory_gib: f64,
    /// Maximum ratio of a memory limit to its request.
    pub limit_ratio: u32,
    /// Minutes that a VM may run before its guest agent must respond.
    pub agent_minutes: u32,
    /// Hours that an application may be out of sync.
    pub out_of_sync_hours: u32,
    /// Days that a PVC may be unused.
    pub unused_days: u32,
    /// A certificate that expires within this many days is a finding.
    pub certificate_days: u32,
    /// A certificate that expires within this many days is critical.
    pub certificate_critical_days: u32,
    /// Fraction of a node, or of the cluster, that may be requested.
    pub requested: f64,
}

impl Default for PolicyFacts {
    fn default() -> Self {
        Self {
            off: Vec::new(),
            explained_by: vec!["redbutton/why".into()],
            critical_claims: Vec::new(),
            system_namespaces: Vec::new(),
            large_cpu: 4.0,
            large_memory_gib: 8.0,
            limit_ratio: 4,
            agent_minutes: 5,
            out_of_sync_hours: 24,
            unused_days: 7,
            certificate_days: 21,
            certificate_critical_days: 3,
            requested: 0.85,
        }
    }
}

/// Location of the manifests in Git.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct GitFacts {
    /// Repository; may be empty.
    pub repository: String,
    /// Local checkout, in which fixes are made; may be empty.
    pub checkout: String,
    /// One sentence on how to destroy a Proxmox VE guest; may be empty. The console leaves that to
    /// the tool that creates the guests.
    pub guest_removal: String,
}

/// Ingress settings for web applications.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct IngressFacts {
    /// Parent domain of the applications' host names; may be empty.
    pub domain: String,
    /// Annotations that every Ingress needs, such as those of cert-manager.
    pub annotations: BTreeMap<String, String>,
}

/// A named workload or VM size.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct Size {
    /// CPU request, as a quantity.
    pub cpu: String,
    /// Memory request, as a quantity.
    pub memory: String,
    /// CPU limit, as a quantity; empty if there is none.
    pub cpu_limit: String,
    /// Memory limit, as a quantity; empty if there is none.
    pub memory_limit: String,
}

/// An endpoint that the environment depends on.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default, rename_all = "kebab-case")]
pub struct Endpoint {
    /// Name.
    pub name: String,
    /// Host name or address.
    pub host: String,
    /// TCP port.
    pub port: u16,
}
