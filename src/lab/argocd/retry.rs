//! Tries a sync again that an admission policy has refused. No other failure in the lab can end by itself,
//! so those are final at once.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::apply::SyncOutcome;
use crate::lab::objects::{stamp, text};

const DEFAULT_LIMIT: u32 = 5;
const FIRST_PAUSE: SignedDuration = SignedDuration::from_secs(5);
const LONGEST_PAUSE: SignedDuration = SignedDuration::from_mins(3);

/// The retries of an automatic sync.
pub(super) fn policy(app: &Value) -> Value {
    match &app["spec"]["syncPolicy"]["retry"] {
        Value::Null => json!({"limit": DEFAULT_LIMIT}),
        own => own.clone(),
    }
}

fn is_refused(message: &str) -> bool {
    message.contains("ValidatingAdmissionPolicy")
}

fn count(state: &Value) -> i64 {
    state["retryCount"].as_i64().unwrap_or(0)
}

/// The pause before a retry, which doubles each time.
fn pause(state: &Value, retry: i64) -> SignedDuration {
    let first = text(state, "/operation/retry/backoff/duration").parse();
    let first = first.unwrap_or(FIRST_PAUSE);
    (1..retry).fold(first, |pause, _| (pause * 2).min(LONGEST_PAUSE))
}

/// Whether the pause after the last attempt is over.
pub(super) fn is_due(state: &Value, now: Timestamp) -> bool {
    let ended = text(state, "/finishedAt").parse::<Timestamp>().ok();
    ended.is_none_or(|ended| now.duration_since(ended) >= pause(state, count(state)))
}

/// Returns the state of an operation that waits for another attempt. After the last one, it completes the message.
pub(super) fn next(state: &Value, outcome: &mut SyncOutcome, now: Timestamp) -> Option<Value> {
    if !is_refused(&outcome.message) {
        return None;
    }
    let operation = &state["operation"];
    let done = count(state);
    if (0..=done).contains(&operation["retry"]["limit"].as_i64().unwrap_or(0)) {
        if done > 0 {
            outcome.message = format!("{} (retried {done} times).", outcome.message);
        }
        return None;
    }
    let retry = done + 1;
    let mut state = state.clone();
    let at = (now + pause(&state, retry)).strftime("%-I:%M%p");
    state["message"] = json!(format!(
        "{}. Retrying attempt #{retry} at {at}.",
        outcome.message
    ));
    state["retryCount"] = json!(retry);
    state["finishedAt"] = json!(stamp(now));
    state["syncResult"] =
        json!({"resources": outcome.results, "revision": operation["sync"]["revision"]});
    Some(state)
}

/// Returns the condition with which auto-sync declines to try the same commit again.
pub(super) fn given_up(app: &Value, sync: &Value) -> Option<Value> {
    let state = &app["status"]["operationState"];
    let message = text(state, "/message");
    let revision = text(state, "/syncResult/revision");
    let is_given_up = state["phase"] == "Failed"
        && is_refused(message)
        && sync["status"] == "OutOfSync"
        && sync["revision"] == revision;
    is_given_up.then(|| {
        let message = format!("Failed last sync attempt to [{revision}]: {message}");
        json!({"type": "SyncError", "message": message, "lastTransitionTime": state["finishedAt"]})
    })
}
