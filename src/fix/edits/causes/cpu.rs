//! Raises the CPU limit of a container that is throttled.

use super::{
    failing::Failing,
    limits::{ceiling, request_notes, running_request},
};
use crate::{
    domain::{Quantity, edit::Proposal},
    fix::edits::{
        FixInput, NoFix,
        no_fix::undecided,
        target::{quantity, set},
        value::guess_note,
    },
    insight::diagnosis::Cause,
};

/// The smallest limit that is proposed. Twice a tiny limit still throttles a program that starts.
const SMALLEST: Quantity = Quantity::from_milli(500);

pub(super) fn raise_limit(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let failing = Failing::of(input, cause)?;
    let target = &failing.target;
    let container = failing.declared()?;
    let label = failing.label();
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
    let mut edits = vec![set(path, new.to_string())];
    let request_path = container.field(&["resources", "requests", "cpu"]);
    let has_request = !target.at(&request_path).is_null();
    if !has_request {
        edits.push(set(
            request_path,
            running_request(&failing, "cpu").to_string(),
        ));
    }
    let mut proposal = target.propose(summary, reason, edits)?;
    proposal.notes.push(guess_note(&label));
    proposal.notes.extend(request_notes(&failing, has_request));
    Ok(proposal)
}
