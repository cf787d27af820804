//! The simulated garbage collector, which deletes dependents along with their owner.

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::lab::{kube::kinds::of_kind, objects::stamp, world::World};

/// Returns the kinds that an object of this kind can own.
fn dependent_kinds(kind: &str) -> &'static [&'static str] {
    match kind {
        "VirtualMachine" => &[
            "VirtualMachineInstance",
            "DataVolume",
            "PersistentVolumeClaim",
        ],
        "DataVolume" => &["PersistentVolumeClaim"],
        "VirtualMachineSnapshotContent" => &["VolumeSnapshot"],
        _ => &["ReplicaSet", "ControllerRevision", "Job", "Pod"],
    }
}

/// Deletes an object and its dependents. A pod or an object with finalizers is only marked for
/// deletion, and the rest of the simulation completes it.
pub(crate) fn remove(world: &World, kind: &str, namespace: &str, name: &str, now: Timestamp) {
    let (Some(served), Some(object)) = (of_kind(kind), world.find(kind, namespace, name)) else {
        return;
    };
    let has_finalizers = object["metadata"]["finalizers"]
        .as_array()
        .is_some_and(|all| !all.is_empty());
    if has_finalizers || kind == "Pod" {
        return world.edit(kind, namespace, name, |stored| {
            if stored["metadata"]["deletionTimestamp"].is_null() {
                stored["metadata"]["deletionTimestamp"] = json!(stamp(now));
                stored["metadata"]["deletionGracePeriodSeconds"] = json!(30);
            }
        });
    }
    world.remove(served, namespace, name);
    let uid = &object["metadata"]["uid"];
    for dependent_kind in dependent_kinds(kind) {
        let dependents: Vec<Value> = world.matching(dependent_kind, |candidate| {
            candidate["metadata"]["ownerReferences"][0]["uid"] == *uid
        });
        for dependent in dependents {
            let name = dependent["metadata"]["name"].as_str().unwrap_or_default();
            remove(world, dependent_kind, namespace, name, now);
        }
    }
}
