//! The dialog that appends an entry to PROGRESS.md. It offers every finished change that has none yet.

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::text::Line;
use tui_textarea::{CursorMove, TextArea};

use super::{
    note_queue::Proposal,
    state::{Modal, Note},
};
use crate::{
    text::{clean, fit},
    tui::{app::App, channel::Job, widgets::text_area::Draft},
};

/// Maximum number of other changes listed below the entry.
const MAX_LISTED: usize = 5;

impl Note {
    /// Edits the first of these entries; `None` if there is none.
    fn new(mut proposals: Vec<Proposal>) -> Option<Self> {
        let Proposal { id, entry } = (!proposals.is_empty()).then(|| proposals.remove(0))?;
        let mut draft = Draft {
            text: TextArea::new(vec![entry]),
            ..Draft::default()
        };
        draft.text.move_cursor(CursorMove::End);
        Some(Self {
            id,
            draft,
            others: proposals,
        })
    }

    /// Moves to the next or the previous change, and keeps what was typed.
    fn cycle(self, backwards: bool) -> Option<Self> {
        let id = self.id;
        let entry = self.draft.line();
        let mut proposals = self.others;
        proposals.insert(0, Proposal { id, entry });
        if backwards {
            proposals.rotate_right(1);
        } else {
            proposals.rotate_left(1);
        }
        Self::new(proposals)
    }

    /// Whether there are other changes to choose from.
    pub(super) fn has_others(&self) -> bool {
        !self.others.is_empty()
    }
}

fn show(app: &mut App, note: Option<Note>) {
    app.modal = note.map(|note| Modal::Note(Box::new(note)));
}

/// Opens the dialog on the newest change.
pub(crate) fn open(app: &mut App) {
    if !app.has_progress_log {
        return app.notify("no PROGRESS.md is configured: set [journal] progress");
    }
    match Note::new(app.notes.proposals()) {
        None if app.notes.is_automatic => {
            app.notify("no changes need a note: those that succeed are appended automatically");
        }
        None => app.notify("no changes need a note"),
        note => show(app, note),
    }
}

/// Handles a key in the dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut note: Box<Note>) {
    match key.code {
        KeyCode::Esc => {}
        KeyCode::Tab | KeyCode::Down => show(app, note.cycle(false)),
        KeyCode::BackTab | KeyCode::Up => show(app, note.cycle(true)),
        _ => {
            if super::submits(app, &mut note.draft, key) {
                return append(app, note);
            }
            app.modal = Some(Modal::Note(note));
        }
    }
}

fn append(app: &mut App, note: Box<Note>) {
    let line = note.draft.line();
    let Some((task, description)) = line.split_once(" - ") else {
        app.notify("expected format: what was done - how and why");
        app.modal = Some(Modal::Note(note));
        return;
    };
    app.notes.write(note.id);
    app.outbox.push(Job::Note {
        task: task.into(),
        description: description.into(),
    });
}

/// Renders the entry's date, its text, and the other changes.
pub(crate) fn lines(app: &App, note: &Note, room: usize) -> Vec<Line<'static>> {
    let date = app.now.strftime(" - [%Y-%m-%d]:").to_string();
    let mut lines = vec![Line::styled(date, app.theme.text())];
    lines.extend(note.draft.lines(&app.theme, room));
    if note.has_others() {
        let heading = format!(" {} more without a note:", note.others.len());
        lines.extend([Line::default(), Line::styled(heading, app.theme.text())]);
        lines.extend(note.others.iter().take(MAX_LISTED).map(|other| {
            let text = format!("   {}", clean(&other.entry));
            Line::styled(fit(&text, room), app.theme.dim())
        }));
    }
    lines
}
