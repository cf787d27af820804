//! Chooses the logs of ready pods for a scan. Such a pod may show its fault nowhere else.

use std::collections::{BTreeMap, BTreeSet};

use super::logs_of;
use crate::{
    domain::{CompactSort, LogBook, LogKey, Pod, Text, is_platform_namespace},
    inventory::Inventory,
};

/// In a cluster with more pods, only a thorough scan reads the logs of ready pods.
pub(crate) const MAX_SAMPLED_PODS: usize = 1000;
/// Number of workloads of which any scan of a smaller cluster reads the logs of a ready pod.
const MAX_SAMPLED_WORKLOADS: usize = 500;

/// Returns the logs of ready pods that every scan reads.
pub(crate) fn sampled_logs(inventory: &Inventory, namespace: Option<&str>) -> Vec<LogKey> {
    if inventory.pods.len() <= MAX_SAMPLED_PODS {
        ready_logs(inventory, namespace, MAX_SAMPLED_WORKLOADS)
    } else {
        Vec::new()
    }
}

/// Returns the logs of one ready pod of each of the first `workloads` workloads. The namespaces of
/// the platform come last.
pub(crate) fn ready_logs(
    inventory: &Inventory,
    namespace: Option<&str>,
    workloads: usize,
) -> Vec<LogKey> {
    let mut seen = BTreeSet::new();
    let pods = ready_pods(inventory, namespace).filter(|pod| seen.insert(workload(pod)));
    let mut pods: Vec<&Pod> = pods.collect();
    pods.compact_sort_by_key(|pod| is_platform_namespace(pod.meta.namespace()));
    pods.into_iter().take(workloads).flat_map(logs_of).collect()
}

/// Counts the workloads that have ready pods, and no log of one.
pub(crate) fn unread_ready_workloads(
    inventory: &Inventory,
    logs: &LogBook,
    namespace: Option<&str>,
) -> usize {
    let mut is_read = BTreeMap::<_, bool>::new();
    for pod in ready_pods(inventory, namespace) {
        let mut logs = logs.of_pod(pod.meta.namespace(), pod.meta.name());
        *is_read.entry(workload(pod)).or_default() |= logs.next().is_some();
    }
    is_read.values().filter(|is_read| !**is_read).count()
}

fn ready_pods<'a>(
    inventory: &'a Inventory,
    namespace: Option<&'a str>,
) -> impl Iterator<Item = &'a Pod> {
    let pods = inventory.pods.iter().map(|pod| &**pod);
    pods.filter(move |pod| namespace.is_none_or(|only| pod.meta.namespace() == only))
        .filter(|pod| pod.is_ready() && !pod.is_finished() && pod.meta.deleting.is_none())
}

/// Identifies the replicas of a pod. The static pods of a node are no replicas of each other.
fn workload(pod: &Pod) -> (&Text, &Text) {
    let controller = pod.meta.controller().filter(|owner| owner.kind != "Node");
    let name = controller.map_or(pod.meta.name(), |owner| &owner.name);
    (pod.meta.namespace(), name)
}
