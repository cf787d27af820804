//! The building blocks of a table: cells, columns, and the specification for one object type.

use std::{borrow::Cow, cmp::Ordering, sync::Arc};

use super::{
    added::{AddedColumns, label_cell},
    data::TableData,
    id::TableId,
};
use crate::{
    domain::{HasMeta, Labels, ObjectRef, Time},
    insight::capacity::Level,
};

/// The value that a cell is sorted by.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum SortBy {
    Text,
    Number(f64),
}

/// One cell. Cells are built on demand for drawing, filtering or sorting, and are not stored.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Cell<'a> {
    pub text: Cow<'a, str>,
    pub by: SortBy,
    /// `None` is plain text.
    pub level: Option<Level>,
}

impl<'a> Cell<'a> {
    pub(crate) fn text(text: impl Into<Cow<'a, str>>) -> Self {
        Self {
            text: text.into(),
            by: SortBy::Text,
            level: None,
        }
    }

    pub(crate) fn number(text: impl Into<Cow<'a, str>>, value: f64) -> Self {
        Self {
            text: text.into(),
            by: SortBy::Number(value),
            level: None,
        }
    }

    /// Returns a cell for an unknown number, which sorts below all others.
    pub(crate) fn no_number() -> Self {
        Self::number("-", -1.0)
    }

    #[allow(clippy::cast_precision_loss)] // sorting only
    pub(crate) fn count(value: i64) -> Self {
        Self::number(value.to_string(), value as f64)
    }

    pub(crate) fn level(mut self, level: Level) -> Self {
        self.level = Some(level);
        self
    }

    /// Returns an owned sort key that does not borrow the object.
    pub(super) fn sort_key(&self) -> SortKey {
        match self.by {
            SortBy::Number(value) => SortKey::Number(value),
            SortBy::Text => SortKey::Text(self.text.to_lowercase()),
        }
    }
}

/// The key that rows are sorted by.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum SortKey {
    Number(f64),
    Text(String),
}

impl SortKey {
    pub(super) fn compare(&self, other: &Self) -> Ordering {
        match (self, other) {
            (Self::Number(a), Self::Number(b)) => a.total_cmp(b),
            (Self::Text(a), Self::Text(b)) => a.cmp(b),
            (Self::Number(_), Self::Text(_)) => Ordering::Less,
            (Self::Text(_), Self::Number(_)) => Ordering::Greater,
        }
    }
}

/// The part of a text that is removed if it does not fit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cut {
    /// Removes the end.
    End,
    /// Removes the middle, because names with a common prefix differ at the end.
    Middle,
    /// Removes the namespace of `NAMESPACE/NAME`, and then the middle.
    Namespace,
}

/// Columns of this rank and above are details for wide screens; a bare word does not search them.
pub(crate) const DETAIL: u8 = 6;

/// The input, apart from its own object, that a cell depends on.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Dependency {
    None,
    /// The text advances with the clock, and the order stays.
    Clock,
    /// The usage metrics.
    Usage,
    /// Other objects. The cell is filtered and sorted again once per tick.
    Inventory,
}

/// The state of a [`Dependency`]: the time, and the version of the usage metrics. Cached results
/// for a column hold while its stamp stays the same.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Stamp(Option<Time>, Option<u64>);

impl Dependency {
    /// Returns the stamp of the cells' texts.
    pub(super) const fn text_stamp(self, source: &TableData<'_>) -> Stamp {
        let now = Some(source.now);
        let usage = Some(source.inventory.amounts());
        match self {
            Self::None => Stamp(None, None),
            Self::Clock => Stamp(now, None),
            Self::Usage => Stamp(None, usage),
            Self::Inventory => Stamp(now, usage),
        }
    }

    /// Returns the stamp of the cells' sort keys.
    pub(super) const fn key_stamp(self, source: &TableData<'_>) -> Stamp {
        match self {
            Self::Clock => Stamp(None, None),
            other => other.text_stamp(source),
        }
    }
}

/// Builds the cells of a list's objects, by index.
pub(super) trait Cells {
    fn cell(&self, row: u32, column: usize) -> Option<Cell<'_>>;
    fn labels(&self, row: u32) -> Option<&Labels>;
}

/// The layout of a column.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Column {
    pub name: Cow<'static, str>,
    /// Whether the column is numeric. Numbers are right-aligned and never truncated.
    pub right: bool,
    /// Whether the column holds the name of the row. It is the last to be truncated.
    pub names: bool,
    pub cut: Cut,
    /// Minimum width while the column is shown.
    pub min_width: u16,
    /// Maximum width.
    pub max_width: u16,
    /// Columns of rank 0 are always shown. When space is short, the highest rank is hidden first.
    pub rank: u8,
    /// If not 0, a screen of ordinary width always shows the column, with up to this many cells.
    pub essential: u16,
    /// Whether sorting starts with the largest value, which is the interesting one for amounts.
    pub greatest_first: bool,
    /// Whether the number is an identifier rather than an amount.
    pub identifies: bool,
    pub dependency: Dependency,
}

impl Column {
    /// Creates a text column that is truncated at the end.
    pub(crate) const fn text(name: &'static str) -> Self {
        Self {
            name: Cow::Borrowed(name),
            right: false,
            names: false,
            cut: Cut::End,
            min_width: 6,
            max_width: 40,
            rank: 0,
            essential: 0,
            greatest_first: false,
            identifies: false,
            dependency: Dependency::None,
        }
    }

    /// Creates the column that names the row.
    pub(crate) const fn name(name: &'static str) -> Self {
        let mut column = Self::text(name);
        column.names = true;
        column.cut = Cut::Middle;
        (column.min_width, column.max_width) = (12, 70);
        column
    }

    /// Whether a bare filter word searches this column.
    pub(super) const fn is_searched(&self) -> bool {
        (!self.right || self.identifies) && self.rank < DETAIL
    }
}

/// Builds a cell from an object.
type CellOf<T> = for<'s, 'a> fn(&'s TableData<'a>, &'a T) -> Cell<'a>;

/// Calls a function for each object of a table.
type Each<T> = fn(&TableData<'_>, TableId, &mut dyn FnMut(&Arc<T>));

/// A column and the function that builds its cells.
pub(crate) struct ColumnSpec<T: 'static> {
    pub column: Column,
    pub cell: CellOf<T>,
    /// The label under which the details show the cell, if they do.
    pub label: Option<&'static str>,
    pub is_reported: bool,
}

impl<T> ColumnSpec<T> {
    /// Creates a text column that is truncated at the end.
    pub(crate) const fn new(name: &'static str, cell: CellOf<T>) -> Self {
        Self {
            column: Column::text(name),
            cell,
            label: None,
            is_reported: false,
        }
    }

    /// Creates the column that names the row.
    pub(crate) const fn name(name: &'static str, cell: CellOf<T>) -> Self {
        Self {
            column: Column::name(name),
            cell,
            label: None,
            is_reported: false,
        }
    }

    /// Creates a numeric column.
    pub(crate) const fn number(name: &'static str, cell: CellOf<T>) -> Self {
        let mut field = Self::new(name, cell);
        field.column.right = true;
        field.column.greatest_first = true;
        field
    }

    /// Creates an age column, which sorts the most recent first.
    pub(crate) const fn since(name: &'static str, cell: CellOf<T>) -> Self {
        let field = Self::number(name, cell).smallest_first();
        field.depending_on(Dependency::Clock)
    }

    pub(crate) const fn depending_on(mut self, dependency: Dependency) -> Self {
        self.column.dependency = dependency;
        self
    }

    /// Creates a numeric identifier column, which filters search.
    pub(crate) const fn identifier(name: &'static str, cell: CellOf<T>) -> Self {
        let mut field = Self::number(name, cell).smallest_first();
        field.column.identifies = true;
        field
    }

    const fn smallest_first(mut self) -> Self {
        self.column.greatest_first = false;
        self
    }

    /// Shows the cell in the details too.
    pub(crate) const fn detail(mut self, label: &'static str) -> Self {
        self.label = Some(label);
        self
    }

    /// Shows the column in reports too.
    pub(crate) const fn reported(mut self) -> Self {
        self.is_reported = true;
        self
    }

    pub(crate) const fn middle(mut self) -> Self {
        self.column.cut = Cut::Middle;
        self
    }

    pub(crate) const fn namespace_first(mut self) -> Self {
        self.column.cut = Cut::Namespace;
        self
    }

    pub(crate) const fn end(mut self) -> Self {
        self.column.cut = Cut::End;
        self
    }

    pub(crate) const fn between(mut self, min: u16, max: u16) -> Self {
        self.column.min_width = min;
        self.column.max_width = max;
        self
    }

    pub(crate) const fn essential(mut self, cells: u16) -> Self {
        self.column.essential = cells;
        self
    }

    pub(crate) const fn rank(mut self, rank: u8) -> Self {
        self.column.rank = rank;
        self
    }
}

/// Builds the cell of an object for the column with this index.
pub(crate) type CellAt<T> = for<'s, 'a> fn(&'s TableData<'a>, &'a T, usize) -> Cell<'a>;

/// The columns of a row list: those of its specification, others after the first of them, and the
/// labels at the end.
pub(super) struct Fields<T: 'static> {
    pub spec: &'static TableSpec<T>,
    pub added: AddedColumns,
    /// Columns that are known only at run time, and the function that builds their cells.
    pub inserted: Option<(Vec<Column>, CellAt<T>)>,
}

impl<T> Fields<T> {
    pub(super) fn columns(&self) -> Vec<Column> {
        let mut fixed = self.spec.fields.iter().map(|field| &field.column);
        let inserted = self.inserted.iter().flat_map(|(columns, _)| columns);
        let first = fixed.next().into_iter();
        let mut columns = first.chain(inserted).chain(fixed).cloned().collect();
        self.added.add_to(&mut columns);
        columns
    }

    /// Builds the cell of an object in the column at `at`, if there is such a column.
    pub(super) fn cell<'a>(
        &self,
        source: &TableData<'a>,
        object: &'a T,
        at: usize,
    ) -> Option<Cell<'a>> {
        let at = match &self.inserted {
            Some((columns, _)) if at > columns.len() => at - columns.len(),
            Some((_, cell)) if at > 0 => return Some(cell(source, object, at - 1)),
            _ => at,
        };
        if let Some(field) = self.spec.fields.get(at) {
            return Some((field.cell)(source, object));
        }
        let key = self.added.labels.get(at - self.spec.fields.len())?;
        Some(label_cell(key, (self.spec.accessors.labels)(object)))
    }
}

/// The table for one object type: its columns, the source of its rows, and its row accessors.
pub(crate) struct TableSpec<T: 'static> {
    pub fields: &'static [ColumnSpec<T>],
    /// Yields all objects, in the order that equal rows keep.
    pub each: Each<T>,
    pub level: fn(&TableData<'_>, &T) -> Level,
    /// Whether the level and the searched cells depend only on the object, so that a row is
    /// filtered and sorted only when its object or the [`Dependency`] of a column changes.
    pub cacheable: bool,
    /// Whether the default order puts the most severe rows first. Otherwise it is the order of
    /// `each`.
    pub worst_first: bool,
    pub accessors: RowAccessors<T>,
}

/// Accessors for the properties of a row other than its cells.
pub(crate) struct RowAccessors<T> {
    /// Returns the object that Enter opens.
    pub object: fn(&T) -> ObjectRef,
    /// Whether two objects are versions of the same row.
    pub same: fn(&T, &T) -> bool,
    pub namespace: fn(&T) -> &str,
    pub labels: for<'a> fn(&'a T) -> Option<&'a Labels>,
}

impl<T: HasMeta> RowAccessors<T> {
    /// Returns the accessors for Kubernetes objects.
    pub(crate) const fn of_object(object: fn(&T) -> ObjectRef) -> Self {
        Self {
            object,
            same: |a, b| a.meta().key == b.meta().key,
            namespace: |item| &item.meta().key.namespace,
            labels: |item| Some(&item.meta().labels),
        }
    }
}
