//! Services, ingresses, network policies.

use std::{net::IpAddr, ops::RangeInclusive};

use crate::domain::{HasMeta, Labels, List, Meta, Selector, Text, cidr::cidr_contains};

/// A Service.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Service {
    /// Object metadata.
    pub meta: Meta,
    /// `ClusterIP`, `NodePort`, `LoadBalancer` or `ExternalName`.
    pub kind: Text,
    /// Pod selector; empty means that endpoints are managed manually.
    pub selector: Labels,
    /// Ports.
    pub ports: List<ServicePort>,
    /// Cluster IP, or the string `None` for a headless Service; may be empty.
    pub cluster_ip: Text,
    /// Addresses assigned by the load balancer.
    pub balancer: List<Text>,
    /// External name; may be empty.
    pub external_name: Text,
    /// `externalTrafficPolicy: Local`.
    pub has_local_traffic_policy: bool,
    /// `loadBalancerIP`.
    pub requested_address: Option<Text>,
}

impl HasMeta for Service {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// A port of a service.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct ServicePort {
    /// Name; may be empty.
    pub name: Text,
    /// Port of the service.
    pub port: i32,
    /// Target port, as a number or a name.
    pub target: Text,
    /// Node port; 0 if there is none.
    pub node_port: i32,
    /// `TCP`, `UDP` or `SCTP`.
    pub protocol: Text,
}

/// An Ingress.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Ingress {
    /// Object metadata.
    pub meta: Meta,
    /// IngressClass; may be empty.
    pub class: Text,
    /// Rules. The default backend comes last.
    pub rules: Vec<IngressRule>,
    /// TLS blocks: hosts and Secret.
    pub tls: Vec<(Vec<Text>, Text)>,
    /// Addresses it is served at.
    pub addresses: Vec<Text>,
}

impl HasMeta for Ingress {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// One path of an Ingress, or its default backend.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IngressRule {
    /// Host; may be empty.
    pub host: Text,
    /// Path; may be empty.
    pub path: Text,
    /// The name of the Service; empty for another kind of backend.
    pub service: Text,
    /// The Service's port, as a number or a name.
    pub port: Text,
    /// `pathType: Exact`.
    pub is_exact: bool,
    /// Whether this is `defaultBackend`, which has no host and no path.
    pub is_default_backend: bool,
}

/// A NetworkPolicy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NetworkPolicy {
    /// Object metadata.
    pub meta: Meta,
    /// The pods that the policy applies to.
    pub pods: Selector,
    /// `Ingress`, `Egress`.
    pub types: Vec<Text>,
    /// The ingress rules, then the egress rules.
    pub rules: Vec<PolicyRule>,
}

impl HasMeta for NetworkPolicy {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl NetworkPolicy {
    /// Its ingress rules, or its egress rules.
    pub(crate) fn rules_for(&self, inbound: bool) -> impl Iterator<Item = &PolicyRule> {
        self.rules
            .iter()
            .filter(move |rule| rule.inbound == inbound)
    }

    /// The number of peers in all rules.
    pub(crate) fn peer_count(&self) -> usize {
        self.rules.iter().map(|rule| rule.peers.len()).sum()
    }
}

/// One entry of a NetworkPolicy's `ingress` or `egress`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolicyRule {
    /// Whether it is an ingress rule rather than an egress rule.
    pub inbound: bool,
    /// Allowed peers; empty means all.
    pub peers: List<Peer>,
    /// Allowed ports; empty means all.
    pub ports: List<PolicyPort>,
}

/// An entry in the `ports` of a NetworkPolicy's rule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PolicyPort {
    /// `TCP`, `UDP` or `SCTP`.
    pub protocol: Text,
    /// Allowed ports.
    pub ports: PortRange,
}

/// The ports that a [`PolicyPort`] allows.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PortRange {
    /// Every port.
    All,
    /// The container port of this name.
    Named(Text),
    /// A range that includes both ends.
    Numbers(RangeInclusive<i32>),
}

impl PortRange {
    /// Whether it includes the port with this number and these names.
    pub(crate) fn includes(&self, number: i32, names: &[&str]) -> bool {
        match self {
            Self::All => true,
            Self::Named(name) => names.contains(&name.as_str()),
            Self::Numbers(range) => range.contains(&number),
        }
    }
}

/// A peer of a network policy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Peer {
    /// Pods; `present` is false where the rule has no pod selector.
    pub pods: Selector,
    /// Namespaces; `present` is false where the rule has no namespace selector.
    pub namespaces: Selector,
    /// Address block; may be empty.
    pub cidr: Text,
    /// The parts of that block that are left out.
    pub except: List<Text>,
}

impl Peer {
    /// Whether its `ipBlock` has an address, and does not except it.
    pub(crate) fn covers(&self, address: IpAddr) -> bool {
        cidr_contains(&self.cidr, address) && self.exception(address).is_none()
    }

    /// Returns the entry of `except` that has an address.
    pub(crate) fn exception(&self, address: IpAddr) -> Option<&Text> {
        let mut all = self.except.iter();
        all.find(|block| cidr_contains(block, address))
    }

    /// Describes its `ipBlock`, as in `0.0.0.0/0 except 10.0.0.0/8`.
    pub(crate) fn block(&self) -> Option<String> {
        match (&*self.cidr, &self.except[..]) {
            ("", _) => None,
            (cidr, []) => Some(cidr.into()),
            (cidr, except) => Some(format!("{cidr} except {}", except.join(", "))),
        }
    }
}

/// An EndpointSlice: the endpoints behind a Service.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EndpointSlice {
    /// Object metadata. The label `kubernetes.io/service-name` names the Service.
    pub meta: Meta,
    /// Address, readiness and, where known, the pod's name.
    pub endpoints: List<(Text, bool, Text)>,
    /// The names of the Service's ports; a name may be empty. A port is left out if no pod declares
    /// its named `targetPort`.
    pub port_names: List<Text>,
}

impl HasMeta for EndpointSlice {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}
