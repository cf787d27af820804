//! Tests what a diagnosis reads on demand from the lab, and that a capture keeps it.

use std::path::Path;

use serde_json::{Value, json};

use crate::common::world::World;

const PASSWORD: &str = "Made4Up5Value6";
const ERROR: &str = "ERROR could not write order: No space left on device\n";

/// Adds two ready pods. `shop` has a ConfigMap that names the Service of `orders`, and a Secret.
async fn world_with_shop() -> World {
    let world = World::open().await;
    let meta = |name: &str| json!({"namespace": "media", "name": name, "uid": name, "labels": {"app": name}});
    let pod = |name: &str, env_from: Value| {
        let running = json!({"running": {"startedAt": jiff::Timestamp::now()}});
        json!({
            "apiVersion": "v1", "kind": "Pod", "metadata": meta(name),
            "spec": {"nodeName": "elsewhere", "containers": [{"name": "app", "image": "app:1", "envFrom": env_from}]},
            "status": {
                "phase": "Running",
                "conditions": [{"type": "Ready", "status": "True"}],
                "containerStatuses": [{"name": "app", "ready": true, "state": running}],
            },
        })
    };
    let url = format!("postgres://shop:{PASSWORD}@orders:5432/shop");
    let port = json!({"port": 5432, "targetPort": 5432});
    world.lab.bring_in(&[
        pod("shop", json!([{"configMapRef": {"name": "shop"}}, {"secretRef": {"name": "shop"}}])),
        pod("orders", json!([])),
        json!({"apiVersion": "v1", "kind": "Service", "metadata": meta("orders"), "spec": {"selector": {"app": "orders"}, "ports": [port]}}),
        json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": meta("shop"), "data": {"DATABASE_URL": url}}),
        json!({"apiVersion": "v1", "kind": "Secret", "metadata": meta("shop"), "data": {"token": "TWFkZTRVcDVWYWx1ZTY="}}),
    ]);
    world.lab.set_log("media", "shop", "app", "INFO started\n");
    world
}

async fn run(folder: &Path, arguments: &[&str]) -> String {
    let output = tokio::process::Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args(arguments)
        .env("KUBECONFIG", folder.join("kubeconfig"))
        .env("REDBUTTON_CONFIG", folder.join("config.toml"))
        .env("XDG_STATE_HOME", folder)
        .env("XDG_CONFIG_HOME", folder)
        .env("HOME", folder)
        .output();
    String::from_utf8(output.await.unwrap().stdout).unwrap()
}

fn not_read(text: &str) -> Vec<&str> {
    let lines = text
        .lines()
        .filter_map(|line| line.split_once("? Not looked at: "));
    lines.map(|(_, rest)| rest).collect()
}

#[tokio::test(flavor = "multi_thread")]
async fn no_fault_found_lists_what_was_not_read() {
    let world = world_with_shop().await;
    let folder = world.folder.path();
    let subject = ["diagnose", "pod/media/shop"];
    // The log of `orders` is asked for because the ConfigMap names it, and the lab has none.
    let text = run(folder, &subject).await;
    assert!(text.contains("No fault found"), "{text}");
    let gaps = not_read(&text);
    assert_eq!(gaps.len(), 2, "{text}");
    assert!(gaps[0].starts_with("the log of orders/app"), "{text}");
    assert_eq!(
        gaps[1],
        "the values of Secret shop  they are read only with --read-secrets"
    );

    world
        .lab
        .set_log("media", "orders", "app", "INFO started\n");
    let text = run(folder, &[&subject[..], &["--read-secrets"]].concat()).await;
    assert!(
        text.contains("No fault found") && not_read(&text).is_empty(),
        "{text}"
    );
    let as_viewer = ["--read-secrets", "--context", "viewer"];
    let text = run(folder, &[&subject[..], &as_viewer].concat()).await;
    assert_eq!(
        not_read(&text),
        ["the values of Secret shop  forbidden: cannot get secrets"]
    );
}

#[tokio::test(flavor = "multi_thread")]
async fn a_report_finds_a_fault_that_only_the_log_of_a_ready_pod_shows() {
    let world = world_with_shop().await;
    let folder = world.folder.path();
    let now = format!("--now={}", jiff::Timestamp::now());
    let report = [now.as_str(), "report", "-n", "media", "-o", "json"];
    let lists_shop = |json: &str| {
        let report: Value = serde_json::from_str(json).unwrap();
        report["troubles"].to_string().contains("/shop\"")
    };
    let quiet = run(folder, &report).await;
    assert!(!lists_shop(&quiet), "{quiet}");
    // The lab has no log of `orders`.
    assert!(quiet.contains("ready workload"), "{quiet}");

    world
        .lab
        .set_log("media", "shop", "app", &ERROR.repeat(2000));
    let failing = run(folder, &report).await;
    assert!(lists_shop(&failing), "{failing}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_ready_pod_that_logs_errors_is_found_live_and_in_a_capture() {
    let world = world_with_shop().await;
    let folder = world.folder.path();
    // However long the commands take, the error has not stopped.
    let now = format!("--now={}", jiff::Timestamp::now());
    world
        .lab
        .set_log("media", "shop", "app", &ERROR.repeat(2000));
    world
        .lab
        .set_log("media", "orders", "app", "INFO started\n");
    let capture = folder.join("capture");
    let dump = capture.to_str().unwrap();
    run(folder, &["capture", dump, "--read-secrets"]).await;

    let log = std::fs::read_to_string(capture.join("logs/media/shop/app.log")).unwrap();
    assert_eq!(log.lines().count(), 2000);
    assert!(
        log.split(' ')
            .next()
            .unwrap()
            .parse::<jiff::Timestamp>()
            .is_ok()
    );
    let details = std::fs::read_to_string(capture.join("details.json")).unwrap();
    assert!(
        details.contains("postgres://shop:***@orders:5432/shop"),
        "{details}"
    );
    assert!(details.contains("\"digest\""), "{details}");
    assert!(
        !details.contains(PASSWORD) && !details.contains("TWFkZTRV"),
        "{details}"
    );

    let mut answers = Vec::new();
    for source in [&["--read-secrets", &now][..], &["--dump", dump, &now]] {
        let list = run(folder, &[source, &["diagnose", "-n", "media"]].concat()).await;
        assert!(list.contains("could not write order"), "{list}");
        let json = run(
            folder,
            &[source, &["diagnose", "pod/media/shop", "-o", "json"]].concat(),
        )
        .await;
        let diagnosis: Value = serde_json::from_str(&json).unwrap();
        assert_eq!(diagnosis["fault"], true, "{json}");
        let cause = &diagnosis["causes"][0];
        answers.push(json!([cause["id"], cause["object"], cause["confidence"]]));
    }
    assert_eq!(answers[0], answers[1]);
}
