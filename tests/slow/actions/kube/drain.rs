//! Draining several nodes together.

use redbutton::internal::gate::{
    OperationPlan, Outcome,
    operation::{NodeOperation, Operation},
};
use serde_json::Value;

use super::{World, actions};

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
async fn no_pod_is_evicted_before_all_nodes_are_cordoned() {
    let world = World::open().await;
    let admin = world.user("admin").await;
    let nodes = world.list("/api/v1/nodes").await;
    let drained = &nodes[..2];
    let mut plan = OperationPlan::new(Operation::Node(NodeOperation::Drain), "admin".into());
    let mut paths = Vec::new();
    for node in drained {
        plan.targets.push(actions::target(node, "Node"));
        let pod = pod_on(&world, node).await;
        paths.push(super::path(&pod, "/api/v1", "pods"));
        plan.evicted.push(vec![actions::target(&pod, "Pod")]);
    }
    let mut replaced = plan.clone();
    replaced.targets[1].uid = "00000000-0000-4000-8000-000000000000".into();
    let outcome = admin.execute(replaced).await;
    assert!(matches!(outcome, Outcome::Failed(_)), "{outcome:?}");
    assert!(world.get(&paths[0]).await.is_some());

    let outcome = admin.execute(plan).await;
    assert!(matches!(outcome, Outcome::Done(_)), "{outcome:?}");
    for path in &paths {
        assert!(world.get(path).await.is_none(), "{path}");
    }
    for node in world.list("/api/v1/nodes").await.iter().take(2) {
        assert_eq!(node["spec"]["unschedulable"], true);
    }
}
