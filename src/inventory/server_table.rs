//! A list of any kind as the API server prints it: the rows and columns of `kubectl get`.

use std::sync::Arc;

use super::Table;
use crate::domain::{ApiKind, Freshness, HasMeta, Meta, Text, Time};

/// The objects to list.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct TableQuery {
    /// The kind, by any name that kubectl accepts.
    pub name: String,
    /// The namespace; empty means all. Cluster-scoped kinds ignore it.
    pub namespace: String,
    /// A label selector; empty selects everything.
    pub selector: String,
    /// Namespaces to suggest, if the user may list the kind there but not where they asked.
    pub alternatives: Vec<Text>,
}

/// The state of a list at one moment. Cloning is cheap.
#[derive(Clone, Debug, Default)]
pub(crate) struct ServerTable {
    /// The kind that the name of the query refers to, once that is known.
    pub kind: Option<ApiKind>,
    pub columns: Arc<Vec<ServerColumn>>,
    pub rows: Table<ServerRow>,
    pub freshness: Freshness,
    /// Seconds between lists, if the kind cannot be watched.
    pub poll_seconds: Option<u64>,
    /// Whether there are more objects than rows.
    pub is_truncated: bool,
    /// If the list is forbidden, namespaces in which it is allowed.
    pub allowed_in: Vec<Text>,
}

/// A column that the server defines.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ServerColumn {
    /// The heading, as the server writes it: `Access Modes`.
    pub name: String,
    pub content: ColumnContent,
    /// Whether kubectl prints it only with `-o wide`.
    pub is_wide: bool,
}

/// What the cells of a column hold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ColumnContent {
    /// The name of the object.
    Name,
    Text,
    Number,
    /// The time since something happened.
    Elapsed,
}

/// One object, with a cell for each column.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct ServerRow {
    /// The name of its kind in the inventory.
    pub kind: Text,
    pub meta: Meta,
    pub cells: Box<[ServerCell]>,
}

impl HasMeta for ServerRow {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// The value of a cell.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum ServerCell {
    Text(Text),
    /// An age. It is kept as a time, so that it advances while the object does not change.
    Since(Time),
}
