//! Reads one object until an accepted change of it has completed.

use std::time::Duration;

use serde_json::Value;

use super::{blockers, request::vmi_of, revert::AppliedChange, session::Session, status};
use crate::{
    domain::Kind,
    gate::{
        KubeWriter, Target,
        exec::{
            response::Response,
            wait::{Progress, Unfinished, Wait, WaitEnd},
        },
        model::outcome::{WaitResult, with_state},
    },
};

/// The longest wait for a deletion without a grace period.
const DELETION_TIMEOUT: Duration = Duration::from_secs(60);
/// Extra time after a pod's grace period.
const GRACE_MARGIN: Duration = Duration::from_secs(30);

/// JSON pointers to the grace period of an object that is being deleted, and to that of a VM.
const GRACE_PERIOD_PATHS: [&str; 2] = [
    "/metadata/deletionGracePeriodSeconds",
    "/spec/template/spec/terminationGracePeriodSeconds",
];

/// The result of reading an object. Each text describes that, with the object's name.
pub(in crate::gate) enum Sighting {
    Found(LiveObject),
    /// It was deleted, or another object has its name.
    Gone(String),
    Unreadable(String),
}

/// An object as the server has it now.
pub(in crate::gate) struct LiveObject {
    pub json: Value,
    pub name: String,
    /// Worded to follow the name.
    state: String,
}

impl LiveObject {
    pub(in crate::gate) fn describe(&self) -> String {
        format!("{} {}", self.name, self.state)
    }

    pub(in crate::gate) fn running(&self) -> Progress {
        Progress::Running(self.describe())
    }

    pub(in crate::gate) fn done(&self) -> Progress {
        Progress::Done(self.describe())
    }

    /// The end of a change that the state does not tell of. `effect` is worded to follow the name.
    pub(in crate::gate) fn done_after(&self, effect: &str) -> Progress {
        Progress::Done(format!("{} {effect} and {}", self.name, self.state))
    }

    pub(in crate::gate) fn blocked(&self, reason: String) -> Progress {
        Progress::Blocked {
            state: self.describe(),
            reason,
        }
    }

    /// The time that it may take to terminate.
    fn grace(&self) -> Duration {
        let seconds = GRACE_PERIOD_PATHS
            .iter()
            .find_map(|path| self.json.pointer(path)?.as_u64());
        seconds.map_or(Duration::ZERO, |seconds| {
            Duration::from_secs(seconds) + GRACE_MARGIN
        })
    }
}

/// An object that is followed: the target of a step, or what its request has created.
pub(in crate::gate) struct Followed<'a> {
    pub(super) session: &'a Session<'a>,
    pub(super) target: &'a Target,
    /// `None` if its kind is not known.
    pub(super) path: Option<String>,
    /// The change that must stay in effect.
    pub(super) change: Option<AppliedChange>,
}

impl Followed<'_> {
    pub(in crate::gate) async fn read(&self) -> Sighting {
        let writer = self.session.writer;
        let target = self.target;
        let name = target.object.short();
        match writer.read_at(&target.object, self.path.clone()).await {
            Response::Ok(json) if json["metadata"]["uid"] != target.uid => Sighting::Gone(format!(
                "{name} was deleted. A new object has the same name"
            )),
            Response::Ok(json) => {
                let state = writer.state(target, &json).await;
                Sighting::Found(LiveObject { json, name, state })
            }
            Response::Rejected(404, _) => Sighting::Gone(format!("{name} no longer exists")),
            Response::Rejected(_, err) | Response::Unknown(err) => {
                Sighting::Unreadable(format!("{name} could not be read: {err}"))
            }
        }
    }

    /// Describes its current state.
    pub(in crate::gate) async fn describe(&self) -> String {
        match self.read().await {
            Sighting::Found(live) => live.describe(),
            Sighting::Gone(state) | Sighting::Unreadable(state) => state,
        }
    }

    /// Returns its state after a write that is the whole change.
    pub(in crate::gate) async fn read_back(&self) -> Result<String, WaitResult> {
        match self.read().await {
            Sighting::Found(live) => match self.reverted(&live) {
                Some(reason) => Err(WaitResult::Failed(with_state(&reason, &live.describe()))),
                None => Ok(live.describe()),
            },
            Sighting::Gone(state) => Err(WaitResult::Failed(was_deleted(&state))),
            Sighting::Unreadable(state) => Ok(state),
        }
    }

    /// A wait that reports to the user.
    pub(in crate::gate) fn wait(&self, timeout: Duration) -> Wait<'_> {
        self.session
            .writer
            .wait(timeout)
            .reporting_to(self.session.on_progress)
    }

    /// Waits until `progress` reports an end. It is a failure if the object is deleted, or if the change
    /// is reverted.
    pub(in crate::gate) async fn until<F>(
        &self,
        timeout: Duration,
        progress: impl Fn(LiveObject) -> F,
    ) -> Result<String, Unfinished>
    where
        F: Future<Output = Progress>,
    {
        let wait = self.wait(timeout);
        let read = || async {
            let live = match self.read().await {
                Sighting::Found(live) => live,
                Sighting::Gone(state) => return Progress::Failed(was_deleted(&state)),
                Sighting::Unreadable(state) => return Progress::Running(state),
            };
            wait.extend_to(self.session.writer.cap_timeout(live.grace()));
            let state = live.describe();
            if let Some(reason) = self.reverted(&live) {
                return Progress::Failed(with_state(&reason, &state));
            }
            match progress(live).await {
                Progress::Failed(reason) => Progress::Failed(with_state(&reason, &state)),
                other => other,
            }
        };
        wait.until(read).await
    }

    /// Waits until it is deleted.
    pub(in crate::gate) async fn until_gone(&self) -> Result<String, WaitResult> {
        let writer = self.session.writer;
        let target = self.target;
        let wait = self.wait(DELETION_TIMEOUT);
        let read = || async {
            let live = match self.read().await {
                Sighting::Found(live) => live,
                Sighting::Gone(state) => return Progress::Done(state),
                Sighting::Unreadable(state) => return Progress::Running(state),
            };
            wait.extend_to(writer.cap_timeout(live.grace()));
            let finalizers = status::finalizers(&live.json);
            match blockers::blocker(writer, target, &live.json).await {
                Some(blocker) => Progress::Stuck(blocked_deletion(target, &blocker)),
                None if finalizers.is_empty() => live.running(),
                None => live.blocked(blocked_deletion(target, &finalizers.join(", "))),
            }
        };
        wait.until(read).await.map_err(not_completed)
    }

    /// Returns the result of a change that has taken effect, once self-heal has had time to undo it.
    pub(in crate::gate) async fn after_self_heal(
        &self,
        done: String,
    ) -> Result<String, WaitResult> {
        match &self.change {
            Some(change) => change.after_self_heal(self.session, done).await,
            None => Ok(done),
        }
    }

    fn reverted(&self, live: &LiveObject) -> Option<String> {
        self.change.as_ref()?.reverted(&live.json)
    }
}

impl KubeWriter {
    async fn state(&self, target: &Target, found: &Value) -> String {
        let state = status::state(&target.object.kind, found);
        let printed = &found["status"]["printableStatus"];
        // Only the VMI knows the node. It also shows the end of a migration before the VM does.
        if &*target.object.kind == Kind::Vm.as_str()
            && (printed == "Running" || printed == "Migrating")
            && found["metadata"]["deletionTimestamp"].is_null()
            && let Response::Ok(vmi) = self.read(&vmi_of(&target.object)).await
            && (printed == "Running" || vmi["status"]["migrationState"]["endTimestamp"].is_string())
        {
            return status::vmi_state(&vmi);
        }
        state
    }
}

/// The result of an accepted request whose change has not completed.
pub(in crate::gate) fn not_completed(unfinished: Unfinished) -> WaitResult {
    let Unfinished { end, state, waited } = unfinished;
    match end {
        WaitEnd::Failed => WaitResult::Failed(state),
        WaitEnd::Blocked => WaitResult::Blocked(state),
        WaitEnd::Stopped => {
            let message = "the request was accepted, and is no longer awaited";
            WaitResult::Stopped(with_state(message, &state))
        }
        WaitEnd::TimedOut | WaitEnd::Unreadable => WaitResult::Unknown(format!(
            "the request was accepted but has not completed after {} s. Now {state}",
            waited.as_secs()
        )),
    }
}

fn was_deleted(state: &str) -> String {
    with_state("the object was deleted", state)
}

fn blocked_deletion(target: &Target, blocker: &str) -> String {
    let name = target.object.short();
    format!("deletion of {name} was requested. It is held by {blocker}")
}
