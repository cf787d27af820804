//! `init` puts the guard into Git, where neither a prune nor a cascade removes it.

use std::fs;

use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{
    app::{TestApp, config_map, pod_spec},
    server::{APPS, ArgoCd},
};
use crate::{
    common::{
        lines::flat,
        pty::{Screen, program},
    },
    real::{cluster::until, redbutton, text},
    support::init::answer_only,
};

const ADMISSION: &str = "/apis/admissionregistration.k8s.io/v1";
const KUSTOMIZATION: &str = "namespace: infra\nresources:\n- settings.json\n";

/// The controller is a process here. This is the workload that it would have.
async fn declare_controller(argo: &ArgoCd) {
    let name = "argocd-application-controller";
    let labels = json!({"app": "controller"});
    let mut pod = pod_spec();
    pod["serviceAccountName"] = name.into();
    let spec = json!({"replicas": 0, "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}});
    let controller = json!({"metadata": {"name": name}, "spec": spec});
    argo.cluster
        .create("/apis/apps/v1/namespaces/argocd/statefulsets", controller)
        .await;
}

async fn permit_controller(argo: &ArgoCd) {
    let binding = json!({
        "metadata": {"name": "controller"},
        "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"},
        "subjects": [{"kind": "ServiceAccount", "namespace": "argocd", "name": "argocd-application-controller"}],
    });
    argo.cluster
        .create(
            "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
            binding,
        )
        .await;
}

fn init(argo: &ArgoCd, app: &TestApp<'_>) -> String {
    let folder = argo.cluster.folder.path();
    let mut command = program(&["init"], folder, Some(&folder.join("kubeconfig")));
    command.cwd(app.checkout());
    let answers = ["Keep them?", "Install the guard?", "Commit the guard"].map(|it| (it, ""));
    block_in_place(|| flat(&answer_only(&mut Screen::spawn(command), &answers)))
}

/// Runs `init` on a cluster without the guard.
async fn assert_not_placed(argo: &ArgoCd, app: &TestApp<'_>, reason: &str) {
    redbutton(
        &argo.cluster,
        "admin",
        &["volumes", "guard", "--remove", "--yes"],
    )
    .await;
    let state = || {
        [
            app.git(&["rev-parse", "HEAD"]),
            app.git(&["status", "--porcelain"]),
        ]
    };
    let before = state();
    let printed = init(argo, app);
    assert!(printed.contains(reason), "{printed}");
    assert_eq!(state(), before);
    assert_eq!(guard(argo).await.len(), 6);
}

/// The policies and their bindings.
async fn guard(argo: &ArgoCd) -> Vec<Value> {
    let mut all = Vec::new();
    for plural in [
        "validatingadmissionpolicies",
        "validatingadmissionpolicybindings",
    ] {
        let list = argo.get(&format!("{ADMISSION}/{plural}")).await.unwrap();
        all.extend(list["items"].as_array().unwrap().iter().cloned());
    }
    all
}

async fn uids(argo: &ArgoCd) -> Vec<Value> {
    let all = guard(argo).await;
    all.iter()
        .map(|object| object["metadata"]["uid"].clone())
        .collect()
}

pub(super) async fn until_synced(app: &TestApp<'_>) {
    let head = app.git(&["rev-parse", "HEAD"]);
    app.until("Synced", |app| {
        let sync = &app["status"]["sync"];
        sync["status"] == "Synced" && sync["revision"] == *head && app["operation"].is_null()
    })
    .await;
}

async fn push(app: &TestApp<'_>, files: &[(&str, &str)]) {
    for (file, text) in files {
        fs::write(app.checkout().join(file), text).unwrap();
    }
    app.git(&["add", "--all"]);
    app.git(&["commit", "--quiet", "--message=change"]);
    app.git(&["push", "--quiet", "origin", "main"]);
    app.refresh().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn it_stays_out_of_git_if_its_commit_would_do_more() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let settings = config_map("settings", "1").to_string();
    let mut hook = config_map("migration", "1");
    hook["metadata"]["annotations"] = json!({"argocd.argoproj.io/hook": "PostSync"});
    let list = "infra/kustomization.yaml";
    let hook = hook.to_string();
    let with_hook = format!("{KUSTOMIZATION}- hook.json\n");
    let files = [
        (list, &*with_hook),
        ("infra/settings.json", &*settings),
        ("infra/hook.json", &*hook),
    ];
    let app = TestApp::with_files(&argo, "infra", "infra", &files).await;
    declare_controller(&argo).await;
    permit_controller(&argo).await;
    app.set_auto_sync(json!({"prune": true})).await;
    until_synced(&app).await;
    assert_not_placed(&argo, &app, "its sync would also run the hook").await;

    push(&app, &[(list, KUSTOMIZATION)]).await;
    until_synced(&app).await;
    let mut spec = argo.get(&format!("{APPS}/infra")).await.unwrap()["spec"].take();
    spec["syncPolicy"] = json!({});
    let twin = json!({
        "apiVersion": "argoproj.io/v1alpha1", "kind": "Application",
        "metadata": {"name": "twin", "namespace": "argocd"}, "spec": spec,
    });
    argo.create_application(twin).await;
    assert_not_placed(&argo, &app, "twin reads the same files").await;
}

#[tokio::test(flavor = "multi_thread")]
async fn it_is_adopted_and_survives_a_prune_and_a_cascade() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let settings = config_map("settings", "1").to_string();
    let list = "infra/kustomization.yaml";
    let prefixed = format!("{KUSTOMIZATION}namePrefix: prod-\n");
    let files = [(list, &*prefixed), ("infra/settings.json", &*settings)];
    let app = TestApp::with_files(&argo, "infra", "infra", &files).await;
    declare_controller(&argo).await;
    assert_not_placed(&argo, &app, "may not create validatingadmissionpolicies").await;
    permit_controller(&argo).await;
    assert_not_placed(&argo, &app, "is not rendered under that name").await;

    app.set_auto_sync(json!({"prune": true})).await;
    push(&app, &[(list, KUSTOMIZATION)]).await;
    until_synced(&app).await;
    let live = "/api/v1/namespaces/infra/configmaps/settings";
    argo.patch(live, json!({"data": {"value": "by hand"}}))
        .await;
    app.until("the drift", |app| {
        app["status"]["sync"]["status"] == "OutOfSync"
    })
    .await;
    assert_not_placed(&argo, &app, "would make Application infra sync ConfigMap").await;
    assert_eq!(app.setting().await, "by hand");

    app.set_auto_sync(json!({"prune": true, "selfHeal": true}))
        .await;
    until_synced(&app).await;
    let applied = uids(&argo).await;
    let printed = init(&argo, &app);
    assert!(printed.contains("the guard is in Git: pushed"), "{printed}");
    until_synced(&app).await;
    assert_eq!(uids(&argo).await, applied);
    for object in guard(&argo).await {
        let annotations = &object["metadata"]["annotations"];
        assert!(
            annotations["argocd.argoproj.io/tracking-id"].is_string(),
            "{object}"
        );
    }

    let removal = redbutton(
        &argo.cluster,
        "admin",
        &["volumes", "guard", "--remove", "--yes"],
    )
    .await;
    assert!(removal.status.success(), "{}", text(&removal));
    until_synced(&app).await;
    assert!(guard(&argo).await.is_empty());
    assert_eq!(app.git(&["diff", "HEAD~2"]), "");

    let printed = init(&argo, &app);
    assert!(printed.contains("the guard is in Git: pushed"), "{printed}");
    until_synced(&app).await;
    let applied = uids(&argo).await;
    assert_eq!(applied.len(), 6);
    app.git(&["rm", "--quiet", "infra/redbutton-guard.yaml"]);
    let changed = config_map("settings", "2").to_string();
    push(
        &app,
        &[(list, KUSTOMIZATION), ("infra/settings.json", &changed)],
    )
    .await;
    app.until("the prune", |app| {
        let state = &app["status"]["operationState"];
        state["phase"] == "Succeeded" && state["syncResult"].to_string().contains("PruneSkipped")
    })
    .await;
    assert_eq!(uids(&argo).await, applied);

    app.patch(json!({"metadata": {"finalizers": ["resources-finalizer.argocd.argoproj.io"]}}))
        .await;
    let path = format!("{APPS}/infra");
    argo.cluster
        .request("DELETE", &path, "application/json", &json!({}))
        .await
        .unwrap();
    until("the cascade", async || {
        argo.get(&path)
            .await
            .map_or(Ok(()), |app| Err(app.to_string()))
    })
    .await;
    assert!(argo.get(live).await.is_none());
    assert_eq!(uids(&argo).await, applied);
}
