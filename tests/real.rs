//! Tests against real servers, whose binaries are in the directory named by `KUBEBUILDER_ASSETS`.
//! If they are missing, a test reports that it was skipped, or fails if
//! `REDBUTTON_REQUIRE_SERVERS=1`.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

#[path = "common/act.rs"]
mod act;

#[path = "real/argocd/mod.rs"]
mod argocd;
#[path = "real/cascade.rs"]
mod cascade;
#[path = "real/cluster.rs"]
mod cluster;
#[path = "common/lines.rs"]
mod lines;
#[path = "real/other_kinds.rs"]
mod other_kinds;
#[path = "real/panes.rs"]
mod panes;
#[path = "common/pty.rs"]
#[allow(dead_code)] // tests/terminal.rs uses the rest
mod pty;
#[path = "real/random_cluster.rs"]
mod random_cluster;
#[path = "real/scheduler.rs"]
mod scheduler;
#[path = "common/skip.rs"]
mod skip;

use std::process::Output;

use act::{plan, target};
use cluster::{Cluster, assets};
use jiff::{Span, Timestamp};
use redbutton::redbutton::{DryRun, KubeWriter, Outcome, Plan, Verb};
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

fn text(output: &Output) -> String {
    format!(
        "{}{}",
        String::from_utf8_lossy(&output.stdout),
        String::from_utf8_lossy(&output.stderr)
    )
}

fn report(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout).unwrap_or_else(|why| panic!("{why}: {}", text(output)))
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
async fn furnish(cluster: &Cluster) {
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
    cluster.may_list("reader", "").await;
    cluster.may_list("nsuser", "media").await;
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

async fn each_user_is_told_the_truth(cluster: &Cluster) {
    // A newly created PVC may still be provisioning, so evaluate it ten minutes later.
    let later = Timestamp::now() + Span::new().minutes(10);
    for user in ["admin", "reader"] {
        let seen = redbutton(cluster, user, &["--now", &later.to_string(), "report"]).await;
        let said = text(&seen);
        assert_eq!(seen.status.code(), Some(2), "{user}: {said}");
        assert!(
            said.contains("library") && said.contains("blade-1"),
            "{user}: {said}"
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
    let part = redbutton(cluster, "nsuser", &["doctor"]).await;
    let said = text(&part);
    assert!(said.contains("read in media only"), "{said}");
    assert!(said.contains("no right to"), "{said}");
    let none = redbutton(cluster, "nobody", &["report"]).await;
    assert_eq!(none.status.code(), Some(3), "{}", text(&none));
    let bad = redbutton(cluster, "bad", &["report"]).await;
    assert_eq!(bad.status.code(), Some(3), "{}", text(&bad));
    assert!(text(&bad).contains("Unauthorized"), "{}", text(&bad));
}

async fn carry_out(cluster: &Cluster, writer: &KubeWriter, plan: Plan) -> Outcome {
    act::carry_out(cluster.folder.path(), writer, plan).await
}

async fn what_is_written_holds(cluster: &Cluster) {
    let writer = KubeWriter::connect(&cluster.settings("admin"))
        .await
        .unwrap();
    let path = "/api/v1/namespaces/media/pods/precious";
    let held = pod(cluster, "media", "precious").await;
    let get = async || {
        cluster
            .ask("GET", path, "application/json", &Value::Null)
            .await
    };

    let delete = plan(Verb::DeletePod, target(&held, "Pod"));
    assert_eq!(writer.dry_run(&delete).await, DryRun::Passed);
    assert_eq!(
        get().await.unwrap()["metadata"],
        held["metadata"],
        "a dry run should change nothing"
    );

    let mut stale = target(&held, "Pod");
    stale.uid = "00000000-0000-4000-8000-000000000000".into();
    let outcome = carry_out(cluster, &writer, plan(Verb::DeletePod, stale)).await;
    assert!(
        matches!(&outcome, Outcome::Failed(why) if why.contains("409") && why.contains("UID")),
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
        .ask(
            "PATCH",
            &format!("{path}/status"),
            "application/merge-patch+json",
            &json!({"status": {"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]}}),
        )
        .await
        .unwrap();
    let running = get().await.unwrap();
    let outcome = carry_out(cluster, &writer, plan(Verb::Evict, target(&running, "Pod"))).await;
    assert!(
        matches!(&outcome, Outcome::Failed(why) if why.contains("disruption budget")),
        "{outcome:?}"
    );
    assert!(get().await.is_ok(), "the PDB should block the eviction");

    let outcome = carry_out(
        cluster,
        &writer,
        plan(Verb::DeletePod, target(&running, "Pod")),
    )
    .await;
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
}

/// Each kind of request expresses dry runs and preconditions differently.
async fn nothing_is_changed_dry_or_in_another_version(cluster: &Cluster) {
    let writer = KubeWriter::connect(&cluster.settings("admin"))
        .await
        .unwrap();
    let ask = async |method, path| {
        cluster
            .ask(method, path, "application/json", &Value::Null)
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
    for (verb, path, by_version) in [
        (Verb::Restart, web, true),
        (Verb::Scale(3), web, true),
        (Verb::RemoveFinalizers(Some(0)), web, true),
        (Verb::RemoveFinalizers(None), web, true),
        (Verb::DeleteClaim, claim, true),
        (Verb::Evict, pod, false),
        (Verb::Cordon, "/api/v1/nodes/blade-1", false),
    ] {
        let before = ask("GET", path).await;
        let mut shown = target(&before, before["kind"].as_str().unwrap());
        assert_eq!(
            writer.dry_run(&plan(verb, shown.clone())).await,
            DryRun::Passed,
            "{verb:?}"
        );
        if by_version {
            shown.version = "1".into();
        } else {
            shown.uid = "00000000-0000-4000-8000-000000000000".into();
        }
        let outcome = carry_out(cluster, &writer, plan(verb, shown)).await;
        assert!(
            matches!(outcome, Outcome::Failed(_)),
            "{verb:?}: {outcome:?}"
        );
        assert_eq!(ask("GET", path).await, before, "{verb:?}");
    }
    let going = target(&ask("DELETE", web).await, "Deployment");
    carry_out(
        cluster,
        &writer,
        plan(Verb::RemoveFinalizers(Some(0)), going),
    )
    .await;
    assert_eq!(
        ask("GET", web).await["metadata"]["finalizers"],
        json!(["a.example/second"])
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_real_server_shows_the_same_picture_and_holds_what_is_written() {
    let Some(assets) = assets(&[]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    furnish(&cluster).await;
    each_user_is_told_the_truth(&cluster).await;
    panes::each_user_sees_the_truth(&cluster, false).await;
    install_operators(&cluster).await;
    each_user_is_told_the_truth(&cluster).await;
    panes::each_user_sees_the_truth(&cluster, true).await;
    let found = report(&redbutton(&cluster, "reader", &["report", "-o", "json"]).await);
    assert_eq!(found["counts"]["apps"], json!([1, 1]), "{found}");
    what_is_written_holds(&cluster).await;
    nothing_is_changed_dry_or_in_another_version(&cluster).await;
}
