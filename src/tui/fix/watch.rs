//! Observes what a pushed commit achieves: the sync by Argo CD, and the end of the problem.

use super::{
    protocol::Problem,
    state::{Fix, Rollout},
};
use crate::{
    domain::{App as Application, Phase, SyncStatus, short_revision},
    insight::policy::Finding,
    insight::volumes::keeping::class::needs_fix,
    tui::{app::App, incidents::tracker},
};

/// Returns how far Argo CD has got with a commit.
pub(super) fn rollout(application: &Application, commit: &str) -> Rollout {
    // an application with several sources has a revision for each
    let is_commit = |revisions: &str| revisions.split(',').any(|one| one.trim() == commit);
    let operation = application.operation.as_ref();
    let operation = operation.filter(|sync| !sync.dry_run && is_commit(&sync.revision));
    let is_compared = is_commit(&application.revision);
    match operation.map(|sync| (sync.phase, &sync.message)) {
        Some((Phase::Running | Phase::Terminating, _)) => Rollout::Syncing,
        _ if is_compared && application.sync == SyncStatus::Synced => Rollout::Synced,
        Some((Phase::Failed | Phase::Error, message)) => Rollout::Failed(message.to_string()),
        _ => match application.error() {
            Some(error) => Rollout::Failed(error.message.to_string()),
            None if is_compared => Rollout::OutOfSync {
                automated: application.auto_sync.is_some(),
            },
            None => Rollout::Unseen(short_revision(&application.revision)),
        },
    }
}

/// Updates a fix from the inventory and the latest scan or policy run.
pub(super) fn observe(fix: &mut Fix, app: &App) {
    let application = fix.application().map(|object| &object.key);
    let application = application.and_then(|key| app.inventory.apps.get(key));
    // a later commit does not undo that this one was synced
    if let Some(commit) = fix.pushed()
        && fix.rollout != Rollout::Synced
    {
        fix.rollout = application.map_or(Rollout::Unknown, |found| rollout(found, commit));
    }
    let is_resolved = match &fix.problem {
        Problem::Cause(..)
        | Problem::Values(..)
        | Problem::Suggested(_)
        | Problem::Undo(_)
        | Problem::Edited(..) => tracker::is_resolved(fix.incident.as_ref(), app),
        Problem::Finding(finding) => is_finding_gone(finding, app),
        Problem::DeletingClass(class) => {
            let class = app.inventory.classes.get(&class.key);
            class.map(|class| !needs_fix(&app.inventory, class))
        }
    };
    fix.is_resolved = is_resolved.unwrap_or(fix.is_resolved);
}

/// Returns whether the latest policy run lacks the finding, if a run has covered its object.
fn is_finding_gone(finding: &Finding, app: &App) -> Option<bool> {
    let mut findings = app.policy_results.as_ref()?.findings.iter();
    let is_gone =
        !findings.any(|other| (&other.id, &other.object) == (&finding.id, &finding.object));
    let is_covered = app.shows_namespace(&finding.object.namespace);
    is_covered.then_some(is_gone)
}
