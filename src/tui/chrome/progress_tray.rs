//! The progress tray: shows changes in progress and, for a while, their outcomes. It never blocks
//! input.

use ratatui::{
    Frame,
    layout::Rect,
    text::{Line, Span},
    widgets::Paragraph,
};

use crate::{
    domain::Time,
    redbutton::{Outcome, Plan},
    tui::{
        app::App,
        keymap::Act,
        msg::Effect,
        text::{clean, fit, seconds, width, wrap_within},
    },
};

/// Seconds that an outcome stays visible: after a success, and after a failure.
const VISIBLE_SECONDS: (i64, i64) = (20, 90);
/// Maximum number of lines for an outcome.
const MAX_LINES: usize = 3;
/// Maximum number of changes shown at once; the newest are shown.
const MAX_SHOWN: usize = 3;

/// Width reserved for the symbol before a change and the elapsed time after it.
const CLOCK_WIDTH: usize = 12;
/// Minimum width of a command next to a long progress message.
const MIN_COMMAND_WIDTH: usize = 12;
/// Minimum width of the command, and of the message, when they take two lines.
const MIN_WRAPPED_WIDTH: usize = 30;

/// One change.
struct TrayEntry {
    id: u64,
    command: String,
    started: Time,
    state: State,
    /// Whether a stop was requested.
    halted: bool,
}

enum State {
    /// In progress, with the latest progress message.
    Running(String),
    /// Finished, with the time and the outcome.
    Ended(Time, Result<Outcome, String>),
}

impl TrayEntry {
    const fn is_running(&self) -> bool {
        matches!(self.state, State::Running(_))
    }

    fn is_expired(&self, now: Time) -> bool {
        let State::Ended(at, outcome) = &self.state else {
            return false;
        };
        let (on_success, on_failure) = VISIBLE_SECONDS;
        let limit = if matches!(outcome, Ok(Outcome::Done(_) | Outcome::Waiting(_))) {
            on_success
        } else {
            on_failure
        };
        now.duration_since(*at).as_secs() >= limit
    }
}

/// The changes started from this console.
#[derive(Default)]
pub(crate) struct Tray {
    entries: Vec<TrayEntry>,
}

impl Tray {
    /// Adds a plan that was just confirmed.
    pub(crate) fn begin(&mut self, id: u64, plan: &Plan, now: Time) {
        let first = plan.commands.first().map_or("", String::as_str);
        let command = match plan.commands.len() {
            0 | 1 => first.to_owned(),
            more => format!("{first} and {} more", more - 1),
        };
        self.entries.push(TrayEntry {
            id,
            command,
            started: now,
            state: State::Running(String::new()),
            halted: false,
        });
    }

    /// Requests a stop of the newest running change. Returns `None` if there is none, or if it is
    /// already stopping.
    pub(crate) fn halt(&mut self) -> Option<Effect> {
        let id = self.to_halt()?;
        let mut entries = self.entries.iter_mut();
        entries.find(|entry| entry.id == id)?.halted = true;
        Some(Effect::StopChange(id))
    }

    /// Returns the ID of the change that `halt` would stop.
    fn to_halt(&self) -> Option<u64> {
        let newest = self.entries.iter().rfind(|entry| entry.is_running());
        newest.filter(|entry| !entry.halted).map(|entry| entry.id)
    }

    /// Returns the number of changes in progress.
    pub(crate) fn running_count(&self) -> usize {
        self.entries
            .iter()
            .filter(|entry| entry.is_running())
            .count()
    }

    /// Updates the progress message of a change.
    pub(crate) fn progress(&mut self, id: u64, message: String) {
        if let Some(State::Running(current)) = self.state(id) {
            *current = message;
        }
    }

    /// Records the outcome of a change.
    pub(crate) fn ended(&mut self, id: u64, outcome: Result<Outcome, String>, now: Time) {
        let Some(entry) = self.entries.iter_mut().find(|entry| entry.id == id) else {
            return;
        };
        entry.state = State::Ended(now, outcome);
    }

    fn state(&mut self, id: u64) -> Option<&mut State> {
        let entry = self.entries.iter_mut().find(|entry| entry.id == id)?;
        Some(&mut entry.state)
    }

    /// Removes all finished changes.
    pub(crate) fn dismiss(&mut self) {
        self.entries.retain(TrayEntry::is_running);
    }

    /// Removes the outcomes that have expired.
    pub(crate) fn sweep(&mut self, now: Time) {
        self.entries.retain(|entry| !entry.is_expired(now));
    }

    /// Returns the changes to show, oldest first, with the running ones last.
    fn shown(&self) -> Vec<&TrayEntry> {
        let mut entries: Vec<&TrayEntry> = self.entries.iter().collect();
        entries.sort_by_key(|entry| entry.is_running());
        entries.split_off(entries.len().saturating_sub(MAX_SHOWN))
    }
}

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
    } else if app.has_progress_log && app.notes.offers(entry.id) {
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
            let reserved = width(&outcome.describe()) + width(&hint) + 3;
            let left = (MAX_LINES * room.saturating_sub(4)).saturating_sub(reserved);
            let command = fit(&entry.command, left.max(MIN_COMMAND_WIDTH));
            format!("{} · {command}{hint}", outcome.describe())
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
