//! The simulated garbage collector, which deletes dependents along with their owner, and the namespace
//! controller. Both try again what an admission policy has refused.

use std::sync::{MutexGuard, PoisonError};

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::lab::{
    kube::{
        admission::{Attributes, denial},
        kinds::{KINDS, of_kind},
    },
    objects::{stamp, text},
    world::World,
};

const COLLECTOR: &str = "system:serviceaccount:kube-system:generic-garbage-collector";
const NAMESPACE_CONTROLLER: &str = "system:serviceaccount:kube-system:namespace-controller";
const NAMESPACE: &str = "Namespace";

fn refused(world: &World) -> MutexGuard<'_, Vec<Value>> {
    world.refused.lock().unwrap_or_else(PoisonError::into_inner)
}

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
        _ => &[
            "ReplicaSet",
            "ControllerRevision",
            "Job",
            "Pod",
            "PersistentVolumeClaim",
        ],
    }
}

/// Deletes an object and its dependents. A pod or an object with finalizers is only marked for
/// deletion, and the rest of the simulation completes it.
pub(crate) fn remove(world: &World, kind: &str, namespace: &str, name: &str, now: Timestamp) {
    let (Some(served), Some(object)) = (of_kind(kind), world.find(kind, namespace, name)) else {
        return;
    };
    if kind == NAMESPACE && !empty_namespace(world, &object, now) {
        return refused(world).push(object);
    }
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
            collect(world, dependent, now);
        }
    }
}

/// Like [`remove`], for a client whose request the admission policies judge.
///
/// # Errors
/// The server's message, if one of them denies it.
pub(crate) fn remove_as(
    world: &World,
    user: &str,
    object: &Value,
    now: Timestamp,
) -> Result<(), String> {
    let (kind, namespace, name) = identify(object);
    let request = of_kind(kind).map(|kind| Attributes::deleting(user, kind, object));
    if let Some(message) = request.and_then(|request| denial(world, &request)) {
        return Err(message);
    }
    remove(world, kind, namespace, name, now);
    Ok(())
}

/// Tries the refused deletions again. A dependent that has lost its reference to the owner stays.
pub(super) fn retry(world: &World, now: Timestamp) {
    let due = std::mem::take(&mut *refused(world));
    for former in due {
        let (kind, namespace, name) = identify(&former);
        let is_same = |object: &Value| {
            let mut fields = ["uid", "ownerReferences"].into_iter();
            fields.all(|field| object["metadata"][field] == former["metadata"][field])
        };
        match world.find(kind, namespace, name).filter(is_same) {
            Some(_) if kind == NAMESPACE => remove(world, kind, namespace, name, now),
            Some(dependent) => collect(world, dependent, now),
            None => {}
        }
    }
}

fn identify(object: &Value) -> (&str, &str, &str) {
    (
        text(object, "/kind"),
        text(object, "/metadata/namespace"),
        text(object, "/metadata/name"),
    )
}

/// Deletes a dependent. A refusal leaves no event and no condition.
fn collect(world: &World, dependent: Value, now: Timestamp) {
    if remove_as(world, COLLECTOR, &dependent, now).is_err() {
        refused(world).push(dependent);
    }
}

/// Deletes the contents of a namespace, and returns whether all was allowed. If not, the namespace is
/// Terminating, and quotes the first refusal.
fn empty_namespace(world: &World, namespace: &Value, now: Timestamp) -> bool {
    let name = text(namespace, "/metadata/name");
    let mut first_refusal = None;
    for kind in KINDS.iter().filter(|kind| kind.namespaced) {
        for object in world.matching(kind.kind, |object| object["metadata"]["namespace"] == name) {
            if let Err(message) = remove_as(world, NAMESPACE_CONTROLLER, &object, now) {
                // it deletes a collection, which has no name
                let own = format!("\"{}\"", text(&object, "/metadata/name"));
                first_refusal.get_or_insert(message.replacen(&own, "\"Unknown\"", 1));
            }
        }
    }
    let Some(refusal) = first_refusal else {
        return true;
    };
    world.edit(NAMESPACE, "", name, |stored| {
        if stored["metadata"]["deletionTimestamp"].is_null() {
            stored["metadata"]["deletionTimestamp"] = json!(stamp(now));
        }
        stored["spec"]["finalizers"] = json!(["kubernetes"]);
        stored["status"] = json!({"phase": "Terminating", "conditions": [{
            "type": "NamespaceDeletionContentFailure", "status": "True", "reason": "ContentDeletionFailed",
            "message": format!("Failed to delete all resource types, 1 remaining: {refusal}"),
            "lastTransitionTime": stored["metadata"]["deletionTimestamp"],
        }]});
    });
    false
}
