//! Derives the health of an object of any kind from the conventions that controllers follow in its
//! status.

use serde_json::Value;

use super::superseded;
use crate::{
    domain::{Custom, Time, Truth},
    inventory::Inventory,
};

/// Conditions that are a fault when they are false.
const POSITIVE: [&str; 21] = [
    "Ready",
    "Available",
    "Synced",
    "Healthy",
    "Succeeded",
    "Valid",
    "Approved",
    "Admitted",
    "Accepted",
    "ResourcesAvailable",
    "Programmed",
    "ResolvedRefs",
    "Reconciled",
    "Established",
    "ScalingActive",
    "AbleToScale",
    "Released",
    "ContinuousArchiving",
    "LastBackupSucceeded",
    "Scheduled",
    "Deployed",
];
/// Suffixes of conditions that are a fault when they are true.
const NEGATIVE: [&str; 9] = [
    "Degraded",
    "Failed",
    "Failing",
    "Failure",
    "Error",
    "Stalled",
    "NotReady",
    "Unhealthy",
    "Denied",
];
/// Keywords in a condition's reason that mark its state as intentional.
const INTENDED: [&str; 12] = [
    "AsExpected",
    "Disabled",
    "Suspended",
    "Paused",
    "Hibernat",
    "Stopped",
    "Cancel",
    "NotRequired",
    "Unmanaged",
    "Removed",
    "ScaledToZero",
    "NoTraffic",
];
/// Keywords in the reason of a condition that is false while work is in progress.
const UNDER_WAY: [&str; 10] = [
    "Progress",
    "Pending",
    "Reconciling",
    "Creating",
    "Updating",
    "Upgrading",
    "Initializing",
    "Installing",
    "Deploying",
    "Provisioning",
];
/// Fields that hold a one-word state.
const STATE_FIELDS: [&str; 8] = [
    "status.phase",
    "status.state",
    "status.status",
    "status.health",
    "status.robustness",
    "status.ceph.health",
    "status.currentState",
    "status.connectionState.lastObservedState",
];
const FAILED_STATES: [&str; 17] = [
    "failed",
    "failure",
    "error",
    "errored",
    "degraded",
    "invalid",
    "partiallyfailed",
    "failedvalidation",
    "unavailable",
    "faulted",
    "unhealthy",
    "red",
    "health_err",
    "health_warn",
    "transient_failure",
    "upgradefailed",
    "notready",
];
const GOOD_STATES: [&str; 16] = [
    "ready",
    "succeeded",
    "completed",
    "complete",
    "available",
    "healthy",
    "running",
    "enabled",
    "active",
    "valid",
    "deployed",
    "bound",
    "green",
    "health_ok",
    "atlatestknown",
    "successful",
];
/// Seconds that a new object may take to report its first state.
const YOUNG: i64 = 60;
/// Seconds after which work that is still in progress counts as stuck.
const STUCK: i64 = 900;
/// Seconds after which a failed run that was not repeated is ignored.
const FORGOTTEN: i64 = 7 * 86_400;

/// One problem reported in a status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Problem {
    /// The type of the condition, or the field that holds the state.
    pub name: String,
    /// Its path in the object.
    pub path: String,
    /// Its reason and message, or the state.
    pub text: String,
    /// When it began, if the status reports that.
    pub since: Option<Time>,
    /// Whether it is a condition.
    pub is_condition: bool,
}

/// The health of an object according to its status.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Status {
    /// Something is wrong.
    Failing(Vec<Problem>),
    /// Its controller is still working, or has not observed the latest spec yet.
    Progressing,
    /// A failed run that no longer matters, because it is old or a later run succeeded.
    Superseded,
    /// A condition or a state reports the object as healthy.
    Healthy,
    /// The status follows no known convention.
    Silent,
}

/// Evaluates an object's conditions and state.
pub(crate) fn of(inventory: &Inventory, object: &Custom, now: Time) -> Status {
    let own = own_status(object, now);
    if !matches!(own, Status::Failing(_)) || !superseded::is_run(object) {
        return own;
    }
    let old = object
        .meta
        .created
        .time()
        .is_some_and(|at| now.duration_since(at).as_secs() > FORGOTTEN);
    let mut later = superseded::later_runs(inventory, object);
    if old && has_ended(object) || later.any(|run| own_status(run, now) == Status::Healthy) {
        Status::Superseded
    } else {
        own
    }
}

/// Whether the state of an object reports that it failed.
pub(crate) fn has_ended(object: &Custom) -> bool {
    let failed_run = object
        .conditions
        .iter()
        .any(|one| one.kind == "Succeeded" && one.status == Truth::False);
    failed_run || states(object).any(|(_, word)| is_among(&FAILED_STATES, word))
}

/// Summarizes the object's state in a few words; empty if it reports none.
pub(crate) fn summary(object: &Custom) -> String {
    let main = object
        .conditions
        .iter()
        .find(|one| POSITIVE.contains(&&*one.kind));
    let by_condition = main.map(|one| format!("{} {}", one.kind, one.status.as_str()));
    by_condition
        .or_else(|| states(object).next().map(|(_, word)| word.to_owned()))
        .unwrap_or_default()
}

fn is_among(words: &[&str], word: &str) -> bool {
    words.iter().any(|known| known.eq_ignore_ascii_case(word))
}

fn states(object: &Custom) -> impl Iterator<Item = (&'static str, &str)> {
    STATE_FIELDS
        .into_iter()
        .filter_map(|path| Some((path, object.text(path)?)))
}

fn own_status(object: &Custom, now: Time) -> Status {
    let older_than = |seconds: i64, since: Option<Time>| {
        let since = since.or(object.meta.created.time());
        since.is_none_or(|at| now.duration_since(at).as_secs() >= seconds)
    };
    if object.body["spec"]["suspend"] == true {
        return Status::Silent;
    }
    let (mut problems, mut progressing, mut well) = (Vec::new(), false, false);
    for one in conditions(object) {
        let says = |words: &[&str]| words.iter().any(|word| one.reason.contains(word));
        let positive = POSITIVE.contains(&one.kind);
        let negative = NEGATIVE.iter().any(|end| one.kind.ends_with(end)) && !is_negated(one.kind);
        let (bad, waiting) = match one.status {
            _ if says(&INTENDED) => (false, false),
            Truth::False if positive => (true, says(&UNDER_WAY)),
            Truth::Unknown if matches!(one.kind, "Ready" | "Accepted" | "Programmed") => {
                (true, true)
            }
            Truth::False => (
                matches!(
                    (one.kind, one.reason),
                    ("Issuing", "Failed") | ("Progressing", "ProgressDeadlineExceeded")
                ),
                false,
            ),
            Truth::True => (negative, false),
            Truth::Unknown => (false, false),
        };
        well |= one.status == Truth::True && positive || one.status == Truth::False && negative;
        if bad && waiting && !older_than(STUCK, one.since) {
            progressing = true;
        } else if bad {
            problems.push(one.into_problem());
        }
    }
    let created = object.meta.created.time();
    for (path, word) in states(object) {
        let pending = is_among(&["pending", "installing"], word);
        if is_among(&FAILED_STATES, word) || pending && !well && older_than(STUCK, None) {
            let name = path.rsplit('.').next().unwrap_or(path).to_owned();
            let since = created.filter(|_| superseded::is_run(object));
            problems.push(Problem {
                name,
                path: path.into(),
                text: word.into(),
                since,
                is_condition: false,
            });
        }
        progressing |= pending;
        well |= is_among(&GOOD_STATES, word);
    }
    if let Some(message) = object.text("status.error.message") {
        let path = "status.error.message".to_owned();
        problems.push(Problem {
            name: "error".into(),
            path,
            text: message.into(),
            since: None,
            is_condition: false,
        });
    }
    let observed = object.body["status"]["observedGeneration"].as_i64();
    match (
        problems.is_empty(),
        older_than(YOUNG, None) || has_ended(object),
    ) {
        (false, true) => Status::Failing(problems),
        (false, false) => Status::Progressing,
        _ if progressing || observed.is_some_and(|seen| seen < object.meta.generation) => {
            Status::Progressing
        }
        _ if well || object.body["status"]["readyToUse"] == true => Status::Healthy,
        _ => Status::Silent,
    }
}

/// A condition of an object or of one of its parts.
struct Entry<'a> {
    list: &'static str,
    kind: &'a str,
    status: Truth,
    reason: &'a str,
    message: &'a str,
    since: Option<Time>,
}

impl Entry<'_> {
    fn into_problem(self) -> Problem {
        let text = match (self.reason, self.message) {
            ("", "") => format!("{} is {}", self.kind, self.status.as_str()),
            (text, "") | ("", text) => text.to_owned(),
            (reason, message) => format!("{reason}: {message}"),
        };
        Problem {
            name: self.kind.into(),
            path: format!("{}.conditions[{}]", self.list, self.kind),
            text,
            since: self.since,
            is_condition: true,
        }
    }
}

/// Returns the object's own conditions, and those that routers, Gateways and listeners nest in its
/// status.
fn conditions(object: &Custom) -> impl Iterator<Item = Entry<'_>> {
    // OLM lists every phase that a ClusterServiceVersion went through as a condition without a type
    let own = object
        .conditions
        .iter()
        .filter(|one| !one.kind.is_empty())
        .map(|one| Entry {
            list: "status",
            kind: &one.kind,
            status: one.status,
            reason: &one.reason,
            message: &one.message,
            since: one.since.time(),
        });
    let lists = [
        "status.ingress",
        "status.parents",
        "status.listeners",
        "status.ancestors",
    ];
    let parts = lists.into_iter().flat_map(|list| {
        let all = object
            .list(list)
            .iter()
            .filter_map(|part| part["conditions"].as_array())
            .flatten();
        all.map(move |one| nested(list, one))
    });
    own.chain(parts)
}

fn nested<'a>(list: &'static str, one: &'a Value) -> Entry<'a> {
    let text = |field: &str| one[field].as_str().unwrap_or_default();
    Entry {
        list,
        kind: text("type"),
        status: Truth::parse(text("status")),
        reason: text("reason"),
        message: text("message"),
        since: text("lastTransitionTime").parse().ok(),
    }
}

/// Whether a condition type negates its suffix, as `NoErrors` does; `NodeDegraded` and `NotReady`
/// do not.
fn is_negated(kind: &str) -> bool {
    kind.strip_prefix("No")
        .is_some_and(|rest| rest.starts_with(char::is_uppercase))
}
