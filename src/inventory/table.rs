//! All objects of one kind, sorted by namespace and name.

use std::{cmp::Ordering, sync::Arc};

use crate::domain::{HasMeta, Key};

/// Maximum number of objects in a part. A part that grows beyond this is split in half.
const MAX_PART_LEN: usize = 128;

type Part<T> = Arc<Vec<Arc<T>>>;

/// Objects of one kind, keyed by their own metadata. Cloning is cheap: clones share the data, and a
/// change copies only the part that contains the changed object.
#[derive(Clone, Debug)]
pub struct Table<T> {
    /// Sorted. No part is empty.
    parts: Arc<Vec<Part<T>>>,
    len: usize,
}

impl<T> Default for Table<T> {
    fn default() -> Self {
        Self {
            parts: Arc::default(),
            len: 0,
        }
    }
}

impl<T> Table<T> {
    /// Whether this is an unchanged clone of another table.
    pub(crate) fn is_clone_of(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.parts, &other.parts)
    }
}

/// The position of an object, or the position at which it would be inserted.
struct TablePosition {
    part: usize,
    index: usize,
    found: bool,
}

fn compare<T: HasMeta>(object: &T, namespace: &str, name: &str) -> Ordering {
    let key = &object.meta().key;
    // Objects from one source share their namespace strings.
    let shared = std::ptr::eq(&*key.namespace, namespace);
    if shared {
        key.name.as_str().cmp(name)
    } else {
        (&*key.namespace, &*key.name).cmp(&(namespace, name))
    }
}

impl<T: HasMeta> Table<T> {
    /// Inserts an object and returns the one it replaces.
    pub fn put(&mut self, object: Arc<T>) -> Option<Arc<T>> {
        let key = &object.meta().key;
        let position = self.locate(&key.namespace, &key.name);
        let parts = Arc::make_mut(&mut self.parts);
        if position.found {
            let part = Arc::make_mut(&mut parts[position.part]);
            return Some(std::mem::replace(&mut part[position.index], object));
        }
        self.len += 1;
        if position.part == parts.len()
            || (position.index == MAX_PART_LEN && position.part + 1 == parts.len())
        {
            // Lists arrive sorted, so start a new part and leave the last one full.
            parts.push(Arc::new(vec![object]));
            return None;
        }
        let part = Arc::make_mut(&mut parts[position.part]);
        part.insert(position.index, object);
        if part.len() > MAX_PART_LEN {
            let second = part.split_off(MAX_PART_LEN / 2);
            part.shrink_to_fit();
            parts.insert(position.part + 1, Arc::new(second));
        }
        None
    }

    /// Removes and returns an object.
    pub fn remove(&mut self, key: &Key) -> Option<Arc<T>> {
        let position = self.locate(&key.namespace, &key.name);
        if !position.found {
            return None;
        }
        self.len -= 1;
        let parts = Arc::make_mut(&mut self.parts);
        let part = Arc::make_mut(&mut parts[position.part]);
        let object = part.remove(position.index);
        if part.is_empty() {
            parts.remove(position.part);
        }
        Some(object)
    }

    /// Returns the object with the given key.
    #[must_use]
    pub fn get(&self, key: &Key) -> Option<&Arc<T>> {
        self.find(&key.namespace, &key.name)
    }

    /// Returns the object with the given namespace and name.
    #[must_use]
    pub fn find(&self, namespace: &str, name: &str) -> Option<&Arc<T>> {
        let position = self.locate(namespace, name);
        position
            .found
            .then(|| &self.parts[position.part][position.index])
    }

    fn locate(&self, namespace: &str, name: &str) -> TablePosition {
        // Find the first part whose last object is not less than the key, or else the last part.
        let part = self.parts.partition_point(|part| {
            part.last()
                .is_some_and(|last| compare(&**last, namespace, name) == Ordering::Less)
        });
        let part = part.min(self.parts.len().saturating_sub(1));
        let found = self.parts.get(part).map_or(Err(0), |objects| {
            objects.binary_search_by(|object| compare(&**object, namespace, name))
        });
        TablePosition {
            part,
            index: found.unwrap_or_else(|at| at),
            found: found.is_ok(),
        }
    }

    /// Iterates over all objects, sorted by namespace and name.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Arc<T>> {
        self.parts.iter().flat_map(|part| part.iter())
    }

    /// Iterates over the objects of one namespace, sorted by name.
    pub fn in_namespace<'a>(&'a self, namespace: &'a str) -> impl Iterator<Item = &'a Arc<T>> {
        let from = self.locate(namespace, "");
        self.parts[from.part.min(self.parts.len())..]
            .iter()
            .enumerate()
            .flat_map(move |(nth, part)| &part[if nth == 0 { from.index } else { 0 }..])
            .take_while(move |object| *object.meta().key.namespace == *namespace)
    }

    /// All keys.
    pub fn keys(&self) -> impl Iterator<Item = &Key> {
        self.iter().map(|object| &object.meta().key)
    }

    /// Returns the number of objects.
    #[must_use]
    pub const fn len(&self) -> usize {
        self.len
    }

    /// Whether the table is empty.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        self.len == 0
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use proptest::prelude::*;

    use super::*;
    use crate::domain::{Meta, Namespace};

    fn object(number: u16, version: usize) -> Arc<Namespace> {
        Arc::new(Namespace {
            meta: Meta {
                key: Key::new(&format!("n{}", number % 7), &format!("{number:05}")),
                resource_version: version.to_string().into(),
                ..Meta::default()
            },
            ..Namespace::default()
        })
    }

    proptest! {
        #[test]
        fn it_holds_what_a_map_would_hold(steps in prop::collection::vec((0u16..600, any::<bool>()), 0..1500)) {
            let mut map = BTreeMap::new();
            let mut table = Table::default();
            let before = table.clone();
            for (version, (number, put)) in steps.into_iter().enumerate() {
                let object = object(number, version);
                let key = object.meta.key.clone();
                let (old, expected) = if put {
                    (table.put(object.clone()), map.insert(key, object))
                } else {
                    (table.remove(&key), map.remove(&key))
                };
                prop_assert_eq!(old, expected);
            }
            prop_assert_eq!(table.len(), map.len());
            prop_assert!(table.iter().eq(map.values()));
            prop_assert!(table.iter().rev().eq(map.values().rev()));
            for nth in 0..8 {
                let namespace = format!("n{nth}");
                let expected = map.values().filter(|object| *object.meta.key.namespace == *namespace);
                prop_assert!(table.in_namespace(&namespace).eq(expected));
            }
            prop_assert!(map.keys().all(|key| table.get(key).is_some()));
            prop_assert!(before.is_empty());
        }
    }

    #[test]
    fn clone_is_unaffected_by_later_changes() {
        let mut table = Table::default();
        for number in 0..1000 {
            table.put(object(number, 1));
        }
        let copy = table.clone();
        for number in 0..1000 {
            table.put(object(number, 2));
        }
        assert!(
            copy.iter()
                .all(|object| &*object.meta.resource_version == "1")
        );
        assert!(
            table
                .iter()
                .all(|object| &*object.meta.resource_version == "2")
        );
    }
}
