//! Whether the dialog of a drain says that a PDB will stop it.

use redbutton::internal::{
    domain::ObjectRef,
    gate::{
        OperationPlan,
        operation::{NodeOperation, Operation},
    },
};
use serde_json::{Value, json};

use super::{cluster, has_impact, losses, object, planned};

fn node(name: &str, cpu: &str) -> Value {
    let size = json!({"cpu": cpu, "memory": "8Gi", "pods": "10"});
    let status = json!({"allocatable": size, "conditions": [{"type": "Ready", "status": "True"}]});
    object("v1", "Node", ("", name), json!({"status": status}))
}

fn budget(name: &str, desired: usize, pods: usize) -> Value {
    let status = json!({"disruptionsAllowed": pods - desired, "currentHealthy": pods, "desiredHealthy": desired, "expectedPods": pods});
    let spec = json!({"minAvailable": desired, "selector": {"matchLabels": {"app": "redis"}}});
    let fields = json!({"spec": spec, "status": status});
    object("policy/v1", "PodDisruptionBudget", ("db", name), fields)
}

/// Drains nodes of a cluster in which a pod that requests one core runs on each of `homes`.
fn drain(drained: &[&str], homes: &[&str], mut items: Vec<Value>) -> OperationPlan {
    items.extend(homes.iter().enumerate().map(|(number, home)| {
        let container = json!({"name": "app", "resources": {"requests": {"cpu": "1"}}});
        let status = json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}], "containerStatuses": [{"name": "app", "ready": true}]});
        let fields = json!({"spec": {"nodeName": home, "containers": [container]}, "status": status});
        let mut pod = object("v1", "Pod", ("db", &format!("redis-{number}")), fields);
        pod["metadata"]["labels"] = json!({"app": "redis"});
        pod["metadata"]["ownerReferences"] =
            json!([{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "redis", "uid": "redis", "controller": true}]);
        pod
    }));
    let nodes = Vec::from_iter(drained.iter().map(|name| ObjectRef::new("Node", "", name)));
    planned(
        &cluster(items),
        Operation::Node(NodeOperation::Drain),
        &nodes,
    )
}

#[test]
fn a_pdb_stops_the_drain_if_too_few_replacements_can_start() {
    let plan = drain(
        &["a"],
        &["a", "a"],
        vec![node("a", "4"), budget("redis", 1, 2)],
    );
    assert_eq!(
        losses(&plan)[0],
        "the drain will not finish: no replacement can start, so PDB db/redis keeps 1 of its 2 pods here"
    );
}

#[test]
fn a_pdb_only_paces_a_drain_whose_pods_fit_elsewhere() {
    let items = vec![node("a", "4"), node("b", "4"), budget("redis", 1, 2)];
    let plan = drain(&["a"], &["a", "a"], items);
    assert!(!has_impact(&plan, "not finish"), "{:#?}", plan.impact);
    assert!(has_impact(&plan, "allows 1 of its 2 pods here"));
}

#[test]
fn a_pod_that_stays_down_within_the_budget_does_not_stop_the_drain() {
    let items = || vec![node("a", "1"), node("b", "1"), budget("redis", 1, 2)];
    assert!(!has_impact(
        &drain(&["a"], &["a", "b"], items()),
        "not finish"
    ));
    let both = drain(&["a", "b"], &["a", "b"], items());
    assert!(has_impact(&both, "the drain will not finish"));
}

#[test]
fn a_pdb_without_any_allowance_is_certain_unless_an_operator_owns_it() {
    let strict = budget("redis", 1, 1);
    let plan = drain(
        &["a"],
        &["a"],
        vec![node("a", "4"), node("b", "4"), strict.clone()],
    );
    assert_eq!(
        losses(&plan),
        ["the drain will not finish: PDB db/redis allows no eviction of redis-0"]
    );
    let mut owned = strict;
    owned["metadata"]["ownerReferences"] = json!([{"apiVersion": "example.com/v1", "kind": "Database", "name": "main", "uid": "main", "controller": true}]);
    let plan = drain(&["a"], &["a"], vec![node("a", "4"), node("b", "4"), owned]);
    assert!(losses(&plan).is_empty() && has_impact(&plan, "main steps in"));
}

#[test]
fn a_pod_with_two_pdbs_cannot_be_evicted() {
    let items = vec![
        node("a", "4"),
        node("b", "4"),
        budget("one", 1, 2),
        budget("two", 1, 2),
    ];
    let plan = drain(&["a"], &["a", "b"], items);
    assert!(losses(&plan)[0].contains("both PDB db/one and PDB db/two"));
}
