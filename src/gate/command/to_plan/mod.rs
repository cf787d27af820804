//! Turns a typed command into a plan, so that it gets the same impact and confirmation.

mod argocd;
mod changes;
mod destroyed_paths;
mod exec;
pub(super) mod extent;
mod kubectl;
mod kubectl_args;
mod kubectl_reach;
mod manifests;
mod patch;
mod proxmox;
mod resources;
pub(super) mod unplanned;
pub(super) mod write_scope;

use super::{
    Classification, judge_line,
    normalize::{Context, commands, single},
};
use crate::{
    domain::{ObjectRef, Profile, Time},
    gate::{
        ImpactLevel, ImpactLine, OperationPlan, Refusal, Tier, operation::Inputs, planner::caused,
    },
    inventory::Inventory,
    journal::Registry,
};

pub(super) use kubectl::plan_remaining;
pub(super) use kubectl_reach::of_refused;

/// Plans a line that is a single known command on objects selected by name, by label or with
/// `--all`. Returns `None` for any other line.
pub fn plan_command(
    classification: &Classification,
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
) -> Option<Result<OperationPlan, Refusal>> {
    if classification.shell {
        return None;
    }
    let planned = if let Some(words) = proxmox::guest_command_args(classification) {
        proxmox::plan_of(&words, inventory, profile, now)?
    } else {
        let command = single(classification, Context::of(inventory))?;
        let plan_of = match command.tool.as_str() {
            "argocd" => argocd::plan_of,
            _ => kubectl::plan_of,
        };
        plan_of(&command.words(), inventory, profile, now)?
    };
    Some(planned.map(|mut plan| {
        plan.commands = vec![classification.line.clone()];
        plan.runs_as_typed = true;
        let command = single(classification, Context::of(inventory));
        let call = command.as_ref().and_then(|command| command.call());
        plan.premises.has_all_namespaces =
            call.is_some_and(|call| extent::scope(&call).all_namespaces);
        // a selector also matches the pods that are already terminating, which have no plan
        if plan.operation.deletes_target() && command.is_some_and(|command| command.is_kubectl()) {
            let scopes = write_scope::of_line(classification, inventory, Context::of(inventory));
            plan.scopes.extend(scopes.all);
            caused::add_scoped_pvcs(&Inputs::new(inventory, profile, now), &mut plan);
        }
        // the catalog cannot know that a pod comes back by itself
        let is_replaced = plan.operation.deletes_target() && plan.is_routine();
        if !is_replaced || classification.tier > Tier::Destroy {
            plan.raise_tier(classification.tier);
        }
        if !plan.operation.deploys() {
            let warning = "the command runs as typed, so its requests have no preconditions";
            plan.impact
                .push(ImpactLine::new(ImpactLevel::Caution, warning).in_details());
        }
        plan.sort();
        plan
    }))
}

/// Returns the first object of a line that is a single `oc edit` or `kubectl edit`.
pub(crate) fn edited_object(
    classification: &Classification,
    inventory: &Inventory,
) -> Option<ObjectRef> {
    let words = single(classification, Context::of(inventory))?.words();
    let command = kubectl_args::KubectlCommand::parse(&words)?;
    command.edited(inventory)?.into_iter().next()
}

/// Whether a command line drains a node.
pub(in crate::gate) fn is_drain(line: &str) -> bool {
    let all = commands(&judge_line(line, &Registry::default()), Context::Any);
    let mut calls = all
        .iter()
        .filter(|command| command.is_kubectl())
        .filter_map(|command| command.call());
    calls.any(|call| matches!(call.words[..], ["drain", ..] | ["adm", "drain", ..]))
}
