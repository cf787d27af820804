//! The remembered view, namespace, sort orders, added columns and history of a context.

use std::{collections::BTreeMap, sync::mpsc::Sender};

use serde::{Deserialize, Serialize};

use crate::tui::table::added::AddedColumns;

/// Maximum number of commands in the history.
const HISTORY: usize = 100;

/// The state of the screens that comes back with a context.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Remembered {
    /// The name of the table in the command bar; `None` for the overview.
    pub view: Option<String>,
    pub namespace: Option<String>,
    /// By the name of the table.
    pub orders: BTreeMap<String, SortOrder>,
    /// By the name of the table.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub columns: BTreeMap<String, AddedColumns>,
    /// Oldest first.
    pub history: Vec<String>,
}

/// The order of a table.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct SortOrder {
    /// `None` is the table's default order.
    pub column: Option<String>,
    pub reverse: bool,
}

/// A change of one part. A console stores only these, so that it keeps what another has stored.
#[derive(Clone, Debug)]
pub(crate) enum MemoryChange {
    View(Option<String>),
    Namespace(Option<String>),
    Order(String, SortOrder),
    Columns(String, AddedColumns),
    Command(String),
}

impl Remembered {
    pub(crate) fn apply(&mut self, change: MemoryChange) {
        match change {
            MemoryChange::View(view) => self.view = view,
            MemoryChange::Namespace(namespace) => self.namespace = namespace,
            MemoryChange::Order(table, order) => {
                self.orders.insert(table, order);
            }
            MemoryChange::Columns(table, added) if added == AddedColumns::default() => {
                self.columns.remove(&table);
            }
            MemoryChange::Columns(table, added) => {
                self.columns.insert(table, added);
            }
            MemoryChange::Command(line) => push_history(&mut self.history, line),
        }
    }
}

/// Makes a line the newest of a history.
pub(super) fn push_history(history: &mut Vec<String>, line: String) {
    history.retain(|earlier| *earlier != line);
    history.push(line);
    history.drain(..history.len().saturating_sub(HISTORY));
}

/// The state of every known context, and the way to its store.
pub(crate) struct Memory {
    /// The context on the screen.
    pub(super) context: String,
    pub(super) contexts: BTreeMap<String, Remembered>,
    /// Whether the namespace came from the store, and may have been deleted since.
    pub(super) is_namespace_unchecked: bool,
    /// It is not the queue of jobs, which is dropped at the exit with whatever it still holds.
    store: Sender<(String, MemoryChange)>,
}

impl Memory {
    pub(crate) fn new(
        context: &str,
        contexts: BTreeMap<String, Remembered>,
        store: Sender<(String, MemoryChange)>,
    ) -> Self {
        Self {
            context: context.into(),
            contexts,
            is_namespace_unchecked: false,
            store,
        }
    }

    /// Returns the state of the context on the screen.
    pub(super) fn current(&mut self) -> &mut Remembered {
        self.contexts.entry(self.context.clone()).or_default()
    }

    /// Applies a change to the context on the screen, and has it stored.
    pub(super) fn record(&mut self, change: MemoryChange) {
        self.current().apply(change.clone());
        // without its store, the console still remembers until it exits
        self.store.send((self.context.clone(), change)).ok();
    }
}
