//! All objects of one kind, sorted by namespace and name.

use std::{cmp::Ordering, hash::BuildHasher, sync::Arc};

use rustc_hash::FxBuildHasher;

use crate::domain::{CompactIter, HasMeta, Key, Recorder};

/// Maximum number of objects in a part. A part that grows beyond this is split in half.
const MAX_PART_LEN: usize = 128;

/// Consecutive objects of a table. A search reads the objects as little as possible, because they
/// are rarely in the CPU's cache.
#[derive(Debug)]
struct Part<T> {
    /// The key of the last object.
    last: Key,
    rows: Arc<Rows<T>>,
}

#[derive(Debug)]
struct Rows<T> {
    objects: Vec<Arc<T>>,
    /// The [`tag`] of each object.
    tags: Vec<u8>,
}

impl<T> Clone for Part<T> {
    fn clone(&self) -> Self {
        Self {
            last: self.last.clone(),
            rows: self.rows.clone(),
        }
    }
}

impl<T> Clone for Rows<T> {
    fn clone(&self) -> Self {
        Self {
            objects: self.objects.clone(),
            tags: self.tags.clone(),
        }
    }
}

impl<T: HasMeta> Part<T> {
    fn of(object: Arc<T>) -> Self {
        let last = object.meta().key.clone();
        let rows = Arc::new(Rows {
            tags: vec![tag(&last.namespace, &last.name)],
            objects: vec![object],
        });
        Self { last, rows }
    }

    fn position(&self, namespace: &str, name: &str) -> Option<usize> {
        let Rows { objects, tags } = &*self.rows;
        memchr::memchr_iter(tag(namespace, name), tags)
            .find(|at| compare(&objects[*at].meta().key, namespace, name).is_eq())
    }

    /// Returns the number of objects that are sorted before a key.
    fn count_before(&self, namespace: &str, name: &str) -> usize {
        let objects = &self.rows.objects;
        objects.partition_point(|object| compare(&object.meta().key, namespace, name).is_lt())
    }

    fn edit<R>(&mut self, edit: impl FnOnce(&mut Rows<T>) -> R) -> R {
        let result = edit(Arc::make_mut(&mut self.rows));
        if let Some(last) = self.rows.objects.last() {
            self.last = last.meta().key.clone();
        }
        result
    }

    /// Moves the second half of the objects to a new part.
    fn split(&mut self) -> Self {
        let last = self.last.clone();
        let rows = self.edit(|rows| {
            let second = Rows {
                objects: rows.objects.split_off(MAX_PART_LEN / 2),
                tags: rows.tags.split_off(MAX_PART_LEN / 2),
            };
            rows.objects.shrink_to_fit();
            rows.tags.shrink_to_fit();
            Arc::new(second)
        });
        Self { last, rows }
    }
}

/// Hashes a key to one byte, which rules out nearly all other objects of a part.
fn tag(namespace: &str, name: &str) -> u8 {
    FxBuildHasher.hash_one((namespace, name)).to_le_bytes()[0]
}

fn compare(key: &Key, namespace: &str, name: &str) -> Ordering {
    // Objects from one source share their namespace strings.
    if std::ptr::eq(&*key.namespace, namespace) {
        key.name.as_str().cmp(name)
    } else {
        (&*key.namespace, &*key.name).cmp(&(namespace, name))
    }
}

/// Objects of one kind, keyed by their own metadata. Cloning is cheap: clones share the data, and a
/// change copies only the part that contains the changed object.
#[derive(Clone, Debug)]
pub struct Table<T> {
    /// Sorted. No part is empty.
    parts: Arc<Vec<Part<T>>>,
    len: usize,
    pub(super) recorder: Recorder,
}

impl<T> Default for Table<T> {
    fn default() -> Self {
        Self {
            parts: Arc::default(),
            len: 0,
            recorder: Recorder::default(),
        }
    }
}

impl<T> Table<T> {
    /// Whether this is an unchanged clone of another table.
    pub(crate) fn is_clone_of(&self, other: &Self) -> bool {
        Arc::ptr_eq(&self.parts, &other.parts)
    }
}

impl<T: HasMeta> Table<T> {
    /// Inserts an object and returns the one it replaces.
    pub fn put(&mut self, object: Arc<T>) -> Option<Arc<T>> {
        let Key { namespace, name } = &object.meta().key;
        let nth = self.part_of(namespace, name);
        let parts = Arc::make_mut(&mut self.parts);
        let is_last = nth == parts.len();
        if let Some(part) = parts.get_mut(nth)
            && let Some(at) = part.position(namespace, name)
        {
            let rows = Arc::make_mut(&mut part.rows);
            return Some(std::mem::replace(&mut rows.objects[at], object));
        }
        self.len += 1;
        let has_room = |part: &Part<T>| part.rows.objects.len() < MAX_PART_LEN;
        if is_last && !parts.last().is_some_and(has_room) {
            // Lists arrive sorted, so start a new part and leave the last one full.
            parts.push(Part::of(object));
            return None;
        }
        let nth = nth - usize::from(is_last);
        let part = &mut parts[nth];
        let at = part.count_before(namespace, name);
        let tag = tag(namespace, name);
        part.edit(|rows| {
            rows.objects.insert(at, object);
            rows.tags.insert(at, tag);
        });
        if part.rows.objects.len() > MAX_PART_LEN {
            let second = part.split();
            parts.insert(nth + 1, second);
        }
        None
    }

    /// Removes and returns an object.
    pub fn remove(&mut self, key: &Key) -> Option<Arc<T>> {
        let nth = self.part_of(&key.namespace, &key.name);
        let at = self.parts.get(nth)?.position(&key.namespace, &key.name)?;
        self.len -= 1;
        let parts = Arc::make_mut(&mut self.parts);
        let object = parts[nth].edit(|rows| {
            rows.tags.remove(at);
            rows.objects.remove(at)
        });
        if parts[nth].rows.objects.is_empty() {
            parts.remove(nth);
        }
        Some(object)
    }

    /// Returns the object with the given key.
    pub fn get(&self, key: &Key) -> Option<&Arc<T>> {
        self.find(&key.namespace, &key.name)
    }

    /// Returns the object with the given namespace and name.
    pub fn find(&self, namespace: &str, name: &str) -> Option<&Arc<T>> {
        self.recorder.namespace(namespace);
        let part = self.parts.get(self.part_of(namespace, name))?;
        Some(&part.rows.objects[part.position(namespace, name)?])
    }

    /// Returns the index of the first part that does not end before a key, or the number of parts.
    fn part_of(&self, namespace: &str, name: &str) -> usize {
        self.parts
            .partition_point(|part| compare(&part.last, namespace, name).is_lt())
    }

    /// Iterates over all objects, sorted by namespace and name.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = &Arc<T>> {
        if self.is_cluster_scoped() {
            self.recorder.namespace("")
        } else {
            self.recorder.whole_table()
        }
        CompactIter(self.parts.iter().flat_map(|part| part.rows.objects.iter()))
    }

    /// Whether it has objects, and none of them has a namespace.
    pub(super) fn is_cluster_scoped(&self) -> bool {
        self.parts
            .last()
            .is_some_and(|part| part.last.namespace.is_empty())
    }

    /// Returns an object, to learn about its kind. That does not count as reading the table.
    pub(super) fn example(&self) -> Option<&Arc<T>> {
        self.parts.first()?.rows.objects.first()
    }

    /// Iterates over the objects of one namespace, sorted by name.
    pub fn in_namespace(&self, namespace: &str) -> impl Iterator<Item = &Arc<T>> {
        self.recorder.namespace(namespace);
        let parts = &self.parts[self.part_of(namespace, "")..];
        let first = parts.first();
        let skipped = first.map_or(0, |part| part.count_before(namespace, ""));
        let objects = parts
            .iter()
            .enumerate()
            .flat_map(move |(nth, part)| &part.rows.objects[if nth == 0 { skipped } else { 0 }..])
            .take_while(move |object| *object.meta().key.namespace == *namespace);
        CompactIter(objects)
    }

    /// All keys.
    pub fn keys(&self) -> impl Iterator<Item = &Key> {
        self.iter().map(|object| &object.meta().key)
    }

    /// Returns the number of objects.
    pub const fn len(&self) -> usize {
        self.len
    }

    /// Whether the table is empty.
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
            for key in (0..600).map(|number| object(number, 0).meta.key.clone()) {
                prop_assert_eq!(table.get(&key), map.get(&key));
            }
            prop_assert!(before.is_empty());
        }
    }

    #[test]
    fn objects_that_arrive_sorted_fill_their_parts() {
        let mut table = Table::default();
        let objects: Vec<_> = (0..300).map(|nth| object(nth * 7, 1)).collect();
        for object in &objects {
            table.put(object.clone());
        }
        assert_eq!(table.parts.len(), objects.len().div_ceil(MAX_PART_LEN));
        assert!(
            objects
                .iter()
                .all(|object| table.get(&object.meta.key) == Some(object))
        );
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
