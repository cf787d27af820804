//! Actions on a table: namespace, filter, sort order and marks.

use super::{added::AddedColumns, filter::term::Incomplete};
use crate::tui::{
    app::{App, Screen},
    memory,
};

pub(crate) fn set_namespace(app: &mut App, namespace: Option<String>) {
    app.notify(namespace.as_ref().map_or_else(
        || "all namespaces".into(),
        |name| format!("only namespace {name}"),
    ));
    app.namespace = namespace;
    for screen in &mut app.stack {
        if let Screen::Table(table) = screen {
            table.invalidate_rows();
        }
    }
}

/// Sorts by the next column, or reverses the order.
pub(crate) fn sort(app: &mut App, reverse: bool) {
    let Some(Screen::Table(table)) = app.stack.last_mut() else {
        return;
    };
    if reverse {
        table.reverse_order();
    } else {
        table.sort_by_next();
    }
    memory::note_order(app);
}

/// Changes the added columns of the table on the screen, and remembers them.
pub(crate) fn change_columns(app: &mut App, change: impl FnOnce(&mut AddedColumns)) {
    let Some(Screen::Table(table)) = app.stack.last_mut() else {
        return;
    };
    let mut added = table.added().clone();
    change(&mut added);
    table.set_added(added);
    memory::note_columns(app);
}

/// Marks the row of a table, or folds the branch of a tree.
pub(crate) fn mark(app: &mut App) {
    let lines = crate::tui::detail::shown_lines(app);
    match app.stack.last_mut() {
        Some(Screen::Detail(detail)) => detail.fold(&lines),
        Some(Screen::Table(table)) => table.mark(),
        _ => {}
    }
}

/// Marks all shown rows of a table, or clears the marks.
pub(crate) fn mark_all(app: &mut App) {
    if let Some(Screen::Table(table)) = app.stack.last_mut() {
        table.mark_all();
    }
}

/// Marks the rows of a table from the nearest mark to the cursor.
pub(crate) fn mark_range(app: &mut App) {
    if let Some(Screen::Table(table)) = app.stack.last_mut() {
        table.mark_range();
    }
}

/// Applies a filter while it is typed.
pub(crate) fn edit_filter(app: &mut App, text: &str) {
    if let Some(Screen::Table(table)) = app.stack.last_mut() {
        table.edit_filter(text);
    }
}

/// Applies a finished filter, and says what becomes of an invalid term.
pub(crate) fn set_filter(app: &mut App, text: &str) {
    let Some(Screen::Table(table)) = app.stack.last_mut() else {
        return;
    };
    match table.set_filter(text) {
        Some(err @ Incomplete::Expression(_)) => {
            app.notify(format!("{err}, so it is matched as plain text"));
        }
        Some(err @ Incomplete::Selector(_)) => app.notify(format!("{err}, so no row matches")),
        Some(Incomplete::MatchesAll(_)) | None => {}
    }
}
