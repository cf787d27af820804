//! Starts the task that backs up a guest, and follows it.

use reqwest::Method;

use super::{PveWriter, task::TaskEnd, verify::with_warning};
use crate::gate::{
    DryRun, Target,
    model::outcome::{ProgressFn, WaitResult},
    operation::step::{PveTaskStart, STEP_TIMEOUT},
};

impl PveWriter {
    /// Checks the guest's state and the privileges. If those cannot be read, the request decides.
    pub(in crate::gate::exec) async fn check_backup(
        &self,
        target: &Target,
        task: &PveTaskStart,
    ) -> DryRun {
        if let Some(err) = self.state_mismatch(target).await {
            return DryRun::Refused(err);
        }
        for (acl_path, privilege) in &task.privileges {
            if let Some(err) = self.lacks(acl_path, &[&[*privilege]]).await {
                return DryRun::Refused(err);
            }
        }
        DryRun::None
    }

    pub(in crate::gate::exec) async fn run_backup(
        &self,
        target: &Target,
        task: &PveTaskStart,
        on_progress: ProgressFn<'_>,
    ) -> WaitResult {
        if let Some(err) = self.state_mismatch(target).await {
            return WaitResult::not_sent(err);
        }
        let upid = match self.client.send(Method::POST, &task.path, &task.form).await {
            Ok(upid) => upid.as_str().unwrap_or_default().to_owned(),
            Err(err) if !err.may_have_applied() => return WaitResult::Failed(err.to_string()),
            Err(err) => return WaitResult::Unknown(format!("the response was lost ({err})")),
        };
        // vzdump answers "OK" if the guest is not on that host
        if !upid.starts_with("UPID:") {
            return WaitResult::Failed("the host started no task".into());
        }
        match self.wait_for_task(&upid, STEP_TIMEOUT, on_progress).await {
            TaskEnd::Succeeded(warning) => {
                with_warning(WaitResult::Reached(task.done.clone()), warning)
            }
            TaskEnd::Failed(err) => WaitResult::Failed(format!("{err} (task {upid})")),
            TaskEnd::Unknown(err) if self.stop.is_requested() => WaitResult::Stopped(err),
            TaskEnd::Unknown(err) => WaitResult::Unknown(format!("{err} (task {upid})")),
        }
    }
}
