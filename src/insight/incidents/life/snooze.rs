//! The user's decision to accept an incident. It belongs to an object and a cause, and outlives an episode.

use serde::{Deserialize, Serialize};

use super::{
    episode::{Episode, is_data_at_risk, stored_text},
    log::IncidentLog,
};
use crate::{domain::Time, insight::incidents::types::Incident, inventory::Inventory};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Snooze {
    pub reason: String,
    /// It also ends when the incident gets worse.
    pub until: Option<Time>,
    /// When it was set or ended. Of two consoles, the later one decides.
    pub(super) at: Time,
    cause: String,
    critical: bool,
    blocks: usize,
}

impl Snooze {
    pub(super) fn holds(&self, now: Time) -> bool {
        self.until.is_none_or(|until| now < until)
    }
}

impl Episode {
    pub(crate) fn snoozed(&self, now: Time) -> Option<&Snooze> {
        let snooze = self.snooze.as_ref();
        snooze.filter(|snooze| self.ended.is_none() && snooze.holds(now))
    }

    /// Snoozes it or, with `until` at `now`, ends that.
    pub(crate) fn set_snooze(&mut self, reason: &str, until: Option<Time>, now: Time) {
        self.snooze = Some(Snooze {
            reason: stored_text(reason),
            until,
            at: now,
            cause: self.tracking.cause.as_ref().unwrap_or(&self.cause).clone(),
            critical: self.critical,
            blocks: self.tracking.blocked.len(),
        });
        self.new = false;
    }

    fn is_worse_than(&self, accepted: &Snooze) -> bool {
        let has_grown =
            self.critical && !accepted.critical || self.tracking.blocked.len() > accepted.blocks;
        let is_other = |cause: &String| *cause != accepted.cause || is_data_at_risk(cause);
        // What crashes is down, and blocks more, with each crash.
        has_grown && self.proof == 0 || self.tracking.cause.as_ref().is_some_and(is_other)
    }

    /// Ends its snooze if it has become worse.
    pub(super) fn wake_if_worse(&mut self, now: Time) {
        if self
            .snoozed(now)
            .is_some_and(|accepted| self.is_worse_than(accepted))
        {
            self.set_snooze("", Some(now), now);
            self.new = true;
            self.tracking.announced = None;
        }
    }
}

impl IncidentLog {
    /// Returns the user's last decision about the objects of an episode, if that covers it.
    fn snooze_for(&self, episode: &Episode, now: Time) -> Option<&Snooze> {
        let decided = self.episodes.iter().filter(|known| known.snooze.is_some());
        let related = decided.filter(|known| known.id == episode.id || known.is_related(episode));
        let snoozes = related.filter_map(|known| known.snooze.as_ref());
        let cause = episode.tracking.cause.as_ref();
        snoozes
            .filter(|snooze| cause.is_none_or(|cause| *cause == snooze.cause))
            .max_by_key(|snooze| snooze.at)
            .filter(|snooze| snooze.holds(now) && !episode.is_worse_than(snooze))
    }

    /// Gives the open episodes the snoozes of those before them.
    pub(super) fn inherit_snoozes(&mut self, now: Time) {
        if self.episodes.iter().all(|known| known.snooze.is_none()) {
            return;
        }
        for at in 0..self.episodes.len() {
            let episode = &self.episodes[at];
            if episode.ended.is_none()
                && episode.snooze.is_none()
                && let Some(snooze) = self.snooze_for(episode, now).cloned()
            {
                self.episodes[at].snooze = Some(snooze);
                self.episodes[at].new = false;
            }
        }
    }

    /// Returns the snooze that holds for an incident, also without a console that follows it.
    pub(crate) fn snooze_of(
        &self,
        incident: &Incident,
        inventory: &Inventory,
        now: Time,
    ) -> Option<&Snooze> {
        let mut snoozes = self.episodes.iter().flat_map(|known| &known.snooze);
        snoozes.find(|snooze| snooze.holds(now))?;
        self.snooze_for(&Episode::of(incident, inventory, now), now)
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
}
