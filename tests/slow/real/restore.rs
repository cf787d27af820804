//! Restoring a snapshot against the real API server. The test plays the snapshot controller and the
//! provisioner.

use std::process::Output;

use serde_json::{Value, json};

use super::{
    cluster::{Cluster, assets, until},
    populate, redbutton, text,
};
use crate::common::lines::flat;

const JSON: &str = "application/json";
const MERGE: &str = "application/merge-patch+json";
const GROUP: &str = "snapshot.storage.k8s.io";
const VERSION: &str = "snapshot.storage.k8s.io/v1";
const CONTENTS: &str = "/apis/snapshot.storage.k8s.io/v1/volumesnapshotcontents";
const DRIVER: &str = "csi.example";

fn snapshots(namespace: &str) -> String {
    format!("/apis/{VERSION}/namespaces/{namespace}/volumesnapshots")
}

fn pvcs(namespace: &str) -> String {
    format!("/api/v1/namespaces/{namespace}/persistentvolumeclaims")
}

async fn get(cluster: &Cluster, path: &str) -> Result<Value, String> {
    cluster.request("GET", path, JSON, &Value::Null).await
}

async fn patch(cluster: &Cluster, path: &str, patch: Value) {
    cluster.request("PATCH", path, MERGE, &patch).await.unwrap();
}

/// Starts a cluster with the snapshot API, two StorageClasses, and a retained content whose
/// VolumeSnapshot was `ledger-snap` in this namespace.
async fn with_content(namespace: &str) -> Option<Cluster> {
    let cluster = Cluster::start(&assets(&[])?).await;
    populate(&cluster).await;
    let schema = json!({"type": "object", "x-kubernetes-preserve-unknown-fields": true});
    for (kind, scope) in [
        ("VolumeSnapshot", "Namespaced"),
        ("VolumeSnapshotContent", "Cluster"),
    ] {
        let plural = format!("{}s", kind.to_lowercase());
        // Only a kind with a status subresource is watched, as the real one has.
        let version = json!({"name": "v1", "served": true, "storage": true, "subresources": {"status": {}}, "schema": {"openAPIV3Schema": schema}});
        let definition = json!({
            "metadata": {"name": format!("{plural}.{GROUP}"), "annotations": {"api-approved.kubernetes.io": "unapproved, a test"}},
            "spec": {"group": GROUP, "scope": scope, "names": {"plural": plural, "kind": kind}, "versions": [version]},
        });
        cluster
            .create(
                "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
                definition,
            )
            .await;
        until(kind, async || {
            get(&cluster, &format!("/apis/{VERSION}/{plural}")).await
        })
        .await;
    }
    for (name, binding) in [("fast", "Immediate"), ("local", "WaitForFirstConsumer")] {
        let class = json!({"metadata": {"name": name}, "provisioner": DRIVER, "volumeBindingMode": binding});
        cluster
            .create("/apis/storage.k8s.io/v1/storageclasses", class)
            .await;
    }
    let spec = json!({
        "deletionPolicy": "Retain", "driver": DRIVER, "sourceVolumeMode": "Block", "source": {"volumeHandle": "v1"},
        "volumeSnapshotRef": {"namespace": namespace, "name": "ledger-snap", "uid": "gone"},
    });
    let content = json!({"apiVersion": VERSION, "kind": "VolumeSnapshotContent", "metadata": {"name": "kept"}, "spec": spec});
    cluster.create(CONTENTS, content).await;
    let status = json!({"readyToUse": true, "restoreSize": 1_u64 << 30, "snapshotHandle": "s1"});
    patch(
        &cluster,
        &format!("{CONTENTS}/kept/status"),
        json!({"status": status}),
    )
    .await;
    Some(cluster)
}

/// Binds the content to a VolumeSnapshot of the PVC `media/library`.
async fn with_snapshot() -> Option<Cluster> {
    let cluster = with_content("media").await?;
    let spec = json!({"source": {"persistentVolumeClaimName": "library"}});
    let snapshot = json!({"apiVersion": VERSION, "kind": "VolumeSnapshot", "metadata": {"name": "ledger-snap"}, "spec": spec});
    cluster.create(&snapshots("media"), snapshot).await;
    let status =
        json!({"readyToUse": true, "restoreSize": "2Gi", "boundVolumeSnapshotContentName": "kept"});
    let path = format!("{}/ledger-snap/status", snapshots("media"));
    patch(&cluster, &path, json!({"status": status})).await;
    Some(cluster)
}

async fn restore(cluster: &Cluster, arguments: &[&str]) -> Output {
    let arguments = [&["volumes", "restore", "--yes"], arguments].concat();
    redbutton(cluster, "admin", &arguments).await
}

async fn created(cluster: &Cluster, path: &str) -> Value {
    until(path, async || get(cluster, path).await).await
}

/// Binds a PVC once it exists: to a PV of this name, or else to one that is provisioned for it.
async fn bind(cluster: &Cluster, path: &str, volume: Option<&str>) -> Value {
    let pvc = created(cluster, path).await;
    let provisioned = format!("pvc-{}", pvc["metadata"]["uid"].as_str().unwrap());
    patch(
        cluster,
        path,
        json!({"spec": {"volumeName": volume.unwrap_or(&provisioned)}}),
    )
    .await;
    patch(
        cluster,
        &format!("{path}/status"),
        json!({"status": {"phase": "Bound"}}),
    )
    .await;
    pvc
}

#[track_caller]
fn assert_says(output: &Output, is_success: bool, expected: &[&str]) {
    let printed = flat(&text(output));
    assert_eq!(output.status.success(), is_success, "{printed}");
    for part in expected {
        assert!(printed.contains(part), "no `{part}` in: {printed}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_retained_content_brings_back_a_pvc_whose_namespace_is_gone() {
    let Some(cluster) = with_content("books").await else {
        return;
    };
    let controllers = async {
        let path = format!("{}/ledger-import", snapshots("books"));
        let snapshot = created(&cluster, &path).await;
        assert!(
            get(&cluster, &format!("{}/ledger", pvcs("books")))
                .await
                .is_err()
        );
        patch(
            &cluster,
            &format!("{path}/status"),
            json!({"status": {"readyToUse": true}}),
        )
        .await;
        (
            snapshot,
            bind(&cluster, &format!("{}/ledger", pvcs("books")), None).await,
        )
    };
    let arguments = ["books/ledger", "--content", "kept"];
    let (output, (snapshot, pvc)) = tokio::join!(restore(&cluster, &arguments), controllers);
    let expected = [
        "later writes are not in it",
        "fast is one of 2",
        "PVC books/ledger was restored",
    ];
    assert_says(&output, true, &expected);
    let name = snapshot["spec"]["source"]["volumeSnapshotContentName"]
        .as_str()
        .unwrap();
    let content = get(&cluster, &format!("{CONTENTS}/{name}")).await.unwrap();
    let reference = json!({"namespace": "books", "name": "ledger-import"});
    assert_eq!(
        content["spec"],
        json!({"deletionPolicy": "Retain", "driver": DRIVER, "sourceVolumeMode": "Block", "source": {"snapshotHandle": "s1"}, "volumeSnapshotRef": reference})
    );
    let spec = &pvc["spec"];
    assert_eq!(spec["dataSource"]["name"], "ledger-import");
    assert_eq!(spec["volumeMode"], "Block");
    assert_eq!(spec["resources"]["requests"]["storage"], "1Gi");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pvc_that_exists_is_not_replaced_without_its_typed_name() {
    let Some(cluster) = with_snapshot().await else {
        return;
    };
    let original = format!("{}/library", pvcs("media"));
    let before = get(&cluster, &original).await.unwrap();
    let output = restore(&cluster, &["media/library"]).await;
    assert_says(&output, false, &["nothing was done"]);
    let output = restore(&cluster, &["media/library", "--as", "library"]).await;
    assert_says(&output, false, &["PVC media/library exists"]);

    let beside = format!("{original}-restored");
    let arguments = ["--snapshot", "media/ledger-snap", "--beside"];
    let (output, pvc) = tokio::join!(restore(&cluster, &arguments), bind(&cluster, &beside, None));
    assert_says(&output, true, &["its pods keep using it", "is Bound"]);
    assert_eq!(pvc["spec"]["dataSource"]["name"], "ledger-snap");
    assert_eq!(pvc["spec"]["resources"]["requests"]["storage"], "2Gi");
    assert_eq!(get(&cluster, &original).await.unwrap(), before);

    let arguments = ["media/library", "--as", "later", "--storage-class", "local"];
    let output = restore(&cluster, &arguments).await;
    assert_says(
        &output,
        false,
        &["gets its data only when a pod first uses it"],
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pvc_that_does_not_get_the_data_is_a_failure() {
    let Some(cluster) = with_snapshot().await else {
        return;
    };
    let spec = json!({"accessModes": ["ReadWriteOnce"], "capacity": {"storage": "2Gi"}, "csi": {"driver": DRIVER, "volumeHandle": "other"}});
    let pv = json!({"metadata": {"name": "spare"}, "spec": spec});
    cluster.create("/api/v1/persistentvolumes", pv).await;

    let provisioner = async {
        let pvc = created(&cluster, &format!("{}/first", pvcs("media"))).await;
        let about = json!({"kind": "PersistentVolumeClaim", "namespace": "media", "name": "first", "uid": pvc["metadata"]["uid"]});
        let message = "rpc error: code = NotFound desc = no snapshot s1";
        let event = json!({"metadata": {"name": "first.1"}, "involvedObject": about, "type": "Warning", "reason": "ProvisioningFailed", "message": message});
        cluster
            .create("/api/v1/namespaces/media/events", event)
            .await;
    };
    let arguments = ["media/library", "--as", "first"];
    let (output, ()) = tokio::join!(restore(&cluster, &arguments), provisioner);
    assert_says(
        &output,
        false,
        &[
            "no snapshot s1",
            "Created and left: PersistentVolumeClaim first",
        ],
    );

    let arguments = ["media/library", "--as", "second"];
    let path = format!("{}/second", pvcs("media"));
    let (output, _) = tokio::join!(
        restore(&cluster, &arguments),
        bind(&cluster, &path, Some("spare"))
    );
    assert_says(
        &output,
        false,
        &["the older PV spare, which does not hold the copy"],
    );
}
