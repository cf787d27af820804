//! The difference between two versions of a list of shared objects.
//!
//! Objects are compared by address. An unchanged object is never read, because it is rarely in the
//! CPU's cache.

use std::sync::Arc;

use rustc_hash::FxHashMap;

/// The new index of an object that was removed or replaced.
const REMOVED: u32 = u32::MAX;
/// How many earlier objects are searched for one that is not the next. The search widens with each
/// miss, so it gets past any number of removed objects.
const LOOKAHEAD: usize = 8;

/// The objects that were added to a list and removed from it. The others keep their order.
#[derive(Debug, Default)]
pub(in crate::tui::table) struct Diff {
    /// The new index of each earlier object, or [`REMOVED`].
    moved: Vec<u32>,
    /// The indices of the added objects, ascending.
    added: Vec<u32>,
    len: u32,
    /// Whether a kept object has another index now.
    has_shifted: bool,
}

impl Diff {
    /// Compares `old` with the objects that `each` yields, and returns the added ones too. Unless
    /// `may_keep` is set, all objects count as replaced.
    pub(super) fn between<T>(
        old: &[Arc<T>],
        may_keep: bool,
        each: impl FnOnce(&mut dyn FnMut(&Arc<T>)),
    ) -> (Self, Vec<Arc<T>>) {
        let mut diff = Self::default();
        let mut added = Vec::new();
        diff.moved.reserve(old.len());
        let candidates = if may_keep { old } else { &[] };
        let mut ahead = FxHashMap::default();
        let mut indexed = 0;
        let mut misses = 0;
        each(&mut |object| {
            let next = diff.moved.len();
            let found = match candidates.get(next) {
                Some(expected) if Arc::ptr_eq(expected, object) => Some(next),
                Some(_) => {
                    let end = (next + LOOKAHEAD + 2 * misses).min(candidates.len());
                    let unseen = indexed.max(next)..end;
                    ahead.extend(unseen.map(|at| (Arc::as_ptr(&candidates[at]).addr(), at)));
                    indexed = indexed.max(end);
                    let found = ahead.get(&Arc::as_ptr(object).addr());
                    found.copied().filter(|at| *at >= next)
                }
                None => None,
            };
            if let Some(at) = found {
                diff.moved.resize(at, REMOVED);
                diff.moved.push(diff.len);
                diff.has_shifted |= at != diff.len as usize;
                misses = 0;
            } else {
                diff.added.push(diff.len);
                added.push(object.clone());
                misses += 1;
            }
            diff.len += 1;
        });
        diff.moved.resize(old.len(), REMOVED);
        (diff, added)
    }

    /// Returns the length of the new list.
    pub(super) const fn len(&self) -> u32 {
        self.len
    }

    /// Returns the indices of the added objects in the new list, ascending.
    pub(super) fn added(&self) -> &[u32] {
        &self.added
    }

    /// Returns the indices of the removed objects in the old list.
    pub(super) fn removed(&self) -> impl Iterator<Item = usize> {
        (0..self.moved.len()).filter(|at| self.moved[*at] == REMOVED)
    }

    /// Returns the new index of an object, unless it was removed.
    pub(super) fn new_index(&self, old: u32) -> Option<u32> {
        Some(*self.moved.get(old as usize)?).filter(|new| *new != REMOVED)
    }

    /// Updates a list that has a value for each object. `added` yields those of the added objects.
    pub(super) fn apply<V>(&self, values: &mut Vec<V>, mut added: impl Iterator<Item = V>) {
        let len = self.len as usize;
        if !self.has_shifted && values.len() == len {
            for (at, value) in self.added.iter().zip(added) {
                values[*at as usize] = value;
            }
            return;
        }
        let old = std::mem::replace(values, Vec::with_capacity(len));
        for (value, new) in old.into_iter().zip(&self.moved) {
            if *new != REMOVED {
                let gap = *new as usize - values.len();
                if gap > 0 {
                    values.extend(added.by_ref().take(gap));
                }
                values.push(value);
            }
        }
        let rest = len - values.len();
        values.extend(added.take(rest));
    }

    /// Like [`Self::apply`], for a cache that is empty until it is used. Added objects get the
    /// default value.
    pub(in crate::tui::table) fn apply_to_cache<V: Default>(&self, values: &mut Vec<V>) {
        if !values.is_empty() {
            self.apply(values, std::iter::repeat_with(V::default));
        }
    }
}
