//! Argo CD judges the check of a push: what it calls certain fails, and what it passes becomes Synced.

use std::{fs, path::Path, process::Command};

use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{app::TestApp, server::ArgoCd};
use crate::{
    check::shop::{KUSTOMIZATION, WEB, WEB_FILE},
    common::{run::Run, system::search_path},
    real::cluster::until,
    support::soak,
};

/// A file, a text in it, and what replaces that text. `NN` stands for the number of the round.
type Edit = (&'static str, &'static str, &'static str);

const PVS: &str = "/api/v1/persistentvolumes";
const WIDGET_FILE: &str = "shop/widget.yaml";
const WIDGET: &str =
    "apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: one}\nspec: {size: 1}\n";

#[rustfmt::skip]
const EDITS: [Edit; 19] = [
    (WEB_FILE, "web:1", "web:1NN"),
    (WEB_FILE, "mode: fast", "mode: fast, keyNN: b"),
    (WEB_FILE, "  template:", "  strategy: {type: Recreate}\n  template:"),
    (WEB_FILE, "emptyDir: {}", "configMap: {name: settings, defaultMode: 0644}"),
    (WEB_FILE, "valueFrom: {configMapKeyRef: {name: settings, key: mode}}", "value: slow"),
    (WEB_FILE, "---", "---\n{apiVersion: v1, kind: Namespace, metadata: {name: newNN}}\n---\n{apiVersion: v1, kind: Secret, metadata: {name: a, namespace: newNN}}\n---"),
    (WEB_FILE, "---", "---\n{apiVersion: v1, kind: Secret, metadata: {name: a, namespace: noneNN}}\n---"),
    (WEB_FILE, "[serve]", "[{remote: }]"),
    (WEB_FILE, "port: 80", "port: 80000"),
    (WEB_FILE, "{app: web}}", "{app: web, tier: a}}"),
    (WEB_FILE, "{name: settings}\n", "{name: settings, annotations: {argocd.argoproj.io/sync-options: ServerSideApply=true}}\nhardened: true\n"),
    (KUSTOMIZATION, "- web.yaml", "- web.yaml\n- absent.yaml"),
    (KUSTOMIZATION, "- web.yaml", "- web.yaml\n- ../outside.yaml"),
    (WIDGET_FILE, "/v1", "/v1beta1"),
    (WIDGET_FILE, "kind: Widget", "kind: Gadget"),
    (WIDGET_FILE, "size: 1", "size: 1NN"),
    (WIDGET_FILE, "spec: {", "spec: {colour: red, "),
    (WIDGET_FILE, "one}\nspec: {", "one}\nspec: {parts: [{name: a}], "),
    (WEB_FILE, "---", "---\n{apiVersion: example.com/v1, kind: Widget, spec: {parts: [{name: a}]},\n metadata: {name: three, annotations: {argocd.argoproj.io/sync-options: ServerSideApply=true}}}\n---"),
];

pub(super) fn run(argo: &ArgoCd, app: &TestApp<'_>, home: &Path, words: &[&str]) -> Run {
    let mut command = Command::new(words[0]);
    command
        .args(&words[1..])
        .current_dir(app.checkout())
        .env_clear()
        .env("PATH", search_path())
        .env("HOME", home)
        .env("KUBECONFIG", argo.cluster.folder.path().join("kubeconfig"));
    block_in_place(|| Run::of(&mut command))
}

pub(super) async fn define_widgets(argo: &ArgoCd) {
    argo.cluster.define("example.com", "v1", "Widget").await;
    let object = |properties| json!({"type": "object", "properties": properties});
    let part = object(
        json!({"name": {"type": "string"}, "shape": {"type": "string", "default": "round"}}),
    );
    let schema = object(
        json!({"spec": object(json!({"size": {"type": "integer"}, "parts": {"type": "array", "items": part},
            "nodeSelector": {"type": "object", "additionalProperties": {"type": "string"}}}))}),
    );
    let version = json!({"name": "v1", "served": true, "storage": true, "schema": {"openAPIV3Schema": schema}});
    argo.patch(
        "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/widgets.example.com",
        json!({"spec": {"versions": [version]}}),
    )
    .await;
}

/// Syncs the newest commit, and returns the state of that operation.
pub(super) async fn sync(app: &TestApp<'_>) -> Value {
    app.start_sync().await;
    app.until("the end of the sync", |app| app["operation"].is_null())
        .await["status"]["operationState"]
        .take()
}

#[tokio::test(flavor = "multi_thread")]
async fn argo_cd_agrees_with_the_hook_on_seeded_commits() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    define_widgets(&argo).await;
    let files = [
        (WEB_FILE, WEB),
        (WIDGET_FILE, WIDGET),
        ("outside.yaml", &WIDGET.replace("one", "two")),
        (KUSTOMIZATION, "resources:\n- web.yaml\n- widget.yaml\n"),
    ];
    let app = TestApp::with_files(&argo, "shop", "shop", &files).await;
    let home = tempfile::tempdir().unwrap();
    let run = |words: &[&str]| run(&argo, &app, home.path(), words);
    assert_eq!(
        run(&[
            env!("CARGO_BIN_EXE_redbutton"),
            "check",
            "--install-hook",
            "--request-timeout=120"
        ])
        .code,
        0
    );
    // Some edits depend on earlier ones, so their order is fixed.
    let edits = soak::sample(&mut fastrand::Rng::with_seed(74), EDITS, 7);
    let mut counts = [0; 3];
    for (round, (file, old, new)) in edits.into_iter().enumerate() {
        let path = app.checkout().join(file);
        let times = if old == "---" { 1 } else { 2 };
        fs::write(
            &path,
            fs::read_to_string(&path).unwrap().replacen(
                old,
                &new.replace("NN", &round.to_string()),
                times,
            ),
        )
        .unwrap();
        app.git(&["commit", "--all", "--message=Edit"]);
        let pushed = run(&["git", "push", "origin", "main"]);
        println!("{new}: {}", pushed.stderr);
        app.git(&["push", "--no-verify", "origin", "main"]);
        if pushed.code == 0 && !pushed.stderr.contains('▲') {
            counts[0] += 1;
            app.deploy().await;
            continue;
        }
        let operation = sync(&app).await;
        assert_eq!(
            operation["phase"] == "Succeeded",
            pushed.code == 0,
            "{operation}"
        );
        if pushed.code == 0 {
            assert!(pushed.stderr.contains("stays OutOfSync"));
            until("OutOfSync", async || {
                app.refresh().await;
                (app.object().await["status"]["sync"]["status"] == "OutOfSync")
                    .then_some(())
                    .ok_or_else(String::new)
            })
            .await;
        }
        counts[1 + usize::from(pushed.code != 0)] += 1;
        app.git(&["revert", "--no-edit", "HEAD"]);
        let reverted = run(&["git", "push", "origin", "main"]);
        assert_eq!(reverted.code, 0, "{reverted:?}");
        // These syncs do not prune.
        argo.cluster
            .request(
                "DELETE",
                "/apis/example.com/v1/namespaces/shop/widgets/three",
                "application/json",
                &Value::Null,
            )
            .await
            .ok();
    }
    assert_eq!(
        counts,
        soak::size([3, 0, 4], [8, 2, 9]),
        "passed, warned and stopped"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn the_check_warns_that_a_revert_does_not_bring_back_a_kept_volume() {
    const PVC_FILE: &str = "shop/pvc.json";
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let volume = json!({"metadata": {"name": "kept"}, "spec": {
        "capacity": {"storage": "1Gi"},
        "accessModes": ["ReadWriteOnce"],
        "persistentVolumeReclaimPolicy": "Retain",
        "csi": {"driver": "csi.example", "volumeHandle": "kept"},
    }});
    argo.cluster.create(PVS, volume).await;
    let pvc = json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"}, "spec": {
        "accessModes": ["ReadWriteOnce"],
        "resources": {"requests": {"storage": "1Gi"}},
        "storageClassName": "",
        "volumeName": "kept",
    }});
    let files = [(WEB_FILE, WEB), (PVC_FILE, &pvc.to_string())];
    let app = TestApp::with_files(&argo, "shop", "shop", &files).await;
    until_phase(&argo, "kept", "Bound").await;
    app.set_auto_sync(json!({"prune": true})).await;
    app.push_removal(PVC_FILE);
    app.git(&["push", "origin", "main"]);
    app.refresh().await;
    until_phase(&argo, "kept", "Released").await;

    app.git(&["revert", "--no-edit", "HEAD"]);
    let home = tempfile::tempdir().unwrap();
    let program = env!("CARGO_BIN_EXE_redbutton");
    let words = [program, "check", "--request-timeout=120"];
    let checked = run(&argo, &app, home.path(), &words);
    let warning = "it stays Pending until you run `redbutton volumes rebind shop/data`";
    assert!(checked.stdout.contains(warning), "{checked:?}");
    assert_eq!(checked.code, 1, "{checked:?}");

    app.git(&["push", "origin", "main"]);
    app.refresh().await;
    until("the refusal to bind", async || {
        let events = argo.get("/api/v1/namespaces/shop/events").await.unwrap();
        let events = events.to_string();
        let is_refused = events.contains("already bound to a different claim");
        is_refused.then_some(()).ok_or(events)
    })
    .await;
}

async fn until_phase(argo: &ArgoCd, volume: &str, phase: &str) {
    until(phase, async || {
        let status = argo.get(&format!("{PVS}/{volume}")).await.unwrap()["status"].take();
        let is_reached = status["phase"] == phase;
        is_reached.then_some(()).ok_or_else(|| status.to_string())
    })
    .await;
}
