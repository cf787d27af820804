//! The PVCs that are deleted when a pod stops: Terminating ones that it holds, and those that it owns.

use crate::{
    domain::{Claim, Kind, ObjectRef, Pod},
    gate::{
        ImpactLevel, OperationPlan,
        planner::impact::{
            cascade::{self, are_pvcs_read},
            context::ImpactContext,
            pvc::of_data,
        },
    },
    insight::volumes::terminating::{holders, is_being_deleted},
};

/// Adds the PVCs that go with these pods, given the others that the plan stops.
pub(in crate::gate::planner) fn of_pods(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    pods: &[&Pod],
) {
    let is_unread = |pod: &&Pod| {
        pod.spec.claims().next().is_some() && !are_pvcs_read(cx.inventory, pod.meta.namespace())
    };
    if pods.iter().any(is_unread) {
        cx.require_kind(plan, Kind::Claim, "PVCs");
    }
    of_owned(plan, cx, pods);
    plan.stopped
        .extend(pods.iter().map(|pod| pod.meta.key.clone()));
    of_terminating(plan, cx);
}

pub(super) fn terminating<'a>(cx: &ImpactContext<'a>) -> impl Iterator<Item = &'a Claim> + use<'a> {
    let inventory = cx.inventory;
    let pvcs = inventory.claims.iter().map(|pvc| &**pvc);
    pvcs.filter(move |pvc| is_being_deleted(inventory, pvc))
}

/// Adds the Terminating PVCs that no running pod holds once the plan has stopped its pods.
pub(in crate::gate::planner) fn of_terminating(plan: &mut OperationPlan, cx: &ImpactContext<'_>) {
    for pvc in terminating(cx) {
        let is_stopped = |pod: &Pod| plan.stopped.contains(&pod.meta.key);
        // a pod that has finished can be cleaned up at any time
        let goes = |pod: &Pod| is_stopped(pod) || pod.meta.deleting.is_some() || pod.is_finished();
        let is_listed = plan.deleted_pvcs().any(|known| known.pvc == pvc.meta.key);
        if !is_listed
            && holders(cx.inventory, pvc).any(is_stopped)
            && holders(cx.inventory, pvc).all(goes)
        {
            let state = match pvc.meta.deleting.time() {
                Some(_) => "is Terminating",
                None => "is in a Terminating namespace",
            };
            let text = format!(
                "PVC {} {state}, and is deleted with its last pod",
                pvc.meta.key
            );
            plan.add_impact(ImpactLevel::Loss, text);
            of_data(plan, cx, pvc);
        }
    }
}

/// Adds the PVCs that these pods own, such as those of generic ephemeral volumes.
pub(super) fn of_owned(plan: &mut OperationPlan, cx: &ImpactContext<'_>, pods: &[&Pod]) {
    let owns_pvc = |pod: &&&Pod| {
        let pvcs = cx.inventory.claims.in_namespace(pod.meta.namespace());
        let mut owners = pvcs.flat_map(|pvc| pvc.meta.owners.iter());
        owners.any(|owner| owner.kind == Kind::Pod.as_str() && owner.name == *pod.meta.name())
    };
    let owners = pods.iter().filter(owns_pvc).map(|pod| pod.reference());
    // `cascade` follows the plan's own targets
    let owners: Vec<ObjectRef> = owners.filter(|pod| !cx.deletion.includes(pod)).collect();
    if !owners.is_empty() {
        cascade::of_deleted(plan, cx, &owners);
    }
}
