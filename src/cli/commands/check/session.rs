//! One read of the cluster, for the checks of one command.

use std::{fs, os::unix::fs::PermissionsExt, time::Duration};

use tokio::signal::unix::{SignalKind, signal};

use super::CheckArgs;
use crate::{
    changes::writer::keep_new_volumes,
    check::{CheckError, CheckReport, Checker},
    context::Ctx,
    domain::counted,
    gate::{NotKept, OperationPlan},
    gitops::{CacheMode, CheckRun, comparison::Revisions},
    insight::volumes::keeping::BoundVolumes,
    output::{exit::Exit, print::complain},
    snapshot::{Snapshot, Unanswered, gather, gather_promptly, manifests::checkouts_of},
    stores::keeping::choice_of,
    text::clean,
};

/// The time that an interrupted check has to end its programs.
const GRACE: Duration = Duration::from_secs(2);

pub(super) struct Session {
    checker: Checker,
    /// Whether the cluster was not read, because it has refused the login.
    pub needs_login: bool,
    /// Its source has to outlive the checks.
    _snapshot: Option<Snapshot>,
}

fn describe(failure: &Unanswered) -> String {
    let what = if failure.needs_login {
        "the login has expired or is wrong"
    } else {
        "the cluster was not read"
    };
    format!(
        "{what}, so only the offline checks ran, and not the dry runs or the comparison with what runs: {}",
        failure.reason
    )
}

impl Session {
    pub(super) async fn open(args: &CheckArgs, ctx: &Ctx) -> Result<Self, Exit> {
        let mut checkouts = checkouts_of(ctx, None);
        if args.fetch {
            checkouts.charts.mode = CacheMode::Fetch;
        }
        let read = if args.offline {
            Ok(None)
        } else if ctx.globals.dump.is_some() {
            Ok(Some(gather(ctx).await?))
        } else {
            gather_promptly(ctx).await.map(Some)
        };
        let needs_login = read.as_ref().is_err_and(|failure| failure.needs_login);
        let cluster_gap = read.as_ref().err().map(describe);
        let snapshot = read.ok().flatten();
        let mut checker = Checker::new(
            ctx,
            checkouts,
            snapshot.as_ref().and_then(Snapshot::reader),
            snapshot.as_ref().map(|read| read.inventory.clone()),
        );
        checker.asks_registries = args.images;
        checker.has_searched_commits = !args.pre_push.is_empty();
        checker.cluster_gap = cluster_gap;
        if snapshot.is_none() {
            let keeping = choice_of(ctx);
            checker.last_guard = keeping.guard_held.then_some(keeping.exclusions);
        }
        Ok(Self {
            checker,
            needs_login,
            _snapshot: snapshot,
        })
    }

    /// Like [`Self::open`], after keeping the volumes that are new. Only they cost a further request.
    pub(super) async fn open_and_keep(args: &CheckArgs, ctx: &Ctx) -> Result<Self, Exit> {
        let session = Self::open(args, ctx).await?;
        let inventory = session.checker.inventory();
        if !session.checker.has_server() || BoundVolumes::of(inventory).to_keep.is_empty() {
            return Ok(session);
        }
        let limit = ctx.request_timeout();
        let keeping = Box::pin(keep_new_volumes(ctx, &inventory.identity.context));
        match tokio::time::timeout(limit, keeping).await {
            Ok(Ok(count)) => {
                if count > 0 {
                    complain!("· Set Retain on {}.", counted(count, "new volume"));
                }
                return Self::open(args, ctx).await;
            }
            Ok(Err(NotKept::Off)) => {}
            Ok(Err(err)) => complain!("▲ New {}.", clean(&err.to_string())),
            Err(_) => complain!(
                "▲ New volumes could not be kept within {} s: run `redbutton volumes keep`.",
                limit.as_secs()
            ),
        }
        Ok(session)
    }

    /// Checks one change. All its temporary files are in one directory, which a signal removes too.
    pub(super) async fn check(
        &self,
        revisions: Revisions,
    ) -> Result<(CheckReport, OperationPlan), CheckError> {
        let interruption = interruption();
        let dir = tempfile::Builder::new()
            .prefix("redbutton-check-")
            .permissions(fs::Permissions::from_mode(0o700))
            .tempdir()
            .map_err(CheckError::TemporaryDirectory)?;
        let checker = self
            .checker
            .clone()
            .within(CheckRun::starting_now(dir.path()));
        let mut check = Box::pin(checker.report(revisions));
        tokio::select! {
            biased;
            () = interruption => {
                // Without it, the check can start no further program.
                fs::remove_dir_all(dir.path()).ok();
                tokio::time::timeout(GRACE, check).await.ok();
                Err(CheckError::Interrupted)
            }
            checked = &mut check => checked,
        }
    }
}

/// Listens for the signals that end a program. From then on, they no longer end this one by themselves.
pub(super) fn interruption() -> impl Future<Output = ()> {
    let kinds = [
        SignalKind::interrupt(),
        SignalKind::terminate(),
        SignalKind::hangup(),
    ];
    let mut signals: Vec<_> = kinds
        .into_iter()
        .filter_map(|kind| signal(kind).ok())
        .collect();
    std::future::poll_fn(move |cx| {
        if signals
            .iter_mut()
            .any(|signal| signal.poll_recv(cx).is_ready())
        {
            std::task::Poll::Ready(())
        } else {
            std::task::Poll::Pending
        }
    })
}
