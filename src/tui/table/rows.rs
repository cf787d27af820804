//! The rows of a table, in display order. Entries are light and share the inventory's objects;
//! cells are built only when needed.

use std::{any::Any, cell::OnceCell, cmp::Ordering, sync::Arc};

use super::{
    data::TableData,
    filter::{Filter, MatchCache, SearchText, Searchable},
    id::TableId,
    spec::{Cell, CellAt, Column, Fields, SortKey, TableSpec},
};
use crate::{
    domain::{Labels, ObjectRef, Selector, Time},
    insight::capacity::Level,
};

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
    /// Updates the rows from the current inventory.
    fn refill(&mut self, source: &TableData<'_>, filter: &mut Filter, options: &ListOptions<'_>);
    /// Returns the number of rows shown.
    fn len(&self) -> usize;
    /// Returns the number of rows that the namespace and the selector leave, before filtering.
    fn unfiltered(&self) -> usize;
    /// Returns the columns.
    fn columns(&self) -> Vec<Column>;
    /// Returns the object of the row at `at`.
    fn object(&self, at: usize) -> Option<ObjectRef>;
    /// Returns the type-erased entry at `at`.
    fn entry_at(&self, at: usize) -> Option<Arc<dyn Any + Send + Sync>>;
    /// Builds the row at `at`.
    fn row<'a>(&'a self, source: &TableData<'a>, at: usize) -> Option<Row<'a>>;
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

struct Entry<T> {
    object: Arc<T>,
    level: Level,
}

/// The other inputs that cached filter results and sort keys can depend on: the time and the
/// version of the usage metrics.
type CacheStamp = (Time, u64);

/// The rows for one object type.
pub(super) struct List<T: 'static> {
    spec: &'static TableSpec<T>,
    fields: Fields<T>,
    view: TableId,
    entries: Vec<Entry<T>>,
    /// Filter results for each entry, valid while the entry and the filter are unchanged.
    matches: Vec<MatchCache>,
    /// Search text of each entry, computed on demand. Empty until a filter is used.
    texts: Vec<OnceCell<SearchText>>,
    /// Sort key of each entry, computed on demand. Empty if there is no sort column.
    keys: Vec<Option<SortKey>>,
    /// The filter text and stamp for which `matches` is valid.
    matches_for: Option<(String, Option<CacheStamp>)>,
    /// The column and stamp for which `keys` is valid.
    keys_for: Option<(usize, CacheStamp)>,
    /// Indices of the shown entries, in display order.
    shown: Vec<u32>,
    unfiltered: usize,
    selected: Option<Arc<T>>,
}

/// How far ahead to search for an existing entry when objects before it were deleted or changed.
const LOOKAHEAD: usize = 64;

impl<T> List<T> {
    pub(crate) const fn new(spec: &'static TableSpec<T>, view: TableId) -> Self {
        Self {
            spec,
            fields: Fields {
                fixed: spec.fields,
                inserted: None,
            },
            view,
            entries: Vec::new(),
            matches: Vec::new(),
            texts: Vec::new(),
            keys: Vec::new(),
            matches_for: None,
            keys_for: None,
            shown: Vec::new(),
            unfiltered: 0,
            selected: None,
        }
    }

    /// Adds columns after the first one.
    pub(super) fn with_inserted_columns(mut self, columns: Vec<Column>, cell: CellAt<T>) -> Self {
        self.fields.inserted = Some((columns, cell));
        self
    }

    fn entry(&self, at: usize) -> Option<&Entry<T>> {
        let index = usize::try_from(*self.shown.get(at)?).ok()?;
        self.entries.get(index)
    }

    /// Reloads the objects. Unchanged objects keep their level, filter results, search text and sort
    /// key.
    fn reload(&mut self, source: &TableData<'_>) {
        let spec = self.spec;
        let mut before = std::mem::take(&mut self.entries).into_iter();
        let old_matches = std::mem::take(&mut self.matches);
        let mut keys = std::mem::take(&mut self.keys);
        let mut texts = std::mem::take(&mut self.texts);
        self.texts.reserve(texts.len());
        self.entries.reserve(before.len() + 16);
        self.matches.reserve(before.len() + 16);
        let mut at = 0;
        (spec.each)(source, self.view, &mut |object| {
            let mut ahead = before.as_slice().iter().take(LOOKAHEAD);
            let steps = ahead.position(|entry| Arc::ptr_eq(&entry.object, object));
            let existing = steps.map(|steps| at + steps);
            // Moving an entry does not touch its object, which is rarely in the CPU's cache.
            let kept = steps.and_then(|steps| before.nth(steps));
            let kept = kept.filter(|_| spec.cacheable);
            self.entries.push(kept.unwrap_or_else(|| Entry {
                level: (spec.level)(source, object),
                object: object.clone(),
            }));
            let cache = existing.and_then(|index| old_matches.get(index).copied());
            self.matches.push(cache.unwrap_or_default());
            if !texts.is_empty() {
                let text = existing.and_then(|index| texts.get_mut(index).map(std::mem::take));
                self.texts.push(text.unwrap_or_default());
            }
            if !keys.is_empty() {
                let key = existing.and_then(|index| keys.get_mut(index)?.take());
                self.keys.push(key);
            }
            at = existing.map_or(at, |index| index + 1);
        });
    }

    /// Discards the cached filter results that are out of date.
    fn invalidate_matches(&mut self, filter: &Filter, columns: &[Column], stamp: CacheStamp) {
        // only numeric columns depend on more than the object
        let stamp = filter.uses_numeric_column(columns).then_some(stamp);
        let current = Some((filter.text.clone(), stamp));
        if self.spec.cacheable && self.matches_for == current {
            return;
        }
        let longer = std::mem::replace(&mut self.matches_for, current)
            .filter(|(_, old_stamp)| self.spec.cacheable && *old_stamp == stamp)
            .and_then(|(earlier, _)| filter.longer_word(&earlier, columns));
        match longer {
            Some(word) => self
                .matches
                .iter_mut()
                .for_each(|cache| cache.lengthen(word)),
            None => self.matches.fill(MatchCache::default()),
        }
    }

    fn sort(
        &mut self,
        source: &TableData<'_>,
        filter: &Filter,
        options: &ListOptions<'_>,
        stamp: CacheStamp,
    ) {
        match options.sort {
            Some(column) => {
                let current = Some((column, stamp));
                if !self.spec.cacheable || self.keys_for != current {
                    self.keys.clear();
                    self.keys_for = current;
                }
                self.sort_by(source, column, options.reverse);
            }
            None => {
                self.keys = Vec::new();
                self.keys_for = None;
                self.sort_by_level(options.reverse);
                self.put_names_first(filter);
            }
        }
    }

    fn sort_by(&mut self, source: &TableData<'_>, column: usize, reverse: bool) {
        self.keys.resize_with(self.entries.len(), || None);
        for at in &self.shown {
            let at = *at as usize;
            let object = &self.entries[at].object;
            if self.keys[at].is_none() {
                let cell = self.fields.cell(source, object, column);
                self.keys[at] = cell.map(|cell| cell.sort_key());
            }
        }
        let keys = &self.keys;
        self.shown.sort_by(|a, b| {
            let key = |at: &u32| keys[*at as usize].as_ref();
            let order = key(a)
                .zip(key(b))
                .map_or(Ordering::Equal, |(a, b)| a.compare(b));
            if reverse { order.reverse() } else { order }
        });
    }

    fn sort_by_level(&mut self, reverse: bool) {
        if self.spec.worst_first {
            let entries = &self.entries;
            let level = |at: &u32| entries[*at as usize].level;
            let worst = [Level::Critical, Level::Warning, Level::Ok, Level::Off];
            self.shown = worst
                .into_iter()
                .flat_map(|wanted| self.shown.iter().filter(move |at| level(at) == wanted))
                .copied()
                .collect();
        }
        if reverse {
            self.shown.reverse();
        }
    }

    /// In tables that are not in time order, puts rows whose name matches the filter before rows
    /// that match in another column.
    fn put_names_first(&mut self, filter: &Filter) {
        if !self.spec.worst_first || filter.text.is_empty() {
            return;
        }
        let shown = std::mem::take(&mut self.shown);
        let (named, others): (Vec<u32>, Vec<u32>) = shown
            .into_iter()
            .partition(|at| filter.is_in_name(self.matches[*at as usize]));
        self.shown = named;
        self.shown.extend(others);
    }

    fn row_of<'a>(&self, source: &TableData<'a>, entry: &'a Entry<T>) -> Row<'a> {
        Row {
            object: (self.spec.accessors.object)(&entry.object),
            level: entry.level,
            cells: (0..)
                .map_while(|at| self.fields.cell(source, &entry.object, at))
                .collect(),
        }
    }

    fn is_in(&self, entry: &Entry<T>, namespace: Option<&str>) -> bool {
        namespace.is_none() || is_in(namespace, (self.spec.accessors.namespace)(&entry.object))
    }

    /// Returns the index of the first shown entry that matches `predicate`.
    fn first(&self, predicate: impl Fn(&Arc<T>) -> bool) -> Option<usize> {
        (0..self.shown.len()).find(|at| {
            self.entry(*at)
                .is_some_and(|entry| predicate(&entry.object))
        })
    }
}

/// One row as the filter sees it.
struct FilterRow<'l, 's, T: 'static> {
    fields: &'l Fields<T>,
    labels: for<'a> fn(&'a T) -> Option<&'a Labels>,
    object: &'l T,
    source: &'l TableData<'s>,
    text: Option<&'l OnceCell<SearchText>>,
}

impl<T> Searchable for FilterRow<'_, '_, T> {
    fn cell(&self, column: usize, predicate: &mut dyn FnMut(&str) -> bool) -> bool {
        let cell = self.fields.cell(self.source, self.object, column);
        cell.is_some_and(|cell| predicate(&cell.text))
    }

    fn labels(&self) -> Option<&Labels> {
        (self.labels)(self.object)
    }

    fn search_text(&self) -> Option<&OnceCell<SearchText>> {
        self.text
    }
}

impl<T: Send + Sync> Listing for List<T> {
    fn refill(&mut self, source: &TableData<'_>, filter: &mut Filter, options: &ListOptions<'_>) {
        self.reload(source);
        let stamp = (source.now, source.inventory.amounts());
        let columns = self.columns();
        self.invalidate_matches(filter, &columns, stamp);
        if self.spec.cacheable && !filter.text.is_empty() {
            self.texts.resize_with(self.entries.len(), OnceCell::new);
        }
        let (entries, fields, spec) = (&self.entries, &self.fields, self.spec);
        let mut shown: Vec<u32> = (0_u32..)
            .zip(entries)
            .filter(|(_, entry)| self.is_in(entry, options.namespace))
            .filter(|(_, entry)| {
                options.selector.is_none_or(|selector| {
                    (spec.accessors.labels)(&entry.object)
                        .is_some_and(|labels| selector.matches(labels))
                })
            })
            .map(|(at, _)| at)
            .collect();
        self.unfiltered = shown.len();
        filter.keep(&columns, &mut shown, &mut self.matches, |at| FilterRow {
            fields,
            labels: spec.accessors.labels,
            object: &*entries[at as usize].object,
            source,
            text: self.texts.get(at as usize),
        });
        self.shown = shown;
        self.sort(source, filter, options, stamp);
    }

    fn len(&self) -> usize {
        self.shown.len()
    }

    fn unfiltered(&self) -> usize {
        self.unfiltered
    }

    fn columns(&self) -> Vec<Column> {
        self.fields.columns()
    }

    fn object(&self, at: usize) -> Option<ObjectRef> {
        Some((self.spec.accessors.object)(&self.entry(at)?.object))
    }

    fn entry_at(&self, at: usize) -> Option<Arc<dyn Any + Send + Sync>> {
        Some(self.entry(at)?.object.clone())
    }

    fn row<'a>(&'a self, source: &TableData<'a>, at: usize) -> Option<Row<'a>> {
        Some(self.row_of(source, self.entry(at)?))
    }

    fn sample<'a>(
        &'a self,
        source: &TableData<'a>,
        namespace: Option<&str>,
        limit: usize,
    ) -> Vec<Row<'a>> {
        let step = self.unfiltered.div_ceil(limit.max(1)).max(1);
        let entries = self.entries.iter();
        entries
            .filter(|entry| self.is_in(entry, namespace))
            .step_by(step)
            .map(|entry| self.row_of(source, entry))
            .collect()
    }

    fn select(&mut self, at: usize) {
        self.selected = self.entry(at).map(|entry| entry.object.clone());
    }

    fn selected(&self) -> Option<usize> {
        let wanted = self.selected.as_ref()?;
        // usually the object is unchanged, and comparing pointers is cheap
        self.first(|object| Arc::ptr_eq(object, wanted))
            .or_else(|| self.first(|object| (self.spec.accessors.same)(object, wanted)))
    }
}

#[cfg(test)]
mod tests;

/// Whether `namespace` matches the `wanted` one. Objects without a namespace always match.
pub(crate) fn is_in(wanted: Option<&str>, namespace: &str) -> bool {
    wanted.is_none_or(|wanted| namespace.is_empty() || namespace == wanted)
}
