//! Reads the [`Extra`] fields of objects.

use crate::domain::{
    ConfigObject, EndpointSlice, Extra, Labels, Meta, NetworkPolicy, Peer, Pod, Service, Time,
    Volume, Workload,
};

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
