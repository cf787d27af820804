//! Opens the journal as a table, and one or all of its records in full.

use std::sync::Arc;

use super::state::TextView;
use crate::{
    domain::{ObjectRef, Time},
    insight::timeline::ChangeKind,
    journal::ListedRecord,
    tui::{
        app::{App, Screen},
        channel::Job,
        table::{id::TableId, state::TableScreen},
    },
};

/// Returns the pseudo object that represents the journal.
pub(crate) fn journal() -> ObjectRef {
    ObjectRef::new("journal", "", "journal")
}

/// Whether a text view shows the journal or another record rather than YAML.
pub(crate) fn is_journal(about: &ObjectRef) -> bool {
    about.kind == journal().kind
}

/// Returns the time of the selected timeline entry, if it is an action taken with this program.
pub(crate) fn selected_action(app: &App) -> Option<Time> {
    let Some(Screen::Table(table)) = app.stack.last() else {
        return None;
    };
    let change = table.change()?;
    (change.kind == ChangeKind::Action).then_some(change.at)
}

/// Reads the record of the change that started at the given time, or all records.
pub(crate) fn open(app: &mut App, of: Option<Time>) {
    show(app, of, None);
    app.outbox.push(Job::ReadJournal {
        about: journal(),
        of,
    });
}

fn show(app: &mut App, of: Option<Time>, text: Option<&str>) {
    let title = match of {
        Some(at) => format!("journal · {}", app.local(at).strftime("%F %T")),
        None => "journal · newest first".into(),
    };
    let mut view = TextView::new(title, journal());
    view.wrap = true;
    if let Some(text) = text {
        view.set(text);
    }
    app.stack.push(Screen::Text(Box::new(view)));
}

/// Puts the table in the place of the view that waits for the records.
pub(crate) fn on_listed(app: &mut App, records: Vec<ListedRecord>) {
    let is_waiting =
        |screen: &&mut Screen| matches!(screen, Screen::Text(view) if view.about == journal());
    if let Some(screen) = app.stack.iter_mut().rfind(is_waiting) {
        let mut table = TableScreen::new(TableId::Journal);
        table.records = records.into_iter().map(Arc::new).collect();
        *screen = Screen::Table(Box::new(table));
    }
}

fn table(app: &App) -> Option<&TableScreen> {
    match app.stack.last()? {
        Screen::Table(table) if table.view == TableId::Journal => Some(table),
        _ => None,
    }
}

/// Opens the selected record of the table. Returns whether there is one.
pub(crate) fn open_selected(app: &mut App) -> bool {
    let Some(listed) = table(app).and_then(TableScreen::record) else {
        return false;
    };
    let text = ListedRecord::pages([&*listed]);
    show(app, listed.record.at.parse().ok(), Some(&text));
    true
}

/// Opens all records of the table as one text, to search or save. Returns whether the table is shown.
pub(crate) fn open_all(app: &mut App) -> bool {
    let Some(table) = table(app) else {
        return false;
    };
    let text = ListedRecord::pages(table.records.iter().map(Arc::as_ref));
    show(app, None, Some(&text));
    true
}
