//! The rows of a table, in display order. They share the inventory's objects, and cells are built
//! only when needed.
//!
//! A refill compares the objects with those of the last one. Only the changed ones are read,
//! filtered and sorted; for the others, it moves indices and cached results.

pub(super) mod diff;
mod order;

use std::{any::Any, collections::BTreeMap, sync::Arc};

use super::{
    added::AddedColumns,
    data::TableData,
    filter::{Filter, Searched, cache::FilterCache},
    id::TableId,
    spec::{Cell, CellAt, Cells, Column, Fields, TableSpec},
};
use crate::{
    domain::{Labels, ObjectRef, Selector},
    insight::capacity::Level,
};
use diff::Diff;
use order::{Order, Rule};

/// The namespace, label selector and sort order of a table.
pub(crate) struct ListOptions<'a> {
    pub namespace: Option<&'a str>,
    pub selector: Option<&'a Selector>,
    /// Index of the sort column.
    pub sort: Option<usize>,
    pub reverse: bool,
}

/// A row that is ready to draw.
pub(crate) struct Row<'a> {
    pub object: ObjectRef,
    pub level: Level,
    pub cells: Vec<Cell<'a>>,
}

/// The rows of a table, independent of their object type.
pub(crate) trait Listing: Send {
    /// Updates the rows from the current inventory. The objects of the rows that were removed or
    /// replaced are added to `removed`.
    fn refill(
        &mut self,
        source: &TableData<'_>,
        filter: &mut Filter,
        options: &ListOptions<'_>,
        removed: Option<&mut Vec<ObjectRef>>,
    );
    /// Returns the number of rows shown.
    fn len(&self) -> usize;
    /// Returns the number of rows that the namespace and the selector leave, before filtering.
    fn unfiltered(&self) -> usize;
    /// Returns the columns.
    fn columns(&self) -> Vec<Column>;
    /// Replaces the added columns. The rows follow at the next refill.
    fn set_added(&mut self, added: &AddedColumns);
    /// Returns the key of each label, with the number of shown rows that have it.
    fn label_keys(&self) -> BTreeMap<&str, usize>;
    /// Returns the object of the row at `at`.
    fn object(&self, at: usize) -> Option<ObjectRef>;
    /// Returns the type-erased entry at `at`.
    fn entry_at(&self, at: usize) -> Option<Arc<dyn Any + Send + Sync>>;
    /// Builds the row at `at`. The cells of the `hidden` columns are empty.
    fn row<'a>(&'a self, source: &TableData<'a>, at: usize, hidden: &[usize]) -> Option<Row<'a>>;
    /// Returns at most `limit` rows, spread evenly over a namespace and ignoring the filter.
    fn sample<'a>(
        &'a self,
        source: &TableData<'a>,
        namespace: Option<&str>,
        limit: usize,
    ) -> Vec<Row<'a>>;
    /// Selects the row at `at`. The selection follows the row when it moves.
    fn select(&mut self, at: usize);
    /// Returns the current index of the selected row.
    fn selected(&self) -> Option<usize>;
}

/// The rows for one object type. A row is the index of its object.
pub(crate) struct List<T: 'static> {
    spec: &'static TableSpec<T>,
    fields: Fields<T>,
    view: TableId,
    /// The objects, in the order in which the specification yields them.
    objects: Vec<Arc<T>>,
    /// The level of each object.
    levels: Vec<Level>,
    order: Order,
    filter_cache: FilterCache,
    /// The rows that the filter leaves, in display order.
    shown: Vec<u32>,
    selected: Option<u32>,
}

impl<T> List<T> {
    pub(crate) fn new(spec: &'static TableSpec<T>, view: TableId) -> Self {
        Self {
            spec,
            fields: Fields {
                spec,
                added: AddedColumns::default(),
                inserted: None,
            },
            view,
            objects: Vec::new(),
            levels: Vec::new(),
            order: Order::default(),
            filter_cache: FilterCache::default(),
            shown: Vec::new(),
            selected: None,
        }
    }

    /// Adds columns after the first one.
    pub(crate) fn with_inserted_columns(mut self, columns: Vec<Column>, cell: CellAt<T>) -> Self {
        self.fields.inserted = Some((columns, cell));
        self
    }

    /// Returns the object that is shown at `at`.
    fn shown_at(&self, at: usize) -> Option<&Arc<T>> {
        self.objects.get(*self.shown.get(at)? as usize)
    }

    /// Replaces the objects that have changed, and returns the difference.
    fn reload(&mut self, source: &TableData<'_>, removed: Option<&mut Vec<ObjectRef>>) -> Diff {
        let spec = self.spec;
        let old = &self.objects;
        let (diff, added) = Diff::between(old, spec.cacheable, |row| {
            (spec.each)(source, self.view, row)
        });
        if let Some(removed) = removed {
            removed.extend(diff.removed().map(|at| (spec.accessors.object)(&old[at])));
        }
        self.selected = self.selected.and_then(|row| {
            diff.new_index(row).or_else(|| {
                let before = old.get(row as usize)?;
                let is_same = |new: &Arc<T>| (spec.accessors.same)(new, before);
                Some(diff.added()[added.iter().position(is_same)?])
            })
        });
        let levels = added.iter().map(|object| (spec.level)(source, object));
        diff.apply(&mut self.levels, levels);
        diff.apply(&mut self.objects, added.into_iter());
        self.filter_cache.apply(&diff);
        diff
    }

    fn row_of<'a>(&'a self, source: &TableData<'a>, row: usize, hidden: &[usize]) -> Row<'a> {
        let object = &*self.objects[row];
        Row {
            object: (self.spec.accessors.object)(object),
            level: self.levels[row],
            cells: (0..)
                .map_while(|at| {
                    if hidden.contains(&at) {
                        Some(Cell::text(""))
                    } else {
                        self.fields.cell(source, object, at)
                    }
                })
                .collect(),
        }
    }
}

/// Builds the cells of a list.
struct ListCells<'a, T: 'static> {
    spec: &'static TableSpec<T>,
    fields: &'a Fields<T>,
    objects: &'a [Arc<T>],
    source: &'a TableData<'a>,
}

impl<T> Cells for ListCells<'_, T> {
    fn cell(&self, row: u32, column: usize) -> Option<Cell<'_>> {
        let object = self.objects.get(row as usize)?;
        self.fields.cell(self.source, object, column)
    }

    fn labels(&self, row: u32) -> Option<&Labels> {
        (self.spec.accessors.labels)(self.objects.get(row as usize)?)
    }
}

impl<T> TableSpec<T> {
    fn is_in(&self, object: &T, namespace: Option<&str>) -> bool {
        namespace.is_none() || is_in(namespace, (self.accessors.namespace)(object))
    }
}

impl<T: Send + Sync> Listing for List<T> {
    fn refill(
        &mut self,
        source: &TableData<'_>,
        filter: &mut Filter,
        options: &ListOptions<'_>,
        removed: Option<&mut Vec<ObjectRef>>,
    ) {
        let diff = self.reload(source, removed);
        let spec = self.spec;
        let objects = &self.objects;
        let columns = self.fields.columns();
        let cells = ListCells {
            spec,
            fields: &self.fields,
            objects,
            source,
        };
        let rule = Rule {
            namespace: options.namespace.map(str::to_owned),
            selector: options.selector.cloned(),
            column: options
                .sort
                .and_then(|at| Some((at, columns.get(at)?.dependency.key_stamp(source)))),
            worst_first: spec.worst_first,
            reverse: options.reverse,
        };
        let includes = |row: u32| {
            let has_labels = |selector: &Selector| {
                cells
                    .labels(row)
                    .is_some_and(|labels| selector.matches(labels))
            };
            spec.is_in(&objects[row as usize], options.namespace)
                && options.selector.is_none_or(has_labels)
        };
        self.order
            .update(rule, &diff, &self.levels, &cells, &includes);
        self.order.rows().clone_into(&mut self.shown);
        let searched = Searched {
            columns: &columns,
            cells: &cells,
            len: objects.len(),
            stamp: &|at| columns[at].dependency.text_stamp(source),
        };
        filter.keep(&mut self.shown, &searched, &mut self.filter_cache);
        // the other tables are in time order
        if spec.worst_first && options.sort.is_none() {
            filter.put_names_first(&mut self.shown, &self.filter_cache);
        }
    }

    fn len(&self) -> usize {
        self.shown.len()
    }

    fn unfiltered(&self) -> usize {
        self.order.rows().len()
    }

    fn columns(&self) -> Vec<Column> {
        self.fields.columns()
    }

    fn set_added(&mut self, added: &AddedColumns) {
        self.fields.added = added.clone();
        self.order = Order::default();
        self.filter_cache = FilterCache::default();
    }

    fn label_keys(&self) -> BTreeMap<&str, usize> {
        let objects = self.shown.iter().map(|row| &*self.objects[*row as usize]);
        let labels = objects.filter_map(self.spec.accessors.labels);
        let mut counts = BTreeMap::new();
        for (key, _) in labels.flat_map(|labels| labels.iter()) {
            *counts.entry(&**key).or_default() += 1;
        }
        counts
    }

    fn object(&self, at: usize) -> Option<ObjectRef> {
        Some((self.spec.accessors.object)(self.shown_at(at)?))
    }

    fn entry_at(&self, at: usize) -> Option<Arc<dyn Any + Send + Sync>> {
        Some(self.shown_at(at)?.clone())
    }

    fn row<'a>(&'a self, source: &TableData<'a>, at: usize, hidden: &[usize]) -> Option<Row<'a>> {
        Some(self.row_of(source, *self.shown.get(at)? as usize, hidden))
    }

    fn sample<'a>(
        &'a self,
        source: &TableData<'a>,
        namespace: Option<&str>,
        limit: usize,
    ) -> Vec<Row<'a>> {
        let step = self.unfiltered().div_ceil(limit.max(1)).max(1);
        (0..self.objects.len())
            .filter(|row| self.spec.is_in(&self.objects[*row], namespace))
            .step_by(step)
            .map(|row| self.row_of(source, row, &[]))
            .collect()
    }

    fn select(&mut self, at: usize) {
        self.selected = self.shown.get(at).copied();
    }

    fn selected(&self) -> Option<usize> {
        let wanted = self.selected?;
        self.shown.iter().position(|row| *row == wanted)
    }
}

#[cfg(test)]
mod tests;

/// Whether `namespace` matches the `wanted` one. Objects without a namespace always match.
pub(crate) fn is_in(wanted: Option<&str>, namespace: &str) -> bool {
    wanted.is_none_or(|wanted| namespace.is_empty() || namespace == wanted)
}
