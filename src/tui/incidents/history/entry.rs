//! A row of the history: an incident, a time in which no console ran, or what another system remembers.

use std::{cmp::Reverse, sync::Arc};

use crate::{
    domain::{ObjectRef, Time},
    insight::{
        Level,
        incidents::life::{
            Episode, LineKind, MorningLine, NOT_WATCHED, can_be_seen, morning_of_systems,
        },
    },
    tui::app::App,
};

#[derive(Debug, PartialEq)]
pub(crate) struct HistoryEntry {
    pub symbol: &'static str,
    pub level: Level,
    /// A word or two for how it stands.
    pub state: &'static str,
    pub began: Option<Time>,
    /// `None` if it goes on, or its end was not seen.
    pub ended: Option<Time>,
    pub what: String,
    /// What shows its ending, what it waits for, or why it is snoozed; may be empty.
    pub remark: String,
    pub episode: Option<Episode>,
}

impl HistoryEntry {
    fn of_episode(app: &App, episode: &Episode) -> Self {
        let open = |symbol, level, state, remark: &str| (symbol, level, state, remark.to_owned());
        let awaited = episode.tracking.awaited.as_deref().unwrap_or_default();
        let (symbol, level, state, remark) = if episode.ended.is_some() {
            let kind = episode.line_kind();
            let (level, state) = match kind {
                _ if episode.is_open_loss() => (Level::Critical, "lost, not acknowledged"),
                LineKind::Unknown => (Level::Warning, episode.outcome()),
                _ => (level_of(kind), episode.outcome()),
            };
            (kind.symbol(), level, state, episode.evidence.clone())
        } else if let Some(snooze) = episode.snoozed(app.now) {
            open("z", Level::Off, "snoozed", &snooze.reason)
        } else if episode.tracking.absent.is_none() && episode.is_maintenance() {
            open("◌", Level::Off, "in progress", "")
        } else if episode.tracking.absent.is_none() && episode.critical {
            open("✖", Level::Critical, "open", "")
        } else if episode.tracking.absent.is_none() {
            open("▲", Level::Warning, "open", "")
        } else if can_be_seen(&app.inventory, episode) {
            open("◌", Level::Warning, "recovering", awaited)
        } else {
            open("?", Level::Warning, "not checked", awaited)
        };
        Self {
            symbol,
            level,
            state,
            began: Some(episode.began),
            ended: episode.observed_end(),
            what: episode.counted_title(),
            remark,
            episode: Some(episode.clone()),
        }
    }

    fn of_gap([from, to]: [Time; 2]) -> Self {
        Self {
            symbol: LineKind::Unknown.symbol(),
            level: Level::Off,
            state: "unknown",
            began: Some(from),
            ended: Some(to),
            what: NOT_WATCHED.into(),
            remark: String::new(),
            episode: None,
        }
    }

    fn of_line(line: MorningLine) -> Self {
        Self {
            symbol: line.kind.symbol(),
            level: level_of(line.kind),
            state: match line.kind {
                LineKind::Lost => "lost",
                LineKind::Failed => "failed",
                LineKind::Recovering => "recovering",
                LineKind::Recovered => "recovered",
                LineKind::Ended => "ended",
                LineKind::Succeeded => "succeeded",
                LineKind::Unknown => "unknown",
            },
            began: line.from,
            ended: line.to,
            what: line.text,
            remark: line.sequel,
            episode: None,
        }
    }

    /// Returns the object that had to change, if it is an incident.
    pub(crate) fn object(&self) -> Option<ObjectRef> {
        let [root, _] = self.episode.as_ref()?.objects();
        Some(root)
    }

    /// Whether both are versions of one row. An incident can change its ID and its title.
    pub(crate) fn is_same(&self, other: &Self) -> bool {
        match (&self.episode, &other.episode) {
            (Some(own), Some(other)) => {
                own.noticed == other.noticed
                    && (own.id == other.id || own.seen != other.seen && own.is_related(other))
            }
            (None, None) => self.began == other.began && self.what == other.what,
            _ => false,
        }
    }
}

/// Returns the level of what is over. A loss that the user has acknowledged needs no look.
const fn level_of(kind: LineKind) -> Level {
    match kind {
        LineKind::Failed | LineKind::Recovering => Level::Warning,
        LineKind::Recovered | LineKind::Succeeded => Level::Ok,
        LineKind::Lost | LineKind::Ended | LineKind::Unknown => Level::Off,
    }
}

/// Returns all rows, the newest first.
pub(super) fn all(app: &App) -> Vec<Arc<HistoryEntry>> {
    let log = &app.incidents.log;
    let since = log.last_look(app.now).unwrap_or(app.now);
    let episodes = log.episodes.iter().filter(|episode| !episode.merged);
    let systems = morning_of_systems(log, &app.inventory, [since, app.now]);
    let entries = episodes
        .map(|episode| HistoryEntry::of_episode(app, episode))
        .chain(log.gaps().map(HistoryEntry::of_gap))
        .chain(systems.into_iter().map(HistoryEntry::of_line));
    let mut entries = Vec::from_iter(entries.map(Arc::new));
    entries.sort_by_key(|entry| Reverse(entry.began.unwrap_or(since)));
    entries
}
