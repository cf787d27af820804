//! Makes a Deployment stop its old pod before it starts the new one.

use super::failing::quoted_pods;
use crate::{
    domain::{
        distinct,
        edit::{FieldPath, Proposal},
    },
    fix::edits::{
        FixInput, NoFix,
        target::{Target, remove, set},
    },
    insight::diagnosis::{Cause, causes},
    inventory::Inventory,
};

/// `held` is what only one of the pods can have, such as `ReadWriteOnce volume`.
pub(super) fn recreate(input: &FixInput<'_>, cause: &Cause, held: &str) -> Result<Proposal, NoFix> {
    let target = Target::of(input, &cause.object)?;
    let field = |keys: &[&str]| FieldPath::of(&["spec", "strategy"]).keys(keys);
    let reason = format!("The old pod must release its {held} before the new one can start.");
    // Replicas that each hold their own can still take turns.
    if cause.runbook == causes::HOST_PORT_CONFLICT
        && target.manifest["spec"]["replicas"].as_i64() > Some(1)
    {
        let edits = vec![
            set(field(&["rollingUpdate", "maxSurge"]), 0),
            set(field(&["rollingUpdate", "maxUnavailable"]), 1),
        ];
        let summary = format!("Replace the pods of {} one at a time", target.name());
        return target.propose(summary, reason, edits);
    }
    let edits = vec![
        set(field(&["type"]), "Recreate"),
        remove(field(&["rollingUpdate"])),
    ];
    let summary = format!("Roll out {} with strategy Recreate", target.name());
    let reason = format!("{reason} Each rollout then has a short outage.");
    let mut proposal = target.propose(summary, reason, edits)?;
    let note = "Server-side apply keeps the defaults of spec.strategy.rollingUpdate, which Recreate forbids. If you use it, sync this Deployment once with Replace=true.";
    proposal.notes.push(note.into());
    Ok(proposal)
}

/// Whether a pod that a cause is about is held up by an older pod of its own Deployment.
pub(super) fn waits_for_predecessor(inventory: &Inventory, cause: &Cause) -> bool {
    let owners = quoted_pods(inventory, cause).filter_map(|(pod, _)| pod.meta.controller());
    let sets = distinct(
        owners
            .filter(|owner| owner.kind == "ReplicaSet")
            .map(|owner| &owner.name),
    );
    sets.count() > 1
}
