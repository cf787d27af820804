//! The steps that lead to a confirmation: planning, breaking the glass and the dry run.

use crossterm::event::KeyEvent;

use super::{
    operation::state::Detour,
    state::{ActionRequest, DryRunWait, Modal, PendingAction, ReasonDialog},
};
use crate::{
    redbutton::{DryRun, GuestOptions, OperationPlan, plan_change, plan_guests},
    tui::{
        app::App,
        channel::Job,
        keymap::action::{Act, KeyScope},
        widgets::text_area::Draft,
    },
};

/// Starts a requested action: plans it, asks to break the glass, then starts the dry run. Planning
/// comes first, so that nobody breaks the glass for an impossible action.
pub(crate) fn request_action(app: &mut App, request: ActionRequest) {
    if let Some(reason) = app.glass.seal() {
        app.notify(reason.to_string());
        return;
    }
    let (inventory, profile) = (&app.inventory, &app.profile);
    let (objects, resources) = (&request.objects, &request.resources);
    let (supplement, action) = (&request.supplement, request.operation);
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
    let change = plan.into_change(DryRun::None);
    if change.is_behind(&app.glass, app.now) {
        ask_reason(app, Some(PendingAction::Change(request)));
        return;
    }
    app.planned_with = request.supplement;
    start_dry_run(app, change.into_work(), None);
}

/// Starts the dry run of a plan.
pub(super) fn start_dry_run(app: &mut App, plan: OperationPlan, detour: Option<Detour>) {
    let id = app.next_id();
    app.outbox.push(Job::DryRun(id, Box::new(plan.clone())));
    app.modal = Some(Modal::Waiting(Box::new(DryRunWait { id, plan, detour })));
}

/// Opens the dialog that asks for the reason.
pub(crate) fn ask_reason(app: &mut App, pending: Option<PendingAction>) {
    app.modal = Some(Modal::Reason(Box::new(ReasonDialog {
        draft: Draft::default(),
        pending,
    })));
}

/// Whether `key` is bound to the glass action.
pub(super) fn is_glass_key(app: &App, key: KeyEvent) -> bool {
    app.keys.act(key, KeyScope::Lists) == Some(Act::Glass)
}
