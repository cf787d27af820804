//! PVCs, PVs, StorageClasses and the sources of volumes.

use serde_json::{Value, json};

use super::{
    meta::{conditions, labels, requirement},
    outline::Entry,
};

/// The source of a PV or of a pod's volume. It is empty for a type that no rule looks into.
pub(super) fn volume_source(source: Entry<'_>) -> Value {
    let get = |key| source.get(key);
    let optional = source.flag("Optional");
    let read_only = source.flag("ReadOnly");
    match source
        .child("Type")
        .value
        .split(' ')
        .next()
        .unwrap_or_default()
    {
        "PersistentVolumeClaim" => {
            json!({"persistentVolumeClaim": {"claimName": get("ClaimName"), "readOnly": read_only}})
        }
        "EphemeralVolume" => json!({"ephemeral": {"volumeClaimTemplate": {"spec": {
            "storageClassName": get("StorageClass"),
        }}}}),
        "ConfigMap" => json!({"configMap": {"name": get("Name"), "optional": optional}}),
        "Secret" => json!({"secret": {"secretName": get("SecretName"), "optional": optional}}),
        "Projected" => json!({"projected": {"sources": projected(source)}}),
        "EmptyDir" => json!({"emptyDir": {"medium": get("Medium"), "sizeLimit": get("SizeLimit")}}),
        "HostPath" => json!({"hostPath": {"path": get("Path"), "type": get("HostPathType")}}),
        "LocalVolume" => json!({"local": {"path": get("Path")}}),
        "NFS" => json!({"nfs": {"server": get("Server"), "path": get("Path")}}),
        "CSI" => json!({"csi": {
            "driver": get("Driver"),
            "fsType": get("FSType"),
            "volumeHandle": get("VolumeHandle"),
            "volumeAttributes": labels(source.child("VolumeAttributes")),
        }}),
        _ => json!({}),
    }
}

fn projected(source: Entry<'_>) -> Vec<Value> {
    let pairs = source.children().zip(source.children().skip(1));
    pairs
        .filter_map(|(name, next)| {
            let field = match name.key {
                "ConfigMapName" => "configMap",
                "SecretName" => "secret",
                _ => return None,
            };
            // Older versions print the address of the flag, if it is set.
            let optional =
                next.key.contains("Optional") && !matches!(next.value, "<nil>" | "false");
            Some(json!({field: {"name": name.value, "optional": optional}}))
        })
        .collect()
}

fn access_modes(object: Entry<'_>) -> Vec<&str> {
    let modes = object.child("Access Modes").words();
    modes
        .map(|mode| match mode {
            "RWO" => "ReadWriteOnce",
            "ROX" => "ReadOnlyMany",
            "RWX" => "ReadWriteMany",
            "RWOP" => "ReadWriteOncePod",
            other => other,
        })
        .collect()
}

/// The phase. `Terminating` is printed in its place, and then the binding tells it.
fn phase<'a>(object: Entry<'a>, bound_to: &str) -> Option<&'a str> {
    match object.get("Status")? {
        status if status.starts_with("Terminating") => object.get(bound_to).map(|_| "Bound"),
        status => Some(status),
    }
}

/// A PVC. Its request is not printed, and its access modes only once it is bound.
pub(super) fn claim(claim: Entry<'_>) -> Value {
    let source = claim.child("DataSource");
    let source = source.get("Name").map(|name| {
        json!({"apiGroup": source.get("APIGroup"), "kind": source.get("Kind"), "name": name})
    });
    json!({
        "spec": {
            "storageClassName": claim.get("StorageClass"),
            "volumeName": claim.get("Volume"),
            "volumeMode": claim.get("VolumeMode"),
            "accessModes": access_modes(claim),
            "dataSource": source,
        },
        "status": {
            "phase": phase(claim, "Volume"),
            "capacity": {"storage": claim.get("Capacity")},
            "conditions": conditions(claim),
        },
    })
}

pub(super) fn volume(volume: Entry<'_>) -> Value {
    let claim = volume.get("Claim").and_then(|claim| claim.split_once('/'));
    let terms = volume
        .child("Node Affinity")
        .child("Required Terms")
        .children();
    let terms: Vec<_> = terms
        .map(|term| json!({"matchExpressions": term.items().map(requirement).collect::<Vec<_>>()}))
        .collect();
    let mut spec = volume_source(volume.child("Source"));
    spec["storageClassName"] = json!(volume.get("StorageClass"));
    spec["claimRef"] =
        json!(claim.map(|(namespace, name)| json!({"namespace": namespace, "name": name})));
    spec["persistentVolumeReclaimPolicy"] = json!(volume.get("Reclaim Policy"));
    spec["accessModes"] = json!(access_modes(volume));
    spec["volumeMode"] = json!(volume.get("VolumeMode"));
    spec["capacity"] = json!({"storage": volume.get("Capacity")});
    spec["nodeAffinity"] = json!({"required": {"nodeSelectorTerms": terms}});
    let status = json!({"phase": phase(volume, "Claim"), "message": volume.get("Message")});
    json!({"spec": spec, "status": status})
}

pub(super) fn class(class: Entry<'_>) -> Value {
    json!({
        "provisioner": class.get("Provisioner"),
        "parameters": labels(class.child("Parameters")),
        "allowVolumeExpansion": class.flag("AllowVolumeExpansion"),
        "mountOptions": class.child("MountOptions").items().collect::<Vec<_>>(),
        "reclaimPolicy": class.get("ReclaimPolicy"),
        "volumeBindingMode": class.get("VolumeBindingMode"),
    })
}
