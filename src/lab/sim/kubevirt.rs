//! The simulated KubeVirt controllers.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::launcher;
use crate::lab::{
    kube::kinds::of_kind,
    objects::{put, stamp, text},
    world::World,
};

pub const VM: &str = "VirtualMachine";
pub const VMI: &str = "VirtualMachineInstance";

pub fn is_paused(instance: &Value) -> bool {
    instance["status"]["conditions"]
        .as_array()
        .into_iter()
        .flatten()
        .any(|condition| condition["type"] == "Paused" && condition["status"] == "True")
}

/// Applies a verb of the subresource API to a VM.
pub fn apply_verb(world: &World, verb: &str, namespace: &str, name: &str) {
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
