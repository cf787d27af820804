//! A push to a branch with auto-sync passes the backup rule of a sync.

use std::{io::Write, path::Path};

use serde_json::json;
use tokio::task::block_in_place;

use super::{
    app::TestApp,
    console::{home, start},
    fix::{DEPLOYMENT, SERVICE, start_the_pod},
    server::ArgoCd,
};
use crate::{
    common::{lines::flat, pty::BREAK},
    real::cluster::until,
};

const PVC_FILE: &str = "shop/pvc.yaml";
const PVC: &str = "apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: data
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
  storageClassName: ''
  volumeName: shop
";
const PV: &str = "/api/v1/persistentvolumes/shop";

/// An Application with auto-sync and prune, a bound PVC, and a Service with a wrong selector.
async fn shop<'a>(argo: &'a ArgoCd, home: &Path, pvc: &str) -> TestApp<'a> {
    let ready = json!({"conditions": [{"type": "Ready", "status": "True"}]});
    let node = json!({"metadata": {"name": "node"}, "status": ready});
    argo.cluster.create("/api/v1/nodes", node).await;
    let volume = json!({"metadata": {"name": "shop"}, "spec": {
        "capacity": {"storage": "1Gi"},
        "accessModes": ["ReadWriteOnce"],
        "persistentVolumeReclaimPolicy": "Retain",
        "csi": {"driver": "csi.example", "volumeHandle": "shop"},
    }});
    argo.cluster
        .create("/api/v1/persistentvolumes", volume)
        .await;
    let files = [
        ("shop/service.yaml", SERVICE),
        ("shop/deployment.yaml", DEPLOYMENT),
        (PVC_FILE, pvc),
    ];
    let app = TestApp::with_files(argo, "shop", "shop", &files).await;
    app.set_auto_sync(json!({"prune": true})).await;
    start_the_pod(argo).await;
    let config = home.join("redbutton/config.toml");
    let mut config = std::fs::File::options().append(true).open(config).unwrap();
    let url = app.git(&["remote", "get-url", "origin"]);
    let checkout = app.checkout();
    writeln!(
        config,
        "[[repository]]\nurl = {url:?}\ncheckout = {checkout:?}"
    )
    .unwrap();
    app
}

fn remote_head(app: &TestApp<'_>) -> String {
    app.git(&["ls-remote", "origin", "main"])
}

#[tokio::test(flavor = "multi_thread")]
async fn an_earlier_commit_that_removes_a_pvc_needs_the_override() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let home = home(&argo, true);
    let app = shop(&argo, home.path(), PVC).await;
    app.push_removal(PVC_FILE);
    let before = remote_head(&app);
    // The hook refuses this push without a terminal, and does not ask again after the console has.
    let install = [
        "check",
        "--install-hook",
        "--request-timeout=120",
        "--repo",
        app.checkout().to_str().unwrap(),
    ];
    assert_eq!(
        block_in_place(|| start(&argo, home.path(), &install).end().0),
        0
    );
    let refused = super::check::run(&argo, &app, home.path(), &["git", "push", "origin", "main"]);
    assert!(
        refused.stderr.contains("would delete PVC shop/data")
            && refused.stderr.contains("no terminal"),
        "{refused:?}"
    );
    let mut screen = start(&argo, home.path(), &[]);
    block_in_place(|| {
        screen.wait("web");
        screen.row("svc", "web");
        screen.send("d");
        screen.wait("f fix");
        screen.send("f");
        screen.wait("c commits");
        screen.send("c");
        screen.proceed();
        screen.wait("p pushes");
        screen.send("p");
        screen.wait("Reason?");
        screen.send(&format!("the shop is down{BREAK}"));
        screen.wait("app shop syncs this automatically, and prunes");
        screen.wait_in_dialog("PVC shop/data");
        screen.wait_in_dialog("it deletes shop/pvc.yaml");
        // The PV has Retain.
        assert!(!screen.text().contains("Type \""), "{}", screen.text());
    });

    // The second plan finds this, and opens a new dialog.
    let policy = json!({"spec": {"persistentVolumeReclaimPolicy": "Delete"}});
    argo.patch(PV, policy).await;
    block_in_place(|| {
        screen.proceed();
        screen.wait_tray("changed since it was shown");
    });
    assert_eq!(remote_head(&app), before);

    block_in_place(|| {
        screen.wait("lose the data of shop");
        screen.proceed();
        screen.wait("has not seen it");
    });
    app.refresh().await;
    until("the prune that was shown", async || {
        (!app.has_pvc().await).then_some(()).ok_or_else(String::new)
    })
    .await;
    let journal = std::fs::read_to_string(home.path().join("redbutton/journal.jsonl")).unwrap();
    assert!(journal.contains("\"lose the data of shop\""), "{journal}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_fix_beside_a_pvc_that_every_sync_recreates_needs_the_override() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let home = home(&argo, false);
    let app = shop(&argo, home.path(), PVC).await;
    let policy = json!({"spec": {"persistentVolumeReclaimPolicy": "Delete"}});
    argo.patch(PV, policy).await;
    let options = "  annotations: {argocd.argoproj.io/sync-options: 'Force=true,Replace=true'}\n";
    let recreated = PVC.replace("spec:\n", &format!("{options}spec:\n"));
    std::fs::write(app.checkout().join(PVC_FILE), recreated).unwrap();
    app.git(&["commit", "--all", "--message=Replace the PVC"]);
    let before = remote_head(&app);
    let fix = ["fix", "svc/shop/web", "--push"];
    let (code, output) = block_in_place(|| start(&argo, home.path(), &fix).end());
    assert_ne!(code, 0, "{output}");
    assert!(
        output.contains("no patch is the default") && output.contains("(drops PVC data)"),
        "{output}"
    );

    // To choose the patch is not yet the override.
    let mut screen = start(&argo, home.path(), &[&fix[..], &["--choice=1"]].concat());
    let (code, output) = block_in_place(|| {
        screen.wait_tray("Type lose the data of shop");
        screen.send("shop\r");
        screen.end()
    });
    let output = flat(&output);
    assert_eq!(code, 1, "{output}");
    assert!(
        output.contains("because of Force with Replace: PersistentVolumeClaim data"),
        "{output}"
    );
    assert_eq!(remote_head(&app), before);
}
