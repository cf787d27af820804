//! Derives the health of an object of any kind from the conventions that controllers follow in its
//! status.

use serde_json::Value;

use super::runs;
use crate::{
    domain::{ConditionStatus, Conditions, Custom, Time},
    insight::upgrades::node_update,
    inventory::Inventory,
};

/// Conditions that are a fault when they are false.
const POSITIVE: [&str; 22] = [
    "Ready",
    "Available",
    "Synced",
    "Healthy",
    "Succeeded",
    "Valid",
    "Approved",
    "Admitted",
    "Accepted",
    "ReleaseAccepted",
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
const NEGATIVE: [&str; 10] = [
    "Degraded",
    "Failed",
    "Failing",
    "Failure",
    "Error",
    "ErrorOccurred",
    "Stalled",
    "NotReady",
    "Unhealthy",
    "Denied",
];
/// Keywords in a condition's reason that mark its state as intentional.
const INTENDED: [&str; 13] = [
    "Archived",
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
const IN_PROGRESS: [&str; 10] = [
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
const STARTUP_GRACE_SECS: i64 = 60;
/// Seconds after which work that is still in progress counts as stuck.
const STUCK_SECS: i64 = 900;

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
    /// A run that someone has cancelled.
    Cancelled,
    /// A condition or a state reports the object as healthy.
    Healthy,
    /// The status follows no known convention.
    Unreported,
}

/// Evaluates an object's conditions and state.
pub(crate) fn of(inventory: &Inventory, object: &Custom, now: Time) -> Status {
    match own_status(object, now) {
        Status::Failing(_) if is_superseded(inventory, object, now) => Status::Superseded,
        Status::Failing(problems) if is_degraded_by_update(inventory, object, &problems, now) => {
            Status::Progressing
        }
        own => own,
    }
}

/// Whether a failed run no longer matters, by itself or as a part of a larger one.
fn is_superseded(inventory: &Inventory, run: &Custom, now: Time) -> bool {
    let is_settled = |whole: &Custom| match own_status(whole, now) {
        Status::Failing(_) => is_outdated(inventory, whole, now),
        Status::Healthy | Status::Cancelled => true,
        _ => false,
    };
    runs::is_run(run)
        && (is_outdated(inventory, run, now)
            || runs::enclosing(inventory, &run.meta)
                .iter()
                .any(|whole| is_settled(whole)))
}

/// Whether a failed run is old, or a later one has succeeded. Of a pipeline that keeps failing, only
/// the last run counts.
fn is_outdated(inventory: &Inventory, run: &Custom, now: Time) -> bool {
    let is_old = run
        .meta
        .created
        .time()
        .is_some_and(|at| now.duration_since(at).as_secs() > runs::OBSOLETE_SECS);
    let is_pipeline = runs::is_pipeline(&run.kind) && runs::labelled_series(&run.meta).is_some();
    is_old && has_failed(run)
        || runs::later(inventory, run).any(|later| match own_status(later, now) {
            Status::Healthy => !states(later).any(|(_, word)| word == "Running"),
            Status::Failing(_) => is_pipeline && has_failed(later),
            _ => false,
        })
}

/// OpenShift's operators report `Degraded` for some minutes while an update restarts their pods.
fn is_degraded_by_update(
    inventory: &Inventory,
    object: &Custom,
    problems: &[Problem],
    now: Time,
) -> bool {
    let is_brief = |problem: &Problem| {
        problem.name == "Degraded"
            && problem
                .since
                .is_some_and(|at| now.duration_since(at).as_secs() < STUCK_SECS)
    };
    object.kind == "ClusterOperator"
        && problems.iter().all(is_brief)
        && node_update::is_under_way(inventory, now)
}

/// Whether an object has been in its state for longer than work in progress should take.
pub(crate) fn has_lasted(object: &Custom, now: Time) -> bool {
    let typed = object
        .conditions
        .iter()
        .filter(|condition| !condition.kind.is_empty());
    let changed = typed.filter_map(|condition| condition.since.time()).max();
    // A ClusterServiceVersion lists its phases. One that fails goes through them again and again.
    let mut steps = object.conditions.windows(2);
    let left_success = steps.rfind(|pair| pair[0].reason == "InstallSucceeded");
    let since = changed.or_else(|| left_success?[1].since.time());
    since
        .or(object.meta.created.time())
        .is_none_or(|at| now.duration_since(at).as_secs() >= STUCK_SECS)
}

fn is_cancelled(object: &Custom) -> bool {
    let outcome = object.conditions.as_slice().condition("Succeeded");
    runs::is_run(object)
        && (outcome.is_some_and(|outcome| outcome.reason.contains("Cancel"))
            || states(object).any(|(_, word)| is_among(&["cancelled", "canceled"], word)))
}

/// Whether the state of an object reports that it failed.
pub(crate) fn has_failed(object: &Custom) -> bool {
    let failed_run = object.conditions.iter().any(|condition| {
        condition.kind == "Succeeded" && condition.status == ConditionStatus::False
    });
    failed_run || states(object).any(|(_, word)| is_among(&FAILED_STATES, word))
}

/// Summarizes the object's state in a few words; empty if it reports none.
pub(crate) fn summary(object: &Custom) -> String {
    let main = object
        .conditions
        .iter()
        .find(|condition| POSITIVE.contains(&&*condition.kind));
    // One part that works does not speak for an object that has failed.
    let main =
        main.filter(|condition| condition.status != ConditionStatus::True || !has_failed(object));
    let by_condition =
        main.map(|condition| format!("{} {}", condition.kind, condition.status.as_str()));
    by_condition
        .or_else(|| states(object).next().map(|(_, word)| word.to_owned()))
        .unwrap_or_default()
}

fn is_among(words: &[&str], word: &str) -> bool {
    words
        .iter()
        .any(|candidate| candidate.eq_ignore_ascii_case(word))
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
        return Status::Unreported;
    }
    if is_cancelled(object) {
        return Status::Cancelled;
    }
    let is_rolling_out = states(object).any(|(_, word)| word == "Progressing")
        || object
            .conditions
            .iter()
            .any(|condition| condition.reason == "RollingOut");
    let mut problems = Vec::new();
    let mut progressing = is_rolling_out;
    let mut healthy = false;
    for condition in conditions(object) {
        let verdict = match condition.verdict() {
            Verdict::Bad if is_rolling_out && POSITIVE.contains(&condition.kind) => {
                Verdict::Waiting
            }
            verdict => verdict,
        };
        match verdict {
            Verdict::Good => healthy = true,
            Verdict::Working => progressing = true,
            Verdict::Waiting if !older_than(STUCK_SECS, condition.since) => progressing = true,
            Verdict::Waiting | Verdict::Bad => problems.push(condition.into_problem()),
            Verdict::Neutral => {}
        }
    }
    // OLM gives its error in `Progressing`. These only say that nothing is there yet.
    if problems.iter().any(|problem| problem.name == "Progressing") {
        problems.retain(|problem| !matches!(&*problem.name, "Installed" | "Serving"));
    }
    let created = object.meta.created.time();
    for (path, word) in states(object) {
        let pending = is_among(&["pending", "installing", "progressing"], word);
        if is_among(&FAILED_STATES, word) || pending && !healthy && has_lasted(object, now) {
            let name = path.rsplit('.').next().unwrap_or(path).to_owned();
            let since = if runs::is_run(object) { created } else { None };
            problems.push(Problem {
                name,
                path: path.into(),
                text: word.into(),
                since,
                is_condition: false,
            });
        }
        progressing |= pending;
        healthy |= is_among(&GOOD_STATES, word);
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
        older_than(STARTUP_GRACE_SECS, None) || has_failed(object),
    ) {
        (false, true) => Status::Failing(problems),
        (false, false) => Status::Progressing,
        _ if progressing || observed.is_some_and(|seen| seen < object.meta.generation) => {
            Status::Progressing
        }
        _ if healthy || object.body["status"]["readyToUse"] == true => Status::Healthy,
        _ => Status::Unreported,
    }
}

/// A condition of an object or of one of its parts.
struct ConditionEntry<'a> {
    list: &'static str,
    kind: &'a str,
    status: ConditionStatus,
    reason: &'a str,
    message: &'a str,
    since: Option<Time>,
}

/// What one condition says about its object.
#[derive(Clone, Copy)]
enum Verdict {
    Good,
    Bad,
    /// It is bad if it lasts.
    Waiting,
    /// Work goes on, for which the controller has a deadline of its own.
    Working,
    Neutral,
}

impl ConditionEntry<'_> {
    fn verdict(&self) -> Verdict {
        use ConditionStatus::{False, True, Unknown};
        let reason_has = |words: &[&str]| words.iter().any(|word| self.reason.contains(word));
        let positive = POSITIVE.contains(&self.kind);
        let negative =
            NEGATIVE.iter().any(|end| self.kind.ends_with(end)) && !is_negated(self.kind);
        match (self.kind, self.status, self.reason) {
            // An ExternalSecret that has found no Secret to merge into
            ("Ready", True, "SecretMissing") => Verdict::Bad,
            (_, True, _) if positive => Verdict::Good,
            (_, False, _) if negative => Verdict::Good,
            // Nothing is degraded on purpose, whatever else the reason lists.
            (kind, True, _) if negative && kind.ends_with("Degraded") => Verdict::Bad,
            _ if reason_has(&INTENDED) => Verdict::Neutral,
            (_, False, _) if positive && reason_has(&IN_PROGRESS) => Verdict::Waiting,
            (_, False, _) if positive => Verdict::Bad,
            (_, True, _) if negative => Verdict::Bad,
            ("Ready" | "Accepted" | "Programmed", Unknown, _) => Verdict::Waiting,
            ("Succeeded", Unknown, _) => Verdict::Working,
            ("Issuing", False, "Failed") | ("Progressing", False, "ProgressDeadlineExceeded") => {
                Verdict::Bad
            }
            // The ClusterExtensions and ClusterCatalogs of OLM
            ("Progressing", True, "Retrying")
            | ("Progressing", False, "Blocked" | "InvalidConfiguration")
            | ("Installed", False | Unknown, "Failed") => Verdict::Bad,
            ("Installed", False, "Absent") => Verdict::Working,
            ("Serving", False, "Unavailable") => Verdict::Waiting,
            ("Installed" | "Serving", True, _) => Verdict::Good,
            _ => Verdict::Neutral,
        }
    }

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
fn conditions(object: &Custom) -> impl Iterator<Item = ConditionEntry<'_>> {
    // OLM lists every phase that a ClusterServiceVersion went through as a condition without a type
    let own = object
        .conditions
        .iter()
        .filter(|condition| !condition.kind.is_empty())
        .map(|condition| ConditionEntry {
            list: "status",
            kind: &condition.kind,
            status: condition.status,
            reason: &condition.reason,
            message: &condition.message,
            since: condition.since.time(),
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
        all.map(move |condition| nested(list, condition))
    });
    own.chain(parts)
}

fn nested<'a>(list: &'static str, condition: &'a Value) -> ConditionEntry<'a> {
    let text = |field: &str| condition[field].as_str().unwrap_or_default();
    ConditionEntry {
        list,
        kind: text("type"),
        status: ConditionStatus::parse(text("status")),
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
