//! The step between the answer and the request: the change is planned again from the server.

use super::{ConfirmDialog, DialogState, command, confirm, open, plan_of};
use crate::{
    gate::{OperationPlan, PlanInputs, Work},
    inventory::Supplement,
    tui::{
        app::App,
        channel::Job,
        modal::{start::start_dry_run, state::Modal},
    },
};

/// What is shown meanwhile.
pub(in crate::tui::modal) const READING: &str = "reading the cluster again";

pub(in crate::tui::modal) fn inputs(app: &App, supplement: &Supplement) -> Box<PlanInputs> {
    Box::new(PlanInputs {
        inventory: command::inventory_for_commands(app).with_supplement(supplement),
        profile: app.profile.clone(),
        rules: app.rules.clone(),
        now: app.now,
    })
}

/// Requests the second plan of a change that was confirmed, or that needs no confirmation.
pub(super) fn request(app: &mut App, mut dialog: Box<ConfirmDialog>) {
    let shown = dialog.change.work();
    if shown.basis(&app.inventory).is_empty() && !shown.is_push() {
        return confirm(app, dialog);
    }
    let inputs = inputs(
        app,
        plan_of(shown).map_or(&Supplement::default(), |plan| plan.supplement()),
    );
    dialog.id = app.next_id();
    app.outbox
        .push(Job::PlanAgain(dialog.id, shown.clone(), inputs));
    app.modal = Some(Modal::Replanning(dialog));
}

/// Starts the change if its second plan does no more, and else asks about that plan.
pub(crate) fn on_planned(app: &mut App, id: u64, current: Result<Work, String>) {
    let is_awaited =
        |modal: &mut Modal| matches!(modal, Modal::Replanning(dialog) if dialog.id == id);
    let Some(Modal::Replanning(mut dialog)) = app.modal.take_if(is_awaited) else {
        return;
    };
    match current.map(|current| dialog.change.superseded_by(current)) {
        Ok(None) => confirm(app, dialog),
        Ok(Some(Work::Operation(plan))) => start_dry_run(app, *plan, dialog.opener.into_detour()),
        Ok(Some(Work::Command(typed))) => {
            command::on_assessed(app, typed.classification, typed.assessment)
        }
        Ok(Some(Work::Git(plan))) => open(app, plan.into_change().any(Work::Git), dialog.opener),
        Err(reason) => {
            dialog.change.outdate(&reason);
            let mut refused = ConfirmDialog::new(app, dialog.change, dialog.opener);
            refused.state = DialogState::Outdated;
            app.modal = Some(Modal::Confirm(refused));
        }
    }
}

/// Asks about the new plan of a change that met a conflict, unless the user has begun something else.
pub(crate) fn on_superseded(app: &mut App, plan: OperationPlan) {
    if !app.has_overlay() && app.input.is_none() {
        start_dry_run(app, plan, None);
    }
}
