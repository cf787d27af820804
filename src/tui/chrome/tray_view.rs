//! Draws the progress tray. It never blocks input.

use ratatui::{
    Frame,
    layout::Rect,
    text::{Line, Span},
    widgets::Paragraph,
};

use super::tray::{State, TrayEntry};
use crate::{
    gate::Outcome,
    text::{clean, fit, seconds, width, wrap_within},
    tui::{app::App, keymap::action::Act},
};

/// Maximum number of lines for an outcome.
const MAX_LINES: usize = 3;

/// Width reserved for the symbol before a change and the elapsed time after it.
const CLOCK_WIDTH: usize = 12;
/// Minimum width of a command next to a long progress message.
const MIN_COMMAND_WIDTH: usize = 12;
/// Minimum width of the command, and of the message, when they take two lines.
const MIN_WRAPPED_WIDTH: usize = 30;

/// Returns the key hint that follows a change's text, or an empty string if no key applies.
fn hint(app: &App, entry: &TrayEntry) -> String {
    let hint = |act: Act, label: &str| match app.keys.key(act) {
        "" => String::new(),
        key => format!(" · {key} {label}"),
    };
    if entry.halted && entry.is_running() {
        " · stopping".into()
    } else if app.tray.to_halt() == Some(entry.id) {
        hint(Act::Halt, "stops it")
    } else if app.has_progress_log && app.notes.is_first_offer(entry.id) {
        hint(Act::Note, "adds it to PROGRESS.md")
    } else {
        String::new()
    }
}

/// Returns the text of a change, wrapped to fit next to its symbol.
fn entry_text(app: &App, entry: &TrayEntry, room: usize) -> Vec<String> {
    let hint = hint(app, entry);
    let text = match &entry.state {
        State::Running(progress) if progress.is_empty() => format!("{}{hint}", entry.command),
        // the progress message matters more than the end of the command
        State::Running(progress) => {
            let left = room.saturating_sub(CLOCK_WIDTH + width(progress) + 3);
            // with a second line there is room for both
            let min_width = if left < MIN_COMMAND_WIDTH {
                MIN_WRAPPED_WIDTH
            } else {
                MIN_COMMAND_WIDTH
            };
            let command = fit(&entry.command, left.max(min_width));
            // truncate a long message, never the hint
            let both = (MAX_LINES - 1) * room.saturating_sub(CLOCK_WIDTH + MIN_COMMAND_WIDTH);
            let max_width = both.saturating_sub(width(&command) + width(&hint));
            format!(
                "{command} · {}{hint}",
                fit(progress, max_width.max(MIN_WRAPPED_WIDTH))
            )
        }
        State::Ended(_, Ok(outcome)) => {
            // truncate a long command, never the hint
            let outcome = app.localize(&outcome.describe());
            let reserved = width(&outcome) + width(&hint) + 3;
            let left = (MAX_LINES * room.saturating_sub(4)).saturating_sub(reserved);
            let command = fit(&entry.command, left.max(MIN_COMMAND_WIDTH));
            format!("{outcome} · {command}{hint}")
        }
        State::Ended(_, Err(err)) => format!("{err} · {}", entry.command),
    };
    let text = clean(&text).into_owned();
    let (reserved, max_lines) = if entry.is_running() {
        (CLOCK_WIDTH, MAX_LINES - 1)
    } else {
        (4, MAX_LINES)
    };
    wrap_within(&text, room.saturating_sub(reserved), max_lines)
}

/// Returns the number of lines that the tray needs in `area`.
pub(crate) fn height(area: Rect, app: &App) -> u16 {
    let room = usize::from(area.width);
    let entries = app.tray.shown().into_iter();
    let lines: usize = entries
        .map(|entry| entry_text(app, entry, room).len())
        .sum();
    u16::try_from(lines).unwrap_or(0).min(area.height / 4)
}

/// Draws the tray above the footer. If space is short, the oldest change loses its last lines
/// first.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let room = usize::from(area.width);
    let shown = app.tray.shown().into_iter();
    let mut rendered: Vec<Vec<Line<'static>>> =
        shown.map(|entry| lines(app, entry, room)).collect();
    let all: usize = rendered.iter().map(Vec::len).sum();
    let mut over = all.saturating_sub(area.height.into());
    for lines in &mut rendered {
        let kept = lines.len().saturating_sub(over);
        over -= lines.len() - kept;
        lines.truncate(kept);
    }
    frame.render_widget(Paragraph::new(rendered.concat()), area);
}

/// Renders a change with its symbol and, while it is running, the elapsed time.
fn lines(app: &App, entry: &TrayEntry, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let (mark, style) = match &entry.state {
        State::Running(_) => ("◌", theme.accent()),
        State::Ended(_, Ok(Outcome::Done(_))) => ("●", theme.good()),
        State::Ended(_, Ok(Outcome::Waiting(_) | Outcome::Stopped(_))) => ("◌", theme.warning()),
        State::Ended(_, Ok(Outcome::Unknown(_))) => ("?", theme.warning()),
        State::Ended(..) => ("✖", theme.broken()),
    };
    let texts = entry_text(app, entry, room).into_iter().enumerate();
    let line = |(index, text): (usize, String)| {
        let taken = width(&text);
        let mut spans = vec![
            Span::styled(format!(" {} ", if index == 0 { mark } else { " " }), style),
            Span::styled(text, theme.text()),
        ];
        if index == 0 && entry.is_running() {
            let since = app.now.duration_since(entry.started).as_secs().max(0);
            let clock = seconds(since.unsigned_abs());
            let gap = room.saturating_sub(taken + width(&clock) + 5);
            spans.push(Span::raw(" ".repeat(gap)));
            spans.push(Span::styled(clock, theme.dim()));
        }
        Line::from(spans)
    };
    texts.map(line).collect()
}
