//! Pointer-sized shared strings and lists, and the string interner.

use std::{ops::Deref, sync::Arc};

use hashbrown::HashSet;
use thin_vec::ThinVec;

/// A string shared by many objects. The empty string does not allocate.
pub type Text = arcstr::ArcStr;

/// A list owned by one object. Most are empty, and an empty list does not allocate.
pub(crate) type List<T> = ThinVec<T>;

/// Collects into a [`List`] without spare capacity. `collect` reserves room for at least four items,
/// and most lists have one.
pub(crate) trait CollectList: Iterator + Sized {
    fn collect_list(self) -> List<Self::Item> {
        let (at_least, at_most) = self.size_hint();
        let mut list = List::with_capacity(at_most.unwrap_or(at_least));
        list.extend(self);
        list.shrink_to_fit();
        list
    }
}

impl<I: Iterator> CollectList for I {}

/// An immutable list shared by equal objects.
#[derive(Clone, Debug, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Shared<T>(Option<Arc<ThinVec<T>>>);

impl<T> Default for Shared<T> {
    fn default() -> Self {
        Self(None)
    }
}

impl<T> Deref for Shared<T> {
    type Target = [T];

    fn deref(&self) -> &[T] {
        self.0.as_ref().map_or(&[], |list| list.as_slice())
    }
}

impl<T> FromIterator<T> for Shared<T> {
    fn from_iter<I: IntoIterator<Item = T>>(items: I) -> Self {
        let list = items.into_iter().collect_list();
        Self((!list.is_empty()).then(|| Arc::new(list)))
    }
}

impl<T> From<Vec<T>> for Shared<T> {
    fn from(list: Vec<T>) -> Self {
        list.into_iter().collect()
    }
}

impl<'a, T> IntoIterator for &'a Shared<T> {
    type Item = &'a T;
    type IntoIter = std::slice::Iter<'a, T>;

    fn into_iter(self) -> Self::IntoIter {
        self.iter()
    }
}

/// Gives equal strings one allocation.
///
/// Names, images, labels and reasons repeat thousands of times in a cluster; the decoder keeps
/// one interner for as long as its source runs.
#[derive(Debug, Default)]
pub(crate) struct Interner {
    seen: HashSet<Text>,
}

impl Interner {
    /// Creates an empty interner.
    pub(crate) fn new() -> Self {
        Self::default()
    }

    /// Returns the interned copy of `text`.
    pub(crate) fn text(&mut self, text: &str) -> Text {
        if text.is_empty() {
            return Text::new();
        }
        self.seen
            .get_or_insert_with(text, |text| Text::from(text))
            .clone()
    }

    /// Returns the interned copy of `text`, if there is one.
    pub(crate) fn get(&self, text: &str) -> Option<Text> {
        self.seen.get(text).cloned()
    }

    /// Returns the interned copy of `text`, or `None` if it is empty. Kubernetes represents absent
    /// strings as empty.
    pub(crate) fn some(&mut self, text: &str) -> Option<Text> {
        (!text.is_empty()).then(|| self.text(text))
    }

    /// Drops the strings that only this interner still references.
    pub(crate) fn sweep(&mut self) {
        self.seen
            .retain(|text| Text::strong_count(text).is_none_or(|count| count > 1));
    }

    /// Returns the number of distinct strings.
    pub(crate) fn len(&self) -> usize {
        self.seen.len()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_strings_share_one_allocation_until_swept() {
        let mut interner = Interner::new();
        let a = interner.text("truenas-nfs");
        let b = interner.text("truenas-nfs");
        assert!(Text::ptr_eq(&a, &b));
        drop((a, b));
        interner.sweep();
        assert_eq!(interner.len(), 0);
    }

    #[test]
    fn a_collected_list_has_no_spare_capacity() {
        assert_eq!((0..1).collect_list().capacity(), 1);
        assert_eq!((0..9).filter(|n| n % 2 == 0).collect_list().capacity(), 5);
    }

    #[test]
    fn a_shared_list_is_one_pointer_and_an_empty_one_is_none() {
        assert_eq!(size_of::<Shared<Text>>(), size_of::<usize>());
        let empty = Shared::<Text>::from(Vec::new());
        assert_eq!(empty, Shared::default());
        assert!(empty.is_empty());
    }
}
