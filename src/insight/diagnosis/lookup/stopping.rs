//! Pods that stop within their grace period, and the replacements that wait for them.

use crate::{
    domain::{Conditions, Object, Pod},
    insight::{
        diagnosis::{engine::context::Context, lookup::workloads},
        fuse,
    },
};

/// Seconds that the kubelet may take to remove a pod after its grace period.
const CLEANUP_SECONDS: i64 = 15;
/// The pods of a larger workload are not compared with each other.
const MAX_REPLICAS: i32 = 100;
/// What the scheduler or the attach controller says of a place that another pod holds.
const HELD: [&str; 4] = [
    "anti-affinity",
    "free ports",
    "ReadWriteOncePod",
    "Multi-Attach",
];

/// Whether a pod is being deleted and still has time. `deletionTimestamp` is the end of that time.
pub(crate) fn is_on_time(cx: &Context<'_>, pod: &Pod) -> bool {
    pod.meta
        .deleting
        .time()
        .is_some_and(|end| cx.is_newer_than(end, CLEANUP_SECONDS))
}

/// Whether a deleted pod that made mounts in its volumes has ended, and should be gone by now.
pub(crate) fn is_late_with_mounts(cx: &Context<'_>, pod: &Pod) -> bool {
    pod.is_finished()
        && fuse::lasting(&pod.spec).any(|own| fuse::sent_mounts(&pod.spec, own).next().is_some())
        && !is_on_time(cx, pod)
}

/// Whether a pending pod waits for the place of a pod of its workload that is stopping on time.
pub(crate) fn awaits_predecessor(cx: &Context<'_>, pod: &Pod) -> bool {
    let unscheduled = if pod.node.is_none() {
        pod.conditions.as_slice().condition("PodScheduled")
    } else {
        None
    };
    let message = unscheduled.map(|own| &own.message).or_else(|| {
        let last = cx.events("Pod", pod).pop()?;
        Some(&last.message)
    });
    let says = |phrase: &str| message.is_some_and(|text| text.contains(phrase));
    let is_held = HELD.into_iter().any(says);
    if !is_held && !says("Insufficient ") {
        return false;
    }
    let inventory = cx.inventory();
    let Some(Object::Workload(workload)) =
        inventory.object(&inventory.workload_of(&pod.reference()))
    else {
        return false;
    };
    let makes_room = |old: &Pod| {
        let requests = old.spec.containers.iter().map(|own| &own.requests);
        is_held || requests.eq(pod.spec.containers.iter().map(|own| &own.requests))
    };
    workload.desired <= MAX_REPLICAS
        && workloads::pods_of(cx, &workload)
            .iter()
            .any(|old| is_on_time(cx, old) && makes_room(old))
}
