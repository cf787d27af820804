//! A StorageClass gets Retain, and no later sync recreates it.

use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{
    app::{TestApp, config_map},
    console::start,
    guard::until_synced,
    server::ArgoCd,
};
use crate::real::{redbutton, text};

const OPTIONS: &str = "argocd.argoproj.io/sync-options";

/// An Application that heals itself, with a class of the same name.
async fn deploy<'a>(argo: &'a ArgoCd, name: &str, policy: &str, options: &str) -> TestApp<'a> {
    let class = format!(
        "apiVersion: storage.k8s.io/v1\nkind: StorageClass\nmetadata:\n  name: {name}\n  annotations:\n    {OPTIONS}: {options}\nprovisioner: csi.example\nreclaimPolicy: {policy}\n"
    );
    let app = TestApp::with_files(argo, name, ".", &[("class.yaml", &class)]).await;
    app.set_auto_sync(json!({"prune": true, "selfHeal": true}))
        .await;
    app
}

async fn class(argo: &ArgoCd, app: &TestApp<'_>) -> Value {
    let path = format!("/apis/storage.k8s.io/v1/storageclasses/{}", app.name);
    argo.get(&path).await.unwrap()
}

async fn fix(argo: &ArgoCd, app: &TestApp<'_>, flag: &str) -> Result<(), String> {
    let subject = format!("sc/{}", app.name);
    let checkout = app.checkout().to_str().unwrap();
    let arguments = ["fix", &subject, flag, "--repo", checkout];
    let output = redbutton(&argo.cluster, "admin", &arguments).await;
    output
        .status
        .success()
        .then_some(())
        .ok_or_else(|| text(&output))
}

async fn assert_settled(argo: &ArgoCd, app: &TestApp<'_>) {
    until_synced(app).await;
    let before = class(argo, app).await;
    assert_eq!(before["reclaimPolicy"], "Retain");
    for place in [
        before["metadata"]["annotations"][OPTIONS].to_string(),
        app.git(&["show", "origin/main:class.yaml"]),
    ] {
        assert!(
            !place.contains("Force") && !place.contains("Replace"),
            "{place}"
        );
    }
    app.push("settings.json", &config_map("settings", "1"));
    app.git(&["push", "--quiet", "origin", "main"]);
    app.refresh().await;
    until_synced(app).await;
    assert_eq!(
        app.object().await["status"]["operationState"]["phase"],
        "Succeeded"
    );
    assert_eq!(
        class(argo, app).await["metadata"]["uid"],
        before["metadata"]["uid"]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn no_later_sync_recreates_it() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    for (name, policy, options) in [
        ("pushed", "Delete", "Prune=false"),
        ("left", "Retain", "Replace=true,Force=true"),
    ] {
        let app = deploy(&argo, name, policy, options).await;
        fix(&argo, &app, "--push").await.unwrap();
        assert_settled(&argo, &app).await;
    }

    let app = deploy(&argo, "committed", "Delete", "Prune=false").await;
    fix(&argo, &app, "--write").await.unwrap();
    let refusal = fix(&argo, &app, "--push").await.unwrap_err();
    assert!(
        refusal.contains("class.yaml has uncommitted changes"),
        "{refusal}"
    );
    app.git(&["commit", "--quiet", "--all", "--message=Retain"]);
    assert_eq!(class(&argo, &app).await["reclaimPolicy"], "Delete");
    fix(&argo, &app, "--push").await.unwrap();
    assert_settled(&argo, &app).await;

    let app = deploy(&argo, "by-hand", "Delete", "Prune=false").await;
    fix(&argo, &app, "--commit").await.unwrap();
    app.git(&["push", "--quiet", "origin", "main"]);
    app.refresh().await;
    app.until("the failed sync", |app| {
        app["status"]["operationState"]
            .to_string()
            .contains("reclaimPolicy")
    })
    .await;
    fix(&argo, &app, "--push").await.unwrap();
    assert_settled(&argo, &app).await;

    let app = deploy(&argo, "console", "Delete", "Prune=false").await;
    let home = tempfile::tempdir().unwrap();
    let url = app.git(&["remote", "get-url", "origin"]);
    let checkout = app.checkout();
    let config = format!("[[repository]]\nurl = {url:?}\ncheckout = {checkout:?}\n");
    std::fs::create_dir(home.path().join("redbutton")).unwrap();
    std::fs::write(home.path().join("redbutton/config.toml"), config).unwrap();
    block_in_place(|| {
        let mut screen = start(&argo, home.path(), &[]);
        screen.wait("nodes");
        screen.row("storageclasses", "console");
        screen.wait("f fix");
        screen.send("f");
        screen.wait("c commits");
        screen.send("c");
        screen.proceed();
        screen.wait("p pushes");
        screen.send("p");
        screen.proceed();
        screen.wait_in_dialog("at once created again with Retain");
        screen.proceed();
        screen.wait_tray("a class keeps new volumes");
    });
    assert_settled(&argo, &app).await;
}
