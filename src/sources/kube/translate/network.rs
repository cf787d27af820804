//! Translates Services, Ingresses, NetworkPolicies and EndpointSlices.

use super::{Translator, wire};
use crate::domain::{
    CollectList, EndpointSlice, Ingress, IngressRule, List, NetworkPolicy, Peer, PolicyPort,
    PolicyRule, PortRange, Service, ServicePort, Text,
};

impl Translator {
    pub(crate) fn service(&mut self, wire: wire::Service) -> Service {
        let spec = wire.spec.unwrap_or_default();
        let balancer = wire
            .status
            .unwrap_or_default()
            .load_balancer
            .unwrap_or_default();
        Service {
            meta: self.meta(wire.metadata),
            kind: self.text(if spec.kind.is_empty() {
                "ClusterIP"
            } else {
                &spec.kind
            }),
            selector: self.pairs(&spec.selector),
            ports: spec
                .ports
                .iter()
                .map(|port| ServicePort {
                    name: self.text(&port.name),
                    port: port.port,
                    target: self.text(
                        &port
                            .target_port
                            .as_ref()
                            .map(wire::IntOrString::as_text)
                            .unwrap_or_default(),
                    ),
                    node_port: port.node_port,
                    protocol: self.text(if port.protocol.is_empty() {
                        "TCP"
                    } else {
                        &port.protocol
                    }),
                })
                .collect_list(),
            cluster_ip: self.text(&spec.cluster_ip),
            balancer: balancer
                .ingress
                .iter()
                .map(|ingress| self.address(&ingress.ip, &ingress.hostname))
                .collect_list(),
            external_name: self.text(&spec.external_name),
            has_local_traffic_policy: spec.external_traffic_policy == "Local",
            requested_address: self.strings.some(&spec.load_balancer_ip),
        }
    }

    fn address(&mut self, ip: &str, host: &str) -> Text {
        self.text(if ip.is_empty() { host } else { ip })
    }

    pub(crate) fn ingress(&mut self, wire: wire::Ingress) -> Ingress {
        let spec = wire.spec.unwrap_or_default();
        let balancer = wire
            .status
            .unwrap_or_default()
            .load_balancer
            .unwrap_or_default();
        let mut rules = Vec::new();
        for rule in &spec.rules {
            let http = rule
                .ingress_rule_value
                .as_ref()
                .and_then(|value| value.http.as_ref());
            for path in http.map_or(&[] as &[_], |http| &http.paths) {
                let service = path
                    .backend
                    .as_ref()
                    .and_then(|backend| backend.service.clone())
                    .unwrap_or_default();
                rules.push(IngressRule {
                    host: self.text(&rule.host),
                    path: self.text(&path.path),
                    is_exact: path.path_type == "Exact",
                    ..self.rule_to(service)
                });
            }
        }
        if let Some(service) = spec.default_backend.and_then(|backend| backend.service) {
            rules.push(IngressRule {
                is_default_backend: true,
                ..self.rule_to(service)
            });
        }
        Ingress {
            meta: self.meta(wire.metadata),
            class: self.text(&spec.ingress_class_name),
            rules,
            tls: spec
                .tls
                .iter()
                .map(|tls| (self.texts(&tls.hosts), self.text(&tls.secret_name)))
                .collect(),
            addresses: balancer
                .ingress
                .iter()
                .map(|ingress| self.address(&ingress.ip, &ingress.hostname))
                .collect(),
        }
    }

    fn rule_to(&mut self, service: wire::IngressServiceBackend) -> IngressRule {
        let port = service.port.unwrap_or_default();
        let port = if port.name.is_empty() {
            port.number.to_string()
        } else {
            port.name
        };
        IngressRule {
            service: self.text(&service.name),
            port: self.text(&port),
            ..IngressRule::default()
        }
    }

    pub(crate) fn network_policy(&mut self, wire: wire::NetworkPolicy) -> NetworkPolicy {
        let spec = wire.spec.unwrap_or_default();
        let mut rules = Vec::new();
        for rule in &spec.ingress {
            rules.push(self.policy_rule(true, &rule.from, &rule.ports));
        }
        for rule in &spec.egress {
            rules.push(self.policy_rule(false, &rule.to, &rule.ports));
        }
        NetworkPolicy {
            meta: self.meta(wire.metadata),
            pods: self.selector(spec.pod_selector.as_ref()),
            types: self.texts(&spec.policy_types),
            rules,
        }
    }

    fn policy_rule(
        &mut self,
        inbound: bool,
        peers: &[wire::NetworkPolicyPeer],
        ports: &[wire::NetworkPolicyPort],
    ) -> PolicyRule {
        PolicyRule {
            inbound,
            peers: peers.iter().map(|peer| self.peer(peer)).collect_list(),
            ports: ports
                .iter()
                .map(|port| self.policy_port(port))
                .collect_list(),
        }
    }

    fn policy_port(&mut self, wire: &wire::NetworkPolicyPort) -> PolicyPort {
        let port = wire.port.as_ref().map(wire::IntOrString::as_text);
        let port = port.unwrap_or_default();
        let ports = match port.parse() {
            Ok(first) => PortRange::Numbers(first..=wire.end_port.unwrap_or(first)),
            Err(_) if port.is_empty() => PortRange::All,
            Err(_) => PortRange::Named(self.text(&port)),
        };
        let protocol = self.text(match wire.protocol.as_str() {
            "" => "TCP",
            other => other,
        });
        PolicyPort { protocol, ports }
    }

    fn peer(&mut self, wire: &wire::NetworkPolicyPeer) -> Peer {
        let block = wire.ip_block.as_ref();
        Peer {
            pods: self.selector(wire.pod_selector.as_ref()),
            namespaces: self.selector(wire.namespace_selector.as_ref()),
            cidr: self.text(block.map_or("", |block| &block.cidr)),
            except: self.texts(block.map_or(&[], |block| &block.except[..])),
        }
    }

    pub(crate) fn endpoint_slice(&mut self, wire: wire::EndpointSlice) -> EndpointSlice {
        let mut endpoints = List::with_capacity(wire.endpoints.len());
        for endpoint in &wire.endpoints {
            // A missing condition means ready.
            let ready = endpoint
                .conditions
                .as_ref()
                .and_then(|c| c.ready)
                .unwrap_or(true);
            let pod = endpoint
                .target_ref
                .as_ref()
                .filter(|target| target.kind == "Pod")
                .map_or("", |target| &target.name);
            for address in &endpoint.addresses {
                endpoints.push((self.text(address), ready, self.text(pod)));
            }
        }
        EndpointSlice {
            meta: self.meta(wire.metadata),
            endpoints,
            port_names: wire
                .ports
                .iter()
                .map(|port| self.text(port.name.as_deref().unwrap_or_default()))
                .collect_list(),
        }
    }
}
