//! Scheduling fields of a pod spec that are kept under reserved keys: see [`Extra`].

use std::collections::BTreeMap;

use super::{Extras, Translator, extra::flag, wire};
use crate::domain::{Extra, Labels, Selector};

impl Translator {
    pub(super) fn node_selector(&mut self, spec: &wire::PodSpec) -> Labels {
        let resources = spec.resources.clone().unwrap_or_default();
        let extras = self.extras([
            (Extra::PodRequests, &amounts(&resources.requests)),
            (Extra::PodLimits, &amounts(&resources.limits)),
            (
                Extra::NeverPreempts,
                flag(spec.preemption_policy == "Never"),
            ),
            (
                Extra::ResourceClaims,
                flag(!spec.resource_claims.is_empty()),
            ),
            // For a pod, `nodeName` was already removed from the spec, so this only applies to
            // templates.
            (Extra::TemplateNode, &spec.node_name),
        ]);
        let labels = self.pairs(&spec.node_selector);
        self.with_extras(labels, extras)
    }

    pub(super) fn term_selector(&mut self, term: &wire::PodAffinityTerm) -> Selector {
        let namespaces = term.namespace_selector.as_ref().map(requirement_lines);
        let extras = self.extras([
            (Extra::NamespaceSelector, &namespaces.unwrap_or_default()),
            (Extra::MatchLabelKeys, &term.match_label_keys.join(" ")),
            (
                Extra::MismatchLabelKeys,
                &term.mismatch_label_keys.join(" "),
            ),
        ]);
        self.selector_with(term.label_selector.as_ref(), extras)
    }

    pub(super) fn spread_selector(&mut self, spread: &wire::TopologySpreadConstraint) -> Selector {
        let min_domains = spread.min_domains.map(|count| count.to_string());
        let extras = self.extras([
            (Extra::MinDomains, &min_domains.unwrap_or_default()),
            (
                Extra::IgnoresNodeAffinity,
                flag(spread.node_affinity_policy == "Ignore"),
            ),
            (
                Extra::HonorsTaints,
                flag(spread.node_taints_policy == "Honor"),
            ),
            (Extra::MatchLabelKeys, &spread.match_label_keys.join(" ")),
        ]);
        self.selector_with(spread.label_selector.as_ref(), extras)
    }

    fn selector_with(&mut self, wire: Option<&wire::LabelSelector>, extras: Extras) -> Selector {
        let selector = self.selector(wire);
        Selector {
            labels: self.with_extras(selector.labels, extras),
            ..selector
        }
    }

    fn with_extras(&mut self, labels: Labels, mut extras: Extras) -> Labels {
        if extras.is_empty() {
            return labels;
        }
        extras.extend(
            labels
                .iter()
                .map(|(key, value)| (key.clone(), value.clone())),
        );
        self.shared_pairs(extras)
    }
}

fn amounts(list: &BTreeMap<String, wire::Quantity>) -> String {
    let pairs = list
        .iter()
        .map(|(name, amount)| format!("{name}={}", amount.amount()));
    pairs.collect::<Vec<_>>().join(" ")
}

fn requirement_lines(selector: &wire::LabelSelector) -> String {
    let labels = selector.match_labels.iter();
    let labels = labels.map(|(key, value)| format!("{key} In {value}"));
    let expressions = selector.match_expressions.iter();
    let expressions =
        expressions.map(|rule| format!("{} {} {}", rule.key, rule.operator, rule.values.join(" ")));
    format!(
        "\n{}",
        labels.chain(expressions).collect::<Vec<_>>().join("\n")
    )
}

#[cfg(test)]
mod tests {
    use k8s_pb::{
        api::core::v1 as core,
        apimachinery::pkg::{api::resource::Quantity, apis::meta::v1::LabelSelector},
    };
    use prost::Message;
    use serde_json::json;

    use super::*;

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
        assert!(!spec.may_preempt() && spec.has_resource_claims() && spec.node_selector.is_empty());
        assert!(spec.affinity.pod_required[0].has_namespace_selector());
        let spread = &spec.spread[0];
        assert_eq!(spread.min_domains(), 3);
        assert!(spread.honors_taints() && !spread.honors_node_affinity());
    }
}
