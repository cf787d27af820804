//! CRDs that are installed and removed while the cluster is watched, and `managedFields` as a real
//! server writes them.

use std::time::Duration;

use redbutton::internal::inventory::{Inventory, Update};
use serde_json::{Value, json};
use tokio::sync::mpsc::{Receiver, channel};

use super::{Cluster, assets, container, redbutton, text};
use crate::support::watch::watch_cluster;

const CRDS: &str = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const MERGE: &str = "application/merge-patch+json";
/// More kinds than can be watched at once, so that some take turns.
const KINDS: usize = 28;

async fn until(
    rx: &mut Receiver<Update>,
    inventory: &mut Inventory,
    description: &str,
    condition: impl Fn(&Inventory) -> bool,
) {
    let wait = async {
        while !condition(inventory) {
            inventory.apply(rx.recv().await.unwrap());
        }
    };
    let timeout = Duration::from_secs(150);
    tokio::time::timeout(timeout, wait)
        .await
        .expect(description);
}

/// Counts the objects whose `spec.size` is `size`. Each kind has one object.
fn count_with_size(inventory: &Inventory, size: &str) -> usize {
    let tables = (0..KINDS).filter_map(|nth| inventory.custom(&format!("Thing{nth}")));
    let objects = tables.flat_map(|table| table.iter());
    objects
        .filter(|object| object.text("spec.size") == Some(size))
        .count()
}

#[tokio::test(flavor = "multi_thread")]
async fn crds_are_watched_from_installation_to_removal() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    let (tx, mut rx) = channel(4096);
    let _source = watch_cluster(cluster.settings("admin"), tx);
    let mut inventory = Inventory::new();
    until(&mut rx, &mut inventory, "APIServices", |now| {
        now.custom("APIService").is_some()
    })
    .await;

    let things = |nth| format!("/apis/example.com/v1/namespaces/default/thing{nth}s");
    for nth in 0..KINDS {
        cluster
            .define("example.com", "v1", &format!("Thing{nth}"))
            .await;
        let thing = json!({"apiVersion": "example.com/v1", "kind": format!("Thing{nth}"), "metadata": {"name": "one"}, "spec": {"size": "small"}});
        cluster.create(&things(nth), thing).await;
        let status = json!([{"op": "add", "path": "/spec/versions/0/subresources", "value": {"status": {}}}]);
        let crd = format!("{CRDS}/thing{nth}s.example.com");
        cluster
            .request("PATCH", &crd, "application/json-patch+json", &status)
            .await
            .unwrap();
    }
    until(&mut rx, &mut inventory, "new kinds", |now| {
        count_with_size(now, "small") == KINDS
    })
    .await;

    for nth in 0..KINDS {
        let path = format!("{}/one", things(nth));
        let patch = json!({"spec": {"size": "large"}});
        cluster
            .request("PATCH", &path, MERGE, &patch)
            .await
            .unwrap();
    }
    until(&mut rx, &mut inventory, "changes", |now| {
        count_with_size(now, "large") == KINDS
    })
    .await;

    let crd = format!("{CRDS}/thing0s.example.com");
    cluster
        .request("DELETE", &crd, "application/json", &Value::Null)
        .await
        .unwrap();
    until(&mut rx, &mut inventory, "removal", |now| {
        count_with_size(now, "large") == KINDS - 1
    })
    .await;

    check_self_heal_conflict_names_the_scaler(&cluster).await;
}

async fn check_self_heal_conflict_names_the_scaler(cluster: &Cluster) {
    let deployments = "/apis/apps/v1/namespaces/default/deployments";
    let labels = json!({"app": "web"});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container()]}});
    let web = json!({"metadata": {"name": "web"}, "spec": {"selector": {"matchLabels": labels}, "template": template}});
    cluster
        .create(
            &format!("{deployments}?fieldManager=argocd-controller"),
            web,
        )
        .await;
    let scale = format!("{deployments}/web/scale?fieldManager=downscaler");
    cluster
        .request("PATCH", &scale, MERGE, &json!({"spec": {"replicas": 3}}))
        .await
        .unwrap();
    cluster
        .define("argoproj.io", "v1alpha1", "Application")
        .await;
    let app = json!({
        "apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": {"name": "shop"},
        "status": {
            "sync": {"status": "OutOfSync"}, "health": {"status": "Healthy"},
            "operationState": {"phase": "Succeeded", "operation": {"sync": {"autoHealAttemptsCount": 9}}},
            "resources": [{"group": "apps", "kind": "Deployment", "namespace": "default", "name": "web", "status": "OutOfSync"}],
        },
    });
    cluster
        .create(
            "/apis/argoproj.io/v1alpha1/namespaces/default/applications",
            app,
        )
        .await;
    let found = text(&redbutton(cluster, "admin", &["diagnose", "app/shop"]).await);
    assert!(
        found.contains("downscaler") && found.contains("spec.replicas"),
        "{found}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn instancetypes_are_read_and_captured() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    let group = "instancetype.kubevirt.io";
    cluster.define("kubevirt.io", "v1", "VirtualMachine").await;
    cluster
        .define(group, "v1beta1", "VirtualMachineInstancetype")
        .await;
    let kind = "VirtualMachineInstancetype";
    let instancetype = |memory| json!({"apiVersion": format!("{group}/v1beta1"), "kind": kind, "metadata": {"name": "u1"}, "spec": {"cpu": {"guest": 2}, "memory": {"guest": memory}}});
    cluster
        .create(
            &format!("/apis/{group}/v1beta1/namespaces/default/virtualmachineinstancetypes"),
            instancetype("13Gi"),
        )
        .await;
    let copy = json!({"metadata": {"name": "copy"}, "revision": 0, "data": instancetype("17Gi")});
    cluster
        .create("/apis/apps/v1/namespaces/default/controllerrevisions", copy)
        .await;
    for (name, revision) in [("new", ""), ("old", "copy")] {
        let vm = json!({"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachine", "metadata": {"name": name}, "spec": {"instancetype": {"kind": kind, "name": "u1", "revisionName": revision}}});
        cluster
            .create(
                "/apis/kubevirt.io/v1/namespaces/default/virtualmachines",
                vm,
            )
            .await;
    }
    let folder = cluster.folder.path().join("capture");
    let folder = folder.to_str().unwrap();
    crate::real::redbutton(&cluster, "admin", &["capture", folder]).await;
    for source in [&[][..], &["--dump", folder]] {
        let arguments = [source, &["report", "-o", "html"]].concat();
        let page = crate::real::text(&crate::real::redbutton(&cluster, "admin", &arguments).await);
        assert!(
            page.contains("13 Gi") && page.contains("17 Gi"),
            "{source:?}: {page}"
        );
    }
}
