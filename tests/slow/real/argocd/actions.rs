//! Every Argo CD action, through the API and through Kubernetes only.

use std::panic::AssertUnwindSafe;

use futures::FutureExt;
use redbutton::internal::{
    domain::{AppVia, ObjectRef},
    gate::{
        ArgoWriter, DryRun, Outcome, SyncOptions,
        operation::{AppOperation, ObjectOperation, Operation, WorkloadOperation},
    },
};
use serde_json::{Value, json};

use super::{
    app::{PVC_FILE, TestApp, config_map, pod_spec},
    server::ArgoCd,
    user::User,
};
use crate::real::cluster::until;

const APPLY: SyncOptions = SyncOptions {
    dry_run: false,
    prune: false,
    force: false,
    replace: false,
};
const SYNC: Operation = Operation::App(AppOperation::Sync(APPLY));
const PRUNE: Operation = Operation::App(AppOperation::Sync(SyncOptions {
    prune: true,
    ..APPLY
}));
const DRY_RUN: Operation = Operation::App(AppOperation::Sync(SyncOptions {
    dry_run: true,
    ..APPLY
}));
const RECREATE: Operation = Operation::App(AppOperation::Sync(SyncOptions {
    force: true,
    replace: true,
    ..APPLY
}));

#[tokio::test(flavor = "multi_thread")]
async fn new_commits_through_the_api() {
    new_commits(AppVia::Api).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn new_commits_through_kubernetes() {
    new_commits(AppVia::Kubernetes).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn operations_through_the_api() {
    operations(AppVia::Api).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn operations_through_kubernetes() {
    operations(AppVia::Kubernetes).await;
}

/// One Argo CD serves several cases, each with an application of its own.
async fn new_commits(via: AppVia) {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let user = &mut User::new(&argo, via).await;
    let during = TestApp::create(&argo, "during").await;
    let during_multi = TestApp::with_two_sources(&argo, "during-multi").await;
    let auto = TestApp::create(&argo, "auto").await;
    let auto_multi = TestApp::with_two_sources(&argo, "auto-multi").await;
    let results = [
        passes(a_commit_before_the_dialog_is_shown(user)).await,
        passes(a_commit_during_the_dialog_is_not_applied(user, &during)).await,
        passes(a_commit_during_the_dialog_is_not_applied(
            user,
            &during_multi,
        ))
        .await,
        passes(auto_sync_and_prune_delete_only_what_was_listed(user, &auto)).await,
        passes(auto_sync_and_prune_delete_only_what_was_listed(
            user,
            &auto_multi,
        ))
        .await,
        passes(auto_sync_is_not_turned_on_after_a_new_commit(user)).await,
    ];
    assert!(!results.contains(&false), "{results:?}");
}

async fn operations(via: AppVia) {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let user = &mut User::new(&argo, via).await;
    let results = [
        passes(cancelling_keeps_a_failed_operation(user)).await,
        passes(cancelling_starts_no_auto_sync(user)).await,
        passes(a_sync_that_loses_a_race_is_repeated_or_says_so(user)).await,
        passes(a_rollback_restores_the_revisions_of_all_sources(user)).await,
        passes(a_pvc_that_is_recreated_needs_the_override(user)).await,
        passes(an_operation_is_terminated(user)).await,
        passes(a_prune_that_waits_for_approval_needs_the_override(user)).await,
        passes(a_requested_dry_run_is_journalled(user)).await,
        passes(a_change_that_self_heal_reverts_is_reported(user)).await,
        passes(a_user_who_may_not_pin_gets_a_checked_sync(user)).await,
    ];
    assert!(!results.contains(&false), "{results:?}");
}

/// Runs a case and catches its panic, so that one failure does not hide the others.
pub(super) async fn passes(case: impl Future<Output = ()>) -> bool {
    let case = AssertUnwindSafe(Box::pin(case));
    case.catch_unwind().await.is_ok()
}

#[track_caller]
fn assert_done(outcome: &Outcome, text: &str) {
    let is_done = matches!(outcome, Outcome::Done(done) if done.contains(text));
    assert!(is_done, "{text:?} in {outcome:?}");
}

#[track_caller]
fn assert_failed(outcome: &Outcome, text: &str) {
    let has_failed = matches!(outcome, Outcome::Failed(err) if err.contains(text));
    assert!(has_failed, "{text:?} in {outcome:?}");
}

async fn a_commit_before_the_dialog_is_shown(user: &mut User<'_>) {
    let app = TestApp::create(user.argo, "before").await;
    let commit = app.push_removal(PVC_FILE);
    let dialog = user.open(PRUNE, &app).await;
    dialog.assert_shows("PVC data, which is no longer in Git");
    dialog.assert_shows(&format!("pinned to revision {}", &commit[..7]));
    assert!(dialog.needs_override(), "{dialog:#?}");
    assert!(app.has_pvc().await);
    assert_done(&user.confirm(dialog).await, "1 pruned");
    assert!(!app.has_pvc().await);
}

async fn a_commit_during_the_dialog_is_not_applied(user: &mut User<'_>, app: &TestApp<'_>) {
    app.push_setting("2");
    app.push_removal("storage/keep.json");
    let dialog = user.open(PRUNE, app).await;
    dialog.assert_shows("ConfigMap keep, which is no longer in Git");
    assert!(!dialog.needs_override(), "{dialog:#?}");
    app.push_setting("3");
    app.push_removal(PVC_FILE);
    assert_done(&user.confirm(dialog).await, "1 pruned");
    assert_eq!(app.setting().await, "2");
    assert_eq!(app.live("configmaps", "keep").await, None);
    assert!(app.has_pvc().await);

    // the next sync does not inherit the prune flag
    let dialog = user.open(SYNC, app).await;
    assert_done(&user.confirm(dialog).await, "1 not pruned");
    let state = app.object().await["status"]["operationState"].take();
    assert_eq!(state["operation"]["sync"]["prune"], Value::Null);
    assert!(app.has_pvc().await);

    // once Argo CD has compared a newer commit, nothing is sent
    let dialog = user.open(SYNC, app).await;
    app.push_setting("4");
    app.refresh().await;
    assert_failed(&user.confirm(dialog).await, "changed since it was shown");
    assert_eq!(app.setting().await, "3");
}

/// Argo CD's API refuses a revision while auto-sync is on.
async fn auto_sync_and_prune_delete_only_what_was_listed(user: &mut User<'_>, app: &TestApp<'_>) {
    app.push("config/old.json", &config_map("old", "1"));
    app.deploy().await;
    app.set_auto_sync(json!({})).await;
    app.push_removal("config/old.json");
    app.refresh().await;
    let dialog = user.open(PRUNE, app).await;
    dialog.assert_shows("ConfigMap old, which is no longer in Git");
    assert_done(&user.confirm(dialog).await, "1 pruned");

    app.push_removal("storage/keep.json");
    app.refresh().await;
    let dialog = user.open(PRUNE, app).await;
    dialog.assert_shows("ConfigMap keep, which is no longer in Git");
    app.push_removal(PVC_FILE);
    let outcome = user.confirm(dialog).await;
    if user.api.is_some() {
        assert_failed(&outcome, "Git has changed");
        let dialog = user.open(PRUNE, app).await;
        let names_pvc = dialog
            .dry_run
            .describe()
            .contains("PersistentVolumeClaim data");
        assert!(matches!(dialog.dry_run, DryRun::Refused(_)) && names_pvc);
    } else {
        assert_done(&outcome, "1 pruned");
    }
    assert!(app.has_pvc().await);
}

async fn auto_sync_is_not_turned_on_after_a_new_commit(user: &mut User<'_>) {
    let app = TestApp::create(user.argo, "turn-on").await;
    app.set_auto_sync(json!({"enabled": false, "prune": true}))
        .await;
    let dialog = user
        .open(Operation::App(AppOperation::AutoSync(true)), &app)
        .await;
    assert!(!dialog.needs_override(), "{dialog:#?}");
    app.push_removal(PVC_FILE);
    let before = app.protected_fields().await;
    assert_failed(&user.confirm(dialog).await, "changed since it was shown");
    assert_eq!(app.protected_fields().await, before);

    let dialog = user
        .open(Operation::App(AppOperation::AutoSync(true)), &app)
        .await;
    dialog.assert_shows("PersistentVolumeClaim data");
    assert!(dialog.needs_override() && app.has_pvc().await);
    assert_done(&user.confirm(dialog).await, "is on");
    app.until("an automatic sync", |app| {
        let state = &app["status"]["operationState"];
        state["operation"]["initiatedBy"]["automated"] == true && state["phase"] == "Succeeded"
    })
    .await;
    assert!(!app.has_pvc().await);
}

async fn assert_unchanged_by_dialogs(
    user: &mut User<'_>,
    app: &TestApp<'_>,
    operations: &[Operation],
) {
    let before = app.protected_fields().await;
    for action in operations {
        user.open(*action, app).await;
        assert_eq!(app.protected_fields().await, before, "{action:?}");
    }
}

async fn cancelling_keeps_a_failed_operation(user: &mut User<'_>) {
    let app = TestApp::create(user.argo, "failed").await;
    app.push("config/bad.json", &config_map("Not_A_Name", "1"));
    app.start_sync().await;
    app.until("a failed sync", |app| {
        app["operation"].is_null() && app["status"]["operationState"]["phase"] == "Failed"
    })
    .await;
    let operations = [
        Operation::App(AppOperation::Refresh),
        Operation::App(AppOperation::HardRefresh),
        SYNC,
        PRUNE,
        DRY_RUN,
        RECREATE,
        Operation::App(AppOperation::Rollback(0)),
        Operation::App(AppOperation::AutoSync(true)),
        Operation::Object(ObjectOperation::Delete { alone: false }),
    ];
    assert_unchanged_by_dialogs(user, &app, &operations).await;
}

/// A refresh would make auto-sync prune the PVC.
async fn cancelling_starts_no_auto_sync(user: &mut User<'_>) {
    let app = TestApp::create(user.argo, "pending").await;
    app.set_auto_sync(json!({"prune": true})).await;
    app.refresh().await;
    app.push_removal(PVC_FILE);
    let operations = [
        Operation::App(AppOperation::Refresh),
        Operation::App(AppOperation::HardRefresh),
        SYNC,
        PRUNE,
        DRY_RUN,
        Operation::App(AppOperation::AutoSync(false)),
    ];
    assert_unchanged_by_dialogs(user, &app, &operations).await;
    assert!(app.has_pvc().await);
}

async fn a_rollback_restores_the_revisions_of_all_sources(user: &mut User<'_>) {
    let app = TestApp::with_two_sources(user.argo, "rollback").await;
    app.push_setting("2");
    app.deploy().await;
    let dialog = user
        .open(Operation::App(AppOperation::Rollback(0)), &app)
        .await;
    assert!(!dialog.shows("source path was"), "{dialog:#?}");
    // only the API shows the manifests of the old revision
    assert_eq!(dialog.needs_override(), user.api.is_none(), "{dialog:#?}");
    app.push_removal(PVC_FILE);
    assert_done(&user.confirm(dialog).await, "is at");
    assert_eq!(app.setting().await, "1");
    assert!(app.has_pvc().await);
}

async fn a_pvc_that_is_recreated_needs_the_override(user: &mut User<'_>) {
    let app = TestApp::create(user.argo, "recreate").await;
    assert!(!user.open(SYNC, &app).await.needs_override());
    assert!(user.open(RECREATE, &app).await.needs_override());
    let mut pvc = app.pvc_manifest();
    pvc["metadata"]["annotations"] =
        json!({"argocd.argoproj.io/sync-options": "Force=true,Replace=true"});
    app.push(PVC_FILE, &pvc);
    let dialog = user.open(SYNC, &app).await;
    assert!(dialog.needs_override(), "{dialog:#?}");
    let uid = |pvc: Option<Value>| pvc.map(|mut pvc| pvc["metadata"]["uid"].take());
    let before = uid(app.live("persistentvolumeclaims", "data").await);
    assert_done(&user.confirm(dialog).await, "applied");
    assert_ne!(
        uid(app.live("persistentvolumeclaims", "data").await),
        before
    );
}

fn waits_for(text: &str) -> impl Fn(&Value) -> bool {
    move |app| {
        let message = app["status"]["operationState"]["message"].as_str();
        message.is_some_and(|message| message.contains(text))
    }
}

async fn an_operation_is_terminated(user: &mut User<'_>) {
    let app = TestApp::create(user.argo, "terminate").await;
    // no kubelet runs here, so the hook never ends
    let hook = json!({
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "migrate", "annotations": {"argocd.argoproj.io/hook": "PreSync"}},
        "spec": pod_spec(),
    });
    app.push("config/hook.json", &hook);
    app.start_sync().await;
    app.until("the hook", waits_for("hook")).await;
    assert_unchanged_by_dialogs(user, &app, &[Operation::App(AppOperation::Terminate)]).await;
    let dialog = user
        .open(Operation::App(AppOperation::Terminate), &app)
        .await;
    assert_done(&user.confirm(dialog).await, "Operation terminated");
}

async fn a_prune_that_waits_for_approval_needs_the_override(user: &mut User<'_>) {
    let app = TestApp::create(user.argo, "approve").await;
    let mut pvc = app.pvc_manifest();
    pvc["metadata"]["annotations"] = json!({"argocd.argoproj.io/sync-options": "Prune=confirm"});
    app.push(PVC_FILE, &pvc);
    app.deploy().await;
    app.push_removal(PVC_FILE);
    app.refresh().await;
    app.patch(json!({"operation": {"sync": {"prune": true}}, "status": {"operationState": null}}))
        .await;
    app.until("the prune", waits_for("pruning confirmation"))
        .await;
    assert_unchanged_by_dialogs(user, &app, &[Operation::App(AppOperation::ApproveDeletion)]).await;
    let dialog = user
        .open(Operation::App(AppOperation::ApproveDeletion), &app)
        .await;
    assert!(dialog.needs_override() && app.has_pvc().await);
    assert_done(&user.confirm(dialog).await, "1 pruned");
}

async fn a_requested_dry_run_is_journalled(user: &mut User<'_>) {
    let app = TestApp::create(user.argo, "dry-run").await;
    app.push_setting("2");
    let dialog = user.open(DRY_RUN, &app).await;
    dialog.assert_shows("replaces the last operation");
    assert_done(&user.confirm(dialog).await, "dry run");
    assert_eq!(app.setting().await, "1");
    let journal = std::fs::read_to_string(user.journal().path()).unwrap();
    let command = "argocd app sync dry-run --dry-run";
    let records = journal.lines().filter(|line| line.contains(command));
    assert_eq!(records.count(), 2, "an intent and an outcome: {journal}");
}

async fn a_change_that_self_heal_reverts_is_reported(user: &mut User<'_>) {
    let app = TestApp::create(user.argo, "heal").await;
    let labels = json!({"app": "web"});
    let template = json!({"metadata": {"labels": labels}, "spec": pod_spec()});
    let spec = json!({"replicas": 0, "selector": {"matchLabels": labels}, "template": template});
    let deployment = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"}, "spec": spec});
    app.push("config/web.json", &deployment);
    app.deploy().await;
    app.set_auto_sync(json!({"selfHeal": true})).await;
    let web = ObjectRef::new("Deployment", "heal", "web");
    let dialog = user
        .open_on(Operation::Workload(WorkloadOperation::Scale(2)), &app, web)
        .await;
    let outcome = user.confirm(dialog).await;
    assert_failed(&outcome, "reverted");
    assert_failed(&outcome, "self-heal");
}

/// The server is configured to accept a revision only from users with the override permission.
async fn a_user_who_may_not_pin_gets_a_checked_sync(user: &mut User<'_>) {
    if user.api.is_none() {
        return;
    }
    let app = TestApp::create(user.argo, "no-override").await;
    let settings = user.argo.user_without_override().await;
    user.api = Some(ArgoWriter::connect(&settings).await.unwrap());
    app.push_removal("storage/keep.json");
    let dialog = user.open(PRUNE, &app).await;
    dialog.assert_shows("override permission");
    app.push_removal(PVC_FILE);
    assert_failed(&user.confirm(dialog).await, "changed since it was shown");
    assert!(app.has_pvc().await);
    let dialog = user.open(SYNC, &app).await;
    assert_done(&user.confirm(dialog).await, "not pruned");
}

async fn a_sync_that_loses_a_race_is_repeated_or_says_so(user: &mut User<'_>) {
    // Argo CD's own API takes no precondition.
    if user.api.is_some() {
        return;
    }
    let app = TestApp::create(user.argo, "raced").await;
    let write_all_the_time = async |key: &str| {
        for count in 0..u64::MAX {
            app.patch(json!({"metadata": {"annotations": {key: count.to_string()}}}))
                .await;
        }
    };
    until("a sync beside other writers", async || {
        let dialog = user.open(SYNC, &app).await;
        if dialog.dry_run != DryRun::Passed {
            return Err(format!("{:?}", dialog.dry_run));
        }
        let before = app.protected_fields().await;
        let others = futures::future::join_all(["a", "b"].map(&write_all_the_time));
        let outcome = tokio::select! {
            outcome = user.confirm(dialog) => outcome.describe(),
            _ = others => unreachable!(),
        };
        if !outcome.starts_with("done") {
            assert!(
                outcome.contains("something else wrote to it before each of 20 attempts"),
                "{outcome}"
            );
            assert_eq!(app.protected_fields().await, before);
        }
        Ok(())
    })
    .await;
}
