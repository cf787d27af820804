//! Collects the fields that are kept under reserved keys: see [`Extra`].

use super::{Translator, wire};
use crate::domain::{Extra, Pod, Text};

/// Reserved keys with their values.
pub(crate) type Extras = Vec<(Text, Text)>;

impl Translator {
    /// Keeps the fields that have a value.
    pub(crate) fn extras<const N: usize>(&mut self, fields: [(Extra, &str); N]) -> Extras {
        let present = fields.into_iter().filter(|(_, value)| !value.is_empty());
        present
            .map(|(field, value)| (self.text(field.key()), self.text(value)))
            .collect()
    }

    pub(super) fn pod_extras(&mut self, spec: &wire::PodSpec) -> Extras {
        let policy = match spec.dns_policy.as_str() {
            Pod::DEFAULT_DNS_POLICY => "",
            other => other,
        };
        let servers = spec.dns_config.as_ref();
        let servers = servers.map(|config| config.nameservers.join(" "));
        let aliases = spec.host_aliases.iter().flat_map(|alias| &alias.hostnames);
        let aliases: Vec<&str> = aliases.map(String::as_str).collect();
        let no_links = spec.enable_service_links == Some(false);
        self.extras([
            (Extra::DnsPolicy, policy),
            (Extra::Nameservers, &servers.unwrap_or_default()),
            (Extra::HostAliases, &aliases.join(" ")),
            (Extra::NoServiceLinks, flag(no_links)),
        ])
    }

    pub(super) fn stateful_set_extras(&mut self, spec: &wire::StatefulSetSpec) -> Extras {
        let retention = spec.claim_retention.as_ref();
        let deletes_pvcs = retention.is_some_and(|policy| policy.when_deleted == "Delete");
        let start = spec
            .ordinals
            .as_ref()
            .map(|ordinals| ordinals.start.to_string());
        self.extras([
            (Extra::DeletesPvcs, flag(deletes_pvcs)),
            (Extra::FirstOrdinal, &start.unwrap_or_default()),
        ])
    }

    pub(super) fn service_extras(&mut self, spec: &wire::ServiceSpec) -> Extras {
        let is_local = spec.external_traffic_policy == "Local";
        self.extras([
            (Extra::LocalTraffic, flag(is_local)),
            (Extra::RequestedAddress, &spec.load_balancer_ip),
        ])
    }

    pub(super) fn slice_extras(&mut self, ports: &[wire::EndpointPort]) -> Extras {
        let names = ports
            .iter()
            .map(|port| format!("{},", port.name.as_deref().unwrap_or_default()));
        self.extras([(Extra::SlicePorts, &names.collect::<String>())])
    }

    pub(super) fn volume_extras(&mut self, spec: &wire::PersistentVolumeSpec) -> Extras {
        let source = spec.persistent_volume_source.as_ref();
        let has_secret = source
            .and_then(|source| source.csi.as_ref())
            .is_some_and(|csi| {
                csi.node_stage_secret_ref.is_some() || csi.node_publish_secret_ref.is_some()
            });
        self.extras([(Extra::MountSecret, flag(has_secret))])
    }

    pub(super) fn policy_extras(&mut self, spec: &wire::NetworkPolicySpec) -> Extras {
        let ingress = spec.ingress.iter();
        let ingress = ingress.map(|rule| rule_line("in", rule.from.len(), &rule.ports));
        let egress = spec.egress.iter();
        let egress = egress.map(|rule| rule_line("out", rule.to.len(), &rule.ports));
        let lines: Vec<String> = ingress.chain(egress).collect();
        self.extras([(Extra::PolicyRules, &lines.join("\n"))])
    }
}

pub(super) const fn flag(is_set: bool) -> &'static str {
    if is_set { "true" } else { "" }
}

fn rule_line(direction: &str, peers: usize, ports: &[wire::NetworkPolicyPort]) -> String {
    let ports = ports.iter().map(|entry| {
        let protocol = match entry.protocol.as_str() {
            "" => "TCP",
            other => other,
        };
        let port = entry.port.as_ref().map(wire::IntOrString::as_text);
        let end = entry
            .end_port
            .map(|end| end.to_string())
            .unwrap_or_default();
        format!(" {protocol}/{}/{end}", port.unwrap_or_default())
    });
    format!("{direction} {peers}{}", ports.collect::<String>())
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, from_value, json};

    use super::*;
    use crate::domain::PolicyPort;

    fn pod(spec: Value) -> Pod {
        let pod = json!({"metadata": {"annotations": {"\0dnsPolicy": "forged"}}, "spec": spec});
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
        assert_eq!(pod.dns_policy(), "None");
        assert_eq!(pod.nameservers(), ["10.0.0.1", "10.0.0.2"]);
        assert_eq!(pod.host_aliases(), ["db", "db.local", "cache"]);
        assert!(!pod.has_service_links());
        let annotations = &pod.meta.annotations;
        assert!(annotations.is_empty() && annotations.iter().next().is_none());
        assert!(!annotations.has(Extra::DnsPolicy.key()));
    }

    /// Checks the field numbers against the API's own protobuf types.
    #[test]
    fn protobuf_gives_the_same_fields() {
        use k8s_pb::api::{core::v1 as core, networking::v1 as net};
        use prost::Message;

        fn convert<T: Message + Default>(message: &impl Message) -> T {
            T::decode(&*message.encode_to_vec()).unwrap()
        }
        fn values(extras: Extras) -> Vec<Text> {
            extras.into_iter().map(|(_, value)| value).collect()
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
        assert_eq!(
            values(translator.pod_extras(&convert(&pod))),
            ["None", "10.0.0.1", "db", "true"]
        );
        let service = core::ServiceSpec {
            external_traffic_policy: Some("Local".into()),
            load_balancer_ip: Some("10.0.0.9".into()),
            ..Default::default()
        };
        assert_eq!(
            values(translator.service_extras(&convert(&service))),
            ["true", "10.0.0.9"]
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
            port: None,
        };
        let policy = net::NetworkPolicySpec {
            egress: vec![net::NetworkPolicyEgressRule {
                ports: vec![port],
                to: Vec::new(),
            }],
            ..Default::default()
        };
        assert_eq!(
            values(translator.policy_extras(&convert(&policy))),
            ["out 0 UDP//55"]
        );
    }

    #[test]
    fn default_values_are_not_stored() {
        let pod = pod(json!({"dnsPolicy": "ClusterFirst", "enableServiceLinks": true}));
        assert!(pod.meta.annotations.extras().is_empty());
        assert_eq!(pod.dns_policy(), "ClusterFirst");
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
        let port = |protocol, port, end| PolicyPort {
            protocol,
            port,
            end,
        };
        let expected = [port("TCP", "http", None), port("UDP", "53", Some(55))];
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
