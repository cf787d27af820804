//! Commits that Argo CD has not seen when a dialog opens. `real::argocd` checks the same against
//! a real server.

use redbutton::internal::{
    domain::{Profile, Time},
    gate::{DryRun, ImpactLevel, OperationPlan, Outcome, operation::Operation},
};
use serde_json::json;

use super::{
    PRUNE, SYNC, expect_done,
    fixture::{ArgoFixture, WORKER, assert_impact},
};

const DROP_PVC: &str = "argocd/drop/nautobot/PersistentVolumeClaim/nautobot-media";
const PVC: &str = "/api/v1/namespaces/nautobot/persistentvolumeclaims/nautobot-media";

async fn without_webhook() -> ArgoFixture {
    let bench = ArgoFixture::open().await;
    bench.control("DELETE", "argocd/webhook/nautobot").await;
    bench
}

/// Returns the revised plan that replaces one that the preflight refused as outdated.
async fn revised(bench: &ArgoFixture, action: Operation) -> OperationPlan {
    let outdated = bench.plan(action, "nautobot").unwrap();
    let (outdated, result) = bench.preflight(outdated).await;
    assert!(matches!(result, DryRun::Refused(_)), "{result:?}");
    let plan = outdated.revised(&bench.inventory, &Profile::default(), Time::now());
    let (plan, result) = bench.preflight(plan.unwrap()).await;
    assert_eq!(result, DryRun::Passed);
    plan
}

async fn has_pvc(bench: &ArgoFixture) -> bool {
    let pvc = bench.get(PVC).await;
    pvc.is_some_and(|pvc| pvc["metadata"]["deletionTimestamp"].is_null())
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sync_prunes_what_was_shown_and_nothing_that_left_git_later() {
    let bench = without_webhook().await;
    let drop_worker = "argocd/drop/nautobot/Deployment/nautobot-worker";
    bench.control("POST", drop_worker).await;
    let plan = revised(&bench, PRUNE).await;
    assert_impact(&plan, ImpactLevel::Loss, "Deployment nautobot-worker");
    assert!(plan.commands[0].contains(" --prune --revision "));
    // The preflight runs again, as it does if the break-glass window has closed in the meantime.
    let (again, _) = bench.preflight(plan.clone()).await;
    assert_eq!(format!("{again:#?}"), format!("{plan:#?}"));
    bench.control("POST", DROP_PVC).await;
    let (outcome, _) = bench.confirm_and_execute(plan, DryRun::Passed).await;
    assert!(expect_done(&outcome).contains("1 pruned"), "{outcome:?}");
    assert!(bench.deployment(WORKER).await.is_none() && has_pvc(&bench).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_manifest_that_recreates_a_pvc_needs_the_override() {
    let bench = without_webhook().await;
    let options = "argocd/options/nautobot/nautobot-media/Force=true,Replace=true";
    bench.control("POST", options).await;
    let plan = revised(&bench, SYNC).await;
    assert_impact(&plan, ImpactLevel::Loss, "Force with Replace");
    assert_eq!(plan.needs().typed, "lose the data of nautobot");
}

#[tokio::test(flavor = "multi_thread")]
async fn with_auto_sync_a_new_commit_is_found_without_a_refresh() {
    let mut bench = without_webhook().await;
    let automated = json!({"spec": {"syncPolicy": {"automated": {"prune": true}}}});
    bench.patch_app("nautobot", automated).await;
    bench
        .wait_until("nautobot", |app| app.auto_sync.is_some())
        .await;
    let plan = bench.plan(PRUNE, "nautobot").unwrap();
    let (plan, result) = bench.preflight(plan).await;
    assert_impact(&plan, ImpactLevel::Caution, "cannot be pinned");
    bench.control("POST", DROP_PVC).await;
    let (outcome, _) = bench.confirm_and_execute(plan, result).await;
    let names_pvc = |err: &str| err.contains("no longer has PersistentVolumeClaim nautobot-media");
    assert!(
        matches!(&outcome, Outcome::Failed(err) if names_pvc(err)),
        "{outcome:?}"
    );
    assert!(has_pvc(&bench).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_change_of_any_part_of_the_spec_refuses_the_sync() {
    let bench = ArgoFixture::open().await;
    let plan = bench.plan(SYNC, "nautobot").unwrap();
    let (plan, result) = bench.preflight(plan).await;
    let values = json!({"spec": {"source": {"helm": {"values": "persistence: false"}}}});
    bench.patch_app("nautobot", values).await;
    let (outcome, _) = bench.confirm_and_execute(plan, result).await;
    assert!(
        matches!(&outcome, Outcome::Failed(err) if err.contains("its settings")),
        "{outcome:?}"
    );
}
