//! Reads, pulls and pushes the checkouts for the UI.

use tokio::task::spawn_blocking;

use crate::{
    changes::writer::executor,
    context::Ctx,
    fix::Fixer,
    gate::git,
    snapshot::manifests::checkouts_of,
    sources::kube::KubeReader,
    tui::{CheckoutJob, CheckoutReply, Event, EventSender},
};

pub(super) async fn serve(ctx: Ctx, reader: Option<KubeReader>, job: CheckoutJob, ui: EventSender) {
    let fixer = || Fixer::new(&ctx, reader.clone(), None);
    let reply = match job {
        CheckoutJob::Read(inventory) => {
            let checkouts = checkouts_of(&ctx, None);
            let apps = Vec::from_iter(inventory.apps.iter().cloned());
            let states = spawn_blocking(move || checkouts.states(&apps)).await;
            CheckoutReply::States(states.unwrap_or_default())
        }
        CheckoutJob::PlanPush(gate, checkout, inventory, now) => {
            let cluster = fixer().checker(&inventory).into_cluster(now);
            let planned = gate.plan_push(&checkout, &cluster).await;
            CheckoutReply::Planned(planned.map(Box::new).map_err(|err| err.to_string()))
        }
        CheckoutJob::Execute(confirmed, who) => {
            let outcome = git::execute(*confirmed, &executor(&ctx, &who)).await;
            CheckoutReply::Executed(outcome.map_err(|err| err.describe()))
        }
        CheckoutJob::Diff(inventory, app, commits) => {
            let target = commits.after.clone();
            let diff = fixer().diff_between(&inventory, &app, commits).await;
            CheckoutReply::Diff(target, diff.map_err(|err| err.to_string()))
        }
    };
    ui.send(Event::Checkout(reply)).await.ok();
}
