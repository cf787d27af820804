//! The client that writes through Argo CD's API. The API takes no preconditions, so an application is
//! checked right before each request. An operation is followed to its end.

mod client;
mod commits;
pub(in crate::gate) mod manifests;
pub(super) mod operation;
pub(in crate::gate) mod request;
pub(super) mod revisions;
pub(super) mod verify;

use std::time::Duration;

use serde_json::Value;

use super::{kube::app_deletion::wait_after_approval, response::Response};
use crate::{
    domain::{AppVia, redacted},
    gate::{
        DryRun, OperationPlan, Stop, Target,
        model::outcome::{ProgressFn, WaitResult},
        operation::{AppOperation, argocd::AppCompletion},
    },
    sources::argocd::{ArgoSettings, application},
};
use client::ApiApp;
use operation::{AppReader, state, watch_operation};
use request::{AppLocator, Sender, SenderError, call};
use verify::CheckStage;

/// The client that writes through Argo CD's API.
pub struct ArgoWriter {
    sender: Sender,
    pub(super) stop: Stop,
}

impl ArgoWriter {
    /// Connects with the same settings as the reader.
    ///
    /// # Errors
    /// The settings are invalid, or the login was refused.
    pub async fn connect(settings: &ArgoSettings) -> Result<Self, SenderError> {
        let sender = Sender::connect(settings).await.inspect_err(|err| {
            tracing::warn!(instance = settings.name, error = ?redacted(err), "the writer cannot connect");
        })?;
        Ok(Self {
            sender,
            stop: Stop::default(),
        })
    }

    /// Stops early when `stop` is requested.
    #[must_use]
    pub fn until(mut self, stop: Stop) -> Self {
        self.stop = stop;
        self
    }

    /// Sets the time after which a response counts as lost.
    #[must_use]
    pub const fn with_timeout(mut self, timeout: Duration) -> Self {
        self.sender.timeout = timeout;
        self
    }

    /// Checks a plan without starting an operation: permissions, sync windows, and whether each
    /// application is as the plan shows it after a refresh. The findings are added to the plan.
    pub(super) async fn complete(&self, plan: &mut OperationPlan) -> Result<(), DryRun> {
        verify::preflight(&self.clients(plan), plan).await
    }

    pub(super) async fn recheck(&self, plan: &OperationPlan) -> Result<(), DryRun> {
        verify::before_running(&self.clients(plan), plan).await
    }

    /// Sends the request for one application, and waits for its result.
    pub(super) async fn run_app(
        &self,
        operation: AppOperation,
        plan: &OperationPlan,
        nth: usize,
        on_progress: ProgressFn<'_>,
    ) -> WaitResult {
        let target = &plan.targets[nth];
        let client = self.client(plan, nth);
        let mut sent = self.send(operation, plan, nth, CheckStage::Sending).await;
        // A server can be configured to accept a revision only with the override permission. In
        // that case nothing has started, and the dialog has announced this second request.
        if matches!(&sent, Ok(Response::Rejected(403, err)) if err.contains("applications, override"))
        {
            sent = self
                .send(operation, plan, nth, CheckStage::SendingUnpinned)
                .await;
        }
        let response = match sent {
            Ok(response) => response,
            Err(err) => return WaitResult::not_sent(err.describe()),
        };
        match response {
            Response::Ok(body) => {
                self.await_result(operation, &client, target, &body, on_progress)
                    .await
            }
            Response::Rejected(code, err) => WaitResult::Failed(format!("{err} ({code})")),
            Response::Unknown(err) => {
                let state = describe(&client, target).await;
                WaitResult::lost(err, &state)
            }
        }
    }

    /// Waits for the result of an accepted request.
    async fn await_result(
        &self,
        operation: AppOperation,
        client: &ApiApp<'_>,
        target: &Target,
        body: &Value,
        on_progress: ProgressFn<'_>,
    ) -> WaitResult {
        if let Err(failure) = operation.check_response(body) {
            return failure;
        }
        match operation.completion() {
            AppCompletion::Accepted(_) => {
                let state = describe(client, target).await;
                WaitResult::Reached(operation.describe_accepted(target, state))
            }
            AppCompletion::OperationEnded => {
                on_progress("requested".into());
                watch_operation(client, AppVia::Api, operation, target, on_progress).await
            }
            AppCompletion::Deleted => {
                wait_after_approval(client, AppVia::Api, target, on_progress).await
            }
        }
    }

    fn client(&self, plan: &OperationPlan, nth: usize) -> ApiApp<'_> {
        ApiApp {
            sender: &self.sender,
            place: AppLocator::new(&plan.targets[nth], &plan.apps.shown[nth]),
            stop: &self.stop,
        }
    }

    fn clients(&self, plan: &OperationPlan) -> Vec<ApiApp<'_>> {
        let indexes = 0..plan.apps.shown.len();
        indexes.map(|nth| self.client(plan, nth)).collect()
    }

    /// Checks an application once more, and sends the request for it.
    async fn send(
        &self,
        operation: AppOperation,
        plan: &OperationPlan,
        nth: usize,
        stage: CheckStage,
    ) -> Result<Response, DryRun> {
        let client = self.client(plan, nth);
        let app = verify::before_sending(&client, plan, nth, stage).await?;
        let call = call(
            operation.request(),
            &client.place,
            &plan.apps.resources,
            &app,
        );
        Ok(self.sender.send(&call).await)
    }
}

/// Describes an application's current state.
async fn describe(client: &ApiApp<'_>, target: &Target) -> String {
    let name = target.object.short();
    match client.read_app().await {
        Response::Ok(found) if found["metadata"]["uid"] != target.uid => {
            format!("{name} was deleted. A new object has the same name")
        }
        Response::Ok(found) => format!("{name} {}", state(&application(&found, AppVia::Api))),
        Response::Rejected(404, _) => format!("{name} no longer exists"),
        Response::Rejected(_, err) | Response::Unknown(err) => {
            format!("{name} could not be read: {err}")
        }
    }
}
