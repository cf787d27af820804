//! The delete key, and the reading of objects that the inventory lacks before they are changed.

use super::{
    action_menu,
    start::request_action,
    state::{ActionRequest, AfterReading, Modal, Reading},
};
use crate::{
    domain::ObjectRef,
    gate::{
        Refusal,
        operation::{GuestOperation, Operation},
    },
    inventory::Supplement,
    tui::{alerts::keys::silence_for, app::App, channel::Job, selection::marked_or_current},
};

/// Goes to the confirmation that deletes the marked rows, or the object under the cursor.
pub(crate) fn begin(app: &mut App) {
    let objects = marked_or_current(app);
    if let Some(reason) = app.glass.seal() {
        app.notify(reason.to_string());
        return;
    }
    read_then(app, objects, AfterReading::Delete);
}

/// Reads the objects that need it, and then continues.
pub(crate) fn read_then(app: &mut App, objects: Vec<ObjectRef>, then: AfterReading) {
    if !objects
        .iter()
        .any(|object| app.inventory.needs_supplement(object))
    {
        return proceed(app, objects, then, Supplement::default());
    }
    let id = app.next_id();
    let inventory = Box::new(app.inventory.clone());
    app.outbox
        .push(Job::Supplement(id, inventory, objects.clone()));
    app.modal = Some(Modal::Reading(Box::new(Reading { id, objects, then })));
}

/// Continues with the objects that were read, if the user still waits for them.
pub(crate) fn on_read(app: &mut App, id: u64, result: Result<Supplement, String>) {
    match (app.modal.take(), result) {
        (Some(Modal::Reading(reading)), Ok(supplement)) if reading.id == id => {
            proceed(app, reading.objects, reading.then, supplement);
        }
        (Some(Modal::Reading(reading)), Err(reason)) if reading.id == id => {
            // an alert can be silenced even if its object is gone or cannot be read
            if reading.then == AfterReading::Menu && silence_for(app, &reading.objects).is_some() {
                action_menu::open(app, reading.objects, Supplement::default());
            }
            app.notify(reason);
        }
        (other, _) => app.modal = other,
    }
}

fn proceed(app: &mut App, objects: Vec<ObjectRef>, then: AfterReading, supplement: Supplement) {
    if then == AfterReading::Menu {
        action_menu::open(app, objects, supplement);
        return;
    }
    match deletion_of(app, &objects, &supplement) {
        Ok(operation) => {
            let request = ActionRequest {
                supplement,
                ..ActionRequest::new(operation, objects)
            };
            request_action(app, request);
        }
        Err(refusal) => {
            app.notify(refusal.to_string());
        }
    }
}

/// The reason why a selection has no deletion.
#[derive(Debug, thiserror::Error)]
enum NoDeletion {
    #[error(transparent)]
    Refused(#[from] Refusal),
    #[error("only Kubernetes objects can be deleted")]
    NotKubernetes,
    #[error("the marked rows are not deleted in the same way: delete them separately")]
    Mixed,
}

/// Returns the one action that deletes all the objects.
fn deletion_of(
    app: &App,
    objects: &[ObjectRef],
    supplement: &Supplement,
) -> Result<Operation, NoDeletion> {
    let inventory = app.inventory.with_supplement(supplement);
    let mut actions = objects.iter().map(|object| match inventory.object(object) {
        Some(found) => Ok(Operation::deleting(&found)),
        // the planner refuses this, and names the tool to use
        None if object.is_guest() => Ok(Operation::Guest(GuestOperation::Destroy)),
        None => Err(NoDeletion::NotKubernetes),
    });
    let first = actions.next().ok_or(Refusal::Nothing)??;
    for operation in actions {
        if operation? != first {
            return Err(NoDeletion::Mixed);
        }
    }
    Ok(first)
}
