//! Collects the [`Extras`] of pods, volumes and network objects.

use super::{Translator, wire};
use crate::domain::{
    CollectList, DnsPolicy, EndpointSliceExtras, ExtraFields, Extras, NetworkPolicyExtras,
    PodExtras, PolicyPort, PortRange, ServiceExtras, StoredRule, VolumeExtras,
};

impl Translator {
    /// Interns the extra fields of an object.
    pub(crate) fn extras(&mut self, fields: impl ExtraFields) -> Extras {
        let extras = fields.into_extras();
        if extras.is_empty() {
            return extras;
        }
        self.extras.get_or_insert(extras).clone()
    }

    pub(super) fn pod_extras(&mut self, spec: &wire::PodSpec) -> Extras {
        let servers = spec.dns_config.iter();
        let servers = servers.flat_map(|config| &config.nameservers);
        let aliases = spec.host_aliases.iter().flat_map(|alias| &alias.hostnames);
        let fields = PodExtras {
            dns_policy: DnsPolicy::parse(&spec.dns_policy),
            nameservers: servers.map(|server| self.text(server)).collect_list(),
            host_aliases: aliases.map(|alias| self.text(alias)).collect_list(),
            no_service_links: spec.enable_service_links == Some(false),
        };
        self.extras(fields)
    }

    pub(super) fn service_extras(&mut self, spec: &wire::ServiceSpec) -> Extras {
        let fields = ServiceExtras {
            has_local_traffic_policy: spec.external_traffic_policy == "Local",
            requested_address: self.strings.some(&spec.load_balancer_ip),
        };
        self.extras(fields)
    }

    pub(super) fn slice_extras(&mut self, ports: &[wire::EndpointPort]) -> Extras {
        let names = ports.iter();
        let names = names.map(|port| self.text(port.name.as_deref().unwrap_or_default()));
        let port_names = names.collect_list();
        self.extras(EndpointSliceExtras { port_names })
    }

    pub(super) fn volume_extras(&mut self, spec: &wire::PersistentVolumeSpec) -> Extras {
        let source = spec.persistent_volume_source.as_ref();
        let has_mount_secret = source
            .and_then(|source| source.csi.as_ref())
            .is_some_and(|csi| {
                csi.node_stage_secret_ref.is_some() || csi.node_publish_secret_ref.is_some()
            });
        self.extras(VolumeExtras { has_mount_secret })
    }

    pub(super) fn policy_extras(&mut self, spec: &wire::NetworkPolicySpec) -> Extras {
        let ingress = spec.ingress.iter();
        let ingress = ingress.map(|rule| (true, rule.from.len(), &rule.ports));
        let egress = spec.egress.iter();
        let egress = egress.map(|rule| (false, rule.to.len(), &rule.ports));
        let all = ingress.chain(egress);
        let rules = all.map(|(inbound, peer_count, ports)| StoredRule {
            inbound,
            peer_count,
            ports: ports
                .iter()
                .map(|port| self.policy_port(port))
                .collect_list(),
        });
        let rules = rules.collect_list();
        self.extras(NetworkPolicyExtras { rules })
    }

    fn policy_port(&mut self, wire: &wire::NetworkPolicyPort) -> PolicyPort {
        let port = wire.port.as_ref().map(wire::IntOrString::as_text);
        let port = port.unwrap_or_default();
        let ports = match port.parse() {
            Ok(first) => PortRange::Numbers {
                first,
                last: wire.end_port.unwrap_or(first),
            },
            Err(_) if port.is_empty() => PortRange::All,
            Err(_) => PortRange::Named(self.text(&port)),
        };
        let protocol = self.text(match wire.protocol.as_str() {
            "" => "TCP",
            other => other,
        });
        PolicyPort { protocol, ports }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;
    use crate::domain::Pod;

    fn pod(spec: Value) -> Pod {
        let pod = json!({"spec": spec});
        Translator::default().pod(from_value(pod).unwrap())
    }

    #[test]
    fn pod_dns_settings_are_kept_but_hidden_from_annotations() {
        let pod = pod(json!({
            "dnsPolicy": "None",
            "dnsConfig": {"nameservers": ["10.0.0.1", "10.0.0.2"]},
            "hostAliases": [{"hostnames": ["db", "db.local"]}, {"hostnames": ["cache"]}],
            "enableServiceLinks": false,
        }));
        assert_eq!(pod.dns_policy(), DnsPolicy::None);
        assert_eq!(pod.nameservers(), ["10.0.0.1", "10.0.0.2"]);
        assert_eq!(pod.host_aliases(), ["db", "db.local", "cache"]);
        assert!(!pod.has_service_links());
        let annotations = &pod.meta.annotations;
        assert!(annotations.is_empty() && annotations.iter().next().is_none());
    }

    #[test]
    fn annotations_and_node_selectors_cannot_set_extra_fields() {
        let pairs = json!({"\0dnsPolicy": "None", "dnsPolicy": "None", "\0neverPreempts": "true"});
        let pod = json!({"metadata": {"annotations": pairs}, "spec": {"nodeSelector": pairs}});
        let pod = Translator::default().pod(from_value(pod).unwrap());
        assert_eq!(pod.dns_policy(), DnsPolicy::ClusterFirst);
        assert!(pod.spec.may_preempt());
        assert_eq!(pod.meta.annotations.iter().count(), 3);
        assert_eq!(pod.spec.node_selector.iter().count(), 3);
    }

    #[test]
    fn a_value_with_a_separator_stays_one_value() {
        let pod = pod(json!({"hostAliases": [{"hostnames": ["a b"]}]}));
        assert_eq!(pod.host_aliases(), ["a b"]);
        let spec = json!({"ingress": [{"ports": [{"port": "x\nout 0"}]}]});
        let policy = from_value(json!({"spec": spec})).unwrap();
        let policy = Translator::default().network_policy(policy);
        assert_eq!(policy.rules().len(), 1);
    }

    /// Checks the field numbers against the API's own protobuf types.
    #[test]
    fn protobuf_gives_the_same_fields() {
        use k8s_pb::api::{core::v1 as core, networking::v1 as net};
        use prost::Message;

        fn convert<T: Message + Default>(message: &impl Message) -> T {
            T::decode(&*message.encode_to_vec()).unwrap()
        }
        let mut translator = Translator::default();
        let pod = core::PodSpec {
            dns_policy: Some("None".into()),
            dns_config: Some(core::PodDnsConfig {
                nameservers: vec!["10.0.0.1".into()],
                ..Default::default()
            }),
            host_aliases: vec![core::HostAlias {
                hostnames: vec!["db".into()],
                ..Default::default()
            }],
            enable_service_links: Some(false),
            ..Default::default()
        };
        let expected = PodExtras {
            dns_policy: DnsPolicy::None,
            nameservers: vec!["10.0.0.1".into()].into(),
            host_aliases: vec!["db".into()].into(),
            no_service_links: true,
        };
        assert_eq!(
            translator.pod_extras(&convert(&pod)),
            expected.into_extras()
        );
        let service = core::ServiceSpec {
            external_traffic_policy: Some("Local".into()),
            load_balancer_ip: Some("10.0.0.9".into()),
            ..Default::default()
        };
        let expected = ServiceExtras {
            has_local_traffic_policy: true,
            requested_address: Some("10.0.0.9".into()),
        };
        assert_eq!(
            translator.service_extras(&convert(&service)),
            expected.into_extras()
        );
        let csi: wire::CSIPersistentVolumeSource = convert(&core::CSIPersistentVolumeSource {
            node_stage_secret_ref: Some(Default::default()),
            node_publish_secret_ref: Some(Default::default()),
            ..Default::default()
        });
        assert!(csi.node_stage_secret_ref.is_some() && csi.node_publish_secret_ref.is_some());
        let port = net::NetworkPolicyPort {
            protocol: Some("UDP".into()),
            end_port: Some(55),
            port: Some(k8s_pb::apimachinery::pkg::util::intstr::IntOrString {
                int_val: Some(53),
                ..Default::default()
            }),
        };
        let policy = net::NetworkPolicySpec {
            egress: vec![net::NetworkPolicyEgressRule {
                ports: vec![port],
                to: Vec::new(),
            }],
            ..Default::default()
        };
        let json = json!({"egress": [{"ports": [{"protocol": "UDP", "port": 53, "endPort": 55}]}]});
        assert_eq!(
            translator.policy_extras(&convert(&policy)),
            translator.policy_extras(&from_value(json).unwrap())
        );
    }

    #[test]
    fn default_values_are_not_stored() {
        let pod = pod(json!({"dnsPolicy": "ClusterFirst", "enableServiceLinks": true}));
        assert!(pod.meta.annotations.extras().is_empty());
        assert_eq!(pod.dns_policy(), DnsPolicy::ClusterFirst);
        assert!(pod.has_service_links());
    }

    #[test]
    fn a_service_and_a_volume_keep_their_fields() {
        let mut translator = Translator::default();
        let spec = json!({"externalTrafficPolicy": "Local", "loadBalancerIP": "10.0.0.9"});
        let service = translator.service(from_value(json!({"spec": spec})).unwrap());
        assert!(service.has_local_traffic_policy());
        assert_eq!(service.requested_address(), Some("10.0.0.9"));
        for (csi, expected) in [
            (json!({"nodeStageSecretRef": {"name": "smb"}}), true),
            (json!({"driver": "smb"}), false),
        ] {
            let volume = translator.volume(from_value(json!({"spec": {"csi": csi}})).unwrap());
            assert_eq!(volume.has_mount_secret(), expected);
        }
    }

    #[test]
    fn each_rule_of_a_policy_has_its_own_peers_and_ports() {
        let block = |cidr| json!({"ipBlock": {"cidr": cidr}});
        let ports = json!([{"port": "http"}, {"protocol": "UDP", "port": 53, "endPort": 55}]);
        let spec = json!({
            "ingress": [{}, {"from": [block("a"), block("b")]}],
            "egress": [{"to": [block("c")], "ports": ports}],
        });
        let policy = from_value(json!({"spec": spec})).unwrap();
        let policy = Translator::default().network_policy(policy);
        let rules = policy.rules();
        let shapes: Vec<_> = rules.iter().map(|r| (r.inbound, r.peers.len())).collect();
        assert_eq!(shapes, [(true, 0), (true, 2), (false, 1)]);
        assert_eq!(&*rules[2].peers[0].cidr, "c");
        let port = |protocol: &str, ports| PolicyPort {
            protocol: protocol.into(),
            ports,
        };
        let (first, last) = (53, 55);
        let expected = [
            port("TCP", PortRange::Named("http".into())),
            port("UDP", PortRange::Numbers { first, last }),
        ];
        assert_eq!(rules[2].ports, expected);
    }

    #[test]
    fn the_default_backend_is_the_last_rule_of_an_ingress() {
        let backend = json!({"service": {"name": "web", "port": {"number": 80}}});
        let ingress = from_value(json!({"spec": {"defaultBackend": backend}})).unwrap();
        let rules = Translator::default().ingress(ingress).rules;
        assert_eq!(rules, [("".into(), "".into(), "web".into(), "80".into())]);
    }
}
