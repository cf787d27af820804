//! Checks and executes the plan of any operation.

use super::{
    batch::{CallRunner, run_calls},
    conflict::{KubeCalls, OTHER_SERVER, Planner},
    executor::NotStarted,
    kube::{
        drain::{dry_run_evictions, evict_pods},
        session::Session,
    },
};
use crate::{
    gate::{
        ArgoWriter, Authorized, DryRun, Executor, KubeWriter, OperationPlan, Outcome, PveWriter,
        SilenceWriter, Stop,
        model::outcome::{ProgressFn, WaitResult},
        operation::{
            Operation,
            spec::Batch,
            step::{Call, PlannedCall},
        },
    },
    insight::volumes::guard::refusal::Refusal,
    journal::{Journal, Record},
};

/// The maximum number of new plans for a target that is edited during its dry runs.
const MAX_NEW_PLANS: usize = 3;

const GUARDED: &str =
    "the guard refuses it until redbutton has kept the volumes, which it does first";

/// Whether a refusal is the guard's, and ends with what the gate does before it sends the plan.
fn is_kept_first(plan: &OperationPlan, message: &str) -> bool {
    match Refusal::find(message) {
        Some(Refusal::Pvc(_)) => plan.keeping.is_relied_on,
        // the gate also marks its temporary volumes
        Some(Refusal::Namespace(_)) => true,
        Some(Refusal::Retain { .. }) | None => false,
    }
}

/// The end of a confirmed plan.
pub struct Executed {
    /// How the change ended.
    pub outcome: Outcome,
    /// The plan to ask about instead, if its only target changed after the confirmation.
    pub successor: Option<OperationPlan>,
}

/// The client for the server that has the targets of a plan.
#[derive(Clone, Copy)]
pub enum Writer<'a> {
    /// A Kubernetes API server.
    Kubernetes(&'a KubeWriter),
    /// Argo CD's own API.
    ArgoCd(&'a ArgoWriter),
    /// A Proxmox VE installation.
    Proxmox(&'a PveWriter),
    /// An Alertmanager.
    Alertmanager(&'a SilenceWriter),
}

impl<'a> Writer<'a> {
    /// Checks a plan before its dialog opens, and adds what only the server knows. An outdated plan
    /// is replaced. One for Argo CD is refused: see [`OperationPlan::revised`].
    pub async fn preflight(self, plan: &mut OperationPlan, planner: &dyn Planner) -> DryRun {
        let mut new_plans = 0;
        loop {
            let kube_calls = KubeCalls::new(planner);
            let dry_run = self.preflight_once(plan, &kube_calls).await;
            if kube_calls.into_successor().is_some()
                && new_plans < MAX_NEW_PLANS
                && let Ok(current) = planner.plan_again(plan).await
            {
                *plan = current;
                new_plans += 1;
            } else {
                return dry_run;
            }
        }
    }

    async fn preflight_once(self, plan: &mut OperationPlan, kube_calls: &KubeCalls<'_>) -> DryRun {
        let completed = match self {
            Self::Kubernetes(writer) => writer.complete(plan).await,
            Self::ArgoCd(writer) => writer.complete(plan).await,
            Self::Proxmox(writer) => writer.complete(plan).await,
            Self::Alertmanager(_) => Ok(()),
        };
        if let Err(objection) = completed {
            return objection;
        }
        let (dry_run, fields) = tokio::join!(
            self.check_calls(plan, kube_calls),
            self.changed_fields(plan)
        );
        plan.fields = fields;
        dry_run
    }

    /// Checks each request without changing anything, and returns the first failure.
    async fn check_calls(self, plan: &OperationPlan, kube_calls: &KubeCalls<'_>) -> DryRun {
        if matches!(self, Self::Kubernetes(_)) && !KubeWriter::can_dry_run(plan) {
            return DryRun::None;
        }
        let mut result = DryRun::Passed;
        for planned in plan.calls() {
            match self.check_call(plan, &planned, kube_calls).await {
                DryRun::Passed => {}
                incomplete @ (DryRun::None | DryRun::Partly(_)) => result = incomplete,
                DryRun::Refused(message) if is_kept_first(plan, &message) => {
                    result = DryRun::Partly(GUARDED.into());
                }
                failure @ (DryRun::Refused(_) | DryRun::Unknown(_)) => return failure,
            }
        }
        match self {
            Self::Kubernetes(writer) if !plan.evicted.is_empty() => {
                dry_run_evictions(writer, &plan.evicted.concat()).await
            }
            _ => result,
        }
    }

    async fn check_call(
        self,
        plan: &OperationPlan,
        planned: &PlannedCall,
        kube_calls: &KubeCalls<'_>,
    ) -> DryRun {
        match (self, &planned.call) {
            (Self::Kubernetes(writer), _) => {
                kube_calls
                    .check(&Session::dry_run(writer), plan, planned)
                    .await
            }
            // the API has no dry run, and `complete` has made the checks that it allows
            (Self::ArgoCd(_), Call::ArgoCd(_)) if plan.operation.starts_sync() => DryRun::Passed,
            (Self::ArgoCd(_), Call::ArgoCd(_)) => DryRun::None,
            (Self::Proxmox(writer), Call::Guest(operation)) => {
                writer.check_guest(*operation, plan, &planned.target).await
            }
            (Self::Proxmox(writer), Call::GuestBackup(task)) => {
                writer.check_backup(&planned.target, task).await
            }
            (Self::Alertmanager(writer), Call::Alertmanager(silence)) => {
                writer.check_silence(silence).await
            }
            _ => DryRun::Refused(OTHER_SERVER.into()),
        }
    }

    /// Describes the fields that the rollbacks of a plan change.
    async fn changed_fields(self, plan: &OperationPlan) -> Vec<String> {
        let calls = plan.calls();
        let mut all = Vec::new();
        for planned in &calls {
            let (Self::Kubernetes(writer), Some(rollback)) = (self, planned.call.rollback()) else {
                continue;
            };
            let changes = writer.rollback_changes(&planned.target, rollback).await;
            let changes = changes.unwrap_or_else(|failure| {
                vec![format!(
                    "its fields were not compared: {}",
                    failure.describe()
                )]
            });
            all.extend(changes.into_iter().map(|change| match calls.len() {
                1 => change,
                _ => format!("{}: {change}", planned.target.called),
            }));
        }
        all
    }

    /// Checks the Applications of a typed command right before it runs.
    pub(crate) async fn recheck(self, plan: &OperationPlan) -> Result<(), DryRun> {
        match self {
            Self::Kubernetes(writer) => writer.recheck(plan).await,
            Self::ArgoCd(writer) => writer.recheck(plan).await,
            Self::Proxmox(_) | Self::Alertmanager(_) => Ok(()),
        }
    }

    /// Executes a confirmed plan between its two journal entries.
    pub async fn execute(
        self,
        authorized: Authorized<OperationPlan>,
        executor: &Executor,
        planner: &dyn Planner,
        on_progress: &(dyn Fn(String) + Send + Sync),
    ) -> Result<Executed, NotStarted> {
        let running = executor.begin(authorized.authorization()).await?;
        let execution = Execution {
            writer: self,
            kube_calls: KubeCalls::new(planner),
            journal: executor.journal(),
            intent: &running.intent().clone(),
        };
        let change = execution.run(authorized.work(), on_progress);
        let outcome = running.complete(change).await;
        if authorized.work().operation == Operation::REBIND_VOLUME
            && matches!(outcome, Outcome::Done(_))
            && let Err(err) = super::recover::close_earlier(execution.journal, execution.intent)
        {
            tracing::warn!(%err, "an interrupted rebind stays open in the journal");
        }
        let successor = match authorized.work().targets.len() {
            1 => execution.kube_calls.into_successor(),
            _ => None,
        };
        Ok(Executed { outcome, successor })
    }

    const fn stop(self) -> &'a Stop {
        match self {
            Self::Kubernetes(writer) => &writer.stop,
            Self::ArgoCd(writer) => &writer.stop,
            Self::Proxmox(writer) => &writer.stop,
            Self::Alertmanager(writer) => &writer.stop,
        }
    }
}

/// A writer whose change is confirmed, and has its intent in the journal.
struct Execution<'a> {
    writer: Writer<'a>,
    kube_calls: KubeCalls<'a>,
    journal: &'a Journal,
    intent: &'a Record,
}

impl Execution<'_> {
    async fn run(&self, plan: &OperationPlan, on_progress: ProgressFn<'_>) -> Outcome {
        match (plan.operation.batch(), self.writer) {
            _ if plan.targets.len() < 2 => {}
            (Batch::Evictions, Writer::Kubernetes(writer)) => {
                let session = Session::confirmed(writer, self.journal, self.intent, on_progress);
                return evict_pods(&session, None, &plan.targets).await.into();
            }
            (Batch::After { first, if_failed }, _) => {
                let mut preparation = plan.clone();
                preparation.operation = first;
                match run_calls(self, &preparation, on_progress).await {
                    Outcome::Done(_) => {}
                    Outcome::Failed(err) => return Outcome::Failed(format!("{if_failed}: {err}")),
                    Outcome::Unknown(err) => {
                        return Outcome::Unknown(format!("{if_failed}: {err}"));
                    }
                    other => return other,
                }
            }
            _ => {}
        }
        run_calls(self, plan, on_progress).await
    }
}

impl CallRunner for Execution<'_> {
    async fn run_call(
        &self,
        plan: &OperationPlan,
        planned: &PlannedCall,
        on_progress: ProgressFn<'_>,
    ) -> WaitResult {
        match (self.writer, &planned.call) {
            (Writer::Kubernetes(writer), _) => {
                let session = Session::confirmed(writer, self.journal, self.intent, on_progress);
                self.kube_calls.run(&session, plan, planned).await
            }
            (Writer::ArgoCd(writer), Call::ArgoCd(operation)) => {
                writer
                    .run_app(*operation, plan, planned.index, on_progress)
                    .await
            }
            (Writer::Proxmox(writer), Call::Guest(operation)) => {
                writer
                    .run_guest(*operation, plan, &planned.target, on_progress)
                    .await
            }
            (Writer::Proxmox(writer), Call::GuestBackup(task)) => {
                writer.run_backup(&planned.target, task, on_progress).await
            }
            (Writer::Alertmanager(writer), Call::Alertmanager(silence)) => {
                writer.create(silence, self.intent).await
            }
            _ => WaitResult::not_sent(OTHER_SERVER),
        }
    }

    fn stop(&self) -> &Stop {
        self.writer.stop()
    }
}
