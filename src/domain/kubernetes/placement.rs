//! The scheduling rules of a pod spec: node selector, affinity, tolerations, spread, pod-level resources.

use crate::domain::{
    Labels, Meta, Node, NodeTerm, PodSpec, PodSpecExtras, PodTerm, Port, Quantity, Requirement,
    Selector, SelectorExtras, Spread, Taint, Text,
};

impl NodeTerm {
    /// Whether `node` meets all requirements of the term. An empty term matches no node.
    #[must_use]
    pub fn accepts(&self, node: &Node) -> bool {
        let label = |key: &str| node.meta.labels.get(key).map(|value| &**value);
        !(self.labels.is_empty() && self.fields.is_empty())
            && self
                .labels
                .iter()
                .all(|requirement| requirement.accepts(label(&requirement.key)))
            && self
                .fields
                .iter()
                .all(|requirement| requirement.accepts(Some(node.meta.name())))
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

    fn extra(&self) -> Option<&PodSpecExtras> {
        self.node_selector.extra()
    }

    /// The pod-level `resources.requests`.
    pub(crate) fn pod_requests(&self) -> &[(Text, Quantity)] {
        self.extra().map_or(&[], |extra| &extra.requests)
    }

    /// The pod-level `resources.limits`.
    pub(crate) fn pod_limits(&self) -> &[(Text, Quantity)] {
        self.extra().map_or(&[], |extra| &extra.limits)
    }

    /// Whether its `preemptionPolicy` lets it evict pods of lower priority.
    pub(crate) fn may_preempt(&self) -> bool {
        self.extra().is_none_or(|extra| !extra.never_preempts)
    }

    /// The command of a container's preStop hook. It is empty for a hook that runs none.
    pub(crate) fn pre_stop(&self, container: &str) -> Option<&[Text]> {
        let hook = self
            .extra()?
            .pre_stop
            .iter()
            .find(|(name, _)| *name == container);
        hook.map(|(_, command)| &command[..])
    }

    /// The `supplementalGroups` of its security context.
    pub(crate) fn supplemental_groups(&self) -> &[i64] {
        self.extra().map_or(&[], |extra| &extra.supplemental_groups)
    }

    /// Whether it uses dynamic resource allocation.
    pub(crate) fn has_resource_claims(&self) -> bool {
        self.extra().is_some_and(|extra| extra.has_resource_claims)
    }

    /// The node that a workload's template assigns its pods to, without the scheduler.
    pub(crate) fn template_node(&self) -> Option<&str> {
        self.extra()?.template_node.as_deref()
    }

    /// Whether its node selector and required affinity allow a node.
    #[must_use]
    pub fn selects(&self, node: &Node) -> bool {
        let required = &self.affinity.node_required;
        node.meta.labels.contains(&self.node_selector)
            && (required.is_empty() || required.iter().any(|term| term.accepts(node)))
    }

    /// Whether the pod can be scheduled despite `taint`.
    #[must_use]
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

impl Selector {
    fn extra(&self) -> Option<&SelectorExtras> {
        self.labels.extra()
    }

    /// Like [`Self::matches`], with `matchLabelKeys` and `mismatchLabelKeys` filled in from `own`.
    fn matches_for(&self, own: &Labels, other: &Labels) -> bool {
        let is_shared = |(key, value)| other.is(key, value);
        self.matches(other)
            && self.extra().is_none_or(|extra| {
                own_values(&extra.match_label_keys, own).all(is_shared)
                    && !own_values(&extra.mismatch_label_keys, own).any(is_shared)
            })
    }
}

impl PodTerm {
    /// Whether it has a `namespaceSelector`, even an empty one.
    pub(crate) fn has_namespace_selector(&self) -> bool {
        let extra = self.selector.extra();
        extra.is_some_and(|extra| extra.namespace_selector.is_some())
    }

    /// The requirements of its `namespaceSelector`.
    pub(crate) fn namespace_requirements(&self) -> impl Iterator<Item = &Requirement> {
        let extra = self.selector.extra();
        let selector = extra.and_then(|extra| extra.namespace_selector.as_ref());
        selector.into_iter().flatten()
    }

    /// Whether this term of the pod `own` selects the pod `other`, whose namespace has the labels that
    /// `namespace_labels` returns.
    pub(crate) fn selects<'a>(
        &self,
        own: &Meta,
        other: &Meta,
        namespace_labels: impl FnOnce() -> Option<&'a Labels>,
    ) -> bool {
        if !self.selector.matches_for(&own.labels, &other.labels) {
            return false;
        }
        let namespace = other.namespace();
        if self.namespaces.contains(namespace) {
            return true;
        }
        if !self.has_namespace_selector() {
            return self.namespaces.is_empty() && own.namespace() == namespace;
        }
        let labels = namespace_labels();
        self.namespace_requirements().all(|requirement| {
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
        let is_empty = || {
            let has_keys = |extra: &SelectorExtras| {
                let mut keys = extra.match_label_keys.iter();
                keys.any(|key| own.labels.has(key))
            };
            selector.labels.is_empty()
                && selector.expressions.is_empty()
                && !selector.extra().is_some_and(has_keys)
        };
        own.namespace() == other.namespace()
            && selector.matches_for(&own.labels, &other.labels)
            && !is_empty()
    }

    /// `minDomains`.
    pub(crate) fn min_domains(&self) -> usize {
        let count = self.selector.extra().and_then(|extra| extra.min_domains);
        count.and_then(|count| count.try_into().ok()).unwrap_or(1)
    }

    /// Whether nodes that the pod's node selector and affinity exclude are left out of the skew.
    pub(crate) fn honors_node_affinity(&self) -> bool {
        let extra = self.selector.extra();
        extra.is_none_or(|extra| !extra.ignores_node_affinity)
    }

    /// Whether nodes with taints that the pod does not tolerate are left out of the skew.
    pub(crate) fn honors_taints(&self) -> bool {
        let extra = self.selector.extra();
        extra.is_some_and(|extra| extra.honors_taints)
    }
}
