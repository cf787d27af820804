//! Simulated KubeVirt: its subresource API and its controllers.

use axum::{
    body::{Body, Bytes},
    http::{Method, StatusCode},
    response::Response,
};
use jiff::Timestamp;
use serde_json::{Value, json};

use super::launcher;
use crate::lab::{
    Lab,
    kube::{
        api::Role,
        kinds::{ServedKind, of_kind},
        response,
    },
    objects::{put, stamp, text},
    world::World,
};

const VM: &str = "VirtualMachine";
const VMI: &str = "VirtualMachineInstance";

/// The API group of the subresources.
pub const GROUP: &str = "subresources.kubevirt.io";

/// The group's resources, each with its kind.
pub const SUBRESOURCES: [(&str, &str); 5] = [
    ("virtualmachines/start", VM),
    ("virtualmachines/stop", VM),
    ("virtualmachines/restart", VM),
    ("virtualmachineinstances/pause", VMI),
    ("virtualmachineinstances/unpause", VMI),
];

/// Returns an error about a VM. KubeVirt uses the singular where the API server uses the plural.
fn failure(code: u16, reason: &str, name: &str, message: &str) -> Response {
    response::failure(code, reason, message, json!({"name": name}))
}

fn refuse(kind: &ServedKind, name: &str, cause: &str) -> Response {
    let singular = kind.kind.to_lowercase();
    let message =
        format!("Operation cannot be fulfilled on {singular}.kubevirt.io \"{name}\": {cause}");
    failure(409, "Conflict", name, &message)
}

/// Handles a request to the group: `namespaces/NS/PLURAL/NAME/VERB`.
pub fn handle(lab: &Lab, role: Role, method: &Method, path: &[&str], body: &Bytes) -> Response {
    let ["namespaces", namespace, plural, name, verb] = path else {
        return response::no_path();
    };
    let listed = SUBRESOURCES
        .iter()
        .find(|(resource, _)| *resource == format!("{plural}/{verb}"));
    let Some(kind) = listed.and_then(|(_, kind)| of_kind(kind)) else {
        return response::no_path();
    };
    if *method != Method::PUT {
        return response::failure(405, "MethodNotAllowed", "Method Not Allowed", json!({}));
    }
    if !role.may("update", &format!("{plural}/{verb}"), namespace) {
        let message = format!(
            "{plural}.{GROUP} \"{name}\" is forbidden: User \"{}\" cannot update resource \"{plural}/{verb}\" in API group \"{GROUP}\" in the namespace \"{namespace}\"",
            role.user()
        );
        return failure(403, "Forbidden", name, &message);
    }
    let Some(object) = lab.world.get(kind, namespace, name) else {
        let singular = kind.kind.to_lowercase();
        let message = format!("{singular}.kubevirt.io \"{name}\" not found");
        return failure(404, "NotFound", name, &message);
    };
    let instance = lab.world.find(VMI, namespace, name);
    if let Some(cause) = rejection_reason(verb, &object, instance.as_ref()) {
        return refuse(kind, name, cause);
    }
    let sent: Value = serde_json::from_slice(body).unwrap_or(Value::Null);
    let dry = sent["dryRun"]
        .as_array()
        .is_some_and(|list| list.iter().any(|value| value == "All"));
    if !dry {
        act(&lab.world, verb, namespace, name);
    }
    let mut response = Response::new(Body::empty());
    if kind.kind == VM {
        *response.status_mut() = StatusCode::ACCEPTED;
    }
    response
}

fn is_paused(instance: &Value) -> bool {
    instance["status"]["conditions"]
        .as_array()
        .into_iter()
        .flatten()
        .any(|condition| condition["type"] == "Paused" && condition["status"] == "True")
}

/// Returns the reason why the verb is not allowed in the VM's current state, if any.
fn rejection_reason(verb: &str, object: &Value, instance: Option<&Value>) -> Option<&'static str> {
    let halted = object["spec"]["runStrategy"] == "Halted";
    let running = instance.is_some_and(|vmi| vmi["status"]["phase"] == "Running");
    match verb {
        "start" if instance.is_some() || !halted => Some("VM is already running"),
        "stop" if halted => Some("VM is not running"),
        "restart" if halted => Some("Halted does not support manual restart requests"),
        "restart" if instance.is_none() => Some("VM is not running"),
        "pause" | "unpause" if !running => Some("VM is not running"),
        "pause" if instance.is_some_and(is_paused) => Some("VMI is already paused"),
        "unpause" if !instance.is_some_and(is_paused) => Some("VMI is not paused"),
        _ => None,
    }
}

fn act(world: &World, verb: &str, namespace: &str, name: &str) {
    match verb {
        "start" | "stop" => world.edit(VM, namespace, name, |vm| {
            vm["spec"]["runStrategy"] = json!(if verb == "start" { "Always" } else { "Halted" });
        }),
        "restart" => {
            delete_instance(world, namespace, name, Timestamp::now());
        }
        _ => {
            let pausing = verb == "pause";
            world.edit(VMI, namespace, name, |vmi| {
                if let Some(list) = vmi["status"]["conditions"].as_array_mut() {
                    list.retain(|condition| condition["type"] != "Paused");
                    if pausing {
                        list.push(json!({"type": "Paused", "status": "True", "reason": "PausedByUser", "message": "VMI was paused by user"}));
                    }
                }
            });
            world.edit(VM, namespace, name, |vm| {
                vm["status"]["printableStatus"] = json!(if pausing { "Paused" } else { "Running" });
            });
        }
    }
}

/// Runs one step of KubeVirt's controllers.
pub fn tick(world: &World, at: Timestamp) {
    for vm in world.all(VM) {
        reconcile_vm(world, &vm, at);
    }
}

fn reconcile_vm(world: &World, vm: &Value, at: Timestamp) {
    let (namespace, name) = (text(vm, "/metadata/namespace"), text(vm, "/metadata/name"));
    let wanted = vm["spec"]["runStrategy"] != "Halted";
    let pods = launcher::pods_of(world, namespace, name);
    let status = match (wanted, world.find(VMI, namespace, name)) {
        (false, _) if !pods.is_empty() => {
            launcher::stop(world, &pods, at);
            "Stopping"
        }
        (false, _) => {
            delete_instance(world, namespace, name, at);
            "Stopped"
        }
        (true, None) => {
            put(world, new_instance(vm), at);
            if let Some(instance) = world.find(VMI, namespace, name) {
                launcher::create_pod(world, &instance, None, at);
            }
            "Starting"
        }
        // The launcher pod was deleted, so the VMI ends and a new one is created.
        (true, Some(_)) if !pods.iter().any(launcher::is_active) => {
            delete_instance(world, namespace, name, at);
            "Stopped"
        }
        (true, Some(vmi)) if vmi["status"]["phase"] == "Running" => {
            if is_paused(&vmi) {
                "Paused"
            } else {
                "Running"
            }
        }
        (true, Some(_)) => {
            boot(world, vm, &pods, at);
            "Starting"
        }
    };
    world.edit(VM, namespace, name, |vm| {
        vm["status"]["printableStatus"] = json!(status);
        vm["status"]["ready"] = json!(status == "Running");
        vm["status"]["created"] = json!(status != "Stopped");
    });
}

/// Deletes a VMI and stops its pods.
fn delete_instance(world: &World, namespace: &str, name: &str, at: Timestamp) {
    if let Some(kind) = of_kind(VMI) {
        world.remove(kind, namespace, name);
    }
    launcher::stop(world, &launcher::pods_of(world, namespace, name), at);
}

fn new_instance(vm: &Value) -> Value {
    let meta = &vm["metadata"];
    let owner = json!({"apiVersion": "kubevirt.io/v1", "kind": VM, "name": meta["name"], "uid": meta["uid"], "controller": true, "blockOwnerDeletion": true});
    json!({"kind": VMI, "metadata": {"namespace": meta["namespace"], "name": meta["name"], "ownerReferences": [owner]}, "spec": vm["spec"]["template"]["spec"], "status": {"phase": "Scheduling", "conditions": [{"type": "Ready", "status": "False", "reason": "GuestNotRunning", "message": "Guest VM is not reported as running"}]}})
}

/// Marks the VMI as running once its launcher pod runs.
fn boot(world: &World, vm: &Value, pods: &[Value], at: Timestamp) {
    let (namespace, name) = (text(vm, "/metadata/namespace"), text(vm, "/metadata/name"));
    let runs = |pod: &&Value| launcher::is_active(pod) && pod["status"]["phase"] == "Running";
    let Some(pod) = pods.iter().find(runs) else {
        return;
    };
    let live = match first_unshared_pvc(world, vm) {
        None => json!({"type": "LiveMigratable", "status": "True"}),
        Some(claim) => {
            json!({"type": "LiveMigratable", "status": "False", "reason": "DisksNotLiveMigratable", "message": format!("cannot migrate VMI: PVC {claim} is not shared, live migration requires that all PVCs must be shared (using ReadWriteMany access mode)")})
        }
    };
    let status = json!({"phase": "Running", "nodeName": pod["spec"]["nodeName"], "guestOSInfo": {"prettyName": vm["spec"]["template"]["metadata"]["labels"]["vm.kubevirt.io/os"]}, "interfaces": [{"name": "default", "ipAddress": pod["status"]["podIP"], "ipAddresses": [pod["status"]["podIP"]]}], "activePods": {text(pod, "/metadata/uid"): pod["spec"]["nodeName"]}, "phaseTransitionTimestamps": [{"phase": "Running", "phaseTransitionTimestamp": stamp(at)}], "conditions": [{"type": "Ready", "status": "True"}, {"type": "AgentConnected", "status": "True"}, live]});
    world.edit(VMI, namespace, name, |vmi| vmi["status"] = status);
}

/// Returns the VM's first PVC that is not `ReadWriteMany`.
fn first_unshared_pvc(world: &World, vm: &Value) -> Option<String> {
    let namespace = text(vm, "/metadata/namespace");
    let volumes = vm["spec"]["template"]["spec"]["volumes"].as_array()?;
    volumes
        .iter()
        .map(|volume| text(volume, "/persistentVolumeClaim/claimName"))
        .filter(|claim| !claim.is_empty())
        .find(|claim| {
            world
                .find("PersistentVolumeClaim", namespace, claim)
                .is_some_and(|pvc| {
                    !pvc["spec"]["accessModes"]
                        .as_array()
                        .is_some_and(|modes| modes.iter().any(|mode| mode == "ReadWriteMany"))
                })
        })
        .map(str::to_owned)
}
