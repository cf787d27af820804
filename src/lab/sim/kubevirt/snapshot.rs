//! VirtualMachineSnapshots: a copy of the VM's definition, and a VolumeSnapshot of each disk that
//! can have one.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    CLAIM, CONTENT, SNAPSHOT, VM, VMI, age, claim_of, has_ended, holds, is_deleted, key, owned_by,
    progress_conditions, release, restore::STATE, set_condition, set_status, update,
};
use crate::lab::{
    objects::{items, put, stamp, text},
    sim::garbage_collector,
    world::World,
};

const FINALIZER: &str = "snapshot.kubevirt.io/vmsnapshot-protection";
/// KubeVirt's default `failureDeadline`.
const DEADLINE_SECONDS: i64 = 300;

pub(super) fn tick(world: &World, at: Timestamp) {
    for snapshot in world.matching(SNAPSHOT, |snapshot| {
        is_deleted(snapshot) || !has_ended(snapshot)
    }) {
        let content = content_of(world, &snapshot);
        if is_deleted(&snapshot) {
            let is_retained = snapshot["spec"]["deletionPolicy"] == "Retain";
            if !is_retained && let Some(content) = content {
                let (namespace, name) = key(&content);
                garbage_collector::remove(world, CONTENT, namespace, name, at);
            }
            release(world, &snapshot, &[FINALIZER]);
        } else if age(&snapshot, at) > DEADLINE_SECONDS {
            update(world, &snapshot, miss_deadline);
        } else if let Some(content) = content {
            follow(world, &snapshot, &content, at);
        } else {
            begin(world, &snapshot, at);
        }
    }
}

pub(super) fn content_of(world: &World, snapshot: &Value) -> Option<Value> {
    let name = text(snapshot, "/status/virtualMachineSnapshotContentName");
    let (namespace, _) = key(snapshot);
    world.find(CONTENT, namespace, name)
}

fn miss_deadline(snapshot: &mut Value) {
    let status = &mut snapshot["status"];
    status["phase"] = json!("Failed");
    status["readyToUse"] = json!(false);
    status["conditions"] = progress_conditions((false, "Operation failed"), (false, "Not ready"));
    let failure =
        json!({"type": "Failure", "status": "True", "reason": "snapshot deadline exceeded"});
    set_condition(snapshot, failure);
}

/// Returns the PVC of a volume and the class for its snapshot, if its driver has one.
fn source_of(world: &World, namespace: &str, volume: &Value) -> Option<(Value, Value)> {
    let pvc = world.find(CLAIM, namespace, claim_of(volume)?)?;
    let storage = world.find("StorageClass", "", text(&pvc, "/spec/storageClassName"))?;
    let has_driver = |class: &Value| class["driver"] == storage["provisioner"];
    let class = world.matching("VolumeSnapshotClass", has_driver).pop()?;
    Some((pvc, class))
}

/// Creates the content and its VolumeSnapshots. Without the VM, it waits for the deadline.
fn begin(world: &World, snapshot: &Value, at: Timestamp) {
    let (namespace, name) = key(snapshot);
    let uid = text(snapshot, "/metadata/uid");
    let Some(vm) = world.find(VM, namespace, text(snapshot, "/spec/source/name")) else {
        return;
    };
    let mut backups = Vec::new();
    let mut copies = Vec::new();
    let (_, vm_name) = key(&vm);
    let mut included = Vec::new();
    let mut excluded = Vec::new();
    // the TPM and EFI state is in a PVC that only its label ties to the VM
    let state = world
        .matching(CLAIM, |pvc| {
            text(pvc, "/metadata/namespace") == namespace
                && pvc["metadata"]["labels"][STATE] == vm_name
        })
        .pop();
    let state = state.map(|pvc| json!({"name": format!("{STATE}-{vm_name}"), "persistentVolumeClaim": {"claimName": text(&pvc, "/metadata/name")}}));
    let volumes = items(&vm["spec"]["template"]["spec"]["volumes"]);
    for volume in volumes.iter().chain(&state) {
        let disk = text(volume, "/name");
        let Some((pvc, class)) = source_of(world, namespace, volume) else {
            excluded.push(disk);
            continue;
        };
        included.push(disk);
        let copy = format!("vmsnapshot-{uid}-volume-{disk}");
        backups.push(json!({"volumeName": disk, "volumeSnapshotName": copy, "persistentVolumeClaim": {"metadata": pvc["metadata"], "spec": pvc["spec"]}}));
        copies.push(json!({"kind": "VolumeSnapshot", "metadata": {"namespace": namespace, "name": copy}, "spec": {"source": {"persistentVolumeClaimName": text(&pvc, "/metadata/name")}, "volumeSnapshotClassName": text(&class, "/metadata/name")}}));
    }
    let content_name = format!("vmsnapshot-content-{uid}");
    let source = json!({"virtualMachine": {"metadata": vm["metadata"], "spec": vm["spec"]}});
    let content = json!({"kind": CONTENT, "metadata": {"namespace": namespace, "name": content_name}, "spec": {"source": source, "virtualMachineSnapshotName": name, "volumeBackups": backups}});
    let Ok(content) = world.create(content, &stamp(at)) else {
        return;
    };
    for mut copy in copies {
        copy["metadata"]["ownerReferences"] = owned_by(&content);
        put(world, copy, at);
    }
    let mut volumes = json!({});
    for (field, disks) in [("includedVolumes", included), ("excludedVolumes", excluded)] {
        if !disks.is_empty() {
            volumes[field] = json!(disks);
        }
    }
    let indications = match world.find(VMI, namespace, vm_name) {
        Some(vmi) if has_ended(&vmi) => Value::Null,
        Some(vmi) if holds(&vmi, "Paused") => json!(["Online", "Paused"]),
        Some(vmi) if holds(&vmi, "AgentConnected") => json!(["GuestAgent", "Online"]),
        Some(_) => json!(["NoGuestAgent", "Online"]),
        None => Value::Null,
    };
    let progressing = (true, "Source locked and operation in progress");
    update(world, snapshot, |stored| {
        stored["metadata"]["finalizers"] = json!([FINALIZER]);
        stored["status"] = json!({"phase": "InProgress", "readyToUse": false, "sourceUID": vm["metadata"]["uid"], "virtualMachineSnapshotContentName": content_name, "snapshotVolumes": volumes, "conditions": progress_conditions(progressing, (false, "Not ready"))});
        set_status(stored, "indications", indications);
    });
}

/// Reports the first error of the VolumeSnapshots, or that all are ready.
fn follow(world: &World, snapshot: &Value, content: &Value, at: Timestamp) {
    let (namespace, _) = key(snapshot);
    let mut states = Vec::new();
    for backup in items(&content["spec"]["volumeBackups"]) {
        let name = text(backup, "/volumeSnapshotName");
        let copy = world.find("VolumeSnapshot", namespace, name);
        let status = &copy.unwrap_or_default()["status"];
        if status["readyToUse"] != true {
            return update(world, snapshot, |stored| {
                set_status(stored, "error", status["error"].clone());
            });
        }
        states.push(json!({"volumeSnapshotName": name, "readyToUse": true, "creationTime": status["creationTime"]}));
    }
    let time = stamp(at);
    update(world, content, |stored| {
        stored["status"] =
            json!({"creationTime": time, "readyToUse": true, "volumeSnapshotStatus": states});
    });
    update(world, snapshot, |stored| {
        set_status(stored, "error", Value::Null);
        let status = &mut stored["status"];
        status["phase"] = json!("Succeeded");
        status["readyToUse"] = json!(true);
        status["creationTime"] = json!(time);
        status["conditions"] = progress_conditions((false, "Operation complete"), (true, "Ready"));
    });
}
