//! The rows below the open incidents: what is paused, recovering or snoozed, and what happened since the user last looked.

use ratatui::{style::Style, text::Span};

use super::{
    content::PaneLine,
    format::{GAP, INDENT, row},
};
use crate::{
    insight::{
        Level,
        incidents::life::{Episode, LineKind, MorningLine, can_be_seen},
    },
    text::width as cells,
    tui::{
        app::App,
        incidents::{history, paused},
        keymap::action::Act,
    },
};

/// The number of rows about the past. The history has the others.
const MAX_ROWS: usize = 8;

pub(super) fn paused(app: &App, width: usize) -> Vec<PaneLine> {
    let theme = &app.theme;
    let key = app.keys.key(Act::Restore);
    let hint = if key.is_empty() || app.glass.seal().is_some() {
        String::new()
    } else {
        format!("{key} restore")
    };
    let line = |change: paused::Paused| {
        PaneLine::about(
            row(
                theme,
                theme.symbol(Level::Warning),
                Span::styled(change.text, theme.text()),
                &hint,
                width,
            ),
            change.object,
        )
    };
    paused::settings(app).into_iter().map(line).collect()
}

pub(super) fn lines(app: &App, width: usize) -> Vec<PaneLine> {
    let theme = &app.theme;
    let log = &app.incidents.log;
    let line = |mark, text: &str, remark: &str, object| {
        PaneLine::about(
            row(theme, mark, Span::styled(text, theme.dim()), remark, width),
            object,
        )
    };
    let is_shown = |episode: &&Episode| {
        episode
            .objects()
            .iter()
            .any(|object| app.shows_namespace(&object.key.namespace))
    };
    let mut lines = Vec::new();
    for episode in log
        .open()
        .filter(|episode| episode.tracking.absent.is_some())
        .filter(is_shown)
        .take(MAX_ROWS)
    {
        let (mark, state) = if can_be_seen(&app.inventory, episode) {
            (
                ("◌", theme.accent()),
                episode.tracking.awaited.as_deref().unwrap_or("recovering"),
            )
        } else {
            (("?", theme.warning()), "not checked")
        };
        let [root, subject] = episode.objects();
        let object = if root.kind == "Node" { root } else { subject };
        lines.push(line(mark, &episode.headline(), state, object));
    }
    for (episode, snooze) in app
        .incidents
        .snoozed(app.now)
        .filter(is_shown)
        .filter_map(|episode| Some((episode, episode.snooze.as_ref()?)))
    {
        let until = snooze.until.map_or_else(String::new, |at| {
            format!(" until {}", history::clock(app, at, app.now))
        });
        let incident = app
            .scans
            .found
            .iter()
            .flat_map(|scan| &scan.incidents)
            .find(|incident| *incident.id == episode.id);
        lines.extend(incident.map(|incident| {
            line(
                ("z", theme.dim()),
                &episode.title,
                &format!("\"{}\"{until}", snooze.reason),
                incident.subject.clone(),
            )
        }));
    }
    // What could not tell is never left out.
    let (unknown, known): (Vec<_>, Vec<_>) =
        told(app).partition(|past| past.kind == LineKind::Unknown);
    for past in known.into_iter().take(MAX_ROWS).chain(unknown) {
        let text = history::timed(app, past);
        // The evidence says more than the word for an ending.
        let has_room = cells(&text) + cells(&past.remark) + INDENT + GAP <= width;
        let remark = if has_room || past.is_recurring {
            &past.remark
        } else {
            ""
        };
        lines.push(line(mark(app, past), &text, remark, history::reference()));
    }
    lines
}

/// Returns the lines of the morning that no other row stands for.
fn told(app: &App) -> impl Iterator<Item = &MorningLine> {
    app.incidents.morning.iter().filter(|line| !line.is_open)
}

fn mark(app: &App, line: &MorningLine) -> (&'static str, Style) {
    let level = match line.kind {
        LineKind::Lost => Level::Critical,
        LineKind::Failed => Level::Warning,
        LineKind::Recovered | LineKind::Succeeded => Level::Ok,
        LineKind::Recovering | LineKind::Ended | LineKind::Unknown => Level::Off,
    };
    let (_, style) = app.theme.symbol(level);
    (line.kind.symbol(), style)
}

/// Sums up the morning in one row, for a pane in which the open incidents leave no room for it.
pub(super) fn digest(app: &App, width: usize) -> Option<PaneLine> {
    let events = Vec::from_iter(told(app).filter(|line| line.kind < LineKind::Succeeded));
    let texts = Vec::from_iter(events.iter().map(|line| line.text.as_str()));
    let mark = mark(app, events.first()?);
    let text = Span::styled(texts.join(" · "), app.theme.dim());
    let hint = format!("{} history", app.keys.key(Act::History));
    Some(PaneLine::plain(row(&app.theme, mark, text, &hint, width)))
}

/// Whether a line of the morning is among the first rows of a pane.
pub(super) fn is_among(lines: &[PaneLine], rows: usize) -> bool {
    let history = Some(history::reference());
    lines.iter().take(rows).any(|line| line.object == history)
}
