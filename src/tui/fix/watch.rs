//! Observes what a commit achieves: its push, the sync by Argo CD, and the end of the problem.

use super::{protocol::Problem, state::Fix};
use crate::{
    domain::{CheckoutState, distinct},
    insight::{
        incidents::life::lasting,
        policy::Finding,
        repair::{FixCommit, RepairProgress, RepairStage},
        volumes::keeping::class::needs_fix,
    },
    tui::{App, incidents::tracker},
};

/// Returns the commit that a fix has just made, if an Application deploys it.
pub(super) fn own_commit(fix: &Fix, id: &str, app: &App) -> Option<FixCommit> {
    let prepared = fix.prepared.as_ref()?;
    let failing = fix
        .incident
        .iter()
        .flat_map(|incident| [&incident.root, &incident.subject]);
    let objects = failing.chain([&prepared.proposal.object]);
    Some(FixCommit {
        id: id.into(),
        at: app.now,
        app: prepared.app.clone()?,
        is_pushed: false,
        contained_in: vec![id.into()],
        objects: distinct(objects.map(|object| lasting(&app.inventory, object))).collect(),
    })
}

/// Notes what the checkouts show of a commit: that it is pushed, and the later commits that have it.
fn follow_checkouts(commit: &mut FixCommit, checkouts: &[CheckoutState]) {
    for CheckoutState { log, .. } in checkouts {
        let Some(at) = log.iter().position(|own| own.id == commit.id) else {
            continue;
        };
        commit.is_pushed |= log[at].is_pushed;
        let later = log[..at].iter().map(|own| own.id.clone());
        commit.contained_in = distinct(commit.contained_in.drain(..).chain(later)).collect();
    }
}

/// Updates a fix from the inventory and the latest scan or policy run.
pub(super) fn observe(fix: &mut Fix, app: &App) {
    let was_synced = fix.is_synced();
    if let Some(commit) = &mut fix.followed {
        follow_checkouts(commit, &app.inventory.checkouts);
        commit.is_pushed |= fix.push.is_some();
        let progress = RepairProgress::of(commit.clone(), &app.inventory, app.now);
        // a later commit does not undo that this one was synced
        if !was_synced || progress.stage == RepairStage::Works {
            fix.progress = Some(progress);
        }
    }
    fix.is_recovering = fix
        .incident
        .as_ref()
        .is_some_and(|incident| tracker::absence(incident, app).is_some());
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
