//! The keys of Sealed Secrets are watched where their controller runs, and a capture has them.

use std::process::Command;

use redbutton::internal::{
    domain::{LogBook, Profile, Time},
    insight::{diagnosis::DiagnosisInput, incidents::survey},
    inventory::SourceId,
    sources::kube::KubeSettings,
};
use serde_json::{Value, json};

use crate::{
    common::{run::Run, runbooks::runbooks, world::World},
    support::console::Console,
    support::watch::watch_cluster,
};

const CAUSE: &str = "sealing-key-gone";
const SECRETS: &str = "/api/v1/namespaces/default/secrets";
const KEY_VALUE: &str = "bWFkZS11cC1rZXktbWF0ZXJpYWw=";

fn key(name: &str) -> Value {
    let labels = json!({"sealedsecrets.bitnami.com/sealed-secrets-key": "active"});
    json!({"apiVersion": "v1", "kind": "Secret", "metadata": {"name": name, "labels": labels}, "data": {"tls.key": KEY_VALUE}})
}

/// A lab whose controller has two keys and one SealedSecret.
async fn world() -> World {
    let world = World::open().await;
    for name in ["sealed-secrets-keybbbbb", "sealed-secrets-keyccccc"] {
        world.create(SECRETS, key(name)).await;
    }
    let labels = json!({"app": "unsealer"});
    let container = json!({"name": "sealed-secrets-controller", "image": "example/controller:1"});
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [container]}});
    let spec = json!({"replicas": 1, "selector": {"matchLabels": labels}, "template": template});
    let controller = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "unsealer"}, "spec": spec});
    world
        .create("/apis/apps/v1/namespaces/default/deployments", controller)
        .await;
    let sealed = json!({"apiVersion": "bitnami.com/v1alpha1", "kind": "SealedSecret", "metadata": {"name": "login"}, "spec": {}});
    world
        .create(
            "/apis/bitnami.com/v1alpha1/namespaces/default/sealedsecrets",
            sealed,
        )
        .await;
    world
}

async fn run(world: &World, arguments: &[&str]) -> String {
    let folder = world.folder.path();
    let mut command = Command::new(env!("CARGO_BIN_EXE_redbutton"));
    command
        .args(arguments)
        .current_dir(folder)
        .env("KUBECONFIG", folder.join("kubeconfig"))
        .envs(["HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"].map(|name| (name, folder)))
        .env_remove("REDBUTTON_CONFIG");
    let running = tokio::task::spawn_blocking(move || Run::of(&mut command));
    running.await.unwrap().stdout
}

fn has_incident(console: &Console) -> bool {
    let scan = survey(&DiagnosisInput {
        inventory: &console.inventory,
        logs: &LogBook::new(),
        runbooks: runbooks(),
        profile: &Profile::default(),
        now: Time::now(),
    });
    scan.incidents
        .iter()
        .any(|incident| incident.cause == CAUSE)
}

#[tokio::test(flavor = "multi_thread")]
async fn a_watch_sees_one_of_two_keys_go_and_come_back() {
    let world = world().await;
    let settings = KubeSettings {
        kubeconfig: Some(world.folder.path().join("kubeconfig")),
        ..KubeSettings::default()
    };
    let mut console = Console::spawn(SourceId::Kube, |tx| async move {
        let _source = watch_cluster(settings, tx.clone());
        tx.closed().await;
    });
    let is_watched = |console: &Console| {
        let inventory = &console.inventory;
        let mut pods = inventory.pods.in_namespace("default");
        pods.any(|pod| pod.meta.name().starts_with("unsealer") && pod.phase == "Running")
            && format!("{inventory:?}").contains("keyccccc")
    };
    console.wait_until("the keys are listed", is_watched).await;
    assert!(!has_incident(&console));

    let request = http::Request::delete(format!("{SECRETS}/sealed-secrets-keybbbbb"));
    let request = request.body(Vec::new()).unwrap();
    world.client.request_text(request).await.unwrap();
    console.wait_until("the key is missed", has_incident).await;
    world.create(SECRETS, key("sealed-secrets-keybbbbb")).await;
    console
        .wait_until("the key is back", |console| !has_incident(console))
        .await;
    assert!(!format!("{:?}", console.inventory).contains(KEY_VALUE));
}

#[tokio::test(flavor = "multi_thread")]
async fn a_capture_has_the_keys_but_not_their_values() {
    let world = world().await;
    run(&world, &["capture", "captured"]).await;
    let details = world.folder.path().join("captured/details.json");
    assert!(
        !std::fs::read_to_string(details)
            .unwrap()
            .contains(KEY_VALUE)
    );
    let delete =
        "kubectl delete secret -n default -l sealedsecrets.bitnami.com/sealed-secrets-key=active";
    for source in [&[][..], &["--dump", "captured"]] {
        let arguments = [source, &["run", "--explain", "--impact", "--", delete]].concat();
        let printed = run(&world, &arguments).await;
        let keys = "sealing keys default/sealed-secrets-keybbbbb, default/sealed-secrets-keyccccc";
        assert!(printed.contains(keys), "{printed}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn keys_that_may_not_be_listed_are_not_checked() {
    let world = world().await;
    let arguments = [
        "--context",
        "viewer",
        "diagnose",
        "deploy/unsealer",
        "-n",
        "default",
    ];
    let printed = run(&world, &arguments).await;
    assert!(
        printed.contains("cannot list secrets in default"),
        "{printed}"
    );
    assert!(!printed.contains(CAUSE), "{printed}");
}
