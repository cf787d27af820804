//! Tells what has happened since the user last looked: one line for each cause, the worst first.

mod alerts;
mod runs;

use std::cmp::Reverse;

use serde::Serialize;

use super::{
    episode::{Ending, Episode},
    log::{AWAY_SECS, IncidentLog},
};
use crate::{
    domain::{Kind, Time, counted, distinct_by, seconds_between},
    inventory::Inventory,
};

/// An episode that was last seen more than this many seconds before its end has ended unobserved.
const UNSEEN_SECS: i64 = 300;
/// The number of gaps in the watching that get a line.
const MAX_GAPS: usize = 2;
/// The number of vanished PVs that get a line each.
const MAX_VANISHED: usize = 5;
pub(crate) const NOT_WATCHED: &str = "the console was not watching";

/// What a line tells, from the worst to the least.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum LineKind {
    Lost,
    /// Something failed, and nothing shows that it works.
    Failed,
    Recovering,
    /// Something failed, and there is evidence that it works.
    Recovered,
    /// Something is over, and nothing shows that it works.
    Ended,
    Succeeded,
    /// A source could not tell, or a PV is gone and its data may be.
    Unknown,
}

impl LineKind {
    pub(crate) const fn symbol(self) -> &'static str {
        match self {
            Self::Lost => "✖",
            Self::Failed => "▲",
            Self::Recovering => "◌",
            Self::Recovered | Self::Succeeded => "●",
            Self::Ended => "○",
            Self::Unknown => "?",
        }
    }
}

/// Its texts may come from the cluster: sanitize them before display.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub(crate) struct MorningLine {
    pub kind: LineKind,
    pub from: Option<Time>,
    /// `None` if it happened at one time, or its end was not seen.
    pub to: Option<Time>,
    /// What happened.
    pub text: String,
    /// What became of it; may be empty.
    pub sequel: String,
    /// The word for an ending, or a count; may be empty.
    pub remark: String,
    /// Whether an incident of the present stands for it.
    #[serde(skip)]
    pub is_open: bool,
    /// Whether its remark says how often it has come.
    #[serde(skip)]
    pub is_recurring: bool,
    #[serde(skip)]
    is_grave: bool,
}

impl MorningLine {
    fn new(kind: LineKind, from: Option<Time>, text: String) -> Self {
        Self {
            kind,
            from,
            to: None,
            text,
            sequel: String::new(),
            remark: String::new(),
            is_open: false,
            is_recurring: false,
            is_grave: false,
        }
    }

    fn unknown(text: String) -> Self {
        Self::new(LineKind::Unknown, None, text)
    }

    /// Returns what happened and what became of it.
    pub(crate) fn sentence(&self) -> String {
        match self.sequel.as_str() {
            "" => self.text.clone(),
            sequel => format!("{}; {sequel}", self.text),
        }
    }

    /// Formats its times, each by `clock`, which also gets the time that stands before it.
    pub(crate) fn times(&self, clock: impl Fn(Time, Option<Time>) -> String) -> String {
        match (self.from, self.to) {
            (Some(from), Some(to)) if seconds_between(from, to) >= 60 => {
                format!("{}–{}", clock(from, None), clock(to, Some(from)))
            }
            (Some(from), _) => clock(from, None),
            (None, _) => String::new(),
        }
    }
}

impl Episode {
    /// Returns when it ended, if that is known to within minutes.
    pub(crate) fn observed_end(&self) -> Option<Time> {
        self.ended
            .filter(|at| seconds_between(self.seen, *at) <= UNSEEN_SECS)
    }

    pub(crate) fn line_kind(&self) -> LineKind {
        match self.ending {
            Some(Ending::Lost) => LineKind::Lost,
            Some(Ending::Repaired | Ending::Rescued) => LineKind::Recovered,
            None if self.is_vanishing() => LineKind::Unknown,
            None if self.ended.is_none() => LineKind::Recovering,
            Some(Ending::Removed) | None => LineKind::Ended,
        }
    }
}

/// The period and the place that a morning is about.
#[derive(Clone, Copy)]
struct Night<'a> {
    log: &'a IncidentLog,
    inventory: &'a Inventory,
    namespace: Option<&'a str>,
    since: Time,
    now: Time,
}

impl<'a> Night<'a> {
    fn shows(self, namespace: &str) -> bool {
        namespace.is_empty() || self.namespace.is_none_or(|only| only == namespace)
    }

    /// Returns the episodes that reach into it, the last noticed first.
    fn episodes(self) -> impl Iterator<Item = &'a Episode> {
        let all = self
            .log
            .episodes
            .iter()
            .rev()
            .filter(|episode| !episode.merged);
        all.filter(move |episode| {
            episode.is_open_loss() || episode.ended.is_none_or(|at| at >= self.since)
        })
    }

    fn line_of(self, latest: &Episode, alerts: &[alerts::Fired<'_>]) -> MorningLine {
        let like = || self.episodes().filter(|episode| episode.is_like(latest));
        let fired = alerts
            .iter()
            .filter(|alert| like().any(|episode| alert.belongs_to(episode)));
        let recurrence = match latest.ending {
            Some(Ending::Lost) => None,
            _ => self.log.recurrence(latest),
        };
        let remark = match (recurrence, distinct_by(fired, |alert| alert.name).count()) {
            (Some((count, _)), _) => format!("{count} times in 7 days"),
            _ if latest.ended.is_none() => String::new(),
            (None, 0) => latest.outcome().into(),
            (None, count) => format!("{}, {}", latest.outcome(), counted(count, "alert")),
        };
        let awaited = latest.tracking.awaited.clone();
        MorningLine {
            to: latest.observed_end(),
            sequel: awaited.unwrap_or_else(|| latest.evidence.clone()),
            remark,
            is_open: latest.ended.is_none() || latest.is_open_loss(),
            is_recurring: recurrence.is_some(),
            is_grave: latest.critical || !latest.nodes.is_empty(),
            ..MorningLine::new(latest.line_kind(), Some(latest.began), latest.headline())
        }
    }

    fn incidents(self, alerts: &[alerts::Fired<'_>]) -> Vec<MorningLine> {
        let is_told = |episode: &&Episode| {
            let is_past = episode.ended.is_some() || episode.tracking.absent.is_some();
            is_past
                && episode
                    .objects
                    .iter()
                    .any(|[_, namespace, _]| self.shows(namespace))
        };
        let told = self.episodes().filter(is_told);
        let (vanished, others): (Vec<_>, Vec<_>) =
            distinct_by(told, |episode| (&episode.objects[0], &episode.cause))
                .partition(|episode| episode.is_vanishing());
        let more = vanished.len().saturating_sub(MAX_VANISHED);
        let more = (more > 0).then(|| {
            let count = counted(more, "more PV");
            MorningLine::unknown(format!("{count} vanished: the console's history has all"))
        });
        let listed = others
            .into_iter()
            .chain(vanished.into_iter().take(MAX_VANISHED));
        let lines = listed.map(|latest| self.line_of(latest, alerts));
        lines.chain(more).collect()
    }

    /// Returns the gaps in the watching, the latest first.
    fn gaps(self) -> impl Iterator<Item = [Time; 2]> {
        self.log
            .gaps()
            .rev()
            .take_while(move |[_, end]| *end >= self.since)
    }

    /// Returns what the other systems remember. A short time that was watched needs none of that.
    fn systems(self, fired: impl Iterator<Item = alerts::Fired<'a>>) -> Vec<MorningLine> {
        if self.gaps().next().is_none() && seconds_between(self.since, self.now) <= AWAY_SECS {
            return Vec::new();
        }
        [alerts::lines(self, fired), runs::lines(self), self.unread()].concat()
    }

    /// Says which parts of the cluster could not tell.
    fn unread(self) -> Vec<MorningLine> {
        let inventory = self.inventory;
        let mut texts = Vec::from_iter(inventory.read_record().summary());
        if inventory.has_cluster() && texts.is_empty() {
            let kinds = [
                (Kind::Volume, "deleted volumes"),
                (Kind::Node, "reboots"),
                (Kind::Pod, "crashes"),
                (Kind::Job, "failed Jobs"),
            ];
            texts.extend(kinds.into_iter().filter_map(|(kind, what)| {
                inventory.why_not_read(kind, "")?;
                Some(format!(
                    "{} were not all read, so {what} may be missing",
                    kind.plural_group()
                ))
            }));
        }
        if self.log.first_compared > Some(self.since) {
            texts.push(
                "no summary covers all of this time, so deleted volumes may be missing".into(),
            );
        }
        texts.into_iter().map(MorningLine::unknown).collect()
    }
}

/// Returns the lines for the time after `since`, in one namespace or in all.
pub(crate) fn morning(
    log: &IncidentLog,
    inventory: &Inventory,
    namespace: Option<&str>,
    [since, now]: [Time; 2],
) -> Vec<MorningLine> {
    let night = Night {
        log,
        inventory,
        namespace,
        since,
        now,
    };
    let fired = alerts::fired(night);
    let mut lines = night.incidents(&fired);
    let is_alone =
        |alert: &alerts::Fired<'_>| !night.episodes().any(|episode| alert.belongs_to(episode));
    lines.extend(night.systems(fired.into_iter().filter(is_alone)));
    lines.sort_by_key(|line| (line.kind, !line.is_grave, Reverse(line.from)));
    lines.extend(night.gaps().take(MAX_GAPS).map(|[from, to]| MorningLine {
        from: Some(from),
        to: Some(to),
        ..MorningLine::unknown(NOT_WATCHED.into())
    }));
    lines
}

/// Returns the lines that are about no episode, with every alert.
pub(crate) fn morning_of_systems(
    log: &IncidentLog,
    inventory: &Inventory,
    [since, now]: [Time; 2],
) -> Vec<MorningLine> {
    let night = Night {
        log,
        inventory,
        namespace: None,
        since,
        now,
    };
    night.systems(alerts::fired(night).into_iter())
}
