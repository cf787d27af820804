//! Tests the losses that are reported for a change before it is confirmed.

use crate::common::{dump::now, render, screen};
mod argocd;
mod backups;
mod budgets;
mod cascade;
mod changes;
mod commands;
mod confirmation;
mod copies;
mod everyday;
mod explain;
mod files;
mod first_view;
mod openshift;
mod operators;
mod pushes;
mod reach;
mod secrets;
mod stopping;
mod vms;
mod write_scope;

use std::time::Duration;

use crossterm::event::{KeyCode, KeyEvent, KeyModifiers};
use redbutton::internal::{
    domain::{ObjectRef, Profile, Time},
    gate::{
        DataAtRisk, Glass, ImpactLevel, OperationPlan, SyncOptions,
        operation::{
            AppOperation, NodeOperation, ObjectOperation, Operation, StorageOperation, VmOperation,
            WorkloadOperation,
        },
        plan_operation,
    },
    inventory::Inventory,
    sources::dump,
    tui::{Event, Job},
};
use screen::{key, press, update};
use serde_json::{Value, json};

fn cluster(items: Vec<Value>) -> Inventory {
    let folder = tempfile::tempdir().unwrap();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    std::fs::write(folder.path().join("all.json"), list.to_string()).unwrap();
    let read = dump::read(folder.path()).unwrap();
    assert!(read.skipped.is_empty());
    read.inventory
}

fn object(api: &str, kind: &str, (namespace, name): (&str, &str), fields: Value) -> Value {
    let mut object = json!({"apiVersion": api, "kind": kind, "metadata": {"namespace": namespace, "name": name, "uid": format!("uid-{name}"), "resourceVersion": "1"}});
    for (key, value) in fields.as_object().into_iter().flatten() {
        object[key] = value.clone();
    }
    object
}

/// Returns a 10 Gi PVC and its PV, which is deleted with the PVC.
fn claim(name: &str) -> [Value; 2] {
    let volume = format!("pv-{name}");
    let size = json!({"storage": "10Gi"});
    [
        object(
            "v1",
            "PersistentVolumeClaim",
            ("db", name),
            json!({"spec": {"volumeName": volume}, "status": {"phase": "Bound", "capacity": size}}),
        ),
        object(
            "v1",
            "PersistentVolume",
            ("", &volume),
            json!({"spec": {"capacity": size, "persistentVolumeReclaimPolicy": "Delete", "csi": {"driver": "topolvm.io"}}, "status": {"phase": "Bound"}}),
        ),
    ]
}

fn planned(inventory: &Inventory, action: Operation, objects: &[ObjectRef]) -> OperationPlan {
    plan_operation(inventory, &Profile::default(), action, objects, Time::now()).unwrap()
}

/// Returns the impact lines that report a loss.
fn losses(plan: &OperationPlan) -> Vec<&str> {
    let lost = plan
        .impact
        .iter()
        .filter(|line| line.level == ImpactLevel::Loss);
    lost.map(|line| &*line.text).collect()
}

fn has_impact(plan: &OperationPlan, text: &str) -> bool {
    plan.impact.iter().any(|line| line.text.contains(text))
}

#[test]
fn a_terminating_pvc_does_not_hide_the_impact_on_other_pvcs() {
    let [mut stuck, volume] = claim("stuck");
    stuck["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
    let mut items = vec![stuck, volume];
    items.extend(claim("important"));
    let inventory = cluster(items);
    let typed = |line: &str| commands::planned(&inventory, line);
    let plan = typed("oc delete pvc stuck important nobody -n db").unwrap();
    assert_eq!(plan.needs().typed, "lose the data of important");
    assert!(has_impact(
        &plan,
        "the deletion of PersistentVolumeClaim db/stuck was requested"
    ));
    assert!(has_impact(
        &plan,
        "there is no PersistentVolumeClaim db/nobody"
    ));
    assert!(typed("oc delete pvc stuck nobody -n db").is_err());
}

#[test]
fn only_scheduled_pods_block_the_deletion_of_a_pvc() {
    let plan_for = |action: Operation, node: Value, deletion_timestamp: Value| {
        let [mut claim, volume] = claim("data");
        if action != Operation::Storage(StorageOperation::DeletePvc) {
            claim["metadata"]["deletionTimestamp"] = json!("2026-01-01T00:00:00Z");
            claim["metadata"]["finalizers"] = json!(["kubernetes.io/pvc-protection"]);
        }
        let spec = json!({"nodeName": node, "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]});
        let mut pod = object("v1", "Pod", ("db", "pg-0"), json!({"spec": spec}));
        pod["metadata"]["deletionTimestamp"] = deletion_timestamp;
        let claim_of_db = ObjectRef::new("PersistentVolumeClaim", "db", "data");
        planned(&cluster(vec![claim, volume, pod]), action, &[claim_of_db])
    };
    let placed = plan_for(
        Operation::Storage(StorageOperation::DeletePvc),
        json!("w1"),
        Value::Null,
    );
    assert!(has_impact(&placed, "in use by 1 pod") && has_impact(&placed, "stays Terminating"));
    let waiting = plan_for(
        Operation::Storage(StorageOperation::DeletePvc),
        Value::Null,
        Value::Null,
    );
    assert!(
        has_impact(&waiting, "1 pod cannot start without it")
            && !has_impact(&waiting, "Terminating")
    );
    let hanging = plan_for(
        Operation::Object(ObjectOperation::RemoveFinalizers(None)),
        json!("w1"),
        json!("2026-01-01T00:00:00Z"),
    );
    assert!(losses(&hanging).contains(&"it is deleted immediately, though pod pg-0 uses it"));
}

#[test]
fn scaling_down_a_stateful_set_that_deletes_its_pvcs_loses_their_data() {
    let set = |policy: &str| {
        object(
            "apps/v1",
            "StatefulSet",
            ("db", "pg"),
            json!({"spec": {"replicas": 3, "volumeClaimTemplates": [{"metadata": {"name": "data"}}], "persistentVolumeClaimRetentionPolicy": {"whenScaled": policy}}}),
        )
    };
    let scaled = |policy: &str| {
        let mut items = vec![set(policy)];
        for nth in 0..3 {
            items.extend(claim(&format!("data-pg-{nth}")));
        }
        let sets = [ObjectRef::new("StatefulSet", "db", "pg")];
        planned(
            &cluster(items),
            Operation::Workload(WorkloadOperation::Scale(1)),
            &sets,
        )
    };
    let plan = scaled("Delete");
    assert_eq!(plan.unsaved, DataAtRisk::Lost);
    let all = losses(&plan).join("\n");
    assert!(
        all.contains("data-pg-1") && all.contains("data-pg-2"),
        "{all}"
    );
    assert!(!all.contains("data-pg-0"), "{all}");
    let plan = scaled("Retain");
    assert_eq!(plan.unsaved, DataAtRisk::Nothing);
    assert!(has_impact(&plan, "their PVCs stay"));
}

/// Returns a plan that prunes one resource of an application that deploys to `server`.
fn pruned(server: &str, kind: &str, name: &str) -> OperationPlan {
    let vm = json!({"spec": {"dataVolumeTemplates": [{"metadata": {"name": "root"}}], "template": {"spec": {"volumes": [{"name": "root", "dataVolume": {"name": "root"}}]}}}});
    let app = json!({"spec": {"destination": {"server": server}}, "status": {"resources": [{"kind": kind, "namespace": "db", "name": name, "status": "OutOfSync", "requiresPruning": true}]}});
    let mut items = vec![
        object("kubevirt.io/v1", "VirtualMachine", ("db", "router"), vm),
        object(
            "argoproj.io/v1alpha1",
            "Application",
            ("argocd", "all"),
            app,
        ),
    ];
    items.extend(claim("root"));
    let sync = Operation::App(AppOperation::Sync(SyncOptions {
        prune: true,
        ..SyncOptions::default()
    }));
    let apps = [ObjectRef::new("Application", "argocd", "all")];
    planned(&cluster(items), sync, &apps)
}

#[test]
fn pruning_a_resource_deletes_its_disks() {
    let local_server = "https://kubernetes.default.svc";
    for (kind, name) in [
        ("VirtualMachine", "router"),
        ("DataVolume", "root"),
        ("PersistentVolumeClaim", "root"),
    ] {
        let plan = pruned(local_server, kind, name);
        assert!(has_impact(&plan, "PVC db/root: 10 Gi"), "{kind}: {plan:?}");
        assert_eq!(plan.unsaved, DataAtRisk::Lost, "{kind}");
    }
}

#[test]
fn a_local_pvc_is_not_mistaken_for_one_in_another_cluster() {
    for (kind, name) in [
        ("VirtualMachine", "router"),
        ("PersistentVolumeClaim", "root"),
        ("Namespace", "db"),
    ] {
        let plan = pruned("https://elsewhere:6443", kind, name);
        assert!(!has_impact(&plan, "10 Gi"), "{kind}: {plan:?}");
        assert!(has_impact(&plan, "cannot be checked from here"), "{kind}");
        assert_eq!(plan.unsaved, DataAtRisk::Lost, "{kind}");
    }
}

#[test]
fn stopping_a_vm_loses_the_data_on_its_ephemeral_disks() {
    let volumes = json!([{"name": "root", "containerDisk": {"image": "fedora"}}, {"name": "scratch", "emptyDisk": {"capacity": "1Gi"}}, {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}]);
    let vm = json!({"spec": {"template": {"spec": {"volumes": volumes}}}, "status": {"printableStatus": "Running"}});
    let inventory = cluster(vec![object(
        "kubevirt.io/v1",
        "VirtualMachine",
        ("vms", "router"),
        vm,
    )]);
    let vms = [ObjectRef::new("VirtualMachine", "vms", "router")];
    for action in [
        Operation::Vm(VmOperation::Stop),
        Operation::Vm(VmOperation::Restart),
    ] {
        let plan = planned(&inventory, action, &vms);
        let lost = "data that the guest wrote to disks root, scratch is lost";
        assert!(has_impact(&plan, lost), "{plan:?}");
    }
    assert_eq!(
        losses(&planned(
            &inventory,
            Operation::Vm(VmOperation::Pause),
            &vms
        )),
        [""; 0]
    );
}

#[test]
fn nodes_that_are_drained_together_cannot_take_each_others_pods() {
    let node_object = |name: &str| {
        let status = json!({"allocatable": {"cpu": "10", "memory": "10Gi", "pods": "10"}, "conditions": [{"type": "Ready", "status": "True"}]});
        object("v1", "Node", ("", name), json!({"status": status}))
    };
    let pod = |name: &str, node: &str, memory: &str| {
        let mut pod = object(
            "v1",
            "Pod",
            ("a", name),
            json!({"spec": {"nodeName": node, "containers": [{"name": "a", "image": "a", "resources": {"requests": {"cpu": "1", "memory": memory}}}]}, "status": {"phase": "Running"}}),
        );
        pod["metadata"]["ownerReferences"] = json!([{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "a", "uid": "a", "controller": true}]);
        pod
    };
    let inventory = cluster(vec![
        node_object("n1"),
        node_object("n2"),
        pod("one", "n1", "1Gi"),
        pod("two", "n2", "1Gi"),
        pod("three", "n2", "1Gi"),
    ]);
    let node = |name: &str| ObjectRef::new("Node", "", name);
    let alone = planned(
        &inventory,
        Operation::Node(NodeOperation::Drain),
        &[node("n1")],
    );
    assert!(has_impact(&alone, "fits on n2"), "{alone:?}");
    let both = planned(
        &inventory,
        Operation::Node(NodeOperation::Drain),
        &[node("n1"), node("n2")],
    );
    assert!(!has_impact(&both, "fit"), "{both:?}");
    assert!(has_impact(&both, "cannot be scheduled"), "{both:?}");
    let evicted_counts: Vec<usize> = both.evicted.iter().map(Vec::len).collect();
    assert_eq!(evicted_counts, [1, 2]);
    assert_eq!(both.needs().typed, "n1 3");
    // A third node has room for either pod, but not for both.
    let inventory = cluster(vec![
        node_object("n1"),
        node_object("n2"),
        node_object("n3"),
        pod("one", "n1", "6Gi"),
        pod("two", "n2", "6Gi"),
    ]);
    let both = planned(
        &inventory,
        Operation::Node(NodeOperation::Drain),
        &[node("n1"), node("n2")],
    );
    assert!(has_impact(&both, "tight"), "{both:?}");
    assert_eq!(losses(&both).len(), 1, "{both:?}");
}

#[test]
fn a_permanent_approval_is_recorded_without_the_command_line() {
    let mut app = screen::app(true).with_glass(Glass::default(), 15);
    press(&mut app, "Bto look at it");
    let ctrl_s = KeyEvent::new(KeyCode::Char('s'), KeyModifiers::CONTROL);
    update(&mut app, Event::Key(ctrl_s));
    press(&mut app, ":helm upgrade plex ./plex --set password=geheim");
    for job in key(&mut app, KeyCode::Enter) {
        if let Job::FindTool(line) = job {
            update(&mut app, Event::ToolFound(line));
        }
    }
    update(&mut app, Event::Tick(now() + Duration::from_secs(60)));
    update(&mut app, Event::Quiet);
    let shown = render::drawn(&mut app, 120, 40);
    assert!(shown.contains("helm upgrade"), "{shown}");
    press(&mut app, "a");
    key(&mut app, KeyCode::Tab);
    update(&mut app, Event::Quiet);
    let jobs = key(&mut app, KeyCode::Char('y'));
    let learnt = jobs.iter().find_map(|job| match job {
        Job::Learn { reason, .. } => Some(reason.as_str()),
        _ => None,
    });
    assert!(
        learnt.is_some_and(|reason| !reason.contains("geheim")),
        "{learnt:?}"
    );
}
