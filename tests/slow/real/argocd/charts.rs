//! From an incident to a synced commit, for charts that come from a Helm repository.

use std::io::Write;

use serde_json::json;
use tokio::task::block_in_place;

use super::{
    app::TestApp,
    console::{home, start},
    fix::{DEPLOYMENT, SERVICE, start_the_pod},
    server::ArgoCd,
};
use crate::support::charts::ChartRepository;

#[tokio::test(flavor = "multi_thread")]
async fn a_chart_in_a_kustomization_is_fixed_from_the_console() {
    fix_the_selector(ChartRepository::kustomization).await;
}

#[tokio::test(flavor = "multi_thread")]
async fn a_wrapper_chart_is_fixed_from_the_console() {
    fix_the_selector(ChartRepository::wrapper).await;
}

async fn fix_the_selector(layout: fn(&ChartRepository, &str) -> [(&'static str, String); 2]) {
    let Some(argo) = ArgoCd::start().await else {
        return;
    };
    let settings = json!({"data": {"kustomize.buildOptions": "--enable-helm"}});
    argo.patch("/api/v1/namespaces/argocd/configmaps/argocd-cm", settings)
        .await;
    let ready = json!({"conditions": [{"type": "Ready", "status": "True"}]});
    let node = json!({"metadata": {"name": "node"}, "status": ready});
    argo.cluster.create("/api/v1/nodes", node).await;
    let service = SERVICE.replace("webb", "{{ .Values.selector.app }}");
    let charts = ChartRepository::start("selector: {}\n", &format!("{service}---\n{DEPLOYMENT}"));
    let files = layout(&charts, "webb");
    let files = files.each_ref().map(|(file, text)| (*file, text.as_str()));
    let app = TestApp::with_files(&argo, "shop", "app", &files).await;
    start_the_pod(&argo).await;
    let home = home(&argo, true);
    let config = home.path().join("redbutton/config.toml");
    let mut config = std::fs::File::options().append(true).open(config).unwrap();
    let url = app.git(&["remote", "get-url", "origin"]);
    let checkout = app.checkout();
    let entry = format!("[[repository]]\nurl = {url:?}\ncheckout = {checkout:?}");
    writeln!(config, "{entry}").unwrap();

    let mut screen = start(&argo, home.path(), &[]);
    block_in_place(|| {
        screen.wait("web");
        screen.row("svc", "web");
        screen.send("d");
        screen.wait("f fix");
        screen.send("f");
        screen.wait("F pull the chart");
        screen.send("F");
        screen.wait("c commits");
        screen.send("c");
        screen.proceed();
        screen.wait("p pushes");
        screen.send("p");
        screen.proceed();
        screen.wait("has not seen it");
        screen.send("r");
        screen.wait("syncs only by hand");
        screen.send("s");
        screen.wait("enter review");
        screen.send("\r");
        // Neither the push nor this sync deletes anything, so the glass stays closed.
        screen.proceed();
        screen.wait("Argo CD app shop synced");
        screen.wait_tray("Works ● the incident is resolved");
    });
    let service = app.live("services", "web").await.unwrap();
    assert_eq!(service["spec"]["selector"], json!({"app": "web"}));
    assert_eq!(
        app.git(&["diff", "--name-only", "HEAD~"]),
        "app/values.yaml"
    );
    assert_eq!(app.git(&["status", "--porcelain", "--ignored"]), "");
}
