//! Labs that start from one scenario.

use redbutton::internal::lab::{Options, Scenario};
use serde_json::json;

use crate::common::world::World;

#[tokio::test]
async fn a_copy_has_the_same_objects_and_none_of_the_changes_of_another() {
    const MAPS: &str = "/api/v1/namespaces/homer/configmaps";
    const DEPLOYMENT: &str = "/apis/apps/v1/namespaces/homer/deployments/homer";
    let scenario = Scenario::build(&Options::default()).unwrap();
    let start = async || World::on(scenario.clone().start().await.unwrap().into()).await;
    let earlier = start().await;
    let changed = start().await;
    let before = changed.get(DEPLOYMENT).await.unwrap();

    changed
        .create(MAPS, json!({"metadata": {"name": "new"}}))
        .await;
    let patch = http::Request::patch(DEPLOYMENT)
        .header("content-type", "application/merge-patch+json")
        .body(br#"{"spec": {"replicas": 7}}"#.to_vec());
    changed.client.request_text(patch.unwrap()).await.unwrap();
    assert_eq!(
        changed.get(DEPLOYMENT).await.unwrap()["spec"]["replicas"],
        7
    );

    for other in [earlier, start().await] {
        assert_eq!(other.get(DEPLOYMENT).await.unwrap()["spec"], before["spec"]);
        assert_eq!(other.get(&format!("{MAPS}/new")).await, None);
    }
}
