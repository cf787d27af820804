//! Draining several nodes together.

use redbutton::redbutton::{Outcome, Plan, Verb};
use serde_json::Value;

use super::{World, act};

/// Returns a running pod of a Deployment on `node`.
async fn pod_on(world: &World, node: &Value) -> Value {
    let pods = world.list("/api/v1/pods").await;
    let is_there = |pod: &&Value| {
        pod["spec"]["nodeName"] == node["metadata"]["name"]
            && pod["metadata"]["ownerReferences"][0]["kind"] == "ReplicaSet"
            && pod["status"]["phase"] == "Running"
    };
    pods.iter().find(is_there).unwrap().clone()
}

#[tokio::test(flavor = "multi_thread")]
async fn no_blade_is_emptied_before_all_are_closed() {
    let world = World::open().await;
    let writer = world.writer("admin").await;
    let nodes = world.list("/api/v1/nodes").await;
    let blades = &nodes[..2];
    let mut plan = Plan {
        targets: blades.iter().map(|one| act::target(one, "Node")).collect(),
        cool_down_seconds: 0,
        ..Plan::new(Verb::Drain, "admin".into())
    };
    let mut paths = Vec::new();
    for blade in blades {
        let pod = pod_on(&world, blade).await;
        paths.push(super::path(&pod, "/api/v1", "pods"));
        plan.evicted.push(vec![act::target(&pod, "Pod")]);
    }
    let mut replaced = plan.clone();
    replaced.targets[1].uid = "00000000-0000-4000-8000-000000000000".into();
    let outcome = world.carry_out(&writer, replaced).await;
    assert!(matches!(outcome, Outcome::Failed(_)), "{outcome:?}");
    assert!(world.get(&paths[0]).await.is_some());

    let outcome = world.carry_out(&writer, plan).await;
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
    for path in &paths {
        assert!(world.get(path).await.is_none(), "{path}");
    }
    for blade in world.list("/api/v1/nodes").await.iter().take(2) {
        assert_eq!(blade["spec"]["unschedulable"], true);
    }
}
