//! The steps from the patch to the end of the problem, each with what has been observed.

use super::{protocol::Problem, state::Fix};
use crate::{
    domain::{edit::Proposal, short_revision},
    insight::repair::{FixCommit, HoldUp, RepairStage},
    mask::Masked,
    tui::{app::App, incidents::tracker, keymap::action::Act},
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

/// Returns the stages: commit, push, sync, and works.
pub(super) fn steps(app: &App, fix: &Fix) -> [FixStep; 4] {
    [
        ("Commit", commit(app, fix)),
        ("Push", push(app, fix)),
        ("Sync", sync(fix)),
        ("Works", works(app, fix)),
    ]
    .map(|(name, (mark, text))| FixStep { name, mark, text })
}

fn commit(app: &App, fix: &Fix) -> (Mark, String) {
    let subject = |id| {
        app.inventory
            .checkouts
            .iter()
            .find_map(|checkout| checkout.subject_of(id))
    };
    match (&fix.commit, &fix.followed, app.glass.seal()) {
        (Some(commit), ..) => (Mark::Done, commit.outcome.clone()),
        (_, Some(FixCommit { id, .. }), _) => {
            let subject = Masked::message(subject(id).unwrap_or_default());
            (Mark::Done, format!("{} {}", short_revision(id), &*subject))
        }
        (.., Some(reason)) => (Mark::Later, reason.to_string()),
        _ if fix.is_blocked() => (Mark::Failed, "the patch is blocked".into()),
        _ => {
            let state = match fix.problem {
                Problem::Edited(..) => "the file is changed, but not committed",
                _ => "nothing is written yet",
            };
            (
                Mark::Waiting,
                format!("{state}: {} commits", app.keys.key(Act::FixCommit)),
            )
        }
    }
}

fn push(app: &App, fix: &Fix) -> (Mark, String) {
    let key = app.keys.key(Act::FixPush);
    match &fix.push {
        Some(push) => (Mark::Done, push.outcome.clone()),
        None if fix.is_pushed() => (Mark::Done, "the remote has it".into()),
        None if fix.is_committed() => (
            Mark::Waiting,
            format!("the commit is only in the checkout: {key} pushes"),
        ),
        None if app.glass.seal().is_some() || fix.is_blocked() => {
            (Mark::Later, "after the commit".into())
        }
        None => (
            Mark::Later,
            format!("{key} commits and pushes, with one confirmation"),
        ),
    }
}

fn held_up(hold_up: &HoldUp) -> (Mark, String) {
    let mark = if hold_up.has_failed {
        Mark::Failed
    } else {
        Mark::Waiting
    };
    (mark, hold_up.reason.clone())
}

fn sync(fix: &Fix) -> (Mark, String) {
    let Some(application) = fix.application() else {
        let text = "no Argo CD app manages it: apply the manifest yourself";
        return (Mark::Unknown, text.into());
    };
    let name = format!("Argo CD app {}", application.key.name);
    match fix
        .progress
        .as_ref()
        .map(|progress| (progress.stage, progress))
    {
        None | Some((RepairStage::Push, _)) => (Mark::Later, name),
        Some((RepairStage::Sync, progress)) => held_up(&progress.hold_up),
        Some((RepairStage::Works, progress)) => (
            Mark::Done,
            format!("{name} synced {}", short_revision(&progress.fix.id)),
        ),
    }
}

fn works(app: &App, fix: &Fix) -> (Mark, String) {
    let (Some(progress), Some(incident)) = (&fix.progress, &fix.incident) else {
        return problem(fix);
    };
    if fix.is_resolved || !fix.is_synced() {
        return problem(fix);
    }
    match tracker::absence(incident, app) {
        Some(state) => (Mark::Waiting, state.into()),
        None => held_up(&progress.hold_up),
    }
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
            (Mark::Done, "the incident is resolved")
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
        _ if fix.is_pushed() && (fix.is_synced() || fix.followed.is_none()) => {
            (Mark::Waiting, "not resolved yet; watching")
        }
        _ => (Mark::Later, "not yet"),
    };
    (mark, text.into())
}

/// Returns the result of a pushed fix for PROGRESS.md. It names only what has been observed.
pub(super) fn result(fix: &Fix) -> Option<String> {
    let location = &fix.prepared.as_ref()?.patch.location;
    let synced = if fix.is_synced() {
        "synced by Argo CD"
    } else {
        "sync not seen"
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
