//! The history of the incidents, and its wording for the overview.

use crate::{
    domain::{ObjectRef, Time},
    insight::incidents::life::Episode,
    tui::{
        app::{App, Screen},
        pager::state::TextView,
    },
};

pub(crate) const NOT_WATCHED: &str = "the console was not watching";
/// An incident that was last seen more than this many seconds before its end has ended unobserved.
const UNSEEN_SECS: i64 = 300;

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

pub(crate) fn period(app: &App, [from, to]: [Time; 2]) -> String {
    format!("{}–{}", clock(app, from, app.now), clock(app, to, from))
}

fn observed_end(episode: &Episode) -> Option<Time> {
    episode
        .ended
        .filter(|at| at.duration_since(episode.seen).as_secs() <= UNSEEN_SECS)
}

/// Formats the start and the end of a resolved incident.
pub(crate) fn times(app: &App, episode: &Episode) -> String {
    observed_end(episode).map_or_else(
        || format!("{}–?", clock(app, episode.began, app.now)),
        |end| period(app, [episode.began, end]),
    )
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

fn describe(app: &App, episode: &Episode) -> String {
    let since = format!("since {}", clock(app, episode.began, app.now));
    let (symbol, times, state) = match (episode.ended, episode.snoozed(app.now)) {
        (Some(end), _) => {
            let unseen = if observed_end(episode).is_some() {
                String::new()
            } else {
                format!("within {} ", period(app, [episode.seen, end]))
            };
            let resolved = format!(
                "resolved {unseen}{}",
                ending(episode.ended_after.as_deref())
            );
            match episode.loss() {
                Some(loss) => ("✖", times(app, episode), loss),
                None => ("●", times(app, episode), resolved),
            }
        }
        (_, Some(snooze)) => ("z", since, format!("snoozed, {}", snooze.reason)),
        _ => (
            if episode.critical { "✖" } else { "▲" },
            since,
            "not resolved".into(),
        ),
    };
    let facts: Vec<String> = [episode.cause.clone(), state]
        .into_iter()
        .chain(recurrence(app, episode))
        .collect();
    format!(
        "{symbol} {times}  {}\n  {}",
        episode.title,
        facts.join(" · ")
    )
}

pub(crate) fn open(app: &mut App) {
    let log = &app.incidents.log;
    let episodes = log
        .episodes
        .iter()
        .filter(|it| !it.merged)
        .map(|it| (it.noticed, describe(app, it)));
    let mut entries: Vec<_> = episodes
        .chain(
            log.gaps()
                .map(|gap| (gap[0], format!("? {}  {NOT_WATCHED}", period(app, gap)))),
        )
        .collect();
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
