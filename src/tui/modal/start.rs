//! The steps that lead to a confirmation: planning and the dry run.

use super::{
    operation::state::Detour,
    state::{ActionRequest, DryRunWait, Modal},
};
use crate::{
    gate::{GuestOptions, OperationPlan, plan_change, plan_guests},
    tui::{app::App, channel::Job},
};

/// Starts a requested action: plans it, and starts the dry run.
pub(crate) fn request_action(app: &mut App, request: ActionRequest) {
    if let Some(reason) = app.glass.seal() {
        app.notify(reason.to_string());
        return;
    }
    let inventory = &app.inventory;
    let profile = &app.profile;
    let objects = &request.objects;
    let resources = &request.resources;
    let supplement = &request.supplement;
    let action = request.operation;
    let planned = match request.snapshot.as_deref() {
        None => plan_change(
            inventory, supplement, profile, action, objects, resources, app.now,
        ),
        snapshot => {
            let options = GuestOptions {
                snapshot,
                ..GuestOptions::default()
            };
            plan_guests(inventory, profile, action, objects, options, app.now)
        }
    };
    let plan = match planned {
        Ok(plan) => plan.with_rules(&app.rules),
        Err(refusal) => {
            app.notify(refusal.to_string());
            return;
        }
    };

    start_dry_run(app, plan, None);
}

/// Starts the dry run of a plan.
pub(super) fn start_dry_run(app: &mut App, plan: OperationPlan, detour: Option<Detour>) {
    let id = app.next_id();
    let inputs = super::confirm::replan::inputs(app, plan.supplement());
    app.outbox
        .push(Job::DryRun(id, Box::new(plan.clone()), inputs));
    app.modal = Some(Modal::Waiting(Box::new(DryRunWait { id, plan, detour })));
}
