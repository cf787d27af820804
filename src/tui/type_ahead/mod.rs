//! Holds back a key until the data that it needs has loaded, and the keys that follow it.
//!
//! No key that was held back reaches a dialog, another row than was selected, or another context than
//! was asked for.

mod needs;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;

use crossterm::event::{KeyCode, KeyModifiers};

use super::{app::App, channel::Event, keymap::action::Act, navigation::key_scope};
use crate::domain::{ObjectRef, Time};

/// The input that waits.
#[derive(Default)]
pub(super) struct TypeAhead {
    /// When the context began to load. With `None`, no key waits, as for a dump.
    loading_since: Option<Time>,
    /// Whether the console has been asked to switch its context.
    is_switching: bool,
    /// Keys and pasted text, oldest first.
    queue: VecDeque<Event>,
    wait: Option<Wait>,
}

/// The state of the first key in the queue.
struct Wait {
    /// The name of the data that is missing.
    data: String,
    /// The row that the key was pressed on.
    row: Option<ObjectRef>,
}

impl App {
    /// Makes keys wait for the live sources.
    pub(crate) fn enable_type_ahead(&mut self) {
        self.type_ahead.loading_since = self.is_live().then_some(self.now);
    }
}

impl TypeAhead {
    /// The notice to show while a key waits.
    pub(super) fn notice(&self) -> Option<String> {
        let data = &self.wait.as_ref()?.data;
        Some(format!(
            "◌ what you typed is waiting for {data}: esc cancels"
        ))
    }

    pub(super) const fn on_switch_requested(&mut self) {
        self.is_switching = true;
    }

    pub(super) fn on_switched(&mut self, now: Time) {
        self.is_switching = false;
        self.loading_since = self.loading_since.and(Some(now));
    }

    /// Drops the keys, which were meant for the other context.
    pub(super) fn on_switch_failed(&mut self) {
        self.is_switching = false;
        self.clear();
    }

    fn clear(&mut self) {
        self.queue.clear();
        self.wait = None;
    }
}

/// Returns an event from the terminal, unless it has to wait. [`release`] returns it then.
pub(super) fn admit(app: &mut App, event: Event) -> Option<Event> {
    let is_typed = matches!(event, Event::Key(_) | Event::Paste(_));
    if !is_typed || app.type_ahead.loading_since.is_none() || app.modal.is_some() {
        return Some(event);
    }
    if let Event::Key(key) = event {
        let is_signal =
            key.modifiers == KeyModifiers::CONTROL && matches!(key.code, KeyCode::Char('c' | 'z'));
        if is_signal {
            return Some(event);
        }
        if app.type_ahead.wait.is_some() && key.code == KeyCode::Esc {
            cancel(app, "cancelled: what you typed was dropped");
            return None;
        }
        if app.keys.act(key, key_scope(app)) == Some(Act::Quit) && is_waiting_outside_text(app) {
            cancel(app, "cancelled: what you typed was dropped");
        }
    }
    app.type_ahead.queue.push_back(event);
    release(app)
}

/// Whether keys wait, and the next one would not be part of a text.
fn is_waiting_outside_text(app: &App) -> bool {
    let may_open_text = |event: &Event| match event {
        Event::Key(key) => !matches!(
            app.keys.act(*key, key_scope(app)),
            Some(
                Act::Up
                    | Act::Down
                    | Act::Open
                    | Act::Describe
                    | Act::Diagnose
                    | Act::Change
                    | Act::Logs
                    | Act::Yaml
            )
        ),
        _ => true,
    };
    app.type_ahead.wait.is_some()
        && app.input.is_none()
        && !app.type_ahead.queue.iter().any(may_open_text)
}

/// Returns the oldest event that was held back, if its data has loaded or has failed to.
pub(super) fn release(app: &mut App) -> Option<Event> {
    let key = match app.type_ahead.queue.front()? {
        Event::Key(key) => Some(*key),
        _ => None,
    };
    if app.modal.is_some() {
        cancel(app, "keys typed ahead were ignored");
        return None;
    }
    if app.type_ahead.is_switching {
        let data = "the other context".into();
        app.type_ahead.wait = Some(Wait { data, row: None });
        return None;
    }
    let missing = key.and_then(|key| needs::missing_for(app, key));
    match (missing, app.type_ahead.wait.take()) {
        (Some(data), earlier) => {
            let row = earlier.map_or_else(|| needs::selected_row(app), |wait| wait.row);
            app.type_ahead.wait = Some(Wait { data, row });
            None
        }
        (None, Some(Wait { row: Some(row), .. }))
            if needs::selected_row(app).as_ref() != Some(&row) =>
        {
            let row = row.short();
            cancel(
                app,
                &format!("what you typed was dropped, because {row} is no longer selected"),
            );
            None
        }
        (None, _) => app.type_ahead.queue.pop_front(),
    }
}

/// Drops the keys that wait for a table, which would otherwise act on the screen below it.
pub(super) fn on_table_closed(app: &mut App) {
    if app.input.is_none() {
        app.type_ahead.clear();
    }
}

fn cancel(app: &mut App, notice: &str) {
    app.type_ahead.clear();
    app.input = None;
    app.notify(notice);
}
