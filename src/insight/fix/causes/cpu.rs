//! Raises the CPU limit of a container that is throttled.

use super::{
    failing::Failing,
    limits::{ceiling, quota_note},
};
use crate::{
    domain::{Quantity, edit::Proposal},
    insight::{
        diagnosis::Cause,
        fix::{
            FixInput, NoFix,
            no_fix::undecided,
            target::{quantity, set},
        },
    },
};

/// The smallest limit that is proposed. Twice a tiny limit still throttles a program that starts.
const SMALLEST: Quantity = Quantity::from_milli(500);

pub(super) fn raise_limit(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let failing = Failing::of(input, cause)?;
    let (target, container, label) = (&failing.target, failing.declared()?, failing.label());
    let limit = failing.container.limits.cpu();
    let path = container.field(&["resources", "limits", "cpu"]);
    if quantity(target.at(&path)).is_some_and(|declared| declared > limit) {
        return Err(NoFix::AlreadyApplied(target.object.clone()));
    }
    let (mut new, mut basis) = match limit.times(2) {
        doubled if doubled < SMALLEST => (SMALLEST, "enough for a small program".to_owned()),
        doubled => (doubled, "twice the old limit".to_owned()),
    };
    if let Some((most, source)) = ceiling(input.inventory, &failing, "cpu")
        && most < new
    {
        if most <= limit {
            return undecided(format!(
                "{source} allows {label} no more than {most} CPU: raise that first, or reduce the container's CPU use"
            ));
        }
        (new, basis) = (most, format!("the most that {source} allows"));
    }
    let summary = format!("Raise the CPU limit of {label} to {new}");
    let reason = format!(
        "{label} is throttled at its CPU limit of {limit}, which hides how much it needs. {new} is {basis}."
    );
    let mut proposal = target.propose(summary, reason, vec![set(path, new.to_string())])?;
    if target
        .at(&container.field(&["resources", "requests", "cpu"]))
        .is_null()
    {
        let note = "The container has no CPU request, so it requests its limit.";
        proposal.notes.push(note.into());
    } else if failing.pod.qos == "Guaranteed" {
        let note = "The request stays, so the pod's QoS class becomes Burstable.";
        proposal.notes.push(note.into());
    }
    let quota = quota_note(input.inventory, &failing, "cpu", new);
    proposal.notes.extend(quota);
    Ok(proposal)
}
