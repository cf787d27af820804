//! The history of the incidents, and its wording for the overview.

use crate::{
    domain::{ObjectRef, Time, seconds_between},
    insight::incidents::life::{Episode, MorningLine, NOT_WATCHED, morning_of_systems},
    tui::{
        app::{App, Screen},
        pager::state::TextView,
    },
};

/// Seconds within which a time of day names one moment.
const RECENT_SECS: i64 = 20 * 3600;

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

fn period(app: &App, [from, to]: [Time; 2]) -> String {
    format!("{}–{}", clock(app, from, app.now), clock(app, to, from))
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
    let (count, change) = app.incidents.log.recurrence(episode)?;
    Some(format!(
        "{count} times in 7 days, last ended {}",
        ending(change)
    ))
}

fn ending(change: Option<&str>) -> String {
    change.map_or_else(
        || "with no change seen".into(),
        |change| format!("after {change}"),
    )
}

/// Says how an episode has ended, and what shows that.
fn outcome(app: &App, episode: &Episode, end: Time) -> String {
    let mut text = episode.outcome().to_owned();
    if episode.observed_end().is_none() {
        text += &format!(" within {}", period(app, [episode.seen, end]));
    }
    if let Some(change) = &episode.ended_after {
        text += &format!(" after {change}");
    }
    if !episode.evidence.is_empty() {
        text += &format!(": {}", episode.evidence);
    }
    if episode.is_open_loss() {
        text += " · not acknowledged";
    }
    text
}

fn describe(app: &App, episode: &Episode) -> String {
    let began = clock(app, episode.began, app.now);
    let (symbol, times, state) = match (episode.ended, episode.snoozed(app.now)) {
        (Some(end), _) => {
            let times = match episode.observed_end() {
                Some(end) if seconds_between(episode.began, end) < 60 => began,
                Some(end) => period(app, [episode.began, end]),
                None => format!("{began}–?"),
            };
            (
                episode.line_kind().symbol(),
                times,
                outcome(app, episode, end),
            )
        }
        (_, Some(snooze)) => (
            "z",
            format!("since {began}"),
            format!("snoozed, {}", snooze.reason),
        ),
        _ => (
            if episode.critical { "✖" } else { "▲" },
            format!("since {began}"),
            episode
                .tracking
                .awaited
                .clone()
                .unwrap_or_else(|| "open".into()),
        ),
    };
    let facts: Vec<String> = [episode.cause.clone(), state]
        .into_iter()
        .chain(recurrence(app, episode))
        .collect();
    format!(
        "{symbol} {times}  {}\n  {}",
        episode.headline(),
        facts.join(" · ")
    )
}

pub(crate) fn open(app: &mut App) {
    let log = &app.incidents.log;
    let episodes = log
        .episodes
        .iter()
        .filter(|episode| !episode.merged)
        .map(|episode| (episode.noticed, describe(app, episode)));
    let mut entries: Vec<_> = episodes
        .chain(
            log.gaps()
                .map(|gap| (gap[0], format!("? {}  {NOT_WATCHED}", period(app, gap)))),
        )
        .collect();
    let since = log.last_look(app.now).unwrap_or(app.now);
    let others = morning_of_systems(log, &app.inventory, [since, app.now]);
    entries.extend(others.iter().map(|line| {
        let text = format!("{} {}", line.kind.symbol(), timed(app, line));
        (line.from.unwrap_or(since), text)
    }));
    entries.sort();
    let start = log.watched.first().map_or_else(
        || "Nothing has been watched yet.".into(),
        |[at, _]| format!("The history begins at {}.", clock(app, *at, app.now)),
    );
    let text: Vec<String> = entries
        .into_iter()
        .rev()
        .map(|(_, text)| text)
        .chain([start])
        .collect();
    let mut view = TextView::new("history of incidents · newest first".into(), reference());
    view.wrap = true;
    view.set(&text.join("\n"));
    app.stack.push(Screen::Text(view.into()));
}
