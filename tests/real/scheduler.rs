//! Placement against the real kube-scheduler.

use serde_json::{Value, json};

use crate::cluster::{Cluster, assets, until};

const JSON: &str = "application/json";

#[tokio::test(flavor = "multi_thread")]
async fn the_pod_of_a_deployment_is_created_and_scheduled() {
    let Some(assets) = assets(&["kube-controller-manager", "kube-scheduler"]) else {
        return;
    };
    let cluster = Cluster::start(&assets).await;
    let cluster = cluster
        .with_scheduler()
        .await
        .with_controller_manager()
        .await;
    let node = json!({"metadata": {"name": "a"}, "status": {"allocatable": {"pods": "10"}}});
    cluster.create("/api/v1/nodes", node).await;
    let labels = json!({"app": "web"});
    let spec = json!({"containers": [crate::container()], "tolerations": [{"operator": "Exists"}]});
    let web = json!({"metadata": {"name": "web"}, "spec": {"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec}}});
    cluster
        .create("/apis/apps/v1/namespaces/default/deployments", web)
        .await;
    let node = until("no pod is scheduled", async || {
        let pods = cluster
            .ask("GET", "/api/v1/pods", JSON, &Value::Null)
            .await?;
        let node = pods["items"][0]["spec"]["nodeName"].as_str();
        node.map(str::to_owned).ok_or_else(|| pods.to_string())
    })
    .await;
    assert_eq!(node, "a");
}
