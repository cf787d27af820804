//! Velero's objects: a storage location, last night's Backups and their PodVolumeBackups.

use jiff::{Span, Timestamp};
use serde_json::json;

use crate::lab::{
    objects::{put, stamp},
    sim::velero::{NAMESPACE, record_volumes},
    world::World,
};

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
        record_volumes(world, &backup, &status, started);
        put(world, backup, started);
    }
}
