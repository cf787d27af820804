//! Services, ingresses, network policies.

use crate::domain::{HasMeta, Labels, List, Meta, Selector, Text};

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
    /// Rules: host, path, service, port (number or name). The default backend comes last, without host
    /// and path.
    pub rules: Vec<(Text, Text, Text, Text)>,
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

/// A NetworkPolicy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NetworkPolicy {
    /// Object metadata.
    pub meta: Meta,
    /// The pods that the policy applies to.
    pub pods: Selector,
    /// `Ingress`, `Egress`.
    pub types: Vec<Text>,
    /// Peers of all rules together.
    pub peers: Vec<Peer>,
}

impl HasMeta for NetworkPolicy {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// A peer of a network policy.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Peer {
    /// Whether the peer belongs to an ingress rule rather than an egress rule.
    pub inbound: bool,
    /// Pods; `present` is false where the rule has no pod selector.
    pub pods: Selector,
    /// Namespaces; `present` is false where the rule has no namespace selector.
    pub namespaces: Selector,
    /// Address block; may be empty.
    pub cidr: Text,
}

/// An EndpointSlice: the endpoints behind a Service.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct EndpointSlice {
    /// Object metadata. The label `kubernetes.io/service-name` names the Service.
    pub meta: Meta,
    /// Address, readiness and, where known, the pod's name.
    pub endpoints: List<(Text, bool, Text)>,
}

impl HasMeta for EndpointSlice {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}
