//! The writer for Proxmox VE guests. A request starts a task, which is followed to its end.

mod backup;
mod checks;
mod client;
mod error;
mod preflight;
pub(in crate::gate) mod request;
mod retention;
mod task;
mod verify;

use std::time::Duration;

use super::{http::ClientError, wait::Wait};
use crate::{
    gate::{
        DryRun, OperationPlan, Stop, Target,
        model::outcome::{ProgressFn, WaitResult},
        operation::GuestOperation,
    },
    sources::proxmox::{Credentials, ProxmoxSettings},
};
use client::Client;
use task::TaskEnd;
use verify::with_warning;

/// The interval between two reads of a task or a guest.
const POLL_INTERVAL: Duration = Duration::from_secs(1);
/// The longest wait for a task. A shutdown waits 180 s for its guest.
const TASK_TIMEOUT: Duration = Duration::from_secs(200);

/// Performs confirmed actions on Proxmox VE guests.
pub struct PveWriter {
    client: Client,
    pub(super) stop: Stop,
    /// The ID of the token, or the user, as tasks name their owner.
    account: String,
}

impl PveWriter {
    /// Creates a writer with the same settings as the reader.
    ///
    /// # Errors
    /// If the CA file or the fingerprint is invalid.
    pub fn connect(settings: &ProxmoxSettings) -> Result<Self, ClientError> {
        Ok(Self {
            client: Client::new(settings)?,
            stop: Stop::default(),
            account: match &settings.credentials {
                Credentials::Token { id, .. } => id.clone(),
                Credentials::Password { username, .. } => username.clone(),
            },
        })
    }

    /// Sets the time after which a response counts as lost.
    pub(crate) const fn with_timeout(mut self, timeout: Duration) -> Self {
        self.client.timeout = timeout;
        self
    }

    /// Stops early when `stop` is requested.
    #[must_use]
    pub fn until(mut self, stop: Stop) -> Self {
        self.stop = stop;
        self
    }

    /// Proxmox VE has no dry run. This checks that the guest is still in the state shown, that its
    /// storage can do it, and that the account has the privileges.
    pub(super) async fn check_guest(
        &self,
        operation: GuestOperation,
        plan: &OperationPlan,
        target: &Target,
    ) -> DryRun {
        if let Some(err) = self.state_mismatch(target).await {
            return DryRun::Refused(err);
        }
        let call = match self.prepare(operation, plan, target).await {
            Ok(call) => call,
            Err(err) => return DryRun::Refused(err.to_string()),
        };
        // a typed command does not use this account
        let acl_path = format!("/vms/{}", target.object.key.name);
        if !plan.runs_as_typed
            && let Some(err) = self.lacks(&acl_path, &call.privileges).await
        {
            return DryRun::Refused(err);
        }
        match self.check_storage(plan, operation, target).await {
            Ok(()) => DryRun::None,
            Err(err) => DryRun::Refused(err.to_string()),
        }
    }

    /// Sends the request for one guest, and follows its task.
    pub(super) async fn run_guest(
        &self,
        operation: GuestOperation,
        plan: &OperationPlan,
        target: &Target,
        on_progress: ProgressFn<'_>,
    ) -> WaitResult {
        // the API takes no preconditions, so check right before the request
        if let Some(err) = self.state_mismatch(target).await {
            return WaitResult::not_sent(err);
        }
        if let Some(shown) = plan
            .guest_terms(target)
            .and_then(|terms| terms.digest.as_ref())
            && let Some(err) = self.config_mismatch(target, shown).await
        {
            return WaitResult::not_sent(err);
        }
        if self.has_new_shutdown(plan, target).await {
            return WaitResult::not_sent("a shutdown has begun since it was shown");
        }
        let call = match self.prepare(operation, plan, target).await {
            Ok(call) => call,
            Err(err) => return WaitResult::not_sent(err),
        };
        let path = format!("{}/{}", target.uid, call.path);
        let upid = match self
            .client
            .send(call.method.clone(), &path, &call.form)
            .await
        {
            Ok(upid) => upid.as_str().unwrap_or_default().to_owned(),
            Err(err) if !err.may_have_applied() => return WaitResult::Failed(err.to_string()),
            Err(err) => {
                let now = self.describe(target).await;
                return WaitResult::lost(err, &now);
            }
        };
        match self.wait_for_task(&upid, TASK_TIMEOUT, on_progress).await {
            TaskEnd::Succeeded(warning) => {
                let result = self.verify(&call, &upid, target, on_progress).await;
                with_warning(result, warning)
            }
            TaskEnd::Failed(err) => WaitResult::Failed(err),
            TaskEnd::Unknown(err) => {
                let message = format!("{err} (task {upid}). Now {}", self.describe(target).await);
                if self.stop.is_requested() {
                    WaitResult::Stopped(message)
                } else {
                    WaitResult::Unknown(message)
                }
            }
        }
    }

    /// A wait that the user can stop.
    fn wait<'a>(&'a self, timeout: Duration, on_progress: ProgressFn<'a>) -> Wait<'a> {
        Wait::at_most(timeout)
            .every(POLL_INTERVAL)
            .stopped_by(&self.stop)
            .reporting_to(on_progress)
    }
}
