//! Tests whether the data of a PVC counts as backed up.

use redbutton::internal::tui::Event;
use serde_json::{Value, json};

use crate::{
    actions::impact::explain::{NOW, Objects},
    common::{
        render::drawn,
        screen::{app_on, press, theme, update},
    },
};

const PVC_UID: &str = "e86a4751-7508-5574-88bd-526cc3dbdf2b";
const SNAPSHOTS: &str = "snapshot.storage.k8s.io/v1";

/// PVC media/data on a CSI volume, a running pod that mounts it, and a Backup that copies all files.
fn files() -> Objects {
    Objects::input("velero-bsl-unavailable").patch(
        "BackupStorageLocation",
        json!({"status": {"phase": "Available"}}),
    )
}

/// Like [`files`], with a Backup that took one CSI snapshot instead.
pub fn snapshots() -> Objects {
    files().patch("Backup", json!({"spec": {"defaultVolumesToFsBackup": false}, "status": {"csiVolumeSnapshotsCompleted": 1}}))
}

fn spec(objects: Objects, spec: Value) -> Objects {
    objects.patch("Backup", json!({"spec": spec}))
}

/// Like [`files`], with the PodVolumeBackup of the PVC.
pub fn recorded() -> Objects {
    let metadata = json!({"labels": {"velero.io/backup-name": "nightly", "velero.io/pvc-uid": PVC_UID}, "annotations": {"velero.io/pvc-name": "data"}});
    let record = json!({"metadata": metadata, "spec": {"pod": {"namespace": "media", "name": "gone"}, "volume": "v"}, "status": {"phase": "Completed"}});
    files().add(
        "velero.io/v1",
        "PodVolumeBackup",
        "velero/nightly-x",
        record,
    )
}

fn with_snapshot(objects: Objects, pvc: &str) -> Objects {
    let snapshot = json!({"spec": {"source": {"persistentVolumeClaimName": pvc}}, "status": {"readyToUse": true, "creationTime": "2026-11-20T02:01:00Z"}});
    objects.add(SNAPSHOTS, "VolumeSnapshot", "media/snap", snapshot)
}

fn with_policy(objects: Objects, policies: &str) -> Objects {
    let data = json!({"data": {"policy.yaml": format!("version: v1\nvolumePolicies: {policies}")}});
    spec(
        objects,
        json!({"resourcePolicy": {"kind": "configmap", "name": "policy"}}),
    )
    .add("v1", "ConfigMap", "velero/policy", data)
}

#[track_caller]
fn assert_backup_for(command: &str, objects: &Objects, status: &str, reason: &str) {
    let explained = objects.explain(command);
    let volume = &explained["volumes"][0];
    assert_eq!(
        (&volume["pvc"], &volume["backup"]),
        (&json!("media/data"), &json!(status)),
        "{volume}"
    );
    assert!(volume["why"].as_str().unwrap().contains(reason), "{volume}");
    assert_eq!(explained["override_required"], status != "proven");
}

#[track_caller]
fn assert_backup(objects: Objects, status: &str, reason: &str) {
    assert_backup_for("kubectl delete pvc data -n media", &objects, status, reason);
}

#[test]
fn regression_inputs_give_the_expected_backup_status() {
    for (input, status, reason) in [
        (
            "velero-bsl-unavailable",
            "unknown",
            "location default is Unavailable",
        ),
        ("velero-fs-block-volume", "none", "skips block volumes"),
        ("velero-fs-hostpath-pv", "none", "skips hostPath PVs"),
        ("velero-fs-pod-not-selected", "none", "exclude-from-backup"),
        (
            "velero-glob-question-mark",
            "none",
            "excludes it by `medi?`",
        ),
        (
            "velero-manifest-only-shown-covered",
            "none",
            "only the manifest",
        ),
        ("velero-optin-refused", "likely", "through pod user-data"),
        (
            "velero-pod-selected-refused",
            "likely",
            "through pod user-data",
        ),
        ("velero-snapshot-of-other-claim", "none", "not a CSI volume"),
    ] {
        assert_backup(Objects::input(input), status, reason);
    }
}

#[test]
fn a_completed_record_of_the_same_pvc_proves_the_backup() {
    let record = |patch| recorded().patch("PodVolumeBackup", patch);
    assert_backup(recorded(), "proven", "PodVolumeBackup nightly-x");
    assert_backup(recorded().without("Pod"), "proven", "");
    assert_backup(
        recorded().patch("Backup", json!({"status": {"phase": "PartiallyFailed"}})),
        "proven",
        "",
    );
    assert_backup(
        record(json!({"status": {"phase": "Failed"}})),
        "none",
        "is Failed",
    );
    assert_backup(
        record(json!({"status": {"message": "volume was empty so no snapshot was taken"}})),
        "none",
        "empty",
    );
    assert_backup(
        record(json!({"metadata": {"labels": {"velero.io/pvc-uid": "old"}}})),
        "none",
        "earlier PVC",
    );
    assert_backup(
        record(json!({"metadata": {"labels": {"velero.io/backup-name": "gone"}}})),
        "none",
        "no PodVolumeBackup of it",
    );

    let upload = |pvc: &str| {
        let record = json!({"metadata": {"labels": {"velero.io/backup-name": "nightly"}}, "spec": {"sourceNamespace": "media", "sourcePVC": pvc}, "status": {"phase": "Completed"}});
        spec(snapshots(), json!({"snapshotMoveData": true})).add(
            "velero.io/v2alpha1",
            "DataUpload",
            "velero/up",
            record,
        )
    };
    assert_backup(upload("data"), "proven", "DataUpload up");
    assert_backup(upload("other"), "none", "only of other PVCs");
}

#[test]
fn a_record_needs_a_backup_that_can_be_restored() {
    let status = |status: Value| recorded().patch("Backup", json!({"status": status}));
    assert_backup(
        status(json!({"expiration": "2026-11-20T11:00:00Z"})),
        "none",
        "has expired",
    );
    assert_backup(status(json!({"phase": "Deleting"})), "none", "is Deleting");
    assert_backup(
        status(json!({"completionTimestamp": "2026-11-01T00:00:00Z"})),
        "none",
        "at most 7 days",
    );
    assert_backup(
        recorded().patch(
            "BackupStorageLocation",
            json!({"status": {"phase": "Unavailable"}}),
        ),
        "unknown",
        "is Unavailable",
    );
    assert_backup(
        spec(recorded(), json!({"storageLocation": "offsite"})),
        "unknown",
        "offsite does not exist",
    );
    assert_backup(
        recorded().without("BackupStorageLocation"),
        "likely",
        "was not read",
    );
    assert_backup(recorded().without("Backup"), "unknown", "were not read");
}

#[test]
fn a_long_backup_name_is_found_by_its_shortened_label() {
    let name = "nightly-of-every-namespace-with-a-long-name-and-a-20261120020000";
    let label = "nightly-of-every-namespace-with-a-long-name-and-a-2026112616d65";
    let objects = recorded().patch("Backup", json!({"metadata": {"name": name}}));
    assert_backup(
        objects.patch(
            "PodVolumeBackup",
            json!({"metadata": {"labels": {"velero.io/backup-name": label}}}),
        ),
        "proven",
        "",
    );
}

#[test]
fn a_ready_snapshot_proves_the_backup_unless_it_is_deleted_too() {
    let alone = || with_snapshot(files().without("Backup"), "data");
    let status = |status: Value| {
        alone()
            .patch("VolumeSnapshot", json!({"status": status}))
            .add(
                "velero.io/v1",
                "Backup",
                "velero/other",
                json!({"spec": {"includedNamespaces": ["x"]}}),
            )
    };
    assert_backup(alone(), "proven", "VolumeSnapshot snap");
    assert_backup(status(json!({"readyToUse": false})), "none", "not ready");
    assert_backup(
        status(json!({"creationTime": "2026-09-01T00:00:00Z"})),
        "none",
        "earlier PVC",
    );
    assert_backup_for(
        "kubectl delete ns media",
        &status(json!({})),
        "none",
        "deleted by this change",
    );
    assert_backup_for(
        "kubectl delete pvc/data volumesnapshot/snap -n media",
        &status(json!({})),
        "none",
        "deleted by this change",
    );

    let content = |policy: &str| {
        let spec = json!({"deletionPolicy": policy, "source": {"volumeHandle": "h"}, "volumeSnapshotRef": {"namespace": "media", "name": "snap"}});
        let content = json!({"metadata": {"labels": {"velero.io/backup-name": "nightly"}}, "spec": spec, "status": {"readyToUse": true}});
        snapshots().add(SNAPSHOTS, "VolumeSnapshotContent", "/content", content)
    };
    assert_backup_for(
        "kubectl delete ns media",
        &content("Retain"),
        "proven",
        "VolumeSnapshotContent",
    );
    assert_backup_for(
        "kubectl delete ns media",
        &content("Delete"),
        "none",
        "deleted by this change",
    );
}

#[test]
fn backup_filters_are_evaluated_as_velero_evaluates_them() {
    let pod_labels = json!({"metadata": {"labels": {"tier": "db"}}});
    let by_pod = json!({"orLabelSelectors": [{"matchLabels": {"a": "b"}}, {"matchExpressions": [{"key": "tier", "operator": "Exists"}]}]});
    assert_backup(
        spec(snapshots().patch("Pod", pod_labels), by_pod.clone()),
        "likely",
        "",
    );
    assert_backup(spec(snapshots(), by_pod), "none", "label selector");
    for (filter, status) in [
        (json!({"includedNamespaces": ["m[a-e]dia"]}), "likely"),
        (json!({"includedNamespaces": ["med?"]}), "none"),
        (json!({"includedNamespaces": null}), "likely"),
        (json!({"includedResources": ["Pods", "pvc"]}), "likely"),
        (json!({"includedResources": ["pods"]}), "none"),
        (
            json!({"includedResources": ["persistentvolumeclaims"]}),
            "none",
        ),
        (
            json!({"excludedResources": ["persistentvolumes"]}),
            "likely",
        ),
        (
            json!({"excludedNamespaceScopedResources": ["persistent*"]}),
            "none",
        ),
        (
            json!({"labelSelector": {"matchLabels": {"app": "plex"}}}),
            "likely",
        ),
    ] {
        assert_backup(spec(files(), filter), status, "");
    }
    let excluded = json!({"metadata": {"labels": {"velero.io/exclude-from-backup": "true"}}});
    assert_backup(
        files().patch("PersistentVolumeClaim", excluded.clone()),
        "none",
        "skips the PVC",
    );
    assert_backup(
        files().patch("Namespace", excluded),
        "none",
        "skips the namespace",
    );
    assert_backup(
        files().patch(
            "PersistentVolumeClaim",
            json!({"metadata": {"creationTimestamp": "2026-11-20T03:00:00Z"}}),
        ),
        "none",
        "older than the PVC",
    );
}

#[test]
fn file_system_backup_needs_a_running_pod_that_mounts_the_volume() {
    let opt_out = json!({"metadata": {"annotations": {"backup.velero.io/backup-volumes-excludes": "cache,v"}}});
    let with_snapshots = || {
        files().patch(
            "Backup",
            json!({"status": {"csiVolumeSnapshotsCompleted": 1}}),
        )
    };
    assert_backup(
        with_snapshots().patch("Pod", json!({"status": {"phase": "Pending"}})),
        "none",
        "is not Running",
    );
    assert_backup(
        files().patch("Pod", json!({"spec": {"containers": [{"name": "c"}]}})),
        "none",
        "none of its main containers",
    );
    assert_backup(files().patch("Pod", opt_out.clone()), "none", "");
    assert_backup(
        with_snapshots().patch("Pod", opt_out),
        "likely",
        "took volume snapshots",
    );
    assert_backup(
        files().patch("Pod", json!({"spec": {"volumes": null}})),
        "none",
        "",
    );
    assert_backup(
        files().without("Pod"),
        "unknown",
        "pods, which were not read",
    );
    assert_backup(files().without("PersistentVolume"), "unknown", "PV pv-data");
    assert_backup(
        files().patch("Backup", json!({"status": {"phase": "PartiallyFailed"}})),
        "unknown",
        "PartiallyFailed",
    );
}

#[test]
fn snapshots_that_are_all_of_other_pvcs_do_not_count() {
    assert_backup(snapshots(), "likely", "took volume snapshots");
    assert_backup(
        spec(files(), json!({"defaultVolumesToFsBackup": null})),
        "likely",
        "abridged",
    );
    assert_backup(
        spec(snapshots(), json!({"snapshotVolumes": false})),
        "none",
        "only the manifest",
    );
    let of_backup = json!({"metadata": {"labels": {"velero.io/backup-name": "nightly"}}});
    assert_backup(
        with_snapshot(snapshots(), "other").patch("VolumeSnapshot", of_backup),
        "none",
        "only of other PVCs",
    );
}

#[test]
fn the_first_matching_volume_policy_decides() {
    for (conditions, status) in [
        ("{storageClass: [sc]}", "none"),
        ("{storageClass: [sc], capacity: '20Gi,'}", "likely"),
        ("{capacity: '0,10Gi', csi: {driver: topolvm.io}}", "none"),
        ("{nfs: {}}", "likely"),
        ("{volumeTypes: [csi], pvcLabels: {app: plex}}", "none"),
        ("{moonPhase: full}", "unknown"),
    ] {
        let policies = format!(
            "[{{conditions: {conditions}, action: {{type: skip}}}}, {{conditions: {{}}, action: {{type: fs-backup}}}}]"
        );
        assert_backup(with_policy(snapshots(), &policies), status, "");
    }
    assert_backup(
        with_policy(
            files(),
            "[{conditions: {csi: {}}, action: {type: snapshot}}]",
        ),
        "none",
        "no volume snapshot",
    );
    let no_copies = recorded().patch(
        "PodVolumeBackup",
        json!({"metadata": {"labels": {"velero.io/backup-name": "gone"}}}),
    );
    assert_backup(
        with_policy(no_copies, "[]").without("ConfigMap"),
        "none",
        "only the manifest",
    );
    assert_backup(
        with_policy(files(), "[]").without("ConfigMap"),
        "unknown",
        "ConfigMap policy",
    );
}

#[test]
fn a_released_pv_is_not_covered_by_the_backup_of_a_new_pvc_with_the_same_name() {
    let spec = json!({"persistentVolumeReclaimPolicy": "Delete", "claimRef": {"namespace": "media", "name": "data", "uid": "old"}});
    let objects = recorded().add("v1", "PersistentVolume", "/released", json!({"spec": spec}));
    assert_eq!(
        objects.explain("kubectl delete pv released")["override_required"],
        true
    );
    assert_eq!(
        objects.explain("kubectl delete pv pv-data")["override_required"],
        false
    );
}

#[test]
fn the_overview_the_details_and_the_policy_agree_with_the_gate() {
    let labelled = json!({"metadata": {"labels": {"velero.io/backup": "true"}}});
    for (objects, overview, details, is_finding) in [
        (
            Objects::input("velero-manifest-only-shown-covered"),
            Some("1 PVC not backed up"),
            "none: ",
            true,
        ),
        (files(), Some("1 PVC unproven"), "likely: ", false),
        (recorded(), None, "proven: ", false),
    ] {
        let objects = objects.patch("PersistentVolumeClaim", labelled.clone());
        let findings = objects.run(&["policy", "-o", "json"]).to_string();
        assert_eq!(
            findings.contains("\"storage-no-recent-backup\""),
            is_finding,
            "{details}"
        );
        let dump = redbutton::internal::sources::dump::read(objects.write().path()).unwrap();
        let mut app = app_on(dump, theme("dark"));
        update(&mut app, Event::Tick(NOW.parse().unwrap()));
        let screen = drawn(&mut app, 200, 50);
        let gap = ["1 PVC not backed up", "1 PVC unproven"]
            .into_iter()
            .find(|gap| screen.contains(gap));
        assert_eq!(gap, overview, "{screen}");
        press(&mut app, ":pvc<enter><enter>");
        let screen = drawn(&mut app, 200, 50);
        assert!(
            screen.contains(&format!("{details}Velero backup nightly")),
            "{screen}"
        );
    }
}
