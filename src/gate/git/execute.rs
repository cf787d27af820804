//! Executes a confirmed change between its two journal entries.

use tokio::task::spawn_blocking;

use super::{
    GitChangeError, GitPlan, PreparedFix,
    checkout::{self, Commit},
    plan::GitStep,
    preview, pull,
    push::Push,
};
use crate::{
    domain::{edit::PatchMethod, redacted, short_revision},
    gate::{Authorized, Executor, NotStarted, Outcome},
    gitops::{GitError, Patch},
};

/// The result of a change to a checkout.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct GitOutcome {
    pub outcome: Outcome,
    /// The full ID of the commit that was made or pushed. It is there also if only its push has failed.
    pub commit: Option<String>,
}

/// Journals the intent, makes the change, and journals its outcome.
///
/// # Errors
/// It was not started, so nothing was changed.
pub(crate) async fn execute(
    authorized: Authorized<GitPlan>,

    executor: &Executor,
) -> Result<GitOutcome, NotStarted> {
    let (authorization, GitPlan { step, .. }) = authorized.into_parts();
    let mut commit = None;
    let change = async {
        match run(step).await {
            Ok(result) => {
                commit = result.commit;
                result.outcome
            }
            Err(err) => Outcome::Failed(redacted(err)),
        }
    };
    let outcome = executor.run(&authorization, change).await?;
    Ok(GitOutcome { outcome, commit })
}

async fn run(step: GitStep) -> Result<GitOutcome, GitChangeError> {
    match step {
        GitStep::Write(fix) => spawn_blocking(move || write(&fix.patch)).await?,
        GitStep::Commit(fix) => Ok(committed(commit(*fix).await?)),
        GitStep::TakeBack(fix, id) => spawn_blocking(move || take_back(&fix.patch, &id)).await?,
        GitStep::Push(planned) => match planned.fix {
            Some(fix) if planned.commits_first => commit_and_send(fix, planned.push).await,
            _ => send(planned.push).await,
        },
        GitStep::Pull(roots) => {
            let mut results = Vec::new();
            for root in &roots {
                results.push(pull::fast_forward(root).await?);
            }
            Ok(GitOutcome {
                outcome: Outcome::Done(results.join("; ")),
                commit: None,
            })
        }
    }
}

async fn commit(fix: PreparedFix) -> Result<Commit, GitChangeError> {
    let message = fix.commit_message();
    let commit = if fix.proposal.method == PatchMethod::Written {
        checkout::commit_written
    } else {
        checkout::write_and_commit
    };
    spawn_blocking(move || commit(&fix.patch, &message)).await?
}

/// Commits a fix, and pushes it in place of the preview that was checked.
async fn commit_and_send(fix: PreparedFix, push: Push) -> Result<GitOutcome, GitChangeError> {
    push.recheck().await?;
    let commit = commit(fix).await?;
    let id = commit.id.clone();
    let sending = async {
        if !preview::matches(&push.root, &push.head, &id)? {
            return Err(GitChangeError::NotAsChecked);
        }
        send(push.of_commit(id.clone())).await
    };
    let made = format!(
        "committed {} on {}",
        short_revision(&commit.id),
        commit.branch
    );
    let outcome = match sending.await.map(|sent| sent.outcome) {
        Ok(outcome) => outcome,
        Err(err) => Outcome::Failed(redacted(format!("{made}, but nothing was pushed: {err}"))),
    };
    Ok(GitOutcome {
        outcome,
        commit: Some(commit.id),
    })
}

fn committed(commit: Commit) -> GitOutcome {
    let mut text = format!(
        "committed {} on {}",
        short_revision(&commit.id),
        commit.branch
    );
    if !commit.changed_by_hook.is_empty() {
        let files = commit.changed_by_hook.join(", ");
        text.push_str(&format!(". A hook changed {files}, so review the commit"));
    }
    GitOutcome {
        outcome: Outcome::Done(text),
        commit: Some(commit.id),
    }
}

fn write(patch: &Patch) -> Result<GitOutcome, GitChangeError> {
    checkout::write(patch)?;
    Ok(GitOutcome {
        outcome: Outcome::Done(format!("wrote {}", checkout::names(patch).join(", "))),
        commit: None,
    })
}

fn take_back(patch: &Patch, id: &str) -> Result<GitOutcome, GitChangeError> {
    checkout::take_back(patch, id)?;
    Ok(GitOutcome {
        outcome: Outcome::Done(format!("took back {}", short_revision(id))),
        commit: None,
    })
}

async fn send(push: Push) -> Result<GitOutcome, GitChangeError> {
    push.recheck().await?;
    let id = short_revision(&push.head);
    let destination = push.destination();
    match push.send().await {
        Ok(()) => Ok(GitOutcome {
            outcome: Outcome::Done(format!("pushed {id} to {destination}")),
            commit: Some(push.head),
        }),
        Err(err @ GitError::TimedOut { .. }) => Ok(GitOutcome {
            outcome: Outcome::Unknown(format!("{err}. Check whether {destination} has {id}")),
            commit: None,
        }),
        Err(err) => Err(err.into()),
    }
}
