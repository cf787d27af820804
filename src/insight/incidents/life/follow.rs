//! Follows the scans: which incident continues an episode, and which has lasted long enough to begin one.

use std::collections::BTreeMap;

use rustc_hash::FxHashMap;

use super::{
    episode::{Episode, is_data_at_risk, lasting},
    log::IncidentLog,
    recovery::is_recovering,
};
use crate::{
    domain::{ObjectRef, Profile, Time, seconds_between},
    insight::{
        alerts::Alerts,
        diagnosis::causes,
        incidents::{
            Scan,
            grouping::{UNEXPLAINED, is_past},
        },
    },
    inventory::Inventory,
};

/// Seconds for which an old log or a late alert still belongs to an incident that has ended.
pub(super) const ECHO_SECS: i64 = 600;
/// Seconds for which a fault must last. A restart or a controller's retry takes less.
const HOLD_SECS: i64 = 10;
/// Seconds for which a maintenance must last. A new cordon takes a moment to get its taint, which outdates an old record.
const MAINTENANCE_SECS: i64 = 2;
/// Seconds for which a new object may wait for what is installed with it, such as its volume or its Secret.
const YOUNG_SECS: i64 = 30;
/// Seconds for which what ordinary work also causes must last.
const WORK_SECS: i64 = 60;
/// Seconds for which a rebind may run.
pub(super) const REBIND_SECS: i64 = 120;
/// Seconds by which the pods of a node can fail before the node is missed.
const NODE_LEAD_SECS: i64 = 60;

/// Incidents by their IDs.
type Found = BTreeMap<String, Episode>;

impl Episode {
    /// Whether nothing explains it, not even a crash.
    fn has_no_cause(&self) -> bool {
        matches!(&*self.cause, UNEXPLAINED | causes::UNEXPLAINED) && self.proof == 0
    }

    fn is_rebind(&self) -> bool {
        self.cause == causes::REBIND_UNFINISHED
    }

    /// Whether it has lasted for longer than ordinary work would cause it.
    fn has_lasted(&self, now: Time) -> bool {
        let seconds = if self.is_rebind() {
            REBIND_SECS
        } else if self.is_maintenance() {
            MAINTENANCE_SECS
        } else if !self.volumes.is_empty() || is_data_at_risk(&self.cause) {
            0
        } else if self.has_no_cause() || self.cause == causes::DEPENDENCY_REFUSED {
            WORK_SECS
        } else if self.tracking.is_young && self.proof == 0 {
            YOUNG_SECS
        } else {
            HOLD_SECS
        };
        seconds_between(self.noticed, now) >= seconds
    }

    /// Whether it is not even listed until it has lasted.
    fn is_likely_work(&self) -> bool {
        self.is_rebind() || self.has_no_cause() && !self.critical
    }

    /// Whether it blocks the root or the subject of another episode.
    fn blocks(&self, other: &Self) -> bool {
        let mut blocked = self.tracking.blocked.iter();
        blocked.any(|object| other.is_about(object))
    }

    /// Whether it has vanished from the scans only because another incident explains it.
    fn is_part_of(&self, whole: &Self) -> bool {
        if self.is_maintenance() || whole.is_maintenance() {
            return whole.is_maintenance() && self.has_prepared(whole);
        }
        // A node that goes down hides the faults that were there before.
        let went_with_node =
            self.proof == 0 && seconds_between(self.noticed, whole.began) <= NODE_LEAD_SECS;
        self.nodes.is_empty()
            && !self.has_volumes()
            && (whole.nodes.is_empty() || went_with_node)
            && whole.blocks(self)
    }

    /// Whether it comes of the repair of another episode, as when a PVC is deleted so that it can be created again.
    fn is_stage_of(&self, repaired: &Self) -> bool {
        repaired.tracking.fix.as_ref().is_some_and(|fix| {
            let mut objects = fix.objects.iter().chain([&fix.app]);
            self.volumes.is_empty()
                && (repaired.blocks(self) || objects.any(|object| self.is_about(object)))
        })
    }

    /// Takes over since when an earlier episode has been held back.
    fn continue_held(&mut self, earlier: &Self) {
        self.noticed = earlier.noticed;
        self.began = self.began.min(earlier.began);
        let urgency = |episode: &Self| episode.tracking.urgent.map(|(urgency, _)| urgency);
        if urgency(self) == urgency(earlier) {
            self.tracking.urgent = earlier.tracking.urgent;
        }
    }

    fn is_recent(&self, now: Time) -> bool {
        self.ended
            .is_none_or(|at| seconds_between(at, now) < ECHO_SECS)
    }
}

/// The episodes that were held back, indexed for a scan with hundreds of incidents.
struct HeldEpisodes<'a> {
    all: &'a [Episode],
    /// The first position of each ID.
    by_id: FxHashMap<&'a str, usize>,
    /// The first position of each root and subject, among the episodes that are not about nodes.
    by_object: FxHashMap<&'a [String; 3], usize>,
}

impl<'a> HeldEpisodes<'a> {
    fn new(all: &'a [Episode]) -> Self {
        let mut by_id = FxHashMap::default();
        let mut by_object = FxHashMap::default();
        for (at, episode) in all.iter().enumerate() {
            by_id.entry(episode.id.as_str()).or_insert(at);
            if episode.nodes.is_empty() {
                for object in &episode.objects {
                    by_object.entry(object).or_insert(at);
                }
            }
        }
        Self {
            all,
            by_id,
            by_object,
        }
    }

    /// Returns the episode with the ID of `next`, or else the first that [is related](Episode::is_related).
    fn continued_by(&self, next: &Episode) -> Option<&'a Episode> {
        if let Some(at) = self.by_id.get(next.id.as_str()) {
            return Some(&self.all[*at]);
        }
        if !next.nodes.is_empty() {
            return self.all.iter().find(|earlier| earlier.is_related(next));
        }
        let related = next
            .objects
            .iter()
            .filter_map(|object| self.by_object.get(object));
        Some(&self.all[*related.min()?])
    }
}

impl IncidentLog {
    /// Follows a scan, and takes out of it what only repeats an incident that is over, or is likely to be
    /// ordinary work. What a first scan finds has an unknown age, so it is neither held back nor announced.
    pub(crate) fn follow(
        &mut self,
        scan: &mut Scan,
        (inventory, profile): (&Inventory, &Profile),
        is_first: bool,
        now: Time,
    ) {
        let mut found = self.current(scan, inventory, profile, now);
        let held = std::mem::take(&mut self.held);
        let held = HeldEpisodes::new(&held);
        for next in found.values_mut() {
            if let Some(earlier) = held.continued_by(next) {
                next.continue_held(earlier);
            }
        }
        if !is_first {
            self.hold_rebinds(&mut found, now);
        }
        let unmatched = self.continue_open(&mut found, now);
        self.held.extend(found.into_values());
        self.begin_if(|episode| is_first || episode.has_lasted(now), now);
        self.note_absent(&unmatched, now);
        if is_first {
            self.episodes.iter_mut().for_each(Episode::silence);
        }
        let mut hidden = Vec::from_iter(self.held.iter().filter(|held| held.is_likely_work()));
        hidden.sort_by_key(|held| &held.id);
        scan.incidents.retain(|incident| {
            let place = hidden.binary_search_by_key(&&*incident.id, |held| &*held.id);
            place.is_err()
        });
        self.date(scan);
    }

    /// Holds back the rebinds that are running, so that only one that hangs changes an open episode.
    fn hold_rebinds(&mut self, found: &mut Found, now: Time) {
        found.retain(|id, next| {
            let is_running = next.is_rebind()
                && !next.has_lasted(now)
                && self.open().all(|known| known.id != *id);
            if is_running {
                self.held.push(next.clone());
            }
            !is_running
        });
    }

    /// Gives each incident the start of its episode, which its objects may have forgotten.
    fn date(&self, scan: &mut Scan) {
        let starts = BTreeMap::from_iter(self.open().map(|known| (&*known.id, known.began)));
        for incident in &mut scan.incidents {
            if let Some((since, began)) = incident.since.as_mut().zip(starts.get(&*incident.id)) {
                *since = (*since).min(*began);
            }
        }
    }

    /// Continues the open episodes with the incidents that have their IDs or their objects. Returns the
    /// positions of the others.
    fn continue_open(&mut self, found: &mut Found, now: Time) -> Vec<usize> {
        let open = (0..self.episodes.len()).filter(|at| self.episodes[*at].ended.is_none());
        let mut unmatched = Vec::from_iter(open);
        let same: fn(&Found, &Episode) -> Option<String> = |_, known| Some(known.id.clone());
        let related = |found: &Found, known: &Episode| {
            let related = found
                .values()
                .filter(|next| next.is_related(known) || next.is_stage_of(known));
            let best = related.max_by_key(|next| next.is_like(known));
            best.map(|next| next.id.clone())
        };
        for successor in [same, related] {
            unmatched.retain(|at| {
                let known = &mut self.episodes[*at];
                let Some(next) = successor(found, known).and_then(|id| found.remove(&id)) else {
                    return true;
                };
                known.follow(next);
                known.wake_if_worse(now);
                false
            });
        }
        unmatched
    }

    fn note_absent(&mut self, unmatched: &[usize], now: Time) {
        for at in unmatched {
            let known = &self.episodes[*at];
            let present = || self.open().filter(|whole| whole.seen == now);
            let held = self.held.iter().filter(|held| held.is_maintenance());
            let is_part = known.snoozed(now).is_none()
                && present()
                    .chain(held)
                    .any(|whole| whole.id != known.id && known.is_part_of(whole));
            let known = &mut self.episodes[*at];
            known.tracking.absent.get_or_insert(now);
            known.tracking.urgent = None;
            if is_part {
                known.merged = true;
                known.ended = Some(now);
            }
        }
    }

    /// Begins the held episodes that have lasted. Returns whether the last scan lacks one of them.
    pub(crate) fn begin_lasting(&mut self, now: Time) -> bool {
        let mut held = self.held.iter();
        let was_hidden = held.any(|held| held.has_lasted(now) && held.is_likely_work());
        self.begin_if(|held| held.has_lasted(now), now);
        was_hidden
    }

    /// Begins the held episodes of an object, because the user has taken them up.
    pub(crate) fn begin_about(&mut self, object: &ObjectRef, inventory: &Inventory, now: Time) {
        let object = lasting(inventory, object);
        self.begin_if(|held| held.is_about(&object) && !held.is_likely_work(), now);
    }

    fn begin_if(&mut self, is_due: impl Fn(&Episode) -> bool, now: Time) {
        let due = Vec::from_iter(self.held.extract_if(.., |held| is_due(held)));
        if due.is_empty() {
            return;
        }
        for mut episode in due {
            // A comparison may have begun it in the meantime.
            let mut open = self
                .episodes
                .iter_mut()
                .filter(|known| known.ended.is_none());
            if let Some(known) =
                open.find(|known| known.tracking.absent.is_some() && known.is_related(&episode))
            {
                known.follow(episode);
                continue;
            }
            // A status can date a recurrence from the first time.
            let is_later = |earlier: &Episode| {
                earlier.is_like(&episode) && earlier.ended > Some(episode.began)
            };
            if self.ended().any(is_later) {
                episode.began = episode.noticed;
            }
            episode.new = !self.watched.is_empty() && !episode.is_maintenance();
            self.episodes.push(episode);
        }
        self.inherit_snoozes(now);
    }

    /// Returns the incidents of a scan, and takes the recovering ones and their alerts out of it.
    fn current(
        &mut self,
        scan: &mut Scan,
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> Found {
        let alerts = Alerts::link(inventory, &scan.incidents);
        let mut found = Found::new();
        scan.incidents.retain(|incident| {
            // A loss has ended its episode.
            if incident.cause == causes::DATA_LOST {
                return inventory.lost_volume(&incident.root.key).is_some();
            }
            let mut episode = Episode::of(incident, inventory, now);
            let subject = inventory.object(&incident.subject);
            let created = subject.and_then(|subject| subject.meta().created.time());
            episode.tracking.is_young =
                created.is_some_and(|at| seconds_between(at, now) < WORK_SECS);
            if incident.is_alert() {
                let mut recent = self.episodes.iter().filter(|known| known.is_recent(now));
                if recent.any(|known| known.tracking.alerts.contains(&incident.subject)) {
                    return false;
                }
            } else if let Some(alerts) = &alerts {
                episode.tracking.alerts =
                    alerts.of(incident).map(|alert| alert.reference()).collect();
            }
            if incident.is_maintenance() {
                found.insert(episode.id.clone(), episode);
                return true;
            }
            if self.is_awaited(&episode, inventory, now) {
                return false;
            }
            let diagnosis = scan.diagnoses.get(&incident.subject);
            let cause = diagnosis.and_then(|diagnosis| diagnosis.first());
            if let Some(trace) = diagnosis.and_then(|diagnosis| diagnosis.trace.as_ref()) {
                episode.add_trace(incident, trace);
            }
            episode.tracking.is_vague |= cause.is_some_and(|cause| is_past(inventory, cause));
            if incident.cause == causes::NODE_RETURNED
                || cause.is_some_and(|cause| is_recovering(inventory, profile, cause))
            {
                self.note_recovering(episode, now);
                return false;
            }
            found.insert(episode.id.clone(), episode);
            true
        });
        found
    }

    /// Records an incident whose cause is gone, unless a recent episode stands for it.
    fn note_recovering(&mut self, mut episode: Episode, now: Time) {
        let mut recent = self
            .episodes
            .iter_mut()
            .filter(|known| known.is_recent(now));
        let known = recent.rfind(|known| {
            known.is_related(&episode) || episode.nodes.is_empty() && known.blocks(&episode)
        });
        match known {
            Some(known) if !known.nodes.is_empty() && !episode.nodes.is_empty() => {
                known.reopen();
                known.seen = now;
                known.tracking.blocked = episode.tracking.blocked;
            }
            Some(_) => {}
            None => {
                episode.tracking.urgent = None;
                self.episodes.push(episode);
            }
        }
    }
}
