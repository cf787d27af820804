//! A typed command that does what the console does too: its plan, so that its damage is worked out.

mod argocd;
mod kubectl;
mod kubectl_args;
mod proxmox;
mod resources;
mod selector;
pub(super) mod unplanned;

use super::Judgement;
use crate::{
    domain::{Profile, Time},
    inventory::Inventory,
    redbutton::{Plan, Refusal, Weight},
};

/// The plan of a line that is one command of a tool whose changes the console knows, on objects by name, by
/// label or all there are. Nothing for every other line.
///
/// # Errors
/// Why the console would not do it: one of the objects is gone, or held by something else.
pub fn as_plan(
    judgement: &Judgement,
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
) -> Option<Result<Plan, Refusal>> {
    if judgement.shell {
        return None;
    }
    let planned = if let Some(words) = proxmox::words(judgement) {
        proxmox::plan_of(&words, inventory, profile, now)?
    } else if judgement.parts.len() == 1 {
        let line = shlex::split(&judgement.line)?;
        let plan_of = match line.first()?.as_str() {
            "argocd" => argocd::plan_of,
            _ => kubectl::plan_of,
        };
        plan_of(&line, inventory, profile, now)?
    } else {
        return None;
    };
    Some(planned.map(|mut plan| {
        plan.commands = vec![judgement.line.clone()];
        plan.runs_as_typed = true;
        plan.at_least(judgement.tier);
        if !plan.verb.deploys() {
            let runs = "it runs as typed: its objects are not checked again just before";
            plan.fact(Weight::Caution, runs);
        }
        plan.sort();
        plan
    }))
}
