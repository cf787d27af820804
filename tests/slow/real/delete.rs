//! Deletes objects of kinds that the inventory does not watch, from the console.

use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{
    cluster::{Cluster, assets},
    container, populate,
};
use crate::common::pty::{DELETE, ESC, Screen};

const JSON: &str = "application/json";
const MAPS: &str = "/api/v1/namespaces/media/configmaps";

pub(super) fn console(cluster: &Cluster, user: &str) -> (Screen, tempfile::TempDir) {
    let state = tempfile::tempdir().unwrap();
    let kubeconfig = cluster.folder.path().join("kubeconfig");
    let screen = block_in_place(|| {
        let mut screen =
            Screen::with_kubeconfig(&["--context", user], state.path(), Some(&kubeconfig));
        screen.wait("nodes ready");
        screen.row("pods", "media-app");
        screen.break_glass("a test");
        screen
    });
    (screen, state)
}

/// Opens the confirmation for one row of a table, and waits for lines of it.
pub(super) fn review(screen: &mut Screen, list: &str, name: &str, lines: &[&str]) {
    block_in_place(|| {
        screen.row(list, name);
        screen.send(DELETE);
        screen.show_details();
        for line in lines {
            screen.wait_in_dialog(line);
        }
    });
}

fn confirm(screen: &mut Screen, result: &str) {
    block_in_place(|| {
        screen.proceed();
        screen.wait_tray(result);
    });
}

async fn exists(cluster: &Cluster, path: &str) -> bool {
    cluster
        .request("GET", path, JSON, &Value::Null)
        .await
        .is_ok()
}

#[tokio::test(flavor = "multi_thread")]
async fn a_config_map_is_deleted_only_as_shown_and_with_permission() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    let map = json!({"metadata": {"name": "settings"}});
    let path = format!("{MAPS}/settings");
    cluster.create(MAPS, map.clone()).await;
    let spec = json!({"containers": [container()], "volumes": [{"name": "v", "configMap": {"name": "settings"}}]});
    let pod = json!({"metadata": {"name": "mounts"}, "spec": spec});
    cluster.create("/api/v1/namespaces/media/pods", pod).await;

    let (mut screen, _state) = console(&cluster, "reader");
    review(&mut screen, "cm", "settings", &["refused:", "is forbidden"]);

    let (mut screen, _state) = console(&cluster, "admin");
    let lines = ["in use by 1 pod (mounts)", "the server would accept it"];
    review(&mut screen, "cm", "settings", &lines);
    cluster
        .request("DELETE", &path, JSON, &json!({}))
        .await
        .unwrap();
    cluster.create(MAPS, map).await;
    block_in_place(|| screen.proceed_until_stopped("a new object with the same name"));

    review(&mut screen, "cm", "settings", &lines);
    let edit = json!({"data": {"new": "value"}});
    cluster
        .request("PATCH", &path, "application/merge-patch+json", &edit)
        .await
        .unwrap();
    block_in_place(|| screen.proceed_until_stopped("cm/media/settings was edited"));
    assert!(exists(&cluster, &path).await);

    review(&mut screen, "cm", "settings", &lines);
    confirm(&mut screen, "cm/media/settings no longer exists");
    assert!(!exists(&cluster, &path).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_custom_resource_and_its_crd_are_deleted_in_their_own_group() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    let list = |group: &str, kind: &str| {
        format!("/apis/{group}/v1/namespaces/media/{}s", kind.to_lowercase())
    };
    // PVC → Shard → Cluster, and another group's Cluster of the same name
    let mut owners = json!([]);
    for (group, kind) in [
        ("a.example", "Cluster"),
        ("b.example", "Cluster"),
        ("c.example", "Shard"),
    ] {
        cluster.define(group, "v1", kind).await;
        let api = format!("{group}/v1");
        let owned_by = if kind == "Shard" { owners } else { json!([]) };
        let object = json!({"apiVersion": api, "kind": kind, "metadata": {"name": "primary", "ownerReferences": owned_by}});
        let created = cluster.create(&list(group, kind), object).await;
        owners = json!([{"apiVersion": api, "kind": kind, "name": "primary", "uid": created["metadata"]["uid"]}]);
    }
    let spec = json!({"volumeName": "pv", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}});
    let pvc = json!({"metadata": {"name": "data", "ownerReferences": owners}, "spec": spec});
    cluster
        .create("/api/v1/namespaces/media/persistentvolumeclaims", pvc)
        .await;
    let object = |group: &str| format!("{}/primary", list(group, "Cluster"));

    let (mut screen, _state) = console(&cluster, "admin");
    let lines = [
        "is removed with 1 object: media/primary",
        "PVC media/data is deleted with",
        "lose the data of",
    ];
    review(&mut screen, "crd", "clusters.b.example", &lines);
    screen.send(ESC);
    block_in_place(|| screen.wait("cancelled"));

    let lines = [
        "delete clusters.b.example primary",
        "PVC media/data is deleted with",
        "lose the data of primary",
    ];
    review(&mut screen, "clusters.b.example", "primary", &lines);
    confirm(&mut screen, "no longer exists");
    assert!(!exists(&cluster, &object("b.example")).await);
    assert!(exists(&cluster, &object("a.example")).await);

    review(
        &mut screen,
        "crd",
        "clusters.a.example",
        &["Type \"clusters.a.example\""],
    );
    confirm(&mut screen, "clusters.a.example no longer exists");
    assert!(!exists(&cluster, &object("a.example")).await);
}
