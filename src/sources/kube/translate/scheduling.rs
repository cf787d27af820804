//! Collects the [`Extras`](crate::domain::Extras) of a pod spec that affect scheduling.

use std::collections::BTreeMap;

use super::{Translator, wire};
use crate::domain::{
    CollectList, Labels, List, PodSpecExtras, Quantity, Requirement, Selector, SelectorExtras, Text,
};

impl Translator {
    pub(super) fn node_selector(&mut self, spec: &wire::PodSpec) -> Labels {
        let resources = spec.resources.clone().unwrap_or_default();
        let fields = PodSpecExtras {
            requests: self.amounts(&resources.requests),
            limits: self.amounts(&resources.limits),
            never_preempts: spec.preemption_policy == "Never",
            has_resource_claims: !spec.resource_claims.is_empty(),
            supplemental_groups: spec
                .security_context
                .iter()
                .flat_map(|context| &context.supplemental_groups)
                .copied()
                .collect_list(),
            // For a pod, `nodeName` was already removed from the spec, so this only applies to
            // templates.
            template_node: self.strings.some(&spec.node_name),
            pre_stop: self.pre_stop_hooks(spec),
        };
        let extras = self.extras(fields);
        self.pairs_with(&spec.node_selector, extras)
    }

    pub(super) fn term_selector(&mut self, term: &wire::PodAffinityTerm) -> Selector {
        let namespaces = term.namespace_selector.as_ref();
        let fields = SelectorExtras {
            namespace_selector: namespaces.map(|selector| self.all_requirements(selector)),
            match_label_keys: self.texts(&term.match_label_keys),
            mismatch_label_keys: self.texts(&term.mismatch_label_keys),
            ..SelectorExtras::default()
        };
        self.selector_with(term.label_selector.as_ref(), fields)
    }

    pub(super) fn spread_selector(&mut self, spread: &wire::TopologySpreadConstraint) -> Selector {
        let fields = SelectorExtras {
            min_domains: spread.min_domains,
            ignores_node_affinity: spread.node_affinity_policy == "Ignore",
            honors_taints: spread.node_taints_policy == "Honor",
            match_label_keys: self.texts(&spread.match_label_keys),
            ..SelectorExtras::default()
        };
        self.selector_with(spread.label_selector.as_ref(), fields)
    }

    fn selector_with(
        &mut self,
        wire: Option<&wire::LabelSelector>,
        fields: SelectorExtras,
    ) -> Selector {
        let mut selector = self.selector(wire);
        let extras = self.extras(fields);
        if !extras.is_empty() {
            let pairs = selector.labels.iter();
            let pairs = pairs.map(|(key, value)| (key.clone(), value.clone()));
            selector.labels = self.shared_pairs(pairs.collect(), extras);
        }
        selector
    }

    fn amounts(&mut self, map: &BTreeMap<String, wire::Quantity>) -> List<(Text, Quantity)> {
        let pairs = map.iter();
        let pairs = pairs.map(|(name, amount)| (self.text(name), amount.amount()));
        pairs.collect_list()
    }

    /// Returns the `matchLabels` and `matchExpressions` of a selector as one list.
    fn all_requirements(&mut self, selector: &wire::LabelSelector) -> List<Requirement> {
        let labels = selector.match_labels.iter();
        let labels = labels.map(|(key, value)| (key, "In", std::slice::from_ref(value)));
        let expressions = selector.match_expressions.iter();
        let expressions = expressions.map(|rule| (&rule.key, &*rule.operator, &*rule.values));
        let all = labels.chain(expressions);
        all.map(|(key, operator, values)| self.requirement(key, operator, values))
            .collect_list()
    }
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
