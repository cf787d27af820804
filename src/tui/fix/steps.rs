//! The steps from the patch to the end of the problem, each with what has been observed.

use super::{
    protocol::Problem,
    state::{Fix, Rollout},
};
use crate::{
    domain::{edit::Proposal, short_revision},
    tui::{app::App, keymap::action::Act},
};

/// The state of a step.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mark {
    Later,
    /// It waits for the user or for the cluster.
    Waiting,
    Done,
    Failed,
    Unknown,
}

pub(super) struct FixStep {
    pub name: &'static str,
    pub mark: Mark,
    pub text: String,
}

/// Returns the commit, the push, the sync and the problem.
pub(super) fn steps(app: &App, fix: &Fix) -> [FixStep; 4] {
    let problem_name = match fix.problem {
        Problem::Cause(..)
        | Problem::Values(..)
        | Problem::Suggested(_)
        | Problem::Undo(_)
        | Problem::Edited(..) => "Incident",
        Problem::Finding(_) | Problem::DeletingClass(_) => "Finding",
    };
    [
        ("Commit", commit(app, fix)),
        ("Push", push(app, fix)),
        ("Sync", sync(app, fix)),
        (problem_name, problem(fix)),
    ]
    .map(|(name, (mark, text))| FixStep { name, mark, text })
}

fn commit(app: &App, fix: &Fix) -> (Mark, String) {
    match (&fix.commit, app.glass.seal()) {
        (Some(commit), _) => (Mark::Done, commit.outcome.clone()),
        (None, Some(reason)) => (Mark::Later, reason.to_string()),
        (None, None) if fix.is_blocked() => (Mark::Failed, "the patch is blocked".into()),
        (None, None) => {
            let key = app.keys.key(Act::FixCommit);
            let text = format!("nothing is written yet: {key} commits");
            (Mark::Waiting, text)
        }
    }
}

fn push(app: &App, fix: &Fix) -> (Mark, String) {
    match (&fix.commit, &fix.push) {
        (_, Some(push)) => (Mark::Done, push.outcome.clone()),
        (Some(_), None) => {
            let key = app.keys.key(Act::FixPush);
            let text = format!("the commit is only in the checkout: {key} pushes");
            (Mark::Waiting, text)
        }
        (None, None) => (Mark::Later, "confirmed separately".into()),
    }
}

fn sync(app: &App, fix: &Fix) -> (Mark, String) {
    let Some(application) = fix.application() else {
        let text = "no Argo CD app manages it: apply the manifest yourself";
        return (Mark::Unknown, text.into());
    };
    let name = format!("Argo CD app {}", application.key.name);
    let Some(commit) = fix.pushed().map(short_revision) else {
        return (Mark::Later, name);
    };
    let refresh = app.keys.key(Act::FixRefresh);
    let sync = app.keys.key(Act::FixSync);
    let (mark, state) = match &fix.rollout {
        Rollout::Unknown => (Mark::Unknown, "cannot be read".into()),
        Rollout::Unseen(revision) if revision.is_empty() => (
            Mark::Waiting,
            format!("has not compared {commit}: {refresh} refreshes"),
        ),
        Rollout::Unseen(revision) => (
            Mark::Waiting,
            format!("is at {revision}, not {commit}: {refresh} refreshes"),
        ),
        Rollout::OutOfSync { automated: true } => (
            Mark::Waiting,
            format!("is OutOfSync at {commit}; auto-sync is on"),
        ),
        Rollout::OutOfSync { automated: false } => (
            Mark::Waiting,
            format!("is OutOfSync at {commit}: {sync} syncs"),
        ),
        Rollout::Syncing => (Mark::Waiting, format!("is syncing {commit}")),
        Rollout::Synced => (Mark::Done, format!("synced {commit}")),
        Rollout::Failed(message) => (Mark::Failed, format!("reports: {message}")),
    };
    (mark, format!("{name} {state}"))
}

fn problem(fix: &Fix) -> (Mark, String) {
    let (mark, text) = match fix.problem {
        Problem::Cause(..) if fix.incident.is_none() => (
            Mark::Unknown,
            "this cause has no incident to watch: diagnose it again",
        ),
        Problem::Values(..) | Problem::Suggested(_) | Problem::Undo(_) | Problem::Edited(..)
            if fix.incident.is_none() =>
        {
            (Mark::Unknown, "this object has no incident to watch")
        }
        Problem::Cause(..)
        | Problem::Values(..)
        | Problem::Suggested(_)
        | Problem::Undo(_)
        | Problem::Edited(..)
            if fix.is_resolved =>
        {
            (Mark::Done, "resolved")
        }
        Problem::DeletingClass(_) if fix.is_resolved => (Mark::Done, "a class keeps new volumes"),
        Problem::Finding(_) if fix.is_resolved => {
            (Mark::Done, "the policy checks do not report it")
        }
        _ if fix.pushed().is_some()
            && fix.proposal.as_ref().is_some_and(Proposal::recreates_class) =>
        {
            (
                Mark::Waiting,
                "the class has yet to be created again: its menu has that action",
            )
        }
        _ if fix.pushed().is_some() => (Mark::Waiting, "not resolved yet; watching"),
        _ => (Mark::Later, "open"),
    };
    (mark, text.into())
}

/// Returns the result of a pushed fix for PROGRESS.md. It names only what has been observed.
pub(super) fn result(fix: &Fix) -> Option<String> {
    let location = &fix.prepared.as_ref()?.patch.location;
    let synced = match fix.rollout {
        Rollout::Synced => "synced by Argo CD",
        _ => "sync not seen",
    };
    let resolved = match (&fix.problem, fix.is_resolved) {
        (
            Problem::Cause(..)
            | Problem::Values(..)
            | Problem::Suggested(_)
            | Problem::Undo(_)
            | Problem::Edited(..),
            true,
        ) => "incident resolved",
        (Problem::Finding(_) | Problem::DeletingClass(_), true) => "finding gone",
        (_, false) => "not verified",
    };
    let commit = short_revision(fix.pushed()?);
    let file = &location.file;
    Some(format!("pushed {commit} ({file}), {synced}, {resolved}"))
}
