//! The impact of what a storage operator destroys. The backup rule applies to it, kept or not.

use super::{
    backup::of_coverage, cascade, context::ImpactContext, format::names, ownership::EVERY_NAME,
};
use crate::{
    domain::{Kind, ObjectRef, Volume},
    gate::{
        DataAtRisk, ImpactLevel, OperationPlan, Tier,
        model::{data_effect::DeletedBy, plan::Certainty},
    },
    insight::volumes::{
        keeping::{bound_pvc, former_temporary_use, temporary_use},
        operators::{Destruction, POOL_KINDS, Storage, Transition, destructions, live_fields},
    },
};

/// Adds what is destroyed with a deleted object, or with a pool that goes with it.
///
/// A pool counts only if the change is known to delete it. Otherwise every command whose effect is not
/// computed would need the override on a cluster with LVM Storage, however well its volumes are kept.
pub(super) fn of_deletion(plan: &mut OperationPlan, cx: &ImpactContext<'_>, root: &ObjectRef) {
    if plan.certainty > Certainty::Known {
        let mut all = deleted_with(cx, root);
        all.retain(|destruction| destruction.storage == Storage::Volume);
        return all
            .iter()
            .for_each(|destruction| add(plan, cx, destruction));
    }
    of_named(plan, cx, root);
    let pools = POOL_KINDS
        .iter()
        .flat_map(|kind| cx.inventory.objects_of_kind(kind));
    for pool in pools.filter(|pool| pool != root && cx.deletion.includes(pool)) {
        of_named(plan, cx, &pool);
    }
}

/// Adds what is destroyed with an object that a change names, and may delete.
pub(super) fn of_named(plan: &mut OperationPlan, cx: &ImpactContext<'_>, object: &ObjectRef) {
    let mut objects = Vec::new();
    if object.key.name == EVERY_NAME {
        objects = cx.inventory.objects_of_kind(&object.kind);
    }
    // a wildcard that matches nothing known is judged as it stands
    if objects.is_empty() {
        objects.push(object.clone());
    }
    for object in &objects {
        for destruction in deleted_with(cx, object) {
            add(plan, cx, &destruction);
        }
    }
}

fn deleted_with(cx: &ImpactContext<'_>, object: &ObjectRef) -> Vec<Destruction> {
    destructions(Transition {
        object,
        before: &live_fields(cx.inventory, object),
        after: &serde_json::Value::Null,
    })
}

pub(super) fn add(plan: &mut OperationPlan, cx: &ImpactContext<'_>, destruction: &Destruction) {
    let inventory = cx.inventory;
    let storage = &destruction.storage;
    let mut pvs = destruction.volumes(inventory);
    pvs.retain(|pv| match bound_pvc(inventory, pv) {
        Some(pvc) => temporary_use(pvc).is_none(),
        None => former_temporary_use(pv).is_none(),
    });
    let are_pvs_unread = *storage != Storage::Volume && !inventory.is_listed(Kind::Volume.as_str());
    let is_certainly_lvm =
        *storage != Storage::Node || inventory.object(&destruction.object).is_some();
    if pvs.is_empty() && *storage != Storage::Disks && !(are_pvs_unread && is_certainly_lvm) {
        return;
    }
    let record = (destruction.object.clone(), destruction.effect.clone());
    if plan.destructions.contains(&record) {
        return;
    }
    plan.destructions.push(record);
    plan.raise_tier(Tier::Catastrophe);
    plan.add_impact(ImpactLevel::Loss, &destruction.effect);
    if *storage == Storage::Disks {
        return plan.require_override(DataAtRisk::Lost);
    }
    if pvs.is_empty() {
        return cascade::of_unread(plan, "PVs were not read");
    }
    let holders: Vec<String> = pvs.iter().map(|pv| describe(cx, pv)).collect();
    let text = format!("this destroys the data of {}, kept or not", names(&holders));
    if plan.impact.iter().any(|line| line.text == text) {
        return;
    }
    plan.add_impact(ImpactLevel::Loss, text);
    for pv in pvs {
        of_volume(plan, cx, pv, storage);
    }
}

fn describe(cx: &ImpactContext<'_>, pv: &Volume) -> String {
    let name = pv.meta.name();
    let size = pv.capacity.bytes();
    match (bound_pvc(cx.inventory, pv), &pv.claim) {
        (Some(pvc), _) => format!("PVC {} ({size})", pvc.meta.key),
        (None, Some((former, _))) => format!("PV {name} ({size}, of the former PVC {former})"),
        (None, None) => format!("PV {name} ({size})"),
    }
}

fn of_volume(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pv: &Volume, storage: &Storage) {
    let name = pv.meta.name();
    let pvc = pv
        .claim
        .as_ref()
        .and_then(|(key, _)| cx.inventory.claims.get(key));
    let Some(pvc) = pvc.filter(|pvc| pvc.volume == *name) else {
        plan.require_override(DataAtRisk::Lost);
        let text = format!("no backup: PV {name} has no PVC, and backups are looked up by PVC");
        return plan.add_impact(ImpactLevel::Loss, text);
    };
    let key = &pvc.meta.key;
    if plan
        .deleted_pvcs()
        .any(|known| known.pvc == *key && known.by == DeletedBy::Operator)
    {
        return;
    }
    // a snapshot lies in the same pool as its volume
    let backup = cx.backups.check_after(pvc, &|snapshot| {
        *storage != Storage::Volume || cx.deletion.includes_snapshot(snapshot)
    });
    of_coverage(plan, cx, pvc, DataAtRisk::Lost, backup);
    plan.set_deleted_by(key, DeletedBy::Operator);
}
