//! From a diagnosis in the console to a synced commit.

use std::io::Write;

use serde_json::{Value, json};
use tokio::task::block_in_place;

use super::{
    app::TestApp,
    console::{home, start},
    server::ArgoCd,
};
use crate::{
    common::pty::{BREAK, ESC},
    real::cluster::until,
};

const SERVICE_FILE: &str = "base/service.yaml";
pub(super) const SERVICE: &str = "apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector:
    app: webb # the pods
  ports:
    - port: 80
      targetPort: 8080
";
pub(super) const DEPLOYMENT: &str = "apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 1
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      nodeName: node
      containers:
        - name: app
          image: registry.example/app:1
          ports: [{containerPort: 8080}]
";
pub(super) const FILES: [(&str, &str); 4] = [
    (SERVICE_FILE, SERVICE),
    ("base/deployment.yaml", DEPLOYMENT),
    (
        "base/kustomization.yaml",
        "resources: [deployment.yaml, service.yaml]\n",
    ),
    (
        "overlays/prod/kustomization.yaml",
        "namePrefix: prod-\nresources: [../../base]\n",
    ),
];

#[tokio::test(flavor = "multi_thread")]
async fn a_wrong_selector_in_a_kustomize_base_is_fixed_from_the_console() {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let ready = json!({"conditions": [{"type": "Ready", "status": "True"}]});
    let node = json!({"metadata": {"name": "node"}, "status": ready});
    argo.cluster.create("/api/v1/nodes", node).await;
    let app = TestApp::with_files(&argo, "shop", "overlays/prod", &FILES).await;
    start_the_pod(&argo).await;
    let home = home(&argo, true);
    let progress = home.path().join("PROGRESS.md");
    std::fs::write(&progress, "# Progress\n").unwrap();
    let config = home.path().join("redbutton/config.toml");
    let mut config = std::fs::File::options().append(true).open(config).unwrap();
    let url = app.git(&["remote", "get-url", "origin"]);
    let checkout = app.checkout();
    writeln!(
        config,
        "[[repository]]\nurl = {url:?}\ncheckout = {checkout:?}"
    )
    .unwrap();
    writeln!(config, "[journal]\nprogress = {progress:?}").unwrap();
    let remote_head = || app.git(&["ls-remote", "origin", "main"]);
    let before = remote_head();

    let mut screen = start(&argo, home.path(), &[]);
    block_in_place(|| {
        screen.wait("prod-web");
        screen.row("svc", "prod-web");
        screen.send("d");
        screen.wait("f fix");
        screen.send("f");
        screen.wait("c commits");
        screen.wait_tray("base/service.yaml:7");
        screen.wait_tray("7 + app: web # the pods");
        screen.send("c");
        screen.proceed();
        screen.wait("p pushes");
        assert_eq!(remote_head(), before);
        screen.send("p");
        screen.proceed();
        // Nothing tells this Argo CD about a push.
        screen.wait("has not seen it");
        assert!(screen.text().contains("· not yet"));
        screen.send("r");
        screen.wait("syncs only by hand");
        screen.send("s");
        screen.wait("enter review");
        screen.send("\r");
        // Neither the push nor this sync deletes anything, so the glass stays closed.
        screen.proceed();
        screen.wait("Argo CD app shop synced");
        screen.wait_tray("Works ● the incident is resolved");
        screen.send("W");
        screen.wait("append it");
        screen.send(BREAK);
        screen.wait("noted");

        screen.row("deploy", "prod-web");
        screen.choose("scale to 2");
        screen.wait_in_dialog("change base/deployment.yaml:6");
        screen.wait_in_dialog("will set the number of replicas back to 1 at the next sync");
        screen.send(ESC);
    });
    let service = app.live("services", "prod-web").await.unwrap();
    assert_eq!(service["spec"]["selector"], json!({"app": "web"}));
    assert!(remote_head().starts_with(&app.git(&["rev-parse", "HEAD"])));
    assert_eq!(app.git(&["diff", "--name-only", "HEAD~"]), SERVICE_FILE);
    let fixed = std::fs::read_to_string(checkout.join(SERVICE_FILE)).unwrap();
    assert_eq!(fixed, SERVICE.replace("webb", "web"));
    let entry = std::fs::read_to_string(progress).unwrap();
    assert!(
        entry.contains("synced by Argo CD, incident resolved"),
        "{entry}"
    );
}

/// Starts the pod in the namespace `shop`.
pub(super) async fn start_the_pod(argo: &ArgoCd) {
    start_the_pod_in(argo, "shop").await;
}

/// Reports the Deployment's pod as ready, as a kubelet would.
pub(super) async fn start_the_pod_in(argo: &ArgoCd, namespace: &str) {
    let list = format!("/api/v1/namespaces/{namespace}/pods");
    let name = until("the pod", async || {
        let pods = argo.get(&list).await.unwrap_or(Value::Null);
        let name = pods["items"][0]["metadata"]["name"].as_str();
        name.map(str::to_owned).ok_or_else(|| pods.to_string())
    })
    .await;
    let status = json!({
        "phase": "Running",
        "podIP": "10.1.0.2",
        "podIPs": [{"ip": "10.1.0.2"}],
        "conditions": [{"type": "Ready", "status": "True"}],
        "containerStatuses": [{
            "name": "app", "image": "registry.example/app:1", "imageID": "",
            "ready": true, "restartCount": 0, "state": {"running": {}},
        }],
    });
    argo.patch(&format!("{list}/{name}/status"), json!({"status": status}))
        .await;
}
