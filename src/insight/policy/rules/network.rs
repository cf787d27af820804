//! Rules for NetworkPolicies.

use serde_json::json;

use super::super::{Finding, Severity, estate::Estate, patch::manifest};
use crate::domain::{Kind, Labels, NetworkPolicy, Selector, Text};

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let missing = of
        .busy_namespaces()
        .into_iter()
        .filter_map(|name| missing(of, name));
    let mut found: Vec<Finding> = missing.collect();
    for policy in of.of(&of.inventory.network_policies) {
        found.extend(own_namespace(of, policy));
        found.extend(nothing(of, policy));
    }
    found
}

fn missing(of: &Estate<'_>, namespace: &Text) -> Option<Finding> {
    if of
        .inventory
        .network_policies
        .in_namespace(namespace)
        .next()
        .is_some()
    {
        return None;
    }
    let with_pods = of
        .loads_in(namespace)
        .filter(|load| load.replicas > 0 || !load.pods.is_empty())
        .count();
    if with_pods == 0 {
        return None;
    }
    let spec = json!({
        "podSelector": {},
        "policyTypes": ["Ingress"],
        "ingress": [{"from": [{"podSelector": {}}]}],
    });
    Some(
        of.namespace_finding("networkpolicy-missing", Severity::Medium, namespace)
            .saw(
                format!("NetworkPolicy {namespace}/*"),
                format!("none; workloads in the namespace: {with_pods}"),
            )
            .patched(manifest(
                Kind::NetworkPolicy.as_str(),
                &Kind::NetworkPolicy.api_version(),
                namespace,
                "allow-same-namespace",
                json!({"spec": spec}),
            )),
    )
}

fn own_namespace(of: &Estate<'_>, policy: &NetworkPolicy) -> Option<Finding> {
    let namespace = &policy.meta.key.namespace;
    let labels = labels_of_namespace(of, namespace);
    let is_empty = |one: &Selector| one.labels.is_empty() && one.expressions.is_empty();
    let wrong: Vec<&str> = policy
        .peers
        .iter()
        .filter(|peer| {
            !peer.pods.present && !is_empty(&peer.namespaces) && peer.namespaces.matches(&labels)
        })
        .map(|peer| {
            if peer.inbound {
                "ingress.from"
            } else {
                "egress.to"
            }
        })
        .collect();
    if wrong.is_empty() {
        return None;
    }
    let kind = Kind::NetworkPolicy.as_str();
    let id = "networkpolicy-selects-own-namespace";
    let mut finding = of.finding(id, Severity::Medium, kind, &policy.meta);
    for field in wrong {
        let words = format!("matches the labels of {namespace} itself, without a podSelector");
        finding = finding.saw(format!("spec.{field}.namespaceSelector"), words);
    }
    Some(finding)
}

/// Returns the labels of a namespace, always including the one with its name.
fn labels_of_namespace(of: &Estate<'_>, namespace: &Text) -> Labels {
    let known = of.inventory.namespaces.find("", namespace);
    let own = known.into_iter().flat_map(|one| one.meta.labels.iter());
    let mut pairs: Vec<(Text, Text)> = own
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect();
    let name: Text = "kubernetes.io/metadata.name".into();
    if pairs.iter().all(|(key, _)| *key != name) {
        pairs.push((name, namespace.clone()));
    }
    Labels::new(pairs)
}

fn nothing(of: &Estate<'_>, policy: &NetworkPolicy) -> Option<Finding> {
    let namespace = &policy.meta.key.namespace;
    let selector = &policy.pods;
    // an empty selector also covers all future pods
    if selector.labels.is_empty() && selector.expressions.is_empty() {
        return None;
    }
    let pods = of
        .inventory
        .pods
        .in_namespace(namespace)
        .map(|pod| &pod.meta.labels);
    // include workloads that have no pods at the moment
    let templates = of.loads_in(namespace).filter_map(|load| load.labels);
    let machines = of
        .inventory
        .vms
        .in_namespace(namespace)
        .map(|vm| &vm.spec.labels);
    if pods
        .chain(templates)
        .chain(machines)
        .any(|labels| selector.matches(labels))
    {
        return None;
    }
    let pairs: Vec<String> = selector
        .labels
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    let words = if pairs.is_empty() {
        "no pod matches its expressions".to_owned()
    } else {
        format!("no pod has {}", pairs.join(", "))
    };
    Some(
        of.finding(
            "networkpolicy-selects-nothing",
            Severity::Low,
            Kind::NetworkPolicy.as_str(),
            &policy.meta,
        )
        .saw("spec.podSelector", words),
    )
}
