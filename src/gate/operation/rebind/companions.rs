//! The other volumes that must come back before a pod starts, so that it never runs on half its data.

use std::sync::Arc;

use super::{Obstacle, Rebind, rebind};
use crate::{
    domain::{Key, Time, Volume},
    gate::{ImpactLevel, ImpactLine, operation::step::Inputs},
    insight::volumes::{
        keeping::temporary_use,
        released::{awaiting_release, is_displaced, is_reserved, predecessors, replacement},
        terminating::mounted_with,
    },
    inventory::Inventory,
};

/// Volumes that lost their PVCs within this many seconds lost them to the same mistake.
const TOGETHER: i64 = 3600;

/// Adds the rebinds for the other PVCs of the same pods. Returns a warning for each that is in doubt.
pub(super) fn add(inputs: &Inputs<'_>, all: &mut Vec<Rebind>) -> Result<Vec<ImpactLine>, Obstacle> {
    let inventory = inputs.inventory;
    let mut warnings = Vec::new();
    let mut next = 0;
    while let Some(first) = all.get(next) {
        let mut found = Vec::new();
        for key in mounted_with(inventory, &first.to.pvc) {
            if all.iter().any(|rebind| rebind.to.pvc == key) {
                continue;
            }
            match lost_volumes(inventory, &key).as_slice() {
                [] if first.is_to_former_pvc() && !is_displaced(&first.volume) => {}
                [] => warnings.push(format!(
                    "its pods also mount PVC {key}, which stays as it is"
                )),
                [pv] if belongs_with(inventory, first, pv, &key) => {
                    found.push(rebind(inputs, &pv.reference(), None)?)
                }
                others => {
                    let names: Vec<&str> =
                        others.iter().map(|pv| pv.meta.name().as_str()).collect();
                    warnings.push(format!("its pods start without the earlier data of PVC {key}. To get that too, also name PV {} in the command", names.join(" or ")));
                }
            }
        }
        all.append(&mut found);
        next += 1;
    }
    Ok(warnings
        .into_iter()
        .map(|text| ImpactLine::new(ImpactLevel::Caution, text))
        .collect())
}

/// The volumes that a PVC has lost, or is about to lose.
fn lost_volumes<'a>(inventory: &'a Inventory, key: &Key) -> Vec<&'a Arc<Volume>> {
    let mut former = predecessors(inventory, key);
    if let Some(reserved) = former.iter().find(|pv| is_reserved(pv)) {
        return vec![reserved];
    }
    match inventory.claims.get(key) {
        Some(pvc) if temporary_use(pvc).is_some() => return Vec::new(),
        Some(pvc) if pvc.meta.deleting.is_some() => {
            return Vec::from_iter(inventory.volumes.find("", &pvc.volume));
        }
        Some(pvc) if pvc.phase == "Bound" => {
            former.retain(|pv| replacement(inventory, pv).is_some())
        }
        _ => {}
    }
    let unreleased = awaiting_release(inventory, key).into_iter();
    former.extend(unreleased.filter(|pv| !is_displaced(pv)));
    former
}

/// A volume that was left at another time may have been left on purpose.
fn belongs_with(inventory: &Inventory, first: &Rebind, pv: &Volume, key: &Key) -> bool {
    let are_close = |one: Option<Time>, other: Option<Time>| {
        one.zip(other)
            .is_some_and(|(one, other)| one.duration_since(other).as_secs().abs() <= TOGETHER)
    };
    let created = |key: &Key| inventory.claims.get(key)?.meta.created.time();
    let were_lost_together = (first.volume.phase != "Bound" || first.awaits_release)
        && !is_displaced(&first.volume)
        && (are_close(first.volume.phase_since, pv.phase_since)
            || are_close(created(&first.to.pvc), created(key)));
    is_reserved(pv) || replacement(inventory, pv).is_none() || were_lost_together
}
