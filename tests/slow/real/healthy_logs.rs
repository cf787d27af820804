//! No runbook finds a cause in what healthy servers log.

use serde_json::json;

use super::{argocd::server::ArgoCd, monitoring::servers::Programs};
use crate::support::healthy_logs::assert_no_cause_in;

#[tokio::test(flavor = "multi_thread")]
async fn the_control_plane_and_argo_cd_log_no_cause() {
    if let Some(argo) = ArgoCd::start().await {
        assert_no_cause_in(argo.cluster.folder.path(), 7);
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn prometheus_and_alertmanager_log_no_cause() {
    let Some(programs) = Programs::find() else {
        return;
    };
    let folder = tempfile::tempdir().unwrap();
    let routes = json!({"route": {"receiver": "none"}, "receivers": [{"name": "none"}]});
    let _prometheus = programs.prometheus(folder.path(), &json!({})).await;
    let _alertmanager = programs.alertmanager(folder.path(), &routes).await;
    assert_no_cause_in(folder.path(), 2);
}
