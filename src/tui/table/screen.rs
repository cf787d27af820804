//! A table that fills the screen: what is looked at, and how.

use std::{collections::BTreeSet, sync::Arc};

use ratatui::layout::Rect;

use super::{
    filter::Filter,
    kinds::{Source, View},
    listing::{Listing, Look, Row},
    spec::Column,
};
use crate::{
    domain::{Kind, ObjectRef},
    insight::{policy::Finding, timeline::TimedChange},
    tui::{detail::Detail, text::width},
};

/// Rows of which the widths of columns follow; all of them are too many of large tables.
const SAMPLE: usize = 1000;

/// No column is wider, whatever a server sends.
const WIDEST: u16 = 400;

/// What a list was made of: versions of the inventory, of what is derived from it, and of the look.
type MadeOf = (u64, u64, u64);

/// A table that fills the screen.
pub(crate) struct TableScreen {
    pub view: View,
    /// Whose changes a timeline tells; none is everything.
    pub scope: Vec<ObjectRef>,
    list: Box<dyn Listing>,
    /// The list is that of the server's own rows.
    early: bool,
    pub cursor: usize,
    pub offset: usize,
    pub filter: Filter,
    /// The name of the column that it is sorted by; `None` is the order of the table itself.
    pub sort: Option<&'static str>,
    pub reverse: bool,
    pub marked: BTreeSet<ObjectRef>,
    /// The widest cell of each column, seen or not: columns do not jump while one scrolls or filters.
    pub widest: Vec<u16>,
    /// So many rows there were when that was measured.
    measured: usize,
    /// The next rows begin at the top, wherever the selected one went.
    to_top: bool,
    /// Details of a row have room beside or below it.
    pub has_room: bool,
    /// Details of the row under the cursor, where they are shown.
    pub side: Option<Box<Detail>>,
    /// Where its rows and heads were drawn last, for the mouse.
    pub drawn: Drawn,
    made_of: Option<MadeOf>,
    /// Grows whenever filter, order or namespace change.
    look: u64,
}

/// Where the parts of a table were drawn.
#[derive(Default)]
pub(crate) struct Drawn {
    pub rows: Rect,
    /// Columns from cell to cell.
    pub heads: Vec<(u16, u16, &'static str)>,
}

impl TableScreen {
    pub(crate) fn new(view: View) -> Self {
        Self {
            view,
            scope: Vec::new(),
            list: view.listing(false),
            early: false,
            cursor: 0,
            offset: 0,
            filter: Filter::default(),
            sort: None,
            reverse: false,
            marked: BTreeSet::new(),
            widest: Vec::new(),
            measured: 0,
            to_top: false,
            has_room: false,
            side: None,
            drawn: Drawn::default(),
            made_of: None,
            look: 0,
        }
    }

    /// A timeline of these objects, or of everything.
    pub(crate) fn timeline(scope: Vec<ObjectRef>) -> Self {
        Self {
            scope,
            ..Self::new(View::Timeline)
        }
    }

    /// Other rows are looked at from now on.
    pub(super) fn look_anew(&mut self) {
        self.look += 1;
        self.widest.clear();
        self.measured = 0;
    }

    /// The same rows come in another order: what was sorted for is at the top.
    fn order_anew(&mut self) {
        self.look += 1;
        self.to_top = true;
    }

    /// Takes over what changed; `derived` is the version of the blades and troubles.
    pub(crate) fn fill(&mut self, source: &Source<'_>, namespace: Option<&str>, derived: u64) {
        let inventory = source.inventory;
        let made_of = (inventory.version(), derived, self.look);
        if self.made_of == Some(made_of) {
            return;
        }
        self.made_of = Some(made_of);
        // they stay until all pods are there
        let early = self.view == View::Pods
            && inventory.pods.len() <= inventory.pod_rows.len()
            && !inventory.freshness(Kind::Pod).is_complete();
        if early != self.early {
            self.early = early;
            self.list = self.view.listing(early);
            self.look_anew();
        }
        let sort = self.sort.and_then(|name| {
            let columns = self.list.columns();
            columns.iter().position(|column| column.name == name)
        });
        let look = Look {
            namespace,
            sort,
            reverse: self.reverse,
        };
        self.list.refill(source, &mut self.filter, &look);
        if !early {
            // what is gone can no longer be changed together with the others
            let is_there =
                |one: &ObjectRef| inventory.object(one).is_some() || inventory.guest(one).is_some();
            self.marked.retain(is_there);
        }
        if self.unfiltered() > self.measured + self.measured / 4 {
            self.measured = self.unfiltered();
            let rows = self.list.sample(source, namespace, SAMPLE);
            widen(&mut self.widest, &self.list.columns(), &rows);
        }
        self.keep_selection();
    }

    /// The selection stays on its object, wherever the row went, unless it is to go to the top.
    fn keep_selection(&mut self) {
        let at = if std::mem::take(&mut self.to_top) {
            0
        } else {
            self.list.selected().unwrap_or(self.cursor)
        };
        self.cursor = at.min(self.len().saturating_sub(1));
        self.list.select(self.cursor);
    }

    /// Rows that are shown.
    pub(crate) fn len(&self) -> usize {
        self.list.len()
    }

    /// Rows before the filter.
    pub(super) fn unfiltered(&self) -> usize {
        self.list.unfiltered()
    }

    pub(crate) fn columns(&self) -> Vec<Column> {
        self.list.columns()
    }

    pub(crate) fn row<'a>(&'a self, source: &Source<'a>, at: usize) -> Option<Row<'a>> {
        self.list.row(source, at)
    }

    /// The object under the cursor.
    pub(crate) fn object(&self) -> Option<ObjectRef> {
        self.list.object(self.cursor)
    }

    /// The finding under the cursor, where the rows are findings.
    pub(crate) fn finding(&self) -> Option<Arc<Finding>> {
        self.list.entry_at(self.cursor)?.downcast().ok()
    }

    /// The change under the cursor, where the rows are changes.
    pub(crate) fn change(&self) -> Option<Arc<TimedChange>> {
        self.list.entry_at(self.cursor)?.downcast().ok()
    }

    /// The details of the row under the cursor.
    pub(crate) fn detail(&self) -> Option<Detail> {
        Some(Detail {
            finding: self.finding(),
            ..Detail::new(self.object()?)
        })
    }

    /// Moves by so many rows.
    pub(crate) fn go(&mut self, by: isize) {
        self.go_to(self.cursor.saturating_add_signed(by));
    }

    /// Moves to a row.
    pub(crate) fn go_to(&mut self, at: usize) {
        self.cursor = at.min(self.len().saturating_sub(1));
        self.list.select(self.cursor);
    }

    /// Keeps the selected row on a screen of so many rows.
    pub(super) fn scroll(&mut self, visible: usize) {
        if self.cursor < self.offset {
            self.offset = self.cursor;
        } else if visible > 0 && self.cursor >= self.offset + visible {
            self.offset = self.cursor + 1 - visible;
        }
        self.offset = self.offset.min(self.len().saturating_sub(visible.max(1)));
    }

    /// Sorts by a column; amounts begin with the greatest, ages with the youngest. The same
    /// column again turns the order round.
    pub(crate) fn sort_by(&mut self, name: Option<&'static str>) {
        if name.is_some() && self.sort == name {
            self.reverse = !self.reverse;
        } else {
            self.sort = name;
            self.reverse = name.is_some_and(|name| self.begins_with_greatest(name));
        }
        self.order_anew();
    }

    fn begins_with_greatest(&self, name: &str) -> bool {
        let columns = self.columns();
        let column = columns.iter().find(|column| column.name == name);
        column.is_some_and(|column| column.greatest_first)
    }

    /// Sorts by the column after the present one; after the last comes the table's own order.
    pub(super) fn sort_by_next(&mut self) {
        let columns = self.columns();
        let at = self
            .sort
            .and_then(|name| columns.iter().position(|column| column.name == name));
        let next = at.map_or(0, |at| at + 1);
        self.sort_by(columns.get(next).map(|column| column.name));
    }

    /// Turns the order round.
    pub(super) fn turn_round(&mut self) {
        self.reverse = !self.reverse;
        self.order_anew();
    }

    /// Filters by another text; what fits best is selected, and stays so without the filter.
    pub(crate) fn set_filter(&mut self, text: &str) {
        if self.filter.text != text {
            self.filter = Filter::new(text);
            self.look += 1;
            self.to_top = !text.is_empty();
        }
    }

    /// Marks the row under the cursor, or takes the mark away.
    pub(crate) fn mark(&mut self) {
        if let Some(object) = self.object() {
            if !self.marked.remove(&object) {
                self.marked.insert(object);
            }
            self.go(1);
        }
    }
}

/// Makes columns as wide as what is in these rows, and as their heads. One without any content keeps
/// no cell.
pub(super) fn widen(widest: &mut Vec<u16>, columns: &[Column], rows: &[Row<'_>]) {
    widest.resize(columns.len(), 0);
    for (at, column) in columns.iter().enumerate() {
        let cells = rows.iter().filter_map(|row| row.cells.get(at));
        let most = cells.map(|cell| width(&cell.text)).max().unwrap_or(0);
        if most > 0 {
            let most = u16::try_from(most.max(width(column.name))).unwrap_or(u16::MAX);
            widest[at] = widest[at].max(most.min(WIDEST));
        }
    }
}
