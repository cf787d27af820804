//! `--write`, `--commit` and `--push`. The flag is the confirmation, unless the change deletes
//! something or the configuration raises its tier. Then a text must be typed. A push whose check fails is asked about too.

use crate::{
    changes::writer::executor,
    cli::confirm::{self, ConfirmError, Reviewed},
    context::Ctx,
    fix::Fixer,
    gate::{
        NotStarted,
        git::{ClusterState, GitChange, GitChangeError, GitGate, GitOutcome, PreparedFix, execute},
    },
    output::terminal::user,
    snapshot::gather,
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
    let snapshot = match change {
        GitChange::Push | GitChange::CommitAndPush => gather(ctx).await.ok(),
        GitChange::Write | GitChange::Commit | GitChange::Pull => None,
    };
    let cluster = match &snapshot {
        Some(read) => fixer.checker(&read.inventory).into_cluster(read.now),
        None => ClusterState::unread(),
    };
    let mut planned = gate.plan(change, fix, &cluster).await?;
    loop {
        if change == GitChange::Push || !planned.needs().typed.is_empty() {
            confirm::print(planned.summary());
        }
        let is_flagged = !planned.work().is_certain_to_fail();
        match confirm::ask_and_plan_again(
            ctx,
            snapshot.as_ref(),
            &gate.rules,
            planned,
            "",
            is_flagged,
        )
        .await?
        {
            Reviewed::Confirmed(authorized) => {
                return Ok(execute(*authorized, &executor(ctx, &user())).await?);
            }
            Reviewed::Superseded(current) => planned = current.into_change(),
        }
    }
}
