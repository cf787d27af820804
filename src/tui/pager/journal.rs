//! Shows one or all journal records in full.

use super::state::TextView;
use crate::{
    domain::{ObjectRef, Time},
    insight::timeline::ChangeKind,
    tui::{
        app::{App, Screen},
        channel::Job,
    },
};

/// Returns the pseudo object that represents the journal.
fn journal() -> ObjectRef {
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
    (change.kind == ChangeKind::Deed).then_some(change.at)
}

/// Opens the record of the change that started at the given time, or all records, newest first.
pub(crate) fn open(app: &mut App, of: Option<Time>) {
    let title = match of {
        Some(at) => format!("journal · {}", app.local(at).strftime("%F %T")),
        None => "journal · newest first".into(),
    };
    let mut view = TextView::new(title, journal());
    view.wrap = true;
    app.stack.push(Screen::Text(Box::new(view)));
    app.outbox.push(Job::ReadJournal {
        about: journal(),
        of,
    });
}
