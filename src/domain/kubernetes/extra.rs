//! Fields that the public structs have no place for.
//!
//! They are kept among an object's annotations, under keys that no annotation can have, and only where
//! they differ from the default. The public methods of [`Labels`](crate::domain::Labels) do not show them.
//! Fields of a pod template are kept in the same way in its node selector, and those of an affinity term
//! or a spread constraint in its selector's labels, so that they are shared with the template.

use crate::domain::{
    ConfigObject, EndpointSlice, Labels, Meta, NetworkPolicy, Peer, Pod, Service, Time, Volume,
    Workload,
};

/// The first character of every reserved key. It sorts before all that an annotation may contain.
pub(crate) const EXTRA_MARK: char = '\0';

/// A field that is kept under a reserved key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Extra {
    /// A pod's `spec.dnsPolicy`.
    DnsPolicy,
    /// A pod's `spec.dnsConfig.nameservers`, separated by spaces.
    Nameservers,
    /// The host names of a pod's `spec.hostAliases`, separated by spaces.
    HostAliases,
    /// Present where a pod has `spec.enableServiceLinks: false`.
    NoServiceLinks,
    /// A pod spec's `resources.requests`, as `name=amount`, separated by spaces.
    PodRequests,
    /// The same for `resources.limits`.
    PodLimits,
    /// Present where a pod spec has `preemptionPolicy: Never`.
    NeverPreempts,
    /// Present where a pod spec has `resourceClaims`.
    ResourceClaims,
    /// The `nodeName` of a workload's pod template.
    TemplateNode,
    /// An affinity term's `namespaceSelector`: each requirement follows a line break, as key, operator and
    /// values, separated by spaces. An empty selector is a line break alone.
    NamespaceSelector,
    /// `matchLabelKeys` of an affinity term or a spread constraint, separated by spaces.
    MatchLabelKeys,
    /// The same for `mismatchLabelKeys`.
    MismatchLabelKeys,
    /// A spread constraint's `minDomains`.
    MinDomains,
    /// Present where a spread constraint has `nodeAffinityPolicy: Ignore`.
    IgnoresNodeAffinity,
    /// Present where a spread constraint has `nodeTaintsPolicy: Honor`.
    HonorsTaints,
    /// A VM's `spec.instancetype.kind`.
    InstancetypeKind,
    /// The ControllerRevision that holds a VM's copy of its instancetype.
    InstancetypeRevision,
    /// The vCPUs and the memory of the instancetype in a ControllerRevision, separated by a space.
    InstancetypeSize,
    /// Present where a Service has `spec.externalTrafficPolicy: Local`.
    LocalTraffic,
    /// A Service's `spec.loadBalancerIP`.
    RequestedAddress,
    /// Present where a CSI volume names a Secret for staging or publishing.
    MountSecret,
    /// Present where a StatefulSet has `persistentVolumeClaimRetentionPolicy.whenDeleted: Delete`.
    DeletesPvcs,
    /// A StatefulSet's `spec.ordinals.start`.
    FirstOrdinal,
    /// The Velero resource policy in a ConfigMap, as JSON.
    ResourcePolicy,
    /// The names of an EndpointSlice's ports, each followed by a comma: a name may be empty.
    SlicePorts,
    /// A NetworkPolicy's rules, one a line: `in` or `out`, the number of its peers, and each port as
    /// `protocol/port/endPort`, separated by spaces.
    PolicyRules,
    /// The last writer of a workload's `spec.replicas`: the Unix time (may be empty), a space, and
    /// the field manager.
    ReplicasWriter,
    /// The same for `spec.template`.
    TemplateWriter,
}

impl Extra {
    /// Its reserved key.
    pub(crate) const fn key(self) -> &'static str {
        match self {
            Self::DnsPolicy => "\0dnsPolicy",
            Self::Nameservers => "\0nameservers",
            Self::HostAliases => "\0hostAliases",
            Self::NoServiceLinks => "\0noServiceLinks",
            Self::PodRequests => "\0podRequests",
            Self::PodLimits => "\0podLimits",
            Self::NeverPreempts => "\0neverPreempts",
            Self::ResourceClaims => "\0resourceClaims",
            Self::TemplateNode => "\0templateNode",
            Self::NamespaceSelector => "\0namespaceSelector",
            Self::MatchLabelKeys => "\0matchLabelKeys",
            Self::MismatchLabelKeys => "\0mismatchLabelKeys",
            Self::MinDomains => "\0minDomains",
            Self::IgnoresNodeAffinity => "\0ignoresNodeAffinity",
            Self::HonorsTaints => "\0honorsTaints",
            Self::InstancetypeKind => "\0instancetypeKind",
            Self::InstancetypeRevision => "\0instancetypeRevision",
            Self::InstancetypeSize => "\0instancetypeSize",
            Self::LocalTraffic => "\0localTraffic",
            Self::RequestedAddress => "\0loadBalancerIP",
            Self::MountSecret => "\0mountSecret",
            Self::DeletesPvcs => "\0deletesPvcs",
            Self::FirstOrdinal => "\0firstOrdinal",
            Self::ResourcePolicy => "\0resourcePolicy",
            Self::SlicePorts => "\0slicePorts",
            Self::PolicyRules => "\0policyRules",
            Self::ReplicasWriter => "\0replicasWriter",
            Self::TemplateWriter => "\0templateWriter",
        }
    }
}

impl Labels {
    /// The value under a reserved key.
    pub(crate) fn extra(&self, field: Extra) -> Option<&str> {
        let mut extras = self.extras().iter();
        let (_, value) = extras.find(|(key, _)| **key == *field.key())?;
        Some(value)
    }
}

impl Meta {
    fn extra(&self, field: Extra) -> Option<&str> {
        self.annotations.extra(field)
    }

    fn extra_list(&self, field: Extra) -> Vec<&str> {
        let value = self.extra(field).unwrap_or_default();
        value.split_whitespace().collect()
    }
}

impl EndpointSlice {
    /// Whether it has the Service's port of this name. A named `targetPort` that no pod declares is left out.
    pub(crate) fn has_port(&self, name: &str) -> bool {
        let names = self.meta.extra(Extra::SlicePorts).unwrap_or_default();
        names
            .split_terminator(',')
            .any(|port_name| port_name == name)
    }
}

impl Pod {
    /// The `dnsPolicy` of a pod that does not set one.
    pub(crate) const DEFAULT_DNS_POLICY: &str = "ClusterFirst";

    /// `spec.dnsPolicy`.
    pub(crate) fn dns_policy(&self) -> &str {
        let policy = self.meta.extra(Extra::DnsPolicy);
        policy.unwrap_or(Self::DEFAULT_DNS_POLICY)
    }

    /// `spec.dnsConfig.nameservers`.
    pub(crate) fn nameservers(&self) -> Vec<&str> {
        self.meta.extra_list(Extra::Nameservers)
    }

    /// The host names of `spec.hostAliases`.
    pub(crate) fn host_aliases(&self) -> Vec<&str> {
        self.meta.extra_list(Extra::HostAliases)
    }

    /// `spec.enableServiceLinks`.
    pub(crate) fn has_service_links(&self) -> bool {
        self.meta.extra(Extra::NoServiceLinks).is_none()
    }
}

impl Service {
    /// Whether `spec.externalTrafficPolicy` is `Local`.
    pub(crate) fn has_local_traffic_policy(&self) -> bool {
        self.meta.extra(Extra::LocalTraffic).is_some()
    }

    /// `spec.loadBalancerIP`.
    pub(crate) fn requested_address(&self) -> Option<&str> {
        self.meta.extra(Extra::RequestedAddress)
    }
}

impl Volume {
    /// Whether it has `csi.nodeStageSecretRef` or `csi.nodePublishSecretRef`.
    pub(crate) fn has_mount_secret(&self) -> bool {
        self.meta.extra(Extra::MountSecret).is_some()
    }
}

/// The field manager that last wrote a field, as `managedFields` has it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FieldWriter<'a> {
    /// `spec.replicas` or `spec.template`.
    pub field: &'static str,
    /// Name of the field manager.
    pub manager: &'a str,
    /// Time of the write. Writes to the scale subresource have none.
    pub at: Option<Time>,
}

impl ConfigObject {
    /// The Velero resource policy that it holds, as JSON. Known only from dumps.
    pub(crate) fn resource_policy(&self) -> Option<&str> {
        self.meta.extra(Extra::ResourcePolicy)
    }
}

impl Workload {
    /// Whether deleting this StatefulSet deletes its PVCs.
    pub(crate) fn deletes_pvcs(&self) -> bool {
        self.meta.extra(Extra::DeletesPvcs).is_some()
    }

    /// The ordinals of a StatefulSet's pods at a number of replicas.
    pub(crate) fn ordinals(&self, replicas: i32) -> std::ops::Range<i32> {
        let start = self.meta.extra(Extra::FirstOrdinal);
        let start: i32 = start.and_then(|start| start.parse().ok()).unwrap_or(0);
        start..start.saturating_add(replicas)
    }

    /// Returns the last writers of `spec.replicas` and `spec.template`. Not recorded for
    /// ReplicaSets.
    pub(crate) fn writers(&self) -> impl Iterator<Item = FieldWriter<'_>> {
        let fields = [
            (Extra::ReplicasWriter, "spec.replicas"),
            (Extra::TemplateWriter, "spec.template"),
        ];
        fields.into_iter().filter_map(|(extra, field)| {
            let (second, manager) = self.meta.extra(extra)?.split_once(' ')?;
            let at = second
                .parse()
                .ok()
                .and_then(|second| Time::from_second(second).ok());
            Some(FieldWriter { field, manager, at })
        })
    }
}

/// One entry of a NetworkPolicy's `ingress` or `egress`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PolicyRule<'a> {
    /// Whether it is an ingress rule rather than an egress rule.
    pub inbound: bool,
    /// Allowed peers; empty means all.
    pub peers: &'a [Peer],
    /// Allowed ports; empty means all.
    pub ports: Vec<PolicyPort<'a>>,
}

/// A port of a NetworkPolicy's rule.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct PolicyPort<'a> {
    /// `TCP`, `UDP` or `SCTP`.
    pub protocol: &'a str,
    /// A number or a name; empty means all ports of the protocol.
    pub port: &'a str,
    /// The last port of a range.
    pub end: Option<i32>,
}

impl<'a> PolicyPort<'a> {
    fn parse(text: &'a str) -> Self {
        let mut parts = text.split('/');
        Self {
            protocol: parts.next().unwrap_or_default(),
            port: parts.next().unwrap_or_default(),
            end: parts.next().and_then(|end| end.parse().ok()),
        }
    }
}

impl NetworkPolicy {
    /// Its ingress rules, then its egress rules.
    pub(crate) fn rules(&self) -> Vec<PolicyRule<'_>> {
        let mut rest = self.peers.as_slice();
        let lines = self.meta.extra(Extra::PolicyRules).unwrap_or_default();
        let rules = lines.lines().filter_map(|line| {
            let mut fields = line.split_whitespace();
            let inbound = fields.next()? == "in";
            let peers;
            (peers, rest) = rest.split_at_checked(fields.next()?.parse().ok()?)?;
            Some(PolicyRule {
                inbound,
                peers,
                ports: fields.map(PolicyPort::parse).collect(),
            })
        });
        rules.collect()
    }
}
