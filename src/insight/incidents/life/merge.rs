//! Merges what two processes know of one cluster, and keeps the result small.

use std::sync::Arc;

use super::{
    bell::Urgency,
    episode::{Ending, Episode},
    log::IncidentLog,
    volume_marks,
};
use crate::domain::Time;

/// The number of ended incidents, and of periods of watching, that are kept.
const MAX_KEPT: usize = 500;

impl Episode {
    fn overlaps(&self, other: &Self) -> bool {
        // The data of a volume was deleted at some time after it was last seen.
        let start = |episode: &Self| episode.noticed.min(episode.seen);
        self.ended.is_none_or(|at| at >= start(other))
            && other.ended.is_none_or(|at| at >= start(self))
    }

    /// Orders two accounts of one episode. What one console still finds has not ended, and no later
    /// look undoes a loss or a merge.
    fn recency(&self) -> (bool, Time, bool) {
        let is_final = self.ending == Some(Ending::Lost);
        (
            is_final,
            self.ended.unwrap_or(self.seen),
            self.ended.is_some(),
        )
    }

    fn merge(&mut self, mut other: Self) {
        if other.recency() > self.recency() {
            std::mem::swap(self, &mut other);
            self.tracking = std::mem::take(&mut other.tracking);
        }
        let snoozes = [other.snooze, self.snooze.take()].into_iter().flatten();
        self.snooze = snoozes.max_by_key(|snooze| snooze.at);
        self.began = self.began.min(other.began);
        self.noticed = self.noticed.min(other.noticed);
        self.broken_by = self.broken_by.take().or(other.broken_by);
        self.repaired_by = self.repaired_by.take().or(other.repaired_by);
        self.new &= other.new;
        self.count = self.count.max(other.count);
        self.acknowledged = self.acknowledged.or(other.acknowledged);
    }
}

impl IncidentLog {
    /// Adds what the file or another console knows, and drops the oldest.
    pub(crate) fn merge(&mut self, other: Self, now: Time) {
        self.forget_future(now);
        let compared = other.summary.as_ref().map(|summary| summary.at);
        for mut theirs in other.episodes {
            // A subcommand has found this loss, so no console has rung for it.
            if theirs.is_open_loss() && compared.is_some_and(|at| theirs.ended > Some(at)) {
                theirs.tracking.urgent = Some((Urgency::DataAtRisk, now));
            }
            match self.position_of(&theirs) {
                Some(at) => self.episodes[at].merge(theirs),
                None => self.episodes.push(theirs),
            }
        }
        self.episodes.sort_by_key(|episode| episode.noticed);
        self.forget_oldest(now);
        let mut periods = [std::mem::take(&mut self.watched), other.watched].concat();
        periods.sort();
        periods.into_iter().for_each(|period| self.watch(period));
        self.watched
            .drain(..self.watched.len().saturating_sub(MAX_KEPT));
        self.looked = [self.looked, other.looked]
            .into_iter()
            .flatten()
            .max_by_key(|[_, last]| *last);
        match (&mut self.summary, other.summary) {
            (Some(own), Some(theirs)) if own.is_like(&theirs) => {
                volume_marks::merge(&mut Arc::make_mut(own).volumes, &theirs.volumes, now);
            }
            (Some(_), _) => {}
            (own, theirs) => *own = theirs,
        }
    }

    fn position_of(&self, theirs: &Episode) -> Option<usize> {
        let all = || self.episodes.iter();
        let is_same_start = |own: &Episode| own.noticed == theirs.noticed;
        let is_twin = |own: &Episode| own.id == theirs.id && own.merged == theirs.merged;
        let is_continued = |own: &Episode| {
            own.seen != theirs.seen
                && own.is_related(theirs)
                && !own.is_deletion()
                && !theirs.is_deletion()
                && (is_same_start(own) || own.is_like(theirs) && own.overlaps(theirs))
        };
        all()
            .position(|own| own.id == theirs.id && is_same_start(own))
            .or_else(|| all().position(|own| is_twin(own) && own.overlaps(theirs)))
            .or_else(|| all().position(is_continued))
    }

    pub(super) fn forget_oldest(&mut self, now: Time) {
        let is_over = |episode: &Episode| {
            let is_snoozed = episode
                .snooze
                .as_ref()
                .is_some_and(|snooze| snooze.holds(now));
            episode.ended.is_some() && !is_snoozed && !episode.is_open_loss()
        };
        let over = self.episodes.iter().filter(|episode| is_over(episode));
        let surplus = over.count().saturating_sub(MAX_KEPT);
        let oldest = self.episodes.extract_if(.., |episode| is_over(episode));
        oldest.take(surplus).for_each(drop);
    }
}
