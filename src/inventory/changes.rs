//! Per-namespace change counters, so that work on unchanged namespaces can be reused.

use std::{collections::BTreeMap, sync::Arc};

use super::Inventory;
use crate::domain::{Node, Object, Text};

/// No rule distinguishes event counts above this.
const RECURRING_COUNT: i32 = 6;
/// An event that recurs after this many seconds had stopped in between, so it counts as a change.
const RECURRENCE_GAP_SECS: i64 = 600;

/// Change counters.
#[derive(Clone, Debug, Default)]
pub(super) struct Changes {
    /// Counters by namespace. Cluster-scoped objects count under the empty name.
    namespaces: Arc<BTreeMap<Text, u64>>,
    /// Counts changes that affect every namespace: nodes, PVs, StorageClasses and read permissions.
    shared: u64,
}

impl Changes {
    pub(super) fn record_global(&mut self) {
        self.shared += 1;
    }

    pub(super) fn record_in(&mut self, namespace: &Text) {
        *Arc::make_mut(&mut self.namespaces)
            .entry(namespace.clone())
            .or_default() += 1;
    }

    pub(super) fn record_object(&mut self, object: &Object) {
        let namespace = match object {
            Object::Event(event) => &event.about.namespace,
            other => other.meta().namespace(),
        };
        self.record_in(namespace);
        if namespace.is_empty() && !matches!(object, Object::Event(_) | Object::Custom(_)) {
            self.record_global();
        }
    }
}

impl Inventory {
    /// Returns a counter that grows on any change that objects in `namespace` may depend on, except
    /// changes of usage.
    pub(crate) fn changes_in(&self, namespace: &str) -> u64 {
        self.changes.shared
            + self
                .changes
                .namespaces
                .get(namespace)
                .copied()
                .unwrap_or_default()
    }

    /// Returns the part of `changes_in` that is common to all namespaces.
    pub(crate) const fn shared_changes(&self) -> u64 {
        self.changes.shared
    }

    /// Returns every namespace that has ever contained an object.
    pub(crate) fn changed_namespaces(&self) -> impl Iterator<Item = &Text> {
        self.changes.namespaces.keys()
    }

    /// Whether the update of an object only repeats what is already known.
    pub(super) fn is_repeat(&self, object: &Object) -> bool {
        match object {
            Object::Node(node) => self.is_heartbeat(node),
            Object::Event(event) => self.events.get(&event.meta.key).is_some_and(|existing| {
                let gap = existing
                    .last
                    .zip(event.last)
                    .map(|(before, now)| now.duration_since(before).as_secs());
                existing.count >= RECURRING_COUNT
                    && existing.message == event.message
                    && gap.is_some_and(|gap| gap < RECURRENCE_GAP_SECS)
            }),
            _ => false,
        }
    }

    /// Whether a node differs from the stored one only by its heartbeat.
    fn is_heartbeat(&self, node: &Node) -> bool {
        self.nodes.get(&node.meta.key).is_some_and(|existing| {
            let mut before = Node {
                heartbeat: node.heartbeat,
                ..(**existing).clone()
            };
            before
                .meta
                .resource_version
                .clone_from(&node.meta.resource_version);
            before == *node
        })
    }
}
