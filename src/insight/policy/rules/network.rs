//! Rules for NetworkPolicies.

use serde_json::json;

use super::super::{Finding, Severity, context::PolicyContext, patch::manifest};
use crate::domain::{Kind, Labels, NetworkPolicy, Peer, Selector, Text};

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let missing = cx
        .workload_namespaces()
        .into_iter()
        .filter_map(|name| missing(cx, name));
    let mut found: Vec<Finding> = missing.collect();
    for policy in cx.scoped(&cx.inventory.network_policies) {
        found.extend(own_namespace(cx, policy));
        found.extend(selects_nothing(cx, policy));
    }
    found
}

fn missing(cx: &PolicyContext<'_>, namespace: &Text) -> Option<Finding> {
    if cx
        .inventory
        .network_policies
        .in_namespace(namespace)
        .next()
        .is_some()
    {
        return None;
    }
    let with_pods = cx
        .workloads_in(namespace)
        .filter(|workload| workload.replicas > 0 || !workload.pods.is_empty())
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
        cx.namespace_finding("networkpolicy-missing", Severity::Medium, namespace)
            .with_evidence(
                format!("NetworkPolicy {namespace}/*"),
                format!("none; workloads in the namespace: {with_pods}"),
            )
            .with_patch(manifest(
                Kind::NetworkPolicy.as_str(),
                &Kind::NetworkPolicy.api_version(),
                namespace,
                "allow-same-namespace",
                json!({"spec": spec}),
            )),
    )
}

fn own_namespace(cx: &PolicyContext<'_>, policy: &NetworkPolicy) -> Option<Finding> {
    let namespace = &policy.meta.key.namespace;
    let labels = labels_of_namespace(cx, namespace);
    let is_empty =
        |selector: &Selector| selector.labels.is_empty() && selector.expressions.is_empty();
    let is_wrong = |peer: &&Peer| {
        !peer.pods.present && !is_empty(&peer.namespaces) && peer.namespaces.matches(&labels)
    };
    let mut wrong = Vec::new();
    for rule in &policy.rules {
        let field = if rule.inbound {
            "ingress.from"
        } else {
            "egress.to"
        };
        wrong.extend(rule.peers.iter().filter(is_wrong).map(|_| field));
    }
    if wrong.is_empty() {
        return None;
    }
    let kind = Kind::NetworkPolicy.as_str();
    let id = "networkpolicy-selects-own-namespace";
    let mut finding = cx.finding(id, Severity::Medium, kind, &policy.meta);
    for field in wrong {
        let quote = format!("matches the labels of {namespace} itself, without a podSelector");
        finding = finding.with_evidence(format!("spec.{field}.namespaceSelector"), quote);
    }
    Some(finding)
}

/// Returns the labels of a namespace, always including the one with its name.
fn labels_of_namespace(cx: &PolicyContext<'_>, namespace: &Text) -> Labels {
    let existing = cx.inventory.namespaces.find("", namespace);
    let own = existing
        .into_iter()
        .flat_map(|object| object.meta.labels.iter());
    let mut pairs: Vec<(Text, Text)> = own
        .map(|(key, value)| (key.clone(), value.clone()))
        .collect();
    let name: Text = "kubernetes.io/metadata.name".into();
    if pairs.iter().all(|(key, _)| *key != name) {
        pairs.push((name, namespace.clone()));
    }
    Labels::new(pairs)
}

fn selects_nothing(cx: &PolicyContext<'_>, policy: &NetworkPolicy) -> Option<Finding> {
    let namespace = &policy.meta.key.namespace;
    let selector = &policy.pods;
    // an empty selector also covers all future pods
    if selector.labels.is_empty() && selector.expressions.is_empty() {
        return None;
    }
    let pods = cx
        .inventory
        .pods
        .in_namespace(namespace)
        .map(|pod| &pod.meta.labels);
    // include workloads that have no pods at the moment
    let templates = cx
        .workloads_in(namespace)
        .filter_map(|workload| workload.labels);
    let vms = cx
        .inventory
        .vms
        .in_namespace(namespace)
        .map(|vm| &vm.spec.labels);
    if pods
        .chain(templates)
        .chain(vms)
        .any(|labels| selector.matches(labels))
    {
        return None;
    }
    let pairs: Vec<String> = selector
        .labels
        .iter()
        .map(|(key, value)| format!("{key}={value}"))
        .collect();
    let quote = if pairs.is_empty() {
        "no pod matches its expressions".to_owned()
    } else {
        format!("no pod has {}", pairs.join(", "))
    };
    Some(
        cx.finding(
            "networkpolicy-selects-nothing",
            Severity::Low,
            Kind::NetworkPolicy.as_str(),
            &policy.meta,
        )
        .with_evidence("spec.podSelector", quote),
    )
}
