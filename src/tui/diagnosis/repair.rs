//! Takes the step that is left of a repair.

use crate::{
    domain::ObjectRef,
    gate::{
        SyncOptions,
        operation::{AppOperation, JobOperation, Operation, PodOperation, StorageOperation},
    },
    insight::{
        diagnosis::Conclusion,
        repair::{RepairProgress, RepairStep},
    },
    tui::{
        App,
        app::Screen,
        checkout,
        modal::{start::request_action, state::ActionRequest},
        selection::current,
    },
};

/// Returns the step for the diagnosis on the screen or for the selected incident, with its Application.
pub(crate) fn selected(app: &App) -> Option<(RepairStep, &ObjectRef)> {
    let diagnosis: &Conclusion = match app.stack.last() {
        Some(Screen::Guide(guide)) if guide.cause == 0 => guide.diagnosis.as_ref()?,
        Some(Screen::Table(_)) | None => app.scans.found.as_ref()?.diagnoses.get(&current(app)?)?,
        Some(_) => return None,
    };
    // The step of the last scan may have been taken since.
    let fix = &diagnosis.repair.as_ref()?.fix;
    let current = RepairProgress::of(fix.clone(), &app.inventory, app.now);
    Some((current.hold_up.step?, &fix.app))
}

/// Takes a step to the gate.
pub(crate) fn begin(app: &mut App, step: RepairStep, application: &ObjectRef) {
    let (operation, object) = match step {
        RepairStep::Push => return checkout::update::push(app, Some(application)),
        RepairStep::Refresh(object) => (Operation::App(AppOperation::Refresh), object),
        RepairStep::Sync(object) => (
            Operation::App(AppOperation::Sync(SyncOptions::default())),
            object,
        ),
        RepairStep::Terminate(object) => (Operation::App(AppOperation::Terminate), object),
        RepairStep::DeletePvc(object) => (Operation::Storage(StorageOperation::DeletePvc), object),
        RepairStep::ReplaceJob(object) => (Operation::Job(JobOperation::Delete), object),
        RepairStep::ReplaceStatefulSet(object) => (Operation::DELETE_ALONE, object),
        RepairStep::ReplacePod(object) => (Operation::Pod(PodOperation::Delete), object),
        RepairStep::RunCronJob(object) => (Operation::Job(JobOperation::Trigger), object),
    };
    request_action(app, ActionRequest::new(operation, vec![object]));
}
