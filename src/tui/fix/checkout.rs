//! The dialog that asks for the checkout that a fix needs.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::text::Line;
use tui_textarea::{CursorMove, TextArea};

use super::{
    protocol::{CheckoutQuestion, FixJob},
    state::Work,
    update::{shown, start},
    view::section,
};
use crate::{
    text::git_url::same_repository,
    tui::{
        app::App,
        modal::{
            state::{CheckoutDialog, Modal},
            submits,
        },
        widgets::text_area::Draft,
    },
};

/// Opens the dialog, unless the user has declined it or is doing something else.
pub(super) fn ask(app: &mut App, fix: u64, question: CheckoutQuestion) {
    let mut declined = app.declined_checkouts.iter();
    let is_declined = declined.any(|url| same_repository(url, &question.repository));
    let is_covered =
        app.modal.is_some() || app.input.is_some() || app.picker.is_some() || app.help.is_some();
    if is_declined || is_covered || shown(app).is_none_or(|(id, _)| id != fix) {
        return show_reason(app, fix, question.reason);
    }
    let mut draft = Draft {
        text: TextArea::new(vec![question.answer.clone()]),
        ..Draft::default()
    };
    draft.text.move_cursor(CursorMove::End);
    app.modal = Some(Modal::Checkout(Box::new(CheckoutDialog {
        fix,
        question,
        draft,
    })));
}

fn show_reason(app: &mut App, id: u64, reason: String) {
    if let Some(fix) = app.fixes.get_mut(&id) {
        fix.error = Some(reason);
    }
}

/// Handles a key in the dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut dialog: Box<CheckoutDialog>) {
    match key.code {
        KeyCode::Esc => {
            let CheckoutDialog { fix, question, .. } = *dialog;
            app.declined_checkouts.push(question.repository);
            return show_reason(app, fix, question.reason);
        }
        KeyCode::Char('u') if key.modifiers == KeyModifiers::CONTROL => {
            dialog.draft.text = TextArea::default();
        }
        // only a clone of the repository is stored, so any Enter submits
        code if code == KeyCode::Enter || submits(app, &mut dialog.draft, key) => {
            let answer = dialog.draft.line().trim().to_owned();
            if !answer.is_empty() {
                let CheckoutDialog { fix, question, .. } = *dialog;
                let question = Box::new(CheckoutQuestion { answer, ..question });
                let job = FixJob::StoreCheckout(Box::new(app.inventory.clone()), question);
                return start(app, fix, Work::Preparing, job);
            }
            app.notify("type the directory of the clone");
        }
        _ => {}
    }
    app.modal = Some(Modal::Checkout(dialog));
}

/// Renders the question, the answer so far, and why the last one was not taken.
pub(crate) fn lines(app: &App, dialog: &CheckoutDialog, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let question = &dialog.question;
    let plain = |head, text: String| section(app, head, vec![(None, text, theme.text())], room);
    let rejection = question.rejection.iter();
    let rejection = rejection.map(|text| (None, text.clone(), theme.warning()));
    let prompt = " The fix changes a file in this repository. Where is your clone of it?";
    [
        vec![Line::styled(prompt, theme.text())],
        plain("Repository", question.repository.clone()),
        plain("Stored in", question.config_file.display().to_string()),
        dialog.draft.lines(theme, room),
        section(app, "Problem", rejection.collect(), room),
    ]
    .concat()
}
