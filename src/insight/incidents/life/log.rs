//! The incidents of one cluster over time, and when a console and its user were there.

use std::sync::Arc;

use super::{episode::Episode, summary::ClusterSummary};
use crate::domain::{Time, seconds_between};

const WEEK: i64 = 7 * 86_400;
/// Seconds without a key after which the user has stopped looking.
pub(super) const AWAY_SECS: i64 = 1800;
/// A shorter pause is no gap in the watching.
const GAP_SECS: i64 = 180;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct IncidentLog {
    /// In the order in which they were noticed.
    pub episodes: Vec<Episode>,
    /// The periods in which a console read the cluster.
    pub watched: Vec<[Time; 2]>,
    /// The user's last key before the latest absence, and the last one of all.
    pub looked: Option<[Time; 2]>,
    /// The cluster as it was at the last comparison.
    pub summary: Option<Arc<ClusterSummary>>,
    /// When the record of the PVs began, if a comparison had no other summary to start from.
    pub(super) first_compared: Option<Time>,
    /// What the last scan found, and has yet to last for long enough to be an episode.
    pub(super) held: Vec<Episode>,
}

impl IncidentLog {
    pub(crate) fn open(&self) -> impl Iterator<Item = &Episode> {
        self.episodes
            .iter()
            .filter(|episode| episode.ended.is_none())
    }

    /// Returns those that have ended by themselves, the last noticed first.
    pub(crate) fn ended(&self) -> impl Iterator<Item = &Episode> {
        let all = self.episodes.iter().rev();
        all.filter(|episode| episode.ended.is_some() && !episode.merged)
    }

    /// Says how often an incident has come within a week, and what ended it the last time.
    pub(crate) fn recurrence(&self, episode: &Episode) -> Option<(usize, Option<&str>)> {
        let mut earlier = self.ended().filter(|other| {
            other.is_like(episode)
                && !other.is_maintenance()
                && other.noticed < episode.noticed
                && seconds_between(other.noticed, episode.noticed) < WEEK
        });
        let last = earlier.next()?;
        Some((earlier.count() + 2, last.ended_after.as_deref()))
    }

    /// Records that the cluster is being read.
    pub(crate) fn watch(&mut self, period: [Time; 2]) {
        match self.watched.last_mut() {
            Some([_, end]) if seconds_between(*end, period[0]) <= GAP_SECS => {
                *end = period[1].max(*end);
            }
            _ => self.watched.push(period),
        }
    }

    /// Drops the visits that a wrong clock has put into the future.
    pub(crate) fn forget_future(&mut self, now: Time) {
        let is_future = |time: Time| seconds_between(now, time) > GAP_SECS;
        self.watched.retain(|[start, _]| !is_future(*start));
        for [_, end] in &mut self.watched {
            if is_future(*end) {
                *end = now;
            }
        }
        self.looked = match self.looked {
            Some([before, _]) if is_future(before) => None,
            Some([before, last]) if is_future(last) => Some([before, before]),
            looked => looked,
        };
    }

    pub(crate) fn gaps(&self) -> impl DoubleEndedIterator<Item = [Time; 2]> {
        self.watched.windows(2).map(|pair| [pair[0][1], pair[1][0]])
    }

    /// Returns when the user last looked, before this visit.
    pub(crate) fn last_look(&self, now: Time) -> Option<Time> {
        let looked = self.looked.map(|[before, last]| {
            if seconds_between(last, now) > AWAY_SECS {
                last
            } else {
                before
            }
        });
        looked.or_else(|| Some(self.watched.first()?[0]))
    }

    pub(crate) fn look(&mut self, now: Time) {
        self.looked = Some([self.last_look(now).unwrap_or(now), now]);
    }
}
