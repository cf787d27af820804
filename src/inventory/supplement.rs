//! Objects that are read for one change, and go into a copy of the inventory.

use std::{collections::BTreeSet, sync::Arc};

use super::{Inventory, ObjectChange, Update};
use crate::domain::{Key, Kind, KindStatus, Lookup, Object, ObjectRef, Text};

/// Objects that are added to a copy of the inventory while a change is planned.
#[derive(Clone, Debug, Default)]
pub struct Supplement {
    pub objects: Vec<Object>,
    /// The kinds of which all objects are among them.
    pub kinds: Vec<KindStatus>,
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

    /// Records the server's answer on whether an object exists.
    pub(crate) fn set_checked(&mut self, object: ObjectRef, answer: Lookup<()>) {
        Arc::make_mut(&mut self.checked).insert(object, answer);
    }

    pub(crate) fn was_checked(&self, object: &ObjectRef) -> bool {
        self.checked.contains_key(object)
    }

    /// Replaces the objects of a kind, in one namespace unless it is empty.
    pub(crate) fn replace_all(&mut self, kind: &str, namespace: &str, objects: Vec<Object>) {
        if let Some(kind) = Kind::parse(kind) {
            let keys = objects
                .iter()
                .map(|object| object.meta().key.clone())
                .collect();
            let namespace = (!namespace.is_empty()).then(|| namespace.into());
            self.apply(Update::Listed {
                kind,
                namespace,
                keys,
            });
        } else {
            let known = self.objects_of_kind(kind);
            for object in known
                .iter()
                .filter(|object| namespace.is_empty() || object.key.namespace == namespace)
            {
                self.forget(object);
            }
        }
        for object in objects {
            self.put(object);
        }
    }

    /// Removes an object of any kind.
    pub(crate) fn forget(&mut self, object: &ObjectRef) {
        let key = object.key.clone();
        self.apply(Update::Changes(vec![match Kind::parse(&object.kind) {
            Some(kind) => ObjectChange::Gone(kind, key),
            None => ObjectChange::GoneCustom(object.kind.clone(), key),
        }]));
    }

    /// Returns a copy that also has the objects of a supplement.
    pub(crate) fn with_supplement(&self, supplement: &Supplement) -> Self {
        let mut inventory = self.clone();
        for object in &supplement.objects {
            inventory.put(object.clone());
        }
        for status in &supplement.kinds {
            inventory.put_kind(status.clone());
        }
        inventory
    }
}

/// What a plan rests on, and is read from the server before it is sent.
#[derive(Debug, Default)]
pub(crate) struct Basis {
    /// Kinds, each with a namespace. An empty one stands for the whole cluster.
    pub lists: BTreeSet<(Text, Text)>,
    pub objects: BTreeSet<ObjectRef>,
    /// The objects of which only their existence counts.
    pub required: BTreeSet<ObjectRef>,
    /// The VMIs whose logs are read, to see whether their guests hang.
    pub guests: BTreeSet<Key>,
    /// Whether the keys of Sealed Secrets are listed again. It comes only with other lists.
    pub has_sealing_keys: bool,
}

impl Basis {
    pub(crate) fn is_empty(&self) -> bool {
        self.lists.is_empty()
            && self.objects.is_empty()
            && self.required.is_empty()
            && self.guests.is_empty()
    }
}
