//! Commits and pushes the guard's file, or its removal. It asks nothing, so it pushes nothing else, starts no
//! other sync, and leaves the checkout as it was if it cannot push.

use std::{fmt, time::Duration};

use super::unattended::{self, NotAttempted, authorize};
use crate::{
    changes::writer::executor,
    context::Ctx,
    domain::{App, AppVia, ObjectRef, Text, short_revision},
    fix::{FixError, Fixer, edits::guard::candidates},
    gate::{
        Change, Outcome, Rules,
        git::{self, ClusterState, GitChange, GitChangeError, GitGate, GitPlan, PreparedFix},
        operation::{AppOperation, Operation},
        plan_operation,
    },
    gitops::{Checkout, GitError},
    insight::volumes::guard::{has_guard, holder},
    output::terminal::user,
    snapshot::{Snapshot, gather},
    sources::argocd,
};

/// The longest wait for Argo CD to compare a commit after a refresh.
const COMPARE_TIMEOUT: Duration = Duration::from_secs(60);
const POLL: Duration = Duration::from_millis(250);

/// What Git has now.
pub(super) struct Placed {
    app: ObjectRef,
    /// The file and the commit that was pushed. `None` if the checkout needed no change.
    pushed: Option<(String, String)>,
}

impl fmt::Display for Placed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let app = &self.app.key.name;
        match &self.pushed {
            Some((file, commit)) => {
                write!(
                    f,
                    "pushed {} ({file} of Application {app})",
                    short_revision(commit)
                )
            }
            None => write!(f, "the checkout of Application {app} needs no change"),
        }
    }
}

/// The reason why Git, as Argo CD sees it, is not known to have the change.
#[derive(Debug, thiserror::Error)]
pub(super) enum NotPlaced {
    #[error("the cluster or the configuration could not be read")]
    Unread,
    #[error("no Application of this cluster has its source in a known checkout")]
    NoApplication,
    #[error("Application {app}: {source}")]
    Application { app: Text, source: Box<FixError> },
    #[error(transparent)]
    Gate(#[from] GitChangeError),
    #[error(transparent)]
    Git(#[from] GitError),
    #[error("the checkout has other changes that would be pushed with it")]
    OtherCommits,
    #[error("Argo CD has not yet compared Application {0} with the last commit")]
    NotCompared(Text),
    #[error("the push fails its check")]
    FailsCheck,
    #[error(transparent)]
    NotAttempted(#[from] NotAttempted),
    #[error("{}", .0.describe().split_whitespace().collect::<Vec<_>>().join(" "))]
    NotDone(Outcome),
    #[error("{cause}; commit {} stays in the checkout: {source}", short_revision(.commit))]
    CommitStays {
        cause: Box<Self>,
        commit: String,
        source: Box<Self>,
    },
}

/// Puts the current guard into Git, through the Application that has it or else the most suitable one.
pub(super) async fn put(ctx: &Ctx) -> Result<Placed, NotPlaced> {
    Site::read(ctx).await?.change(true).await
}

/// Whether [`put`] has something to push, and nothing stands in its way so far.
pub(super) async fn can_put(ctx: &Ctx) -> bool {
    match Site::read(ctx).await {
        Ok(site) => matches!(site.prepare(true).await, Ok((_, Some(_)))),
        Err(_) => false,
    }
}

/// Takes the guard out of Git, and waits until Argo CD has seen that. Until then, self-heal would bring
/// deleted policies back, and nothing would prune them.
pub(super) async fn take_out(ctx: &Ctx) -> Result<Placed, NotPlaced> {
    let site = Site::read(ctx).await?;
    holder(&site.snapshot.inventory).ok_or(NotPlaced::NoApplication)?;
    let placed = site.change(false).await?;
    let reader = site.snapshot.reader().ok_or(NotPlaced::Unread)?;
    let is_gone = |app| !has_guard(&argocd::application(&app, AppVia::Kubernetes));
    let seen = async {
        while !reader
            .find_json(&placed.app)
            .await
            .is_ok_and(|app| app.is_none_or(is_gone))
        {
            tokio::time::sleep(POLL).await;
        }
    };
    let waited = tokio::time::timeout(COMPARE_TIMEOUT, seen).await;
    match waited {
        Ok(()) => Ok(placed),
        Err(_) => Err(NotPlaced::NotCompared(placed.app.key.name)),
    }
}

/// The cluster and the checkouts.
struct Site {
    ctx: Ctx,
    snapshot: Snapshot,
    rules: Rules,
    fixer: Fixer,
    gate: GitGate,
}

impl Site {
    async fn read(ctx: &Ctx) -> Result<Self, NotPlaced> {
        // An Application that only an API reports may deploy to another cluster.
        let ctx = ctx.without_backends();
        let rules = ctx.rules().map_err(|_| NotPlaced::Unread)?;
        let snapshot = gather(&ctx).await.map_err(|_| NotPlaced::Unread)?;
        let fixer = Fixer::new(&ctx, snapshot.reader(), None);
        let gate = fixer.gate(&snapshot.inventory, rules.clone());
        Ok(Self {
            ctx,
            snapshot,
            rules,
            fixer,
            gate,
        })
    }

    async fn change(&self, is_wanted: bool) -> Result<Placed, NotPlaced> {
        let (app, fix) = Box::pin(self.prepare(is_wanted)).await?;
        let pushed = match fix {
            Some(fix) => {
                let commit = Box::pin(self.commit_and_push(&fix)).await?;
                Box::pin(self.refresh(app)).await;
                Some((fix.patch.location.file, commit))
            }
            None => None,
        };
        Ok(Placed {
            app: app.reference(),
            pushed,
        })
    }

    /// Returns the first Application that can take the commit, with its patch. The error is that of the first
    /// one that may be in a checkout.
    async fn prepare(&self, is_wanted: bool) -> Result<(&App, Option<PreparedFix>), NotPlaced> {
        let inventory = &self.snapshot.inventory;
        let mut first = None;
        for app in candidates(inventory) {
            let reason = match self.fixer.prepare_guard(inventory, app, is_wanted).await {
                Ok(None) if has_guard(app) => return Ok((app, None)),
                Ok(None) => return Err(NotPlaced::NotCompared(app.meta.key.name.clone())),
                Ok(Some(fix)) => match self.check_level(app, &fix).await {
                    Ok(()) => return Ok((app, Some(fix))),
                    Err(err @ NotPlaced::Gate(GitChangeError::Blocked(_))) => err,
                    Err(err) => return Err(err),
                },
                Err(err) if err.missing_checkout().is_some() && !has_guard(app) => continue,
                Err(err) => NotPlaced::Application {
                    app: app.meta.key.name.clone(),
                    source: err.into(),
                },
            };
            first = first.or(Some(reason));
        }
        Err(first.unwrap_or(NotPlaced::NoApplication))
    }

    /// Checks that the checkout, its remote and Argo CD are at the same commit.
    async fn check_level(&self, app: &App, fix: &PreparedFix) -> Result<(), NotPlaced> {
        match self
            .gate
            .plan(GitChange::Push, fix, &ClusterState::unread())
            .await
        {
            Err(GitChangeError::NothingToPush(_)) => {}
            Err(err) => return Err(err.into()),
            Ok(_) => return Err(NotPlaced::OtherCommits),
        }
        let head = Checkout::open(&fix.patch.location.checkout)?.head()?;
        let is_compared = app.revision.split(',').any(|one| one.trim() == head);
        let lags = || NotPlaced::NotCompared(app.meta.key.name.clone());
        is_compared.then_some(()).ok_or_else(lags)
    }

    /// Returns the commit.
    async fn commit_and_push(&self, fix: &PreparedFix) -> Result<String, NotPlaced> {
        let planned = self
            .gate
            .plan(GitChange::Commit, fix, &ClusterState::unread())
            .await?;
        let commit = self.make(planned).await?.unwrap_or_default();
        match self.push(fix, &commit).await {
            Ok(()) => Ok(commit),
            // the remote may have it
            Err(unknown @ NotPlaced::NotDone(Outcome::Unknown(_))) => Err(unknown),
            Err(cause) => match self.make(self.gate.plan_take_back(fix, &commit)).await {
                Ok(_) => Err(cause),
                Err(source) => Err(NotPlaced::CommitStays {
                    cause: cause.into(),
                    commit,
                    source: source.into(),
                }),
            },
        }
    }

    async fn push(&self, fix: &PreparedFix, commit: &str) -> Result<(), NotPlaced> {
        let Snapshot { inventory, now, .. } = &self.snapshot;
        let cluster = self.fixer.checker(inventory).into_cluster(*now);
        let planned = self.gate.plan(GitChange::Push, fix, &cluster).await?;
        if !planned.work().pushes_only(commit) {
            return Err(NotPlaced::OtherCommits);
        }
        if planned.work().is_certain_to_fail() {
            return Err(NotPlaced::FailsCheck);
        }
        self.make(planned).await.map(drop)
    }

    /// Returns the commit that was made or pushed.
    async fn make(&self, change: Change<GitPlan>) -> Result<Option<String>, NotPlaced> {
        let made = git::execute(authorize(change)?, &executor(&self.ctx, &user())).await;
        let made = made.map_err(NotAttempted::from)?;
        match made.outcome {
            Outcome::Done(_) => Ok(made.commit),
            outcome => Err(NotPlaced::NotDone(outcome)),
        }
    }

    /// Has Argo CD read the branch now. If that fails, it does so by itself within minutes.
    async fn refresh(&self, app: &App) {
        let Self {
            ctx,
            snapshot,
            rules,
            ..
        } = self;
        let refresh = Operation::App(AppOperation::Refresh);
        let apps = [app.reference()];
        if let Ok(plan) = plan_operation(
            &snapshot.inventory,
            &ctx.profile,
            refresh,
            &apps,
            snapshot.now,
        ) && let Err(err) =
            unattended::perform(ctx, snapshot, rules, plan.with_rules(rules)).await
        {
            tracing::debug!("{} was not refreshed: {err}", app.meta.key);
        }
    }
}
