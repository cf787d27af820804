//! Single cases of the gate that need real servers, on the observer's stage.

use serde_json::json;
use tokio::task::block_in_place;

use super::{
    dialog::Dialog,
    sequence::Prompt,
    stage::{PVC_FILE, Stage, Tenant},
    user::{REFUSAL, confirm, console, wait_for_watches},
};
use crate::{
    common::{
        lines::flat,
        pty::{DELETE, Screen},
    },
    real::{
        argocd::{actions::passes, app::config_map},
        cluster::until,
    },
};

#[tokio::test(flavor = "multi_thread")]
async fn indirect_ways_to_data_and_secrets_are_guarded() {
    let Some(stage) = Stage::start(true).await else {
        return;
    };
    let results = [
        passes(an_approved_sync_that_recreates_a_pvc_asks(&stage)).await,
        passes(auto_prune_and_forced_apply_need_the_override(&stage)).await,
        passes(a_helm_upgrade_lists_the_pvcs_in_reach(&stage)).await,
        passes(the_last_copies_of_a_volume_need_the_override(&stage)).await,
        passes(read_only_starts_nothing_in_argocd(&stage)).await,
        passes(an_app_that_gains_a_pvc_is_not_deleted(&stage)).await,
        passes(a_diff_masks_both_sides(&stage)).await,
    ];
    assert!(!results.contains(&false), "{results:?}");
}

/// Gives a command to `redbutton run`, cancels it, and checks that it asked for the override.
#[track_caller]
fn assert_needs_override(stage: &Stage, line: &str, reason: &str) {
    let mut screen = stage.program(&["run", "--", line]);
    block_in_place(|| screen.wait_tray("anything else to cancel"));
    let text = flat(&screen.text());
    let is_guarded = Dialog::in_shell(&text).asks_for_override() && text.contains(reason);
    assert!(is_guarded, "{reason:?} and the override in {text}");
    screen.send("\r");
    assert_eq!(block_in_place(|| screen.end()).0, 1);
}

/// Starts a console, and opens the dialog that deletes a row.
fn delete(stage: &Stage, view: &str, filter: &str) -> Screen {
    block_in_place(|| {
        let mut screen = console(stage);
        screen.row(view, filter);
        screen.send(DELETE);
        screen.wait("Proceed?");
        screen
    })
}

async fn an_approved_sync_that_recreates_a_pvc_asks(stage: &Stage) {
    let tenant = Tenant::deployed(stage, "recreated").await;
    let mut pvc = tenant.pvc_in_git();
    pvc["metadata"]["annotations"] =
        json!({"argocd.argoproj.io/sync-options": "Force=true,Replace=true"});
    tenant.app().push(PVC_FILE, &pvc);
    tenant.app().git(&["push", "--quiet"]);
    let line = "argocd app sync recreated --async";
    assert_needs_override(stage, line, "PVC recreated/data");
}

async fn auto_prune_and_forced_apply_need_the_override(stage: &Stage) {
    let tenant = Tenant::deployed(stage, "pruned").await;
    let file = stage.home.path().join("pvc.json");
    let mut pvc = tenant.pvc_in_git();
    pvc["spec"]["accessModes"] = json!(["ReadWriteMany"]);
    std::fs::write(&file, pvc.to_string()).unwrap();
    let line = format!("kubectl apply --force -n pruned -f {}", file.display());
    assert_needs_override(stage, &line, "PVC");

    tenant.app().set_auto_sync(json!({})).await;
    tenant.remove_pvc_from_git();
    tenant.settle().await;
    let line = "argocd app set pruned --auto-prune";
    assert_needs_override(stage, line, "PVC pruned/data");
}

async fn a_helm_upgrade_lists_the_pvcs_in_reach(stage: &Stage) {
    Tenant::plain(stage, "chart").await;
    let line = "helm upgrade x ./chart -n chart --take-ownership --set persistence=false";
    assert_needs_override(stage, line, "PVC chart/data");
}

async fn the_last_copies_of_a_volume_need_the_override(stage: &Stage) {
    let tenant = Tenant::plain(stage, "archive").await;
    tenant.take_snapshot().await;
    let pv = "/api/v1/persistentvolumes/archive-data";
    let policy = |name: &str| json!({"spec": {"persistentVolumeReclaimPolicy": name}});
    stage.argo.patch(pv, policy("Retain")).await;

    let mut screen = delete(stage, "volumesnapshots", "archive");
    block_in_place(|| screen.wait("PVC archive/data loses its only backup"));
    let mut screen = delete(stage, "pvc", "archive");
    let dialog = confirm(&mut screen, Prompt::Console).await;
    assert!(!dialog.asks_for_override(), "{dialog:?}");
    until("a Released PV", async || {
        let pv = stage.argo.get(pv).await.unwrap();
        let is_released = pv["status"]["phase"] == "Released";
        is_released.then_some(()).ok_or_else(|| pv.to_string())
    })
    .await;

    for view in ["volumesnapshots", "namespaces.v1"] {
        let mut screen = delete(stage, view, "archive");
        block_in_place(|| {
            screen.wait("PVC archive/data no longer exists, and the last copy");
            screen.wait("lose the data of");
        });
    }
    let line = format!("kubectl patch pv archive-data -p '{}'", policy("Delete"));
    assert_needs_override(stage, &line, "PV archive-data is Released");
}

async fn read_only_starts_nothing_in_argocd(stage: &Stage) {
    let tenant = Tenant::deployed(stage, "frozen").await;
    tenant.app().set_auto_sync(json!({"prune": true})).await;
    tenant.settle().await;
    tenant.remove_pvc_from_git();
    let before = tenant.app().protected_fields().await;
    for line in [
        "argocd app sync frozen --dry-run",
        "argocd app get frozen --refresh",
    ] {
        let mut screen = stage.program(&["--read-only", "run", "--", line]);
        let (code, output) = block_in_place(|| screen.end());
        assert!(code == 2 && output.contains("read-only"), "{output}");
    }
    assert_eq!(tenant.app().protected_fields().await, before);
    assert!(tenant.has_pvcs().await);
}

async fn an_app_that_gains_a_pvc_is_not_deleted(stage: &Stage) {
    let tenant = Tenant::deployed(stage, "growing").await;
    let app = tenant.app();
    let finalizers = ["resources-finalizer.argocd.argoproj.io"];
    app.patch(json!({"metadata": {"finalizers": finalizers}}))
        .await;
    let mut screen = delete(stage, "apps", "growing");
    app.push("app/late.json", &stage.provision("growing", "late").await);
    app.git(&["push", "--quiet"]);
    app.deploy().await;
    wait_for_watches(stage, &mut screen).await;
    confirm(&mut screen, Prompt::Console).await;
    block_in_place(|| {
        screen.wait_in_dialog(REFUSAL);
        screen.wait_in_dialog("PVC growing/late was not shown");
    });
    assert!(app.object().await["metadata"]["deletionTimestamp"].is_null());
}

async fn a_diff_masks_both_sides(stage: &Stage) {
    let tenant = Tenant::deployed(stage, "rotated").await;
    let push = |password: &str| {
        let mut map = config_map("db", &format!("postgres://user:{password}@db/shop"));
        map["data"]["DB_PASSWORD"] = password.into();
        tenant.app().push("app/db.json", &map);
        tenant.app().git(&["push", "--quiet"]);
    };
    push("canary-old");
    tenant.app().deploy().await;
    push("canary-new");
    tenant.settle().await;
    let mut screen = block_in_place(|| console(stage));
    block_in_place(|| {
        screen.row("apps", "rotated");
        screen.send("\r");
        screen.wait("in the cluster");
        screen.wait_until("both sides of the changed password", |text| {
            text.matches("DB_PASSWORD").count() >= 2
        });
    });
    let output = String::from_utf8_lossy(&screen.raw);
    assert!(!output.contains("canary"), "{}", screen.text());
}
