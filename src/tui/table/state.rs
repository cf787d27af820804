//! State of a full-screen table: filter, sort order, cursor and marks.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use ratatui::layout::Rect;

use super::{
    added::AddedColumns,
    data::TableData,
    filter::{Filter, term::Incomplete},
    id::TableId,
    rows::{ListOptions, Listing, Row},
    spec::Column,
};
use crate::{
    domain::{Kind, ObjectRef, Selector},
    insight::{alerts::LinkedAlert, incidents::Incident, policy::Finding, timeline::TimedChange},
    inventory::{ServerColumn, ServerRow, ServerTable},
    journal::ListedRecord,
    text::width,
    tui::{
        detail::Detail,
        incidents::history::entry::HistoryEntry,
        kinds::{
            containers::{self, PodContainer},
            row_list, server_list,
        },
        policy::groups::{self, FindingGroup},
        resources::state::Resource,
    },
};

/// Number of rows sampled to size the columns. Measuring every row of a large table would be too
/// slow.
const SAMPLE: usize = 1000;

/// Maximum column width, whatever a server sends.
const MAX_COLUMN_WIDTH: u16 = 400;

/// The inputs of a row list: the versions of the inventory, of the derived data and of the table's
/// options.
type InputVersions = (u64, u64, u64);

/// A full-screen table.
pub(crate) struct TableScreen {
    pub view: TableId,
    /// The objects whose changes or pods the table shows, or the rule of its findings; empty means all.
    pub scope: Vec<ObjectRef>,
    /// The kind, if it has no table of its own.
    pub resource: Option<Resource>,
    /// The label selector that the table was opened with, as typed and parsed.
    pub selector: Option<(String, Selector)>,
    added: AddedColumns,
    /// The labels that were typed after `-L`, until the kind is known under which they are remembered.
    pub typed_labels: Option<Vec<String>>,
    list: Box<dyn Listing>,
    /// The objects of a table of containers, which the inventory does not have.
    containers: Vec<Arc<PodContainer>>,
    /// The rows of the journal's table.
    pub records: Vec<Arc<ListedRecord>>,
    /// Whether the list holds the server-side rows of pods, or groups of findings.
    is_brief: bool,
    pub cursor: usize,
    pub offset: usize,
    pub filter: Filter,
    /// Why the filter that is being typed is not applied yet.
    pub(super) incomplete_filter: Option<Incomplete>,
    /// Name of the sort column; `None` is the table's default order.
    pub sort: Option<String>,
    pub reverse: bool,
    pub marked: BTreeSet<ObjectRef>,
    /// Width of the widest cell of each column, visible or not, so that columns do not jump while
    /// scrolling or filtering.
    pub widest: Vec<u16>,
    /// Number of rows when `widest` was measured.
    measured: usize,
    /// Whether the next refill moves the cursor to the top instead of following the selected row.
    to_top: bool,
    /// Whether there is room for the details of a row beside or below the table.
    pub has_room: bool,
    /// Details of the row under the cursor, if they are shown.
    pub side: Option<Box<Detail>>,
    /// The last drawn position of the rows and headers, for mouse clicks.
    pub drawn: Drawn,
    built_from: Option<InputVersions>,
    /// Incremented whenever the filter, the order, the namespace or the server's rows change.
    options_version: u64,
}

/// The positions at which the parts of a table were drawn.
#[derive(Default)]
pub(crate) struct Drawn {
    pub rows: Rect,
    /// The start, end and name of each column header.
    pub heads: Vec<(u16, u16, String)>,
}

impl TableScreen {
    pub(crate) fn new(view: TableId) -> Self {
        Self {
            view,
            scope: Vec::new(),
            resource: None,
            selector: None,
            added: AddedColumns::default(),
            typed_labels: None,
            list: row_list(view, false),
            containers: Vec::new(),
            records: Vec::new(),
            is_brief: false,
            cursor: 0,
            offset: 0,
            filter: Filter::default(),
            incomplete_filter: None,
            sort: None,
            reverse: false,
            marked: BTreeSet::new(),
            widest: Vec::new(),
            measured: 0,
            to_top: false,
            has_room: false,
            side: None,
            drawn: Drawn::default(),
            built_from: None,
            options_version: 0,
        }
    }

    /// Creates a timeline of these objects, or of all objects if `scope` is empty.
    pub(crate) fn timeline(scope: Vec<ObjectRef>) -> Self {
        Self {
            scope,
            ..Self::new(TableId::Timeline)
        }
    }

    /// Returns the object whose pods the table lists. They are shown whatever namespace is selected.
    pub(crate) fn pods_of(&self) -> Option<&ObjectRef> {
        if self.view == TableId::Pods {
            self.scope.first()
        } else {
            None
        }
    }

    /// Returns an empty table of the same kind, with the same selector, columns, filter and order.
    pub(crate) fn without_rows(&self) -> Self {
        let resource = self.resource.as_ref();
        let mut table = Self {
            resource: resource.map(|resource| Resource::named(&resource.name)),
            selector: self.selector.clone(),
            sort: self.sort.clone(),
            records: self.records.clone(),
            reverse: self.reverse,
            ..Self::new(self.view)
        };
        table.set_added(self.added.clone());
        table.set_filter(&self.filter.text);
        table
    }

    /// Replaces the list with one that has other columns.
    pub(super) fn replace_list(&mut self, list: Box<dyn Listing>) {
        self.list = list;
        self.apply_columns();
    }

    pub(crate) const fn added(&self) -> &AddedColumns {
        &self.added
    }

    /// Replaces the added columns. A table that was sorted by a removed one gets its default order.
    pub(crate) fn set_added(&mut self, added: AddedColumns) {
        let had_sort_column = self.sort_column().is_some();
        self.added = added;
        self.apply_columns();
        if had_sort_column && self.sort_column().is_none() {
            self.sort_by(None);
        }
    }

    /// Returns the key of each label, with the number of shown rows that have it.
    pub(crate) fn label_keys(&self) -> BTreeMap<&str, usize> {
        self.list.label_keys()
    }

    fn sort_column(&self) -> Option<usize> {
        let name = self.sort.as_deref()?;
        self.columns().iter().position(|column| column.name == name)
    }

    /// Gives the list its added columns, and invalidates what depends on the columns.
    fn apply_columns(&mut self) {
        self.list.set_added(&self.added);
        (self.filter, _) = Filter::parse(&self.filter.text, &self.columns());
        self.built_from = None;
        self.invalidate_rows();
    }

    /// Invalidates the rows and the column widths, because other rows will be shown.
    pub(super) fn invalidate_rows(&mut self) {
        self.options_version += 1;
        self.widest.clear();
        self.measured = 0;
    }

    /// Invalidates the order and moves the cursor to the top.
    fn invalidate_order(&mut self) {
        self.options_version += 1;
        self.to_top = true;
    }

    /// Replaces the rows of a server-side table.
    pub(crate) fn set_server_table(&mut self, state: ServerTable) {
        let Some(resource) = &mut self.resource else {
            return;
        };
        let before = std::mem::replace(&mut resource.table, state);
        if before.columns != resource.table.columns {
            let list = server_list(&resource.table.columns);
            self.replace_list(list);
        }
        self.options_version += 1;
    }

    /// Returns the row of an object in a server-side table, and the columns.
    pub(crate) fn server_row(
        &self,
        object: &ObjectRef,
    ) -> Option<(Arc<ServerRow>, Arc<Vec<ServerColumn>>)> {
        let table = &self.resource.as_ref()?.table;
        let row = table
            .rows
            .get(&object.key)
            .filter(|row| row.kind == object.kind)?;
        Some((row.clone(), table.columns.clone()))
    }

    /// Updates the rows if an input has changed. `derived` is the version of the node capacities
    /// and symptoms.
    pub(crate) fn fill(&mut self, source: &TableData<'_>, namespace: Option<&str>, derived: u64) {
        let inventory = source.inventory;
        let versions = (inventory.version(), derived, self.options_version);
        if self.built_from == Some(versions) {
            return;
        }
        let pods_of = self.pods_of().cloned();
        let namespace = if pods_of.is_none() { namespace } else { None };
        // keep the server-side rows until all pods are loaded
        let early = self.view == TableId::Pods
            && self.selector.is_none()
            && pods_of.is_none()
            && inventory.pods.len() <= inventory.pod_rows.len()
            && !inventory.freshness(Kind::Pod).is_complete();
        // a filter searches single findings
        let is_grouped =
            self.view == TableId::Findings && self.scope.is_empty() && self.filter.text.is_empty();
        if self.is_brief != (early || is_grouped) {
            self.is_brief = !self.is_brief;
            self.replace_list(row_list(self.view, self.is_brief));
        }
        let is_new_list = self.built_from.replace(versions).is_none();
        let sort = self.sort_column();
        let options = ListOptions {
            namespace,
            selector: self.selector.as_ref().map(|(_, selector)| selector),
            sort,
            reverse: self.reverse,
        };
        if self.view == TableId::Containers {
            containers::update(&mut self.containers, inventory);
        }
        let resource = self.resource.as_ref();
        let data = TableData {
            resource,
            containers: &self.containers,
            records: &self.records,
            findings: groups::findings_of(source, &self.scope),
            pods_of: pods_of.as_ref(),
            ..*source
        };
        let mut removed = Vec::new();
        let wants_removed = !self.marked.is_empty() && !early;
        let out = wants_removed.then_some(&mut removed);
        self.list.refill(&data, &mut self.filter, &options, out);
        if wants_removed {
            // deleted objects can no longer be part of a batch
            let exists = |object: &ObjectRef| {
                inventory.object(object).is_some()
                    || inventory.guest(object).is_some()
                    || resource
                        .is_some_and(|resource| resource.table.rows.get(&object.key).is_some())
            };
            if is_new_list || !self.view.lists_objects() {
                self.marked.retain(exists);
            } else {
                for object in removed {
                    if self.marked.contains(&object) && !exists(&object) {
                        self.marked.remove(&object);
                    }
                }
            }
        }
        if self.unfiltered() > self.measured + self.measured / 4 {
            self.measured = self.unfiltered();
            let rows = self.list.sample(source, namespace, SAMPLE);
            widen(&mut self.widest, &self.list.columns(), &rows);
        }
        self.keep_selection();
    }

    /// Keeps the selection on its object, wherever the row has moved, unless `to_top` is set.
    fn keep_selection(&mut self) {
        let at = if std::mem::take(&mut self.to_top) {
            0
        } else {
            self.list.selected().unwrap_or(self.cursor)
        };
        self.cursor = at.min(self.len().saturating_sub(1));
        self.list.select(self.cursor);
    }

    /// Returns the number of rows shown.
    pub(crate) fn len(&self) -> usize {
        self.list.len()
    }

    /// Returns the number of rows before filtering.
    pub(super) fn unfiltered(&self) -> usize {
        self.list.unfiltered()
    }

    pub(crate) fn columns(&self) -> Vec<Column> {
        self.list.columns()
    }

    pub(crate) fn row<'a>(
        &'a self,
        source: &TableData<'a>,
        at: usize,
        hidden: &[usize],
    ) -> Option<Row<'a>> {
        self.list.row(source, at, hidden)
    }

    /// Returns the object under the cursor.
    pub(crate) fn object(&self) -> Option<ObjectRef> {
        self.object_at(self.cursor)
    }

    /// Returns the finding under the cursor, if its row is one finding.
    pub(crate) fn finding(&self) -> Option<Arc<Finding>> {
        match self.group_at(self.cursor) {
            Some(group) => group.only().cloned(),
            None => self.list.entry_at(self.cursor)?.downcast().ok(),
        }
    }

    /// Returns the journal record under the cursor, if the rows are records.
    pub(crate) fn record(&self) -> Option<Arc<ListedRecord>> {
        self.list.entry_at(self.cursor)?.downcast().ok()
    }

    /// Returns the incident under the cursor, if the rows are incidents.
    pub(crate) fn incident(&self) -> Option<Arc<Incident>> {
        self.list.entry_at(self.cursor)?.downcast().ok()
    }

    /// Returns the alert under the cursor, if the rows are alerts.
    pub(crate) fn alert(&self) -> Option<Arc<LinkedAlert>> {
        self.list.entry_at(self.cursor)?.downcast().ok()
    }

    /// Returns the change under the cursor, if the rows are changes.
    pub(crate) fn change(&self) -> Option<Arc<TimedChange>> {
        self.list.entry_at(self.cursor)?.downcast().ok()
    }

    /// Returns the entry of the row at `at`, if the rows are those of the history.
    pub(crate) fn history_entry_at(&self, at: usize) -> Option<Arc<HistoryEntry>> {
        self.list.entry_at(at)?.downcast().ok()
    }

    /// Returns the details of the row under the cursor.
    pub(crate) fn detail(&self) -> Option<Detail> {
        if let Some(entry) = self.history_entry_at(self.cursor) {
            let mut detail = Detail::new(self.list.object(self.cursor)?);
            detail.story = Some(entry);
            return Some(detail);
        }
        let mut detail = Detail::new(self.object()?);
        detail.finding = self.finding();
        detail.alert = self.alert();
        detail.remote.row = self.server_row(&detail.object);
        Some(detail)
    }

    /// Moves the cursor by `by` rows.
    pub(crate) fn move_by(&mut self, by: isize) {
        self.go_to(self.cursor.saturating_add_signed(by));
    }

    /// Moves to a row.
    pub(crate) fn go_to(&mut self, at: usize) {
        self.cursor = at.min(self.len().saturating_sub(1));
        self.list.select(self.cursor);
    }

    /// Scrolls so that the selected row is among the `visible` rows.
    pub(super) fn scroll(&mut self, visible: usize) {
        if self.cursor < self.offset {
            self.offset = self.cursor;
        } else if visible > 0 && self.cursor >= self.offset + visible {
            self.offset = self.cursor + 1 - visible;
        }
        self.offset = self.offset.min(self.len().saturating_sub(visible.max(1)));
    }

    /// Sorts by a column: amounts largest first, ages youngest first. Choosing the same column
    /// again reverses the order.
    pub(crate) fn sort_by(&mut self, name: Option<&str>) {
        if name.is_some() && self.sort.as_deref() == name {
            self.reverse = !self.reverse;
        } else {
            self.sort = name.map(str::to_owned);
            self.reverse = name.is_some_and(|name| self.begins_with_greatest(name));
        }
        self.invalidate_order();
    }

    fn begins_with_greatest(&self, name: &str) -> bool {
        let columns = self.columns();
        let column = columns.iter().find(|column| column.name == name);
        column.is_some_and(|column| column.greatest_first)
    }

    /// Sorts by the next column. After the last one, returns to the default order.
    pub(super) fn sort_by_next(&mut self) {
        let columns = self.columns();
        let next = self.sort_column().map_or(0, |at| at + 1);
        self.sort_by(columns.get(next).map(|column| &*column.name));
    }

    /// Reverses the order.
    pub(super) fn reverse_order(&mut self) {
        self.reverse = !self.reverse;
        self.invalidate_order();
    }

    /// Sets the filter. Returns the reason why it may not be what the user meant.
    pub(crate) fn set_filter(&mut self, text: &str) -> Option<Incomplete> {
        let (filter, incomplete) = Filter::parse(text, &self.columns());
        self.apply_filter(filter);
        incomplete
    }

    /// Sets the filter that is being typed. An incomplete one leaves the rows as they are.
    pub(super) fn edit_filter(&mut self, text: &str) {
        match Filter::parse(text, &self.columns()) {
            (filter, None) => self.apply_filter(filter),
            (_, incomplete) => self.incomplete_filter = incomplete,
        }
    }

    /// Applies a filter and selects the best match, which stays selected when the filter is cleared.
    fn apply_filter(&mut self, filter: Filter) {
        self.incomplete_filter = None;
        if self.filter.text != filter.text {
            self.options_version += 1;
            self.to_top = !filter.text.is_empty();
            self.filter = filter;
        }
    }

    /// Returns the object of the row at `at`. A record, a group of several findings and a row
    /// of the history that is no incident have none.
    pub(super) fn object_at(&self, at: usize) -> Option<ObjectRef> {
        if let Some(entry) = self.history_entry_at(at) {
            return entry.object();
        }
        let is_group = self
            .group_at(at)
            .is_some_and(|group| group.only().is_none());
        if self.view == TableId::Journal || is_group {
            None
        } else {
            self.list.object(at)
        }
    }

    /// Returns the group of the row at `at`, if the rows are groups of findings.
    pub(crate) fn group_at(&self, at: usize) -> Option<Arc<FindingGroup>> {
        self.list.entry_at(at)?.downcast().ok()
    }
}

/// Widens the columns to fit these rows and their headers. A column without content keeps a width
/// of zero.
pub(super) fn widen(widest: &mut Vec<u16>, columns: &[Column], rows: &[Row<'_>]) {
    widest.resize(columns.len(), 0);
    for (at, column) in columns.iter().enumerate() {
        let cells = rows.iter().filter_map(|row| row.cells.get(at));
        let longest = cells.map(|cell| width(&cell.text)).max().unwrap_or(0);
        if longest > 0 {
            let needed = u16::try_from(longest.max(width(&column.name))).unwrap_or(u16::MAX);
            widest[at] = widest[at].max(needed.min(MAX_COLUMN_WIDTH));
        }
    }
}
