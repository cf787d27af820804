//! Keeps the view when the context changes.

use super::state::NamespaceWatch;
use crate::tui::{
    app::{App, Screen},
    modal::confirm::command,
    msg::Effect,
    pager::journal,
    policy,
    table::id::TableId,
};

/// Empties the open tables, which keep their kind, selector, filter and order, and closes the screens
/// that are about objects of the previous context. Returns the reads that the remaining screens need.
pub(crate) fn keep_view(app: &mut App) -> Vec<Effect> {
    app.namespace = None;
    app.namespace_watch = NamespaceWatch::default();
    app.cursors = Default::default();
    app.saved_volumes.clear();
    policy::recheck(app);
    let shows_journal =
        matches!(app.stack.last(), Some(Screen::Text(view)) if journal::is_journal(&view.about));
    let mut effects = Vec::new();
    app.stack.retain_mut(|screen| match screen {
        Screen::Table(table) if table.scope.is_empty() => {
            **table = table.without_rows();
            if table.view == TableId::Timeline && effects.is_empty() {
                effects.push(Effect::ReadDeeds);
            }
            true
        }
        // a running command was started in the previous context and continues there
        other => command::is_running(other),
    });
    if shows_journal {
        effects.extend(journal::open(app, None));
    }
    effects
}
