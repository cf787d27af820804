//! The lab's democratic-csi logs what the real one does.

use serde_json::Value;

use crate::{common::world::World, support::shared_lab};

const PODS: &str = "/api/v1/namespaces/democratic-csi/pods";

#[tokio::test(flavor = "multi_thread")]
async fn the_controller_echoes_its_requests_and_retries_its_failures() {
    let world = World::on(shared_lab::with_faults()).await;
    let selector = "labelSelector=app%3Dtruenas-nfs-democratic-csi-controller";
    let pods = world.list(&format!("{PODS}?{selector}")).await;
    let pod = pods[0]["metadata"]["name"].as_str().unwrap();
    let log = |container: &str| {
        let request = http::Request::get(format!("{PODS}/{pod}/log?container={container}"));
        world.client.request_text(request.body(Vec::new()).unwrap())
    };
    let driver = log("csi-driver").await.unwrap();
    let records: Vec<Value> = driver
        .lines()
        .map(|line| serde_json::from_str(line).unwrap())
        .collect();
    for (level, words) in [
        ("info", "MULTI_NODE_MULTI_WRITER"),
        ("info", "new response"),
        ("error", "handler error"),
    ] {
        let is_wanted = |record: &Value| {
            record["level"] == level && record["message"].to_string().contains(words)
        };
        assert!(records.iter().any(is_wanted), "{words}: {driver}");
    }
    let provisioner = log("external-provisioner").await.unwrap();
    let is_retry = |line: &str| line.starts_with('W') && line.ends_with("failure 3");
    assert!(provisioner.lines().any(is_retry), "{provisioner}");
}
