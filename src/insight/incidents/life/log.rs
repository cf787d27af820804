//! The incidents of one cluster over time.

use std::collections::BTreeMap;

use super::{
    episode::{Episode, Snooze},
    recovery::{can_be_seen, is_changing, is_recovering, is_settled, last_change},
};
use crate::{
    domain::{Profile, Time},
    insight::{
        alerts::Alerts,
        incidents::{grouping::is_past, shared_scan::SharedScan, types::Incident},
        timeline::TimedChange,
    },
    inventory::Inventory,
};

/// The number of resolved incidents, and of periods of watching, that are kept.
const MAX_KEPT: usize = 500;
const WEEK: i64 = 7 * 86_400;
/// Seconds without a key after which the user has stopped looking.
const AWAY_SECS: i64 = 1800;
/// A shorter pause is no gap in the watching.
const GAP_SECS: i64 = 180;
/// Seconds for which an old log or a late alert still belongs to a resolved incident.
const ECHO_SECS: i64 = 600;

fn between(earlier: Time, later: Time) -> i64 {
    later.duration_since(earlier).as_secs()
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct IncidentLog {
    /// In the order in which they were noticed.
    pub episodes: Vec<Episode>,
    /// The periods in which a console read the cluster.
    pub watched: Vec<[Time; 2]>,
    /// The user's last key before the latest absence, and the last one of all.
    pub looked: Option<[Time; 2]>,
}

impl IncidentLog {
    pub(crate) fn open(&self) -> impl Iterator<Item = &Episode> {
        self.episodes.iter().filter(|it| it.ended.is_none())
    }

    /// Returns the resolved ones, the last noticed first.
    pub(crate) fn resolved(&self) -> impl Iterator<Item = &Episode> {
        self.episodes
            .iter()
            .rev()
            .filter(|it| it.ended.is_some() && !it.merged)
    }

    /// Follows a scan, and takes out of it what only repeats an incident that is over. Returns the titles of
    /// those that have become critical.
    pub(crate) fn follow(
        &mut self,
        scan: &mut SharedScan,
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> Vec<String> {
        let mut current = self.current(scan, inventory, profile, now);
        let mut unmatched: Vec<usize> = (0..self.episodes.len())
            .filter(|at| self.episodes[*at].ended.is_none())
            .collect();
        let mut critical = Vec::new();
        for is_exact in [true, false] {
            unmatched.retain(|at| {
                let known = &mut self.episodes[*at];
                let id = if is_exact {
                    Some(known.id.clone())
                } else {
                    current
                        .values()
                        .filter(|it| it.is_related(known))
                        .max_by_key(|it| it.is_like(known))
                        .map(|it| it.id.clone())
                };
                let Some(next) = id.and_then(|id| current.remove(&id)) else {
                    return true;
                };
                let was_critical = known.critical;
                known.follow(next);
                let wakes = known
                    .snoozed(now)
                    .is_some_and(|accepted| known.is_worse_than(accepted));
                if wakes {
                    known.set_snooze("", Some(now), now);
                    known.new = true;
                }
                critical.extend(
                    (known.critical && (wakes || !was_critical)).then(|| known.title.clone()),
                );
                // A pod that is ready between two crashes must not ring each time.
                known.critical |= was_critical;
                false
            });
        }
        for mut episode in current.into_values() {
            critical.extend(episode.critical.then(|| episode.title.clone()));
            // A status can date a recurrence from the first time.
            let is_backdated = self
                .resolved()
                .any(|it| it.is_like(&episode) && it.ended > Some(episode.began));
            (episode.new, episode.began) = (
                !self.watched.is_empty(),
                if is_backdated { now } else { episode.began },
            );
            self.episodes.push(episode);
        }
        for at in unmatched {
            let known = &self.episodes[at];
            let own = known.objects();
            let is_part = self.open().any(|it| {
                it.seen == now
                    && it.id != known.id
                    && own.iter().any(|object| it.blocked.contains(object))
            });
            let known = &mut self.episodes[at];
            known.absent.get_or_insert(now);
            if is_part && known.snoozed(now).is_none() {
                (known.merged, known.ended) = (true, Some(now));
            }
        }
        critical
    }

    /// Returns the incidents of a scan by their IDs, without the recovering ones and their alerts.
    fn current(
        &mut self,
        scan: &mut SharedScan,
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> BTreeMap<String, Episode> {
        let (alerts, mut current) = (Alerts::link(inventory, &scan.incidents), BTreeMap::new());
        scan.incidents.retain(|incident| {
            let mut episode = Episode::of(incident, inventory, now);
            let mut recent = self
                .episodes
                .iter()
                .filter(|it| it.ended.is_none_or(|at| between(at, now) < ECHO_SECS));
            if incident.is_alert()
                && recent
                    .clone()
                    .any(|it| it.alerts.contains(&incident.subject))
            {
                return false;
            }
            episode.alerts.extend(
                alerts
                    .iter()
                    .filter(|_| !incident.is_alert())
                    .flat_map(|all| all.of(incident))
                    .map(|alert| alert.reference()),
            );
            let cause = scan
                .diagnoses
                .get(&incident.subject)
                .and_then(|found| found.first());
            episode.is_vague |= cause.is_some_and(|cause| is_past(inventory, cause));
            if cause.is_some_and(|cause| is_recovering(inventory, profile, cause)) {
                if !recent.any(|it| {
                    it.is_related(&episode)
                        || episode
                            .objects()
                            .iter()
                            .any(|object| it.blocked.contains(object))
                }) {
                    self.episodes.push(episode);
                }
                return false;
            }
            current.insert(episode.id.clone(), episode);
            true
        });
        current
    }

    /// Resolves what has been absent for long enough while it could have been seen, and returns that.
    pub(crate) fn resolve(
        &mut self,
        scan: &SharedScan,
        inventory: &Inventory,
        actions: &[TimedChange],
        now: Time,
    ) -> Vec<Episode> {
        let mut ended = Vec::new();
        for episode in self.episodes.iter_mut().filter(|it| it.ended.is_none()) {
            let Some(since) = episode.absent else {
                continue;
            };
            if scan.undiagnosed > 0 || !can_be_seen(inventory, episode) {
                episode.absent = Some(now);
            } else if is_settled(since, now) && !is_changing(inventory, scan, episode, now) {
                (episode.ended, episode.ended_after) =
                    (Some(since), last_change(inventory, actions, episode));
                episode.settle_volumes(inventory);
                ended.push(episode.clone());
            }
        }
        ended
    }

    /// Returns the snooze that holds for an incident, also without a console that follows it.
    pub(crate) fn snooze_of(
        &self,
        incident: &Incident,
        inventory: &Inventory,
        now: Time,
    ) -> Option<&Snooze> {
        let mut snoozed = self
            .episodes
            .iter()
            .filter_map(|it| Some((it, it.snoozed(now)?)))
            .peekable();
        snoozed.peek()?;
        let current = Episode::of(incident, inventory, now);
        snoozed
            .find(|(known, accepted)| known.is_like(&current) && !current.is_worse_than(accepted))
            .map(|(_, accepted)| accepted)
    }

    /// Says in their titles which incidents are snoozed.
    pub(crate) fn mark_snoozed(
        &self,
        incidents: &mut [Incident],
        inventory: &Inventory,
        now: Time,
    ) {
        for incident in incidents {
            if let Some(snooze) = self.snooze_of(incident, inventory, now) {
                incident.title += &format!(" (snoozed: {})", snooze.reason);
            }
        }
    }

    /// Says how often an incident has come within a week, and what ended it the last time.
    pub(crate) fn recurrence(&self, episode: &Episode) -> Option<(usize, Option<&str>)> {
        let mut earlier = self.resolved().filter(|it| {
            it.is_like(episode)
                && it.noticed < episode.noticed
                && between(it.noticed, episode.noticed) < WEEK
        });
        let last = earlier.next()?;
        Some((earlier.count() + 2, last.ended_after.as_deref()))
    }

    /// Records that the cluster is being read.
    pub(crate) fn watch(&mut self, period: [Time; 2]) {
        match self.watched.last_mut() {
            Some([_, end]) if between(*end, period[0]) <= GAP_SECS => *end = period[1].max(*end),
            _ => self.watched.push(period),
        }
    }

    pub(crate) fn gaps(&self) -> impl DoubleEndedIterator<Item = [Time; 2]> {
        self.watched.windows(2).map(|pair| [pair[0][1], pair[1][0]])
    }

    /// Returns when the user last looked, before this visit.
    pub(crate) fn last_look(&self, now: Time) -> Option<Time> {
        let looked = self.looked.map(|[before, last]| {
            if between(last, now) > AWAY_SECS {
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

    /// Adds what the file or another console knows, and drops the oldest.
    pub(crate) fn merge(&mut self, other: Self) {
        for theirs in other.episodes {
            let overlaps = |own: &Episode| {
                own.ended.is_none_or(|at| at >= theirs.noticed)
                    && theirs.ended.is_none_or(|at| at >= own.noticed)
            };
            let same = self.episodes.iter().position(|own| {
                own.id == theirs.id && (own.noticed == theirs.noticed || overlaps(own))
            });
            let same = same.or_else(|| {
                self.episodes.iter().position(|own| {
                    own.seen != theirs.seen
                        && own.is_related(&theirs)
                        && (own.noticed == theirs.noticed || own.is_like(&theirs) && overlaps(own))
                })
            });
            let Some(own) = same.map(|at| &mut self.episodes[at]) else {
                self.episodes.push(theirs);
                continue;
            };
            let snooze = [theirs.snooze.clone(), own.snooze.take()]
                .into_iter()
                .flatten()
                .max_by_key(|it| it.at);
            let (began, noticed, new) = (
                own.began.min(theirs.began),
                own.noticed.min(theirs.noticed),
                own.new && theirs.new,
            );
            // What one console still finds is not resolved.
            if theirs.ended.unwrap_or(theirs.seen) > own.ended.unwrap_or(own.seen) {
                *own = Episode {
                    absent: own.absent,
                    alerts: std::mem::take(&mut own.alerts),
                    blocked: std::mem::take(&mut own.blocked),
                    ..theirs
                };
            }
            (own.snooze, own.began, own.noticed, own.new) = (snooze, began, noticed, new);
        }
        self.episodes.sort_by_key(|it| it.noticed);
        let surplus = self
            .episodes
            .iter()
            .filter(|it| it.ended.is_some())
            .count()
            .saturating_sub(MAX_KEPT);
        self.episodes
            .extract_if(.., |it| it.ended.is_some())
            .take(surplus)
            .for_each(drop);
        let mut periods = [std::mem::take(&mut self.watched), other.watched].concat();
        periods.sort();
        periods.into_iter().for_each(|period| self.watch(period));
        self.watched
            .drain(..self.watched.len().saturating_sub(MAX_KEPT));
        self.looked = [self.looked, other.looked]
            .into_iter()
            .flatten()
            .max_by_key(|[_, last]| *last);
    }
}
