//! The impact of deleting a CRD.

use super::{context::ImpactContext, format::names, operators, ownership::CRD};
use crate::{
    domain::{ObjectRef, counted},
    gate::{ImpactLevel, OperationPlan, Tier, model::prediction::Prediction},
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
        operators::of_named(plan, cx, object);
    }
}
