//! Read access to the world: objects by kind and key, and changes since a version.

use std::{collections::BTreeSet, ops::Bound, sync::Arc};

use serde_json::Value;

use super::{ObjectEvent, ObjectKey, StoredObject, World};
use crate::lab::kube::kinds::{ServedKind, of_kind};

impl World {
    /// Returns all objects of a kind, sorted by key.
    pub(crate) fn list(&self, kind: &ServedKind) -> Vec<Value> {
        self.scan(kind, |all| {
            all.map(|stored| stored.value().into_owned()).collect()
        })
    }

    /// Calls `visit` with all objects of a kind, sorted by key, without copying them.
    pub(crate) fn scan<T>(
        &self,
        kind: &ServedKind,
        visit: impl FnOnce(&mut dyn Iterator<Item = &StoredObject>) -> T,
    ) -> T {
        self.scan_in(kind, "", None, visit)
    }

    /// Like `scan`, but limited to one namespace (unless `namespace` is empty) and to keys after
    /// `after`.
    pub(crate) fn scan_in<T>(
        &self,
        kind: &ServedKind,
        namespace: &str,
        after: Option<&ObjectKey>,
        visit: impl FnOnce(&mut dyn Iterator<Item = &StoredObject>) -> T,
    ) -> T {
        let from = after.map_or_else(
            || Bound::Included((namespace.to_owned(), String::new())),
            |after| Bound::Excluded(after.clone()),
        );
        self.with(
            |state| match state.objects.get(&(kind.group, kind.plural)) {
                Some(table) => visit(
                    &mut table
                        .range((from, Bound::Unbounded))
                        .take_while(|((own, _), _)| namespace.is_empty() || *own == namespace)
                        .map(|(_, stored)| stored),
                ),
                None => visit(&mut std::iter::empty()),
            },
        )
    }

    /// Returns the objects of the named kind that match a predicate.
    pub(crate) fn matching(&self, kind: &str, predicate: impl Fn(&Value) -> bool) -> Vec<Value> {
        self.matching_in(kind, "", predicate)
    }

    /// Like `matching`, but without copying. For what the simulation reads at every step.
    pub(crate) fn shared(&self, kind: &str, predicate: impl Fn(&Value) -> bool) -> Vec<Arc<Value>> {
        self.select(kind, "", &predicate)
    }

    /// The body of `shared` and `matching_in`, compiled once for all their callers.
    fn select(
        &self,
        kind: &str,
        namespace: &str,
        predicate: &dyn Fn(&Value) -> bool,
    ) -> Vec<Arc<Value>> {
        of_kind(kind).map_or_else(Vec::new, |kind| {
            self.scan_in(kind, namespace, None, |all| {
                all.map(StoredObject::share)
                    .filter(|object| predicate(object))
                    .collect()
            })
        })
    }

    /// Returns all objects of the named kind.
    pub(crate) fn all(&self, kind: &str) -> Vec<Value> {
        of_kind(kind).map_or_else(Vec::new, |kind| self.list(kind))
    }

    /// Returns the pods on a node.
    pub(crate) fn on_node(&self, node: &str) -> Vec<Value> {
        self.with(|state| {
            let pods = state.objects.get(&("", "pods"));
            let keys = state.by_node.get(node).into_iter().flatten();
            keys.filter_map(|key| Some(pods?.get(key)?.value().into_owned()))
                .collect()
        })
    }

    /// Returns the keys of all objects of a kind.
    pub(crate) fn keys(&self, kind: &ServedKind) -> Vec<ObjectKey> {
        self.with(|state| {
            let table = state.objects.get(&(kind.group, kind.plural));
            table.map_or_else(Vec::new, |table| table.keys().cloned().collect())
        })
    }

    /// Returns one object.
    pub(crate) fn get(&self, kind: &ServedKind, namespace: &str, name: &str) -> Option<Value> {
        self.with(|state| {
            state
                .objects
                .get(&(kind.group, kind.plural))?
                .get(&(namespace.to_owned(), name.to_owned()))
                .map(|stored| stored.value().into_owned())
        })
    }

    /// Returns one object of the named kind.
    pub(crate) fn find(&self, kind: &str, namespace: &str, name: &str) -> Option<Value> {
        self.get(of_kind(kind)?, namespace, name)
    }

    /// Calls `visit` with one object of the named kind, without copying it.
    pub(crate) fn read<T>(
        &self,
        kind: &str,
        namespace: &str,
        name: &str,
        visit: impl FnOnce(&Value) -> T,
    ) -> Option<T> {
        let kind = of_kind(kind)?;
        let key = (namespace.to_owned(), name.to_owned());
        self.with(|state| {
            let stored = state.objects.get(&(kind.group, kind.plural))?.get(&key)?;
            Some(visit(&stored.value()))
        })
    }

    /// Returns the objects of the named kind in one namespace that match a predicate.
    pub(crate) fn matching_in(
        &self,
        kind: &str,
        namespace: &str,
        predicate: impl Fn(&Value) -> bool,
    ) -> Vec<Value> {
        let objects = self.select(kind, namespace, &predicate);
        objects.into_iter().map(Arc::unwrap_or_clone).collect()
    }

    /// Returns the changes to a kind since a version, or `None` if that version was compacted.
    pub(crate) fn since(&self, kind: &ServedKind, version: u64) -> Option<Vec<ObjectEvent>> {
        self.with(|state| {
            let expired = state.expired.get(&(kind.group, kind.plural));
            if version < state.expired_for_all || expired.is_some_and(|last| version < *last) {
                return None;
            }
            // Versions only increase, so older changes can be skipped.
            let from = state
                .changes
                .partition_point(|change| change.version <= version);
            let changes = state
                .changes
                .range(from..)
                .filter(|change| change.plural == kind.plural && change.group == kind.group);
            Some(changes.cloned().collect())
        })
    }

    /// Returns the oldest version that is still in the history.
    pub(crate) fn oldest(&self) -> u64 {
        self.with(|state| state.compacted)
    }

    /// Returns the keys of objects that changed since a version, or `None` if that version was
    /// compacted.
    pub(crate) fn touched_since(&self, version: u64) -> Option<BTreeSet<ObjectKey>> {
        self.with(|state| {
            if version < state.compacted {
                return None;
            }
            // The newest changes are at the end.
            let new = state
                .changes
                .iter()
                .rev()
                .take_while(|change| change.version > version);
            let metadata_field = |change: &ObjectEvent, field: &str| {
                change.object["metadata"][field]
                    .as_str()
                    .unwrap_or_default()
                    .to_owned()
            };
            Some(
                new.map(|change| {
                    (
                        metadata_field(change, "namespace"),
                        metadata_field(change, "name"),
                    )
                })
                .collect(),
            )
        })
    }
}
