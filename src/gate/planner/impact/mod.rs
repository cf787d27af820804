//! Works out the impact of a change from the inventory.

pub(in crate::gate) mod argocd;
mod autoscaler;
mod backup;
mod budgets;
pub(in crate::gate) mod cascade;
pub(in crate::gate) mod context;
mod copy;
mod definition;
mod endpoints;
pub(in crate::gate) mod files;
mod format;
pub(in crate::gate) mod gitops;
pub(in crate::gate) mod kept;
pub(super) mod last_copy;
pub(in crate::gate) mod maintenance;
pub(in crate::gate) mod node;
mod operators;
pub(in crate::gate) mod ownership;
mod placement;
pub(in crate::gate) mod pod;

pub(in crate::gate) mod pvc;
pub(in crate::gate) mod reach;
mod references;
pub(in crate::gate) mod release;
pub(in crate::gate) mod secrets;
pub(in crate::gate) mod stopping;
pub(in crate::gate) mod vm;
pub(in crate::gate) mod workload;
pub(in crate::gate) mod write_scope;

use super::no_op;
use crate::{
    domain::{Kind, Object, ObjectRef, Vmi},
    gate::{
        ImpactLevel, ImpactLine, OperationPlan,
        operation::{ObjectOperation, Operation, spec::Drift},
    },
    insight::vm_fate::Disruption,
};
use context::ImpactContext;

/// Adds what follows from an operation's own impact on one target: for its dependents, for Argo CD,
/// and for the controllers behind its finalizers.
pub(super) fn of_consequences(plan: &mut OperationPlan, cx: &ImpactContext<'_>, object: &Object) {
    if deletes_dependents(plan.operation, object) {
        cascade::of_target(plan, cx, &ownership::root_of(cx.inventory, object));
    }
    let causes_drift = !matches!(plan.operation.spec().drift, Drift::None);
    if causes_drift || !plan.operation.is_for_argocd() {
        gitops::of_git(plan, cx, object.kind(), object.meta());
    }
    if let Operation::Object(ObjectOperation::RemoveFinalizers(index)) = plan.operation {
        of_finalizers(plan, cx, object, index);
    }
    write_scope::add_target(plan, cx.inventory, object);
}

/// Adds the data that is lost when a controller deletes these objects.
pub(super) fn of_caused_deletion(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    objects: &[ObjectRef],
) {
    cascade::of_deleted(plan, cx, objects);
}

/// Adds what a guest and its clients lose by a forced stop.
pub(super) fn of_forced_stop(plan: &mut OperationPlan, cx: &ImpactContext<'_>, vmi: &Vmi) {
    vm::of_ending(plan, cx, vmi, Disruption::ForcedStop);
}

/// Whether an action deletes an object together with its dependents. Applications have their own impact.
pub(super) fn deletes_dependents(operation: Operation, object: &Object) -> bool {
    match Kind::parse(object.kind()) {
        Some(Kind::App) => false,
        // orphaning does not keep their contents
        Some(Kind::Namespace | Kind::Claim | Kind::Volume) => operation.deletes_target(),
        _ => {
            operation.deletes_target()
                && (operation != Operation::DELETE_ALONE || object.kind() == ownership::CRD)
        }
    }
}

/// Finalizers that only protect storage in use and clean nothing up.
const PROTECTION_FINALIZERS: [&str; 2] = [
    "kubernetes.io/pvc-protection",
    "kubernetes.io/pv-protection",
];

fn of_finalizers(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    object: &Object,
    index: Option<usize>,
) {
    let mut kept: Vec<&str> = object
        .meta()
        .finalizers
        .iter()
        .map(|finalizer| &**finalizer)
        .collect();
    let removed = match index.filter(|nth| *nth < kept.len()) {
        Some(nth) => vec![kept.remove(nth)],
        None => std::mem::take(&mut kept),
    };
    let consequence = match kept.as_slice() {
        [] => "it is deleted immediately".into(),
        kept => format!("it waits only for {}", kept.join(", ")),
    };
    let (guards, cleaners): (Vec<&str>, Vec<&str>) = removed
        .into_iter()
        .partition(|finalizer| PROTECTION_FINALIZERS.contains(finalizer));
    if !cleaners.is_empty() {
        let text = format!(
            "what {} should have cleaned up is left behind; {consequence}",
            cleaners.join(", ")
        );
        plan.impact
            .push(ImpactLine::new(ImpactLevel::Loss, text).with_brief(format!(
                "the clean-up of {} never happens, and {consequence}",
                cleaners.join(", ")
            )));
    }
    if !guards.is_empty() {
        match no_op::user(object, cx.inventory) {
            Some(user) => {
                plan.add_impact(ImpactLevel::Loss, format!("{consequence}, though {user}"))
            }
            None => plan.add_impact(
                ImpactLevel::Plain,
                format!("{consequence}: nothing is known to use it"),
            ),
        }
    }
    if let Object::Claim(pvc) = object {
        pvc::of_claim(plan, cx, pvc);
    }
    if let Object::Volume(volume) = object {
        pvc::of_volume(plan, cx, volume);
    }
}
