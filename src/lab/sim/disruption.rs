//! The simulated controllers for PDBs, and for the taint of a cordoned node.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::kubelet;
use crate::lab::{
    objects::{list, stamp, text},
    world::World,
};

const PDB: &str = "PodDisruptionBudget";
const UNSCHEDULABLE: &str = "node.kubernetes.io/unschedulable";

/// `has_changed` tells whether an object has changed in a namespace, or with an empty name outside of all.
pub(super) fn tick(world: &World, has_changed: impl Fn(&str) -> bool, at: Timestamp) {
    if has_changed("") {
        taint_cordoned_nodes(world, at);
    }
    for budget in world.matching(PDB, |pdb| has_changed(text(pdb, "/metadata/namespace"))) {
        let status = status(world, &budget);
        if status != budget["status"] {
            let namespace = text(&budget, "/metadata/namespace");
            let name = text(&budget, "/metadata/name");
            world.edit(PDB, namespace, name, |stored| stored["status"] = status);
        }
    }
}

fn taint_cordoned_nodes(world: &World, at: Timestamp) {
    let is_cordon = |taint: &Value| taint["key"] == UNSCHEDULABLE;
    let is_outdated = |node: &Value| {
        (node["spec"]["unschedulable"] == true) != list(node, "/spec/taints").iter().any(is_cordon)
    };
    for node in world.matching("Node", is_outdated) {
        world.edit("Node", "", text(&node, "/metadata/name"), |node| {
            let mut taints = list(node, "/spec/taints").to_vec();
            taints.retain(|taint| !is_cordon(taint));
            if node["spec"]["unschedulable"] == true {
                let since = stamp(at);
                taints.push(
                    json!({"key": UNSCHEDULABLE, "effect": "NoSchedule", "timeAdded": since}),
                );
            }
            node["spec"]["taints"] = taints.into();
        });
    }
}

pub(crate) fn selects(budget: &Value, pod: &Value) -> bool {
    let wanted = budget["spec"]["selector"]["matchLabels"].as_object();
    let labels = &pod["metadata"]["labels"];
    budget["metadata"]["namespace"] == pod["metadata"]["namespace"]
        && wanted.is_some_and(|wanted| wanted.iter().all(|(key, value)| labels[key] == *value))
}

/// Returns the status of a PDB. A percentage is not evaluated.
pub(crate) fn status(world: &World, budget: &Value) -> Value {
    let namespace = text(budget, "/metadata/namespace");
    let pods = world.matching_in("Pod", namespace, |pod| {
        selects(budget, pod) && pod["metadata"]["deletionTimestamp"].is_null()
    });
    let count = |pods: usize| i64::try_from(pods).unwrap_or(i64::MAX);
    let healthy = count(pods.iter().filter(|pod| kubelet::is_ready(pod)).count());
    // An evicted pod still counts, until its replacement exists.
    let owner = pods.first().and_then(|pod| {
        let owner = &pod["metadata"]["ownerReferences"][0];
        world.find(owner["kind"].as_str()?, namespace, text(owner, "/name"))
    });
    let replicas = owner.and_then(|owner| owner["spec"]["replicas"].as_i64());
    let expected = replicas.unwrap_or(count(pods.len()));
    let spec = &budget["spec"];
    let desired = match (
        spec["minAvailable"].as_i64(),
        spec["maxUnavailable"].as_i64(),
    ) {
        (Some(available), _) => available,
        (None, Some(unavailable)) => (expected - unavailable).max(0),
        (None, None) => return budget["status"].clone(),
    };
    json!({"currentHealthy": healthy, "desiredHealthy": desired, "disruptionsAllowed": (healthy - desired).max(0), "expectedPods": expected})
}
