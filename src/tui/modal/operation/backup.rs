//! Leaves the confirmation of a change to make the backups that it lacks, and returns once they are
//! proven.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::{
    offer,
    state::{Detour, LeftChange, Stage},
};
use crate::{
    redbutton::{
        Change, Outcome, Work,
        command::{Assessment, judge_line},
        operation::backup::MissingBackups,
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

/// Returns the backups for whose lack a change needs the override.
pub(in crate::tui::modal) fn missing(app: &App, change: &Change) -> Option<MissingBackups> {
    match (change.work(), plan_of(change.work())) {
        _ if change.is_refused() => None,
        (_, Some(plan)) => MissingBackups::of_plan(plan, &app.inventory),
        (Work::Command(command), None) => MissingBackups::of_command(&command.assessment),

        _ => None,
    }
}

/// Leaves a change to offer the backups that it lacks.
pub(in crate::tui::modal) fn leave(app: &mut App, work: Work, missing: MissingBackups) {
    let Some(change) = LeftChange::of(work) else {
        return;
    };
    let (operation, objects) = (missing.operation, missing.objects.clone());
    let missing = Some(missing);
    offer(
        app,
        operation,
        &objects,
        Some(Detour {
            change,
            missing,
            pauses: None,
        }),
    );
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
            let judgement = judge_line(&line, &app.registry);
            let inventory = command::inventory_for_commands(app);
            let assessment = Assessment::of(&judgement, &inventory, &app.profile, app.now);
            if assessment.needs(&judgement).confirmation {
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
    let unproven = match &detour.missing {
        Some(missing) => missing.first_unproven(&app.inventory, &app.profile, app.now),
        None if detour.pauses.is_some() => {
            let mut apps = detour
                .pauses
                .iter()
                .filter_map(|it| app.inventory.apps.get(&it.key));
            apps.any(|it| it.auto_sync.is_some())
                .then(|| "auto-sync is on".to_owned())
        }
        None => {
            let is_on = app.inventory.keeps_volumes();
            (!is_on).then(|| "the console has not seen the choice".to_owned())
        }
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
    if let Some(detour) = detour {
        return_to(app, detour.change);
    }
}
