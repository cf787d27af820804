//! Leaves the confirmation of a change to make the backups that it lacks, and returns once they are
//! proven.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::{
    keep, offer,
    state::{Awaited, Detour, LeftChange, Stage},
};
use crate::{
    gate::{
        Change, Outcome, Work,
        command::{Assessment, judge_line},
        operation::{Inputs, backup::MissingBackups},
    },
    tui::{
        app::App,
        modal::{
            confirm::{command, plan_of},
            delete,
            start::request_action,
            state::{ActionRequest, AfterReading, Modal},
        },
    },
};

/// Seconds after the end of a backup within which the inventory must prove it.
const PROOF_SECONDS: i64 = 90;

/// Whether it is the key for "back up now". Letters go to the typed override, and tmux takes ctrl-b.
pub(in crate::tui::modal) fn is_key(key: KeyEvent) -> bool {
    key.code == KeyCode::Char('n') && key.modifiers == KeyModifiers::CONTROL
}

/// Returns the backups for whose lack a change needs the override, if there is a way to make one.
pub(in crate::tui::modal) fn missing(app: &App, change: &Change) -> Option<MissingBackups> {
    let missing = match (change.work(), plan_of(change.work())) {
        _ if change.is_refused() || app.glass.seal().is_some() => None,
        (_, Some(plan)) => MissingBackups::of_plan(plan, &app.inventory),
        (Work::Command(command), None) => MissingBackups::of_command(&command.assessment),
        _ => None,
    }?;
    let inputs = Inputs {
        missing_backups: Some(&missing),
        ..Inputs::new(&app.inventory, &app.profile, app.now)
    };
    let offers = missing
        .operation
        .offers(&inputs, &missing.objects, &app.rules);
    (!offers.plans.is_empty()).then_some(missing)
}

/// Leaves a change to offer the backups that it lacks.
pub(in crate::tui::modal) fn leave(app: &mut App, work: Work, missing: MissingBackups) {
    let Some(change) = LeftChange::of(work) else {
        return;
    };
    let operation = missing.operation;
    let objects = missing.objects.clone();
    let awaited = Awaited::Backups(missing);
    offer(app, operation, &objects, Some(Detour { change, awaited }));
}

/// Plans the change again and opens its confirmation. It never runs without one.
pub(in crate::tui::modal) fn return_to(app: &mut App, change: LeftChange) {
    match change {
        LeftChange::Operation(operation, objects, ..) if operation.is_guided() => {
            offer(app, operation, &objects, None)
        }
        LeftChange::Operation(operation, objects, ..) if operation.is_generic_deletion() => {
            delete::read_then(app, objects, AfterReading::Delete)
        }
        LeftChange::Operation(operation, objects, resources, snapshot) => {
            let request = ActionRequest {
                resources,
                snapshot,
                ..ActionRequest::new(operation, objects)
            };
            request_action(app, request);
        }
        LeftChange::Command(line) => {
            let classification = judge_line(&line, &app.registry);
            let inventory = command::inventory_for_commands(app);
            let assessment = Assessment::of(&classification, &inventory, &app.profile, app.now);
            if assessment.needs(&classification).confirmation {
                return command::ask(app, &line);
            }
            app.notify(
                "the command was not run: it no longer needs a confirmation, so enter it again",
            );
        }
    }
}

/// Handles the end of the operation with this ID, if the user still waits for it.
pub(crate) fn on_ended(app: &mut App, id: u64, outcome: &Result<Outcome, String>) {
    if let Some(Modal::Operation(dialog)) = &mut app.modal
        && matches!(dialog.stage, Stage::Running(awaited) if awaited == id)
    {
        dialog.stage = match outcome {
            Ok(Outcome::Done(_)) => Stage::Proving(app.now, String::new()),
            Ok(outcome) => Stage::Failed(outcome.describe()),
            Err(err) => Stage::Failed(err.clone()),
        };
    }
    await_proof(app);
}

/// Returns to the change if the inventory now proves its backups, or that volumes are kept.
pub(crate) fn await_proof(app: &mut App) {
    let Some(Modal::Operation(dialog)) = &mut app.modal else {
        return;
    };
    let (&Stage::Proving(ended, _), Some(detour)) = (&dialog.stage, &dialog.detour) else {
        return;
    };
    let unproven = match &detour.awaited {
        Awaited::Backups(missing) => missing.first_unproven(&app.inventory, &app.profile, app.now),
        Awaited::Pause(paused) => {
            let paused = app.inventory.apps.get(&paused.key);
            paused
                .is_some_and(|paused| paused.auto_sync.is_some())
                .then(|| "auto-sync is on".to_owned())
        }
        Awaited::Unpaused(vmis) => super::unpause::first_paused(&app.inventory, vmis),
        Awaited::Kept(offer) => keep::first_unkept(&app.inventory, offer),
    };
    if let Some(reason) = unproven {
        dialog.stage = if app.now.duration_since(ended).as_secs() < PROOF_SECONDS {
            Stage::Proving(ended, reason)
        } else {
            Stage::Failed(format!("it has ended, but is not proven: {reason}"))
        };
        return;
    }
    let detour = dialog.detour.take();
    app.modal = None;
    match detour.map(|detour| (detour.change, detour.awaited)) {
        // the user chose to keep the volumes and go on, so an approved command runs
        Some((LeftChange::Command(line), Awaited::Kept(_))) => command::ask(app, &line),
        Some((change, _)) => return_to(app, change),
        None => {}
    }
}
