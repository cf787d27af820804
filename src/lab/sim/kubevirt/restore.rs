//! VirtualMachineRestores: the VM gets the definition in a snapshot and new PVCs, and loses the
//! DataVolumes that the new definition does not have.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    CLAIM, DATA_VOLUME, RESTORE, SNAPSHOT, VM, VMI, data_volume::PRE_POPULATED, holds, key,
    owned_by, progress_conditions, set_condition, set_status, snapshot, update, vm,
};
use crate::lab::{
    objects::{items, put, stamp, text},
    sim::garbage_collector,
    world::World,
};

const LAST_RESTORE: &str = "restore.kubevirt.io/lastRestoreUID";
pub(super) const STATE: &str = "persistent-state-for";
const NOT_OFF: &str = "Restore target VMI must be powered off before restore operation";

/// The reason why a restore is not complete.
enum Delay {
    /// Its PVCs are not bound yet.
    Provisioning,
    /// It tries again.
    Error(String),
    /// It has failed for good.
    Failure(&'static str),
}

pub(super) fn tick(world: &World, at: Timestamp) {
    let is_open =
        |restore: &Value| restore["status"]["complete"] != true && !holds(restore, "Failure");
    for restore in world.matching(RESTORE, is_open) {
        let result = run(world, &restore, at);
        let (progressing, ready) = match &result {
            Ok(_) => ((false, "Operation complete"), (true, "Operation complete")),
            Err(Delay::Provisioning) => {
                ((true, "Creating new PVCs"), (false, "Waiting for new PVCs"))
            }
            Err(Delay::Error(reason)) => ((false, reason.as_str()), (false, reason.as_str())),
            Err(Delay::Failure(reason)) => ((false, *reason), (false, *reason)),
        };
        let conditions = progress_conditions(progressing, ready);
        update(world, &restore, |stored| {
            stored["status"] = json!({"complete": result.is_ok(), "conditions": conditions});
            match result {
                Ok((restores, deleted)) => {
                    set_status(stored, "restoreTime", json!(stamp(at)));
                    set_status(stored, "restores", restores);
                    set_status(stored, "deletedDataVolumes", deleted);
                }
                Err(Delay::Failure(reason)) => {
                    let failure = json!({"type": "Failure", "status": "True", "reason": reason});
                    set_condition(stored, failure);
                }
                Err(_) => {}
            }
        });
    }
}

/// Runs one step. At the end, returns the restored volumes and the deleted DataVolumes.
fn run(world: &World, restore: &Value, at: Timestamp) -> Result<(Value, Value), Delay> {
    let (namespace, _) = key(restore);
    let name = text(restore, "/spec/target/name");
    if world.find(VMI, namespace, name).is_some() {
        return Err(match text(restore, "/spec/targetReadinessPolicy") {
            "FailImmediate" => Delay::Failure(NOT_OFF),
            _ => Delay::Error("Waiting for target VM to be powered off".into()),
        });
    }
    let target = world.find(VM, namespace, name);
    let content = content(world, restore, target.as_ref())?;
    let mut spec = content["spec"]["source"]["virtualMachine"]["spec"].clone();
    let mut restores = Vec::new();
    let mut are_bound = true;
    for backup in items(&content["spec"]["volumeBackups"]) {
        let disk = text(backup, "/volumeName");
        let uid = text(restore, "/metadata/uid");
        let pvc = match text(restore, "/spec/volumeRestorePolicy") {
            "InPlace" => text(backup, "/persistentVolumeClaim/metadata/name").to_owned(),
            _ => format!("restore-{uid}-{disk}"),
        };
        match world.find(CLAIM, namespace, &pvc) {
            Some(found) if found["metadata"]["annotations"][LAST_RESTORE] != uid => {
                world.edit(DATA_VOLUME, namespace, &pvc, |stored| {
                    stored["metadata"]["annotations"][PRE_POPULATED] = json!(pvc);
                });
                garbage_collector::remove(world, CLAIM, namespace, &pvc, at);
                are_bound = false;
            }
            Some(found)
                if disk.starts_with(STATE) && found["metadata"]["labels"][STATE] != name =>
            {
                return Err(Delay::Error(
                    "no PVC has the label of the VM's persistent state".into(),
                ));
            }
            Some(found) => are_bound &= found["status"]["phase"] == "Bound",
            None => {
                let mut new = new_pvc(backup, &pvc, target.as_ref());
                new["metadata"]["annotations"] = json!({LAST_RESTORE: uid});
                // Under a new name, the state takes its label over from the old PVC. In place, that is gone.
                if disk.starts_with(STATE) && restore["spec"]["volumeRestorePolicy"] != "InPlace" {
                    new["metadata"]["labels"] = json!({STATE: name});
                }
                let mut overrides = items(&restore["spec"]["volumeRestoreOverrides"]).iter();
                if let Some(own) = overrides.find(|entry| entry["volumeName"] == disk) {
                    new["metadata"]["labels"] = own["labels"].clone();
                }
                put(world, new, at);
                are_bound = false;
            }
        }
        use_pvc(&mut spec, disk, &pvc);
        restores.push(json!({"volumeName": disk, "persistentVolumeClaim": pvc, "volumeSnapshotName": backup["volumeSnapshotName"]}));
    }
    if !are_bound {
        return Err(Delay::Provisioning);
    }
    if let Some(fields) = spec.as_object_mut() {
        fields.shift_remove("running");
        let strategy = target.as_ref().map_or("Halted", vm::run_strategy);
        fields.insert("runStrategy".into(), json!(strategy));
    }
    let Some(target) = target else {
        let new =
            json!({"kind": VM, "metadata": {"namespace": namespace, "name": name}, "spec": spec});
        put(world, new, at);
        return Ok((json!(restores), Value::Null));
    };
    let mut deleted = template_names(&target["spec"]);
    deleted.retain(|old| !template_names(&spec).contains(old));
    update(world, &target, |stored| stored["spec"] = spec.clone());
    for name in &deleted {
        garbage_collector::remove(world, DATA_VOLUME, namespace, name, at);
    }
    Ok((json!(restores), json!(deleted)))
}

/// Returns the content of the snapshot, if it can be restored to this VM.
fn content(world: &World, restore: &Value, target: Option<&Value>) -> Result<Value, Delay> {
    let (namespace, _) = key(restore);
    let name = text(restore, "/spec/virtualMachineSnapshotName");
    let problem = |state: &str| Delay::Error(format!("VMSnapshot {namespace}/{name} {state}"));
    let found = world.find(SNAPSHOT, namespace, name);
    let found = found.ok_or_else(|| problem("does not exist"))?;
    let content = if found["status"]["readyToUse"] == true {
        snapshot::content_of(world, &found)
    } else {
        None
    };
    let content = content.ok_or_else(|| problem("not ready"))?;
    if target.is_some_and(|vm| vm["metadata"]["uid"] != found["status"]["sourceUID"]) {
        let reason =
            "restore source and restore target are different but restore target already exists";
        return Err(Delay::Error(reason.into()));
    }
    Ok(content)
}

fn new_pvc(backup: &Value, name: &str, owner: Option<&Value>) -> Value {
    let original = &backup["persistentVolumeClaim"];
    let mut spec = original["spec"].clone();
    if let Some(fields) = spec.as_object_mut() {
        fields.shift_remove("volumeName");
    }
    spec["dataSource"] = json!({"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": backup["volumeSnapshotName"]});
    let mut meta = json!({"namespace": text(original, "/metadata/namespace"), "name": name, "finalizers": ["kubernetes.io/pvc-protection"]});
    if let Some(owner) = owner {
        meta["ownerReferences"] = owned_by(owner);
    }
    json!({"kind": CLAIM, "metadata": meta, "spec": spec, "status": {"phase": "Pending"}})
}

fn template_names(spec: &Value) -> Vec<&str> {
    let templates = items(&spec["dataVolumeTemplates"]).iter();
    templates
        .map(|template| text(template, "/metadata/name"))
        .collect()
}

/// Points a disk at its restored PVC. A DataVolume from a template is renamed.
fn use_pvc(spec: &mut Value, disk: &str, pvc: &str) {
    let volumes = items(&spec["template"]["spec"]["volumes"]);
    let Some(index) = volumes.iter().position(|volume| volume["name"] == disk) else {
        return;
    };
    let old = text(&volumes[index], "/dataVolume/name");
    let template = template_names(spec).iter().position(|name| *name == old);
    let volume = match template {
        Some(template) => {
            spec["dataVolumeTemplates"][template]["metadata"]["name"] = json!(pvc);
            json!({"name": disk, "dataVolume": {"name": pvc}})
        }
        None => json!({"name": disk, "persistentVolumeClaim": {"claimName": pvc}}),
    };
    spec["template"]["spec"]["volumes"][index] = volume;
}
