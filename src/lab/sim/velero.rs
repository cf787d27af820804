//! The simulated Velero. It runs file system backups, which leave a PodVolumeBackup for each PVC.

use std::collections::BTreeSet;

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::lab::{
    objects::{put, stamp, text},
    world::World,
};

/// The namespace that Velero watches.
pub(crate) const NAMESPACE: &str = "openshift-adp";
/// Seconds that a backup takes.
const BACKUP_SECONDS: i64 = 3;
const DEFAULT_TTL: SignedDuration = SignedDuration::from_hours(720);

/// Runs one step for each unfinished Backup.
pub(crate) fn tick(world: &World, at: Timestamp) {
    let is_open = |backup: &Value| {
        backup["metadata"]["namespace"] == NAMESPACE
            && matches!(text(backup, "/status/phase"), "" | "New" | "InProgress")
    };
    for backup in world.matching("Backup", is_open) {
        let status = match text(&backup, "/status/startTimestamp").parse::<Timestamp>() {
            Err(_) => start(world, &backup, at),
            Ok(started) if at.as_second() - started.as_second() < BACKUP_SECONDS => continue,
            Ok(_) => {
                let mut status = backup["status"].clone();
                status["phase"] = json!("Completed");
                status["completionTimestamp"] = json!(stamp(at));
                record_volumes(world, &backup, &status, at);
                status
            }
        };
        let name = text(&backup, "/metadata/name");
        world.edit("Backup", NAMESPACE, name, |stored| {
            stored["status"] = status
        });
    }
}

/// Validates a new Backup and returns its first status.
fn start(world: &World, backup: &Value, at: Timestamp) -> Value {
    let name = text(backup, "/spec/storageLocation");
    let location = world.find("BackupStorageLocation", NAMESPACE, name);
    if location.is_none_or(|location| location["status"]["phase"] != "Available") {
        let error = format!("the backup storage location {name} is not available");
        return json!({"phase": "FailedValidation", "validationErrors": [error]});
    }
    let expiration = at.checked_add(DEFAULT_TTL).unwrap_or(at);
    json!({"phase": "InProgress", "startTimestamp": stamp(at), "expiration": stamp(expiration)})
}

/// Creates the PodVolumeBackups of a completed Backup.
pub(crate) fn record_volumes(world: &World, backup: &Value, status: &Value, at: Timestamp) {
    if backup["spec"]["defaultVolumesToFsBackup"] != true {
        return;
    }
    let namespaces = backup["spec"]["includedNamespaces"].as_array();
    for namespace in namespaces.into_iter().flatten().filter_map(Value::as_str) {
        let name = text(backup, "/metadata/name");
        world.archive(name, super::restores::contents(world, namespace));
        for mut record in pod_volume_backups(world, backup, namespace) {
            record["status"] = json!({"phase": "Completed", "startTimestamp": status["startTimestamp"], "completionTimestamp": status["completionTimestamp"]});
            put(world, record, at);
        }
    }
}

/// Returns one record for each PVC that a selected, running pod uses, unless a label excludes the PVC.
fn pod_volume_backups(world: &World, backup: &Value, namespace: &str) -> Vec<Value> {
    let spec = &backup["spec"];
    let selectors = spec["orLabelSelectors"].as_array().map(Vec::as_slice);
    let selectors = selectors.unwrap_or(std::slice::from_ref(&spec["labelSelector"]));
    let is_selected = |pod: &Value| {
        selectors.iter().any(|selector| {
            let mut labels = selector["matchLabels"].as_object().into_iter().flatten();
            labels.all(|(key, value)| pod["metadata"]["labels"][key] == *value)
        })
    };
    let backup = text(backup, "/metadata/name");
    let pods = world.matching("Pod", |pod| {
        pod["metadata"]["namespace"] == namespace
            && pod["status"]["phase"] == "Running"
            && is_selected(pod)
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
