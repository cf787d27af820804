//! Read access to the world: objects by kind and key, and changes since a version.

use std::{borrow::Cow, collections::BTreeSet, ops::Bound};

use serde_json::Value;

use super::{Change, Held, Place, World};
use crate::lab::kube::kinds::{Served, of_kind};

impl World {
    /// Returns all objects of a kind, sorted by key.
    #[must_use]
    pub fn list(&self, kind: &Served) -> Vec<Value> {
        self.look(kind, |all| {
            all.map(|held| held.value().into_owned()).collect()
        })
    }

    /// Calls `visit` with all objects of a kind, sorted by key, without copying them.
    pub fn look<T>(
        &self,
        kind: &Served,
        look: impl FnOnce(&mut dyn Iterator<Item = &Held>) -> T,
    ) -> T {
        self.look_in(kind, "", None, look)
    }

    /// Like `scan`, but limited to one namespace (unless `namespace` is empty) and to keys after
    /// `after`.
    pub fn look_in<T>(
        &self,
        kind: &Served,
        namespace: &str,
        after: Option<&Place>,
        look: impl FnOnce(&mut dyn Iterator<Item = &Held>) -> T,
    ) -> T {
        let from = after.map_or_else(
            || Bound::Included((namespace.to_owned(), String::new())),
            |after| Bound::Excluded(after.clone()),
        );
        self.with(
            |state| match state.objects.get(&(kind.group, kind.plural)) {
                Some(table) => look(
                    &mut table
                        .range((from, Bound::Unbounded))
                        .take_while(|(place, _)| namespace.is_empty() || place.0 == namespace)
                        .map(|(_, held)| held),
                ),
                None => look(&mut std::iter::empty()),
            },
        )
    }

    /// Returns the objects of the named kind that match a predicate.
    #[must_use]
    pub fn some(&self, kind: &str, wanted: impl Fn(&Value) -> bool) -> Vec<Value> {
        of_kind(kind).map_or_else(Vec::new, |kind| {
            self.look(kind, |all| {
                all.map(Held::value)
                    .filter(|one| wanted(one))
                    .map(Cow::into_owned)
                    .collect()
            })
        })
    }

    /// Returns all objects of the named kind.
    #[must_use]
    pub fn all(&self, kind: &str) -> Vec<Value> {
        of_kind(kind).map_or_else(Vec::new, |kind| self.list(kind))
    }

    /// Returns the pods on a node.
    #[must_use]
    pub fn on_node(&self, node: &str) -> Vec<Value> {
        self.with(|state| {
            let pods = state.objects.get(&("", "pods"));
            let places = state.by_node.get(node).into_iter().flatten();
            places
                .filter_map(|place| Some(pods?.get(place)?.value().into_owned()))
                .collect()
        })
    }

    /// Returns the keys of all objects of a kind.
    #[must_use]
    pub fn places(&self, kind: &Served) -> Vec<Place> {
        self.with(|state| {
            let table = state.objects.get(&(kind.group, kind.plural));
            table.map_or_else(Vec::new, |table| table.keys().cloned().collect())
        })
    }

    /// Returns one object.
    #[must_use]
    pub fn get(&self, kind: &Served, namespace: &str, name: &str) -> Option<Value> {
        self.with(|state| {
            state
                .objects
                .get(&(kind.group, kind.plural))?
                .get(&(namespace.to_owned(), name.to_owned()))
                .map(|held| held.value().into_owned())
        })
    }

    /// Returns one object of the named kind.
    #[must_use]
    pub fn find(&self, kind: &str, namespace: &str, name: &str) -> Option<Value> {
        self.get(of_kind(kind)?, namespace, name)
    }

    /// Returns the changes to a kind since a version, or `None` if that version was compacted.
    #[must_use]
    pub fn since(&self, kind: &Served, version: u64) -> Option<Vec<Change>> {
        self.with(|state| {
            if version < state.compacted {
                return None;
            }
            // Versions only increase, so older changes can be skipped.
            let from = state.changes.partition_point(|one| one.version <= version);
            let changes = state
                .changes
                .range(from..)
                .filter(|one| one.plural == kind.plural && one.group == kind.group);
            Some(changes.cloned().collect())
        })
    }

    /// Returns the oldest version that is still in the history.
    #[must_use]
    pub fn oldest(&self) -> u64 {
        self.with(|state| state.compacted)
    }

    /// Returns the keys of objects that changed since a version, or `None` if that version was
    /// compacted.
    #[must_use]
    pub fn touched_since(&self, version: u64) -> Option<BTreeSet<Place>> {
        self.with(|state| {
            if version < state.compacted {
                return None;
            }
            // The newest changes are at the end.
            let new = state
                .changes
                .iter()
                .rev()
                .take_while(|one| one.version > version);
            let word = |one: &Change, field: &str| {
                one.object["metadata"][field]
                    .as_str()
                    .unwrap_or_default()
                    .to_owned()
            };
            Some(
                new.map(|one| (word(one, "namespace"), word(one, "name")))
                    .collect(),
            )
        })
    }
}
