//! Keeps the rows of a table sorted while objects change. The order ignores the filter, so typing
//! one sorts nothing.

use std::cmp::Ordering;

use super::diff::Diff;
use crate::{
    domain::Selector,
    insight::capacity::Level,
    tui::table::spec::{Cells, SortKey, Stamp},
};

/// Decides which rows an [`Order`] holds, and how they are sorted.
#[derive(PartialEq)]
pub(super) struct Rule {
    pub namespace: Option<String>,
    pub selector: Option<Selector>,
    /// The sort column, and the stamp of its keys. `None` is the default order.
    pub column: Option<(usize, Stamp)>,
    /// Whether the default order puts the most severe rows first.
    pub worst_first: bool,
    pub reverse: bool,
}

/// The rows that the namespace and the selector leave, sorted.
#[derive(Default)]
pub(super) struct Order {
    rule: Option<Rule>,
    rows: Vec<u32>,
    /// The sort key of each object, computed on demand. Empty in the default order.
    keys: Vec<Option<SortKey>>,
}

impl Order {
    /// Returns the index of each row's object.
    pub(super) fn rows(&self) -> &[u32] {
        &self.rows
    }

    /// Applies a change of the objects. While the rule stays the same, only the added objects are
    /// tested with `includes` and sorted.
    pub(super) fn update(
        &mut self,
        rule: Rule,
        diff: &Diff,
        levels: &[Level],
        cells: &dyn Cells,
        includes: &dyn Fn(u32) -> bool,
    ) {
        let earlier = self.rule.take();
        let mut added: Vec<u32> = if earlier.as_ref() == Some(&rule) {
            self.rows
                .retain_mut(|row| diff.new_index(*row).map(|new| *row = new).is_some());
            diff.added().to_vec()
        } else {
            self.rows.clear();
            (0..diff.len()).collect()
        };
        added.retain(|row| includes(*row));
        if earlier.is_some_and(|earlier| earlier.column == rule.column) {
            diff.apply_to_cache(&mut self.keys);
        } else {
            self.keys = Vec::new();
        }
        if let Some((column, _)) = rule.column {
            self.keys.resize_with(levels.len(), || None);
            for row in &added {
                let key = &mut self.keys[*row as usize];
                if key.is_none() {
                    *key = cells.cell(*row, column).map(|cell| cell.sort_key());
                }
            }
        }
        let compare = |a: &u32, b: &u32| rule.compare(&self.keys, levels, *a, *b);
        added.sort_by(compare);
        merge(&mut self.rows, &added, compare);
        self.rule = Some(rule);
    }
}

impl Rule {
    /// Compares two rows. No two are equal: the order of their objects decides last.
    fn compare(&self, keys: &[Option<SortKey>], levels: &[Level], a: u32, b: u32) -> Ordering {
        let a = a as usize;
        let b = b as usize;
        let directed = |order: Ordering| if self.reverse { order.reverse() } else { order };
        match self.column {
            Some(_) => {
                let pair = keys[a].as_ref().zip(keys[b].as_ref());
                directed(pair.map_or(Ordering::Equal, |(a, b)| a.compare(b))).then(a.cmp(&b))
            }
            None if self.worst_first => directed(levels[b].cmp(&levels[a]).then(a.cmp(&b))),
            None => directed(a.cmp(&b)),
        }
    }
}

/// Inserts sorted rows into sorted rows, with one binary search for each.
fn merge(rows: &mut Vec<u32>, added: &[u32], compare: impl Fn(&u32, &u32) -> Ordering) {
    let mut unmoved = rows.len();
    rows.resize(unmoved + added.len(), 0);
    for (before, row) in added.iter().enumerate().rev() {
        let at = rows[..unmoved].partition_point(|other| compare(other, row).is_lt());
        rows.copy_within(at..unmoved, at + before + 1);
        rows[at + before] = *row;
        unmoved = at;
    }
}
