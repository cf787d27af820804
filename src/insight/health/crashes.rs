//! The crashes of a pod over time. A pod records only its last one, and how often it has restarted.

use super::reboot;
use crate::{
    domain::{Conditions, ContainerStatus, Pod, Terminated, Time, seconds_between},
    inventory::Inventory,
};

/// Seconds for which a pod must have run. A crash loop restarts it at least twice in that time.
const GOOD_RUN: i64 = 600;
/// The longest pause between two runs of a container, in seconds: the kubelet's back-off and a start.
const MAX_PAUSE: i64 = 330;
const HOUR: i64 = 3600;
const DAY: i64 = 86_400;

/// The last run of a container, which ended with an error of its own.
#[derive(Clone, Copy)]
pub(crate) struct Crash<'a> {
    pub status: &'a ContainerStatus,
    pub end: &'a Terminated,
    pub at: Time,
}

impl<'a> Crash<'a> {
    /// Returns the newest crash of a pod that is meant to keep running.
    pub(crate) fn last_of(inventory: &Inventory, pod: &'a Pod) -> Option<Self> {
        if pod.spec.restart_policy != "Always" || pod.meta.deleting.is_some() {
            return None;
        }
        let crashes = pod.statuses.iter().filter_map(|status| {
            let end = status.last_termination().filter(|end| end.exit_code != 0)?;
            let at = end.finished?;
            (!reboot::explains_restart(inventory, pod, status)).then_some(Self { status, end, at })
        });
        crashes.max_by_key(|crash| crash.at)
    }

    /// Returns the seconds for which the container ran.
    pub(crate) fn run_length(self) -> i64 {
        let started = self.end.started;
        started.map_or(0, |started| seconds_between(started, self.at).max(0))
    }

    /// Returns the seconds for which the container has to run to show that it no longer crashes. A first
    /// run is no interval between two crashes, so it counts for an hour at most.
    pub(crate) fn proof_seconds(self) -> i64 {
        let limit = if self.status.restarts > 1 { DAY } else { HOUR };
        (self.run_length() * 3 / 2).clamp(1, limit)
    }
}

/// Estimates when a pod began to crash: in its first run, or else at its first back-off, if it has
/// restarted often enough to have been crashing since then.
pub(crate) fn first_crash(inventory: &Inventory, pod: &Pod) -> Option<Time> {
    let crash = Crash::last_of(inventory, pod)?;
    let longest = i64::from(crash.status.restarts) * (crash.run_length() + MAX_PAUSE);
    let first_run = jiff::SignedDuration::from_secs(crash.run_length());
    let created = pod.meta.created.time();
    let first_end = created.and_then(|created| created.checked_add(first_run).ok());
    let events = inventory.events_about("Pod", &pod.meta).into_iter();
    let back_offs = events.filter(|event| event.warning && event.reason == "BackOff");
    back_offs
        .filter_map(|event| event.first)
        .chain(first_end)
        .filter(|at| seconds_between(*at, crash.at) <= longest)
        .chain([crash.at])
        .min()
}

/// Whether a pod was ready long after its creation, and has restarted too seldom to have been crashing until then.
pub(crate) fn ran_well(pod: &Pod) -> bool {
    let ready = pod.conditions.as_slice().condition("Ready");
    let changed = ready.and_then(|condition| condition.since.time());
    let Some((created, changed)) = pod.meta.created.time().zip(changed) else {
        return false;
    };
    let has_failed = !pod.is_ready() || pod.restarts() > 0;
    has_failed && seconds_between(created, changed) >= GOOD_RUN * i64::from(pod.restarts().max(1))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::{Condition, ConditionData, ConditionStatus};

    /// Returns a pod whose readiness last changed some minutes after its creation.
    fn pod(status: ConditionStatus, minutes: i64, restarts: i32) -> Pod {
        let at = |minutes: i64| Time::from_second(1_700_000_000 + 60 * minutes).ok();
        let ready = ConditionData {
            kind: "Ready".into(),
            status,
            ..ConditionData::default()
        };
        let mut pod = Pod::default();
        pod.meta.created = at(0).into();
        pod.conditions.push(Condition {
            said: ready.into(),
            since: at(minutes).into(),
        });
        pod.statuses.push(ContainerStatus {
            restarts,
            ..ContainerStatus::default()
        });
        pod
    }

    #[test]
    fn a_pod_ran_well_if_it_failed_only_after_a_long_run() {
        assert!(ran_well(&pod(ConditionStatus::False, 120, 0)));
        assert!(ran_well(&pod(ConditionStatus::False, 120, 5)));
        // It never became ready.
        assert!(!ran_well(&pod(ConditionStatus::False, 0, 0)));
        // A crash loop is ready for a moment every five minutes.
        assert!(!ran_well(&pod(ConditionStatus::False, 120, 25)));
        // It was only slow to start.
        assert!(!ran_well(&pod(ConditionStatus::True, 120, 0)));
    }
}
