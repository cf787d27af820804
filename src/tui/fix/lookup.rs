//! Finds out whether the fix for the cause on the screen leads to a file.

use super::protocol::{FixJob, FixRequest};
use crate::{
    domain::{ObjectRef, Text},
    insight::diagnosis::Cause,
    tui::{
        app::{App, Screen},
        channel::Job,
    },
};

/// The search for the file of one cause.
pub(crate) struct FileLookup {
    id: u64,
    cause: Text,
    object: ObjectRef,
    is_found: bool,
}

impl FileLookup {
    fn is_for(&self, cause: &Cause) -> bool {
        *self.cause == *cause.id && self.object == cause.object
    }

    /// Whether the file of this cause has been found.
    pub(crate) fn has_found(&self, cause: &Cause) -> bool {
        self.is_found && self.is_for(cause)
    }
}

/// Requests the search for the selected cause of the diagnosis screen, once.
pub(crate) fn request(app: &mut App) {
    let Some(Screen::Guide(guide)) = app.stack.last() else {
        return;
    };
    let Some((diagnosis, cause)) = guide.diagnosis.as_ref().zip(guide.current()) else {
        return;
    };
    let is_requested = guide.file.as_ref().is_some_and(|file| file.is_for(cause));
    if is_requested {
        return;
    }
    let inventory = Box::new(app.inventory.clone());
    let diagnosis = Box::new(diagnosis.clone());
    let job = FixJob::Locate(inventory, diagnosis, guide.cause, app.now);
    let object = cause.object.clone();
    let cause = Text::from(&*cause.id);
    let id = app.next_id();
    app.outbox.push(Job::Fix(FixRequest { id, job }));
    if let Some(Screen::Guide(guide)) = app.stack.last_mut() {
        guide.file = Some(FileLookup {
            id,
            cause,
            object,
            is_found: false,
        });
    }
}

/// Applies the result of the search with this ID.
pub(super) fn on_reply(app: &mut App, id: u64, is_found: bool) {
    for screen in &mut app.stack {
        if let Screen::Guide(guide) = screen
            && let Some(file) = guide.file.as_mut().filter(|file| file.id == id)
        {
            file.is_found = is_found;
        }
    }
}
