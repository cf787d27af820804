//! Explains the limits that a container without any gets. One that it exceeds is only offered,
//! with a higher value.

use crate::{
    domain::{
        Quantity,
        edit::{EditOp, FieldEdit, PathStep, Proposal},
    },
    fix::edits::{
        FixInput, NoFix,
        target::{Target, declared_object, quantity, set},
        value::guess_note,
    },
    insight::policy::Finding,
};

/// Proposes the limits of the rule's patch.
pub(super) fn propose(
    input: &FixInput<'_>,
    target: &Target,
    finding: &Finding,
    edits: Vec<FieldEdit>,
) -> Result<Proposal, NoFix> {
    let name = finding.object.container.as_deref().unwrap_or_default();
    let inventory = input.inventory;
    let label = target.label(name);
    let pods = inventory.pods.in_namespace(&target.object.key.namespace);
    let pods = pods.filter(|pod| declared_object(inventory, &pod.reference()) == target.object);
    let pods: Vec<_> = pods.collect();
    let mut reason = Vec::new();
    let mut notes = Vec::new();
    let mut is_guess = false;
    let mut question = None;
    let mut chosen = Vec::new();
    for edit in &edits {
        let Some((resource, limit)) = limit_of(edit) else {
            chosen.push(edit.clone());
            continue;
        };
        let is_memory = resource == "memory";
        let show = |amount: Quantity| {
            if is_memory {
                amount.in_manifest()
            } else {
                amount.to_string()
            }
        };
        let (what, risk) = if is_memory {
            ("memory", "one leak can take down the whole node")
        } else {
            ("CPU", "a busy container can slow the others on its node")
        };
        let usage = pods
            .iter()
            .filter_map(|pod| inventory.usage_of(&pod.meta.key));
        let used = usage.map(|used| if is_memory { used.memory() } else { used.cpu() });
        let used = used.max();
        let exceeding = used.filter(|used| *used >= limit);
        let new = exceeding.map_or(limit, |used| used.times(2));
        match exceeding {
            None => chosen.push(edit.clone()),
            Some(used) => {
                // The user can change the value of the first edit.
                let position = if question.is_some() { chosen.len() } else { 0 };
                chosen.insert(position, set(edit.path.clone(), show(new)));
                question.get_or_insert(format!(
                    "a pod of {} uses {}, more than the usual {what} limit of {}: choose a limit that covers its use",
                    target.object.short(),
                    show(used),
                    show(limit)
                ));
            }
        }
        let container = target.container(name);
        let request = container
            .and_then(|container| quantity(&container.spec["resources"]["requests"][resource]));
        let basis = match request {
            _ if exceeding.is_some() => "twice what its pods use",
            Some(_) => {
                "the larger of the request times the profile's limit-ratio and the limit of a small workload"
            }
            None => "the limit of a small workload",
        };
        reason.push(format!(
            "Without a {what} limit, {risk}. {} is {basis}.",
            show(new)
        ));
        reason.extend(
            used.map(|used| format!("Its pods were last measured at up to {}.", show(used))),
        );
        is_guess |= used.is_none();
        if request.is_none() {
            notes.push(format!(
                "The container has no {what} request, so it will request its limit."
            ));
        }
        let mut ends = pods
            .iter()
            .filter_map(|pod| pod.status_of(name)?.last_termination());
        if is_memory && ends.any(|end| end.reason == "OOMKilled") {
            notes.push(format!(
                "{label} ran out of memory even without a limit, so a limit may get it killed more often."
            ));
        }
    }
    let summary = format!("Set the resource limits of {label}");
    let mut proposal = target.propose(summary, reason.join(" "), chosen)?;
    proposal.notes.extend(is_guess.then(|| guess_note(&label)));
    proposal.notes.extend(notes);
    match question {
        Some(question) => Err(NoFix::Choices {
            question,
            options: vec![proposal],
        }),
        None => Ok(proposal),
    }
}

fn limit_of(edit: &FieldEdit) -> Option<(&str, Quantity)> {
    match (edit.path.0.last()?, &edit.op) {
        (PathStep::Key(resource), EditOp::Set(value)) => {
            Some((resource.as_str(), quantity(value)?))
        }
        _ => None,
    }
}
