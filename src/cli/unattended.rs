//! Takes the parts of a change through the gate without a dialog of their own, because the user's answer
//! covers the whole.

use super::confirm::{self, ConfirmError};
use crate::{
    changes::{
        replan::ServerPlanner,
        writer::{WriteConnection, executor},
    },
    context::Ctx,
    gate::{Authorized, Change, DryRun, NotStarted, OperationPlan, Outcome, Rules, Stop},
    output::terminal::user,
    snapshot::Snapshot,
};

/// The reason why a part was not started.
#[derive(Debug, thiserror::Error)]
pub(super) enum NotAttempted {
    #[error("its tier is {0}, which needs a typed confirmation")]
    NeedsText(&'static str),
    #[error(transparent)]
    Confirm(#[from] ConfirmError),
    #[error("{0}")]
    Connection(String),
    #[error("its dry run failed: {0}")]
    DryRun(String),
    #[error("{}", .0.describe())]
    Start(#[from] NotStarted),
}

/// Confirms a part, unless it needs more than a yes.
pub(super) fn authorize<W>(change: Change<W>) -> Result<Authorized<W>, NotAttempted> {
    if !change.needs().typed.is_empty() {
        return Err(NotAttempted::NeedsText(change.summary().tier.as_str()));
    }
    Ok(confirm::ask(change, "", true)?)
}

/// Sends the dry run of an operation, so that the parts before it are not made in vain.
pub(super) async fn try_out(
    ctx: &Ctx,
    snapshot: &Snapshot,
    rules: &Rules,
    mut plan: OperationPlan,
) -> Result<(WriteConnection, Change<OperationPlan>), NotAttempted> {
    let connection = WriteConnection::of(ctx, &plan, None, Stop::default()).await;
    let connection = connection.map_err(|err| NotAttempted::Connection(err.to_string()))?;
    let planner = ServerPlanner::of(ctx, snapshot, rules);
    let dry_run = connection.writer().preflight(&mut plan, &planner).await;
    match dry_run {
        DryRun::Refused(reason) | DryRun::Unknown(reason) => Err(NotAttempted::DryRun(reason)),
        passed => Ok((connection, plan.into_change(passed))),
    }
}

/// Performs an operation.
pub(super) async fn perform(
    ctx: &Ctx,
    snapshot: &Snapshot,
    rules: &Rules,
    plan: OperationPlan,
) -> Result<Outcome, NotAttempted> {
    let (connection, change) = try_out(ctx, snapshot, rules, plan).await?;
    let planner = ServerPlanner::of(ctx, snapshot, rules);
    let executor = executor(ctx, &user());
    let writer = connection.writer();
    let executed = writer
        .execute(authorize(change)?, &executor, &planner, &|_| {})
        .await?;
    Ok(executed.outcome)
}
