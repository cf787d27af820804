//! Key and reply handling for the dialog of a Secret's keys.

use crossterm::event::{KeyCode, KeyEvent};

use super::{
    protocol::{RevealReply, RevealRequest},
    state::{RevealDialog, ShownValue, Stage},
};
use crate::{
    domain::{Kind, ObjectRef},
    gate::{
        Confirmation, Origin,
        reveal::{Destination, Reveal},
    },
    tui::{
        app::App,
        channel::Job,
        keymap::action::{Act, KeyScope},
        modal::{break_glass, ignore_key, state::Modal},
        selection::current,
    },
};

/// Whether an object has keys that can be revealed.
pub(crate) fn is_secret(object: &ObjectRef) -> bool {
    &*object.kind == Kind::Secret.as_str()
}

/// Opens the dialog for the Secret under the cursor.
pub(crate) fn open(app: &mut App) {
    let Some(object) = current(app).filter(is_secret) else {
        return app.notify("select a Secret to reveal one of its keys");
    };
    if let Some(err) = app.glass.seal() {
        return app.notify(format!("revealing a key needs the glass; {err}"));
    }
    let id = app.next_id();
    let request = RevealRequest::Keys(object.clone());
    app.outbox.push(Job::Reveal(id, request));
    app.modal = Some(Modal::Reveal(Box::new(RevealDialog {
        id,
        object,
        keys: None,
        cursor: 0,
        stage: Stage::Listing,
    })));
}

/// Handles a key in the dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut dialog: Box<RevealDialog>) {
    let act = app.keys.act(key, KeyScope::Lists);
    let page = isize::try_from(app.page / 2).unwrap_or(1);
    let step = match act {
        Some(Act::Up) => Some(-1),
        Some(Act::Down) => Some(1),
        Some(Act::PageUp) => Some(-page),
        Some(Act::PageDown) => Some(page),
        Some(Act::Top) => Some(isize::MIN),
        Some(Act::Bottom) => Some(isize::MAX),
        _ => None,
    };
    let wanted = match key.code {
        _ if !key.modifiers.is_empty() || dialog.key().is_none() => None,
        KeyCode::Char('r') => Some(Destination::Screen),
        KeyCode::Char('c') => Some(Destination::Clipboard),
        _ => None,
    };
    let closes = matches!(key.code, KeyCode::Esc | KeyCode::Char('q'));
    let last = dialog.names().len().saturating_sub(1);
    match (&mut dialog.stage, wanted, step) {
        (Stage::Showing(_), ..) if closes => dialog.stage = Stage::Choosing,
        _ if closes => return,
        (Stage::Choosing, Some(destination), _)
        | (Stage::Showing(_), Some(destination @ Destination::Clipboard), _) => {
            dialog.stage = Stage::Reading(destination);
            return request_value(app, dialog);
        }
        (Stage::Choosing, _, Some(by)) => {
            dialog.cursor = dialog.cursor.saturating_add_signed(by).min(last);
        }
        (Stage::Showing(shown), _, Some(by)) => {
            shown.offset = shown.offset.saturating_add_signed(by)
        }
        (Stage::Choosing, ..) if break_glass::is_reason_key(key) && break_glass::is_open(app) => {
            return break_glass::ask_reason(app, Some(dialog));
        }
        _ if act == Some(Act::Glass) => return break_glass::open_dialog(app),
        _ => ignore_key(app),
    }
    app.modal = Some(Modal::Reveal(dialog));
}

/// Requests the value that the dialog wants, or first asks for a reason to break the glass.
pub(crate) fn request_value(app: &mut App, mut dialog: Box<RevealDialog>) {
    let (Stage::Reading(destination), Some(chosen)) =
        (&dialog.stage, dialog.keys.as_deref().zip(dialog.key()))
    else {
        app.modal = Some(Modal::Reveal(dialog));
        return;
    };
    let change = Reveal::change(&app.inventory, chosen, *destination);
    match change.confirm(Confirmation::at_once(Origin::Console(&app.glass), app.now)) {
        Ok(authorized) => {
            dialog.id = app.next_id();
            let who = app.inventory.identity.user.to_string();
            let request = RevealRequest::Value(Box::new(authorized), who);
            app.outbox.push(Job::Reveal(dialog.id, request));
            app.modal = Some(Modal::Reveal(dialog));
        }
        Err(_) => break_glass::ask_reason(app, Some(dialog)),
    }
}

/// Applies a reply. A value that the dialog no longer waits for is discarded.
pub(crate) fn on_reply(app: &mut App, id: u64, reply: RevealReply) {
    hide_if_glass_closed(app);
    let dialog = match &mut app.modal {
        Some(Modal::Reveal(dialog)) if dialog.id == id => dialog,
        _ => return,
    };
    match (reply, &dialog.stage) {
        (RevealReply::Keys(keys), _) => (dialog.keys, dialog.stage) = (Some(keys), Stage::Choosing),
        (RevealReply::Failed(reason), _) => dialog.stage = Stage::Failed(reason),
        (RevealReply::Value(value), Stage::Reading(Destination::Screen)) => {
            dialog.stage = Stage::Showing(ShownValue {
                value,
                offset: 0,
                rows: Vec::new(),
                width: 0,
            });
        }
        (RevealReply::Value(value), Stage::Reading(Destination::Clipboard)) => {
            dialog.stage = Stage::Choosing;
            let form = if value.is_base64 { " as base64" } else { "" };
            let notice = format!("copied {}{form}", dialog.key().unwrap_or_default());
            app.notify(notice);
            app.value_to_copy = Some(value);
        }
        (RevealReply::Value(_), _) => {}
    }
}

/// Discards the value that is shown or awaited once the glass has closed.
pub(crate) fn hide_if_glass_closed(app: &mut App) {
    let is_open = break_glass::is_open(app);
    if let Some(Modal::Reveal(dialog)) = &mut app.modal
        && matches!(dialog.stage, Stage::Reading(_) | Stage::Showing(_))
        && !is_open
    {
        dialog.stage = Stage::Choosing;
        app.notify("the glass has closed, so the value is hidden");
    }
}
