//! The state that the watchers of one kind share if each may read only one namespace.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use crate::domain::{Denial, Freshness, Text};

/// Describes a kind that is readable in some namespaces only. It has no freshness until all of them
/// are listed, because the objects of the others would seem not to exist.
#[derive(Clone, Debug)]
pub(in crate::sources::kube) struct PartialAccess(Arc<Mutex<State>>);

#[derive(Debug)]
struct State {
    /// The namespaces that are watched, and whether each was listed.
    namespaces: BTreeMap<Text, bool>,
    /// The permission that is denied in the other namespaces. It names the last one that the user
    /// selected in vain, which is how the console learns of that.
    denial: Denial,
}

impl PartialAccess {
    pub(super) fn new(denial: Denial) -> Self {
        let namespaces = BTreeMap::new();
        Self(Arc::new(Mutex::new(State { namespaces, denial })))
    }

    /// Records that these namespaces are being listed.
    pub(super) fn add(&self, namespaces: &[Text]) {
        let pending = namespaces.iter().map(|name| (name.clone(), false));
        self.lock().namespaces.extend(pending);
    }

    /// Records that a namespace was listed. Returns the kind's freshness, if it has one.
    pub(super) fn listed(&self, namespace: &Text) -> Option<Freshness> {
        let mut state = self.lock();
        state.namespaces.insert(namespace.clone(), true);
        if state.denial.namespace == *namespace {
            state.denial.namespace = Text::default();
        }
        state.freshness()
    }

    /// Like [`Self::listed`], for a namespace that may not be read after all.
    pub(super) fn denied(&self, namespace: &Text, is_selected: bool) -> Option<Freshness> {
        let mut state = self.lock();
        state.namespaces.remove(namespace);
        if is_selected {
            state.denial.namespace = namespace.clone();
        }
        state.freshness()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl State {
    fn freshness(&self) -> Option<Freshness> {
        let namespaces = &self.namespaces;
        let denial = self.denial.clone();
        if namespaces.is_empty() {
            return Some(Freshness::Forbidden(denial));
        }
        let is_complete = namespaces.values().all(|is_listed| *is_listed);
        is_complete.then(|| Freshness::Partial(namespaces.keys().cloned().collect(), denial))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_counts_as_read_once_every_namespace_has_answered() {
        let [first, second, third] = ["a", "b", "c"].map(Text::from);
        let access = PartialAccess::new(Denial::default());
        access.add(&[first.clone(), second.clone(), third.clone()]);
        assert_eq!(access.listed(&first), None);
        assert_eq!(access.denied(&second, false), None);
        let freshness = access.listed(&third);
        assert_eq!(
            freshness,
            Some(Freshness::Partial(vec![first, third], Denial::default()))
        );
    }
}
