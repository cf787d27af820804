//! The confirmation dialog for a plan, from the dry run to execution.

use crossterm::event::KeyEvent;

use super::{
    command,
    input::{ConfirmInput, KeyOutcome, Requirements},
};
use crate::{
    redbutton::{
        ChangePlan, Confirmed, DataChanged, DryRun, GateError, Plan, Preflighted, Tier,
        command::check_plan_again,
    },
    tui::{
        app::App,
        channel::Request,
        modal::{
            operation::backup,
            start::{ask_reason, is_glass_key},
            state::{Modal, PendingAction, PlanDialog},
        },
        msg::Effect,
        requests,
    },
};

impl PlanDialog {
    /// Whether `y` alone confirms the change.
    pub(in crate::tui::modal) fn is_low_risk(&self) -> bool {
        self.preflighted.plan().tier <= Tier::Nudge
    }

    /// Whether the user must type a confirmation text.
    pub(in crate::tui::modal) fn needs_typed_text(&self) -> bool {
        !self.preflighted.plan().typed().is_empty() && !self.is_refused()
    }

    /// Whether the server rejected the dry run, so that there is nothing to confirm.
    pub(in crate::tui::modal) fn is_refused(&self) -> bool {
        matches!(self.preflighted.dry_run(), DryRun::Refused(_))
    }

    /// Returns the plan if the closed glass blocks it.
    pub(in crate::tui::modal) fn behind_glass(&self, app: &App) -> Option<&ChangePlan> {
        let preflighted = &self.preflighted;
        let gate_error = preflighted.objection(&app.glass, &self.answer.typed, app.now);
        (gate_error == Some(GateError::Glass) && !self.is_outdated).then_some(&self.shown)
    }
}

/// Opens the dialog after the dry run has finished.
pub(crate) fn open(app: &mut App, plan: ChangePlan, dry_run: DryRun) {
    let (id, ways) = (app.next_id(), plan.git_ways());
    if !ways.is_empty() {
        let inventory = Box::new(app.inventory.clone());
        app.outbox.push(Request::GitWays(id, inventory, ways));
    }
    app.modal = Some(Modal::Confirm(Box::new(PlanDialog {
        id,
        preflighted: Preflighted::new(plan.plan.clone(), dry_run, app.now),
        shown: plan,
        is_outdated: false,
        answer: ConfirmInput::default(),
    })));
}

/// Shows the files that were looked up for the dialog with this ID, if it is still open.
pub(crate) fn on_git_ways(app: &mut App, id: u64, texts: Vec<String>) {
    if let Some(Modal::Confirm(dialog)) = &mut app.modal
        && dialog.id == id
    {
        dialog.preflighted.reword_git_ways(texts);
    }
}

/// Handles a key in the dialog.
pub(crate) fn key(app: &mut App, key: KeyEvent, mut dialog: Box<PlanDialog>) -> Vec<Effect> {
    if is_glass_key(app, key)
        && let Some(plan) = dialog.behind_glass(app)
    {
        let plan = Box::new(plan.clone());
        ask_reason(app, Some(PendingAction::Plan(plan)));
        return Vec::new();
    }
    if backup::is_key(key)
        && let Some(missing) = dialog.missing_backups(app)
    {
        backup::for_plan(app, &dialog, missing);
        return Vec::new();
    }
    let requirements = Requirements {
        typed_text: dialog.needs_typed_text(),
        low_risk: dialog.is_low_risk(),
    };
    match dialog.answer.press(key, requirements) {
        KeyOutcome::Cancel => {
            app.notify("cancelled: nothing was changed");
            return Vec::new();
        }
        KeyOutcome::Confirm => return confirm(app, *dialog),
        KeyOutcome::Pending => {
            dialog.answer.proceed &= !dialog.is_refused();
            app.modal = Some(Modal::Confirm(dialog));
        }
    }
    Vec::new()
}

fn confirm(app: &mut App, dialog: PlanDialog) -> Vec<Effect> {
    let PlanDialog {
        id,
        preflighted,
        shown,
        is_outdated,
        mut answer,
    } = dialog;
    match preflighted.confirm(&app.glass, &answer.typed, app.now) {
        Ok(confirmed) => match check_again(app, &shown) {
            Ok(()) if confirmed.plan().runs_as_typed => command::run(app, confirmed.into()),
            Ok(()) => Vec::from_iter(execute(confirmed, app)),
            Err(changed) => {
                show_difference(app, confirmed.plan(), &changed);
                Vec::new()
            }
        },
        Err(rejected) => {
            answer.refused();
            app.modal = Some(Modal::Confirm(Box::new(PlanDialog {
                id,
                preflighted: rejected.0,
                shown,
                is_outdated,
                answer,
            })));
            Vec::new()
        }
    }
}

fn check_again(app: &App, shown: &ChangePlan) -> Result<(), DataChanged> {
    let inventory = if shown.runs_as_typed {
        command::inventory_for_commands(app)
    } else {
        app.inventory.with_supplement(&app.planned_with)
    };
    check_plan_again(shown, &inventory, &app.profile, app.now)
}

/// Opens a dialog that cannot be confirmed.
fn show_difference(app: &mut App, shown: &Plan, changed: &DataChanged) {
    let plan = Plan {
        impact: changed.lines(),
        ..shown.clone()
    };
    let refusal = DryRun::Refused(changed.to_string());
    app.modal = Some(Modal::Confirm(Box::new(PlanDialog {
        id: app.next_id(),
        shown: plan.clone().into(),
        preflighted: Preflighted::new(plan, refusal, app.now),
        is_outdated: true,
        answer: ConfirmInput::default(),
    })));
}

fn execute(confirmed: Confirmed, app: &mut App) -> Option<Effect> {
    let id = app.next_id();
    let who = requests::claim(app, id)?;
    app.tray.begin(id, confirmed.plan(), app.now);
    app.notes
        .begin_plan(id, confirmed.plan(), confirmed.reason());
    Some(Effect::Execute {
        id,
        confirmed: Box::new(confirmed),
        who,
    })
}
