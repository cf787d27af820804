//! Objects that were read for one change, because the inventory does not watch their kinds.

use super::Inventory;
use crate::domain::{Kind, Object, ObjectRef};

/// Objects that are added to a copy of the inventory while a change is planned.
#[derive(Clone, Debug, Default)]
pub(crate) struct Supplement {
    pub objects: Vec<Object>,
    /// What could not be read, each with the reason.
    pub unread: Vec<String>,
}

impl Inventory {
    /// Whether an object must be read before a change to it is planned. Kinds outside [`Kind`] are not
    /// watched, or may be polled rarely.
    pub(crate) fn needs_supplement(&self, object: &ObjectRef) -> bool {
        !self.is_dump()
            && self.api_kind(&object.kind).is_some()
            && (Kind::parse(&object.kind).is_none() || self.object(object).is_none())
    }

    /// Returns a copy that also has the objects of a supplement.
    pub(crate) fn with_supplement(&self, supplement: &Supplement) -> Self {
        let mut inventory = self.clone();
        for object in &supplement.objects {
            inventory.put(object.clone());
        }
        inventory
    }
}
