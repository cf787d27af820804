//! Which nodes a pod allows by its own wishes: selector, required affinity, tolerations.

use super::{Node, NodeTerm, PodSpec, Port, Taint};

impl NodeTerm {
    /// Whether a node fulfils all of it.
    #[must_use]
    pub fn accepts(&self, node: &Node) -> bool {
        let label = |key: &str| node.meta.labels.get(key).map(|value| &**value);
        self.labels.iter().all(|one| one.accepts(label(&one.key)))
            && self
                .fields
                .iter()
                .all(|one| one.accepts(Some(node.meta.name())))
    }
}

impl PodSpec {
    /// Ports of its node that it wants for itself.
    pub fn host_ports(&self) -> impl Iterator<Item = &Port> {
        let ports = self.containers.iter().flat_map(|one| &one.ports);
        ports.filter(|port| port.host > 0)
    }

    /// Whether its node selector and required affinity allow a node.
    #[must_use]
    pub fn selects(&self, node: &Node) -> bool {
        let required = &self.affinity.node_required;
        node.meta.labels.contains(&self.node_selector)
            && (required.is_empty() || required.iter().any(|term| term.accepts(node)))
    }

    /// Whether a taint does not keep it away.
    #[must_use]
    pub fn tolerates(&self, taint: &Taint) -> bool {
        &*taint.effect == "PreferNoSchedule"
            || self.tolerations.iter().any(|one| {
                (one.effect.is_empty() || one.effect == taint.effect)
                    && (one.key.is_empty() || one.key == taint.key)
                    && (&*one.operator == "Exists" || one.value == taint.value)
            })
    }
}
