use k8s_pb::{
    api::{core::v1 as core, networking::v1 as net},
    apimachinery::pkg::{api::resource::Quantity, apis::meta::v1::LabelSelector},
};
use prost::Message;
use serde_json::{Value, from_value, json};

use super::*;
use crate::domain::{DnsPolicy, IngressRule, Pod, PolicyPort, PortRange};

fn pod(spec: Value) -> Pod {
    let pod = json!({"spec": spec});
    Translator::default().pod(from_value(pod).unwrap())
}

#[test]
fn names_that_are_no_longer_used_do_not_pile_up() {
    let mut translator = Translator::default();
    let kept = translator.text("kept");
    for number in 0..20_000 {
        translator.text(&format!("job-{number}"));
        translator.sweep_if_grown();
        assert!(translator.size() <= MIN_GROWTH + 2);
    }
    assert!(Text::ptr_eq(&kept, &translator.text("kept")));
}

#[test]
fn the_dns_settings_of_a_pod_are_kept() {
    let pod = pod(json!({
        "dnsPolicy": "None",
        "dnsConfig": {"nameservers": ["10.0.0.1", "10.0.0.2"]},
        "hostAliases": [{"hostnames": ["db", "db.local"]}, {"hostnames": ["cache"]}],
        "enableServiceLinks": false,
    }));
    assert_eq!(pod.spec.dns_policy, DnsPolicy::None);
    assert_eq!(pod.spec.nameservers[..], ["10.0.0.1", "10.0.0.2"]);
    assert_eq!(pod.spec.host_aliases[..], ["db", "db.local", "cache"]);
    assert!(pod.spec.disables_service_links);
    let annotations = &pod.meta.annotations;
    assert!(annotations.is_empty() && annotations.iter().next().is_none());
}

#[test]
fn annotations_and_node_selectors_set_no_other_field() {
    let pairs = json!({"\0dnsPolicy": "None", "dnsPolicy": "None", "\0neverPreempts": "true"});
    let pod = json!({"metadata": {"annotations": pairs}, "spec": {"nodeSelector": pairs}});
    let pod = Translator::default().pod(from_value(pod).unwrap());
    assert_eq!(pod.spec.dns_policy, DnsPolicy::ClusterFirst);
    assert!(!pod.spec.never_preempts);
    assert_eq!(pod.meta.annotations.iter().count(), 3);
    assert_eq!(pod.spec.node_selector.iter().count(), 3);
}

#[test]
fn a_value_with_a_separator_stays_one_value() {
    let pod = pod(json!({"hostAliases": [{"hostnames": ["a b"]}]}));
    assert_eq!(pod.spec.host_aliases[..], ["a b"]);
    let spec = json!({"ingress": [{"ports": [{"port": "x\nout 0"}]}]});
    let policy = from_value(json!({"spec": spec})).unwrap();
    let policy = Translator::default().network_policy(policy);
    assert_eq!(policy.rules.len(), 1);
}

/// Checks the field numbers against the API's own protobuf types.
#[test]
fn protobuf_gives_the_same_fields() {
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
    let spec = translator.pod_spec(convert(&pod));
    assert_eq!(spec.dns_policy, DnsPolicy::None);
    assert_eq!(spec.nameservers[..], ["10.0.0.1"]);
    assert_eq!(spec.host_aliases[..], ["db"]);
    assert!(spec.disables_service_links);
    let service = core::ServiceSpec {
        external_traffic_policy: Some("Local".into()),
        load_balancer_ip: Some("10.0.0.9".into()),
        ..Default::default()
    };
    let service = translator.service(convert(&core::Service {
        spec: Some(service),
        ..Default::default()
    }));
    assert!(service.has_local_traffic_policy);
    assert_eq!(service.requested_address.as_deref(), Some("10.0.0.9"));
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
        translator.network_policy(convert(&net::NetworkPolicy {
            metadata: None,
            spec: Some(policy)
        })),
        translator.network_policy(from_value(json!({"spec": json})).unwrap())
    );
}

#[test]
fn explicit_defaults_equal_absent_ones() {
    let pod = pod(json!({"dnsPolicy": "ClusterFirst", "enableServiceLinks": true}));
    assert_eq!(*pod.spec, PodSpec::default());
    assert_eq!(pod.spec.dns_policy, DnsPolicy::ClusterFirst);
    assert!(!pod.spec.disables_service_links);
}

#[test]
fn a_service_and_a_volume_keep_their_fields() {
    let mut translator = Translator::default();
    let spec = json!({"externalTrafficPolicy": "Local", "loadBalancerIP": "10.0.0.9"});
    let service = translator.service(from_value(json!({"spec": spec})).unwrap());
    assert!(service.has_local_traffic_policy);
    assert_eq!(service.requested_address.as_deref(), Some("10.0.0.9"));
    for (csi, expected) in [
        (json!({"nodeStageSecretRef": {"name": "smb"}}), true),
        (json!({"driver": "smb"}), false),
    ] {
        let volume = translator.volume(from_value(json!({"spec": {"csi": csi}})).unwrap());
        assert_eq!(volume.has_mount_secret, expected);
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
    let rules = &policy.rules;
    let shapes: Vec<_> = rules.iter().map(|r| (r.inbound, r.peers.len())).collect();
    assert_eq!(shapes, [(true, 0), (true, 2), (false, 1)]);
    assert_eq!(&*rules[2].peers[0].cidr, "c");
    let port = |protocol: &str, ports| PolicyPort {
        protocol: protocol.into(),
        ports,
    };
    let expected = [
        port("TCP", PortRange::Named("http".into())),
        port("UDP", PortRange::Numbers(53..=55)),
    ];
    assert_eq!(rules[2].ports[..], expected);
}

#[test]
fn the_default_backend_is_the_last_rule_of_an_ingress() {
    let backend = json!({"service": {"name": "web", "port": {"number": 80}}});
    let ingress = from_value(json!({"spec": {"defaultBackend": backend}})).unwrap();
    let rules = Translator::default().ingress(ingress).rules;
    let expected = IngressRule {
        service: "web".into(),
        port: "80".into(),
        is_default_backend: true,
        ..IngressRule::default()
    };
    assert_eq!(rules, [expected]);
}

/// Checks the field numbers against the API's own.
#[test]
fn protobuf_and_json_give_the_same_scheduling_fields() {
    let memory = |amount: &str| {
        [(
            "memory".into(),
            Quantity {
                string: Some(amount.into()),
            },
        )]
        .into()
    };
    let term = core::PodAffinityTerm {
        namespace_selector: Some(LabelSelector::default()),
        match_label_keys: vec!["a".into()],
        mismatch_label_keys: vec!["b".into()],
        ..Default::default()
    };
    let protobuf = core::PodSpec {
        preemption_policy: Some("Never".into()),
        resource_claims: vec![core::PodResourceClaim::default()],
        resources: Some(core::ResourceRequirements {
            requests: memory("1Gi"),
            limits: memory("2Gi"),
            ..Default::default()
        }),
        affinity: Some(core::Affinity {
            pod_affinity: Some(core::PodAffinity {
                required_during_scheduling_ignored_during_execution: vec![term],
                ..Default::default()
            }),
            ..Default::default()
        }),
        topology_spread_constraints: vec![core::TopologySpreadConstraint {
            min_domains: Some(3),
            node_affinity_policy: Some("Ignore".into()),
            node_taints_policy: Some("Honor".into()),
            match_label_keys: vec!["c".into()],
            ..Default::default()
        }],
        ..Default::default()
    };
    let json = json!({
        "preemptionPolicy": "Never",
        "resourceClaims": [{}],
        "resources": {"requests": {"memory": "1Gi"}, "limits": {"memory": "2Gi"}},
        "affinity": {"podAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
            {"namespaceSelector": {}, "matchLabelKeys": ["a"], "mismatchLabelKeys": ["b"]},
        ]}},
        "topologySpreadConstraints": [
            {"minDomains": 3, "nodeAffinityPolicy": "Ignore", "nodeTaintsPolicy": "Honor", "matchLabelKeys": ["c"]},
        ],
    });
    let mut translator = Translator::default();
    let spec = translator.pod_spec(wire::PodSpec::decode(&*protobuf.encode_to_vec()).unwrap());
    assert_eq!(
        spec,
        translator.pod_spec(serde_json::from_value(json).unwrap())
    );
    assert_eq!(spec.request("memory").value(), 1 << 30);
    assert_eq!(spec.limit("memory").unwrap().value(), 2 << 30);
    assert!(spec.never_preempts && spec.has_resource_claims && spec.node_selector.is_empty());
    assert!(spec.affinity.pod_required[0].namespace_selector.is_some());
    let spread = &spec.spread[0];
    assert_eq!(spread.min_domains, Some(3));
    assert!(spread.honors_taints && spread.ignores_node_affinity);
}
