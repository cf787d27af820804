//! Actions on a table: namespace, filter, sort order and marks.

use crate::tui::app::{App, Screen};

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
}

/// Marks the row of a table, or folds the branch of a tree.
pub(crate) fn mark(app: &mut App) {
    match app.stack.last_mut() {
        Some(Screen::Detail(detail)) => detail.fold(&app.inventory, &app.profile, app.now),
        Some(Screen::Table(table)) => table.mark(),
        _ => {}
    }
}

pub(crate) fn set_filter(app: &mut App, text: &str) {
    if let Some(Screen::Table(table)) = app.stack.last_mut() {
        table.set_filter(text);
    }
}
