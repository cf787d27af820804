//! Leaves the confirmation of a change that would power off a paused guest, to unpause that first.

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};

use super::state::{Awaited, Detour, LeftChange};
use crate::{
    domain::ObjectRef,
    gate::{
        Change, Work,
        operation::{Operation, VmOperation},
        plan_operation,
    },
    inventory::Inventory,
    tui::{
        App,
        modal::{confirm::plan_of, start::start_dry_run},
    },
};

pub(in crate::tui::modal) fn is_key(key: KeyEvent) -> bool {
    key.code == KeyCode::Char('t') && key.modifiers == KeyModifiers::CONTROL
}

/// Returns the paused VMIs that a change would power off. Another program's request is for that
/// change alone.
pub(in crate::tui::modal) fn offer(app: &App, change: &Change) -> Option<Vec<ObjectRef>> {
    if change.is_refused() || app.requests.is_open() || app.glass.seal().is_some() {
        return None;
    }
    let paused = &plan_of(change.work())?.paused;
    (!paused.is_empty()).then(|| paused.clone())
}

/// Opens the confirmation of the unpause, and afterwards that of the change.
pub(in crate::tui::modal) fn leave(app: &mut App, work: Work, vmis: Vec<ObjectRef>) {
    let unpause = Operation::Vm(VmOperation::Unpause);
    let planned = plan_operation(&app.inventory, &app.profile, unpause, &vmis, app.now);
    let awaited = Awaited::Unpaused(vmis);
    let detour = LeftChange::of(work).map(|change| Detour { change, awaited });
    match planned {
        Ok(plan) => start_dry_run(app, plan.with_rules(&app.rules), detour),
        Err(refusal) => app.notify(refusal.to_string()),
    }
}

/// Names a guest that the inventory still shows as paused.
pub(super) fn first_paused(inventory: &Inventory, vmis: &[ObjectRef]) -> Option<String> {
    let mut vmis = vmis.iter().filter_map(|vmi| inventory.vmis.get(&vmi.key));
    let paused = vmis.find(|vmi| vmi.is_paused())?;
    Some(format!("VM {} is paused", paused.meta.key))
}
