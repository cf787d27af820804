//! Where the inventory changed, so that work on the rest of it need not be done again.

use std::{collections::BTreeMap, sync::Arc};

use super::Inventory;
use crate::domain::{Node, Object, Text};

/// No rule asks whether an event came more often than this.
const RECURRING: i32 = 6;
/// An event that comes again after more seconds than this had stopped, so that is news.
const STILL_RECURRING: i64 = 600;

/// Change counters.
#[derive(Clone, Debug, Default)]
pub(super) struct Changes {
    /// By namespace; objects without one count under the empty name.
    namespaces: Arc<BTreeMap<Text, u64>>,
    /// Changes that matter in every namespace: of nodes, PVs, StorageClasses, and what may be read.
    shared: u64,
}

impl Changes {
    pub(super) fn everywhere(&mut self) {
        self.shared += 1;
    }

    pub(super) fn within(&mut self, namespace: &Text) {
        *Arc::make_mut(&mut self.namespaces)
            .entry(namespace.clone())
            .or_default() += 1;
    }

    pub(super) fn of(&mut self, object: &Object) {
        let namespace = match object {
            Object::Event(event) => &event.about.namespace,
            other => other.meta().namespace(),
        };
        self.within(namespace);
        if namespace.is_empty() && !matches!(object, Object::Event(_) | Object::Custom(_)) {
            self.everywhere();
        }
    }
}

impl Inventory {
    /// Grows when anything changes that the objects of a namespace may depend on, usage apart.
    pub(crate) fn changes_in(&self, namespace: &str) -> u64 {
        self.changes.shared
            + self
                .changes
                .namespaces
                .get(namespace)
                .copied()
                .unwrap_or_default()
    }

    /// The part of that which is the same for all namespaces.
    pub(crate) const fn shared_changes(&self) -> u64 {
        self.changes.shared
    }

    /// Every namespace that ever held an object.
    pub(crate) fn changed_namespaces(&self) -> impl Iterator<Item = &Text> {
        self.changes.namespaces.keys()
    }

    /// Whether an object only says again what is known.
    pub(super) fn is_repeat(&self, object: &Object) -> bool {
        match object {
            Object::Node(node) => self.is_heartbeat(node),
            Object::Event(event) => self.events.get(&event.meta.key).is_some_and(|known| {
                let gap = known
                    .last
                    .zip(event.last)
                    .map(|(before, now)| now.duration_since(before).as_secs());
                known.count >= RECURRING
                    && known.message == event.message
                    && gap.is_some_and(|gap| gap < STILL_RECURRING)
            }),
            _ => false,
        }
    }

    /// Whether a node differs from the known one by no more than its heartbeat.
    fn is_heartbeat(&self, node: &Node) -> bool {
        self.nodes.get(&node.meta.key).is_some_and(|known| {
            let mut before = Node {
                heartbeat: node.heartbeat,
                ..(**known).clone()
            };
            before
                .meta
                .resource_version
                .clone_from(&node.meta.resource_version);
            before == *node
        })
    }
}
