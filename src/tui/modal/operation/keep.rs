//! Leaves the confirmation of a change to keep the volumes, which spares it the override.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::{
    offer,
    state::{Detour, LeftChange},
};
use crate::{
    inventory::{KeepChoice, Keeping},
    redbutton::{
        Change, Work,
        operation::{Operation, keep::cluster},
    },
    tui::app::App,
};

/// Whether it is the key that keeps the volumes, and the dialog of this change offers it.
pub(in crate::tui::modal) fn is_key(key: KeyEvent, change: &Change) -> bool {
    (key.code, key.modifiers) == (KeyCode::Char('k'), KeyModifiers::CONTROL) && is_offered(change)
}

pub(in crate::tui::modal) fn is_offered(change: &Change) -> bool {
    change.summary().volumes.keeping.would_help && !change.is_refused()
}

/// Leaves a change for the confirmation of keeping the volumes.
pub(in crate::tui::modal) fn leave(app: &mut App, work: Work) {
    let detour = LeftChange::of(work).map(|change| Detour {
        change,
        missing: None,
        pauses: None,
    });
    let objects = [cluster(&app.inventory)];
    offer(app, Operation::KEEP_VOLUMES, &objects, detour);
}

/// Takes over the stored choice, and reports a failure of the gate to follow it.
pub(crate) fn on_choice(app: &mut App, keeping: Keeping) {
    if let KeepChoice::Failing(reason) = &keeping.choice {
        app.notify(format!("volumes could not be kept: {reason}"));
    }
    app.inventory.set_keeping(keeping);
}
