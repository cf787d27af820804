//! Makes a Deployment stop its old pod before it starts the new one.

use crate::{
    domain::edit::{FieldPath, Proposal},
    fix::edits::{
        FixInput, NoFix,
        target::{Target, remove, set},
    },
    insight::diagnosis::Cause,
};

pub(super) fn recreate(input: &FixInput<'_>, cause: &Cause) -> Result<Proposal, NoFix> {
    let target = Target::of(input, &cause.object)?;
    let field = |name| FieldPath::of(&["spec", "strategy", name]);
    let edits = vec![
        set(field("type"), "Recreate"),
        remove(field("rollingUpdate")),
    ];
    let summary = format!("Roll out {} with strategy Recreate", target.name());
    let reason = "The old pod must release its ReadWriteOnce volume before the new one can start. Each rollout then has a short outage.";
    let mut proposal = target.propose(summary, reason.into(), edits)?;
    let note = "Server-side apply keeps the defaults of spec.strategy.rollingUpdate, which Recreate forbids. If you use it, sync this Deployment once with Replace=true.";
    proposal.notes.push(note.into());
    Ok(proposal)
}
