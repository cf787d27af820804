//! The list of port-forwards.

use crossterm::event::{KeyCode, KeyEvent};
use ratatui::text::Line;

use super::{
    protocol::ForwardRequest,
    start,
    state::{Forward, State},
};
use crate::{
    text::{age, fit_middle, pad, width, wrap_within},
    tui::{
        app::App,
        channel::Job,
        keymap::action::{Act, KeyScope},
        modal::{ignore_key, state::Modal},
        widgets::key_hint::Key,
    },
};

const HEADINGS: [&str; 5] = ["CONTEXT", "TARGET", "LOCAL", "STATE", "AGE"];
/// Maximum number of lines for the error of a forward.
const ERROR_LINES: usize = 4;

/// Opens the list, with the cursor on the newest forward.
pub(crate) fn open(app: &mut App) {
    app.notice = None;
    for forward in &app.forwards {
        app.tray.remove(forward.id);
    }
    app.modal = Some(Modal::Forwards(app.forwards.len().saturating_sub(1)));
}

/// Limits a cursor to the list, which shrinks when a forward has stopped.
fn clamped(app: &App, cursor: usize) -> usize {
    cursor.min(app.forwards.len().saturating_sub(1))
}

/// Handles a key in the list.
pub(crate) fn key(app: &mut App, key: KeyEvent, cursor: usize) {
    let mut cursor = clamped(app, cursor);
    match (key.code, app.keys.act(key, KeyScope::Lists)) {
        (KeyCode::Char('x'), _) | (_, Some(Act::Delete)) => stop(app, cursor),
        (KeyCode::Char('r'), _) => cursor = restart(app, cursor),
        (KeyCode::Esc, _) | (_, Some(Act::Back | Act::Quit)) => return,
        (_, Some(Act::Copy)) => copy(app, cursor),
        (_, Some(Act::Up)) => cursor = cursor.saturating_sub(1),
        (_, Some(Act::Down)) => cursor += 1,
        (_, Some(Act::Top)) => cursor = 0,
        (_, Some(Act::Bottom)) => cursor = usize::MAX,
        _ => ignore_key(app),
    }
    app.modal = Some(Modal::Forwards(cursor));
}

/// Stops a running forward, or removes a failed one.
fn stop(app: &mut App, at: usize) {
    match app.forwards.get(at) {
        Some(forward) if forward.state == State::Failed => drop(app.forwards.remove(at)),
        Some(forward) => {
            let request = ForwardRequest::Stop(forward.id);
            app.outbox.push(Job::Forward(request));
        }
        None => ignore_key(app),
    }
}

/// Starts a failed forward again, and returns its place in the list.
fn restart(app: &mut App, at: usize) -> usize {
    let forward = app.forwards.get(at);
    let Some(failed) = forward.filter(|forward| forward.state == State::Failed) else {
        app.notify("only a failed port-forward can be restarted");
        return at;
    };
    if failed.context != *app.inventory.identity.context {
        let notice = format!("switch to context {} to restart it", failed.context);
        app.notify(notice);
        return at;
    }
    let failed = app.forwards.remove(at);
    start(app, failed.command);
    app.forwards.len() - 1
}

fn copy(app: &mut App, at: usize) {
    let forward = app.forwards.get(at);
    let address = forward.and_then(|forward| forward.addresses.first().cloned());
    app.notify(match &address {
        Some(address) => format!("copied {address}"),
        None => "nothing was copied: this port-forward is not listening".into(),
    });
    app.outbox.extend(address.map(Job::Copy));
}

/// Returns the key hints for the forward under the cursor.
pub(crate) fn hints(app: &App, cursor: usize) -> Vec<Key<'_>> {
    let selected = app.forwards.get(clamped(app, cursor));
    let mut keys = match selected.map(|forward| forward.state) {
        None => Vec::new(),
        Some(State::Starting) => vec![("x", "stop")],
        Some(State::Active) => vec![("x", "stop"), (app.keys.key(Act::Copy), "copy the address")],
        Some(State::Failed) => vec![("r", "restart"), ("x", "remove")],
    };
    keys.extend((app.forwards.len() > 1).then_some(("↑↓", "choose")));
    keys.push(("esc", "back"));
    let keys = keys.into_iter();
    keys.map(|(key, label)| (key, label.to_owned())).collect()
}

fn cells(app: &App, forward: &Forward) -> [String; 5] {
    let state = match forward.state {
        State::Starting => "◌ starting",
        State::Active => "● active",
        State::Failed => "✖ failed",
    };
    let local = match forward.addresses.as_slice() {
        [] => "-".into(),
        addresses => addresses.join(" "),
    };
    [
        forward.effective_context().into(),
        forward.command.to_string(),
        local,
        state.into(),
        age(Some(forward.started), app.now),
    ]
}

/// Returns the widths of the columns. If they do not fit, the widest one is shortened.
fn column_widths(rows: &[[String; 5]], room: usize) -> [usize; 5] {
    let mut widths = HEADINGS.map(width);
    for row in rows {
        for (widest, cell) in widths.iter_mut().zip(row) {
            *widest = width(cell).max(*widest);
        }
    }
    let gaps = 3 + 2 * (HEADINGS.len() - 1);
    for _ in room..widths.iter().sum::<usize>() + gaps {
        if let Some(widest) = widths.iter_mut().max() {
            *widest = widest.saturating_sub(1);
        }
    }
    widths
}

/// Returns the title and the lines of the list.
pub(crate) fn lines(
    app: &App,
    cursor: usize,
    room: usize,
    height: usize,
) -> (String, Vec<Line<'static>>) {
    let theme = &app.theme;
    let cursor = clamped(app, cursor);
    let title = format!("port-forwards · {}", app.forwards.len());
    if app.forwards.is_empty() {
        let key = app.keys.key(Act::PortForward);
        let text = format!(" None. Press {key} on a pod, a workload, a Service or a VM.");
        return (title, vec![Line::styled(text, theme.dim())]);
    }
    let rows = app.forwards.iter().map(|forward| cells(app, forward));
    let rows: Vec<[String; 5]> = rows.collect();
    let widths = column_widths(&rows, room);
    let row_text = |mark: char, row: &[String; 5]| {
        let fitted = |(cell, cells): (&String, usize)| pad(&fit_middle(cell, cells), cells, false);
        let row: Vec<String> = row.iter().zip(widths).map(fitted).collect();
        pad(&format!(" {mark} {}", row.join("  ")), room, false)
    };
    let mut lines = Vec::new();
    let mut selected_end = 0;
    for (at, (forward, row)) in app.forwards.iter().zip(&rows).enumerate() {
        lines.push(if at == cursor {
            Line::styled(row_text('▶', row), theme.selected())
        } else {
            Line::styled(row_text(' ', row), theme.text())
        });
        let (label, style) = match forward.state {
            State::Failed => ("", theme.broken()),
            State::Starting | State::Active => ("last error: ", theme.warning()),
        };
        if let Some(error) = &forward.error {
            let text = wrap_within(
                &format!("{label}{error}"),
                room.saturating_sub(6),
                ERROR_LINES,
            );
            lines.extend(
                text.iter()
                    .map(|line| Line::styled(format!("     {line}"), style)),
            );
        }
        if at == cursor {
            selected_end = lines.len();
        }
    }
    let visible = height.saturating_sub(1);
    lines.drain(..selected_end.saturating_sub(visible));
    lines.truncate(visible);
    let headings = row_text(' ', &HEADINGS.map(String::from));
    lines.insert(0, Line::styled(headings, theme.dim()));
    (title, lines)
}
