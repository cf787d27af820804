//! Kinds known only through discovery are watched, captured and accepted as subjects. Also tests
//! that `managedFields` identifies the other writer in a self-heal conflict.

use std::{path::Path, process::Output};

use redbutton::internal::{
    inventory::Inventory,
    lab::{Options, Running},
    sources::kube::KubeSettings,
};
use serde_json::{Value, json};

use crate::{
    common::scenario::start,
    support::{console::TIMEOUT, watch::watch_cluster},
};

fn subscription(state: &str) -> Value {
    json!({
        "apiVersion": "operators.coreos.com/v1alpha1", "kind": "Subscription",
        "metadata": {"namespace": "default", "name": "lvms"},
        "spec": {"channel": "stable", "config": {"password": "hunter2"}},
        "status": {"state": state},
    })
}

async fn lab() -> (Running, tempfile::TempDir) {
    let running = start(&Options::default()).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    running.write_files(folder.path()).unwrap();
    let role = json!({"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"namespace": "default", "name": "reader"}});
    running.bring_in(&[subscription("UpgradePending"), role]);
    (running, folder)
}

async fn run(folder: &Path, arguments: &[&str]) -> Output {
    tokio::process::Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args(arguments)
        .env("KUBECONFIG", folder.join("kubeconfig"))
        .env("XDG_STATE_HOME", folder)
        .env("XDG_CONFIG_HOME", folder)
        .env("HOME", folder)
        .env_remove("REDBUTTON_CONFIG")
        .output()
        .await
        .unwrap()
}

fn handle(output: &Output) -> Value {
    serde_json::from_slice(&output.stdout)
        .unwrap_or_else(|err| panic!("{err}: {}", String::from_utf8_lossy(&output.stderr)))
}

#[tokio::test(flavor = "multi_thread")]
async fn discovered_kind_is_watched() {
    let (running, folder) = lab().await;
    let settings = KubeSettings {
        kubeconfig: Some(folder.path().join("kubeconfig")),
        ..KubeSettings::default()
    };
    let (tx, mut rx) = tokio::sync::mpsc::channel(256);
    let _source = watch_cluster(settings, tx);
    let mut inventory = Inventory::new();
    for state in ["UpgradePending", "AtLatestKnown"] {
        running.bring_in(&[subscription(state)]);
        let found = |inventory: &Inventory| {
            let object = inventory.custom("Subscription")?.find("default", "lvms")?;
            (object.text("status.state") == Some(state)).then(|| object.clone())
        };
        let wait = async {
            while found(&inventory).is_none() {
                inventory.apply(rx.recv().await.unwrap());
            }
        };
        tokio::time::timeout(TIMEOUT, wait).await.expect(state);
        assert!(
            !found(&inventory)
                .unwrap()
                .body
                .to_string()
                .contains("hunter2")
        );
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn any_kind_can_be_diagnosed_live_and_from_a_capture() {
    let (_running, folder) = lab().await;
    let folder = folder.path();
    let dump = folder.join("capture");
    run(folder, &["capture", dump.to_str().unwrap()]).await;
    let file = dump.join("objects/subscriptions.operators.coreos.com.json");
    let captured = std::fs::read_to_string(file).unwrap();
    assert!(
        captured.contains("stable") && !captured.contains("hunter2"),
        "{captured}"
    );
    for source in [&[][..], &["--dump", dump.to_str().unwrap()]] {
        for subject in [
            "SUB/default/lvms",
            "subscriptions.operators.coreos.com/lvms",
        ] {
            let found = run(
                folder,
                &[source, &["diagnose", subject, "-o", "json"]].concat(),
            )
            .await;
            assert_eq!(
                handle(&found)["subject"]["kind"],
                "Subscription",
                "{subject}"
            );
        }
        let unknown = run(folder, &[source, &["timeline", "thing/x"]].concat()).await;
        let message = String::from_utf8_lossy(&unknown.stderr);
        assert_eq!(unknown.status.code(), Some(64), "{message}");
        assert!(message.contains("has no kind `thing`"), "{message}");
    }
    // Roles are not watched.
    let fetched = run(folder, &["diagnose", "role/reader", "-o", "json"]).await;
    assert_eq!(handle(&fetched)["subject"]["namespace"], "default");
    let absent = run(folder, &["diagnose", "role/default/nobody"]).await;
    assert_eq!(absent.status.code(), Some(3));
}

/// Returns the first cause diagnosed for an application that self-heal syncs repeatedly.
async fn self_heal_cause(managed_fields: Value) -> Value {
    let deployment = json!({
        "apiVersion": "apps/v1", "kind": "Deployment",
        "metadata": {"namespace": "shop", "name": "web", "managedFields": managed_fields},
        "spec": {"replicas": 0},
    });
    let app = json!({
        "apiVersion": "argoproj.io/v1alpha1", "kind": "Application",
        "metadata": {"namespace": "argocd", "name": "shop"},
        "spec": {"syncPolicy": {"automated": {"selfHeal": true}}},
        "status": {
            "sync": {"status": "OutOfSync"}, "health": {"status": "Healthy"},
            "operationState": {"phase": "Succeeded", "operation": {"sync": {"selfHealAttemptsCount": 9}}},
            "resources": [{"group": "apps", "kind": "Deployment", "namespace": "shop", "name": "web", "status": "OutOfSync"}],
        },
    });
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("objects.json");
    let list = json!({"apiVersion": "v1", "kind": "List", "items": [deployment, app]});
    std::fs::write(&file, list.to_string()).unwrap();
    let dump = [
        "--dump",
        file.to_str().unwrap(),
        "--now",
        "2026-03-01T12:00:00Z",
    ];
    let found = run(
        folder.path(),
        &[&dump[..], &["diagnose", "app/shop", "-o", "json"]].concat(),
    )
    .await;
    handle(&found)["causes"][0].clone()
}

#[tokio::test]
async fn self_heal_conflict_names_the_other_field_manager() {
    let entry = |manager: &str, field: &str, time: &str| json!({"manager": manager, "time": time, "fieldsV1": {"f:spec": {field: {}}}});
    let recently = "2026-03-01T11:59:00Z";
    let long_ago = "2026-01-01T00:00:00Z";
    let argo = entry("argocd-controller", "f:template", "2026-03-01T11:58:00Z");
    for (other, expected) in [
        (
            entry("downscaler", "f:replicas", recently),
            ["downscaler", "spec.replicas"],
        ),
        (
            entry("reloader", "f:template", recently),
            ["reloader", "spec.template"],
        ),
        (
            entry("kubectl-edit", "f:replicas", long_ago),
            ["keeps reverting Deployment web", "likely"],
        ),
    ] {
        let cause = self_heal_cause(json!([argo, other])).await.to_string();
        assert!(expected.iter().all(|text| cause.contains(text)), "{cause}");
        assert_eq!(
            cause.contains("managedFields"),
            other["time"] == recently,
            "{cause}"
        );
    }
}
