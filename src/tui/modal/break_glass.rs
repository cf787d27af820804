//! Break-the-glass dialogs: open the glass with a reason, close it, or keep it open longer.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use ratatui::{style::Style, text::Line};

use super::state::{Modal, ReasonDialog};
use crate::{
    domain::Time,
    gate::GlassError,
    journal::{EntryKind, GLASS_CLOSED, GLASS_KEPT_OPEN, Record},
    text::{clean, wrap},
    tui::{
        app::App,
        channel::Job,
        incidents::paused,
        keymap::action::{Act, KeyScope},
        reveal::{self, state::RevealDialog},
        widgets::text_area::Draft,
    },
};

/// What needs the glass broken.
const GUARDED: &str = "deletions, changes that bypass Git, shells and secret values";

/// Handles the glass key: asks for a reason if the glass is closed, or offers to close or extend it
/// if it is open.
pub(crate) fn open_dialog(app: &mut App) {
    if let Some(reason) = app.glass.seal() {
        app.notify(reason.to_string());
    } else if is_open(app) {
        app.modal = Some(Modal::Glass);
    } else {
        ask_reason(app, None);
    }
}

/// Handles a key in the dialog for the open glass.
pub(super) fn glass_key(app: &mut App, key: KeyEvent) {
    let context = app.inventory.identity.context.to_string();
    match key.code {
        code if code == KeyCode::Char('c')
            || app.keys.act(key, KeyScope::Lists) == Some(Act::Glass) =>
        {
            app.glass.close();
            app.notify(format!("the glass is closed{}", reminder(app)));
            record(app, &context, GLASS_CLOSED);
        }
        KeyCode::Char('e') => {
            let until = until(app);
            match app.glass.extend(&context, until, app.now) {
                Ok(()) => {
                    app.notify(format!(
                        "the glass stays open for {} minutes",
                        app.glass_minutes
                    ));
                    let reason = format!("{GLASS_KEPT_OPEN}{}", app.glass.reason());
                    record(app, &context, &reason);
                }
                Err(err) => {
                    app.notify(err.to_string());
                }
            }
        }
        _ if app.keys.act(key, KeyScope::Lists) == Some(Act::Restore) => paused::restore(app),
        KeyCode::Esc | KeyCode::Char('q') => {}
        _ => {
            super::ignore_key(app);
            app.modal = Some(Modal::Glass);
        }
    }
}

fn until(app: &App) -> Time {
    let seconds = i64::from(app.glass_minutes) * 60;
    Time::from_second(app.now.as_second() + seconds).unwrap_or(app.now)
}

fn record(app: &mut App, context: &str, reason: &str) {
    let at = app.now.to_string();
    let id = format!("glass-{}", app.now.as_nanosecond());
    let record = Record {
        who: app.inventory.identity.user.to_string(),
        context: context.into(),
        reason: reason.into(),
        ..Record::new(EntryKind::Glass, &id, &at)
    };
    app.outbox.push(Job::Record(Box::new(record)));
}

/// Whether a key is the one that changes the reason.
pub(crate) fn is_reason_key(key: KeyEvent) -> bool {
    (key.code, key.modifiers) == (KeyCode::Char('r'), KeyModifiers::CONTROL)
}

pub(crate) fn is_open(app: &App) -> bool {
    let context = &app.inventory.identity.context;
    app.glass.open_for(context, app.now).is_some()
}

/// Returns a field with the reason of the open glass, or an empty one.
pub(super) fn draft_of_reason(app: &App) -> Draft {
    let mut draft = Draft::default();
    let context = &app.inventory.identity.context;
    draft
        .text
        .insert_str(app.glass.reason_for(context, app.now));
    draft
}

/// Opens the dialog that asks for the reason.
pub(crate) fn ask_reason(app: &mut App, pending: Option<Box<RevealDialog>>) {
    let draft = draft_of_reason(app);
    app.modal = Some(Modal::Reason(Box::new(ReasonDialog { draft, pending })));
}

/// Handles a key in the reason dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut reason: Box<ReasonDialog>) {
    if key.code == KeyCode::Esc {
        return;
    }
    if !takes_reason(app, &mut reason.draft, key) {
        app.modal = Some(Modal::Reason(reason));
    } else if let Some(dialog) = reason.pending {
        reveal::update::request_value(app, dialog);
    }
}

/// Passes a key to the field for a reason, and returns whether the glass is now open for that reason.
pub(super) fn takes_reason(app: &mut App, reason: &mut Draft, key: KeyEvent) -> bool {
    if !super::submits(app, reason, key) {
        return false;
    }
    let text = reason.line();
    let taken = if is_open(app) {
        app.glass.restate(&text)
    } else {
        smash(app, &text)
    };
    taken.inspect_err(|err| app.notify(err.to_string())).is_ok()
}

fn smash(app: &mut App, reason: &str) -> Result<(), GlassError> {
    let context = app.inventory.identity.context.to_string();
    app.glass.smash(&context, reason, until(app))?;
    record(app, &context, reason.trim());
    Ok(())
}

/// Says where the glass applies.
fn place(app: &App) -> String {
    if app.inventory.has_cluster() {
        format!("in context {}", app.inventory.identity.context)
    } else {
        "on Proxmox VE".into()
    }
}

/// Returns the title and the lines of the reason dialog.
pub(crate) fn lines(app: &App, reason: &ReasonDialog, room: usize) -> (String, Vec<Line<'static>>) {
    let theme = &app.theme;
    let question = [
        wrapped("Reason? It goes into the journal.", theme.accent(), room),
        reason.draft.lines(theme, room),
    ]
    .concat();
    if is_open(app) {
        return ("change the reason".into(), question);
    }
    let meaning = format!("The glass is a safety lock on {GUARDED}.");
    let effect = format!(
        "Breaking it allows them {} for {} minutes.",
        place(app),
        app.glass_minutes
    );
    let lines = [
        wrapped(&meaning, theme.text(), room),
        wrapped(&effect, theme.text(), room),
        vec![Line::raw("")],
        question,
    ];
    ("break the glass".into(), lines.concat())
}

/// Renders the dialog for the open glass.
pub(super) fn glass_lines(app: &App, room: usize) -> Vec<Line<'static>> {
    let context = &app.inventory.identity.context;
    let left = app.glass.open_for(context, app.now).unwrap_or_default();
    let message = format!(
        "For another {} min {:02} s, {GUARDED} are allowed {}. Reason: {}",
        left / 60,
        left % 60,
        place(app),
        app.glass.reason()
    );
    wrapped(&(message + &reminder(app)), app.theme.text(), room)
}

fn wrapped(text: &str, style: Style, room: usize) -> Vec<Line<'static>> {
    let lines = wrap(&clean(text), room.saturating_sub(2)).into_iter();
    lines
        .map(|line| Line::styled(format!(" {line}"), style))
        .collect()
}

/// Returns a sentence to append, if something is yet to be put back.
fn reminder(app: &App) -> String {
    paused::all(app).first().map_or_else(String::new, |paused| {
        format!(
            ". To put back: {}; {} restores it",
            paused.text,
            app.keys.key(Act::Restore)
        )
    })
}
