//! The choice among the ways of a guided operation, and the start of any confirmed one.

pub(crate) mod backup;
pub(crate) mod keep;
pub(super) mod pause;

pub(super) mod silence;
pub(crate) mod state;
pub(super) mod unpause;
pub(super) mod view;

use crossterm::event::{KeyCode, KeyEvent};

use super::{UNBOUND_KEY, start::start_dry_run, state::Modal};
use crate::{
    domain::ObjectRef,
    gate::{
        Authorized, OperationPlan, Tier,
        operation::{Inputs, Offers, Operation},
    },
    tui::{app::App, channel::Job, fix, requests},
};
use state::{Awaited, Choice, Detour, Entry, OperationDialog, Stage};

fn show(app: &mut App, stage: Stage, detour: Option<Detour>) {
    app.modal = Some(Modal::Operation(Box::new(OperationDialog {
        stage,
        detour,
    })));
}

/// Starts an operation from the menu.
pub(crate) fn begin(app: &mut App, operation: Operation, objects: &[ObjectRef]) {
    offer(app, operation, objects, None);
}

/// Plans an operation, and shows its ways unless there is nothing to choose or to explain.
fn offer(app: &mut App, operation: Operation, objects: &[ObjectRef], detour: Option<Detour>) {
    if let Some(reason) = app.glass.seal() {
        return app.notify(reason.to_string());
    }

    let mut choice = Choice {
        operation,
        objects: objects.to_vec(),
        offers: offers(app, operation, objects, detour.as_ref()),
        cursor: 0,
    };
    if choice.entries().count() == 1 && choice.offers.obstacles.is_empty() {
        return start_dry_run(app, choice.offers.plans.remove(0), detour);
    }
    show(app, Stage::Choosing(choice), detour);
}

fn offers(
    app: &App,
    operation: Operation,
    objects: &[ObjectRef],
    detour: Option<&Detour>,
) -> Offers {
    let missing = match detour.map(|detour| &detour.awaited) {
        Some(Awaited::Backups(missing)) => Some(missing),
        _ => None,
    };
    let inputs = Inputs {
        inventory: &app.inventory,
        profile: &app.profile,
        now: app.now,
        missing_backups: missing,
        silence: None,
    };
    operation.offers(&inputs, objects, &app.rules)
}

/// Updates the options of an open dialog, because one can become possible when more objects have
/// been read. The selected option stays selected if it is still offered.
pub(crate) fn refresh_choice(app: &mut App) {
    let Some(Modal::Operation(dialog)) = &app.modal else {
        return;
    };
    let Stage::Choosing(choice) = &dialog.stage else {
        return;
    };
    let offers = offers(
        app,
        choice.operation,
        &choice.objects,
        dialog.detour.as_ref(),
    );
    let selected = choice.selected().map(|entry| entry.label());
    if let Some(Modal::Operation(dialog)) = &mut app.modal
        && let Stage::Choosing(choice) = &mut dialog.stage
    {
        choice.offers = offers;
        let is_selected = |entry: Entry<'_>| Some(entry.label()) == selected;
        let cursor = choice.entries().position(is_selected);
        choice.cursor = cursor.unwrap_or(0);
    }
}

/// Handles a key in any stage.
pub(super) fn key(app: &mut App, key: KeyEvent, dialog: OperationDialog) {
    let OperationDialog { stage, detour } = dialog;
    match (stage, key.code) {
        (Stage::Running(_) | Stage::Proving(..), KeyCode::Esc) => {
            app.notify("no longer waiting: nothing was deleted, and what was started continues");
        }
        (Stage::Failed(_), KeyCode::Esc) => app.notify("nothing was deleted"),
        (_, KeyCode::Esc) => cancel(app, detour),
        (Stage::Failed(_), KeyCode::Char('r')) => cancel(app, detour),
        (Stage::Drafting(form), _) => silence::key(app, key, form),
        (Stage::Choosing(choice), code) => choose(app, code, choice, detour),
        (stage, _) => {
            app.notify(UNBOUND_KEY);
            show(app, stage, detour);
        }
    }
}

/// Closes the dialog, and returns to the change that was left for it.
pub(super) fn cancel(app: &mut App, detour: Option<Detour>) {
    if let Some(detour) = detour {
        return backup::return_to(app, detour.change);
    }
    app.notify("cancelled: nothing was changed");
}

fn choose(app: &mut App, code: KeyCode, mut choice: Choice, detour: Option<Detour>) {
    if code == KeyCode::Enter
        && let Some(entry) = choice.selected()
    {
        return match entry.in_git {
            Some(rollback) => fix::update::open_undo(app, rollback.undo.clone()),
            None => start_dry_run(app, entry.plan.clone(), detour),
        };
    }
    let count = choice.entries().count();
    match code {
        KeyCode::Up | KeyCode::Char('k') => choice.cursor = choice.cursor.saturating_sub(1),
        KeyCode::Down | KeyCode::Char('j') => {
            choice.cursor = (choice.cursor + 1).min(count.saturating_sub(1));
        }
        _ => app.notify(UNBOUND_KEY),
    }
    show(app, Stage::Choosing(choice), detour);
}

/// Starts a confirmed operation.
pub(super) fn execute(app: &mut App, confirmed: Authorized<OperationPlan>, detour: Option<Detour>) {
    let id = app.next_id();
    let plan = confirmed.work();
    let authorization = confirmed.authorization();
    let reason = authorization.reason();
    let who = if plan.operation.is_guided() {
        if plan.tier > Tier::Nudge {
            app.notes
                .begin_task(id, &authorization.summary().title, reason);
        }
        let title = format!("{} ({})", plan.title(), plan.way);
        app.tray.begin_titled(id, title, app.now);
        // no other program can request it, so an open request is for the change that was left
        app.inventory.identity.user.to_string()
    } else {
        let Some(who) = requests::claim(app, id) else {
            return;
        };
        app.notes.begin_plan(id, plan, reason);
        app.tray.begin(id, plan, app.now);
        who
    };
    if let Some(mut detour) = detour {
        // the way may not be possible for all of them
        if let Awaited::Backups(missing) = &mut detour.awaited {
            let targets = plan.targets.iter();
            missing.objects = targets.map(|target| target.object.clone()).collect();
        }
        show(app, Stage::Running(id), Some(detour));
    }
    let inputs = super::confirm::replan::inputs(app, plan.supplement());
    let confirmed = Box::new(confirmed);
    app.outbox.push(Job::Execute {
        id,
        confirmed,
        inputs,
        who,
    });
}
