//! The objects that a rebind creates.

use serde_json::{Value, json};

use crate::{
    domain::{Key, Meta, Quantity, Text, Volume},
    insight::released::REBOUND,
    redbutton::keep::{
        SavedVolume,
        pvc_record::{self, filtered},
    },
};

/// The annotations that Kubernetes writes while it provisions and binds one PVC.
const BINDING_PREFIXES: [&str; 4] = [
    "pv.kubernetes.io/",
    "volume.kubernetes.io/",
    "volume.beta.kubernetes.io/storage-provisioner",
    "volume.alpha.kubernetes.io/",
];

/// Returns a PVC that fits a volume, and can bind to no other.
pub(super) fn plain_pvc(key: &Key, volume: &Volume) -> Value {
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

/// Returns the former PVC of a PV, as far as it was recorded when the volume was kept.
pub(super) fn former_pvc(key: &Key, volume: &Volume, pv: &Value) -> Value {
    let mut pvc = plain_pvc(key, volume);
    if let Some(class) = pv["spec"].get("volumeAttributesClassName") {
        pvc["spec"]["volumeAttributesClassName"] = class.clone();
    }
    pvc_record::apply(pv, &mut pvc);
    pvc
}

/// Returns a PVC as its owner made it, but for another PV.
pub(super) fn same_pvc(present: &Value, pv: &str) -> Value {
    let meta = &present["metadata"];
    let is_binding = |name: &str| BINDING_PREFIXES.iter().any(|it| name.starts_with(it));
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
            "ownerReferences": meta["ownerReferences"].as_array().cloned().unwrap_or_default(),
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

/// Returns the fields of a saved PV that a plan reads.
pub(super) fn as_released(saved: &SavedVolume) -> Volume {
    let spec = &saved.manifest["spec"];
    let text = |value: &Value| Text::from(value.as_str().unwrap_or_default());
    let size = spec["capacity"]["storage"].as_str();
    let claim = &spec["claimRef"];
    let names = claim["namespace"].as_str().zip(claim["name"].as_str());
    Volume {
        meta: Meta {
            key: Key::new("", &saved.name),
            uid: saved.uid.as_str().into(),
            ..Meta::default()
        },
        class: text(&spec["storageClassName"]),
        capacity: size
            .and_then(|size| size.parse::<Quantity>().ok())
            .unwrap_or_default(),
        modes: spec["accessModes"]
            .as_array()
            .into_iter()
            .flatten()
            .map(text)
            .collect(),
        volume_mode: text(&spec["volumeMode"]),
        reclaim: "Retain".into(),
        claim: names.map(|(namespace, name)| (Key::new(namespace, name), text(&claim["uid"]))),
        phase: "Released".into(),
        ..Volume::default()
    }
}
