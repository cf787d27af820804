//! Tells what ended with its node from what failed by itself.
//!
//! A node that returns shows little of its absence: the time at which it became ready again, events that
//! expire, and containers that ended or started around that time.

use crate::{
    domain::{
        ConditionStatus, Conditions, ContainerState, ContainerStatus, Node, Pod, Terminated, Time,
        seconds_between,
    },
    inventory::Inventory,
};

/// Seconds that a node's network, its volumes and what a pod calls may take to return.
pub(crate) const RETURN_SECONDS: i64 = 180;
/// Upper limit of the time that a pod's probes add to that, in seconds.
const MAX_STARTUP_SECONDS: i64 = 1800;
/// Seconds by which containers may start before their node is ready, or fail before it is missed.
const LEAD_SECONDS: i64 = 120;

/// Returns since when a node is ready.
pub(crate) fn ready_since(node: &Node) -> Option<Time> {
    let ready = node.conditions.as_slice().condition("Ready")?;
    if ready.status != ConditionStatus::True {
        return None;
    }
    ready.since.time()
}

/// Returns when a node was last missed, as long as the event exists.
pub(crate) fn last_missed(inventory: &Inventory, node: &Node) -> Option<Time> {
    let mut events = inventory.events_about("Node", &node.meta).into_iter();
    events.rfind(|event| event.reason == "NodeNotReady")?.last
}

fn node_of<'a>(inventory: &'a Inventory, pod: &Pod) -> Option<&'a Node> {
    Some(inventory.nodes.find("", pod.node.as_ref()?)?)
}

/// Whether the runtime found a container gone, and did not see it end.
fn has_vanished(end: &Terminated) -> bool {
    matches!(&*end.reason, "Unknown" | "ContainerStatusUnknown")
}

fn vanished(pod: &Pod) -> impl Iterator<Item = &Terminated> {
    let ends = pod
        .all_statuses()
        .filter_map(ContainerStatus::last_termination);
    ends.filter(|end| has_vanished(end))
}

/// Returns when the runtime last found a container of a pod gone.
pub(crate) fn last_vanished(pod: &Pod) -> Option<Time> {
    vanished(pod).filter_map(|end| end.finished).max()
}

/// Whether the kubelet ended or refused a pod because its node was shutting down.
pub(crate) fn was_shut_down(pod: &Pod) -> bool {
    matches!(&*pod.reason, "Terminated" | "NodeShutdown")
}

/// Whether a pod has failed because its node went down.
pub(crate) fn failed_with_node(pod: &Pod) -> bool {
    was_shut_down(pod) || pod.reason != "Evicted" && vanished(pod).next().is_some()
}

/// Whether the last run of a container ended with its node.
pub(crate) fn ended_with_node(inventory: &Inventory, pod: &Pod, status: &ContainerStatus) -> bool {
    let end = status.last_termination();
    if end.is_some_and(has_vanished) {
        return true;
    }
    let back = node_of(inventory, pod).and_then(ready_since);
    back.is_some_and(|back| spans(pod, status, back))
}

/// Whether a container ran before the return of its node, and was started again around that time.
fn spans(pod: &Pod, status: &ContainerStatus, back: Time) -> bool {
    let ContainerState::Running(since) = &status.state else {
        return false;
    };
    // CRI-O may keep no record of the containers from before a reboot.
    let end = status.last_termination();
    let began = end.map_or(pod.meta.created.time(), |end| end.started);
    let is_near = |since| (-LEAD_SECONDS..=RETURN_SECONDS).contains(&seconds_between(back, since));
    status.restarts > 0
        && began.is_some_and(|began| began < back)
        && since.time().is_some_and(is_near)
}

/// Whether a container of a pod was started again around the return of its node.
pub(crate) fn restarted_around(pod: &Pod, back: Time) -> bool {
    pod.statuses.iter().any(|status| spans(pod, status, back))
}

/// Returns the last time that a pod's node became ready or lost its containers, if the pod is older. A
/// quick reboot does not change the node's conditions.
fn last_return(inventory: &Inventory, pod: &Pod) -> Option<Time> {
    let ready = ready_since(node_of(inventory, pod)?)?;
    let back = last_vanished(pod).map_or(ready, |end| end.max(ready));
    (pod.meta.created.time()? < back).then_some(back)
}

/// Whether anything shows that a pod went down with its node, and not before it.
fn went_down_with_node(inventory: &Inventory, pod: &Pod) -> bool {
    if pod.is_finished() {
        return pod.phase == "Failed" && failed_with_node(pod);
    }
    let containers = pod.conditions.as_slice().condition("ContainersReady");
    let failing_since = containers
        .filter(|condition| condition.status == ConditionStatus::False)
        .and_then(|condition| condition.since.time());
    if let Some(missed) = node_of(inventory, pod).and_then(|node| last_missed(inventory, node)) {
        return failing_since.is_none_or(|since| seconds_between(since, missed) < LEAD_SECONDS);
    }
    // The node controller changes only the condition Ready.
    let is_marked = !pod.is_ready() && pod.conditions.as_slice().holds("ContainersReady");
    let mut statuses = pod.all_statuses();
    is_marked || statuses.any(|status| ended_with_node(inventory, pod, status))
}

/// Returns the seconds that a pod may take to be ready after its node is.
pub(crate) fn usual_time(pod: &Pod) -> i64 {
    let containers = pod.spec.containers.iter();
    let probes = containers.filter_map(|own| own.startup.as_ref().or(own.readiness.as_ref()));
    let startup = probes.map(|probe| probe.allowance()).max();
    RETURN_SECONDS + startup.unwrap_or_default().min(MAX_STARTUP_SECONDS)
}

/// Returns when the node of a pod came back, if the pod is not ready yet and still has time for that.
/// `is_within` says whether less than some seconds have passed since a time.
pub(crate) fn returning_since(
    inventory: &Inventory,
    pod: &Pod,
    is_within: impl Fn(Time, i64) -> bool,
) -> Option<Time> {
    if pod.is_ready() || pod.phase == "Succeeded" {
        return None;
    }
    let back = last_return(inventory, pod)?;
    (is_within(back, usual_time(pod)) && went_down_with_node(inventory, pod)).then_some(back)
}

/// Whether the last run of a container ended just after its node came back, as programs do that start
/// before what they call.
pub(crate) fn ended_while_returning(
    inventory: &Inventory,
    pod: &Pod,
    status: &ContainerStatus,
) -> bool {
    let finished = status.last_termination().and_then(|end| end.finished);
    let times = finished.and_then(|end| Some((last_return(inventory, pod)?, end)));
    times.is_some_and(|(back, end)| (0..=RETURN_SECONDS).contains(&seconds_between(back, end)))
        && went_down_with_node(inventory, pod)
}

/// Whether the last restart of a container belongs to its node.
pub(crate) fn explains_restart(inventory: &Inventory, pod: &Pod, status: &ContainerStatus) -> bool {
    ended_with_node(inventory, pod, status) || ended_while_returning(inventory, pod, status)
}
