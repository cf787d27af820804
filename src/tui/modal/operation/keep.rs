//! Leaves the confirmation of a change to keep the volumes, which spares it the override.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::state::{Awaited, Detour, LeftChange};
use crate::{
    domain::Kind,
    gate::{
        Change, KeepOffer, Work,
        operation::{Operation, keep::cluster},
    },
    insight::volumes::keeping::is_kept,
    inventory::{Inventory, KeepChoice, Keeping},
    tui::app::App,
};

pub(in crate::tui::modal) fn is_key(key: KeyEvent) -> bool {
    (key.code, key.modifiers) == (KeyCode::Char('k'), KeyModifiers::CONTROL)
}

/// Returns what the dialog of a change offers to keep.
pub(in crate::tui::modal) fn offer(app: &App, change: &Change) -> Option<KeepOffer> {
    if change.is_refused() || app.glass.seal().is_some() {
        return None;
    }
    change.summary().volumes.keep_offer()
}

/// Leaves a change for the confirmation of keeping the volumes.
pub(in crate::tui::modal) fn leave(app: &mut App, work: Work, offer: KeepOffer) {
    let (operation, objects) = match &offer {
        KeepOffer::Volumes(pvcs) => (
            Operation::RETAIN_VOLUME,
            pvcs.iter().map(|pvc| Kind::Claim.at(pvc)).collect(),
        ),
        KeepOffer::All => (Operation::KEEP_VOLUMES, vec![cluster(&app.inventory)]),
    };
    let awaited = Awaited::Kept(offer);
    let detour = LeftChange::of(work).map(|change| Detour { change, awaited });
    super::offer(app, operation, &objects, detour);
}

/// Says what the console has yet to see of an offer that was taken.
pub(super) fn first_unkept(inventory: &Inventory, offer: &KeepOffer) -> Option<String> {
    let KeepOffer::Volumes(pvcs) = offer else {
        return (!inventory.keeps_volumes()).then(|| "the console has not seen the choice".into());
    };
    let pvcs = pvcs.iter().filter_map(|pvc| inventory.claims.get(pvc));
    let mut pvs = pvcs.filter_map(|pvc| inventory.volumes.find("", &pvc.volume));
    let unkept = pvs.find(|pv| !is_kept(pv))?;
    Some(format!(
        "the console has not seen Retain on PV {}",
        unkept.meta.name()
    ))
}

/// Takes over the stored choice, and reports a failure of the gate to follow it.
pub(crate) fn on_choice(app: &mut App, keeping: Keeping) {
    if let KeepChoice::Failing(reason) = &keeping.choice
        && keeping.choice != app.inventory.keeping().choice
    {
        app.notify(format!("volumes could not be kept: {reason}"));
    }
    app.inventory.set_keeping(keeping);
}
