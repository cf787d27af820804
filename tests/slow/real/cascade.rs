//! Compares the PVCs that a dialog lists with those that the real controllers delete.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::{
    real::cluster::{Cluster, assets, until},
    real::container,
    real::redbutton,
    real::report,
};

const JSON: &str = "application/json";
const PVCS: &str = "/api/v1/namespaces/default/persistentvolumeclaims";
const SETS: &str = "/apis/apps/v1/namespaces/default/statefulsets";
const DATABASES: &str = "/apis/db.example/v1/namespaces/default/databases";

fn pvc_spec() -> Value {
    json!({"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}})
}

fn owner(object: &Value) -> Value {
    json!({"apiVersion": object["apiVersion"], "kind": object["kind"], "name": object["metadata"]["name"], "uid": object["metadata"]["uid"]})
}

fn stateful_set(name: &str, policy: Value, owners: Value) -> Value {
    let labels = json!({"app": name});
    let spec = json!({
        "replicas": 3,
        "ordinals": {"start": 1},
        "podManagementPolicy": "Parallel",
        "selector": {"matchLabels": labels},
        "template": {"metadata": {"labels": labels}, "spec": {"containers": [container()]}},
        "volumeClaimTemplates": [{"metadata": {"name": "data"}, "spec": pvc_spec()}],
        "persistentVolumeClaimRetentionPolicy": policy,
    });
    json!({"metadata": {"name": name, "ownerReferences": owners}, "spec": spec})
}

async fn pvcs(cluster: &Cluster) -> BTreeSet<String> {
    let list = cluster
        .request("GET", PVCS, JSON, &Value::Null)
        .await
        .unwrap();
    let items = list["items"].as_array().unwrap().iter();
    items
        .map(|pvc| format!("default/{}", pvc["metadata"]["name"].as_str().unwrap()))
        .collect()
}

async fn explain(cluster: &Cluster, command: &str) -> Value {
    let arguments = ["run", "--explain", "--impact", "-o", "json", "--", command];
    report(&redbutton(cluster, "admin", &arguments).await)
}

/// Gets the predicted impact of a command, sends its request, and waits until exactly the listed
/// PVCs are deleted.
async fn assert_predicted(
    cluster: &Cluster,
    command: &str,
    (method, path, body): (&str, &str, Value),
    count: usize,
) {
    let before = pvcs(cluster).await;
    let explained = explain(cluster, command).await;
    let volumes = explained["volumes"].as_array().unwrap().iter();
    let listed: BTreeSet<String> = volumes
        .map(|volume| volume["pvc"].as_str().unwrap().into())
        .collect();
    assert_eq!(listed.len(), count, "{explained}");
    let content = if method == "PATCH" {
        "application/merge-patch+json"
    } else {
        JSON
    };
    cluster.request(method, path, content, &body).await.unwrap();
    until(command, async || {
        let deleted = &before - &pvcs(cluster).await;
        (deleted == listed)
            .then_some(())
            .ok_or_else(|| format!("listed {listed:?}, deleted {deleted:?}"))
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
async fn the_listed_pvcs_are_those_that_the_controllers_delete() {
    let Some(assets) = assets(&["kube-controller-manager"]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    cluster.define("db.example", "v1", "Database").await;
    let cluster = cluster.with_controller_manager().await;
    let database =
        json!({"apiVersion": "db.example/v1", "kind": "Database", "metadata": {"name": "main"}});
    let database = owner(&cluster.create(DATABASES, database).await);
    let owned = stateful_set("owned", json!({"whenDeleted": "Delete"}), json!([database]));
    cluster.create(SETS, owned).await;
    let scaled = stateful_set("scaled", json!({"whenScaled": "Delete"}), json!([]));
    let scaled = owner(&cluster.create(SETS, scaled).await);
    let shared = json!({"metadata": {"name": "shared", "ownerReferences": [database, scaled]}, "spec": pvc_spec()});
    cluster.create(PVCS, shared).await;
    until("the StatefulSets lack PVCs", async || {
        let all = pvcs(&cluster).await;
        (all.len() == 7)
            .then_some(())
            .ok_or_else(|| format!("{all:?}"))
    })
    .await;

    let set = format!("{SETS}/scaled");
    let main = format!("{DATABASES}/main");
    let scale = ("PATCH", &*set, json!({"spec": {"replicas": 1}}));
    assert_predicted(&cluster, "kubectl scale sts scaled --replicas=1", scale, 2).await;
    assert_predicted(
        &cluster,
        "kubectl delete database main",
        ("DELETE", &main, json!({})),
        3,
    )
    .await;
    assert_predicted(
        &cluster,
        "kubectl delete sts scaled",
        ("DELETE", &set, json!({})),
        1,
    )
    .await;
    assert_eq!(
        pvcs(&cluster).await,
        BTreeSet::from(["default/data-scaled-1".into()])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_pod_volume_backup_is_read_from_a_live_cluster() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    let mut spec = pvc_spec();
    spec["volumeName"] = json!("pv");
    let pvc = cluster
        .create(PVCS, json!({"metadata": {"name": "data"}, "spec": spec}))
        .await;
    let labels =
        json!({"velero.io/backup-name": "nightly", "velero.io/pvc-uid": pvc["metadata"]["uid"]});
    for (kind, name, phase) in [
        ("BackupStorageLocation", "default", "Available"),
        ("Backup", "nightly", "Completed"),
        ("PodVolumeBackup", "nightly-x", "Completed"),
    ] {
        let command = "kubectl delete pvc data";
        assert_eq!(
            explain(&cluster, command).await["override_required"],
            true,
            "before the {kind}"
        );
        cluster.define("velero.io", "v1", kind).await;
        let object = json!({"apiVersion": "velero.io/v1", "kind": kind, "metadata": {"name": name, "labels": labels}, "status": {"phase": phase}});
        let path = format!(
            "/apis/velero.io/v1/namespaces/default/{}s",
            kind.to_lowercase()
        );
        cluster.create(&path, object).await;
    }
    let explained = explain(&cluster, "kubectl delete pvc data").await;
    assert_eq!(
        (
            &explained["volumes"][0]["backup"],
            &explained["override_required"]
        ),
        (&json!("proven"), &json!(false)),
        "{explained}"
    );
}
