//! A stable sort that is compiled once.
//!
//! The standard library's sorts are compiled again for every element type and every closure, at several
//! kilobytes each. These methods sort indices through a `dyn` comparator instead. That costs an
//! allocation and an indirect call, so code that runs for every object uses the standard sorts.

use std::{cmp::Ordering, hash::Hash};

use itertools::Itertools;

/// Keeps the first of equal items, in their order.
pub(crate) fn distinct<T: Clone + Eq + Hash>(
    items: impl IntoIterator<Item = T>,
) -> impl Iterator<Item = T> {
    items.into_iter().unique()
}

/// Keeps the first item with each key.
pub(crate) fn distinct_by<T, K: Eq + Hash>(
    items: impl IntoIterator<Item = T>,
    key: impl Fn(&T) -> K,
) -> impl Iterator<Item = T> {
    items.into_iter().unique_by(key)
}

/// The stable sorts of a slice, with one copy of the algorithm for all callers.
pub(crate) trait CompactSort<T> {
    fn compact_sort_by(&mut self, compare: impl FnMut(&T, &T) -> Ordering);

    /// Computes each key only once.
    fn compact_sort_by_cached_key<K: Ord>(&mut self, key: impl FnMut(&T) -> K);

    fn compact_sort_by_key<K: Ord>(&mut self, mut key: impl FnMut(&T) -> K) {
        self.compact_sort_by(|a, b| key(a).cmp(&key(b)));
    }

    fn compact_sort(&mut self)
    where
        T: Ord,
    {
        self.compact_sort_by(T::cmp);
    }
}

impl<T> CompactSort<T> for [T] {
    fn compact_sort_by(&mut self, mut compare: impl FnMut(&T, &T) -> Ordering) {
        let order = sorted_indices(self.len(), &mut |a, b| compare(&self[a], &self[b]));
        permute(order, &mut |a, b| self.swap(a, b));
    }

    fn compact_sort_by_cached_key<K: Ord>(&mut self, key: impl FnMut(&T) -> K) {
        if self.len() < 2 {
            return;
        }
        let keys: Vec<K> = self.iter().map(key).collect();
        let order = sorted_indices(keys.len(), &mut |a, b| keys[a].cmp(&keys[b]));
        permute(order, &mut |a, b| self.swap(a, b));
    }
}

/// Returns, for each position, the index of the element that belongs there. The result is empty if
/// there is nothing to sort.
#[inline(never)]
fn sorted_indices(len: usize, compare: &mut dyn FnMut(usize, usize) -> Ordering) -> Vec<usize> {
    if len < 2 {
        return Vec::new();
    }
    let mut order: Vec<usize> = (0..len).collect();
    order.sort_by(|a, b| compare(*a, *b));
    order
}

/// Moves the elements into `order`, one cycle of the permutation at a time.
#[inline(never)]
fn permute(mut order: Vec<usize>, swap: &mut dyn FnMut(usize, usize)) {
    for start in 0..order.len() {
        let mut at = start;
        loop {
            // A position that names itself is done.
            let from = std::mem::replace(&mut order[at], at);
            if from == start {
                break;
            }
            swap(at, from);
            at = from;
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn the_order_equals_that_of_the_standard_stable_sort(
            pairs in prop::collection::vec((0..8_u8, any::<u8>()), 0..100),
        ) {
            let (mut expected, mut by_key, mut cached) = (pairs.clone(), pairs.clone(), pairs);
            expected.sort_by_key(|pair| pair.0);
            by_key.compact_sort_by_key(|pair| pair.0);
            cached.compact_sort_by_cached_key(|pair| pair.0);
            prop_assert_eq!(&by_key, &expected);
            prop_assert_eq!(&cached, &expected);
            expected.sort_unstable();
            by_key.compact_sort();
            prop_assert_eq!(by_key, expected);
        }
    }
}
