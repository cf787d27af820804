//! Warns of a PVC that comes back to Git, as after a revert, while its data is not coming back with it.

use super::{Changed, CheckKind, ObjectResult, Syncs};
use crate::{
    domain::{Key, Kind, edit::FieldPath, json::text},
    insight::volumes::{
        keeping::is_kept,
        released::predecessors,
        terminating::{is_being_deleted, is_losing_data},
    },
    inventory::Inventory,
};

/// Returns a warning for each such PVC.
pub(crate) fn examine(syncs: &Syncs, inventory: &Inventory) -> Vec<ObjectResult> {
    let is_new_pvc = |change: &Changed<'_>| {
        change.sync.is_here
            && change.before.is_null()
            && change.object().kind == Kind::Claim.as_str()
    };
    let warning = |change: Changed<'_>| {
        let named_volume = text(&change.after["spec"]["volumeName"]);
        let reason = missing_step(inventory, &change.object().key, named_volume)?;
        let result = change.refused(CheckKind::Validation, reason);
        Some(result.warning().at(FieldPath::default()))
    };
    syncs
        .changed()
        .filter(is_new_pvc)
        .filter_map(warning)
        .collect()
}

/// Says what the user has to do besides the push, so that the PVC has its data.
fn missing_step(inventory: &Inventory, pvc: &Key, named_volume: &str) -> Option<String> {
    let rebind = format!("`redbutton volumes rebind {pvc}`");
    if let Some(live) = inventory.claims.get(pvc) {
        let has_kept_volume = inventory
            .volumes
            .find("", &live.volume)
            .is_some_and(|pv| is_kept(pv));
        return if is_losing_data(inventory, live) {
            Some(format!(
                "it is being deleted with its data, and this push does not cancel that. First run `redbutton volumes keep {pvc}`, and then {rebind}"
            ))
        } else if is_being_deleted(inventory, live) && has_kept_volume {
            Some(format!(
                "it is being deleted, and this push does not cancel that. To use its kept volume again, run {rebind}"
            ))
        } else {
            None
        };
    }
    let kept = predecessors(inventory, pvc);
    let newest = kept.first()?.meta.name();
    if named_volume.is_empty() {
        Some(format!(
            "it gets a new volume, while PV {newest} is kept with its earlier data. To use that data, run {rebind}"
        ))
    } else if kept.iter().any(|pv| pv.meta.name() == named_volume) {
        Some(format!(
            "it stays Pending until you run {rebind}, because PV {named_volume} is released"
        ))
    } else {
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{
        check::rules::future::empty_cluster,
        domain::{Claim, Meta, Object, Time, Volume},
    };

    fn pvc() -> Key {
        Key::new("shop", "data")
    }

    fn cluster_with_volume(reclaim: &str, phase: &str) -> Inventory {
        let volume = Volume {
            meta: Meta {
                key: Key::new("", "pv-1"),
                ..Meta::default()
            },
            reclaim: reclaim.into(),
            phase: phase.into(),
            claim: Some((pvc(), "uid-1".into())),
            ..Volume::default()
        };
        let mut inventory = empty_cluster(Time::UNIX_EPOCH);
        inventory.put(Object::Volume(volume.into()));
        inventory
    }

    fn cluster_with_pvc(reclaim: &str, deleted: Option<Time>) -> Inventory {
        let claim = Claim {
            meta: Meta {
                key: pvc(),
                deleting: deleted.into(),
                ..Meta::default()
            },
            volume: "pv-1".into(),
            ..Claim::default()
        };
        let mut inventory = cluster_with_volume(reclaim, "Bound");
        inventory.put(Object::Claim(claim.into()));
        inventory
    }

    #[test]
    fn a_revert_does_not_cancel_a_deletion() {
        let step = |reclaim, deleted| missing_step(&cluster_with_pvc(reclaim, deleted), &pvc(), "");
        let deleted = Some(Time::constant(1000, 0));
        assert!(
            step("Delete", deleted)
                .unwrap()
                .contains("First run `redbutton volumes keep shop/data`")
        );
        assert!(
            step("Retain", deleted)
                .unwrap()
                .contains("kept volume again, run `redbutton volumes rebind shop/data`")
        );
        assert_eq!(step("Delete", None), None);
    }

    #[test]
    fn a_kept_volume_does_not_come_back_by_itself() {
        let inventory = cluster_with_volume("Retain", "Released");
        let step = |named_volume| missing_step(&inventory, &pvc(), named_volume);
        assert!(
            step("")
                .unwrap()
                .contains("new volume, while PV pv-1 is kept")
        );
        assert!(step("pv-1").unwrap().contains("stays Pending"));
        assert_eq!(step("pv-2"), None);
        assert_eq!(
            missing_step(&inventory, &Key::new("shop", "cache"), ""),
            None
        );
        assert_eq!(
            missing_step(&cluster_with_volume("Delete", "Released"), &pvc(), ""),
            None
        );
    }
}
