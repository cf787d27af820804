//! The simulated CSI snapshot controller. Like the real one, it retries a failed snapshot forever.

use jiff::Timestamp;
use serde_json::{Value, json};

use crate::lab::{
    objects::{stamp, text},
    world::World,
};

/// Seconds that a driver needs for a snapshot.
const SNAPSHOT_SECONDS: i64 = 2;

/// Runs one step for each VolumeSnapshot that is not ready.
pub(super) fn tick(world: &World, at: Timestamp) {
    let is_open = |snapshot: &Value| snapshot["status"]["readyToUse"] != true;
    for snapshot in world.matching("VolumeSnapshot", is_open) {
        let created = text(&snapshot, "/metadata/creationTimestamp").parse::<Timestamp>();
        let is_due =
            created.is_ok_and(|then| at.as_second() - then.as_second() >= SNAPSHOT_SECONDS);
        let content = format!("snapcontent-{}", text(&snapshot, "/metadata/uid"));
        let status = match source(world, &snapshot) {
            Err(message) if snapshot["status"]["error"]["message"] == message => continue,
            Err(message) => {
                json!({"readyToUse": false, "error": {"message": message, "time": stamp(at)}})
            }
            Ok(pvc) if is_due => {
                if is_in_dataset(world, &snapshot) {
                    world.archive(&content, vec![pvc.clone()]);
                }
                json!({"boundVolumeSnapshotContentName": content, "readyToUse": true, "creationTime": stamp(at), "restoreSize": pvc["status"]["capacity"]["storage"]})
            }
            Ok(_) => json!({"boundVolumeSnapshotContentName": content, "readyToUse": false}),
        };
        let namespace = text(&snapshot, "/metadata/namespace");
        let name = text(&snapshot, "/metadata/name");
        world.edit("VolumeSnapshot", namespace, name, |stored| {
            stored["status"] = status;
        });
    }
}

/// Whether democratic-csi takes it inside the volume's ZFS dataset.
fn is_in_dataset(world: &World, snapshot: &Value) -> bool {
    let class = world.find(
        "VolumeSnapshotClass",
        "",
        text(snapshot, "/spec/volumeSnapshotClassName"),
    );
    class.is_some_and(|class| {
        text(&class, "/driver").starts_with("org.democratic-csi.")
            && class["parameters"]["detachedSnapshots"] != "true"
    })
}

/// Returns the driver's error for a PVC whose snapshot was destroyed with its dataset. The VolumeSnapshot
/// stays ready.
pub(super) fn missing_source(world: &World, pvc: &Value) -> Option<String> {
    let namespace = text(pvc, "/metadata/namespace");
    let name = text(pvc, "/spec/dataSource/name");
    let snapshot = world.find("VolumeSnapshot", namespace, name)?;
    let original = world
        .archived(text(&snapshot, "/status/boundVolumeSnapshotContentName"))
        .pop()?;
    let volume = text(&original, "/spec/volumeName");
    let is_gone = world.find("PersistentVolume", "", volume).is_none();
    is_gone.then(|| format!("failed to provision volume: rpc error: code = NotFound desc = dataset {volume} does not exist"))
}

/// Returns the PVC of a snapshot, or the error that keeps it from being taken.
fn source(world: &World, snapshot: &Value) -> Result<Value, String> {
    let name = text(snapshot, "/spec/source/persistentVolumeClaimName");
    let class = text(snapshot, "/spec/volumeSnapshotClassName");
    if world.find("VolumeSnapshotClass", "", class).is_none() {
        return Err(format!(
            "Failed to get snapshot class: \"{class}\" not found"
        ));
    }
    let pvc = world
        .find(
            "PersistentVolumeClaim",
            text(snapshot, "/metadata/namespace"),
            name,
        )
        .ok_or_else(|| format!("Failed to create snapshot content: PVC \"{name}\" not found"))?;
    let storage = world.find("StorageClass", "", text(&pvc, "/spec/storageClassName"));
    match storage.and_then(|storage| world.fault(&storage)) {
        Some(_) => Err("Failed to check and update snapshot content: failed to take snapshot of the volume: rpc error: code = DeadlineExceeded desc = context deadline exceeded".into()),
        None => Ok(pvc),
    }
}
