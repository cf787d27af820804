//! Dry-runs and executes a private action, one step at a time.

use std::time::Duration;

use tracing::Instrument;

use super::{
    audit::{NotRecorded, run_recorded},
    kube::session::Session,
};
use crate::{
    journal::{Journal, Record},
    redbutton::{
        DryRun, KubeWriter, Outcome, PveWriter, SilenceWriter, Target,
        model::outcome::{ProgressFn, Tally, WaitResult},
        operation::{
            ConfirmedOperation, OperationPlan,
            step::{Call, Step},
        },
    },
};

/// The longest wait for one step. Velero allows a file system backup as long.
pub(super) const STEP_TIMEOUT: Duration = Duration::from_secs(4 * 3600);

const OTHER_SERVER: &str = "the request is for another kind of server";

/// The client for the server that has the targets of an operation.
pub(crate) enum OperationWriter {
    Kube(Box<KubeWriter>),
    Pve(PveWriter),
    Alertmanager(SilenceWriter),
}

impl OperationWriter {
    /// Checks every step without changing anything. Returns the first failure.
    pub(crate) async fn dry_run(&self, plan: &OperationPlan) -> DryRun {
        let mut result = DryRun::None;
        for step in plan.steps() {
            result = match (self, &step.call) {
                (Self::Kube(writer), Call::Kube(write)) => {
                    writer.check_write(&step.target, write).await
                }
                (Self::Pve(writer), Call::Proxmox(task)) => {
                    writer.check_task(&step.target, task).await
                }
                (Self::Alertmanager(writer), Call::Alertmanager(silence)) => {
                    writer.check_silence(silence).await
                }
                (Self::Kube(writer), Call::Procedure(procedure)) => {
                    let checked = procedure.check(&Session::dry_run(writer)).await;
                    checked.err().unwrap_or(DryRun::Passed)
                }
                _ => DryRun::Refused(OTHER_SERVER.into()),
            };
            if matches!(result, DryRun::Refused(_) | DryRun::Unknown(_)) {
                break;
            }
        }
        result
    }

    /// Describes the fields that the rollbacks of a plan change.
    pub(crate) async fn changes(&self, plan: &OperationPlan) -> Vec<String> {
        let mut all = Vec::new();
        for step in plan.steps() {
            let (Self::Kube(writer), Some(rollback)) = (self, step.rollback()) else {
                continue;
            };
            let changes = writer.rollback_changes(&step.target, rollback).await;
            let changes = changes.unwrap_or_else(|failure| {
                vec![format!(
                    "its fields were not compared: {}",
                    failure.describe()
                )]
            });
            all.extend(changes.into_iter().map(|change| match plan.steps() {
                [_] => change,
                _ => format!("{}: {change}", step.target.called),
            }));
        }
        all
    }

    /// Executes a confirmed operation between its two journal entries.
    pub(crate) async fn execute(
        &self,
        confirmed: ConfirmedOperation,
        journal: &Journal,
        user: &str,
        on_progress: &(dyn Fn(String) + Send + Sync),
    ) -> Result<Outcome, NotRecorded> {
        let (plan, intent) = (confirmed.plan(), confirmed.intent(user));
        let span = tracing::error_span!("change", action = plan.name());
        let change = self.run(plan.steps(), journal, &intent, on_progress);
        run_recorded(&intent, journal, change)
            .instrument(span)
            .await
    }

    /// Runs the steps until one does not succeed.
    async fn run(
        &self,
        steps: &[Step],
        journal: &Journal,
        intent: &Record,
        on_progress: ProgressFn<'_>,
    ) -> Outcome {
        let targets: Vec<Target> = steps.iter().map(|step| step.target.clone()).collect();
        let mut tally = Tally::of(&targets);
        for step in steps {
            let result = self.run_step(step, journal, intent, on_progress).await;
            if let Some(outcome) = tally.record(result) {
                return outcome;
            }
        }
        tally.all_done()
    }

    async fn run_step(
        &self,
        step: &Step,
        journal: &Journal,
        intent: &Record,
        on_progress: ProgressFn<'_>,
    ) -> WaitResult {
        match (self, &step.call) {
            (Self::Kube(writer), Call::Kube(write)) => {
                writer.run_write(&step.target, write, on_progress).await
            }
            (Self::Pve(writer), Call::Proxmox(task)) => {
                writer.run_task(&step.target, task, on_progress).await
            }
            (Self::Alertmanager(writer), Call::Alertmanager(silence)) => {
                writer.create(silence, intent).await
            }
            (Self::Kube(writer), Call::Procedure(procedure)) => {
                let session = Session::confirmed(writer, journal, intent, on_progress);
                let result = procedure.run(&session).await;
                result.map_or_else(|other| other, WaitResult::Reached)
            }
            _ => WaitResult::Failed(OTHER_SERVER.into()),
        }
    }
}
