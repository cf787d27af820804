//! The dialog that changes the value of a fix.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::text::Line;
use tui_textarea::{CursorMove, TextArea};

use super::{protocol::FixJob, state::Work, update::start};
use crate::{
    domain::edit::Proposal,
    text::{clean, wrap},
    tui::{
        app::App,
        modal::{
            state::{Modal, ValueDialog},
            submits,
        },
        widgets::text_area::Draft,
    },
};

/// Opens the dialog on the proposed value.
pub(super) fn open(app: &mut App, fix: u64, proposal: Proposal) {
    let mut draft = Draft {
        text: TextArea::new(Vec::from_iter(proposal.value())),
        ..Draft::default()
    };
    draft.text.move_cursor(CursorMove::End);
    app.modal = Some(Modal::Value(Box::new(ValueDialog {
        fix,
        proposal,
        draft,
    })));
}

/// Handles a key in the dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut dialog: Box<ValueDialog>) {
    match key.code {
        KeyCode::Esc => return,
        KeyCode::Char('u') if key.modifiers == KeyModifiers::CONTROL => {
            dialog.draft.text = TextArea::default();
        }
        // submitting changes only the preview, so any Enter does it
        code if code == KeyCode::Enter || submits(app, &mut dialog.draft, key) => {
            match dialog.proposal.with_value(dialog.draft.line().trim()) {
                Ok(proposal) => {
                    let job = FixJob::Prepare(Box::new(app.inventory.clone()), Box::new(proposal));
                    return start(app, dialog.fix, Work::Preparing, job);
                }
                Err(err) => app.notify(err.to_string()),
            }
        }
        _ => {}
    }
    app.modal = Some(Modal::Value(dialog));
}

/// Renders the field and its value.
pub(crate) fn lines(app: &App, dialog: &ValueDialog, room: usize) -> Vec<Line<'static>> {
    let field = dialog.proposal.edits.first();
    let field = field.map(|edit| edit.path.to_string()).unwrap_or_default();
    let prompt = format!("{field} of {}", dialog.proposal.object.short());
    let indented = |text: &str, style| {
        let rows = wrap(&clean(text), room.saturating_sub(2)).into_iter();
        rows.map(move |row| Line::styled(format!(" {row}"), style))
    };
    let note = "The patch is made again, without changes from the editor.";
    indented(&prompt, app.theme.text())
        .chain(dialog.draft.lines(&app.theme, room))
        .chain(indented(note, app.theme.dim()))
        .collect()
}
