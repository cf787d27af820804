//! Dry-runs and executes the private actions that the UI asks for.

use std::sync::Arc;

use super::keeping::ShownChoice;
use crate::{
    redbutton::{Authorized, DryRun, OperationWriter, Outcome, Stop, operation::OperationPlan},
    runtime::{
        context::Ctx,
        writer::{executor, operation_writer},
    },
    sources::monitoring::Connector,
    tui::{Event, EventSender, OperationReply},
};

/// Serves the requests for one dialog.
pub(super) struct OperationWorker {
    pub id: u64,
    pub ctx: Ctx,
    pub alertmanager: Option<Arc<Connector>>,
    pub keeping: ShownChoice,
    pub ui: EventSender,
}

impl OperationWorker {
    pub(super) async fn dry_run(self, plan: Box<OperationPlan>) {
        let alertmanager = self.alertmanager.as_deref();
        let writer = operation_writer(&self.ctx, &plan, alertmanager, Stop::default()).await;
        let change = match writer {
            Ok(writer) => writer.preflight(*plan).await,
            Err(err) => plan.into_change(DryRun::Unknown(err.to_string()), Vec::new()),
        };
        if change.work().is_for_alertmanager() && change.is_refused() {
            self.refresh_alerts();
        }
        self.reply(OperationReply::Checked(Box::new(change))).await;
    }

    pub(super) async fn execute(
        self,
        confirmed: Box<Authorized<OperationPlan>>,
        who: String,
        stop: Stop,
    ) {
        let outcome = self.outcome(*confirmed, &who, stop).await;
        self.keeping.refresh(&self.ui).await;
        self.reply(OperationReply::Ended(outcome)).await;
    }

    async fn outcome(
        &self,
        confirmed: Authorized<OperationPlan>,
        who: &str,
        stop: Stop,
    ) -> Result<Outcome, String> {
        let alertmanager = self.alertmanager.as_deref();
        let writer = operation_writer(&self.ctx, confirmed.work(), alertmanager, stop)
            .await
            .map_err(|err| format!("nothing was done: {err}"))?;
        let (id, ui) = (self.id, self.ui.clone());
        let on_progress = move |message: String| ui.send_progress(Event::Progress(id, message));
        let executor = executor(&self.ctx, who);
        let outcome = writer.execute(confirmed, &executor, &on_progress).await;
        match writer {
            OperationWriter::Kube(_) => {}
            OperationWriter::Pve(_) => self.ctx.guests_changed.send_replace(()),
            OperationWriter::Alertmanager(_) => self.refresh_alerts(),
        }
        outcome.map_err(|err| err.describe())
    }

    fn refresh_alerts(&self) {
        if let Some(connector) = &self.alertmanager {
            connector.refresh();
        }
    }

    async fn reply(&self, reply: OperationReply) {
        let reply = Event::Operation(self.id, reply);
        self.ui.send(reply).await.ok();
    }
}
