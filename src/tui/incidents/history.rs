//! The history of the incidents, and its wording for the overview. Its columns are in `tui::kinds`.

pub(in crate::tui) mod entry;
mod story;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use crossterm::event::KeyEvent;

use crate::{
    domain::{ObjectRef, Time, seconds_between},
    insight::incidents::life::{Episode, IncidentLog, MorningLine},
    tui::{
        app::{App, Screen},
        channel::Job,
        keymap::action::{Act, KeyScope},
        navigation::open_view,
        table::id::TableId,
    },
};
use entry::HistoryEntry;

/// Seconds within which a time of day names one moment.
const RECENT_SECS: i64 = 20 * 3600;

/// The rows of the history, while it is shown.
#[derive(Default)]
pub(crate) struct HistoryRows {
    /// Newest first.
    pub entries: Vec<Arc<HistoryEntry>>,
    /// The tick and the version of the derived data that they were built at.
    built: Option<(Time, u64)>,
}

/// The pseudo object of the rows that lead to the history.
pub(crate) fn reference() -> ObjectRef {
    ObjectRef::new("journal", "", "incidents")
}

/// Formats a time, with its day unless that is the day of `beside`.
pub(crate) fn clock(app: &App, at: Time, beside: Time) -> String {
    let at = app.local(at);
    at.strftime(if at.date() == app.local(beside).date() {
        "%H:%M"
    } else {
        "%b %d %H:%M"
    })
    .to_string()
}

/// Puts the times of a line before its sentence. Those of the last hours need no day.
pub(crate) fn timed(app: &App, line: &MorningLine) -> String {
    let is_recent = line
        .from
        .is_some_and(|from| seconds_between(from, app.now) < RECENT_SECS);
    let times = line.times(|at, before| {
        if is_recent {
            clock(app, at, at)
        } else {
            clock(app, at, before.unwrap_or(app.now))
        }
    });
    match times.as_str() {
        "" => line.sentence(),
        times => format!("{times}  {}", line.sentence()),
    }
}

/// Says how often it has come, and what ended it the last time.
pub(crate) fn recurrence(app: &App, episode: &Episode) -> Option<String> {
    recurrence_in(&app.incidents.log, episode)
}

fn recurrence_in(log: &IncidentLog, episode: &Episode) -> Option<String> {
    let (count, change) = log.recurrence(episode)?;
    Some(format!(
        "{count} times in 7 days, last ended {}",
        ending(change)
    ))
}

/// Others can change a cluster unseen, so nothing is said to have ended by itself.
fn ending(change: Option<&str>) -> String {
    change.map_or_else(
        || "with no change seen".into(),
        |change| format!("after {change}"),
    )
}

pub(crate) fn open(app: &mut App) {
    open_view(app, TableId::History);
}

/// Builds the rows for a screen that shows them, unless they are from this tick and this
/// `generation` of the derived data. Returns whether they have changed.
pub(in crate::tui) fn update(app: &mut App, screen: &Screen, generation: u64) -> bool {
    let is_shown = match screen {
        Screen::Table(table) => table.view == TableId::History,
        Screen::Detail(detail) => detail.story.is_some(),
        _ => false,
    };
    if !is_shown || app.derived.history.built == Some((app.now, generation)) {
        return false;
    }
    let entries = entry::all(app);
    let rows = &mut app.derived.history;
    let has_changed = rows.entries != entries;
    rows.entries = entries;
    rows.built = Some((app.now, generation + u64::from(has_changed)));
    has_changed
}

/// Opens the story of the selected row. Returns whether the history is on the screen.
pub(crate) fn open_selected(app: &mut App) -> bool {
    let story = match app.stack.last() {
        Some(Screen::Table(table)) if table.view == TableId::History => table.detail(),
        _ => return false,
    };
    app.stack
        .extend(story.map(|story| Screen::Detail(Box::new(story))));
    true
}

/// Returns since when the console has watched the cluster.
pub(crate) fn start(app: &App) -> Option<String> {
    let [start, _] = app.incidents.log.watched.first()?;
    Some(clock(app, *start, app.now))
}

/// Returns the job that saves the stories on the screen, if this is the key that saves a text.
pub(crate) fn save_job(app: &App, key: KeyEvent) -> Option<Job> {
    let act = app.keys.act(key, KeyScope::Lists);
    if act.or_else(|| app.keys.act(key, KeyScope::Texts)) != Some(Act::Save) {
        return None;
    }
    let entries = match app.stack.last()? {
        Screen::Table(table) if table.view == TableId::History => {
            Vec::from_iter((0..table.len()).filter_map(|at| table.history_entry_at(at)))
        }
        Screen::Detail(detail) => vec![detail.story.clone()?],
        _ => return None,
    };
    let source = app.source();
    let stories = Vec::from_iter(entries.iter().map(|entry| story::text(&source, entry)));
    Some(Job::Save("incidents.txt".into(), stories.join("\n")))
}
