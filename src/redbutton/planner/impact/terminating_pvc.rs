//! Claims that are marked for deletion: they go with the last pod that uses them, and so do their data.

use super::{ImpactContext, of_data};
use crate::{
    domain::{Kind, Pod, Text, Workload},
    redbutton::{Plan, Verb, Weight},
};

/// Adds the claims that go with a pod.
pub(super) fn of_pod(plan: &mut Plan, cx: &ImpactContext<'_>, pod: &Pod) {
    let is_own = |one: &Pod| one.meta.key == pod.meta.key;
    let goes = |one: &Pod| cx.taken.contains(&one.meta.key);
    of_last(plan, cx, &is_own, &goes);
}

/// Adds the claims that go with the pods of a blade.
pub(super) fn of_node(plan: &mut Plan, cx: &ImpactContext<'_>, node: &Text) {
    let is_own = |pod: &Pod| pod.node.as_ref() == Some(node) && !pod.stays_with_node();
    let goes = |pod: &Pod| {
        let mut drained = cx.taken.iter();
        drained.any(|key| pod.node.as_ref() == Some(&key.name)) && !pod.stays_with_node()
    };
    of_last(plan, cx, &is_own, &goes);
}

/// Adds the claims that go with the pods of a workload, or that no new pod of it can use.
pub(super) fn of_workload(plan: &mut Plan, cx: &ImpactContext<'_>, workload: &Workload) {
    let itself = workload.reference();
    let is_own = |pod: &Pod| cx.inventory.top_owner(&pod.meta).as_ref() == Some(&itself);
    let is_set = workload.kind.kind() == Kind::StatefulSet;
    match plan.verb {
        Verb::Scale(0) | Verb::Delete { alone: false } => of_last(plan, cx, &is_own, &is_own),
        Verb::Scale(left) if is_set => {
            let goes = |pod: &Pod| is_own(pod) && number(pod).is_some_and(|nth| nth >= left);
            of_last(plan, cx, &goes, &goes);
        }
        Verb::Restart if is_set || &*workload.strategy == "Recreate" => {
            of_last(plan, cx, &is_own, &is_own);
        }
        Verb::Restart => of_stuck(plan, cx, &is_own),
        _ => {}
    }
}

/// The number that a StatefulSet gave to a pod.
fn number(pod: &Pod) -> Option<i32> {
    let (_, number) = pod.meta.key.name.rsplit_once('-')?;
    number.parse().ok()
}

/// Adds the claims that nothing holds any more when these pods are gone. `is_own` are those of the object that
/// the change is done to, `goes` those of all its objects.
fn of_last(
    plan: &mut Plan,
    cx: &ImpactContext<'_>,
    is_own: &dyn Fn(&Pod) -> bool,
    goes: &dyn Fn(&Pod) -> bool,
) {
    let claims = cx.inventory.claims.iter();
    for claim in claims.filter(|claim| claim.meta.deleting.is_some()) {
        let holders = || {
            let pods = cx.inventory.pods_of_claim(&claim.meta.key);
            pods.filter(|pod| pod.node.is_some() && pod.meta.deleting.is_none())
        };
        if !holders().any(|pod| is_own(pod)) || !holders().all(|pod| goes(pod)) {
            continue;
        }
        let name = &claim.meta.key.name;
        let text = format!("claim {name} is marked for deletion, and goes with its last pod");
        plan.fact(Weight::Loss, text);
        of_data(plan, cx, claim);
    }
}

/// Where the old pods stay until new ones are ready, a claim that is marked for deletion stays too, and holds
/// the rollout up.
fn of_stuck(plan: &mut Plan, cx: &ImpactContext<'_>, is_own: &dyn Fn(&Pod) -> bool) {
    let claims = cx.inventory.claims.iter();
    for claim in claims.filter(|claim| claim.meta.deleting.is_some()) {
        let mut pods = cx.inventory.pods_of_claim(&claim.meta.key);
        if pods.any(|pod| is_own(pod)) {
            let name = &claim.meta.key.name;
            let text = format!(
                "claim {name} is marked for deletion: no new pod can use it, and the rollout hangs"
            );
            plan.fact(Weight::Caution, text);
        }
    }
}
