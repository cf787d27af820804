//! Puts the fixes for a cause in order: forward where that is plain, and else the way back.

use super::{
    NoFix,
    repair::{for_defects, for_paths, repairs},
    revert::way_back,
};
use crate::{
    check::rules::features::withdraws,
    domain::edit::Proposal,
    insight::{
        commits::{GitTrace, SyncDefect},
        diagnosis::Cause,
    },
    inventory::Inventory,
};

/// Returns the fix that Git's files show, which comes before one from the live objects.
pub(crate) fn from_files(trace: &GitTrace, cause: &Cause) -> Option<Proposal> {
    match &trace.paths {
        Some((app, paths)) => Some(for_paths(app, paths, &cause.title)),
        None => for_defects(&trace.defects),
    }
}

/// Returns the first fix, with the second as its alternative.
pub(crate) fn in_order(
    inventory: &Inventory,
    trace: &GitTrace,
    forward: Result<Proposal, NoFix>,
) -> Result<Proposal, NoFix> {
    let is_removal = trace
        .commit
        .as_ref()
        .is_some_and(|commit| commit.is_removal());
    let (first, second) = match (forward, way_back(inventory, trace)) {
        (Err(NoFix::Recovering), _) => return Err(NoFix::Recovering),
        (_, Some(back)) if is_removal => (back?, None),
        (Ok(_), Some(Ok(back))) if leaves_some_broken(trace) => (back, None),
        (Ok(forward), Some(Ok(back))) if forward.is_guess || only_adapts(trace, &forward) => {
            (back, Some(forward))
        }
        (Ok(forward), back) => (forward, back.and_then(Result::ok)),
        (Err(NoFix::Choices { options, .. }), Some(Ok(back))) => {
            (back, options.into_iter().next().map(Proposal::chosen))
        }
        (Err(_), Some(Ok(back))) => (back, None),
        (Err(NoFix::NoEdit { step, .. }), Some(Err(reason))) => {
            return Err(NoFix::Undecided(format!("{reason}. {step}")));
        }
        (Err(none @ NoFix::NoEdit { .. }), None) => {
            return Err(match &trace.gap {
                Some(gap) => {
                    NoFix::Undecided(format!("{none}. No commit was found to take back: {gap}"))
                }
                None => none,
            });
        }
        (Err(err), _) => return Err(err),
    };
    Ok(Proposal {
        alternative: second.map(Box::new),
        ..first
    })
}

/// Whether the commit has broken an object that the fix forward does not reach.
fn leaves_some_broken(trace: &GitTrace) -> bool {
    let Some(commit) = &trace.commit else {
        return false;
    };
    let has_no_repair = |defect: &SyncDefect| {
        defect.field.as_ref().is_some_and(|(object, _)| {
            commit.is_linked_to(object) && repairs(&trace.defects).all(|(own, _)| own != object)
        })
    };
    let is_repair = repairs(&trace.defects).next().is_some();
    !commit.also_broken.is_empty() || is_repair && trace.defects.iter().any(has_no_repair)
}

/// Whether a fix adapts one object to a host, port or volume that the commit took from another. Its other users stay broken.
fn only_adapts(trace: &GitTrace, forward: &Proposal) -> bool {
    trace.commit.as_ref().is_some_and(|commit| {
        commit.link.fields.iter().any(|(object, _)| {
            let versions = commit
                .versions
                .before
                .get(object)
                .zip(commit.head.get(object));
            versions.is_some_and(|(before, after)| withdraws(before, after))
        }) && !commit.is_linked_to(&forward.object)
    })
}
