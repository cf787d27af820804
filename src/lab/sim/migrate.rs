//! Live migration, which moves a running guest to a new launcher pod on another node.

use axum::response::Response;
use jiff::Timestamp;
use serde_json::{Value, json};

use super::launcher;
use crate::lab::{
    kube::response,
    objects::{put, stamp, text},
    world::World,
};

const KIND: &str = "VirtualMachineInstanceMigration";
const VMI: &str = "VirtualMachineInstance";
/// Seconds after which a migration fails if its target pod cannot be scheduled.
const SCHEDULING_TIMEOUT_SECONDS: i64 = 300;

fn is_over(migration: &Value) -> bool {
    matches!(text(migration, "/status/phase"), "Succeeded" | "Failed")
}

/// Returns the response of KubeVirt's webhook if it denies the migration.
pub fn admission_denial(world: &World, migration: &Value) -> Option<Response> {
    let (namespace, name) = (
        text(migration, "/metadata/namespace"),
        text(migration, "/spec/vmiName"),
    );
    let deny = |cause: &str| {
        let message = format!(
            "admission webhook \"migration-create-validator.kubevirt.io\" denied the request: {cause}"
        );
        Some(response::failure(403, "Forbidden", &message, json!({})))
    };
    let Some(vmi) = world.find(VMI, namespace, name) else {
        return deny(&format!(
            "the VMI \"{name}\" does not exist under the cluster"
        ));
    };
    let not_migratable = vmi["status"]["conditions"]
        .as_array()
        .into_iter()
        .flatten()
        .find(|condition| condition["type"] == "LiveMigratable" && condition["status"] == "False");
    if let Some(condition) = not_migratable {
        return deny(&format!(
            "Cannot migrate VMI, Reason: {}, Message: {}",
            text(condition, "/reason"),
            text(condition, "/message")
        ));
    }
    let busy = world.all(KIND).into_iter().find(|other| {
        text(other, "/metadata/namespace") == namespace
            && text(other, "/spec/vmiName") == name
            && !is_over(other)
    });
    busy.and_then(|other| {
        deny(&format!(
            "in-flight migration detected. Active migration job ({}) is currently already in progress for VMI {name}.",
            text(&other, "/metadata/uid")
        ))
    })
}

/// Runs one step of all migrations.
pub fn tick(world: &World, at: Timestamp) {
    evacuate(world, at);
    for migration in world.all(KIND) {
        if !is_over(&migration) {
            step(world, &migration, at);
        }
    }
}

/// Starts migrations for VMs whose pods received an eviction request.
fn evacuate(world: &World, at: Timestamp) {
    for instance in world.matching(VMI, |vmi| vmi["status"]["evacuationNodeName"].is_string()) {
        let (namespace, name) = (
            text(&instance, "/metadata/namespace"),
            text(&instance, "/metadata/name"),
        );
        let node = &instance["status"]["evacuationNodeName"];
        let migration = json!({"kind": KIND, "metadata": {"namespace": namespace, "generateName": "kubevirt-evacuation-", "annotations": {"kubevirt.io/evacuationMigration": node}}, "spec": {"vmiName": name}, "status": {}});
        if admission_denial(world, &migration).is_none() {
            put(world, migration, at);
        }
    }
}

fn step(world: &World, migration: &Value, at: Timestamp) {
    let (namespace, name) = (
        text(migration, "/metadata/namespace"),
        text(migration, "/metadata/name"),
    );
    let vmi_name = text(migration, "/spec/vmiName");
    let phase = match (
        text(migration, "/status/phase"),
        world.find(VMI, namespace, vmi_name),
    ) {
        (_, None) => "Failed",
        ("", _) => "Pending",
        ("Pending", Some(instance)) => {
            launcher::create_pod(world, &instance, Some(migration), at);
            "Scheduling"
        }
        ("Scheduling", _) => match target(world, migration) {
            Some(pod) if pod["status"]["phase"] == "Running" => "TargetReady",
            Some(pod) if has_timed_out(migration, at) => {
                launcher::stop(world, &[pod], at);
                "Failed"
            }
            Some(_) => return,
            None => "Failed",
        },
        ("TargetReady", _) => "Running",
        (_, Some(instance)) => match target(world, migration) {
            Some(pod) => complete_migration(world, &instance, &pod, at),
            None => "Failed",
        },
    };
    world.edit(KIND, namespace, name, |stored| {
        stored["status"]["phase"] = json!(phase);
    });
}

/// Returns whether KubeVirt has given up waiting for the target pod to be scheduled.
fn has_timed_out(migration: &Value, at: Timestamp) -> bool {
    let created: Option<Timestamp> = text(migration, "/metadata/creationTimestamp").parse().ok();
    created.is_some_and(|created| at.as_second() - created.as_second() > SCHEDULING_TIMEOUT_SECONDS)
}

/// Returns the target pod of a migration.
fn target(world: &World, migration: &Value) -> Option<Value> {
    let pods = launcher::pods_of(
        world,
        text(migration, "/metadata/namespace"),
        text(migration, "/spec/vmiName"),
    );
    pods.into_iter().find(|pod| {
        pod["metadata"]["labels"]["kubevirt.io/migrationJobUID"] == migration["metadata"]["uid"]
            && launcher::is_active(pod)
    })
}

/// Switches the guest to the target pod and completes the old pod.
fn complete_migration(
    world: &World,
    instance: &Value,
    target: &Value,
    at: Timestamp,
) -> &'static str {
    let (namespace, name) = (
        text(instance, "/metadata/namespace"),
        text(instance, "/metadata/name"),
    );
    for old in launcher::pods_of(world, namespace, name) {
        if launcher::is_active(&old) && old["metadata"]["uid"] != target["metadata"]["uid"] {
            launcher::complete(world, &old, at);
        }
    }
    let node = &target["spec"]["nodeName"];
    world.edit(VMI, namespace, name, |stored| {
        let status = &mut stored["status"];
        status["migrationState"] = json!({"sourceNode": status["nodeName"], "targetNode": node, "targetPod": target["metadata"]["name"], "completed": true, "endTimestamp": stamp(at)});
        status["nodeName"] = node.clone();
        status["activePods"] = json!({text(target, "/metadata/uid"): node});
        if let Some(fields) = status.as_object_mut() {
            fields.remove("evacuationNodeName");
        }
    });
    "Succeeded"
}
