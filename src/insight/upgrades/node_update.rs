//! Nodes that OpenShift's Machine Config Operator updates. It cordons, drains and reboots each one,
//! and none of that is a fault while it takes no longer than it should.

use crate::{
    domain::{Conditions, Node, Pod, Time, is_platform_namespace},
    inventory::Inventory,
};

pub(crate) const STATE: &str = "machineconfiguration.openshift.io/state";
/// Why the update has stalled.
pub(crate) const REASON: &str = "machineconfiguration.openshift.io/reason";
pub(crate) const DESIRED_CONFIG: &str = "machineconfiguration.openshift.io/desiredConfig";
pub(crate) const CURRENT_CONFIG: &str = "machineconfiguration.openshift.io/currentConfig";
const DESIRED_DRAIN: &str = "machineconfiguration.openshift.io/desiredDrain";
const APPLIED_DRAIN: &str = "machineconfiguration.openshift.io/lastAppliedDrain";

/// Seconds for which an update may keep a node cordoned. The operator gives a drain as long.
const UPDATE_SECONDS: i64 = 3600;
/// Seconds that a reboot may take, and the node's pods after it. Servers take long to boot.
const REBOOT_SECONDS: i64 = 1200;

/// Whether the operator has failed to update a node.
pub(crate) fn has_failed(node: &Node) -> bool {
    let state = node.meta.annotations.get(STATE);
    state.is_some_and(|state| matches!(&**state, "Degraded" | "Unreconcilable"))
}

/// Whether the operator is at work on a node.
pub(crate) fn is_updating(node: &Node) -> bool {
    let annotations = &node.meta.annotations;
    let differ = |wanted: &str, applied: &str| {
        let both = annotations.get(wanted).zip(annotations.get(applied));
        both.is_some_and(|(wanted, applied)| wanted != applied)
    };
    match annotations.get(STATE).map(|state| &**state) {
        Some("Working" | "Rebooting") => true,
        // The daemon has yet to begin, or the controller has yet to uncordon the node.
        Some("Done") => {
            differ(DESIRED_CONFIG, CURRENT_CONFIG) || differ(DESIRED_DRAIN, APPLIED_DRAIN)
        }
        _ => false,
    }
}

/// When a node was cordoned, if its taint says so.
pub(crate) fn cordoned_since(node: &Node) -> Option<Time> {
    let mut taints = node.taints.iter();
    taints
        .find(|taint| taint.key == "node.kubernetes.io/unschedulable")?
        .since
}

/// Whether a node is being updated, and that has not taken too long.
pub(crate) fn is_on_time(node: &Node, now: Time) -> bool {
    is_updating(node)
        && cordoned_since(node).is_none_or(|at| now.duration_since(at).as_secs() <= UPDATE_SECONDS)
}

/// Whether an update has just taken a node down, or brought it back.
pub(crate) fn is_rebooting(node: &Node, now: Time) -> bool {
    let changed = || node.conditions.as_slice().condition("Ready")?.since.time();
    is_on_time(node, now)
        && changed().is_some_and(|at| now.duration_since(at).as_secs() <= REBOOT_SECONDS)
}

/// Whether the cluster's version or any of its nodes is being updated.
pub(crate) fn is_under_way(inventory: &Inventory, now: Time) -> bool {
    let versions = inventory.custom("ClusterVersion").into_iter();
    let mut versions = versions.flat_map(|table| table.in_namespace(""));
    versions.any(|version| version.conditions.as_slice().holds("Progressing"))
        || inventory
            .nodes
            .in_namespace("")
            .any(|node| is_on_time(node, now))
}

/// Whether an update is why a pod is not ready: its node reboots, or it waits for a drained node.
pub(crate) fn explains(inventory: &Inventory, pod: &Pod, now: Time) -> bool {
    if pod.is_ready() || pod.is_finished() {
        return false;
    }
    match &pod.node {
        Some(name) => inventory
            .nodes
            .find("", name)
            .is_some_and(|node| is_rebooting(node, now)),
        None => waits_for_node(inventory, pod, now) && can_wait(inventory, pod),
    }
}

/// Whether a pod was created during the drain of a node that would take it.
fn waits_for_node(inventory: &Inventory, pod: &Pod, now: Time) -> bool {
    let scheduled = pod.conditions.as_slice().condition("PodScheduled");
    let would_take = |node: &Node| {
        let fits = |resource: &&str| pod.request(resource) <= node.allocatable.of(resource);
        node.unschedulable
            && is_on_time(node, now)
            && pod.meta.created.time() >= cordoned_since(node)
            && pod.spec.selects(node)
            && ["cpu", "memory"].iter().all(fits)
    };
    scheduled.is_some_and(|condition| condition.message.contains("unschedulable"))
        && inventory
            .nodes
            .in_namespace("")
            .any(|node| would_take(node))
}

/// The platform is built for updates. Any other workload is down unless another replica is ready.
fn can_wait(inventory: &Inventory, pod: &Pod) -> bool {
    let has_ready_replica = |uid: &str| {
        inventory
            .pods_owned_by(uid)
            .any(|replica| replica.is_ready())
    };
    is_platform_namespace(pod.meta.namespace())
        || pod
            .meta
            .controller()
            .is_some_and(|owner| has_ready_replica(&owner.uid))
}
