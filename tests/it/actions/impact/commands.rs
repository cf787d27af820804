//! Tests that typed commands report the same impact as the menus and require the same confirmation
//! text.

use std::{collections::BTreeMap, sync::Arc};

use redbutton::internal::{
    domain::{Guest, ObjectRef, Profile, PveState, Snapshot, Time},
    gate::{
        OperationPlan, Refusal, Tier,
        command::{judge_line, plan_command},
        operation::{GuestOperation, NodeOperation, Operation, PodOperation, WorkloadOperation},
    },
    inventory::Inventory,
    journal::Registry,
};
use serde_json::{Value, json};

use super::{claim, cluster, has_impact, losses, object};

pub fn planned(inventory: &Inventory, line: &str) -> Result<OperationPlan, Refusal> {
    let classification = judge_line(line, &Registry::default());
    let plan = plan_command(&classification, inventory, &Profile::default(), Time::now());
    plan.unwrap_or_else(|| panic!("no plan for {line}"))
}

/// Returns a pod on `node` that has a controller and uses a PVC.
fn pod_using_pvc(name: &str, node: &str, claim: &str) -> Value {
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]);
    let spec =
        json!({"nodeName": node, "containers": [{"name": "a", "image": "a"}], "volumes": volumes});
    let status = json!({"phase": "Running"});
    let mut pod = object(
        "v1",
        "Pod",
        ("db", name),
        json!({"spec": spec, "status": status}),
    );
    pod["metadata"]["ownerReferences"] = json!([{"apiVersion": "apps/v1", "kind": "StatefulSet", "name": "pg", "uid": "uid-pg", "controller": true}]);
    pod
}

fn stateful_set(replicas: u8, claim: &str) -> Value {
    let volumes = json!([{"name": "data", "persistentVolumeClaim": {"claimName": claim}}]);
    let template =
        json!({"spec": {"containers": [{"name": "a", "image": "a"}], "volumes": volumes}});
    let spec = json!({"replicas": replicas, "template": template});
    object(
        "apps/v1",
        "StatefulSet",
        ("db", "pg"),
        json!({"spec": spec}),
    )
}

#[test]
fn objects_deleted_by_namespace_label_or_all_are_listed_by_name() {
    let [mut web, volume] = claim("web");
    web["metadata"]["labels"] = json!({"app": "web"});
    let mut items = vec![web, volume, stateful_set(1, "data")];
    items.extend(claim("data"));
    items.push(object("v1", "Namespace", ("", "db"), json!({})));
    let inventory = cluster(items);
    let plan = planned(&inventory, "kubectl delete ns db").unwrap();
    assert_eq!(
        (plan.tier, &*plan.needs().typed),
        (Tier::Catastrophe, "lose the data of db")
    );
    for expected in ["1 workload: pg", "PVC db/web: 10 Gi", "PVC db/data: 10 Gi"] {
        assert!(has_impact(&plan, expected), "{expected}: {plan:?}");
    }
    let all = planned(&inventory, "oc delete pvc --all -n db").unwrap();
    assert_eq!(all.needs().typed, "lose the data of data and 1 more");
    let some = planned(&inventory, "oc delete pvc -l app=web -n db").unwrap();
    assert_eq!(some.needs().typed, "lose the data of web");
    let none = planned(&inventory, "oc delete pvc --all -n other");
    assert!(matches!(none, Err(Refusal::Unseen(_))), "{none:?}");
}

#[test]
fn deleting_an_application_deletes_its_resources_only_if_it_cascades() {
    let status = json!({"resources": [{"kind": "PersistentVolumeClaim", "namespace": "db", "name": "data", "status": "Synced"}]});
    let spec = json!({"destination": {"server": "https://kubernetes.default.svc"}});
    let mut app = object(
        "argoproj.io/v1alpha1",
        "Application",
        ("argocd", "all"),
        json!({"spec": spec, "status": status}),
    );
    let mut confirmation_for = |finalizers: Value, line: &str| {
        app["metadata"]["finalizers"] = finalizers;
        let mut items = vec![app.clone()];
        items.extend(claim("data"));
        planned(&cluster(items), line).unwrap().needs().typed
    };
    let lost = "lose the data of all";
    let cascades = json!(["resources-finalizer.argocd.argoproj.io"]);
    let typed = "kubectl delete app all -n argocd";
    assert_eq!(confirmation_for(cascades, typed), lost);
    assert_eq!(confirmation_for(json!([]), typed), "all");
    assert_eq!(confirmation_for(json!([]), "argocd app delete all"), lost);
    assert_eq!(
        confirmation_for(json!([]), "argocd app delete all --cascade=false"),
        "all"
    );
}

#[test]
fn removing_the_last_pod_of_a_terminating_pvc_loses_its_data() {
    let [mut marked, volume] = claim("data");
    marked["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
    let mut items = vec![
        marked,
        volume,
        stateful_set(2, "data"),
        pod_using_pvc("pg-0", "n1", "data"),
    ];
    items.push(object("v1", "Node", ("", "n1"), json!({})));
    let one_pod = cluster(items.clone());
    items.push(pod_using_pvc("pg-1", "n2", "data"));
    let two_pods = cluster(items);
    let expected = "PVC db/data is Terminating, and is deleted with its last pod";
    let pod = ("Pod", "db", "pg-0");
    let node = ("Node", "", "n1");
    let set = ("StatefulSet", "db", "pg");
    for (action, (kind, namespace, name), is_last_of_two) in [
        (Operation::Pod(PodOperation::Delete), pod, false),
        (Operation::Pod(PodOperation::Evict), pod, false),
        (Operation::Node(NodeOperation::Drain), node, false),
        (Operation::Workload(WorkloadOperation::Restart), set, true),
        (Operation::Workload(WorkloadOperation::Scale(0)), set, true),
    ] {
        let objects = [ObjectRef::new(kind, namespace, name)];
        let plan = super::planned(&one_pod, action, &objects);
        assert!(has_impact(&plan, expected), "{action:?}: {plan:?}");
        assert!(
            plan.needs().typed.starts_with("lose the data of"),
            "{action:?}"
        );
        let plan = super::planned(&two_pods, action, &objects);
        assert_eq!(
            has_impact(&plan, expected),
            is_last_of_two,
            "{action:?}: {plan:?}"
        );
    }
}

#[test]
fn a_drain_that_kubectl_would_refuse_is_planned_as_a_cordon() {
    let mut pod = pod_using_pvc("agent", "n1", "data");
    pod["metadata"]["ownerReferences"][0]["kind"] = json!("DaemonSet");
    let inventory = cluster(vec![pod, object("v1", "Node", ("", "n1"), json!({}))]);
    let plan = planned(&inventory, "kubectl drain n1").unwrap();
    assert_eq!(
        (plan.operation, &*plan.needs().typed),
        (Operation::Node(NodeOperation::Cordon), "n1")
    );
    assert!(has_impact(
        &plan,
        "--ignore-daemonsets is missing for 1 pod of DaemonSets"
    ));
    let plan = planned(&inventory, "kubectl drain n1 --ignore-daemonsets").unwrap();
    assert_eq!(plan.operation, Operation::Node(NodeOperation::Drain));
    assert!(has_impact(&plan, "until it is uncordoned"), "{plan:?}");
}

#[test]
fn deleting_managed_pods_needs_their_count_and_unmanaged_pods_also_a_name() {
    let mut items = vec![
        pod_using_pvc("pg-0", "n1", "data"),
        pod_using_pvc("pg-1", "n1", "data"),
    ];
    let both = "oc delete pod pg-0 pg-1 -n db";
    let plan = planned(&cluster(items.clone()), both).unwrap();
    assert_eq!((plan.tier, &*plan.needs().typed), (Tier::Disrupt, "2 pods"));
    // This pod has no controller, so it will not be recreated.
    items[1]["metadata"]["ownerReferences"] = json!([]);
    let plan = planned(&cluster(items), both).unwrap();
    assert_eq!(
        (plan.tier, &*plan.needs().typed),
        (Tier::Catastrophe, "pg-0 2")
    );
}

#[test]
fn the_pvc_of_a_workload_scaled_to_zero_is_reported_as_needed() {
    let mut items = vec![stateful_set(0, "data")];
    items.extend(claim("data"));
    let plan = planned(&cluster(items), "oc delete pvc data -n db").unwrap();
    let needed = "StatefulSet pg needs it when it runs again";
    assert!(has_impact(&plan, needed), "{plan:?}");
}

#[test]
fn a_guest_is_found_by_its_id_and_destroying_it_is_refused() {
    let snapshot = Snapshot {
        name: "old".into(),
        at: Some(Time::UNIX_EPOCH),
        ..Snapshot::default()
    };
    let guest = Guest {
        id: 211,
        name: "dns".into(),
        status: "running".into(),
        snapshots: Some(vec![snapshot]),
        ..Guest::default()
    };
    let state = PveState {
        guests: vec![guest],
        ..PveState::default()
    };
    let mut inventory = Inventory::new();
    inventory.proxmox = Arc::new(BTreeMap::from([("pve".into(), Arc::new(state))]));
    for (line, action, tier) in [
        (
            "pct stop 211",
            Operation::Guest(GuestOperation::Stop),
            Tier::Destroy,
        ),
        (
            "ssh root@pve pct reboot 211",
            Operation::Guest(GuestOperation::Reboot),
            Tier::Disrupt,
        ),
        (
            "pct rollback 211 old",
            Operation::Guest(GuestOperation::Rollback(0)),
            Tier::Catastrophe,
        ),
        (
            "pvesh create /nodes/pve/lxc/211/status/stop",
            Operation::Guest(GuestOperation::Stop),
            Tier::Destroy,
        ),
    ] {
        let plan = planned(&inventory, line).unwrap();
        assert_eq!((plan.operation, plan.tier), (action, tier), "{line}");
        assert!(
            losses(&plan).len() < 2 && has_impact(&plan, "211 dns"),
            "{line}"
        );
    }
    for (option, final_state) in [
        ("", "left stopped"),
        ("--start 0", "left stopped"),
        ("--start=1", "started again"),
    ] {
        let plan = planned(&inventory, &format!("pct rollback 211 old {option}")).unwrap();
        assert!(has_impact(&plan, final_state), "{option}");
    }
    for line in ["pct destroy 211", "pvesh delete /nodes/pve/lxc/211"] {
        let refused = planned(&inventory, line);
        assert!(matches!(refused, Err(Refusal::Elsewhere(..))), "{line}");
    }
}
