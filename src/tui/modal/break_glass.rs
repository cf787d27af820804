//! Break-the-glass dialogs: open the glass with a reason, close it, or keep it open longer.

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::text::Line;

use super::{Modal, Then, confirm::command, try_dry, want};
use crate::{
    domain::Time,
    journal::{EntryKind, Record},
    tui::{
        app::App,
        keymap::{Act, Place},
        msg::Effect,
        text::{clean, wrap},
        widgets::text_area::Draft,
    },
};

/// The dialog that asks why the glass is to be broken, and the action that resumes afterwards.
pub(crate) struct Reason {
    pub draft: Draft,
    then: Option<Then>,
}

/// Opens the dialog that asks for the reason.
pub(crate) fn ask(app: &mut App, then: Option<Then>) {
    app.modal = Some(Modal::Reason(Box::new(Reason {
        draft: Draft::default(),
        then,
    })));
}

/// Whether `key` is bound to the glass action.
pub(super) fn is_glass_key(app: &App, key: KeyEvent) -> bool {
    app.keys.act(key, Place::Lists) == Some(Act::Glass)
}

/// Handles the glass key: asks for a reason if the glass is closed, or offers to close or extend it
/// if it is open.
pub(crate) fn glass(app: &mut App) {
    let context = app.inventory.identity.context.to_string();
    if let Some(why) = app.glass.seal() {
        app.say(why.to_string());
    } else if app.glass.open_for(&context, app.now).is_some() {
        app.modal = Some(Modal::Glass);
    } else {
        ask(app, None);
    }
}

/// Handles a key in the dialog for the open glass.
pub(super) fn glass_key(app: &mut App, key: KeyEvent) -> Vec<Effect> {
    let context = app.inventory.identity.context.to_string();
    match key.code {
        code if code == KeyCode::Char('c') || is_glass_key(app, key) => {
            app.glass.close();
            app.say("the glass is closed");
            vec![record(app, &context, "closed by hand")]
        }
        KeyCode::Char('e') => {
            let until = until(app);
            match app.glass.extend(&context, until, app.now) {
                Ok(()) => {
                    app.say(format!(
                        "the glass stays open for {} minutes",
                        app.glass_minutes
                    ));
                    let why = format!("kept open: {}", app.glass.reason());
                    vec![record(app, &context, &why)]
                }
                Err(why) => {
                    app.say(why.to_string());
                    Vec::new()
                }
            }
        }
        KeyCode::Esc | KeyCode::Char('q') => Vec::new(),
        _ => {
            app.modal = Some(Modal::Glass);
            Vec::new()
        }
    }
}

fn until(app: &App) -> Time {
    let seconds = i64::from(app.glass_minutes) * 60;
    Time::from_second(app.now.as_second() + seconds).unwrap_or(app.now)
}

fn record(app: &App, context: &str, reason: &str) -> Effect {
    let at = app.now.to_string();
    let id = format!("glass-{}", app.now.as_nanosecond());
    Effect::Record(Box::new(Record {
        who: app.inventory.identity.user.to_string(),
        context: context.into(),
        reason: reason.into(),
        ..Record::new(EntryKind::Glass, &id, &at)
    }))
}

/// Handles a key in the reason dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut reason: Box<Reason>) -> Vec<Effect> {
    if key.code == KeyCode::Esc {
        return Vec::new();
    }
    if !reason.draft.press(key) {
        app.modal = Some(Modal::Reason(reason));
        return Vec::new();
    }
    let words = reason.draft.line();
    let context = app.inventory.identity.context.to_string();
    let until = until(app);
    if let Err(why) = app.glass.smash(&context, &words, until) {
        app.say(why.to_string());
        app.modal = Some(Modal::Reason(reason));
        return Vec::new();
    }
    let mut effects = vec![record(app, &context, words.trim())];
    match reason.then {
        Some(Then::Change(wish)) => effects.extend(want(app, wish)),
        // the plan may have gone stale while the glass was closed
        Some(Then::Plan(plan)) => effects.extend(try_dry(app, *plan)),
        Some(Then::Command(line)) => effects.extend(command::ask(app, &line)),
        None => {}
    }
    effects
}

/// Renders the reason dialog.
pub(crate) fn lines(app: &App, reason: &Reason, room: usize) -> Vec<Line<'static>> {
    let words = format!(
        "Breaking the glass unlocks {} for {} minutes. Reason?",
        app.inventory.identity.context, app.glass_minutes
    );
    let mut lines = wrapped(app, &words, room);
    lines.push(Line::raw(""));
    lines.extend(reason.draft.lines(&app.theme, room));
    lines
}

/// Renders the dialog for the open glass.
pub(super) fn glass_lines(app: &App, room: usize) -> Vec<Line<'static>> {
    let context = &app.inventory.identity.context;
    let left = app.glass.open_for(context, app.now).unwrap_or_default();
    let words = format!(
        "{context} is unlocked for another {} min {:02} s. Reason: {}",
        left / 60,
        left % 60,
        app.glass.reason()
    );
    wrapped(app, &words, room)
}

fn wrapped(app: &App, words: &str, room: usize) -> Vec<Line<'static>> {
    let lines = wrap(&clean(words), room.saturating_sub(2)).into_iter();
    lines
        .map(|line| Line::styled(format!(" {line}"), app.theme.text()))
        .collect()
}
