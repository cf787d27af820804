//! Tests against real servers, whose binaries are in the directory named by `KUBEBUILDER_ASSETS`.
//! If they are missing, a test reports that it was skipped, or fails if
//! `REDBUTTON_REQUIRE_SERVERS=1`.

use crate::support::actions;
pub mod argocd;
mod backup;
mod cascade;
mod certificates;
pub mod cluster;
mod delete;
mod describe;
mod details;
mod drain;
mod fix_dry_run;
mod generated;
mod guard;
mod healthy_logs;
mod keep;
mod manifests;
pub mod monitoring;
mod namespaces;
mod node_totals;
mod oc_login;
mod operations;
mod other_kinds;
mod panes;
mod random_cluster;
mod read_only;
mod reader_role;
mod requests;
mod resources;
mod restore;
mod reveal;
mod scheduler;
mod shared_files;

use std::process::Output;

use actions::{KubeUser, bare_plan, target};
use cluster::{Cluster, assets};
use jiff::{Span, Timestamp};
use redbutton::internal::gate::{
    DryRun, Outcome,
    operation::{
        NodeOperation, ObjectOperation, Operation, PodOperation, StorageOperation,
        WorkloadOperation,
    },
};
use serde_json::{Value, json};

async fn redbutton(cluster: &Cluster, user: &str, arguments: &[&str]) -> Output {
    let folder = cluster.folder.path();
    tokio::process::Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args(["--context", user])
        .args(arguments)
        .env("KUBECONFIG", folder.join("kubeconfig"))
        .env("XDG_STATE_HOME", folder)
        .env("XDG_CONFIG_HOME", folder)
        .env("HOME", folder)
        .output()
        .await
        .unwrap()
}

/// Returns what kubectl prints for the admin, or `None` if it is not installed.
fn kubectl(cluster: &Cluster, arguments: &[&str]) -> Option<String> {
    let folder = cluster.folder.path();
    let output = std::process::Command::new("kubectl")
        .args(["--context", "admin"])
        .args(arguments)
        .env("KUBECONFIG", folder.join("kubeconfig"))
        .env("HOME", folder)
        .output()
        .ok()?;
    assert!(output.status.success(), "{}", text(&output));
    Some(String::from_utf8(output.stdout).unwrap())
}

fn text(output: &Output) -> String {
    format!(
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    )
}

fn report(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout).unwrap_or_else(|err| panic!("{err}: {}", text(output)))
}

fn container() -> Value {
    json!({"name": "app", "image": "registry.example/app:1"})
}

async fn pod(cluster: &Cluster, namespace: &str, name: &str) -> Value {
    cluster
        .create(
            &format!("/api/v1/namespaces/{namespace}/pods"),
            json!({"metadata": {"name": name, "labels": {"app": name}}, "spec": {"containers": [container()]}}),
        )
        .await
}

/// Creates two namespaces with one pod each, a node, a PVC with a missing StorageClass, and RBAC
/// for the users.
async fn populate(cluster: &Cluster) {
    for namespace in ["media", "other"] {
        cluster
            .create(
                "/api/v1/namespaces",
                json!({"metadata": {"name": namespace}}),
            )
            .await;
        pod(cluster, namespace, &format!("{namespace}-app")).await;
    }
    cluster
        .create("/api/v1/nodes", json!({"metadata": {"name": "blade-1"}}))
        .await;
    cluster
        .create(
            "/api/v1/namespaces/media/persistentvolumeclaims",
            json!({"metadata": {"name": "library"}, "spec": {"accessModes": ["ReadWriteOnce"], "storageClassName": "nfs-fast", "resources": {"requests": {"storage": "1Gi"}}}}),
        )
        .await;
    let read = json!([{"apiGroups": ["*"], "resources": ["*"], "verbs": ["get", "list", "watch"]}]);
    let rbac = "/apis/rbac.authorization.k8s.io/v1";
    cluster
        .create(
            &format!("{rbac}/clusterroles"),
            json!({"metadata": {"name": "reads"}, "rules": read}),
        )
        .await;
    let role =
        json!({"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "reads"});
    cluster
        .create(
            &format!("{rbac}/clusterrolebindings"),
            json!({"metadata": {"name": "reader"}, "roleRef": role, "subjects": [{"kind": "User", "name": "reader", "apiGroup": "rbac.authorization.k8s.io"}]}),
        )
        .await;
    cluster
        .create(
            &format!("{rbac}/namespaces/media/rolebindings"),
            json!({"metadata": {"name": "nsuser"}, "roleRef": role, "subjects": [{"kind": "User", "name": "nsuser", "apiGroup": "rbac.authorization.k8s.io"}]}),
        )
        .await;
    cluster.wait_for_list_permission("reader", "").await;
    cluster.wait_for_list_permission("nsuser", "media").await;
}

/// Installs minimal CRDs for the kinds that OpenShift operators would provide, and one Application.
async fn install_operators(cluster: &Cluster) {
    for (group, version, kind) in [
        ("argoproj.io", "v1alpha1", "Application"),
        ("kubevirt.io", "v1", "VirtualMachine"),
        ("velero.io", "v1", "Backup"),
    ] {
        cluster.define(group, version, kind).await;
    }
    cluster
        .create(
            "/apis/argoproj.io/v1alpha1/namespaces/media/applications",
            json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": {"name": "library"}, "spec": {"project": "default", "source": {"repoURL": "https://git.example/lab.git", "path": "apps/library"}, "destination": {"namespace": "media"}}, "status": {"sync": {"status": "Synced"}, "health": {"status": "Healthy"}}}),
        )
        .await;
}

async fn check_cli_output_for_each_user(cluster: &Cluster) {
    // A newly created PVC may still be provisioning, so evaluate it ten minutes later.
    let later = Timestamp::now() + Span::new().minutes(10);
    for user in ["admin", "reader"] {
        let output = redbutton(cluster, user, &["--now", &later.to_string(), "report"]).await;
        let printed = text(&output);
        assert_eq!(output.status.code(), Some(2), "{user}: {printed}");
        assert!(
            printed.contains("library") && printed.contains("blade-1"),
            "{user}: {printed}"
        );
    }
    let diagnosed = redbutton(
        cluster,
        "reader",
        &["diagnose", "pvc/media/library", "-o", "json"],
    )
    .await;
    let first = &report(&diagnosed)["causes"][0];
    assert_eq!(first["id"], "storageclass-missing", "{}", text(&diagnosed));
    let restricted = redbutton(cluster, "nsuser", &["doctor"]).await;
    let printed = text(&restricted);
    assert!(printed.contains("read in media only"), "{printed}");
    assert!(printed.contains("forbidden: cannot"), "{printed}");
    let unprivileged = redbutton(cluster, "nobody", &["report"]).await;
    assert_eq!(
        unprivileged.status.code(),
        Some(3),
        "{}",
        text(&unprivileged)
    );
    let bad = redbutton(cluster, "bad", &["report"]).await;
    assert_eq!(bad.status.code(), Some(3), "{}", text(&bad));
    assert!(text(&bad).contains("Unauthorized"), "{}", text(&bad));
}

async fn check_pod_deletion_and_eviction(cluster: &Cluster) {
    let admin = KubeUser::connect(cluster.folder.path(), "admin").await;
    let path = "/api/v1/namespaces/media/pods/precious";
    let created = pod(cluster, "media", "precious").await;
    let get = async || {
        cluster
            .request("GET", path, "application/json", &Value::Null)
            .await
    };

    let delete = bare_plan(
        Operation::Pod(PodOperation::Delete),
        target(&created, "Pod"),
    );
    assert_eq!(admin.dry_run(&delete).await, DryRun::Passed);
    assert_eq!(
        get().await.unwrap()["metadata"],
        created["metadata"],
        "a dry run should change nothing"
    );

    let mut stale = target(&created, "Pod");
    stale.uid = "00000000-0000-4000-8000-000000000000".into();
    let outcome = admin
        .execute(bare_plan(Operation::Pod(PodOperation::Delete), stale))
        .await;
    assert!(
        matches!(&outcome, Outcome::Failed(reason) if reason.contains("409") && reason.contains("UID")),
        "{outcome:?}"
    );
    assert!(get().await.is_ok());

    cluster
        .create(
            "/apis/policy/v1/namespaces/media/poddisruptionbudgets",
            json!({"metadata": {"name": "keep"}, "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "precious"}}}}),
        )
        .await;
    // A PDB only applies to running pods, and no kubelet runs here.
    cluster
        .request(
            "PATCH",
            &format!("{path}/status"),
            "application/merge-patch+json",
            &json!({"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}),
        )
        .await
        .unwrap();
    let running = get().await.unwrap();
    let outcome = admin
        .execute(bare_plan(
            Operation::Pod(PodOperation::Evict),
            target(&running, "Pod"),
        ))
        .await;
    assert!(
        matches!(&outcome, Outcome::Failed(reason) if reason.contains("disruption budget")),
        "{outcome:?}"
    );
    assert!(get().await.is_ok(), "the PDB should block the eviction");

    let outcome = admin
        .execute(bare_plan(
            Operation::Pod(PodOperation::Delete),
            target(&running, "Pod"),
        ))
        .await;
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
}

/// Each kind of request expresses dry runs and preconditions differently.
async fn check_dry_runs_and_failed_preconditions_change_nothing(cluster: &Cluster) {
    let admin = KubeUser::connect(cluster.folder.path(), "admin").await;
    let request = async |method, path| {
        cluster
            .request(method, path, "application/json", &Value::Null)
            .await
            .unwrap()
    };
    let labels = json!({"app": "web"});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container()]}});
    let web = json!({"metadata": {"name": "web", "finalizers": ["a.example/first", "a.example/second"]}, "spec": {"selector": {"matchLabels": labels}, "template": template}});
    cluster
        .create("/apis/apps/v1/namespaces/media/deployments", web)
        .await;
    let web = "/apis/apps/v1/namespaces/media/deployments/web";
    let claim = "/api/v1/namespaces/media/persistentvolumeclaims/library";
    let pod = "/api/v1/namespaces/media/pods/media-app";
    for (action, path, by_version) in [
        (Operation::Workload(WorkloadOperation::Restart), web, true),
        (Operation::Workload(WorkloadOperation::Scale(3)), web, true),
        (
            Operation::Object(ObjectOperation::RemoveFinalizers(Some(0))),
            web,
            true,
        ),
        (
            Operation::Object(ObjectOperation::RemoveFinalizers(None)),
            web,
            true,
        ),
        (Operation::Storage(StorageOperation::DeletePvc), claim, true),
        (Operation::Pod(PodOperation::Evict), pod, false),
        (
            Operation::Node(NodeOperation::Cordon),
            "/api/v1/nodes/blade-1",
            false,
        ),
    ] {
        let mut before = request("GET", path).await;
        let shown = target(&before, before["kind"].as_str().unwrap());
        let mut planned = admin.plan(action, shown).await;
        assert_eq!(admin.dry_run(&planned).await, DryRun::Passed, "{action:?}");
        assert_eq!(request("GET", path).await, before, "{action:?}");
        if by_version {
            let labels = json!({"edited": before["metadata"]["resourceVersion"]});
            let patch = json!({"metadata": {"labels": labels}});
            let edit = cluster.request("PATCH", path, "application/merge-patch+json", &patch);
            edit.await.unwrap();
            before = request("GET", path).await;
        } else {
            planned.targets[0].uid = "00000000-0000-4000-8000-000000000000".into();
        }
        let outcome = admin.execute(planned).await;
        assert!(
            matches!(outcome, Outcome::Failed(_)),
            "{action:?}: {outcome:?}"
        );
        assert_eq!(request("GET", path).await, before, "{action:?}");
    }
    let terminating = target(&request("DELETE", web).await, "Deployment");
    admin
        .execute(bare_plan(
            Operation::Object(ObjectOperation::RemoveFinalizers(Some(0))),
            terminating,
        ))
        .await;
    assert_eq!(
        request("GET", web).await["metadata"]["finalizers"],
        json!(["a.example/second"])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn reads_and_writes_work_against_a_real_api_server() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    populate(&cluster).await;
    check_cli_output_for_each_user(&cluster).await;
    panes::check_overview_for_each_user(&cluster, false).await;
    install_operators(&cluster).await;
    check_cli_output_for_each_user(&cluster).await;
    panes::check_overview_for_each_user(&cluster, true).await;
    let found = report(&redbutton(&cluster, "reader", &["report", "-o", "json"]).await);
    assert_eq!(found["counts"]["apps"], json!([1, 1]), "{found}");
    check_pod_deletion_and_eviction(&cluster).await;
    check_dry_runs_and_failed_preconditions_change_nothing(&cluster).await;
}
