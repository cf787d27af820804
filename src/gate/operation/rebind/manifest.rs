//! The objects that a rebind creates.

use serde_json::{Value, json};

use super::{Rebind, destination::POPULATED_FOR};
use crate::{
    domain::{Key, Volume},
    gate::{
        keep::pvc_record::{self, filtered},
        operation::requests::is_deleted,
    },
    insight::volumes::released::REBOUND,
};

/// The annotations that Kubernetes writes while it provisions and binds one PVC.
const BINDING_PREFIXES: [&str; 4] = [
    "pv.kubernetes.io/",
    "volume.kubernetes.io/",
    "volume.beta.kubernetes.io/storage-provisioner",
    "volume.alpha.kubernetes.io/",
];

const CONTENT_TYPE: &str = "cdi.kubevirt.io/storage.contentType";

/// Returns the PVC that gets the volume, in place of the `present` one if there is one.
pub(super) fn new_pvc(rebind: &Rebind, pv: &Value, present: Option<&Value>) -> Value {
    let to = &rebind.to;
    if !to.has_data_volume
        && let Some(present) = present
    {
        return same_pvc(present, rebind.pv());
    }
    let mut pvc = plain_pvc(&to.pvc, &rebind.volume);
    if let Some(class) = pv["spec"].get("volumeAttributesClassName") {
        pvc["spec"]["volumeAttributesClassName"] = class.clone();
    }
    if let Some(meta) = present.map(|present| &present["metadata"]) {
        // Its other annotations and its data source would start an import.
        pvc["metadata"]["labels"] = filtered(&meta["labels"], |_| true).into();
        pvc["metadata"]["annotations"] =
            filtered(&meta["annotations"], |name| name == CONTENT_TYPE).into();
    } else if rebind.is_to_former_pvc() || rebind.holder.is_some() {
        pvc_record::apply(pv, &mut pvc);
    }
    if to.has_data_volume {
        pvc["metadata"]["annotations"][POPULATED_FOR] = json!(to.pvc.name);
    }
    pvc
}

/// The patch after which CDI creates no PVC for a DataVolume, as in KubeVirt's own restores.
pub(super) fn populated(data_volume: &Key) -> Value {
    json!({"metadata": {"annotations": {"cdi.kubevirt.io/storage.prePopulated": data_volume.name}}})
}

/// The change to the spec of a PV that reserves it for a name, or for the one PVC with this UID.
pub(super) fn reservation(key: &Key, uid: Option<&str>) -> Value {
    json!({"claimRef": {"namespace": key.namespace, "name": key.name, "uid": uid, "resourceVersion": null}})
}

/// Returns a PVC that fits a volume, and can bind to no other.
fn plain_pvc(key: &Key, volume: &Volume) -> Value {
    let modes: Vec<&str> = volume.modes.iter().map(|mode| &**mode).collect();
    let mut pvc = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {"namespace": &*key.namespace, "name": &*key.name},
        "spec": {
            "volumeName": &**volume.meta.name(),
            "storageClassName": &*volume.class,
            "accessModes": modes,
            "resources": {"requests": {"storage": volume.capacity.in_manifest()}},
        },
    });
    if volume.volume_mode == "Block" {
        pvc["spec"]["volumeMode"] = "Block".into();
    }
    pvc
}

/// Returns a PVC as its owner made it, but for another PV. One that was already being deleted loses the
/// owners by which that would happen again.
fn same_pvc(present: &Value, pv: &str) -> Value {
    let meta = &present["metadata"];
    let is_binding = |name: &str| {
        BINDING_PREFIXES
            .iter()
            .any(|prefix| name.starts_with(prefix))
    };
    let owners = if is_deleted(present) {
        None
    } else {
        meta["ownerReferences"].as_array()
    };
    let mut spec = present["spec"].clone();
    spec["volumeName"] = pv.into();
    json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "metadata": {
            "namespace": meta["namespace"],
            "name": meta["name"],
            "labels": filtered(&meta["labels"], |_| true),
            "annotations": filtered(&meta["annotations"], |name| !is_binding(name)),
            "ownerReferences": owners.cloned().unwrap_or_default(),
        },
        "spec": spec,
    })
}

/// Returns a saved PV, reserved for a name. A PVC that was bound to it before needs its UID there.
pub(super) fn reserved_pv(saved: &Value, key: &Key, pvc_uid: Option<&str>) -> Value {
    let mut pv = saved.clone();
    pv["metadata"]["annotations"][REBOUND] = key.to_string().into();
    pv["spec"]["persistentVolumeReclaimPolicy"] = "Retain".into();
    pv["spec"]["claimRef"] = json!({
        "apiVersion": "v1",
        "kind": "PersistentVolumeClaim",
        "namespace": &*key.namespace,
        "name": &*key.name,
    });
    if let Some(uid) = pvc_uid {
        pv["spec"]["claimRef"]["uid"] = uid.into();
    }
    pv
}
