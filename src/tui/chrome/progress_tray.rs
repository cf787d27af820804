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
const STAYS: (i64, i64) = (20, 90);
/// Maximum number of lines for an outcome.
const LINES: usize = 3;
/// Maximum number of changes shown at once; the newest are shown.
const MOST: usize = 3;

/// Width reserved for the symbol before a change and the elapsed time after it.
const CLOCK: usize = 12;
/// Minimum width of a command next to a long progress message.
const SHORTEST: usize = 12;
/// Minimum width of the command, and of the message, when they take two lines.
const LEGIBLE: usize = 30;

/// One change.
struct Deed {
    id: u64,
    what: String,
    began: Time,
    state: State,
    /// Whether a stop was requested.
    halted: bool,
}

enum State {
    /// In progress, with the latest progress message.
    Going(String),
    /// Finished, with the time and the outcome.
    Ended(Time, Result<Outcome, String>),
}

impl Deed {
    const fn is_going(&self) -> bool {
        matches!(self.state, State::Going(_))
    }

    fn is_old(&self, now: Time) -> bool {
        let State::Ended(at, outcome) = &self.state else {
            return false;
        };
        let (good, bad) = STAYS;
        let stays = if matches!(outcome, Ok(Outcome::Done(_) | Outcome::Waiting(_))) {
            good
        } else {
            bad
        };
        now.duration_since(*at).as_secs() >= stays
    }
}

/// The changes started from this console.
#[derive(Default)]
pub(crate) struct Tray {
    deeds: Vec<Deed>,
}

impl Tray {
    /// Adds a plan that was just confirmed.
    pub(crate) fn begin(&mut self, id: u64, plan: &Plan, now: Time) {
        let first = plan.commands.first().map_or("", String::as_str);
        let what = match plan.commands.len() {
            0 | 1 => first.to_owned(),
            more => format!("{first} and {} more", more - 1),
        };
        self.deeds.push(Deed {
            id,
            what,
            began: now,
            state: State::Going(String::new()),
            halted: false,
        });
    }

    /// Requests a stop of the newest running change. Returns `None` if there is none, or if it is
    /// already stopping.
    pub(crate) fn halt(&mut self) -> Option<Effect> {
        let id = self.to_halt()?;
        let mut deeds = self.deeds.iter_mut();
        deeds.find(|deed| deed.id == id)?.halted = true;
        Some(Effect::StopChange(id))
    }

    /// Returns the ID of the change that `halt` would stop.
    fn to_halt(&self) -> Option<u64> {
        let newest = self.deeds.iter().rfind(|deed| deed.is_going());
        newest.filter(|deed| !deed.halted).map(|deed| deed.id)
    }

    /// Returns the number of changes in progress.
    pub(crate) fn going(&self) -> usize {
        self.deeds.iter().filter(|deed| deed.is_going()).count()
    }

    /// Updates the progress message of a change.
    pub(crate) fn progress(&mut self, id: u64, words: String) {
        if let Some(State::Going(held)) = self.state(id) {
            *held = words;
        }
    }

    /// Records the outcome of a change.
    pub(crate) fn ended(&mut self, id: u64, outcome: Result<Outcome, String>, now: Time) {
        let Some(deed) = self.deeds.iter_mut().find(|deed| deed.id == id) else {
            return;
        };
        deed.state = State::Ended(now, outcome);
    }

    fn state(&mut self, id: u64) -> Option<&mut State> {
        let deed = self.deeds.iter_mut().find(|deed| deed.id == id)?;
        Some(&mut deed.state)
    }

    /// Removes all finished changes.
    pub(crate) fn dismiss(&mut self) {
        self.deeds.retain(Deed::is_going);
    }

    /// Removes the outcomes that have expired.
    pub(crate) fn sweep(&mut self, now: Time) {
        self.deeds.retain(|deed| !deed.is_old(now));
    }

    /// Returns the changes to show, oldest first, with the running ones last.
    fn shown(&self) -> Vec<&Deed> {
        let mut deeds: Vec<&Deed> = self.deeds.iter().collect();
        deeds.sort_by_key(|deed| deed.is_going());
        deeds.split_off(deeds.len().saturating_sub(MOST))
    }
}

/// Returns the key hint that follows a change's text, or an empty string if no key applies.
fn hint(app: &App, deed: &Deed) -> String {
    let hint = |act: Act, what: &str| match app.keys.key(act) {
        "" => String::new(),
        key => format!(" · {key} {what}"),
    };
    if deed.halted && deed.is_going() {
        " · stopping".into()
    } else if app.tray.to_halt() == Some(deed.id) {
        hint(Act::Halt, "stops it")
    } else if app.scribes && app.notes.offers(deed.id) {
        hint(Act::Note, "adds it to PROGRESS.md")
    } else {
        String::new()
    }
}

/// Returns the text of a change, wrapped to fit next to its symbol.
fn said(app: &App, deed: &Deed, room: usize) -> Vec<String> {
    let hint = hint(app, deed);
    let text = match &deed.state {
        State::Going(words) if words.is_empty() => format!("{}{hint}", deed.what),
        // the progress message matters more than the end of the command
        State::Going(words) => {
            let left = room.saturating_sub(CLOCK + width(words) + 3);
            // with a second line there is room for both
            let least = if left < SHORTEST { LEGIBLE } else { SHORTEST };
            let what = fit(&deed.what, left.max(least));
            // truncate a long message, never the hint
            let both = (LINES - 1) * room.saturating_sub(CLOCK + SHORTEST);
            let most = both.saturating_sub(width(&what) + width(&hint));
            format!("{what} · {}{hint}", fit(words, most.max(LEGIBLE)))
        }
        State::Ended(_, Ok(outcome)) => {
            // truncate a long command, never the hint
            let least = width(&outcome.words()) + width(&hint) + 3;
            let left = (LINES * room.saturating_sub(4)).saturating_sub(least);
            let what = fit(&deed.what, left.max(SHORTEST));
            format!("{} · {what}{hint}", outcome.words())
        }
        State::Ended(_, Err(why)) => format!("{why} · {}", deed.what),
    };
    let text = clean(&text).into_owned();
    let (beside, most) = if deed.is_going() {
        (CLOCK, LINES - 1)
    } else {
        (4, LINES)
    };
    wrap_within(&text, room.saturating_sub(beside), most)
}

/// Returns the number of lines that the tray needs in `area`.
pub(crate) fn height(area: Rect, app: &App) -> u16 {
    let room = usize::from(area.width);
    let deeds = app.tray.shown().into_iter();
    let lines: usize = deeds.map(|deed| said(app, deed, room).len()).sum();
    u16::try_from(lines).unwrap_or(0).min(area.height / 4)
}

/// Draws the tray above the footer. If space is short, the oldest change loses its last lines
/// first.
pub(crate) fn draw(frame: &mut Frame<'_>, area: Rect, app: &App) {
    let room = usize::from(area.width);
    let shown = app.tray.shown().into_iter();
    let mut told: Vec<Vec<Line<'static>>> = shown.map(|deed| lines(app, deed, room)).collect();
    let all: usize = told.iter().map(Vec::len).sum();
    let mut over = all.saturating_sub(area.height.into());
    for lines in &mut told {
        let kept = lines.len().saturating_sub(over);
        over -= lines.len() - kept;
        lines.truncate(kept);
    }
    frame.render_widget(Paragraph::new(told.concat()), area);
}

/// Renders a change with its symbol and, while it is running, the elapsed time.
fn lines(app: &App, deed: &Deed, room: usize) -> Vec<Line<'static>> {
    let theme = &app.theme;
    let (mark, style) = match &deed.state {
        State::Going(_) => ("◌", theme.accent()),
        State::Ended(_, Ok(Outcome::Done(_))) => ("●", theme.good()),
        State::Ended(_, Ok(Outcome::Waiting(_) | Outcome::Stopped(_))) => ("◌", theme.warning()),
        State::Ended(_, Ok(Outcome::Unknown(_))) => ("?", theme.warning()),
        State::Ended(..) => ("✖", theme.broken()),
    };
    let texts = said(app, deed, room).into_iter().enumerate();
    let line = |(nth, text): (usize, String)| {
        let taken = width(&text);
        let mut spans = vec![
            Span::styled(format!(" {} ", if nth == 0 { mark } else { " " }), style),
            Span::styled(text, theme.text()),
        ];
        if nth == 0 && deed.is_going() {
            let since = app.now.duration_since(deed.began).as_secs().max(0);
            let clock = seconds(since.unsigned_abs());
            let gap = room.saturating_sub(taken + width(&clock) + 5);
            spans.push(Span::raw(" ".repeat(gap)));
            spans.push(Span::styled(clock, theme.dim()));
        }
        Line::from(spans)
    };
    texts.map(line).collect()
}
