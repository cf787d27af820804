//! Per-namespace change counters, so that work on unchanged namespaces can be reused.

use std::{collections::BTreeMap, sync::Arc};

use crate::domain::{Object, Text};

/// Change counters.
#[derive(Clone, Debug, Default)]
pub(super) struct Changes {
    /// Counters by namespace. Cluster-scoped objects count under the empty name.
    pub(super) namespaces: Arc<BTreeMap<Text, u64>>,
    /// Counts changes that affect every namespace: nodes, PVs, StorageClasses and read permissions.
    pub(super) shared: u64,
    /// Counts changes to what Applications manage, and how.
    pub(super) apps: u64,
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
