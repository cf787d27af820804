//! Fields that the public structs have no place for.
//!
//! A public struct whose fields are all public cannot gain one. [`Labels`](crate::domain::Labels) is
//! opaque, so it carries these fields beside its pairs, where no key or value can reach them.
//!
//! | Fields of | Carried by |
//! |---|---|
//! | An object | Its annotations |
//! | A pod spec | Its node selector, so that they are shared with the template |
//! | An affinity term or a spread constraint | Its selector's labels |
//!
//! To add a field, add it to the struct of its kind, set it in `sources/kube/translate` and give it an
//! accessor in `extra_accessors.rs`. The default of a field is what an object without it has.

use std::sync::Arc;

use crate::domain::{
    List, MigrationAbort, Moment, Quantity, Requirement, StartFailure, Text, VmSize,
};

/// The extra fields of one object. It is one pointer, which is null if all have their default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct Extras(Option<Arc<AnyFields>>);

/// The extra fields of one kind.
pub(crate) trait ExtraFields {
    fn into_extras(self) -> Extras;

    /// Returns the fields, unless `extras` is empty or belongs to another kind.
    fn of(extras: &Extras) -> Option<&Self>;
}

impl Extras {
    pub(crate) const fn is_empty(&self) -> bool {
        self.0.is_none()
    }
}

/// Defines a struct of [`ExtraFields`] for each kind, and the enum of them all.
macro_rules! extra_fields {
    ($($(#[$doc:meta])* $kind:ident => struct $name:ident $fields:tt)*) => {
        #[derive(Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
        enum AnyFields {
            $($kind($name),)*
        }

        $(
            $(#[$doc])*
            #[derive(Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
            pub(crate) struct $name $fields

            impl ExtraFields for $name {
                fn into_extras(self) -> Extras {
                    Extras((self != Self::default()).then(|| Arc::new(AnyFields::$kind(self))))
                }

                fn of(extras: &Extras) -> Option<&Self> {
                    match extras.0.as_deref()? {
                        AnyFields::$kind(fields) => Some(fields),
                        _ => None,
                    }
                }
            }
        )*
    };
}

extra_fields! {
    Pod => struct PodExtras {
        pub dns_policy: DnsPolicy,
        /// `spec.dnsConfig.nameservers`.
        pub nameservers: List<Text>,
        /// The host names of `spec.hostAliases`.
        pub host_aliases: List<Text>,
        /// `spec.enableServiceLinks: false`.
        pub no_service_links: bool,
    }

    PodSpec => struct PodSpecExtras {
        /// The pod-level `resources.requests`.
        pub requests: List<(Text, Quantity)>,
        /// The pod-level `resources.limits`.
        pub limits: List<(Text, Quantity)>,
        /// `preemptionPolicy: Never`.
        pub never_preempts: bool,
        pub has_resource_claims: bool,
        pub supplemental_groups: List<i64>,
        /// The `nodeName` of a workload's pod template.
        pub template_node: Option<Text>,
        /// The containers with a preStop hook, each with its command, which only an exec hook has.
        pub pre_stop: List<(Text, List<Text>)>,
    }

    /// The fields of an affinity term or a spread constraint.
    Selector => struct SelectorExtras {
        pub match_label_keys: List<Text>,
        pub mismatch_label_keys: List<Text>,
        /// The requirements of a term's `namespaceSelector`. An empty list selects all namespaces.
        pub namespace_selector: Option<List<Requirement>>,
        pub min_domains: Option<i32>,
        /// `nodeAffinityPolicy: Ignore`.
        pub ignores_node_affinity: bool,
        /// `nodeTaintsPolicy: Honor`.
        pub honors_taints: bool,
    }

    Workload => struct WorkloadExtras {
        /// The last write to `spec.replicas`.
        pub replicas_write: Option<FieldWrite>,
        /// The last write to `spec.template`.
        pub template_write: Option<FieldWrite>,
        /// A StatefulSet's `persistentVolumeClaimRetentionPolicy.whenDeleted: Delete`.
        pub deletes_pvcs: bool,
        /// A StatefulSet's `spec.ordinals.start`.
        pub first_ordinal: i32,
/// A Deployment's `maxUnavailable` as a number of pods.
pub max_unavailable: i32,
    }

    Job => struct JobExtras {
        pub active_deadline_seconds: Option<i64>,
    }

    Vm => struct VmExtras {
        /// `spec.instancetype.kind`.
        pub instancetype_kind: Text,
        /// What its pod requests for the guest, where that is not the guest's memory.
        pub pod_memory: Option<Quantity>,
        /// The ControllerRevision that holds the VM's copy of its instancetype.
        pub instancetype_revision: Option<Text>,
        pub start_failure: Option<StartFailure>,
        /// Whether the template sets `domain.memory.guest`.
        pub has_guest_memory: bool,
    }

    Vmi => struct VmiExtras {
        /// Whether it has a liveness probe other than a ping of the guest agent.
        pub probe_forbids_pause: bool,
        /// What its pod requests for the guest, where that is not the guest's memory.
        pub pod_memory: Option<Quantity>,
        /// `status.evacuationNodeName`.
        pub evacuation_node: Option<Text>,
        /// `status.migrationState.migrationUid`.
        pub migration_uid: Option<Text>,
        /// Of `status.migrationState`.
        pub abort: Option<MigrationAbort>,
    }

    Migration => struct MigrationExtras {
        pub abort: Option<MigrationAbort>,
    }

    Revision => struct RevisionExtras {
        /// The size of the instancetype that the ControllerRevision holds.
        pub instancetype_size: Option<Box<VmSize>>,
    }

    Service => struct ServiceExtras {
        /// `spec.externalTrafficPolicy: Local`.
        pub has_local_traffic_policy: bool,
        /// `spec.loadBalancerIP`.
        pub requested_address: Option<Text>,
    }

    Ingress => struct IngressExtras {
        /// The positions in `rules` of the paths with `pathType: Exact`.
        pub exact_rules: List<usize>,
        /// Whether the last of `rules` is the default backend.
        pub has_default_backend: bool,
    }

    EndpointSlice => struct EndpointSliceExtras {
        /// A name may be empty.
        pub port_names: List<Text>,
    }

    NetworkPolicy => struct NetworkPolicyExtras {
        /// The ingress rules, then the egress rules.
        pub rules: List<StoredRule>,
    }

    Node => struct NodeExtras {
        /// `status.nodeInfo.bootID`.
        pub boot_id: Text,
    }

    Volume => struct VolumeExtras {
        /// Whether a CSI volume names a Secret for staging or publishing.
        pub has_mount_secret: bool,
    }

    ConfigMap => struct ConfigMapExtras {
        /// A Velero resource policy. It stays a JSON document, because a setting that is not known
        /// here must be reported.
        pub resource_policy: Option<Text>,
    }
}

/// A pod's `spec.dnsPolicy`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum DnsPolicy {
    #[default]
    ClusterFirst,
    ClusterFirstWithHostNet,
    /// The node's name servers. Despite its name, this is not the default.
    Default,
    None,
    /// A value that this version does not know.
    Unknown,
}

impl DnsPolicy {
    pub(crate) fn parse(text: &str) -> Self {
        match text {
            "" | "ClusterFirst" => Self::ClusterFirst,
            "ClusterFirstWithHostNet" => Self::ClusterFirstWithHostNet,
            "Default" => Self::Default,
            "None" => Self::None,
            _ => Self::Unknown,
        }
    }
}

/// An entry of `managedFields`.
#[derive(Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct FieldWrite {
    pub manager: Text,
    /// Writes to the scale subresource have no time.
    pub at: Moment,
}

/// A rule of a NetworkPolicy. The peers of all rules follow each other in the policy's `peers`.
#[derive(Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct StoredRule {
    pub inbound: bool,
    pub peer_count: usize,
    pub ports: List<PolicyPort>,
}

/// An entry in the `ports` of a NetworkPolicy's rule.
#[derive(Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) struct PolicyPort {
    /// `TCP`, `UDP` or `SCTP`.
    pub protocol: Text,
    pub ports: PortRange,
}

/// The ports that a [`PolicyPort`] allows.
#[derive(Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub(crate) enum PortRange {
    All,
    Named(Text),
    /// Includes both ends.
    Numbers {
        first: i32,
        last: i32,
    },
}

impl PortRange {
    /// Whether it includes the port with this number and these names.
    pub(crate) fn includes(&self, number: i32, names: &[&str]) -> bool {
        match self {
            Self::All => true,
            Self::Named(name) => names.contains(&name.as_str()),
            Self::Numbers { first, last } => (*first..=*last).contains(&number),
        }
    }
}
