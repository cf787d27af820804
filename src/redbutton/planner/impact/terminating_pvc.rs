//! PVCs that are deleted when a pod ends: Terminating ones that it still uses, and those that it owns.

use super::{cascade, context::ImpactContext, pvc::of_data};
use crate::{
    domain::{Kind, Pod, Text, Workload},
    redbutton::{
        ImpactLevel, OperationPlan,
        operation::{Operation, WorkloadOperation},
    },
};

/// Adds the PVCs that are deleted with a pod.
pub(super) fn of_pod(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pod: &Pod) {
    let is_own = |other: &Pod| other.meta.key == pod.meta.key;
    let is_removed = |other: &Pod| cx.targets.contains(&other.meta.key);
    of_last_users(plan, cx, &is_own, &is_removed);
}

/// Adds the PVCs that are deleted with the pods of a node.
pub(super) fn of_node(plan: &mut OperationPlan, cx: &ImpactContext<'_>, node: &Text) {
    let is_own = |pod: &Pod| pod.node.as_ref() == Some(node) && !pod.stays_with_node();
    let is_removed = |pod: &Pod| {
        let mut drained = cx.targets.iter();
        drained.any(|key| pod.node.as_ref() == Some(&key.name)) && !pod.stays_with_node()
    };
    of_last_users(plan, cx, &is_own, &is_removed);
}

/// Adds the PVCs that are deleted with the pods of a workload, or that its new pods cannot mount.
pub(super) fn of_workload(plan: &mut OperationPlan, cx: &ImpactContext<'_>, workload: &Workload) {
    let itself = workload.reference();
    let is_own = |pod: &Pod| cx.inventory.top_owner(&pod.meta).as_ref() == Some(&itself);
    let is_set = workload.kind.kind() == Kind::StatefulSet;
    match plan.operation {
        Operation::Workload(WorkloadOperation::Scale(0)) | Operation::DELETE => {
            of_last_users(plan, cx, &is_own, &is_own)
        }
        Operation::Workload(WorkloadOperation::Scale(left)) if is_set => {
            let is_removed = |pod: &Pod| {
                is_own(pod)
                    && ordinal(pod)
                        .is_some_and(|ordinal| !workload.ordinals(left).contains(&ordinal))
            };
            of_last_users(plan, cx, &is_removed, &is_removed);
        }
        Operation::Workload(WorkloadOperation::Restart)
            if is_set || &*workload.strategy == "Recreate" =>
        {
            of_last_users(plan, cx, &is_own, &is_own);
        }
        Operation::Workload(WorkloadOperation::Restart) => {
            of_owned(plan, cx, &is_own);
            of_stuck(plan, cx, &is_own);
        }
        // the controller chooses which pods to remove
        Operation::Workload(WorkloadOperation::Scale(left)) if left < workload.desired => {
            of_owned(plan, cx, &is_own)
        }
        _ => {}
    }
}

/// Returns the ordinal of a StatefulSet's pod.
fn ordinal(pod: &Pod) -> Option<i32> {
    let (_, number) = pod.meta.key.name.rsplit_once('-')?;
    number.parse().ok()
}

/// Adds the PVCs that are deleted when these pods are removed. `is_own` selects the pods of one
/// target, `is_removed` those of all targets.
fn of_last_users(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    is_own: &dyn Fn(&Pod) -> bool,
    is_removed: &dyn Fn(&Pod) -> bool,
) {
    of_owned(plan, cx, is_own);
    for pvc in cx
        .inventory
        .claims
        .iter()
        .filter(|pvc| pvc.meta.deleting.is_some())
    {
        let users = || {
            let pods = cx.inventory.pods_of_claim(&pvc.meta.key);
            pods.filter(|pod| pod.node.is_some() && pod.meta.deleting.is_none())
        };
        if users().any(|pod| is_own(pod)) && users().all(|pod| is_removed(pod)) {
            let text = format!(
                "PVC {} is Terminating, and is deleted with its last pod",
                pvc.meta.key
            );
            plan.add_impact(ImpactLevel::Loss, text);
            of_data(plan, cx, pvc);
        }
    }
}

/// Adds the PVCs that these pods own, such as those of generic ephemeral volumes.
fn of_owned(plan: &mut OperationPlan, cx: &ImpactContext<'_>, is_own: &dyn Fn(&Pod) -> bool) {
    // deleting a pod or its owner is covered by `cascade`
    if plan.operation.deletes_target() {
        return;
    }
    let owners = cx.inventory.claims.iter().flat_map(|pvc| {
        let pods = pvc
            .meta
            .owners
            .iter()
            .filter(|owner| &*owner.kind == Kind::Pod.as_str());
        pods.filter_map(|owner| cx.inventory.pods.find(pvc.meta.namespace(), &owner.name))
    });
    let pods: Vec<_> = owners
        .filter(|pod| is_own(pod))
        .map(|pod| Kind::Pod.at(&pod.meta.key))
        .collect();
    if !pods.is_empty() {
        cascade::of_deleted(plan, cx, &pods);
    }
}

/// In a rolling update the old pods keep a Terminating PVC, which then blocks the new pods.
fn of_stuck(plan: &mut OperationPlan, cx: &ImpactContext<'_>, is_own: &dyn Fn(&Pod) -> bool) {
    let claims = cx.inventory.claims.iter();
    for claim in claims.filter(|claim| claim.meta.deleting.is_some()) {
        let mut pods = cx.inventory.pods_of_claim(&claim.meta.key);
        if pods.any(|pod| is_own(pod)) {
            let name = &claim.meta.key.name;
            let text = format!(
                "PVC {name} is Terminating: new pods cannot mount it, and the rollout hangs"
            );
            plan.add_impact(ImpactLevel::Caution, text);
        }
    }
}
