//! Live migration, which moves a running guest to a new launcher pod on another node.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    MIGRATION, VMI, age, condition, faults, has_ended, holds, is_deleted, key, launcher, release,
    remove_condition, set_condition, set_phase, set_status, update,
};
use crate::lab::{
    objects::{event, items, put, stamp, text},
    world::World,
};

const FINALIZER: &str = "kubevirt.io/migrationJobFinalize";
/// The annotation that names the node which an evacuation leaves.
const EVACUATION: &str = "kubevirt.io/evacuationMigration";
/// Seconds after which a migration fails if its target pod cannot be scheduled.
const SCHEDULING_TIMEOUT_SECONDS: i64 = 300;
const TIMED_OUT: &str = "Live migration is not completed after 150 seconds and has been aborted";

/// Adds what KubeVirt's mutating webhook adds to a new migration.
pub(crate) fn set_defaults(migration: &mut Value) {
    let vmi = migration["spec"]["vmiName"].clone();
    let meta = &mut migration["metadata"];
    meta["finalizers"] = json!([FINALIZER]);
    meta["generation"] = json!(1);
    meta["labels"]["kubevirt.io/vmi-name"] = vmi;
}

fn migrations_of(world: &World, vmi: &Value) -> Vec<Value> {
    let (namespace, name) = key(vmi);
    world.matching_in(MIGRATION, namespace, |migration| {
        migration["spec"]["vmiName"] == name
    })
}

/// Returns the migration of a VMI that has not ended.
pub(crate) fn in_flight(world: &World, vmi: &Value) -> Option<Value> {
    let mut all = migrations_of(world, vmi).into_iter();
    all.find(|migration| !has_ended(migration))
}

pub(super) fn tick(world: &World, at: Timestamp) {
    evacuate(world, at);
    let is_held =
        |migration: &Value| items(&migration["metadata"]["finalizers"]).contains(&json!(FINALIZER));
    for migration in world.matching(MIGRATION, |migration| {
        !has_ended(migration) || is_held(migration)
    }) {
        if has_ended(&migration) {
            release(world, &migration, &[FINALIZER]);
        } else {
            step(world, &migration, at);
        }
    }
}

/// Starts migrations for the VMIs that an eviction has marked. With the strategy External, that is
/// left to another controller.
fn evacuate(world: &World, at: Timestamp) {
    let is_due = |vmi: &Value| {
        vmi["status"]["evacuationNodeName"].is_string()
            && vmi["spec"]["evictionStrategy"] != "External"
            && holds(vmi, "LiveMigratable")
            && !(has_ended(vmi) || is_deleted(vmi))
    };
    for vmi in world.matching(VMI, is_due) {
        if in_flight(world, &vmi).is_none() {
            let (namespace, name) = key(&vmi);
            let node = &vmi["status"]["evacuationNodeName"];
            let mut migration = json!({"kind": MIGRATION, "metadata": {"namespace": namespace, "generateName": "kubevirt-evacuation-", "annotations": {EVACUATION: node}}, "spec": {"vmiName": name}});
            set_defaults(&mut migration);
            put(world, migration, at);
        }
    }
}

fn step(world: &World, migration: &Value, at: Timestamp) {
    let (namespace, _) = key(migration);
    let name = text(migration, "/spec/vmiName");
    let vmi = world.find(VMI, namespace, name);
    let next = vmi.map_or(Some("Failed"), |vmi| advance(world, migration, &vmi, at));
    let Some(phase) = next else {
        return;
    };
    let vmi = world.find(VMI, namespace, name).unwrap_or_default();
    let pods = launcher::pods_of(world, &vmi);
    update(world, migration, |stored| {
        set_phase(stored, phase, &stamp(at));
        // The VMI has the progress, and the migration gets a copy at the end.
        if has_ended(stored) && is_reported(migration, &vmi) {
            stored["status"]["migrationState"] = vmi["status"]["migrationState"].clone();
        } else if let Some(source) = launcher::guest_pod(&vmi, &pods) {
            stored["status"]["migrationState"] =
                json!({"sourcePod": text(source, "/metadata/name")});
        }
    });
}

/// Returns whether the `migrationState` of a VMI is that of this migration.
fn is_reported(migration: &Value, vmi: &Value) -> bool {
    vmi["status"]["migrationState"]["migrationUid"] == migration["metadata"]["uid"]
}

/// Does the work of a migration's phase. Returns the next phase once it is reached.
fn advance(world: &World, migration: &Value, vmi: &Value, at: Timestamp) -> Option<&'static str> {
    let pods = launcher::pods_of(world, vmi);
    let target = pods.iter().find(|pod| {
        pod["metadata"]["labels"]["kubevirt.io/migrationJobUID"] == migration["metadata"]["uid"]
            && launcher::is_active(pod)
    });
    let give_up = |reason: &str| {
        launcher::stop(world, target, at);
        Some(fail(world, migration, vmi, reason, at))
    };
    match (text(migration, "/status/phase"), target) {
        _ if has_ended(vmi) || is_deleted(vmi) => give_up("VMI was shut down during the migration"),
        _ if is_deleted(migration) && !is_reported(migration, vmi) => give_up(""),
        ("", _) => Some("Pending"),
        ("Pending", _) if vmi["status"]["phase"] != "Running" => None,
        ("Pending", _) if age(migration, at) < back_off(world, migration, vmi) => None,
        ("Pending", _) => {
            launcher::create_pod(world, vmi, Some(migration), at);
            Some("Scheduling")
        }
        (_, None) => give_up("Target pod is down"),
        ("Scheduling", Some(pod)) if pod["status"]["phase"] == "Running" => Some("Scheduled"),
        ("Scheduling", _) if age(migration, at) > SCHEDULING_TIMEOUT_SECONDS => give_up(""),
        ("Scheduling", Some(pod)) => {
            report_unschedulable(world, migration, pod, at);
            None
        }
        ("Scheduled", Some(pod)) => {
            let source =
                launcher::guest_pod(vmi, &pods).map(|source| text(source, "/metadata/name"));
            let state = json!({"migrationUid": migration["metadata"]["uid"], "mode": "PreCopy", "sourceNode": vmi["status"]["nodeName"], "sourcePod": source, "targetNode": pod["spec"]["nodeName"], "targetPod": text(pod, "/metadata/name")});
            update(world, vmi, |stored| {
                set_status(stored, "migrationState", state)
            });
            Some("PreparingTarget")
        }
        ("PreparingTarget", _) => Some("TargetReady"),
        ("TargetReady", _) => {
            report(world, vmi, &[("startTimestamp", json!(stamp(at)))]);
            Some("Running")
        }
        (_, Some(pod)) => transfer(world, migration, vmi, pod, at),
    }
}

/// Returns the seconds that an evacuation stays Pending. They double with each one that failed.
fn back_off(world: &World, migration: &Value, vmi: &Value) -> i64 {
    let is_evacuation =
        |migration: &Value| migration["metadata"]["annotations"][EVACUATION].is_string();
    let all = migrations_of(world, vmi).into_iter();
    let failed = all
        .filter(|migration| is_evacuation(migration) && migration["status"]["phase"] == "Failed");
    match failed.count() {
        count if count > 0 && is_evacuation(migration) => 1 << count.min(8),
        _ => 0,
    }
}

fn report_unschedulable(world: &World, migration: &Value, target: &Value, at: Timestamp) {
    if condition(target, "PodScheduled").is_some_and(|condition| condition["status"] == "False") {
        let (namespace, _) = key(migration);
        let vmi = text(migration, "/spec/vmiName");
        let message =
            format!("Migration target pod for VMI [{namespace}/{vmi}] is currently unschedulable.");
        let reason = "migrationTargetPodUnschedulable";
        event(world, migration, true, reason, &message, at);
    }
}

/// Sets fields of a VMI's `migrationState`.
fn report(world: &World, vmi: &Value, fields: &[(&str, Value)]) {
    update(world, vmi, |stored| {
        for (field, value) in fields {
            stored["status"]["migrationState"][*field] = value.clone();
        }
    });
}

/// Runs one step of a migration that is Running.
fn transfer(
    world: &World,
    migration: &Value,
    vmi: &Value,
    target: &Value,
    at: Timestamp,
) -> Option<&'static str> {
    let reason = if vmi["status"]["migrationState"]["abortRequested"] == true {
        report(world, vmi, &[("abortStatus", json!("Succeeded"))]);
        "Live migration aborted"
    } else if is_deleted(migration) {
        report(world, vmi, &[("abortRequested", json!(true))]);
        let requested = json!({"type": "migrationAbortRequested", "status": "True"});
        update(world, migration, |stored| set_condition(stored, requested));
        return None;
    } else if faults::has(world, vmi, faults::MIGRATION_FAILS) {
        TIMED_OUT
    } else if faults::has(world, vmi, faults::MIGRATION_HANGS) {
        return None;
    } else {
        switch_over(world, vmi, target, at);
        return Some("Succeeded");
    };
    launcher::complete(world, target, at);
    Some(fail(world, migration, vmi, reason, at))
}

/// Records the failure in the VMI, if the migration got far enough to appear there.
fn fail(
    world: &World,
    migration: &Value,
    vmi: &Value,
    reason: &str,
    at: Timestamp,
) -> &'static str {
    if is_reported(migration, vmi) {
        let fields = [
            ("failed", json!(true)),
            ("failureReason", json!(reason)),
            ("endTimestamp", json!(stamp(at))),
        ];
        report(world, vmi, &fields);
        let uid = text(migration, "/metadata/uid");
        let message = format!("VirtualMachineInstance migration uid {uid} failed. reason:{reason}");
        event(world, vmi, true, "Migrated", &message, at);
        let message = "source node reported migration failed";
        event(world, migration, true, "FailedMigration", message, at);
    }
    "Failed"
}

/// Switches the guest to the target pod and completes the old pod.
fn switch_over(world: &World, vmi: &Value, target: &Value, at: Timestamp) {
    let pods = launcher::pods_of(world, vmi);
    let node = &target["spec"]["nodeName"];
    update(world, vmi, |stored| {
        let status = &mut stored["status"];
        status["migrationState"]["completed"] = json!(true);
        status["migrationState"]["endTimestamp"] = json!(stamp(at));
        status["nodeName"] = node.clone();
        status["activePods"] = json!({text(target, "/metadata/uid"): node});
        set_status(stored, "evacuationNodeName", Value::Null);
        remove_condition(stored, "EvictionRequested");
    });
    if let Some(source) = launcher::guest_pod(vmi, &pods) {
        launcher::complete(world, source, at);
    }
}
