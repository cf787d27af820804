//! Velero's objects: a storage location, last night's Backups and their PodVolumeBackups.

use std::collections::BTreeSet;

use jiff::{Span, Timestamp};
use serde_json::{Value, json};

use crate::lab::{
    objects::{put, stamp},
    world::World,
};

const NAMESPACE: &str = "openshift-adp";
/// Name, namespaces and age in hours.
const BACKUPS: [(&str, [&str; 2], i64); 2] = [
    ("nightly-media", ["media", "immich"], 11),
    ("nightly-apps", ["nautobot", "keycloak"], 10),
];

/// Creates the storage location and backups of the pods that are currently running.
pub(super) fn build(world: &World, installed: Timestamp, now: Timestamp) {
    let location = json!({
        "kind": "BackupStorageLocation",
        "metadata": {"namespace": NAMESPACE, "name": "default"},
        "spec": {"provider": "aws", "objectStorage": {"bucket": "velero", "prefix": "ossus"}},
        "status": {"phase": "Available"},
    });
    put(world, location, installed);
    for (name, namespaces, hours) in BACKUPS {
        let started = now.checked_sub(Span::new().hours(hours)).unwrap_or(now);
        let completed = started
            .checked_add(Span::new().minutes(14))
            .unwrap_or(started);
        let status = json!({"phase": "Completed", "startTimestamp": stamp(started), "completionTimestamp": stamp(completed)});
        let backup = json!({
            "kind": "Backup",
            "metadata": {"namespace": NAMESPACE, "name": name},
            "spec": {"includedNamespaces": namespaces, "defaultVolumesToFsBackup": true, "storageLocation": "default"},
            "status": status,
        });
        put(world, backup, started);
        for namespace in namespaces {
            for mut record in pod_volume_backups(world, name, namespace) {
                record["status"] = status.clone();
                put(world, record, started);
            }
        }
    }
}

/// Returns one record for each PVC that a running pod uses, unless a label excludes the PVC.
fn pod_volume_backups(world: &World, backup: &str, namespace: &str) -> Vec<Value> {
    let pods = world.matching("Pod", |pod| {
        pod["metadata"]["namespace"] == namespace && pod["status"]["phase"] == "Running"
    });
    let mut copied = BTreeSet::new();
    let mut records = Vec::new();
    for pod in &pods {
        for volume in pod["spec"]["volumes"].as_array().into_iter().flatten() {
            let name = volume["persistentVolumeClaim"]["claimName"]
                .as_str()
                .unwrap_or_default();
            let Some(pvc) = world.find("PersistentVolumeClaim", namespace, name) else {
                continue;
            };
            if pvc["metadata"]["labels"]["velero.io/exclude-from-backup"] == "true"
                || !copied.insert(name)
            {
                continue;
            }
            records.push(json!({
                "kind": "PodVolumeBackup",
                "metadata": {
                    "namespace": NAMESPACE,
                    "name": format!("{backup}-{name}"),
                    "labels": {"velero.io/backup-name": backup, "velero.io/pvc-uid": pvc["metadata"]["uid"]},
                    "annotations": {"velero.io/pvc-name": name},
                },
                "spec": {"pod": {"kind": "Pod", "namespace": namespace, "name": pod["metadata"]["name"]}, "volume": volume["name"], "backupStorageLocation": "default"},
            }));
        }
    }
    records
}
