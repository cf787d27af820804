//! Keeps the view when the context changes.

use super::state::NamespaceWatch;
use crate::tui::{
    app::{App, Screen},
    channel::Job,
    modal::confirm::command,
    pager::journal,
    policy,
    table::id::TableId,
};

/// Empties the open tables, which keep their kind, selector, filter and order, and closes the screens
/// that are about objects of the previous context. Starts the reads that the remaining screens need.
pub(crate) fn keep_view(app: &mut App) {
    app.namespace = None;
    app.namespace_watch = NamespaceWatch::default();
    app.cursors = Default::default();
    policy::recheck(app);
    let shows_journal =
        matches!(app.stack.last(), Some(Screen::Text(view)) if journal::is_journal(&view.about));
    let mut shows_timeline = false;
    app.stack.retain_mut(|screen| match screen {
        Screen::Table(table) if table.scope.is_empty() => {
            **table = table.without_rows();
            shows_timeline |= table.view == TableId::Timeline;
            true
        }
        // a running command was started in the previous context and continues there
        other => command::is_running(other),
    });
    if shows_timeline {
        app.outbox.push(Job::ReadActions);
    }
    let has_table =
        matches!(app.stack.last(), Some(Screen::Table(table)) if table.view == TableId::Journal);
    if shows_journal && !has_table {
        journal::open(app, None);
    }
}
