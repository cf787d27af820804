//! The objects that a change is known to delete. A name that stands for any object counts for none.

use std::collections::BTreeSet;

use crate::{
    domain::{Custom, Key, Kind, ObjectRef},
    gate::planner::impact::{context::ImpactContext, ownership::EVERY_NAME},
    insight::volumes::backup::{Coverage, SecretFacts},
};

pub(super) struct Removal<'a> {
    pub cx: &'a ImpactContext<'a>,
    /// The objects that are deleted without their dependents.
    pub alone: &'a [ObjectRef],
}

impl Removal<'_> {
    /// Returns the objects that the change itself names.
    pub(super) fn named(&self) -> impl Iterator<Item = &ObjectRef> {
        let roots = self.cx.deletion.roots().chain(self.alone);
        roots.filter(|root| root.key.name != EVERY_NAME)
    }

    pub(super) fn named_secrets(&self) -> BTreeSet<Key> {
        self.named()
            .filter(|root| root.kind == Kind::Secret.as_str())
            .map(|root| root.key.clone())
            .collect()
    }

    /// Whether an object is deleted with its dependents.
    pub(super) fn cascades_from(&self, object: &ObjectRef) -> bool {
        self.cx.deletion.certainly_includes(object)
    }

    pub(super) fn includes(&self, object: &ObjectRef) -> bool {
        self.alone.contains(object) || self.cascades_from(object)
    }

    /// Like [`Self::includes`], for a kind whose CRD only the object itself tells.
    pub(super) fn includes_custom(&self, object: &Custom) -> bool {
        self.includes(&object.reference()) || self.cx.deletion.includes_crd_of(object)
    }

    pub(super) fn includes_namespace(&self, name: &str) -> bool {
        self.includes(&ObjectRef::new(Kind::Namespace.as_str(), "", name))
    }

    /// Returns the backup of a Secret that outlives the change.
    pub(super) fn backup_of(&self, secret: &SecretFacts<'_>) -> Coverage {
        let backups = self.cx.backups;
        backups.check_secret(secret, &|backup| self.includes(backup))
    }
}
