//! The table of the history: incidents and what else has happened, newest first.

use crate::{
    domain::{Time, seconds, seconds_between, short_revision},
    insight::{
        Level,
        incidents::{is_known_cause, life::LineKind},
    },
    tui::{
        incidents::history::{entry::HistoryEntry, reference},
        table::{
            data::TableData,
            spec::{Cell, ColumnSpec, Dependency, RowAccessors, TableSpec},
        },
    },
};

/// Seconds within which a day of the week names one day.
const WEEKDAY_SECS: i64 = 6 * 86_400;

#[allow(clippy::cast_precision_loss)] // sorting only
fn began<'a>(source: &TableData<'_>, at: Time) -> Cell<'a> {
    let local = source.zone.to_datetime(at);
    let format = if local.date() == source.zone.to_datetime(source.now).date() {
        "%R"
    } else if (0..WEEKDAY_SECS).contains(&seconds_between(at, source.now)) {
        "%a %R"
    } else {
        "%b %d %R"
    };
    Cell::number(local.strftime(format).to_string(), at.as_second() as f64)
}

/// Returns how long it took, with a `+` while it goes on.
#[allow(clippy::cast_precision_loss)] // sorting only
fn took<'a>(entry: &HistoryEntry, now: Time) -> Cell<'a> {
    let (end, suffix) = match (entry.ended, &entry.episode) {
        // the times of successes are those of the first and the last one
        (_, None) if entry.level == Level::Ok => return Cell::no_number(),
        (Some(end), _) => (end, ""),
        (None, Some(episode)) if episode.ended.is_none() => (now, "+"),
        (None, Some(_)) => return Cell::number("?", -1.0),
        (None, None) => return Cell::no_number(),
    };
    match entry.began.map(|began| seconds_between(began, end)) {
        Some(length @ 1..) => {
            let text = seconds(length.unsigned_abs()) + suffix;
            Cell::number(text, length as f64)
        }
        _ if entry.episode.is_some() && suffix.is_empty() => Cell::number("?", -1.0),
        _ => Cell::no_number(),
    }
}

/// Returns the title without the object at its start, which the column before it names.
fn what(entry: &HistoryEntry) -> &str {
    let Some(object) = entry.object() else {
        return &entry.what;
    };
    let namespace = format!("{}: ", object.key.namespace);
    let title = entry.what.strip_prefix(&namespace).unwrap_or(&entry.what);
    let names = [
        object.to_string(),
        object.key.to_string(),
        object.key.name.to_string(),
    ];
    let rest = names.iter().find_map(|name| {
        let rest = title.strip_prefix(name)?;
        rest.strip_prefix(": ").or_else(|| rest.strip_prefix(' '))
    });
    rest.unwrap_or(title)
}

/// Names the commit that repaired an incident, or else the last change before that.
fn repaired_by(entry: &HistoryEntry) -> String {
    let Some(episode) = &entry.episode else {
        return String::new();
    };
    match (&episode.repaired_by, &episode.ended_after) {
        (Some(commit), _) => short_revision(commit),
        _ if episode.is_maintenance() => "-".into(),
        _ if episode.ended.is_none() => "not yet".into(),
        _ if episode.line_kind() != LineKind::Recovered => "-".into(),
        (None, Some(change)) => {
            format!("after {}", change.trim_start_matches("the sync of commit "))
        }
        (None, None) => "no change seen".into(),
    }
}

pub(super) static HISTORY: TableSpec<HistoryEntry> = TableSpec {
    fields: &[
        ColumnSpec::<HistoryEntry>::new("BEGAN", |source, entry| {
            entry
                .began
                .map_or_else(Cell::no_number, |at| began(source, at))
        })
        .depending_on(Dependency::Clock)
        .between(12, 12),
        ColumnSpec::<HistoryEntry>::number("TOOK", |source, entry| took(entry, source.now))
            .depending_on(Dependency::Inventory),
        ColumnSpec::<HistoryEntry>::new("WHERE", |_, entry| {
            let object = entry.object();
            Cell::text(object.map_or_else(String::new, |object| object.key.to_string()))
        })
        .namespace_first()
        .between(16, 30)
        .essential(22),
        ColumnSpec::<HistoryEntry>::name("WHAT", |_, entry| Cell::text(what(entry)))
            .end()
            .between(24, 60),
        ColumnSpec::<HistoryEntry>::new("STATE", |_, entry| {
            Cell::text(entry.state).level(entry.level)
        })
        .between(10, 22)
        .rank(3)
        .essential(22),
        ColumnSpec::<HistoryEntry>::new("BROKEN BY", |_, entry| match &entry.episode {
            Some(episode) => {
                let commit = episode.broken_by.as_deref();
                Cell::text(commit.map_or_else(|| "-".into(), short_revision))
            }
            None => Cell::text(""),
        })
        .between(9, 16)
        .rank(2)
        .essential(9),
        ColumnSpec::<HistoryEntry>::new("REPAIRED BY", |_, entry| Cell::text(repaired_by(entry)))
            .between(14, 24),
        ColumnSpec::<HistoryEntry>::new("CAUSE", |_, entry| {
            let cause = entry.episode.as_ref().map(|episode| &*episode.cause);
            Cell::text(cause.filter(|cause| is_known_cause(cause)).unwrap_or(""))
        })
        .between(16, 22)
        .rank(3),
        ColumnSpec::<HistoryEntry>::new("REMARK", |_, entry| Cell::text(&*entry.remark))
            .between(16, 200)
            .rank(4),
    ],
    each: |source, _, row| source.history.iter().for_each(row),
    level: |_, entry| entry.level,
    cacheable: true,
    worst_first: false,
    accessors: RowAccessors {
        object: |entry| entry.object().unwrap_or_else(reference),
        same: HistoryEntry::is_same,
        namespace: |_| "",
        labels: |_| None,
    },
};
