//! The impact of deleting a CRD, or a storage operator's record of a volume.

use super::{backup::of_backup, context::ImpactContext, format::names, ownership::CRD};
use crate::{
    domain::{ObjectRef, counted},
    redbutton::{DataAtRisk, ImpactLevel, OperationPlan, Tier, model::prediction::Prediction},
};

/// Adds the objects that are deleted with the CRD of this name.
pub(super) fn of_crd(plan: &mut OperationPlan, cx: &ImpactContext<'_>, crd: &str) {
    plan.raise_tier(Tier::Catastrophe);
    let kind = cx.inventory.kind_of_crd(crd).map(|kind| kind.name);
    let objects = kind
        .iter()
        .flat_map(|kind| cx.inventory.objects_of_kind(kind));
    let objects: Vec<ObjectRef> = objects.collect();
    let keys: Vec<String> = objects
        .iter()
        .map(|object| object.key.to_string())
        .collect();
    let listed = kind.filter(|kind| cx.inventory.is_listed(kind));
    if listed.is_none() || !objects.is_empty() {
        plan.predict(ObjectRef::new(CRD, "", crd), Prediction::LosesContents);
    }
    match listed {
        Some(kind) if objects.is_empty() => plan.add_impact(
            ImpactLevel::Loss,
            format!("the kind {kind} is removed; it has no objects"),
        ),
        Some(kind) => {
            let count = counted(objects.len(), "object");
            plan.add_impact(
                ImpactLevel::Loss,
                format!("the kind {kind} is removed with {count}: {}", names(&keys)),
            );
        }
        None => plan.add_impact(
            ImpactLevel::Unknown,
            "not checked: which objects the kind has",
        ),
    }
    for object in &objects {
        of_backing_volume(plan, cx, object);
    }
}

/// Adds the data behind an object such as Longhorn's Volume or TopoLVM's LogicalVolume, which is named
/// after its PV. The operator removes the data with it, whatever the PV's reclaim policy is.
pub(super) fn of_backing_volume(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    object: &ObjectRef,
) {
    let inventory = cx.inventory;
    let kind = object.kind.split('.').next().unwrap_or_default();
    if !kind.ends_with("Volume") || !inventory.is_operator_kind(&object.kind) {
        return;
    }
    let Some(pv) = inventory.volumes.find("", &object.key.name) else {
        return;
    };
    plan.raise_tier(Tier::Catastrophe);
    let (size, name) = (pv.capacity.bytes(), pv.meta.name());
    let text =
        format!("{kind} {name} backs the PV of that name: its operator deletes the data ({size})");
    plan.add_impact(ImpactLevel::Loss, text);
    let pvc = pv
        .claim
        .as_ref()
        .and_then(|(key, _)| inventory.claims.get(key));
    match pvc.filter(|pvc| pvc.volume == *name) {
        Some(pvc) => of_backup(plan, cx, pvc, DataAtRisk::Lost),
        None => {
            plan.require_override(DataAtRisk::Lost);
            let text = format!("no backup: PV {name} has no PVC, and backups are looked up by PVC");
            plan.add_impact(ImpactLevel::Loss, text);
        }
    }
}
