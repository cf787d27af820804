//! KubeVirt's admission webhooks for migrations, snapshots, restores and evictions.

use axum::response::Response;
use serde_json::{Value, json};

use crate::lab::{
    kube::response,
    objects::text,
    sim::kubevirt::{
        MIGRATION, RESTORE, SNAPSHOT, VMI, condition, faults, has_ended, holds, key, launcher,
        migration, set_condition, update,
    },
    world::World,
};

fn denial(code: u16, webhook: &str, cause: &str) -> Response {
    let message = format!("admission webhook \"{webhook}\" denied the request: {cause}");
    response::failure(code, "", &message, json!({}))
}

/// Sets the defaults of a new object. Returns the response if a webhook denies it.
pub(crate) fn admit(world: &World, object: &mut Value) -> Option<Response> {
    if object["kind"] == MIGRATION {
        migration::set_defaults(object);
    }
    let (webhook, cause) = match text(object, "/kind") {
        MIGRATION => (
            "migration-create-validator.kubevirt.io",
            migration_obstacle(world, object)?,
        ),
        SNAPSHOT if faults::are_snapshots_disabled(world) => (
            "virtualmachinesnapshot-validator.snapshot.kubevirt.io",
            "snapshot feature gate not enabled".to_owned(),
        ),
        RESTORE => (
            "virtualmachinerestore-validator.snapshot.kubevirt.io",
            restore_obstacle(world, object)?,
        ),
        _ => return None,
    };
    Some(denial(400, webhook, &cause))
}

/// Returns the reason why a VMI cannot get another migration.
pub(super) fn migration_obstacle(world: &World, migration: &Value) -> Option<String> {
    let (namespace, _) = key(migration);
    let name = text(migration, "/spec/vmiName");
    let Some(vmi) = world.find(VMI, namespace, name) else {
        return Some(format!("the VMI \"{namespace}/{name}\" does not exist"));
    };
    if has_ended(&vmi) {
        return Some("Cannot migrate VMI in finalized state.".into());
    }
    if let Some(blocker) =
        condition(&vmi, "LiveMigratable").filter(|condition| condition["status"] == "False")
    {
        let reason = text(blocker, "/reason");
        let message = text(blocker, "/message");
        return Some(format!(
            "Cannot migrate VMI, Reason: {reason}, Message: {message}"
        ));
    }
    let other = migration::in_flight(world, &vmi)?;
    Some(format!(
        "in-flight migration detected. Active migration job ({}) is currently already in progress for VMI {name}.",
        text(&other, "/metadata/uid")
    ))
}

fn restore_obstacle(world: &World, restore: &Value) -> Option<String> {
    if faults::are_snapshots_disabled(world) {
        return Some("Snapshot/Restore feature gate not enabled".into());
    }
    // One that has failed counts too.
    let is_rival = |other: &Value| {
        other["spec"]["target"] == restore["spec"]["target"] && other["status"]["complete"] != true
    };
    let (namespace, _) = key(restore);
    let other = world.matching_in(RESTORE, namespace, is_rival).pop()?;
    let (_, name) = key(&other);
    Some(format!("VirtualMachineRestore \"{name}\" in progress"))
}

/// Returns the denial of a launcher pod's eviction, if the VM's eviction strategy keeps the pod. A
/// VMI that is to leave its node is marked for that.
pub(crate) fn intercept_eviction(world: &World, pod: &Value, dry: bool) -> Option<Response> {
    if !launcher::is_active(pod) {
        return None;
    }
    let vmi = launcher::vmi_of(world, pod)?;
    let (namespace, name) = key(&vmi);
    let node = &vmi["status"]["nodeName"];
    let deny = |cause: &str| {
        let webhook = "virt-launcher-eviction-interceptor.kubevirt.io";
        Some(denial(429, webhook, cause))
    };
    let is_migratable = holds(&vmi, "LiveMigratable");
    match (text(&vmi, "/spec/evictionStrategy"), is_migratable) {
        ("LiveMigrate", false) => {
            return deny(&format!(
                "VMI {name} is configured with an eviction strategy but is not live-migratable"
            ));
        }
        ("LiveMigrate" | "LiveMigrateIfPossible", true) | ("External", _) => {}
        _ => return None,
    }
    let triggered = format!("Eviction triggered evacuation of VMI \"{namespace}/{name}\"");
    if vmi["status"]["evacuationNodeName"].is_string() {
        return deny(&format!("Evacuation in progress: {triggered}"));
    }
    if pod["spec"]["nodeName"] != *node {
        return deny("Eviction request for target Pod");
    }
    if !dry {
        let marked = json!({"type": "EvictionRequested", "status": "True", "reason": "EvictionRequested", "message": "VMI is marked for eviction"});
        update(world, &vmi, |stored| {
            stored["status"]["evacuationNodeName"] = node.clone();
            set_condition(stored, marked);
        });
    }
    deny(&triggered)
}
