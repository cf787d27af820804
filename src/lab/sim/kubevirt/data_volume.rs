//! The DataVolumes of a VM's templates, and CDI's part in them. Nothing is imported.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{CLAIM, DATA_VOLUME, key, owned_by, update};
use crate::lab::{
    objects::{items, put, text},
    world::World,
};

/// Marks a DataVolume whose PVC someone else creates.
pub(super) const PRE_POPULATED: &str = "cdi.kubevirt.io/storage.prePopulated";

/// Creates the DataVolumes of a VM and their PVCs. Returns whether all are ready.
pub(super) fn reconcile(world: &World, vm: &Value, at: Timestamp) -> bool {
    let (namespace, _) = key(vm);
    let mut are_ready = true;
    for template in items(&vm["spec"]["dataVolumeTemplates"]) {
        let name = text(template, "/metadata/name");
        match world.find(DATA_VOLUME, namespace, name) {
            Some(found)
                if found["status"]["phase"] == "Succeeded" && has_own_pvc(world, &found) =>
            {
                continue;
            }
            Some(found) => populate(world, &found, at),
            None => {
                let new = json!({"kind": DATA_VOLUME, "metadata": {"namespace": namespace, "name": name, "ownerReferences": owned_by(vm)}, "spec": template["spec"], "status": {"phase": "Pending"}});
                put(world, new, at);
            }
        }
        are_ready = false;
    }
    are_ready
}

fn has_own_pvc(world: &World, data_volume: &Value) -> bool {
    let (namespace, name) = key(data_volume);
    let pvc = world.find(CLAIM, namespace, name);
    pvc.is_some_and(|pvc| {
        pvc["metadata"]["ownerReferences"][0]["uid"] == data_volume["metadata"]["uid"]
    })
}

/// Creates the PVC of a DataVolume, or adopts one that a restore has filled.
fn populate(world: &World, data_volume: &Value, at: Timestamp) {
    let (namespace, name) = key(data_volume);
    let Some(pvc) = world.find(CLAIM, namespace, name) else {
        if data_volume["metadata"]["annotations"][PRE_POPULATED].is_string() {
            return;
        }
        let spec = &data_volume["spec"];
        let spec = spec.get("storage").unwrap_or(&spec["pvc"]);
        let meta = json!({"namespace": namespace, "name": name, "ownerReferences": owned_by(data_volume), "finalizers": ["kubernetes.io/pvc-protection"]});
        let pvc =
            json!({"kind": CLAIM, "metadata": meta, "spec": spec, "status": {"phase": "Pending"}});
        return put(world, pvc, at);
    };
    update(world, &pvc, |stored| {
        stored["metadata"]["ownerReferences"] = owned_by(data_volume);
    });
    if pvc["status"]["phase"] == "Bound" {
        update(world, data_volume, |stored| {
            stored["status"] =
                json!({"phase": "Succeeded", "progress": "100.0%", "claimName": name});
        });
    }
}
