//! The simulated KubeVirt controllers. They follow recordings of v1.8, captures of real guests on
//! v1.6, and upstream's source.

mod data_volume;
pub(crate) mod faults;
pub(crate) mod guest;
mod instance;
pub(crate) mod launcher;
pub(crate) mod migration;
mod restore;
mod snapshot;
pub(crate) mod vm;

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::lab::{
    objects::{items, text},
    world::World,
};

pub(crate) const VM: &str = "VirtualMachine";
pub(crate) const VMI: &str = "VirtualMachineInstance";
pub(crate) const MIGRATION: &str = "VirtualMachineInstanceMigration";
pub(crate) const SNAPSHOT: &str = "VirtualMachineSnapshot";
pub(crate) const RESTORE: &str = "VirtualMachineRestore";
const CONTENT: &str = "VirtualMachineSnapshotContent";
const DATA_VOLUME: &str = "DataVolume";
const CLAIM: &str = "PersistentVolumeClaim";

/// Runs one step of KubeVirt's controllers. VMs come last, because their status sums up the rest.
pub(crate) fn tick(world: &World, at: Timestamp) {
    instance::tick(world, at);
    migration::tick(world, at);
    snapshot::tick(world, at);
    restore::tick(world, at);
    vm::tick(world, at);
}

/// Returns the namespace and name of an object.
pub(crate) fn key(object: &Value) -> (&str, &str) {
    (
        text(object, "/metadata/namespace"),
        text(object, "/metadata/name"),
    )
}

/// Returns whether a VMI, a migration or a snapshot is in a final phase.
pub(crate) fn has_ended(object: &Value) -> bool {
    matches!(text(object, "/status/phase"), "Succeeded" | "Failed")
}

fn is_deleted(object: &Value) -> bool {
    !object["metadata"]["deletionTimestamp"].is_null()
}

pub(crate) fn condition<'a>(object: &'a Value, kind: &str) -> Option<&'a Value> {
    let mut conditions = items(&object["status"]["conditions"]).iter();
    conditions.find(|condition| condition["type"] == kind)
}

/// Returns whether a condition is True.
pub(crate) fn holds(object: &Value, kind: &str) -> bool {
    condition(object, kind).is_some_and(|condition| condition["status"] == "True")
}

fn not_ready(reason: &str, message: &str) -> Value {
    json!({"type": "Ready", "status": "False", "reason": reason, "message": message})
}

/// Adds a condition, or replaces the one of its type.
pub(crate) fn set_condition(object: &mut Value, condition: Value) {
    let mut all = items(&object["status"]["conditions"]).to_vec();
    match all
        .iter()
        .position(|listed| listed["type"] == condition["type"])
    {
        Some(index) => all[index] = condition,
        None => all.push(condition),
    }
    object["status"]["conditions"] = Value::Array(all);
}

pub(crate) fn remove_condition(object: &mut Value, kind: &str) {
    if let Some(Value::Array(all)) = object.pointer_mut("/status/conditions") {
        all.retain(|condition| condition["type"] != kind);
    }
}

/// Sets a field of the status, or omits it if it is null, false or an empty list.
pub(crate) fn set_status(object: &mut Value, field: &str, value: Value) {
    if !(value.is_null() || value == false || value.as_array().is_some_and(Vec::is_empty)) {
        object["status"][field] = value;
    } else if let Some(Value::Object(status)) = object.get_mut("status") {
        status.shift_remove(field);
    }
}

/// Sets the phase of a VMI or a migration, and records when it began.
fn set_phase(object: &mut Value, phase: &str, time: &str) {
    let mut transitions = items(&object["status"]["phaseTransitionTimestamps"]).to_vec();
    transitions.push(json!({"phase": phase, "phaseTransitionTimestamp": time}));
    object["status"]["phase"] = json!(phase);
    object["status"]["phaseTransitionTimestamps"] = Value::Array(transitions);
}

/// Changes an object that was read earlier, unless another has taken its name since.
pub(crate) fn update(world: &World, object: &Value, change: impl FnOnce(&mut Value)) {
    let (namespace, name) = key(object);
    world.edit(text(object, "/kind"), namespace, name, |stored| {
        if stored["metadata"]["uid"] == object["metadata"]["uid"] {
            change(stored);
        }
    });
}

/// Removes these finalizers, and leaves those of others.
fn release(world: &World, object: &Value, finalizers: &[&str]) {
    update(world, object, |stored| {
        if let Some(Value::Array(all)) = stored.pointer_mut("/metadata/finalizers") {
            all.retain(|finalizer| finalizers.iter().all(|own| finalizer != own));
        }
    });
}

/// Returns the `ownerReferences` of an object that `owner` controls.
fn owned_by(owner: &Value) -> Value {
    let meta = &owner["metadata"];
    json!([{"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": meta["name"], "uid": meta["uid"], "controller": true, "blockOwnerDeletion": true}])
}

/// Returns the seconds since an object was created.
fn age(object: &Value, at: Timestamp) -> i64 {
    let created = text(object, "/metadata/creationTimestamp").parse::<Timestamp>();
    created.map_or(0, |created| at.as_second() - created.as_second())
}

/// Returns the name of the PVC behind a volume of a VM or VMI.
fn claim_of(volume: &Value) -> Option<&str> {
    let claim = volume["persistentVolumeClaim"]["claimName"].as_str();
    claim.or_else(|| volume["dataVolume"]["name"].as_str())
}

/// Returns the Progressing and Ready conditions of a snapshot or a restore.
fn progress_conditions(progressing: (bool, &str), ready: (bool, &str)) -> Value {
    let condition = |kind: &str, (holds, reason): (bool, &str)| json!({"type": kind, "status": if holds { "True" } else { "False" }, "reason": reason});
    json!([
        condition("Progressing", progressing),
        condition("Ready", ready)
    ])
}
