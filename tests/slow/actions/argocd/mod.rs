//! End-to-end tests of Argo CD actions against the lab: an application from the stream, the plan,
//! the preflight, the confirmation, the execution and the resulting change in the simulated
//! cluster.

use crate::support::{actions, argocd};
mod commits;
mod failures;
mod fixture;
mod via_kube;

use failures::snapshot;
use fixture::{ArgoFixture, WORKER};
use redbutton::internal::{
    domain::{Phase, SyncStatus, Time},
    gate::{
        DryRun, Glass, ImpactLevel, Outcome, Refusal, SyncOptions, Tier,
        operation::{AppOperation, Operation},
    },
    journal::Journal,
};
use serde_json::json;

const SYNC: Operation = Operation::App(AppOperation::Sync(SyncOptions {
    dry_run: false,
    prune: false,
    force: false,
    replace: false,
}));
const PRUNE: Operation = Operation::App(AppOperation::Sync(SyncOptions {
    dry_run: false,
    prune: true,
    force: false,
    replace: false,
}));

fn expect_done(outcome: &Outcome) -> &str {
    match outcome {
        Outcome::Done(message) => message,
        other => panic!("{other:?}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn sync_preflight_starts_no_operation_and_the_sync_succeeds() {
    let mut bench = ArgoFixture::open().await;
    bench.scale("nautobot", 3).await;
    let out_of_sync = bench
        .wait_until("nautobot", |app| app.sync == SyncStatus::OutOfSync)
        .await;
    let before = out_of_sync.history.len();
    let plan = bench.plan(SYNC, "nautobot").unwrap();
    assert_eq!(plan.commands, ["argocd app sync nautobot"]);
    assert_eq!(plan.tier, Tier::Disrupt);
    fixture::assert_impact(
        &plan,
        ImpactLevel::Plain,
        "1 of 5 resources differs from Git: Deployment nautobot",
    );

    let last_operation =
        async || bench.object("nautobot").await.unwrap()["status"]["operationState"].take();
    let operation = last_operation().await;
    let (plan, dry_run) = bench.preflight(plan).await;
    assert_eq!(dry_run, DryRun::Passed);
    assert_eq!(last_operation().await, operation);
    fixture::assert_impact(
        &plan,
        ImpactLevel::Plain,
        "logged in to Argo CD as console, who may sync default/nautobot",
    );
    fixture::assert_impact(&plan, ImpactLevel::Plain, "pinned to revision 3f2c1ab");
    assert_eq!(
        bench.replicas("nautobot").await,
        3,
        "a dry run changes nothing"
    );

    let (outcome, progress) = bench.confirm_and_execute(plan, dry_run).await;
    let message = expect_done(&outcome);
    assert!(
        message.contains("the sync succeeded (5 applied)"),
        "{message}"
    );
    assert!(message.contains("is Synced"), "{message}");
    // A short operation may finish before the next poll. Intermediate progress has its own test.
    assert_eq!(progress.first().map(String::as_str), Some("requested"));
    assert_eq!(bench.replicas("nautobot").await, 2);
    let app = bench
        .wait_until("nautobot", |app| app.sync == SyncStatus::Synced)
        .await;
    assert_eq!(app.history.len(), before + 1);
    assert_eq!(&*app.history.last().unwrap().by, "console");
    let journal = std::fs::read_to_string(Journal::in_folder(bench.folder.path()).path()).unwrap();
    let (intent, after) = journal.split_once('\n').unwrap();
    assert!(
        intent.contains("argocd app sync nautobot") && intent.contains(" of gitops"),
        "{intent}"
    );
    assert!(after.contains("the sync succeeded"), "{after}");
}

#[tokio::test(flavor = "multi_thread")]
async fn only_chosen_resources_are_synced() {
    let mut bench = ArgoFixture::open().await;
    bench.scale("nautobot", 3).await;
    bench.scale(WORKER, 3).await;
    let app = bench
        .wait_until("nautobot", |app| {
            let differing = app
                .resources
                .iter()
                .filter(|resource| resource.sync == SyncStatus::OutOfSync);
            differing.count() == 2
        })
        .await;
    let chosen: Vec<_> = app
        .resources
        .iter()
        .filter(|resource| &*resource.name == WORKER)
        .cloned()
        .collect();
    let plan = bench.plan_part(SYNC, "nautobot", &chosen).unwrap();
    assert_eq!(
        plan.commands,
        ["argocd app sync nautobot --resource apps:Deployment:nautobot/nautobot-worker"]
    );
    fixture::assert_impact(&plan, ImpactLevel::Caution, "runs no hooks");
    let (plan, dry_run) = bench.preflight(plan).await;
    assert_eq!(dry_run, DryRun::Passed);
    let (outcome, _) = bench.confirm_and_execute(plan, dry_run).await;
    assert!(expect_done(&outcome).contains("1 applied"), "{outcome:?}");
    assert_eq!(bench.replicas(WORKER).await, 1);
    assert_eq!(bench.replicas("nautobot").await, 3);
    let after = bench
        .wait_until("nautobot", |app| !app.operation_filed)
        .await;
    assert_eq!(
        after.history.len(),
        app.history.len(),
        "a partial sync adds no history entry"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn resources_removed_from_git_are_deleted_only_with_prune() {
    let mut bench = ArgoFixture::open().await;
    bench
        .control("POST", "argocd/drop/nautobot/Deployment/nautobot-worker")
        .await;
    bench
        .wait_until("nautobot", |app| {
            app.resources.iter().any(|resource| resource.prune)
        })
        .await;
    let plan = bench.plan(SYNC, "nautobot").unwrap();
    fixture::assert_impact(
        &plan,
        ImpactLevel::Plain,
        "1 is kept, though no longer in Git: Deployment nautobot-worker",
    );
    let (plan, dry_run) = bench.preflight(plan).await;
    let (outcome, _) = bench.confirm_and_execute(plan, dry_run).await;
    assert!(
        expect_done(&outcome).contains("1 not pruned"),
        "{outcome:?}"
    );
    assert!(bench.deployment(WORKER).await.is_some());

    bench
        .wait_until("nautobot", |app| app.history.len() == 3)
        .await;
    let plan = bench.plan(PRUNE, "nautobot").unwrap();
    assert_eq!(plan.commands, ["argocd app sync nautobot --prune"]);
    assert_eq!(
        (plan.tier, plan.needs().typed.as_str()),
        (Tier::Destroy, "nautobot")
    );
    fixture::assert_impact(
        &plan,
        ImpactLevel::Loss,
        "deletes Deployment nautobot-worker, which is no longer in Git",
    );
    let (plan, dry_run) = bench.preflight(plan).await;
    assert_eq!(dry_run, DryRun::Passed);
    assert!(
        bench.deployment(WORKER).await.is_some(),
        "a dry run deletes nothing"
    );
    let (outcome, _) = bench.confirm_and_execute(plan, dry_run).await;
    assert!(expect_done(&outcome).contains("1 pruned"), "{outcome:?}");
    assert!(bench.deployment(WORKER).await.is_none());
}

#[tokio::test(flavor = "multi_thread")]
async fn pruning_a_pvc_requires_the_data_loss_phrase() {
    let mut bench = ArgoFixture::open().await;
    bench
        .control(
            "POST",
            "argocd/drop/nautobot/PersistentVolumeClaim/nautobot-media",
        )
        .await;
    bench
        .wait_until("nautobot", |app| {
            app.resources.iter().any(|resource| resource.prune)
        })
        .await;
    let plan = bench.plan(PRUNE, "nautobot").unwrap();
    assert_eq!(plan.tier, Tier::Catastrophe);
    assert_eq!(plan.needs().typed, "lose the data of nautobot");
    assert!(plan.needs().cool_down > 0);
    let lost =
        "PersistentVolumeClaim nautobot-media: its data and backups cannot be checked from here";
    fixture::assert_impact(&plan, ImpactLevel::Loss, lost);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_rollback_restores_the_old_image_and_is_refused_with_auto_sync() {
    let mut bench = ArgoFixture::open().await;
    bench
        .wait_until("media-stack", |app| app.auto_sync.is_some())
        .await;
    let refused = bench
        .plan(Operation::App(AppOperation::Rollback(6)), "media-stack")
        .unwrap_err();
    assert!(matches!(refused, Refusal::Automated(_)), "{refused:?}");
    assert!(refused.to_string().contains("turn it off first"));
    let unknown = bench
        .plan(Operation::App(AppOperation::Rollback(99)), "nautobot")
        .unwrap_err();
    assert!(matches!(unknown, Refusal::Wrong(..)), "{unknown:?}");

    let plan = bench
        .plan(Operation::App(AppOperation::Rollback(6)), "nautobot")
        .unwrap();
    assert_eq!(plan.commands, ["argocd app rollback nautobot 6"]);
    assert_eq!(plan.tier, Tier::Destroy);
    fixture::assert_impact(
        &plan,
        ImpactLevel::Loss,
        "this takes back what was deployed since: 3f2c1ab",
    );
    fixture::assert_impact(
        &plan,
        ImpactLevel::Caution,
        "out of sync with Git afterwards",
    );
    let (plan, dry_run) = bench.preflight(plan).await;
    assert_eq!(dry_run, DryRun::Passed);
    let (outcome, _) = bench.confirm_and_execute(plan, dry_run).await;
    // The outcome names the rollback revision, not the revision that the application is compared
    // with.
    let reached = "nautobot is at 81d0c9e, OutOfSync and";
    assert!(expect_done(&outcome).contains(reached), "{outcome:?}");
    let live = bench.deployment("nautobot").await.unwrap();
    let image = &live["spec"]["template"]["spec"]["containers"][0]["image"];
    assert!(image.as_str().unwrap().ends_with(":previous"), "{image}");
    let app = bench
        .wait_until("nautobot", |app| app.history.len() == 3)
        .await;
    assert!(app.history[2].revision.starts_with("81d0c9e2"));
}

#[tokio::test(flavor = "multi_thread")]
async fn an_operation_reports_progress_and_can_be_terminated() {
    let mut bench = ArgoFixture::open().await;
    bench.control("POST", "argocd/hook/nautobot").await;
    let plan = bench.plan(SYNC, "nautobot").unwrap();
    let (plan, dry_run) = bench.preflight(plan).await;
    assert_eq!(dry_run, DryRun::Passed);
    let (task, mut progress) = bench.spawn_execute(plan, dry_run).await;
    let busy = bench
        .wait_until("nautobot", |app| {
            app.operation
                .as_ref()
                .is_some_and(|operation| operation.message.contains("hook"))
        })
        .await;
    assert!(busy.operation_filed);
    while let Some(message) = progress.recv().await {
        if message.contains("hook batch/Job/long-migrate") {
            break;
        }
    }
    assert!(!progress.is_closed(), "no progress message named the hook");
    let refused = bench.plan(SYNC, "nautobot").unwrap_err();
    assert!(matches!(refused, Refusal::Busy(_)), "{refused:?}");

    let plan = bench
        .plan(Operation::App(AppOperation::Terminate), "nautobot")
        .unwrap();
    assert_eq!(plan.commands, ["argocd app terminate-op nautobot"]);
    fixture::assert_impact(&plan, ImpactLevel::Plain, "waiting for completion of hook");
    let (plan, dry_run) = bench.preflight(plan).await;
    assert_eq!(dry_run, DryRun::None);
    let (outcome, _) = bench.confirm_and_execute(plan.clone(), dry_run).await;
    assert!(
        expect_done(&outcome).contains("Operation terminated"),
        "{outcome:?}"
    );
    let ended = task.await.unwrap();
    assert!(
        matches!(&ended, Outcome::Failed(err) if err.contains("Operation terminated")),
        "{ended:?}"
    );
    // The operation that was shown has ended.
    let (again, _) = bench.confirm_and_execute(plan, DryRun::None).await;
    assert!(
        matches!(&again, Outcome::Failed(err) if err.contains("has ended")),
        "{again:?}"
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn toggling_auto_sync_keeps_prune_and_self_heal() {
    let mut bench = ArgoFixture::with_self_heal().await;
    bench
        .wait_until("keycloak", |app| app.auto_sync.is_some())
        .await;
    let plan = bench
        .plan(Operation::App(AppOperation::AutoSync(false)), "keycloak")
        .unwrap();
    assert_eq!(
        plan.commands,
        [
            r#"argocd app patch keycloak --type merge --patch '{"spec":{"syncPolicy":{"automated":{"enabled":false}}}}'"#
        ]
    );
    fixture::assert_impact(&plan, ImpactLevel::Plain, "prune and self-heal stay set");
    let (outcome, _) = bench.confirm_and_execute(plan, DryRun::None).await;
    expect_done(&outcome);
    let app = bench
        .wait_until("keycloak", |app| app.auto_sync.is_none())
        .await;
    assert!(
        app.resting_sync
            .is_some_and(|auto| auto.prune && auto.self_heal)
    );
    // Self-heal no longer reverts drift.
    bench
        .patch_deployment("keycloak", "keycloak", json!({"spec": {"replicas": 4}}))
        .await;
    bench
        .wait_until("keycloak", |app| app.sync == SyncStatus::OutOfSync)
        .await;
    let plan = bench
        .plan(Operation::App(AppOperation::AutoSync(true)), "keycloak")
        .unwrap();
    fixture::assert_impact(
        &plan,
        ImpactLevel::Caution,
        "resources that differ from Git are applied immediately: Deployment keycloak",
    );
    fixture::assert_impact(&plan, ImpactLevel::Plain, "self-heal is set");
    let (outcome, _) = bench.confirm_and_execute(plan, DryRun::None).await;
    expect_done(&outcome);
    let healed = bench
        .wait_until("keycloak", |app| {
            app.sync == SyncStatus::Synced
                && app
                    .operation
                    .as_ref()
                    .is_some_and(|operation| operation.self_heals > 0)
        })
        .await;
    assert!(
        healed
            .auto_sync
            .is_some_and(|auto| auto.prune && auto.self_heal)
    );
    let live = bench.deployment_in("keycloak", "keycloak").await.unwrap();
    assert_eq!(live["spec"]["replicas"], 1);
    assert_eq!(healed.history.len(), 2, "self-heal adds no history entry");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_refresh_is_a_nudge_that_needs_no_glass_and_changes_nothing() {
    let bench = ArgoFixture::open().await;
    let before = snapshot(&bench).await;
    for action in [
        Operation::App(AppOperation::Refresh),
        Operation::App(AppOperation::HardRefresh),
    ] {
        let plan = bench.plan(action, "nautobot").unwrap();
        assert_eq!(plan.tier, Tier::Nudge);
        let (plan, dry_run) = bench.preflight(plan).await;
        assert_eq!(dry_run, DryRun::None);
        let now = Time::now();
        assert_eq!(plan.needs().typed, "");
        let authorized = actions::answer(plan, dry_run, &Glass::default(), now, now);
        let (outcome, _) = bench.execute(&bench.writer, authorized.unwrap()).await;
        assert!(expect_done(&outcome).contains("is Synced"), "{outcome:?}");
    }
    assert_eq!(snapshot(&bench).await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn syncing_an_immutable_field_needs_force() {
    let mut bench = ArgoFixture::open().await;
    let before = bench.deployment(WORKER).await.unwrap();
    bench
        .patch_deployment(
            "nautobot",
            WORKER,
            json!({"spec": {"selector": {"matchLabels": {"app": "other"}}}}),
        )
        .await;
    bench
        .wait_until("nautobot", |app| app.sync == SyncStatus::OutOfSync)
        .await;
    let plan = bench.plan(SYNC, "nautobot").unwrap();
    let (plan, dry_run) = bench.preflight(plan).await;
    assert_eq!(
        dry_run,
        DryRun::Passed,
        "the manifests are not sent to the API server"
    );
    let (outcome, _) = bench.confirm_and_execute(plan, dry_run).await;
    assert!(
        matches!(&outcome, Outcome::Failed(err) if err.contains("field is immutable")),
        "{outcome:?}"
    );
    bench
        .wait_until("nautobot", |app| {
            app.operation
                .as_ref()
                .is_some_and(|operation| operation.phase == Phase::Failed)
        })
        .await;
    let force = Operation::App(AppOperation::Sync(SyncOptions {
        force: true,
        ..SyncOptions::default()
    }));
    let plan = bench.plan(force, "nautobot").unwrap();
    assert_eq!(plan.tier, Tier::Destroy);
    fixture::assert_impact(&plan, ImpactLevel::Loss, "deleted and recreated");
    let (plan, dry_run) = bench.preflight(plan).await;
    let (outcome, _) = bench.confirm_and_execute(plan, dry_run).await;
    expect_done(&outcome);
    let after = bench.deployment(WORKER).await.unwrap();
    assert_ne!(before["metadata"]["uid"], after["metadata"]["uid"]);
}
