//! "Back up now" against the real API server. The test plays the snapshot controller.

use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{
    cluster::{Cluster, assets, until},
    delete::{console, review},
    populate,
};

const JSON: &str = "application/json";
const MERGE: &str = "application/merge-patch+json";
const GROUP: &str = "snapshot.storage.k8s.io";

/// Installs the cluster-scoped VolumeSnapshotClass, and a class for the driver.
async fn add_class(cluster: &Cluster, driver: &str) {
    let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    let version = json!({"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}});
    let names = json!({"plural": "volumesnapshotclasses", "kind": "VolumeSnapshotClass"});
    let definition = json!({
        "metadata": {"name": format!("volumesnapshotclasses.{GROUP}"), "annotations": {"api-approved.kubernetes.io": "unapproved, a test"}},
        "spec": {"group": GROUP, "scope": "Cluster", "names": names, "versions": [version]},
    });
    let mut snapshots = definition.clone();
    snapshots["metadata"]["name"] = json!(format!("volumesnapshots.{GROUP}"));
    snapshots["spec"]["scope"] = json!("Namespaced");
    snapshots["spec"]["names"] = json!({"plural": "volumesnapshots", "kind": "VolumeSnapshot"});
    for definition in [snapshots, definition] {
        let path = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
        cluster.create(path, definition).await;
    }
    let class = json!({"apiVersion": format!("{GROUP}/v1"), "kind": "VolumeSnapshotClass", "metadata": {"name": "fast"}, "driver": driver, "deletionPolicy": "Delete"});
    let classes = format!("/apis/{GROUP}/v1/volumesnapshotclasses");
    until("the class", async || {
        cluster.request("POST", &classes, JSON, &class).await
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_deletion_returns_only_once_the_snapshot_is_ready() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    add_class(&cluster, "hostpath.csi.k8s.io").await;
    let modes = json!(["ReadWriteOnce"]);
    let size = json!({"storage": "1Gi"});
    let spec = json!({"accessModes": modes, "capacity": size, "persistentVolumeReclaimPolicy": "Delete", "csi": {"driver": "hostpath.csi.k8s.io", "volumeHandle": "h"}});
    let pv = json!({"metadata": {"name": "ledger-pv"}, "spec": spec});
    cluster.create("/api/v1/persistentvolumes", pv).await;
    let spec =
        json!({"volumeName": "ledger-pv", "accessModes": modes, "resources": {"requests": size}});
    let pvc = json!({"metadata": {"name": "ledger"}, "spec": spec});
    cluster
        .create("/api/v1/namespaces/media/persistentvolumeclaims", pvc)
        .await;

    let (mut screen, _state) = console(&cluster, "admin");
    review(&mut screen, "pvc", "ledger", &["ctrl-n to back up now"]);
    block_in_place(|| {
        screen.send("\u{e}");
        screen.wait("▶ VolumeSnapshot");
        screen.wait("no Velero Backup: Velero is not installed");
        screen.send("\r");
        screen.wait_in_dialog("takes a snapshot of PVC media/ledger");
        screen.show_details();
        screen.wait_in_dialog("the server would accept it");
        screen.proceed();
        screen.wait("waits for the snapshot controller");
    });
    let snapshots = format!("/apis/{GROUP}/v1/namespaces/media/volumesnapshots");
    let list = cluster.request("GET", &snapshots, JSON, &Value::Null).await;
    let list = list.unwrap();
    let [snapshot] = list["items"].as_array().unwrap().as_slice() else {
        panic!("{list:#}");
    };
    assert_eq!(
        snapshot["spec"],
        json!({"volumeSnapshotClassName": "fast", "source": {"persistentVolumeClaimName": "ledger"}})
    );
    let path = format!(
        "{snapshots}/{}",
        snapshot["metadata"]["name"].as_str().unwrap()
    );
    for (status, expected) in [
        (
            json!({"readyToUse": false, "error": {"message": "busy"}}),
            "is not ready: busy",
        ),
        (
            json!({"readyToUse": true, "error": null}),
            "Restore the backup ledger-",
        ),
    ] {
        let patch = json!({"status": status});
        cluster
            .request("PATCH", &path, MERGE, &patch)
            .await
            .unwrap();
        block_in_place(|| screen.wait(expected));
    }
}
