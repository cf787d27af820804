//! Creates a StorageClass again, which its patch needs because the reclaim policy is immutable.

use crate::{
    cli::{
        unattended::{self, NotAttempted},
        volume_operation::inputs,
    },
    context::Ctx,
    domain::ObjectRef,
    gate::{OperationPlan, Outcome, Rules, operation::Operation},
    snapshot::Snapshot,
};

/// The reason why a class does not get what its patch says.
#[derive(Debug, thiserror::Error)]
pub(super) enum NotRecreated {
    #[error(
        "the class cannot be created again, and the sync would fail without that: {0}. Push the patch yourself, and sync only the class with Force and Replace"
    )]
    Impossible(String),
    #[error("the patch is pushed, but the class was not created again: {0}. Run this again")]
    Failed(String),
}

/// Plans it and sends its dry run, before anything is committed.
pub(super) async fn plan(
    ctx: &Ctx,
    snapshot: &Snapshot,
    rules: &Rules,
    class: &ObjectRef,
) -> Result<OperationPlan, NotRecreated> {
    let impossible = |err: NotAttempted| NotRecreated::Impossible(err.to_string());
    if let Some(reason) = ctx.read_only(&snapshot.inventory.identity.context) {
        return Err(NotRecreated::Impossible(format!("read-only: {reason}")));
    }
    let classes = std::slice::from_ref(class);
    let offers = Operation::RECREATE_CLASS.offers(&inputs(ctx, snapshot), classes, rules);
    let plan = offers.plans.into_iter().next();
    let plan = plan.ok_or_else(|| NotRecreated::Impossible(offers.obstacles.join("; ")))?;
    let tried = unattended::try_out(ctx, snapshot, rules, plan.clone()).await;
    let (_, change) = tried.map_err(impossible)?;
    unattended::authorize(change).map_err(impossible)?;
    Ok(plan)
}

/// Performs the plan after the push, whose dialog has named it. Returns what was reached.
pub(super) async fn recreate(
    ctx: &Ctx,
    snapshot: &Snapshot,
    rules: &Rules,
    plan: OperationPlan,
) -> Result<String, NotRecreated> {
    match unattended::perform(ctx, snapshot, rules, plan).await {
        Ok(Outcome::Done(text)) => Ok(text),
        Ok(outcome) => Err(NotRecreated::Failed(outcome.describe())),
        Err(err) => Err(NotRecreated::Failed(err.to_string())),
    }
}
