//! `--write`, `--commit` and `--push`. The flag is the confirmation, unless the change deletes
//! something or the configuration raises its tier. Then a text must be typed.

use crate::{
    cli::confirm::{self, ConfirmError},
    redbutton::{
        NotStarted,
        git::{ClusterState, GitChange, GitChangeError, GitGate, GitOutcome, PreparedFix, execute},
    },
    runtime::{context::Ctx, fix::Fixer, snapshot::gather, terminal::user, writer::executor},
};

/// The reason why the change was not made.
#[derive(Debug, thiserror::Error)]
pub(super) enum NotMade {
    #[error(transparent)]
    Plan(#[from] GitChangeError),
    #[error("not confirmed: {0}")]
    Confirm(#[from] ConfirmError),
    #[error("{}", .0.describe())]
    Start(#[from] NotStarted),
}

/// Takes a change through the gate and the journal.
pub(super) async fn make(
    ctx: &Ctx,
    fixer: &Fixer,
    gate: &GitGate,
    change: GitChange,
    fix: &PreparedFix,
) -> Result<GitOutcome, NotMade> {
    let planned = gate
        .plan(change, fix, &cluster(ctx, fixer, change).await)
        .await?;
    if change == GitChange::Push || !planned.needs().typed.is_empty() {
        confirm::print(planned.summary());
    }
    let authorized = confirm::ask(planned, "", true)?;
    let cluster = cluster(ctx, fixer, change).await;
    Ok(execute(authorized, &cluster, &executor(ctx, &user())).await?)
}

/// Reads the cluster as it is now, if the change can reach it.
async fn cluster(ctx: &Ctx, fixer: &Fixer, change: GitChange) -> ClusterState {
    if change == GitChange::Push
        && let Ok(snapshot) = gather(ctx).await
    {
        return fixer
            .cluster(change, &snapshot.inventory, snapshot.now)
            .await;
    }
    ClusterState::unread()
}
