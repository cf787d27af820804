//! Modal dialogs, most of which are consecutive steps towards a change.

pub(super) mod action_menu;
pub(super) mod argocd_forms;
pub(super) mod backdrop;
pub(super) mod break_glass;
pub(super) mod confirm;
pub(super) mod delete;
pub(super) mod interrupted;
pub(super) mod key_hints;
pub(super) mod note_queue;
pub(super) mod operation;
pub(super) mod progress_note;
pub(super) mod rollback;
pub(super) mod start;
pub(super) mod state;
pub(super) mod view;
pub(super) mod what_if;

use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent};

use super::{
    app::App,
    edit, fix, forwards, requests, reveal,
    widgets::{
        debounce::Debounce,
        text_area::{Draft, Pressed},
    },
};
use crate::{
    gate::{DryRun, OperationPlan},
    tui::incidents::snooze,
};
use start::start_dry_run;
use state::Modal;

/// Idle time after which the next key press counts as deliberate. A paste or a held key leaves no
/// such gap.
const QUIET: Duration = Duration::from_millis(500);
/// The same for text fields that Enter submits. Nobody types this fast, and a paste is faster.
const TEXT_QUIET: Duration = Duration::from_millis(40);

/// The reason for ignoring a key that a dialog has no use for.
const UNBOUND_KEY: &str = "that key does nothing here";

/// Tells the user that the open dialog has no use for the last key.
pub(super) fn ignore_key(app: &mut App) {
    app.notify(UNBOUND_KEY);
}

/// Passes a key to a dialog's text field, and returns whether it submits the text.
pub(super) fn submits(app: &mut App, draft: &mut Draft, key: KeyEvent) -> bool {
    let pressed = draft.press(key);
    if pressed == Pressed::Ignored {
        ignore_key(app);
    }
    pressed == Pressed::Submitted
}

/// Handles a key while a modal is open.
pub(super) fn key(app: &mut App, key: KeyEvent) {
    let Some(modal) = app.modal.take() else {
        return;
    };
    // the notice was about the previous key
    app.notice = None;
    match modal {
        Modal::Menu(menu) => action_menu::key(app, key, menu),
        Modal::Reason(reason) => break_glass::key(app, key, reason),
        Modal::Glass => break_glass::glass_key(app, key),
        Modal::Sync(form) => argocd_forms::sync_key(app, key, form),
        Modal::Rollback(list) => rollback::key(app, key, list),
        Modal::Waiting(wait) if key.code == KeyCode::Esc => operation::cancel(app, wait.detour),
        waiting @ (Modal::Waiting(_)
        | Modal::PlanningPush(..)
        | Modal::Replanning(_)
        | Modal::Reading(_)) => {
            if key.code == KeyCode::Esc {
                app.notify("cancelled: nothing was changed");
            } else {
                app.notify("keys are ignored until the dialog is ready: esc cancels");
                app.modal = Some(waiting);
            }
        }
        Modal::Edit(dialog) => edit::update::key(app, key, dialog),
        Modal::Confirm(dialog) => confirm::key(app, key, dialog),
        Modal::Operation(dialog) => operation::key(app, key, *dialog),
        Modal::Value(dialog) => {
            fix::value::key(app, key, dialog);
        }
        Modal::Checkout(dialog) => {
            fix::checkout::key(app, key, dialog);
        }
        Modal::Reveal(dialog) => {
            reveal::update::key(app, key, dialog);
        }
        Modal::Port(dialog) => {
            forwards::port_dialog::key(app, key, dialog);
        }
        Modal::Snooze(dialog) => snooze::key(app, key, dialog),
        Modal::Forwards(cursor) => forwards::list::key(app, key, cursor),
        Modal::Requests(dialog) => requests::list::key(app, key, dialog),
        Modal::Interrupted(list) => interrupted::key(app, key, list),
        Modal::Note(note) => progress_note::key(app, key, note),
        Modal::WhatIf(form) => what_if::key(app, key, form),
    }
}

/// Handles the end of the dry run. An outdated plan is rebuilt and checked again.
pub(super) fn preflighted(app: &mut App, id: u64, plan: OperationPlan, dry_run: DryRun) {
    match app.modal.take() {
        Some(Modal::Waiting(wait)) if wait.id == id => {
            if let Some(revised) = plan.revised(&app.inventory, &app.profile, app.now) {
                let revised = revised.with_rules(&app.rules);
                return start_dry_run(app, revised, wait.detour);
            }
            confirm::on_preflighted(app, plan, dry_run, wait.detour);
        }
        // the user is no longer waiting for this plan: do not open the dialog
        other => app.modal = other,
    }
}

impl Modal {
    /// For dialogs in which a key confirms something, returns the debounce state and the idle time
    /// that it needs.
    fn debounce(&mut self) -> Option<(&mut Debounce, Duration)> {
        match self {
            Self::Confirm(dialog) => Some(dialog.debounce()),
            Self::Reason(reason) => Some((&mut reason.draft.debounce, TEXT_QUIET)),
            Self::Note(note) => Some((&mut note.draft.debounce, TEXT_QUIET)),
            _ => None,
        }
    }

    /// Returns the idle time after which [`quiet`] must be called, or `None` if the dialog does not
    /// need it.
    pub(super) fn quiet_after(&mut self) -> Option<Duration> {
        if let Self::WhatIf(form) = self {
            return form.is_incomplete().then_some(QUIET);
        }
        let (debounce, idle) = self.debounce()?;
        (!debounce.is_steady()).then_some(idle)
    }
}

/// Handles pasted text. It goes into the text field, if there is one, and never confirms anything.
pub(super) fn paste(app: &mut App, text: &str) {
    match &mut app.modal {
        Some(Modal::Reason(reason)) => reason.draft.paste(text),
        Some(Modal::Confirm(dialog)) if dialog.asks_reason() => dialog.reason.paste(text),
        Some(Modal::Note(note)) => note.draft.paste(text),
        Some(Modal::Value(dialog)) => dialog.draft.paste(text),
        Some(Modal::Checkout(dialog)) => dialog.draft.paste(text.trim()),
        Some(Modal::Snooze(dialog)) => dialog.reason.paste(text),
        Some(Modal::Port(dialog)) => dialog.insert(text),
        Some(Modal::WhatIf(_)) => what_if::paste(app, text),
        _ => app.notify("cannot paste here"),
    }
}

/// Makes the open dialog wait for a pause in keyboard input again, as if it had just opened.
pub(super) fn forget_keys(app: &mut App) {
    if let Some((debounce, _)) = app.modal.as_mut().and_then(Modal::debounce) {
        *debounce = Debounce::default();
    }
}

/// Handles a pause in keyboard input.
pub(super) fn quiet(app: &mut App) {
    if let Some((debounce, _)) = app.modal.as_mut().and_then(Modal::debounce) {
        debounce.quiet();
    }
    what_if::refresh(app);
}
