//! The time at which a custom resource last worked. Errors from before then no longer count.

use crate::domain::{ConditionStatus, Custom, Time};

/// The conditions that speak for the whole object.
const OUTCOMES: [&str; 2] = ["Ready", "Synced"];
/// Fields that a controller sets only after a success.
const TIMES: [&str; 3] = [
    "status.refreshTime",
    "status.lastSuccessTime",
    "status.lastSuccessfulTime",
];

/// Returns the latest time at which the status shows that an object worked.
pub(crate) fn last_success(object: &Custom) -> Option<Time> {
    let times = TIMES.iter().filter_map(|path| time_at(object, path));
    times.chain(ready_since(object)).max()
}

/// Returns the time at which an object became ready, if it is.
pub(crate) fn ready_since(object: &Custom) -> Option<Time> {
    outcome_since(object, ConditionStatus::True)
}

/// Returns the time at which an object began to fail, if it does.
pub(crate) fn failing_since(object: &Custom) -> Option<Time> {
    outcome_since(object, ConditionStatus::False)
}

pub(crate) fn time_at(object: &Custom, path: &str) -> Option<Time> {
    object.text(path)?.parse().ok()
}

fn outcome_since(object: &Custom, status: ConditionStatus) -> Option<Time> {
    let mut conditions = object.conditions.iter();
    let outcome = conditions.find(|condition| OUTCOMES.contains(&&*condition.kind))?;
    if outcome.status != status {
        return None;
    }
    // Sealed Secrets puts the time of the change into `lastUpdateTime`, and the one before it into
    // `lastTransitionTime`.
    let mut written = object.list("status.conditions").iter();
    let updated = written
        .find(|condition| condition["type"] == *outcome.kind)
        .and_then(|condition| condition["lastUpdateTime"].as_str()?.parse().ok());
    outcome.since.time().max(updated)
}
