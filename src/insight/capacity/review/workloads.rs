//! The workloads whose size is reviewed, and the names of their pods.

use std::collections::BTreeMap;

use regex::Regex;

use crate::{
    domain::{Kind, ObjectRef, Pod, Text, Workload, is_platform_namespace},
    insight::capacity::namespaces,
    inventory::Inventory,
};

/// The number of pods whose peaks Prometheus is asked for. It reads all their samples.
const MAX_PODS: usize = 500;
/// The random suffix of a generated name.
const SUFFIX: &str = "[a-z0-9]{5}";
/// The hash of a pod template. It has no vowels, which tells it from the rest of a longer name.
const TEMPLATE_HASH: &str = "[0-9b-df-hj-np-tv-xz]{1,10}";

/// The Deployments, StatefulSets and DaemonSets that run. Those in the platform's namespaces count
/// only if Argo CD manages them.
#[derive(Default)]
pub(crate) struct ReviewedWorkloads<'a> {
    /// Each with its running pods.
    pub(super) all: Vec<(&'a Workload, Vec<&'a Pod>)>,
    /// The namespaces of these, in which the pods are few enough to ask for their peaks.
    pub namespaces: Vec<Text>,
    /// The number of the other namespaces.
    pub(super) left_out: usize,
}

impl<'a> ReviewedWorkloads<'a> {
    pub(crate) fn of(inventory: &'a Inventory) -> Self {
        let mut reviewed = Self::default();
        let mut room = MAX_PODS;
        for namespace in namespaces(inventory) {
            let found = in_namespace(inventory, &namespace.name);
            if found.is_empty() {
                continue;
            }
            if let Some(left) = room.checked_sub(namespace.pods) {
                room = left;
                reviewed.all.extend(found);
                reviewed.namespaces.push(namespace.name);
            } else {
                reviewed.left_out += 1;
            }
        }
        reviewed
    }

    /// Returns the workloads of each namespace, with a pattern for their present and former pods.
    pub(super) fn patterns(&self) -> BTreeMap<&Text, Vec<(ObjectRef, Regex)>> {
        let mut patterns: BTreeMap<&Text, Vec<_>> = BTreeMap::new();
        for (workload, pods) in &self.all {
            let object = workload.reference();
            let names = pods.first().map(|pod| pod_names(&object, pod.meta.name()));
            let pattern = names.and_then(|names| Regex::new(&format!("^(?:{names})$")).ok());
            let of_namespace = patterns.entry(workload.meta.namespace()).or_default();
            of_namespace.extend(pattern.map(|pattern| (object, pattern)));
        }
        patterns
    }
}

fn in_namespace<'a>(
    inventory: &'a Inventory,
    namespace: &str,
) -> Vec<(&'a Workload, Vec<&'a Pod>)> {
    let mut running: BTreeMap<ObjectRef, Vec<&Pod>> = BTreeMap::new();
    for pod in inventory.pods.in_namespace(namespace) {
        if pod.phase == "Running" {
            let workload = inventory.workload_of(&Kind::Pod.at(&pod.meta.key));
            running.entry(workload).or_default().push(pod);
        }
    }
    let with_pods = |(object, pods): (ObjectRef, Vec<&'a Pod>)| {
        let table = match Kind::parse(&object.kind)? {
            Kind::Deployment => &inventory.deployments,
            Kind::StatefulSet => &inventory.stateful_sets,
            Kind::DaemonSet => &inventory.daemon_sets,
            _ => return None,
        };
        let workload: &'a Workload = table.get(&object.key)?;
        let is_own = !is_platform_namespace(namespace)
            || !inventory
                .apps_managing(&object.kind, &workload.meta)
                .is_empty();
        is_own.then_some((workload, pods))
    };
    running.into_iter().filter_map(with_pods).collect()
}

/// Returns a regular expression for the whole names of the present and former pods of a workload.
pub(crate) fn pod_names(workload: &ObjectRef, pod: &str) -> String {
    // A dot is the only character of a name that is special.
    let literal = |name: &str| name.replace('.', "[.]");
    let name = literal(&workload.key.name);
    // A long name is cut before the suffix is added, so one of its pods shows the stem.
    let stem = literal(pod.get(..pod.len().saturating_sub(5)).unwrap_or(pod));
    match &*workload.kind {
        "Deployment" | "Rollout" => format!("({name}-{TEMPLATE_HASH}-|{stem}){SUFFIX}"),
        "CronJob" | "DeploymentConfig" => format!("({name}-[0-9]+-|{stem}){SUFFIX}"),
        "DaemonSet" | "Job" | "ReplicaSet" => format!("{stem}{SUFFIX}"),
        "StatefulSet" => format!("{name}-[0-9]+"),
        _ => literal(pod),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pod_names_match_former_pods_but_not_other_workloads() {
        for (kind, pod, former, other) in [
            (
                "Deployment",
                "web-7d9c5b-x2x9q",
                "web-66f4d8c7b9-k8s7p",
                "web-worker-k8s7p",
            ),
            ("StatefulSet", "web-0", "web-12", "web-db-0"),
            ("DaemonSet", "web-x2x9q", "web-k8s7p", "web-7d9c5b-x2x9q"),
            (
                "CronJob",
                "web-2911-x2x9q",
                "web-2910-k8s7p",
                "web-db-2910-k8s7p",
            ),
            ("Pod", "web.a", "web.a", "web-a"),
        ] {
            let names = pod_names(&ObjectRef::new(kind, "shop", "web"), pod);
            let names = regex::Regex::new(&format!("^(?:{names})$")).unwrap();
            let matched = [pod, former, other].map(|name| names.is_match(name));
            assert_eq!(matched, [true, true, false], "{kind}");
        }
    }
}
