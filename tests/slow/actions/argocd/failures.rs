//! Conditions that block an action through the Argo CD API. Nothing may change, and the reported
//! result must be accurate.

use std::time::Duration;

use redbutton::internal::{
    domain::{SyncStatus, Time},
    gate::{
        ArgoWriter, DryRun, GateError, Glass, OperationPlan, Outcome,
        operation::{AppOperation, Operation},
    },
};
use serde_json::json;

use super::{
    PRUNE, SYNC,
    actions::{answer, confirm},
    argocd::settings,
    fixture::ArgoFixture,
};

/// Every action that can run in the lab's initial state.
const ALL: [Operation; 4] = [
    SYNC,
    PRUNE,
    Operation::App(AppOperation::Rollback(6)),
    Operation::App(AppOperation::AutoSync(true)),
];

async fn drifted() -> ArgoFixture {
    let mut bench = ArgoFixture::open().await;
    bench.scale("nautobot", 3).await;
    bench
        .wait_until("nautobot", |app| app.sync == SyncStatus::OutOfSync)
        .await;
    bench
}

/// Returns the state that an action would change.
pub async fn snapshot(bench: &ArgoFixture) -> serde_json::Value {
    let app = bench.object("nautobot").await.unwrap_or_default();
    let live = bench.deployment("nautobot").await.unwrap_or_default();
    json!([
        app["spec"],
        app["status"]["history"],
        live["spec"],
        live["metadata"]["uid"]
    ])
}

/// Asserts that both the preflight and the execution are refused with `expected`, and that nothing
/// changes.
async fn assert_refused(
    bench: &ArgoFixture,
    writer: &ArgoWriter,
    plan: &OperationPlan,
    expected: &str,
) {
    let name = format!("{:?}", plan.operation);
    let before = snapshot(bench).await;
    let (_, dry_run) = bench.preflight_with(writer, plan.clone()).await;
    assert!(
        matches!(&dry_run, DryRun::Refused(err) if err.contains(expected)),
        "{name}: {dry_run:?}"
    );
    let now = Time::now();
    let mut glass = Glass::default();
    glass
        .smash(&plan.context, "a test", now + Duration::from_secs(60))
        .unwrap();
    let later = now + Duration::from_secs(20);
    let confirmation = answer(plan.clone(), dry_run, &glass, now, later);
    assert!(matches!(confirmation, Err(GateError::DryRun(_))), "{name}");
    // Execution must also refuse if the problem arose after the preflight.
    let (outcome, _) = bench
        .execute(writer, confirm(plan.clone(), DryRun::None))
        .await;
    assert!(
        matches!(&outcome, Outcome::Failed(err) if err.contains(expected)),
        "{name}: {outcome:?}"
    );
    assert_eq!(snapshot(bench).await, before, "{name}");
}

#[tokio::test(flavor = "multi_thread")]
async fn actions_are_refused_without_permission() {
    let bench = drifted().await;
    let viewer = ArgoWriter::connect(&settings(&bench.lab, true))
        .await
        .unwrap();
    for action in ALL {
        let plan = bench.plan(action, "nautobot").unwrap();
        assert_refused(&bench, &viewer, &plan, "permission denied").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn actions_are_refused_if_the_application_changed_since_it_was_shown() {
    let bench = drifted().await;
    let plans: Vec<OperationPlan> = ALL
        .iter()
        .map(|action| bench.plan(*action, "nautobot").unwrap())
        .collect();
    let other = json!({"spec": {"source": {"path": "apps/other"}}});
    bench.patch_app("nautobot", other).await;
    for plan in &plans {
        assert_refused(
            &bench,
            &bench.writer,
            plan,
            "it changed since it was shown: its settings",
        )
        .await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn actions_are_refused_if_the_application_was_recreated_or_deleted() {
    let bench = drifted().await;
    for action in ALL {
        let mut plan = bench.plan(action, "nautobot").unwrap();
        plan.targets[0].uid = "00000000-0000-4000-8000-000000000000".into();
        assert_refused(
            &bench,
            &bench.writer,
            &plan,
            "a new object with the same name",
        )
        .await;
    }
    let plans: Vec<OperationPlan> = ALL
        .iter()
        .map(|action| bench.plan(*action, "nautobot").unwrap())
        .collect();
    bench.delete_app("nautobot").await;
    for plan in &plans {
        assert_refused(&bench, &bench.writer, plan, "\"nautobot\" not found").await;
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_deny_sync_window_blocks_a_sync() {
    let bench = drifted().await;
    bench.control("POST", "argocd/window/default").await;
    for action in [SYNC, PRUNE] {
        let plan = bench.plan(action, "nautobot").unwrap();
        assert_refused(&bench, &bench.writer, &plan, "blocked by").await;
    }
    let (_, dry_run) = bench.preflight(bench.plan(SYNC, "nautobot").unwrap()).await;
    assert!(
        matches!(&dry_run, DryRun::Refused(err) if err.contains("deny at 0 0 * * * for 24h")),
        "{dry_run:?}"
    );
    // A window that allows manual syncs.
    bench
        .control("POST", "argocd/window/default?manual=true")
        .await;
    let (plan, dry_run) = bench.preflight(bench.plan(SYNC, "nautobot").unwrap()).await;
    assert_eq!(dry_run, DryRun::Passed);
    let (outcome, _) = bench.confirm_and_execute(plan, dry_run).await;
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
    assert_eq!(bench.replicas("nautobot").await, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn requests_to_a_hanging_server_time_out() {
    let bench = drifted().await;
    let before = snapshot(&bench).await;
    bench
        .control("POST", "outage/hang?seconds=600&server=argocd")
        .await;
    let timeout = Duration::from_millis(300);
    let writer = ArgoWriter::connect(&settings(&bench.lab, false))
        .await
        .unwrap()
        .with_timeout(timeout);
    for action in ALL {
        let plan = bench.plan(action, "nautobot").unwrap();
        let (_, dry_run) = bench.preflight_with(&writer, plan.clone()).await;
        assert!(
            matches!(&dry_run, DryRun::Unknown(err) if err.contains("within 0.3 s")),
            "{action:?}: {dry_run:?}"
        );
        let (outcome, _) = bench.execute(&writer, confirm(plan, DryRun::None)).await;
        assert!(
            matches!(&outcome, Outcome::Failed(err) if err.contains("nothing was done")),
            "{action:?}: {outcome:?}"
        );
    }
    bench.control("DELETE", "outage?server=argocd").await;
    assert_eq!(snapshot(&bench).await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn each_failure_is_reported_with_the_server_message() {
    let bench = drifted().await;
    let before = snapshot(&bench).await;
    for (kind, expected) in [
        ("500", "etcdserver: request timed out"),
        ("429", "too many requests"),
        ("401", "token is expired"),
        ("half", "truncated"),
    ] {
        bench
            .control("POST", &format!("outage/{kind}?seconds=600&server=argocd"))
            .await;
        let plan = bench.plan(SYNC, "nautobot").unwrap();
        let (_, dry_run) = bench.preflight(plan.clone()).await;
        assert!(dry_run.describe().contains(expected), "{kind}: {dry_run:?}");
        let (outcome, _) = bench.confirm_and_execute(plan, DryRun::None).await;
        assert!(
            matches!(&outcome, Outcome::Failed(err) if err.contains(expected) && err.contains("nothing was done")),
            "{kind}: {outcome:?}"
        );
        bench.control("DELETE", "outage?server=argocd").await;
    }
    assert_eq!(snapshot(&bench).await, before);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_lost_response_gives_an_unknown_outcome_with_the_current_state() {
    let mut bench = drifted().await;
    bench
        .control("POST", "outage/lost?seconds=600&server=argocd")
        .await;
    let plan = bench.plan(SYNC, "nautobot").unwrap();
    let (outcome, _) = bench.confirm_and_execute(plan, DryRun::None).await;
    assert!(
        matches!(&outcome, Outcome::Unknown(message) if message.contains("the response was lost") && message.contains("Now app/openshift-gitops/nautobot is")),
        "{outcome:?}"
    );
    // The sync ran anyway.
    bench
        .wait_until("nautobot", |app| app.sync == SyncStatus::Synced)
        .await;
    assert_eq!(bench.replicas("nautobot").await, 2);
}

#[tokio::test(flavor = "multi_thread")]
async fn unbroken_glass_or_an_expired_window_blocks_confirmation() {
    let mut bench = drifted().await;
    // A prune that has nothing to delete needs no glass.
    let drop_worker = "argocd/drop/nautobot/Deployment/nautobot-worker";
    bench.control("POST", drop_worker).await;
    bench
        .wait_until("nautobot", |app| {
            app.resources.iter().any(|resource| resource.prune)
        })
        .await;
    for action in ALL {
        let plan = bench.plan(action, "nautobot").unwrap();
        let now = Time::now();
        let confirm =
            |glass: &Glass, at: Time| answer(plan.clone(), DryRun::Passed, glass, now, at);
        if action == SYNC {
            assert!(
                confirm(&Glass::default(), now).is_ok(),
                "it deletes nothing"
            );
            continue;
        }
        assert!(
            matches!(confirm(&Glass::default(), now), Err(GateError::Glass)),
            "{action:?}"
        );
        let mut glass = Glass::default();
        glass
            .smash(&plan.context, "a test", now + Duration::from_secs(60))
            .unwrap();
        let late = confirm(&glass, now + Duration::from_secs(61));
        assert!(matches!(late, Err(GateError::Glass)), "{action:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn another_users_operation_is_not_overwritten() {
    let mut bench = drifted().await;
    let plan = bench.plan(SYNC, "nautobot").unwrap();
    bench.control("POST", "argocd/hook/nautobot").await;
    let other = json!({"operation": {"initiatedBy": {"username": "somebody"}, "sync": {}}});
    bench.patch_app("nautobot", other).await;
    bench
        .wait_until("nautobot", |app| app.operation_filed)
        .await;
    assert_refused(
        &bench,
        &bench.writer,
        &plan,
        "another operation is in progress",
    )
    .await;
    let app = bench.object("nautobot").await.unwrap();
    assert_eq!(app["operation"]["initiatedBy"]["username"], "somebody");
}
