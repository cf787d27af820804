//! Marks the rows of a table, to act on them together.

use std::{collections::BTreeSet, ops::Range};

use super::state::TableScreen;
use crate::domain::ObjectRef;

impl TableScreen {
    /// Toggles the mark on the row under the cursor.
    pub(super) fn mark(&mut self) {
        if let Some(object) = self.object() {
            if !self.marked.remove(&object) {
                self.marked.insert(object);
            }
            self.move_by(1);
        }
    }

    /// Marks exactly the rows that the namespace and the filter leave, so that no hidden row is part
    /// of the batch. If they are all marked already, clears the marks.
    pub(super) fn mark_all(&mut self) {
        let shown = self.objects(0..self.len());
        self.marked = if shown == self.marked {
            BTreeSet::new()
        } else {
            shown
        };
    }

    /// Marks the rows from the nearest mark above the cursor, or else below it, to the cursor.
    /// Without a mark, the row under the cursor starts a range.
    pub(super) fn mark_range(&mut self) {
        let is_marked = |at: &usize| {
            let object = self.object_at(*at);
            object.is_some_and(|object| self.marked.contains(&object))
        };
        let mut nearest_first = (0..self.cursor).rev().chain(self.cursor..self.len());
        let anchor = nearest_first.find(is_marked).unwrap_or(self.cursor);
        let mut range = self.objects(anchor.min(self.cursor)..anchor.max(self.cursor) + 1);
        self.marked.append(&mut range);
    }

    fn objects(&self, rows: Range<usize>) -> BTreeSet<ObjectRef> {
        rows.filter_map(|at| self.object_at(at)).collect()
    }
}
