//! The journal's records in full: one, or all of them.

use super::log_view::TextView;
use crate::{
    domain::{ObjectRef, Time},
    insight::timeline::ChangeKind,
    tui::{
        app::{App, Screen},
        msg::Effect,
    },
};

/// What a text of the journal is about.
fn journal() -> ObjectRef {
    ObjectRef::new("journal", "", "journal")
}

/// Whether a text is one of the journal, and no YAML.
pub(super) fn is_journal(about: &ObjectRef) -> bool {
    *about == journal()
}

/// When that was done which is under the cursor, where it was done from here.
pub(crate) fn deed(app: &App) -> Option<Time> {
    let Some(Screen::Table(table)) = app.stack.last() else {
        return None;
    };
    let change = table.change()?;
    (change.kind == ChangeKind::Deed).then_some(change.at)
}

/// Opens the record of what was begun at a time, or all records, the newest first.
pub(crate) fn open(app: &mut App, of: Option<Time>) -> Vec<Effect> {
    let title = match of {
        Some(at) => format!("journal · {}", at.strftime("%Y-%m-%d %H:%M:%S")),
        None => "journal · newest first".into(),
    };
    let mut view = TextView::new(title, journal());
    view.wrap = true;
    app.stack.push(Screen::Text(Box::new(view)));
    vec![Effect::ReadJournal {
        about: journal(),
        of,
    }]
}
