//! Plans a change again when it is confirmed.

use super::{build, placeholder};
use crate::{
    domain::{Object, Profile, Time},
    inventory::Inventory,
    redbutton::{OperationPlan, model::app_preview::Preview},
};

/// Builds a plan for the same targets from the current inventory. Whether the action still applies to
/// them is left to the executor. Returns `None` if none of them is left.
pub(in crate::redbutton) fn replan(
    shown: &OperationPlan,
    inventory: &Inventory,
    profile: &Profile,
    now: Time,
) -> Option<OperationPlan> {
    let mut snapshots = shown.apps.shown.iter();
    let current = shown.targets.iter().filter_map(|target| {
        let preview = snapshots.next().map(|app| app.standing.preview.clone());
        let object = &target.object;
        let unread = || (!inventory.is_listed(&object.kind)).then(|| placeholder(object));
        let found = inventory.object(object).or_else(unread)?;
        Some((found, preview.unwrap_or_default()))
    });
    let (found, previews): (Vec<Object>, Vec<Preview>) = current.unzip();
    let (action, resources) = (shown.operation, &shown.apps.resources);
    build(
        inventory, profile, action, &found, &previews, resources, now,
    )
    .ok()
}
