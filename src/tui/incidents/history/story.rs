//! The story of a row of the history: what happened and when, what ended it, and whether it came before.

use super::{ending, entry::HistoryEntry, recurrence_in};
use crate::{
    domain::{Kind, Lookup, ObjectRef, Time, distinct, seconds, seconds_between},
    insight::{
        Level,
        incidents::{
            is_known_cause,
            life::{Episode, IncidentLog, LineKind},
        },
    },
    text::{clean, pad},
    tui::{
        detail::{builder::Lines, line::DetailLine},
        kinds::state_at,
        table::data::TableData,
    },
};

/// The number of earlier occurrences that are listed.
const MAX_EARLIER: usize = 10;
/// Seconds by which the first scan of a console can precede the record of its watching.
const START_SECS: i64 = 60;
/// Width of the labels in a saved story.
const LABEL_WIDTH: usize = 14;

/// Whether only a comparison has shown an episode, which then has its start as the time of its notice.
fn began_unwatched(log: &IncidentLog, episode: &Episode) -> bool {
    let covers = |[from, to]: &[Time; 2]| {
        seconds_between(episode.noticed, *from) <= START_SECS && episode.noticed <= *to
    };
    !log.watched.is_empty() && !log.watched.iter().any(covers)
}

fn span(from: Time, to: Time) -> String {
    seconds(seconds_between(from, to).max(0).unsigned_abs())
}

impl Lines<'_> {
    /// Adds the story of a row, as it stands now.
    pub(crate) fn story(&mut self, opened: &HistoryEntry) {
        let mut entries = self.source.history.iter().map(|entry| &**entry);
        let latest = entries.clone().find(|entry| *entry == opened);
        let latest = latest.or_else(|| entries.find(|entry| entry.is_same(opened)));
        let entry = latest.unwrap_or(opened);
        self.head("What happened");
        self.field("what", &*entry.what);
        let state = format!("{} {}", entry.symbol, entry.state);
        self.field_at("state", state, entry.level.max(Level::Ok));
        let Some((episode, log)) = entry.episode.as_ref().zip(self.source.incident_log) else {
            self.note(&*entry.remark, Level::Ok);
            self.time("began", entry.began);
            return self.time("ended", entry.ended);
        };
        if is_known_cause(&episode.cause) {
            self.field("cause", &*episode.cause);
        } else {
            self.field("cause", "unknown");
        }
        self.commit("broken by", episode.broken_by.as_deref());
        self.beginning(log, episode);
        match episode.ended {
            Some(end) => self.end(episode, end),
            None => self.while_open(episode),
        }
        self.objects_of(episode);
        self.earlier(log, episode);
    }

    fn moment(&self, at: Time) -> String {
        let local = self.source.zone.to_datetime(at);
        local.strftime("%a %F %T").to_string()
    }

    fn time(&mut self, label: &str, at: Option<Time>) {
        if let Some(at) = at {
            self.field(label, self.moment(at));
        }
    }

    fn between(&self, from: Time, to: Time) -> String {
        format!("between {} and {}", self.moment(from), self.moment(to))
    }

    fn commit(&mut self, label: &str, id: Option<&str>) {
        if let Some(id) = id {
            self.field(label, format!("commit {id}"));
        }
    }

    fn beginning(&mut self, log: &IncidentLog, episode: &Episode) {
        // A volume was deleted at some time after it was last seen.
        if episode.seen < episode.began && episode.observed_end().is_none() {
            self.field("began", self.between(episode.seen, episode.began));
        } else if !episode.nodes.is_empty() && episode.ended == Some(episode.began) {
            // Only the return of the node has left a trace.
            self.field("began", format!("before {}", self.moment(episode.began)));
        } else {
            self.time("began", Some(episode.began));
        }
        if began_unwatched(log, episode) {
            self.field("noticed", "afterwards: the console was not watching");
        } else {
            self.time("noticed", Some(episode.noticed));
        }
    }

    fn while_open(&mut self, episode: &Episode) {
        self.field("open for", span(episode.began, self.now));
        let awaited = episode.tracking.awaited.clone();
        self.field("not over", awaited.unwrap_or_default());
        if let Some(snooze) = episode.snoozed(self.now) {
            let until = snooze.until.map_or_else(
                || "without a time limit".into(),
                |at| format!("until {}", self.moment(at)),
            );
            self.field("snoozed", format!("\"{}\" {until}", snooze.reason));
        }
    }

    fn end(&mut self, episode: &Episode, end: Time) {
        self.head("How it ended");
        if episode.observed_end().is_some() {
            self.time("ended", Some(end));
            if end > episode.began {
                self.field("took", span(episode.began, end));
            }
        } else {
            self.field("ended", self.between(episode.seen, end));
        }
        self.field("evidence", &*episode.evidence);
        self.commit("repaired by", episode.repaired_by.as_deref());
        match &episode.ended_after {
            Some(change) => self.field("last change", change),
            None if episode.line_kind() == LineKind::Recovered => {
                self.field("last change", "none was seen");
            }
            None => {}
        }
        self.time("acknowledged", episode.acknowledged);
    }

    fn objects_of(&mut self, episode: &Episode) {
        self.head("Objects");
        let [root, subject] = episode.objects();
        let nodes = episode.nodes.iter().map(|name| (Kind::Node, name));
        let volumes = episode.volumes.values().chain(episode.kept.values());
        let others = nodes.chain(volumes.map(|name| (Kind::Volume, name)));
        let others = others.map(|(kind, name)| ObjectRef::new(kind.as_str(), "", name));
        for object in distinct([root.clone(), subject].into_iter().chain(others)) {
            let (state, level) = match self.inventory.exists(&object) {
                Lookup::Absent => ("not found".into(), Level::Off),
                _ => state_at(self.inventory, &object).unwrap_or_default(),
            };
            let role = if object == root { "where" } else { "affected" };
            // An open incident knows more than the status of its object.
            let is_misleading = episode.ended.is_none() && level == Level::Ok;
            let state = if state.is_empty() || is_misleading {
                String::new()
            } else {
                format!("now {state}")
            };
            self.out
                .push(DetailLine::Link(role.into(), object, state, level));
        }
    }

    fn earlier(&mut self, log: &IncidentLog, episode: &Episode) {
        let is_earlier =
            |other: &&Episode| other.is_like(episode) && other.noticed < episode.noticed;
        let earlier = Vec::from_iter(log.ended().filter(is_earlier));
        if earlier.is_empty() {
            return;
        }
        self.head(format!("Earlier · {}", earlier.len()));
        self.field("recurs", recurrence_in(log, episode).unwrap_or_default());
        for other in earlier.into_iter().take(MAX_EARLIER) {
            let change = ending(other.ended_after.as_deref());
            let began = self.moment(other.began);
            self.field("began", format!("{began}; {} {change}", other.outcome()));
        }
    }
}

/// Returns a story as text.
pub(super) fn text(source: &TableData<'_>, entry: &HistoryEntry) -> String {
    let mut lines = Lines::new(source);
    lines.story(entry);
    let rows = lines.out.into_iter().filter_map(|line| match line {
        DetailLine::Field(label, value, _) => Some((label, value)),
        DetailLine::Link(label, object, ..) => Some((label, object.short())),
        DetailLine::Note(value, _) => Some((String::new(), value)),
        _ => None,
    });
    rows.map(|(label, value)| format!("{}{}\n", pad(&label, LABEL_WIDTH, false), clean(&value)))
        .collect()
}
