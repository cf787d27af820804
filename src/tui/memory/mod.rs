//! Remembers the view, namespace, sort orders, added columns and command history of each context,
//! and brings them back.

pub(super) mod first_view;
pub(super) mod state;

use std::collections::BTreeMap;

use super::{
    app::{App, Screen},
    navigation::close_screens,
    resources::{namespace, open::open},
    table::{
        added::AddedColumns,
        id::TableId,
        state::TableScreen,
        update::{change_columns, set_namespace},
    },
};
use crate::mask::Masked;
use state::{Memory, MemoryChange, Remembered, SortOrder, push_history};

impl App {
    /// Restores the namespace, sort orders and history of the context, and remembers their changes.
    pub(crate) fn with_memory(mut self, mut memory: Memory) -> Self {
        let remembered = memory.current().clone();
        self.memory = Some(memory);
        restore(&mut self, remembered);
        self
    }
}

/// Restores all but the view, which it returns.
fn restore(app: &mut App, remembered: Remembered) -> Option<String> {
    app.namespace = remembered.namespace;
    app.sort_orders = remembered.orders;
    app.added_columns = remembered.columns;
    app.history = remembered.history;
    if let Some(memory) = &mut app.memory {
        memory.is_namespace_unchecked = app.namespace.is_some();
    }
    remembered.view
}

/// Brings back the state of a context that was switched to. In one that was never used, the open
/// tables stay. They also do if they show its view, so that a filter is kept.
pub(super) fn enter_context(app: &mut App, context: &str) {
    let Some(memory) = &mut app.memory else {
        return;
    };
    // the history in the store lacks the lines with secrets
    memory.current().history = std::mem::take(&mut app.history);
    memory.context = context.into();
    memory.is_namespace_unchecked = false;
    let Some(remembered) = memory.contexts.get(context).cloned() else {
        app.sort_orders.clear();
        app.added_columns.clear();
        note_columns(app);
        return;
    };
    let view = restore(app, remembered);
    let is_shown = shown_table(&app.stack).and_then(name_of) == view;
    if is_shown && view.is_some() {
        for screen in &mut app.stack {
            if let Screen::Table(table) = screen {
                apply_columns(&app.added_columns, table);
                apply_order(&app.sort_orders, table);
            }
        }
        return;
    }
    close_screens(app);
    if let Some(name) = view {
        open(app, &name, "");
    }
}

/// Records the view and the namespace if they have changed.
pub(super) fn observe(app: &mut App) {
    drop_deleted_namespace(app);
    let Some(memory) = &mut app.memory else {
        return;
    };
    if memory.current().namespace != app.namespace {
        memory.is_namespace_unchecked = false;
        memory.record(MemoryChange::Namespace(app.namespace.clone()));
    }
    let table = shown_table(&app.stack);
    let view = table.and_then(name_of);
    // a name that the server has not resolved may be mistyped
    let is_unresolved = table.is_some() && view.is_none();
    if !is_unresolved && memory.current().view != view {
        memory.record(MemoryChange::View(view));
    }
}

/// Shows all namespaces if the restored one no longer exists: its empty tables would look healthy.
fn drop_deleted_namespace(app: &mut App) {
    let is_known = namespace::are_all_known(app);
    let memory = app.memory.as_mut();
    let Some(memory) = memory.filter(|memory| memory.is_namespace_unchecked && is_known) else {
        return;
    };
    memory.is_namespace_unchecked = false;
    let restored = memory.current().namespace.clone();
    if let Some(name) = restored.filter(|name| app.namespace.as_ref() == Some(name))
        && namespace::check(app, &name).is_err()
    {
        set_namespace(app, None);
        app.notify(format!(
            "namespace {name} no longer exists: showing all namespaces"
        ));
    }
}

/// Records the order of the table on the screen, for the next table of its kind.
pub(super) fn note_order(app: &mut App) {
    let Some(Screen::Table(table)) = app.stack.last() else {
        return;
    };
    let Some(name) = name_of(table) else { return };
    let order = SortOrder {
        column: table.sort.clone(),
        reverse: table.reverse,
    };
    app.sort_orders.insert(name.clone(), order.clone());
    if let Some(memory) = &mut app.memory {
        memory.record(MemoryChange::Order(name, order));
    }
}

/// Gives a table the order that its kind last had.
pub(super) fn apply_order(orders: &BTreeMap<String, SortOrder>, table: &mut TableScreen) {
    if let Some(name) = name_of(table) {
        let order = orders.get(&name).cloned().unwrap_or_default();
        (table.sort, table.reverse) = (order.column, order.reverse);
    }
}

/// Records the added columns of the table on the screen, and its order, which may have lost its column.
pub(super) fn note_columns(app: &mut App) {
    note_order(app);
    let Some(Screen::Table(table)) = app.stack.last() else {
        return;
    };
    let Some(name) = name_of(table) else { return };
    let added = table.added().clone();
    app.added_columns.insert(name.clone(), added.clone());
    if let Some(memory) = &mut app.memory {
        memory.record(MemoryChange::Columns(name, added));
    }
}

/// Gives a table the added columns that its kind last had.
pub(super) fn apply_columns(columns: &BTreeMap<String, AddedColumns>, table: &mut TableScreen) {
    if let Some(name) = name_of(table) {
        table.set_added(columns.get(&name).cloned().unwrap_or_default());
    }
}

/// Gives the table on the screen the labels that were typed after `-L`, once its kind is known.
pub(super) fn apply_typed_labels(app: &mut App) {
    if let Some(Screen::Table(table)) = app.stack.last_mut()
        && table.typed_labels.is_some()
        && name_of(table).is_some()
        && let Some(labels) = table.typed_labels.take()
    {
        change_columns(app, |added| added.labels = labels);
    }
}

/// Adds a line to the history. One that holds a secret is not stored, not even masked: recalled
/// with its mask, it would run as another command.
pub(super) fn note_command(app: &mut App, line: &str) {
    if line.is_empty() {
        return;
    }
    push_history(&mut app.history, line.to_owned());
    let command = line.trim_start_matches('!').trim_start();
    if let Some(memory) = &mut app.memory
        && *Masked::command(command) == *command
    {
        memory.record(MemoryChange::Command(line.to_owned()));
    }
}

/// Returns the topmost table that is not about particular objects.
fn shown_table(stack: &[Screen]) -> Option<&TableScreen> {
    stack.iter().rev().find_map(|screen| match screen {
        Screen::Table(table) if table.scope.is_empty() => Some(&**table),
        _ => None,
    })
}

/// Returns the name that opens a table again, however it was typed. That of a server's table is
/// known once the server has resolved it.
fn name_of(table: &TableScreen) -> Option<String> {
    let Some(resource) = &table.resource else {
        return table.view.word().map(str::to_owned);
    };
    let kind = resource.table.kind.as_ref()?;
    let name = kind.plural_group();
    Some(match TableId::named(&name) {
        None | Some(TableId::Custom(_)) => name,
        // without its version, the name opens the program's own table
        Some(_) => format!("{name}.{}", kind.version),
    })
}
