//! Small clusters (`inputs/`) on which a forecast can easily disagree with kube-scheduler or
//! KubeVirt.

use std::path::{Path, PathBuf};

use redbutton::internal::{
    gate::{
        ImpactLevel,
        operation::{NodeOperation, Operation, PodOperation, VmOperation},
    },
    sources::dump,
};
use serde_json::json;

use crate::{
    common::{
        render::drawn,
        screen::{app_on, theme},
    },
    insight::capacity::placement::{assert_impact, capacity, capacity_json, impact},
};

fn input(name: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR"))
        .join("tests/fixtures/capacity")
        .join(name)
}

#[test]
fn pod_level_requests_and_topology_spread_leave_a_pod_pending() {
    for (name, pod, reason) in [
        ("sched-pod-level-resources", "big-a", "not enough memory"),
        (
            "sched-topology-spread",
            "web-a",
            "topology spread over kubernetes.io/hostname",
        ),
    ] {
        let (code, loss) = capacity_json(&input(name), &["--lose", "a"]);
        assert_eq!((code, &loss["verdict"]), (2, &json!("no")), "{loss}");
        let expected = json!([{"namespace": "media", "pod": pod, "machine": false, "why": reason}]);
        assert_eq!(loss["stranded"], expected);
    }
}

#[test]
fn the_important_pod_preempts_and_its_victim_is_left_pending() {
    let folder = input("sched-preemption");
    let (code, loss) = capacity_json(&folder, &["--lose", "a"]);
    assert_eq!(code, 2);
    assert_eq!(
        loss["moves"],
        json!([{"namespace": "media", "pod": "important", "to": "b"}])
    );
    assert_eq!(loss["stranded"][0]["pod"], "victim");
    let victim = json!({"namespace": "media", "pod": "victim", "by": "media/important", "on": "b", "to": null});
    assert_eq!(loss["preempted"], json!([victim]));
    let sentence = "media/important preempts media/victim on b, which cannot be rescheduled";
    assert!(capacity(&folder, &["--lose", "a"]).1.contains(sentence));
    let inventory = dump::read(&folder).unwrap().inventory;
    assert_impact(
        &impact(
            &inventory,
            Operation::Node(NodeOperation::Drain),
            "Node",
            &["a"],
        ),
        ImpactLevel::Loss,
        sentence,
    );
}

#[test]
fn a_host_model_vm_cannot_migrate_to_an_older_cpu() {
    let inventory = dump::read(&input("kubevirt-host-model")).unwrap().inventory;
    let label = "cpu-model-migration.node.kubevirt.io/Cascadelake-Server";
    let drain = impact(
        &inventory,
        Operation::Node(NodeOperation::Drain),
        "Node",
        &["a"],
    );
    assert_impact(
        &drain,
        ImpactLevel::Loss,
        &format!("the drain hangs: host-model CPU needs the node label {label}"),
    );
    let migrate = impact(
        &inventory,
        Operation::Vm(VmOperation::Migrate),
        "VirtualMachine",
        &["media/db"],
    );
    assert_impact(&migrate, ImpactLevel::Caution, label);
    let evict = impact(
        &inventory,
        Operation::Pod(PodOperation::Evict),
        "Pod",
        &["media/virt-launcher-db-x"],
    );
    assert_impact(&evict, ImpactLevel::Caution, label);
    for lines in [drain, migrate, evict] {
        assert!(
            !lines.iter().any(|line| line.text.contains("fits")),
            "{lines:?}"
        );
    }
}

#[test]
fn a_hotplug_pod_follows_its_vm() {
    let (code, loss) = capacity_json(&input("kubevirt-hotplug-pod"), &["--lose", "a"]);
    assert_eq!((code, &loss["verdict"]), (0, &json!("fits")), "{loss}");
    assert_eq!(
        loss["moves"][1],
        json!({"namespace": "media", "pod": "hp-volume-x", "to": "b"})
    );
}

#[test]
fn the_overview_shows_the_size_of_a_vm_with_an_instancetype() {
    let read = dump::read(&input("kubevirt-instancetype-size")).unwrap();
    let screen = drawn(&mut app_on(read, theme("dark")), 200, 50);
    assert!(screen.contains("4c 8 Gi"), "{screen}");
}

#[test]
fn a_new_vm_needs_a_node_that_can_run_vms() {
    let (code, answer) = capacity_json(
        &input("kubevirt-whatif-no-kvm"),
        &["--what-if", "2 x standard"],
    );
    assert_eq!((code, &answer["verdict"]), (2, &json!("NO-GO")));
    assert_eq!(answer["without_place"], 2);
    let reason = answer["reasons"][0]["text"].as_str().unwrap();
    assert!(
        reason.contains("kubevirt.io/schedulable is not true (2 nodes)"),
        "{reason}"
    );
}
