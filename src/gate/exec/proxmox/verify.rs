//! Observes the result of an action whose task has succeeded.

use std::time::Duration;

use super::{
    PveWriter, TASK_TIMEOUT,
    request::{GuestResult, PveCall},
    task::TaskEnd,
};
use crate::{
    gate::{
        Target,
        exec::wait::{Progress, RELAPSE_TIME, Wait},
        model::outcome::{ProgressFn, WaitResult, with_state},
    },
    sources::proxmox::{describe_state, run_state},
};

/// The longest wait for a guest to reach its state after its task has ended. HA takes some
/// seconds to pick up a shutdown, and cuts the power 60 s later.
const STATE_TIMEOUT: Duration = Duration::from_secs(100);

impl PveWriter {
    /// Waits for the guest's state and checks its snapshots, after the task with this ID.
    pub(super) async fn verify(
        &self,
        call: &PveCall,
        upid: &str,
        target: &Target,
        on_progress: ProgressFn<'_>,
    ) -> WaitResult {
        if call.may_relapse
            && let Some(result) = self.watch_for_io_error(target, on_progress).await
        {
            return result;
        }
        let wait = self.wait(STATE_TIMEOUT, on_progress);
        let mut warning = None;
        if let Some(done) = &call.before_start {
            let start = self.wait_for_start(upid, target, &wait, on_progress);
            match start.await {
                Some(TaskEnd::Failed(err)) => {
                    let message = format!("{done}, but did not start again: {err}");
                    return WaitResult::Failed(with_state(&message, &self.describe(target).await));
                }
                Some(TaskEnd::Succeeded(of_start)) => warning = of_start,
                Some(TaskEnd::Unknown(_)) | None => {}
            }
        }
        let verified = async {
            let state = self.wait_for_status(call.end_status, target, &wait);
            self.describe_result(call, target, state.await?).await
        };
        let result = match verified.await {
            Ok(message) => WaitResult::Reached(message),
            Err(message) if self.stop.is_requested() => WaitResult::Stopped(message),
            Err(message) => WaitResult::Unknown(message),
        };
        with_warning(result, warning)
    }

    /// Watches a VM that a disk error had paused. Returns a result unless it keeps running.
    async fn watch_for_io_error(
        &self,
        target: &Target,
        on_progress: ProgressFn<'_>,
    ) -> Option<WaitResult> {
        let watch = self.wait(RELAPSE_TIME, on_progress);
        if let Err(unfinished) = watch.run_out(|| self.describe(target)).await {
            return Some(WaitResult::Stopped(unfinished.state));
        }
        let message = format!(
            "a disk error has paused {} again, so its storage still fails",
            target.title
        );
        let has_relapsed = self.has_status(target, "io-error").await;
        has_relapsed.then_some(WaitResult::Failed(message))
    }

    /// Follows the separate task that starts a guest after a rollback or a reboot. Returns `None` if the
    /// guest runs without one, or if none appears.
    async fn wait_for_start(
        &self,
        upid: &str,
        target: &Target,
        wait: &Wait<'_>,
        on_progress: ProgressFn<'_>,
    ) -> Option<TaskEnd> {
        let read = || async {
            let start = self.start_after(upid, target).await;
            if start.is_some() || self.has_status(target, "running").await {
                return Progress::Done(start);
            }
            Progress::Running(format!("waiting for {} to start", target.title))
        };
        let start = wait.until(read).await.ok().flatten()?;
        Some(self.wait_for_task(&start, TASK_TIMEOUT, on_progress).await)
    }

    /// Waits until a guest has the wanted status. For an HA guest the task ends as soon as the request
    /// is queued.
    async fn wait_for_status(
        &self,
        wanted: Option<&str>,
        target: &Target,
        wait: &Wait<'_>,
    ) -> Result<String, String> {
        let read = || async {
            let reached = match wanted {
                Some(status) => self.has_status(target, status).await,
                None => true,
            };
            let now = self.describe(target).await;
            if reached {
                Progress::Done(now)
            } else {
                Progress::Running(now)
            }
        };
        let reached = wait.until(read).await;
        reached.map_err(|unfinished| format!("its task has ended, but {}", unfinished.state))
    }

    async fn has_status(&self, target: &Target, status: &str) -> bool {
        matches!(self.current_status(target).await, Ok(state) if run_state(&state) == status)
    }

    /// Describes what an action did, as an error if the guest's snapshots are not the expected ones.
    async fn describe_result(
        &self,
        call: &PveCall,
        target: &Target,
        state: String,
    ) -> Result<String, String> {
        let guest = &target.title;
        let (name, wanted) = match &call.result {
            GuestResult::State => return Ok(state),
            GuestResult::Effect(effect) => return Ok(format!("{guest} {effect}. Now {state}")),
            GuestResult::SnapshotTaken(name) => (name, true),
            GuestResult::SnapshotDeleted(name) => (name, false),
        };
        let rows = self
            .snapshots(target)
            .await
            .map_err(|err| err.to_string())?;
        let exists = rows.iter().any(|row| row["name"] == *name);
        let snapshot = format!("snapshot {name} of {guest}");
        match (wanted, exists) {
            (true, true) => Ok(format!("{snapshot} was taken")),
            (false, false) => Ok(format!("{snapshot} was deleted")),
            (true, false) => Err(format!("its task has ended, but {snapshot} does not exist")),
            (false, true) => Err(format!("its task has ended, but {snapshot} still exists")),
        }
    }

    /// Describes a guest's current state.
    pub(super) async fn describe(&self, target: &Target) -> String {
        match self.current_status(target).await {
            Ok(state) => format!("{} is {}", target.title, describe_state(&state)),
            Err(err) => format!("{} could not be read: {err}", target.title),
        }
    }
}

/// Appends the sentence about a task's warnings to a result.
pub(super) fn with_warning(result: WaitResult, warning: Option<String>) -> WaitResult {
    match warning {
        Some(sentence) => result.followed_by(&sentence),
        None => result,
    }
}
