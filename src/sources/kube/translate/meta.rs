//! Translates metadata, owners, selectors and conditions.

use std::collections::BTreeMap;

use super::{Translator, intern, timestamp, wire};
use crate::domain::{
    CollectList, Condition, ConditionData, ConditionStatus, Key, Labels, Meta, Node, Owner,
    Requirement, Selector, Shared, Text,
};

/// Annotations longer than this are dropped: they are not meant for people to read.
const MAX_ANNOTATION_BYTES: usize = 1024;
/// Annotations that only programs read: the last applied configuration and per-pod network state.
const IGNORED_ANNOTATIONS: [&str; 6] = [
    "kubectl.kubernetes.io/last-applied-configuration",
    "k8s.ovn.org/pod-networks",
    "k8s.v1.cni.cncf.io/network-status",
    "k8s.v1.cni.cncf.io/networks-status",
    "cni.projectcalico.org/podIP",
    "cni.projectcalico.org/podIPs",
];

impl Translator {
    pub(crate) fn meta(&mut self, wire: Option<wire::ObjectMeta>) -> Meta {
        let wire = wire.unwrap_or_default();
        Meta {
            key: Key {
                namespace: self.text(&wire.namespace),
                // Interned, because owners, endpoints, events and usage refer to the name too.
                name: self.text(&wire.name),
            },
            uid: Text::from(wire.uid.as_str()),
            resource_version: Text::from(wire.resource_version.as_str()),
            generation: wire.generation,
            created: timestamp(wire.creation_timestamp).into(),
            deleting: timestamp(wire.deletion_timestamp).into(),
            finalizers: self.texts(&wire.finalizers),
            labels: self.pairs(&wire.labels),
            annotations: self.annotations(&wire.annotations),
            owners: self.owners(&wire.owner_references),
        }
    }

    fn annotations(&mut self, map: &BTreeMap<String, String>) -> Labels {
        let kept = map
            .iter()
            .filter(|(key, value)| {
                (value.len() <= MAX_ANNOTATION_BYTES || *key == Node::MAINTENANCE)
                    && !IGNORED_ANNOTATIONS.contains(&key.as_str())
            })
            .map(|(key, value)| (self.strings.text(key), self.strings.text(value)))
            .collect();
        self.shared_pairs(kept)
    }

    /// Translates the metadata of a controller, whose UID is shared with the owner references to it.
    pub(super) fn controller_meta(&mut self, wire: Option<wire::ObjectMeta>) -> Meta {
        let meta = self.meta(wire);
        Meta {
            uid: self.text(&meta.uid),
            ..meta
        }
    }

    fn owners(&mut self, wire: &[wire::OwnerReference]) -> Shared<Owner> {
        let owners = wire.iter().map(|owner| self.owner(owner)).collect();
        self.owners
            .get_or_insert_with(&owners, Clone::clone)
            .clone()
    }

    fn owner(&mut self, wire: &wire::OwnerReference) -> Owner {
        Owner {
            kind: self.kind(&wire.kind, &wire.api_version),
            api_version: self.text(&wire.api_version),
            name: self.text(&wire.name),
            uid: self.text(&wire.uid),
            controller: wire.controller.unwrap_or_default(),
        }
    }

    pub(crate) fn selector(&mut self, wire: Option<&wire::LabelSelector>) -> Selector {
        let Some(wire) = wire else {
            return Selector::default();
        };
        Selector {
            labels: self.pairs(&wire.match_labels),
            expressions: wire
                .match_expressions
                .iter()
                .map(|rule| self.requirement(&rule.key, &rule.operator, &rule.values))
                .collect_list(),
            present: true,
        }
    }

    pub(crate) fn requirement(
        &mut self,
        key: &str,
        operator: &str,
        values: &[String],
    ) -> Requirement {
        Requirement {
            key: self.text(key),
            operator: self.text(operator),
            values: self.texts(values),
        }
    }

    pub(crate) fn condition(
        &mut self,
        kind: &str,
        status: &str,
        reason: &str,
        message: &str,
        since: Option<wire::Time>,
    ) -> Condition {
        let data = ConditionData {
            kind: self.text(kind),
            status: ConditionStatus::parse(status),
            reason: self.text(reason),
            message: self.message(message),
        };
        Condition {
            said: intern(&mut self.conditions, data),
            since: timestamp(since).into(),
        }
    }
}

/// Translates a list of conditions of any of the API's structurally identical types.
macro_rules! conditions {
    ($translator:expr, $list:expr) => {
        $crate::domain::CollectList::collect_list($list.iter().map(|c| {
            $translator.condition(
                &c.kind,
                &c.status,
                &c.reason,
                &c.message,
                c.last_transition_time,
            )
        }))
    };
}
pub(super) use conditions;
