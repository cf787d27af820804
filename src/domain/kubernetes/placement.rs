//! The scheduling rules of a pod spec: node selector, affinity, tolerations, spread, pod-level resources.

use crate::domain::{
    Labels, Meta, Node, NodeTerm, PodSpec, PodTerm, Port, Requirement, Spread, Taint, Text,
};

impl NodeTerm {
    /// Whether `node` meets all requirements of the term. An empty term matches no node.
    pub fn accepts(&self, node: &Node) -> bool {
        !(self.labels.is_empty() && self.fields.is_empty()) && self.unmet_by(node).next().is_none()
    }

    /// Returns the requirements that `node` does not meet.
    pub(crate) fn unmet_by(&self, node: &Node) -> impl Iterator<Item = &Requirement> {
        let label = |key: &str| node.meta.labels.get(key).map(|value| &**value);
        let labels = self
            .labels
            .iter()
            .filter(move |one| !one.accepts(label(&one.key)));
        let fields = self.fields.iter();
        labels.chain(fields.filter(|one| !one.accepts(Some(node.meta.name()))))
    }
}

impl PodSpec {
    /// Returns the ports that set a `hostPort`.
    pub fn host_ports(&self) -> impl Iterator<Item = &Port> {
        self.ports().filter(|port| port.host > 0)
    }

    /// The ports of its main containers and sidecars.
    pub(crate) fn ports(&self) -> impl Iterator<Item = &Port> {
        let sidecars = self.init_containers.iter().filter(|init| init.is_sidecar());
        sidecars
            .chain(&self.containers)
            .flat_map(|container| &container.ports)
    }

    /// Whether its node selector and required affinity allow a node.
    pub fn selects(&self, node: &Node) -> bool {
        let required = &self.affinity.node_required;
        node.meta.labels.contains(&self.node_selector)
            && (required.is_empty() || required.iter().any(|term| term.accepts(node)))
    }

    /// Whether the pod can be scheduled despite `taint`.
    pub fn tolerates(&self, taint: &Taint) -> bool {
        &*taint.effect == "PreferNoSchedule"
            || self.tolerations.iter().any(|toleration| {
                (toleration.effect.is_empty() || toleration.effect == taint.effect)
                    && (toleration.key.is_empty() || toleration.key == taint.key)
                    && (&*toleration.operator == "Exists" || toleration.value == taint.value)
            })
    }
}

/// Pairs each of the keys that `own` has with its value.
fn own_values<'a>(keys: &'a [Text], own: &'a Labels) -> impl Iterator<Item = (&'a str, &'a str)> {
    keys.iter()
        .filter_map(|key| Some((&**key, &**own.get(key)?)))
}

impl PodTerm {
    /// Whether this term of the pod `own` selects the pod `other`, whose namespace has the labels that
    /// `namespace_labels` returns.
    pub(crate) fn selects<'a>(
        &self,
        own: &Meta,
        other: &Meta,
        namespace_labels: impl FnOnce() -> Option<&'a Labels>,
    ) -> bool {
        let is_shared = |(key, value)| other.labels.is(key, value);
        let is_selected = self.selector.matches(&other.labels)
            && own_values(&self.match_label_keys, &own.labels).all(is_shared)
            && !own_values(&self.mismatch_label_keys, &own.labels).any(is_shared);
        if !is_selected {
            return false;
        }
        let namespace = other.namespace();
        if self.namespaces.contains(namespace) {
            return true;
        }
        let Some(requirements) = &self.namespace_selector else {
            return self.namespaces.is_empty() && own.namespace() == namespace;
        };
        let labels = namespace_labels();
        requirements.iter().all(|requirement| {
            let value = match &*requirement.key {
                "kubernetes.io/metadata.name" => Some(namespace),
                key => labels.and_then(|labels| labels.get(key)),
            };
            requirement.accepts(value.map(|value| &**value))
        })
    }
}

impl Spread {
    /// Whether a pod stays Pending rather than violate the constraint.
    pub(crate) fn is_required(&self) -> bool {
        &*self.when != "ScheduleAnyway"
    }

    /// Whether this constraint of the pod `own` counts the pod `other`. An empty selector counts none.
    pub(crate) fn counts(&self, own: &Meta, other: &Meta) -> bool {
        let selector = &self.selector;
        let shared = || own_values(&self.match_label_keys, &own.labels);
        let is_empty = || {
            selector.labels.is_empty()
                && selector.expressions.is_empty()
                && shared().next().is_none()
        };
        own.namespace() == other.namespace()
            && selector.matches(&other.labels)
            && shared().all(|(key, value)| other.labels.is(key, value))
            && !is_empty()
    }
}
