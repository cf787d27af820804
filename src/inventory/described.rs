//! The objects that are known only from `oc describe` text, which leaves out many fields.

use std::sync::Arc;

use super::Inventory;
use crate::domain::{Kind, ObjectRef};

impl Inventory {
    /// Records that an object is known only from its description.
    pub(crate) fn mark_described(&mut self, object: ObjectRef) {
        Arc::make_mut(&mut self.described).insert(object);
    }

    /// Whether an object is known only from its description, so that a field which it lacks may be
    /// set all the same.
    pub(crate) fn is_described(&self, object: &ObjectRef) -> bool {
        self.described.contains(object)
    }

    /// The objects that are known only from their descriptions.
    pub(crate) fn described(&self) -> impl Iterator<Item = &ObjectRef> {
        self.described.iter()
    }

    /// Whether any object is known only from its description.
    pub(crate) fn has_descriptions(&self) -> bool {
        !self.described.is_empty()
    }

    /// Whether the objects of a kind are descriptions, and so need not be all that exist.
    pub(crate) fn is_only_described(&self, kind: Kind) -> bool {
        let first = ObjectRef::new(kind.as_str(), "", "");
        let next = self.described.range(first..).next();
        next.is_some_and(|object| object.kind == kind.as_str()) && !self.is_listed(kind.as_str())
    }

    /// Whether a dump has descriptions, and no list of a kind.
    pub(crate) fn is_unlisted_in_paste(&self, kind: Kind) -> bool {
        self.has_descriptions() && !self.is_listed(kind.as_str())
    }
}
