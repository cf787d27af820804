//! The same actions through the Kubernetes objects, used when no Argo CD API is configured.

use futures::StreamExt;
use kube::core::WatchEvent;
use redbutton::internal::{
    domain::{AppVia, Object, ObjectRef, Profile, Time},
    gate::{
        DryRun, ImpactLevel, OperationPlan, Outcome, SyncOptions, Target,
        operation::{AppOperation, Operation, WorkloadOperation},
        plan_operation,
    },
    inventory::{Inventory, ObjectChange, Update},
    sources::argocd,
};
use serde_json::{Value, json};

use super::{
    SYNC,
    actions::KubeUser,
    fixture::{ArgoFixture, TIMEOUT, application, assert_impact},
};

/// Plans an action from an inventory that has only the Application object.
async fn plan_from_object(bench: &ArgoFixture, action: Operation) -> OperationPlan {
    let object = bench.object("nautobot").await.unwrap();
    let app = argocd::application(&object, AppVia::Kubernetes);
    let mut inventory = Inventory::new();
    inventory.apply(Update::Changes(vec![ObjectChange::Put(Object::App(
        app.into(),
    ))]));
    let objects: [ObjectRef; 1] = [application("nautobot")];
    plan_operation(
        &inventory,
        &Profile::default(),
        action,
        &objects,
        Time::now(),
    )
    .unwrap()
}

async fn user(bench: &ArgoFixture, context: &str) -> KubeUser {
    KubeUser::connect(bench.folder.path(), context).await
}

/// Watches the Application object and returns it as soon as it satisfies `condition`.
async fn wait_until(bench: &ArgoFixture, condition: impl Fn(&Value) -> bool) -> Value {
    let path = "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications?watch=true&fieldSelector=metadata.name%3Dnautobot";
    let request = http::Request::get(path).body(Vec::new()).unwrap();
    let events = bench.client.request_events::<Value>(request).await.unwrap();
    let mut objects = std::pin::pin!(events.filter_map(async |event| match event.unwrap() {
        WatchEvent::Added(object) | WatchEvent::Modified(object) => Some(object),
        _ => None,
    }));
    let found = async {
        loop {
            let current = objects.next().await.unwrap();
            if condition(&current) {
                return current;
            }
        }
    };
    tokio::time::timeout(TIMEOUT, found).await.unwrap()
}

fn is_out_of_sync(app: &Value) -> bool {
    app["status"]["sync"]["status"] == "OutOfSync"
}

#[tokio::test(flavor = "multi_thread")]
async fn a_sync_is_submitted_with_preconditions_and_awaited() {
    let bench = ArgoFixture::open().await;
    let admin = user(&bench, "admin").await;
    bench.scale("nautobot", 3).await;
    wait_until(&bench, is_out_of_sync).await;
    let plan = plan_from_object(&bench, SYNC).await;
    assert_impact(&plan, ImpactLevel::Unknown, "sync windows are not checked");
    let (plan, dry_run) = admin.preflight(plan).await;
    assert_eq!(dry_run, DryRun::Passed);
    assert!(bench.object("nautobot").await.unwrap()["operation"].is_null());
    let outcome = admin.execute(plan).await;
    assert!(
        matches!(&outcome, Outcome::Done(message) if message.contains("the sync succeeded") && message.contains("is Synced")),
        "{outcome:?}"
    );
    assert_eq!(bench.replicas("nautobot").await, 2);
    let after = bench.object("nautobot").await.unwrap();
    let by = &after["status"]["operationState"]["operation"]["initiatedBy"];
    assert_eq!(by["username"], "redbutton");
}

#[tokio::test(flavor = "multi_thread")]
async fn rollback_auto_sync_and_refresh_work_through_the_application_object() {
    let bench = ArgoFixture::open().await;
    let admin = user(&bench, "admin").await;
    let plan = plan_from_object(&bench, Operation::App(AppOperation::Rollback(6))).await;
    let outcome = admin.execute(plan).await;
    assert!(
        matches!(&outcome, Outcome::Done(message) if message.contains("is at 81d0c9e, OutOfSync")),
        "{outcome:?}"
    );
    let live = bench.deployment("nautobot").await.unwrap();
    let image = &live["spec"]["template"]["spec"]["containers"][0]["image"];
    assert!(image.as_str().unwrap().ends_with(":previous"), "{image}");

    let plan = plan_from_object(&bench, Operation::App(AppOperation::AutoSync(true))).await;
    let outcome = admin.execute(plan).await;
    assert!(
        matches!(&outcome, Outcome::Done(message) if message.contains("auto-sync of app/") && message.ends_with(" is on")),
        "{outcome:?}"
    );
    // Auto-sync immediately returns to the head of the branch.
    wait_until(&bench, |app| app["status"]["sync"]["status"] == "Synced").await;
    let app = bench.object("nautobot").await.unwrap();
    assert_eq!(app["spec"]["syncPolicy"]["automated"]["enabled"], true);

    let plan = plan_from_object(&bench, Operation::App(AppOperation::Refresh)).await;
    let outcome = admin.execute(plan).await;
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn terminating_needs_the_operation_that_was_shown() {
    let bench = ArgoFixture::open().await;
    let admin = user(&bench, "admin").await;
    bench.control("POST", "argocd/hook/nautobot").await;
    let operation = json!({"operation": {"initiatedBy": {"username": "somebody"}, "sync": {}}});
    bench.patch_app("nautobot", operation).await;
    wait_until(&bench, |app| {
        app["status"]["operationState"]["phase"] == "Running"
    })
    .await;
    let plan = plan_from_object(&bench, Operation::App(AppOperation::Terminate)).await;
    let outcome = admin.execute(plan.clone()).await;
    assert!(
        matches!(&outcome, Outcome::Done(message) if message.contains("Operation terminated")),
        "{outcome:?}"
    );
    // An idle application would stay Terminating forever.
    let again = admin.execute(plan).await;
    assert!(
        matches!(&again, Outcome::Failed(err) if err.contains("has ended")),
        "{again:?}"
    );
    let after = bench.object("nautobot").await.unwrap();
    assert_eq!(after["status"]["operationState"]["phase"], "Failed");
}

#[tokio::test(flavor = "multi_thread")]
async fn actions_on_a_stale_busy_deleted_or_forbidden_application_fail() {
    let bench = ArgoFixture::open().await;
    let admin = user(&bench, "admin").await;
    let viewer = user(&bench, "viewer").await;
    let all = [
        SYNC,
        Operation::App(AppOperation::Rollback(6)),
        Operation::App(AppOperation::AutoSync(true)),
    ];
    for action in all {
        let plan = plan_from_object(&bench, action).await;
        let outcome = viewer.execute(plan).await;
        assert!(
            matches!(&outcome, Outcome::Failed(err) if err.contains("forbidden")),
            "{action:?}: {outcome:?}"
        );
    }
    let mut plans = Vec::new();
    for action in all {
        plans.push(plan_from_object(&bench, action).await);
    }
    let other = json!({"spec": {"source": {"path": "apps/other"}}});
    bench.patch_app("nautobot", other).await;
    for plan in &plans {
        let dry_run = admin.dry_run(plan).await;
        assert!(
            matches!(&dry_run, DryRun::Refused(err) if err.contains("its settings")),
            "{dry_run:?}"
        );
        let outcome = admin.execute(plan.clone()).await;
        assert!(matches!(&outcome, Outcome::Failed(_)), "{outcome:?}");
    }
    let mut fresh = Vec::new();
    for action in [SYNC, Operation::App(AppOperation::Rollback(6))] {
        fresh.push(plan_from_object(&bench, action).await);
    }
    bench.control("POST", "argocd/hook/nautobot").await;
    let operation = json!({"operation": {"initiatedBy": {"username": "somebody"}, "sync": {}}});
    bench.patch_app("nautobot", operation).await;
    for plan in &fresh {
        let outcome = admin.execute(plan.clone()).await;
        assert!(
            matches!(&outcome, Outcome::Failed(err) if err.contains("another operation")),
            "{outcome:?}"
        );
    }
    let app = bench.object("nautobot").await.unwrap();
    assert_eq!(app["operation"]["initiatedBy"]["username"], "somebody");
    bench.delete_app("nautobot").await;
    let outcome = admin.execute(fresh.remove(0)).await;
    assert!(matches!(&outcome, Outcome::Failed(_)), "{outcome:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn the_server_rejects_a_patch_that_starts_a_second_operation() {
    let bench = ArgoFixture::open().await;
    bench.control("POST", "argocd/hook/nautobot").await;
    let start = json!([{"op": "test", "path": "/operation", "value": null}, {"op": "add", "path": "/operation", "value": {"sync": {}}}]);
    let path = "/apis/argoproj.io/v1alpha1/namespaces/openshift-gitops/applications/nautobot";
    let request = || {
        http::Request::patch(path)
            .header("content-type", "application/json-patch+json")
            .body(start.to_string().into_bytes())
            .unwrap()
    };
    let first: Value = bench.client.request(request()).await.unwrap();
    assert!(first["operation"].is_object());
    let second = bench.client.request::<Value>(request()).await.unwrap_err();
    assert!(
        matches!(&second, kube::Error::Api(status) if status.code == 422 && status.message.contains("rejected our request")),
        "{second:?}"
    );
    assert_eq!(SyncOptions::default().tier(), SYNC.built_in_tier());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_scale_that_self_heal_undoes_is_reported_as_reverted() {
    let bench = ArgoFixture::with_self_heal().await;
    let admin = user(&bench, "admin").await;
    let live = bench.deployment_in("keycloak", "keycloak").await.unwrap();
    let meta = |field: &str| live["metadata"][field].as_str().unwrap();
    let object = ObjectRef::new("Deployment", "keycloak", "keycloak");
    let mut plan = OperationPlan::new(
        Operation::Workload(WorkloadOperation::Scale(3)),
        "admin".into(),
    );
    plan.targets = vec![Target::new(object, meta("uid"), meta("resourceVersion"))];
    let outcome = admin.execute(plan).await;
    assert!(
        matches!(&outcome, Outcome::Failed(err) if err.contains("reverted by another writer: spec.replicas is 1")),
        "{outcome:?}"
    );
}
