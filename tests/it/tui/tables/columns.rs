//! The columns that the user adds: labels and the owner.

use redbutton::internal::{sources::dump::read, tui::App};
use serde_json::{Value, json};

use super::{assert_shows, shown};
use crate::common::{
    render::drawn,
    screen::{app, app_on, press, theme},
};

/// Returns an object whose controller is `KIND/NAME`, if that is not empty.
fn object(api_version: &str, kind: &str, name: &str, owner: &str, labels: &Value) -> Value {
    let owners = owner
        .split_once('/')
        .map(|(kind, name)| json!({"kind": kind, "name": name, "uid": name, "controller": true}));
    let metadata = json!({
        "namespace": "shop", "name": name, "uid": name, "labels": labels,
        "ownerReferences": Vec::from_iter(owners),
    });
    json!({"apiVersion": api_version, "kind": kind, "metadata": metadata})
}

fn app_with(items: &[Value]) -> App {
    let folder = tempfile::tempdir().unwrap();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    std::fs::write(folder.path().join("all.json"), list.to_string()).unwrap();
    app_on(read(folder.path()).unwrap(), theme("dark"))
}

fn shop() -> App {
    let none = &json!({});
    let pod = |name, owner, labels: Value| object("v1", "Pod", name, owner, &labels);
    let instance = "VirtualMachineInstance";
    app_with(&[
        pod(
            "pod-a",
            "ReplicaSet/web-1",
            json!({"tier": "front", "shard": "10"}),
        ),
        pod(
            "pod-b",
            "Job/export-1",
            json!({"tier": "batch", "shard": "9"}),
        ),
        pod(
            "pod-c",
            "VirtualMachineInstance/win",
            json!({"shard": "11"}),
        ),
        pod(
            "pod-d",
            "StatefulSet/db",
            json!({"shard": "12", "password": "Made4Up5"}),
        ),
        pod("pod-e", "ReplicaSet/unread-1", json!({"shard": "13"})),
        object("apps/v1", "ReplicaSet", "web-1", "Deployment/web", none),
        object("batch/v1", "Job", "export-1", "CronJob/export", none),
        object(
            "kubevirt.io/v1",
            instance,
            "win",
            "VirtualMachine/win",
            none,
        ),
        object("apps/v1", "StatefulSet", "db", "Postgres/db", none),
    ])
}

/// Returns the last word of the header, and the name and the last word of each pod's row.
fn last_column(app: &mut App) -> Vec<String> {
    let shown = drawn(app, 80, 24);
    let rows = shown.lines().filter_map(|line| {
        let words = Vec::from_iter(line.trim_matches(['│', ' ']).split_whitespace());
        let name = words
            .iter()
            .find(|word| **word == "NAME" || word.starts_with("pod-"))?;
        Some(format!("{name} {}", words.last()?))
    });
    rows.collect()
}

#[test]
fn a_label_is_a_column_that_sorts_and_filters() {
    let mut app = shop();
    press(&mut app, ":pods -L tier,shard<enter>oshard<enter>");
    assert_eq!(
        last_column(&mut app)[..4],
        ["NAME SHARD↑", "pod-b 9", "pod-a 10", "pod-c 11"]
    );
    for filter in ["front", "tier:fr"] {
        press(&mut app, &format!("/{filter}<enter>"));
        assert_eq!(last_column(&mut app), ["NAME SHARD↑", "pod-a 10"]);
        press(&mut app, "<esc>");
    }
    // the next table of pods has them too, until its sort column is replaced
    press(&mut app, "0:pods<enter>");
    assert_shows(&mut app, &["TIER", "by SHARD ↑"]);
    press(&mut app, ":pods -L password<enter>");
    let masked = shown(&mut app);
    assert!(masked.contains("PASSWORD"), "{masked}");
    for gone in ["Made4Up5", "SHARD"] {
        assert!(!masked.contains(gone), "{masked}");
    }
    press(&mut app, ":pods -L<enter>");
    assert!(!shown(&mut app).contains("PASSWORD"));
}

#[test]
fn the_picker_offers_the_labels_of_the_rows_and_removes_them() {
    let mut app = shop();
    press(&mut app, ":pods<enter>+");
    assert_shows(&mut app, &["the owner", "5 rows", "tier", "2 rows"]);
    press(&mut app, "tier<enter>");
    assert_eq!(
        last_column(&mut app)[..4],
        ["NAME TIER", "pod-a front", "pod-b batch", "pod-c -"]
    );
    press(&mut app, "+");
    assert_shows(&mut app, &["shown: remove it", "no added columns"]);
    press(&mut app, "<enter>");
    assert!(!shown(&mut app).contains("TIER"));
    press(&mut app, ":incidents<enter>+");
    assert_shows(&mut app, &["only a table of Kubernetes objects"]);
    press(&mut app, ":guests -L tier<enter>");
    assert_shows(&mut app, &["the rows of :guests have no labels"]);
}

#[test]
fn the_owner_of_a_pod_is_its_workload() {
    let mut app = shop();
    press(&mut app, ":pods<enter>+owner<enter>");
    assert_eq!(
        last_column(&mut app),
        [
            "NAME OWNER",
            "pod-a deploy/web",
            "pod-b cronjob/export",
            "pod-c vm/win",
            "pod-d sts/db",
            "pod-e rs/unread-1",
        ]
    );
    press(&mut app, "/cronjob<enter>");
    assert_shows(&mut app, &["pods · 1 of 5", "pod-b"]);
}

#[test]
fn figures_make_room_for_added_columns() {
    let mut app = app(false);
    press(&mut app, ":pods -L app /nautobot-worker<enter>");
    let narrow = drawn(&mut app, 80, 24);
    assert!(narrow.contains(" nautobot-worker "), "{narrow}");
    assert!(!narrow.contains("RESTARTS"), "{narrow}");
    assert!(drawn(&mut app, 160, 24).contains("RESTARTS"));
}

#[test]
fn every_kind_has_its_labels() {
    for (api_version, kinds) in [
        (
            "v1",
            "Pod Node Namespace Service PersistentVolume PersistentVolumeClaim ResourceQuota \
             Event ConfigMap Secret LimitRange ServiceAccount",
        ),
        ("apps/v1", "Deployment ReplicaSet StatefulSet DaemonSet"),
        ("batch/v1", "Job CronJob"),
        ("networking.k8s.io/v1", "Ingress NetworkPolicy"),
        ("policy/v1", "PodDisruptionBudget"),
        ("storage.k8s.io/v1", "StorageClass"),
        ("argoproj.io/v1alpha1", "Application"),
        ("kubevirt.io/v1", "VirtualMachine"),
        ("route.openshift.io/v1", "Route"),
        ("a.example/v1", "Widget"),
    ] {
        for kind in kinds.split(' ') {
            let labels = json!({"a.example/team": "purple"});
            let mut app = app_with(&[object(api_version, kind, "one", "", &labels)]);
            // `:namespace` chooses one
            let name = kind.to_lowercase().replace("namespace", "namespaces");
            press(&mut app, &format!(":{name} -L a.example/team<enter>"));
            assert_shows(&mut app, &["TEAM", " purple"]);
        }
    }
}
