//! Typed deletions on OpenShift.

use serde_json::json;

use super::explain::Objects;

#[test]
fn deleting_all_includes_routes_and_replica_sets() {
    let owner = json!({"kind": "ReplicaSet", "name": "web-1", "uid": "web-1", "controller": true});
    let objects = Objects(Vec::new())
        .add("apps/v1", "ReplicaSet", "shop/web-1", json!({}))
        .add(
            "v1",
            "Pod",
            "shop/web-1-a",
            json!({"metadata": {"ownerReferences": [owner]}}),
        )
        .add("v1", "Service", "shop/web", json!({}))
        .add(
            "route.openshift.io/v1",
            "Route",
            "shop/front",
            json!({"spec": {"to": {"kind": "Service", "name": "web"}}}),
        );
    for (kinds, do_others_stay) in [("pod,svc", true), ("all", false)] {
        let impact = objects
            .explain(&format!("oc delete {kinds} --all -n shop"))
            .to_string();
        for claim in ["creates a new pod", "may recreate", "the backend is lost"] {
            assert_eq!(impact.contains(claim), do_others_stay, "{claim}: {impact}");
        }
    }
}

#[test]
fn a_copied_csv_is_not_called_missing() {
    let objects = Objects(Vec::new())
        .add("v1", "Pod", "shop/web", json!({}))
        .add(
            "operators.coreos.com/v1alpha1",
            "ClusterServiceVersion",
            "operators/db.v1",
            json!({}),
        );
    let impact = objects.explain("oc delete csv db.v1 -n shop").to_string();
    assert!(
        impact.contains("OLM restores a copy") && !impact.contains("there is no"),
        "{impact}"
    );
}
