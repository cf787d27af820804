//! Decides when the user is told of an incident. A pause delays a notice, and never drops it.

use std::sync::Arc;

use super::{
    episode::{Episode, is_data_at_risk},
    log::IncidentLog,
};
use crate::{
    domain::{Claim, Time, seconds_between},
    insight::incidents::types::{Incident, Severity},
    inventory::Inventory,
};

/// Seconds for which an incident must be critical without a break. One restart takes less.
const LASTING_SECS: i64 = 10;
/// Seconds after a notice in which only data at risk rings.
const PAUSE_SECS: i64 = 60;
/// Seconds for which the API server may not answer. It takes less to replace one, or to join a network.
const SILENCE_SECS: i64 = 30;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Urgency {
    Critical,
    DataAtRisk,
}

impl Urgency {
    /// `at_risk` has the PVCs of the incident that are about to lose their data.
    pub(super) fn of(
        incident: &Incident,
        at_risk: &[&Arc<Claim>],
        inventory: &Inventory,
    ) -> Option<Self> {
        if !at_risk.is_empty() {
            let given_up = &inventory.keeping().given_up;
            let is_wanted = at_risk.iter().any(|pvc| !given_up.contains(&*pvc.meta.uid));
            return is_wanted.then_some(Self::DataAtRisk);
        }
        match incident.severity {
            Severity::Critical if is_data_at_risk(&incident.cause) => Some(Self::DataAtRisk),
            Severity::Critical => Some(Self::Critical),
            Severity::Warning => None,
        }
    }
}

impl Episode {
    /// Counts it as announced.
    pub(super) fn silence(&mut self) {
        if self.ended.is_none() {
            let urgency = self.tracking.urgent.map(|(urgency, _)| urgency);
            self.tracking.announced = urgency.max(self.critical.then_some(Urgency::Critical));
        }
    }

    /// Returns the urgency of the notice that it is waiting for.
    fn notice(&mut self, now: Time) -> Option<Urgency> {
        let has_lasted = |(urgency, since): &(Urgency, Time)| {
            *urgency == Urgency::DataAtRisk || seconds_between(*since, now) >= LASTING_SECS
        };
        let lasting = self.tracking.urgent.filter(has_lasted);
        self.tracking.due = self.tracking.due.max(lasting.map(|(urgency, _)| urgency));
        let is_open =
            self.ended.is_none() && self.tracking.absent.is_none() && self.snoozed(now).is_none();
        let is_untold = self.tracking.due > self.tracking.announced;
        if is_untold && (is_open || self.is_open_loss()) {
            self.tracking.due
        } else {
            None
        }
    }
}

#[derive(Debug, Default)]
pub(crate) struct Bell {
    rang: Option<Time>,
    /// Since when the API server has not answered, and whether that was announced.
    silence: Option<(Time, bool)>,
}

impl Bell {
    /// Notes whether the API server answers.
    pub(crate) fn hear(&mut self, is_answering: bool, now: Time) {
        self.silence = if is_answering {
            None
        } else {
            self.silence.or(Some((now, false)))
        };
    }

    /// Returns the titles to announce now, data at risk first.
    pub(crate) fn ring(&mut self, log: &mut IncidentLog, now: Time) -> Vec<String> {
        let is_paused = self
            .rang
            .is_some_and(|at| seconds_between(at, now) < PAUSE_SECS);
        let mut notices = Vec::new();
        for episode in &mut log.episodes {
            if let Some(urgency) = episode.notice(now)
                && (urgency == Urgency::DataAtRisk || !is_paused)
            {
                episode.tracking.announced = Some(urgency);
                notices.push((urgency, episode.title.clone()));
            }
        }
        if let Some((since, is_told)) = &mut self.silence
            && !*is_told
            && !is_paused
            && seconds_between(*since, now) >= SILENCE_SECS
        {
            *is_told = true;
            notices.push((Urgency::Critical, "the API server cannot be read".into()));
        }
        if !notices.is_empty() && !is_paused {
            self.rang = Some(now);
        }
        notices.sort_by_key(|(urgency, _)| std::cmp::Reverse(*urgency));
        notices.into_iter().map(|(_, title)| title).collect()
    }
}
