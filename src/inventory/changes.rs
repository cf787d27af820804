//! Per-namespace change counters, so that work on unchanged namespaces can be reused.

use std::{collections::BTreeMap, sync::Arc};

use crate::domain::{Kind, Object, Text};

/// Change counters.
#[derive(Clone, Debug, Default)]
pub(super) struct Changes {
    /// Counters by namespace. Cluster-scoped objects count under the empty name.
    pub(super) namespaces: Arc<BTreeMap<Text, u64>>,
    /// Counters by kind. All custom objects count under `None`.
    pub(super) kinds: Arc<BTreeMap<Option<Kind>, u64>>,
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

    pub(super) fn record_kind(&mut self, kind: Option<Kind>) {
        *Arc::make_mut(&mut self.kinds).entry(kind).or_default() += 1;
    }

    pub(super) fn record_object(&mut self, object: &Object) {
        let namespace = match object {
            Object::Event(event) => &event.about.namespace,
            other => other.meta().namespace(),
        };
        self.record_in(namespace);
        self.record_kind(match object {
            Object::Custom(_) => None,
            other => Kind::parse(other.kind()),
        });
        if namespace.is_empty() && !matches!(object, Object::Event(_) | Object::Custom(_)) {
            self.record_global();
        }
    }
}
