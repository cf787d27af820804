//! What a dialog says about a copy, and which deletions destroy one.

use serde_json::{Value, json};

use super::{
    backups::{recorded, snapshots},
    explain::{NOW, Objects},
    reach::{assert_explained, volume},
};

const SNAPSHOTS: &str = "snapshot.storage.k8s.io/v1";
const KUBEVIRT: &str = "snapshot.kubevirt.io/v1beta1";
const TAKEN: &str = "2026-11-20T09:00:00Z";
const DELETE_MEDIA: &str = "kubectl delete pvc data -n media";
const DELETE_DB: &str = "kubectl delete pvc data -n db";

/// The PVC `db/data` on the CSI volume `vol-1`, the namespace `clone`, and a Backup of neither.
fn csi_volume() -> Objects {
    let csi = json!({"driver": "topolvm.io", "volumeHandle": "vol-1"});
    volume()
        .patch("PersistentVolume", json!({"spec": {"csi": csi}}))
        .add("v1", "Namespace", "/clone", json!({}))
        .add(
            "velero.io/v1",
            "Backup",
            "velero/other",
            json!({"spec": {"includedNamespaces": ["x"]}}),
        )
}

/// Adds the content `name` of the stored snapshot `snap-1`, which names the VolumeSnapshot `snapshot`.
fn content(objects: Objects, name: &str, snapshot: &str, spec: Value) -> Objects {
    let (namespace, snapshot) = snapshot.split_once('/').unwrap();
    let mut fields = json!({
        "spec": {"driver": "topolvm.io", "volumeSnapshotRef": {"namespace": namespace, "name": snapshot}},
        "status": {"readyToUse": true, "snapshotHandle": "snap-1", "creationTime": TAKEN},
    });
    for (key, value) in spec.as_object().unwrap() {
        fields["spec"][key] = value.clone();
    }
    objects.add(
        SNAPSHOTS,
        "VolumeSnapshotContent",
        &format!("/{name}"),
        fields,
    )
}

fn bound(objects: Objects, snapshot: &str, content: &str, source: Value) -> Objects {
    let status = json!({"readyToUse": true, "creationTime": TAKEN, "boundVolumeSnapshotContentName": content});
    let fields = json!({"spec": {"source": source}, "status": status});
    objects.add(SNAPSHOTS, "VolumeSnapshot", snapshot, fields)
}

/// Adds the VolumeSnapshot `db/copy` of the PVC, with its content.
fn taken(objects: Objects, policy: &str) -> Objects {
    let spec = json!({"deletionPolicy": policy, "source": {"volumeHandle": "vol-1"}});
    let objects = content(objects, "taken", "db/copy", spec);
    let source = json!({"persistentVolumeClaimName": "data"});
    bound(objects, "db/copy", "taken", source)
}

/// Adds a VolumeSnapshot that imports the handle `snap-1`.
fn imported(objects: Objects, snapshot: &str, policy: &str, driver: &str) -> Objects {
    let spec =
        json!({"deletionPolicy": policy, "driver": driver, "source": {"snapshotHandle": "snap-1"}});
    let objects = content(objects, "imported", snapshot, spec);
    let source = json!({"volumeSnapshotContentName": "imported"});
    bound(objects, snapshot, "imported", source)
}

fn impact(objects: &Objects, command: &str) -> String {
    objects.explain(command)["impact"].to_string()
}

fn expiring(at: &str) -> Objects {
    recorded().patch("Backup", json!({"status": {"expiration": at}}))
}

#[test]
fn the_dialog_gives_the_age_and_the_expiry_of_the_copy() {
    let month = expiring("2026-12-19T12:00:00Z");
    let text = "expires in 29d (2026-12-19 12:00 UTC); later writes are lost";
    assert_explained(&month, DELETE_MEDIA, false, text);
    assert_explained(&month, DELETE_MEDIA, false, "the copy was taken 9h ago");
    let hours = expiring("2026-11-20T17:00:00Z");
    assert_explained(&hours, DELETE_MEDIA, false, "within a day");
    let seconds = expiring("2026-11-20T12:00:10Z");
    assert_explained(&seconds, DELETE_MEDIA, true, "expires in 10s");
    let text = "taken 3h ago and has no expiry";
    assert_explained(&taken(csi_volume(), "Delete"), DELETE_DB, false, text);
}

#[test]
fn copied_files_are_no_proof_if_the_backup_leaves_out_the_pvc() {
    let label = json!({"metadata": {"labels": {"velero.io/exclude-from-backup": "true"}}});
    let filter = json!({"spec": {"excludedResources": ["persistentvolumeclaims"]}});
    for objects in [
        recorded().patch("PersistentVolumeClaim", label),
        recorded().patch("Backup", filter),
    ] {
        assert_explained(&objects, DELETE_MEDIA, true, "fails without the PVC itself");
    }
}

#[test]
fn the_dialog_says_whether_the_backup_was_ever_restored() {
    let unread = "no restore of it is known (Restores were not read)";
    assert_explained(&recorded(), DELETE_MEDIA, false, unread);
    let restore = |backup: &str| {
        let fields =
            json!({"spec": {"backupName": backup}, "status": {"phase": "PartiallyFailed"}});
        recorded().add("velero.io/v1", "Restore", "velero/r1", fields)
    };
    let none = "no restore of it is known\"";
    assert_explained(&restore("other"), DELETE_MEDIA, false, none);
    let attempt = |namespace: &str, phase: &str| {
        let fields = json!({
            "metadata": {"labels": {"velero.io/restore-name": "r1"}},
            "spec": {"sourceNamespace": namespace, "pod": {"namespace": "beside", "name": "gone"}, "volume": "v"},
            "status": {"phase": phase, "completionTimestamp": TAKEN},
        });
        restore("nightly").add("velero.io/v1", "PodVolumeRestore", "velero/r1-x", fields)
    };
    for (namespace, phase, needs_override, text) in [
        ("media", "Completed", false, "it was restored 3h ago"),
        ("media", "InProgress", false, "has not finished"),
        ("media", "Failed", true, "its last restore failed"),
        ("other", "Completed", false, "no restore of this volume"),
        ("other", "Failed", false, "no restore of this volume"),
    ] {
        assert_explained(
            &attempt(namespace, phase),
            DELETE_MEDIA,
            needs_override,
            text,
        );
    }
}

#[test]
fn a_snapshot_was_restored_if_a_bound_pvc_has_it_as_its_source() {
    let saved = || taken(csi_volume(), "Delete");
    assert_explained(&saved(), DELETE_DB, false, "no restore of it is known");
    for (phase, text) in [
        ("Bound", "it was restored to PVC db/again"),
        ("Pending", "its restore to PVC db/again has not finished"),
    ] {
        let source = json!({"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": "copy"});
        let pvc = json!({"spec": {"dataSource": source}, "status": {"phase": phase}});
        let objects = saved().add("v1", "PersistentVolumeClaim", "db/again", pvc);
        assert_explained(&objects, DELETE_DB, false, text);
    }
}

#[test]
fn snapshots_with_one_driver_and_handle_are_one_copy() {
    let shared =
        |policy, driver| imported(taken(csi_volume(), "Retain"), "clone/s", policy, driver);
    let command = "kubectl delete ns clone";
    let loss = "PVC db/data loses its only backup";
    let objects = shared("Delete", "topolvm.io");
    assert_explained(&objects, command, true, loss);
    assert_explained(
        &objects,
        DELETE_DB,
        false,
        "VolumeSnapshot clone/s has the same",
    );
    assert_explained(
        &objects,
        "kubectl delete ns db clone",
        true,
        "deleted by this change too",
    );
    assert!(!impact(&shared("Retain", "topolvm.io"), command).contains(loss));
    assert!(!impact(&shared("Delete", "other.example.com"), command).contains(loss));

    let mut going = objects;
    going.0.last_mut().unwrap()["metadata"]["deletionTimestamp"] = NOW.into();
    assert_explained(&going, DELETE_DB, true, "is being deleted");
}

#[test]
fn an_imported_snapshot_can_be_the_last_copy() {
    let driver = "topolvm.io";
    let command = "kubectl delete ns clone";
    let alone = |policy| imported(csi_volume(), "clone/s", policy, driver);
    assert_explained(
        &alone("Delete"),
        command,
        true,
        "snapshot snap-1 is not known",
    );
    assert_explained(&alone("Retain"), command, false, "");
    // the original content is retained, and still names the VolumeSnapshot whose name was taken again
    let spec = json!({"deletionPolicy": "Retain", "source": {"volumeHandle": "vol-0"}});
    let beside = content(alone("Delete"), "original", "clone/s", spec);
    let text = "the PVC of volume vol-0 no longer exists, and the last copy";
    assert_explained(&beside, command, true, text);
}

#[test]
fn the_volume_handle_decides_whose_snapshot_it_is() {
    let newer = json!({"metadata": {"creationTimestamp": NOW}});
    let bound_again = taken(csi_volume(), "Delete").patch("PersistentVolumeClaim", newer);
    assert_explained(
        &bound_again,
        DELETE_DB,
        false,
        "backup proven: VolumeSnapshot copy",
    );
    let other = json!({"spec": {"csi": {"volumeHandle": "vol-2"}}});
    let replaced = taken(csi_volume(), "Delete").patch("PersistentVolume", other);
    assert_explained(&replaced, DELETE_DB, true, "");
}

#[test]
fn a_content_that_is_being_deleted_gets_a_warning() {
    let deleting = json!({"metadata": {"deletionTimestamp": NOW}});
    let objects = taken(csi_volume(), "Delete").patch("VolumeSnapshotContent", deleting);
    assert_explained(
        &objects,
        DELETE_DB,
        false,
        "VolumeSnapshotContent taken is being deleted",
    );
}

#[test]
fn snapshots_that_a_backup_only_counts_may_be_last_copies() {
    let command = "kubectl delete backups.velero.io nightly -n velero";
    assert_explained(
        &snapshots(),
        command,
        true,
        "media/data loses its only backup",
    );
    let text = "csiVolumeSnapshotsCompleted counts 1 snapshot of which the PVC is not known";
    let elsewhere = json!({"metadata": {"namespace": "other"}});
    let gone = snapshots().patch("PersistentVolumeClaim", elsewhere);
    assert_explained(&gone, command, true, text);
    assert_explained(&gone, "velero backup delete nightly", true, text);
    let two = json!({"status": {"csiVolumeSnapshotsCompleted": 2}});
    assert_explained(&snapshots().patch("Backup", two), command, true, text);
}

/// The VirtualMachineSnapshot `db/before`, which holds a copy of the PVC `db/data`.
fn vm_snapshot() -> Objects {
    let disk = json!({"volumeSnapshotName": "copy", "persistentVolumeClaim": {"metadata": {"name": "data", "uid": "uid-data"}}});
    let state = json!({"volumeSnapshotName": "copy", "readyToUse": true, "creationTime": TAKEN});
    let held = json!({"spec": {"volumeBackups": [disk]}, "status": {"creationTime": TAKEN, "volumeSnapshotStatus": [state]}});
    let status =
        json!({"status": {"creationTime": TAKEN, "virtualMachineSnapshotContentName": "held"}});
    let owner = json!({"apiVersion": KUBEVIRT, "kind": "VirtualMachineSnapshotContent", "name": "held", "uid": "held"});
    taken(csi_volume(), "Delete")
        .patch(
            "VolumeSnapshot",
            json!({"metadata": {"ownerReferences": [owner]}}),
        )
        .add(KUBEVIRT, "VirtualMachineSnapshot", "db/before", status)
        .add(KUBEVIRT, "VirtualMachineSnapshotContent", "db/held", held)
}

#[test]
fn a_virtual_machine_snapshot_counts_as_the_copies_that_it_holds() {
    let reported = || {
        vm_snapshot()
            .without("VolumeSnapshot")
            .without("VolumeSnapshotContent")
    };
    let inputs: [&dyn Fn() -> Objects; 2] = [&vm_snapshot, &reported];
    for objects in inputs {
        let title = "VirtualMachineSnapshot before";
        assert_explained(&objects(), DELETE_DB, false, title);
        let both = "kubectl delete pvc/data vmsnapshot/before -n db";
        assert_explained(&objects(), both, true, "deleted by this change too");
        let renamed =
            json!({"metadata": {"name": "other", "uid": "other"}, "spec": {"volumeName": null}});
        let gone = || objects().patch("PersistentVolumeClaim", renamed.clone());
        for command in [
            "kubectl delete virtualmachinesnapshot before -n db",
            "kubectl delete vmsnapshotcontent held -n db",
        ] {
            let text = format!("PVC db/data loses its only backup: {title}");
            assert_explained(&objects(), command, true, &text);
            assert_explained(&gone(), command, true, "the last copy of its data");
        }
        let retain = json!({"spec": {"deletionPolicy": "Retain"}});
        let retained = gone().patch("VirtualMachineSnapshot", retain);
        assert_explained(
            &retained,
            "kubectl delete vmsnapshot before -n db",
            false,
            "",
        );
        let deleting = json!({"metadata": {"deletionTimestamp": NOW}});
        let going = objects().patch("VirtualMachineSnapshot", deleting);
        assert_explained(&going, DELETE_DB, true, "");
    }
}

#[test]
fn a_snapshot_is_proof_only_if_its_driver_is_known_to_keep_it_without_the_volume() {
    let zfs = json!({"provisioner_driver": "freenas-api-iscsi"});
    let other = json!({"provisioner_driver": "synology-iscsi"});
    for (driver, attributes, handle, verdict) in [
        ("nas", &zfs, "vol-1@snap", "inside the volume's ZFS dataset"),
        ("nas", &zfs, "vol-1/snap", "backup proven"),
        (
            "org.democratic-csi.iscsi",
            &other,
            "/lun/1/2",
            "may not outlive",
        ),
        (
            "driver.longhorn.io",
            &Value::Null,
            "snap://vol-1/a",
            "does not outlive",
        ),
        (
            "driver.longhorn.io",
            &Value::Null,
            "bak://vol-1/a",
            "backup proven",
        ),
        (
            "rook-ceph.rbd.csi.ceph.com",
            &Value::Null,
            "1",
            "backup proven",
        ),
        ("disk.example.com", &Value::Null, "1", "may not outlive"),
    ] {
        let csi = json!({"driver": driver, "volumeAttributes": attributes});
        let objects = taken(csi_volume(), "Retain")
            .patch("PersistentVolume", json!({"spec": {"csi": csi}}))
            .patch(
                "VolumeSnapshotContent",
                json!({"spec": {"driver": driver}, "status": {"snapshotHandle": handle}}),
            );
        for command in [DELETE_DB, "kubectl delete namespace db"] {
            assert_explained(&objects, command, verdict != "backup proven", verdict);
        }
    }
}

#[test]
fn files_that_were_copied_through_the_pod_of_a_vm_are_no_proof() {
    for pod in ["virt-launcher-ledger-x7k2p", "hp-volume-x7k2p"] {
        let pod = json!({"spec": {"pod": {"namespace": "media", "name": pod}}});
        assert_explained(
            &recorded().patch("PodVolumeBackup", pod),
            DELETE_MEDIA,
            true,
            "the disk would come back empty",
        );
    }
}
