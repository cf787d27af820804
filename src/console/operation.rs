//! Dry-runs and executes the operations that the UI asks for.

use std::sync::Arc;

use super::keeping::ShownChoice;
use crate::{
    changes::{
        replan::{self, ServerPlanner},
        writer::{WriteConnection, WriterError, executor},
    },
    context::Ctx,
    gate::{Authorized, DryRun, Executed, OperationPlan, PlanInputs, Stop, Work, Writer},
    sources::{kube::KubeReader, monitoring::Connector},
    tui::{Event, EventSender},
};

/// Serves the requests for one dialog.
pub(super) struct OperationWorker {
    pub id: u64,
    pub ctx: Ctx,
    pub reader: Option<KubeReader>,
    pub alertmanager: Option<Arc<Connector>>,
    pub keeping: ShownChoice,
    pub ui: EventSender,
}

impl OperationWorker {
    /// Checks a plan, and adds the other changes in progress on the same objects.
    pub(super) async fn dry_run(self, mut plan: Box<OperationPlan>, inputs: Box<PlanInputs>) {
        let planner = self.planner((*inputs).clone());
        replan::before_dialog(&self.ctx, self.reader.clone(), *inputs, &mut plan).await;
        let dry_run = match self.connect(&plan, Stop::default()).await {
            Ok(connection) => connection.writer().preflight(&mut plan, &planner).await,
            Err(err) => DryRun::Unknown(err.to_string()),
        };
        if plan.is_for_alertmanager() && matches!(dry_run, DryRun::Refused(_)) {
            self.refresh_alerts();
        }

        let ended = Event::DryRunEnded(self.id, plan, dry_run);
        self.ui.send(ended).await.ok();
    }

    /// Replies with the second plan of a change.
    pub(super) async fn plan_again(self, shown: Work, inputs: Box<PlanInputs>) {
        let current = replan::plan_again(&self.ctx, self.reader, *inputs, &shown).await;
        let reply = Event::PlannedAgain(self.id, current.map_err(|err| err.to_string()));
        self.ui.send(reply).await.ok();
    }

    fn planner(&self, inputs: PlanInputs) -> ServerPlanner<'_> {
        ServerPlanner {
            ctx: &self.ctx,
            reader: self.reader.clone(),
            inputs,
        }
    }

    async fn connect(
        &self,
        plan: &OperationPlan,
        stop: Stop,
    ) -> Result<WriteConnection, WriterError> {
        WriteConnection::of(&self.ctx, plan, self.alertmanager.as_deref(), stop).await
    }

    pub(super) async fn execute(
        self,
        confirmed: Box<Authorized<OperationPlan>>,
        inputs: Box<PlanInputs>,
        who: String,
        stop: Stop,
    ) {
        let (outcome, successor) = match self.run(*confirmed, *inputs, &who, stop).await {
            Ok(Executed { outcome, successor }) => (Ok(outcome), successor),
            Err(reason) => (Err(reason), None),
        };
        self.keeping.refresh(&self.ui).await;
        self.ui.send(Event::Outcome(self.id, outcome)).await.ok();
        if let Some(plan) = successor {
            self.ui.send(Event::Superseded(Box::new(plan))).await.ok();
        }
    }

    async fn run(
        &self,
        confirmed: Authorized<OperationPlan>,
        inputs: PlanInputs,
        who: &str,
        stop: Stop,
    ) -> Result<Executed, String> {
        let connection = self
            .connect(confirmed.work(), stop)
            .await
            .map_err(|err| format!("nothing was done: {err}"))?;
        let id = self.id;
        let ui = self.ui.clone();
        let on_progress = move |message: String| ui.send_progress(Event::Progress(id, message));
        let executor = executor(&self.ctx, who);
        let writer = connection.writer();
        let planner = self.planner(inputs);
        let executed = writer
            .execute(confirmed, &executor, &planner, &on_progress)
            .await;
        match writer {
            Writer::Kubernetes(_) | Writer::ArgoCd(_) => {}
            Writer::Proxmox(_) => self.ctx.guests_changed.send_replace(()),
            Writer::Alertmanager(_) => self.refresh_alerts(),
        }
        executed.map_err(|err| err.describe())
    }

    fn refresh_alerts(&self) {
        if let Some(connector) = &self.alertmanager {
            connector.refresh();
        }
    }
}
