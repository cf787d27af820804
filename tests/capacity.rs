//! Tests capacity planning: where workloads fit, which pods the loss of a node strands, and how the
//! results are reported.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

#[path = "capacity/advice.rs"]
mod advice;
#[path = "capacity/commands.rs"]
mod commands;
mod common;
#[path = "common/drawn.rs"]
mod drawn;
#[path = "capacity/known_faults.rs"]
mod known_faults;
#[path = "common/lines.rs"]
mod lines;
#[path = "capacity/overlay.rs"]
mod overlay;
#[path = "capacity/placement.rs"]
mod placement;
#[path = "common/screen.rs"]
mod screen;

use redbutton::{
    config::profile,
    domain::Profile,
    insight::capacity::{Answer, Level, Wish, lose, what_if, with_reserve},
    inventory::Inventory,
    sources::dump,
};
use serde_json::{Value, json};

/// Returns a node with capacity for 10 cores, 10 GiB and 10 pods.
fn node(name: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "Node",
        "metadata": {"name": name, "uid": name, "resourceVersion": "1", "labels": {"kubernetes.io/hostname": name}},
        "status": {"allocatable": {"cpu": "10", "memory": "10Gi", "pods": "10"},
            "conditions": [{"type": "Ready", "status": "True"}]}})
}

/// A running pod of a ReplicaSet, with one container.
fn pod(name: &str, node: &str, memory: &str, more: Value) -> Value {
    let mut pod = json!({"apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": name, "namespace": "a", "uid": name, "resourceVersion": "1", "labels": {"app": "a"},
            "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "a", "uid": "a", "controller": true}]},
        "spec": {"nodeName": node, "containers": [{"name": "a", "image": "a",
            "resources": {"requests": {"cpu": "1", "memory": memory}}}]},
        "status": {"phase": "Running"}});
    for (key, value) in more.as_object().into_iter().flatten() {
        pod["spec"][key] = value.clone();
    }
    pod
}

fn dump_of(items: &[Value]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    let list = json!({"apiVersion": "v1", "kind": "List", "items": items});
    std::fs::write(folder.path().join("all.json"), list.to_string()).unwrap();
    folder
}

fn cluster(items: Vec<Value>) -> Inventory {
    let read = dump::read(dump_of(&items).path()).unwrap();
    assert!(read.skipped.is_empty());
    read.inventory
}

fn ask(inventory: &Inventory, profile: &Profile, text: &str) -> Answer {
    what_if(inventory, profile, &Wish::parse(text, profile).unwrap())
}

#[track_caller]
fn gives_reason(answer: &Answer, level: Level, words: &str) {
    let found = answer.reasons.iter().find(|one| one.text.contains(words));
    assert_eq!(
        found.map(|one| one.level),
        Some(level),
        "{words}: {:?}",
        answer.reasons
    );
}

fn landed(answer: &Answer) -> Vec<usize> {
    answer.landings.iter().map(|one| one.count).collect()
}

#[test]
fn replicas_are_spread_and_the_sums_tell_of_them() {
    let neutral = profile("neutral").unwrap();
    let full = pod("full", "n1", "6Gi", json!({}));
    let cluster = cluster(vec![node("n1"), node("n2"), node("n3"), full]);
    let answer = ask(&cluster, &neutral, "3 x 1/1Gi");
    assert_eq!((answer.verdict(), landed(&answer)), ("GO", vec![1, 1, 1]));
    assert_eq!(answer.consumes(), "10 % of the cluster's memory");
    assert_eq!(answer.after.cpu.requested.to_string(), "4");
    // A fourth replica goes to the node with the lowest requests.
    let answer = ask(&cluster, &neutral, "4 x 1/1Gi");
    assert_eq!(landed(&answer), [1, 2, 1]);
}

#[test]
fn the_verdict_follows_the_thresholds() {
    let neutral = profile("neutral").unwrap();
    let cluster = cluster(vec![node("n1"), node("n2")]);
    for (wish, verdict, words) in [
        ("2 x 1/2Gi", "GO", ""),
        (
            "2 x 1/3Gi",
            "CAUTION",
            "this will take 30 % of the cluster's memory",
        ),
        (
            "2 x 1/8500Mi",
            "CAUTION",
            "n1 has 10 % of its CPU and 83 % of its memory",
        ),
        (
            "2 x 1/9Gi",
            "NO-GO",
            "90 % of the cluster's memory are asked for then, 0 % now",
        ),
        (
            "2 x 1/11Gi",
            "NO-GO",
            "2 of 2 find no place: not enough memory (2 nodes)",
        ),
        (
            "21 x 100m/1Mi",
            "NO-GO",
            "1 of 21 find no place: too many pods",
        ),
        (
            "1/1Gi disk=ssd",
            "NO-GO",
            "it finds no place: node selector or required affinity",
        ),
    ] {
        let answer = ask(&cluster, &neutral, wish);
        assert_eq!(answer.verdict(), verdict, "{wish}: {:?}", answer.reasons);
        let said = answer.reasons.iter().any(|one| one.text.contains(words));
        assert!(said || words.is_empty(), "{wish}: {:?}", answer.reasons);
    }
}

#[test]
fn taints_quotas_and_the_room_of_a_class_count() {
    let neutral = profile("neutral").unwrap();
    let mut tainted = node("n1");
    tainted["spec"] = json!({"taints": [{"key": "gpu", "effect": "NoSchedule"}]});
    let cluster = cluster(vec![
        tainted,
        node("n2"),
        json!({"apiVersion": "v1", "kind": "ResourceQuota", "metadata": {"name": "q", "namespace": "a"},
            "status": {"hard": {"requests.memory": "4Gi"}, "used": {"requests.memory": "3Gi"}}}),
        json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "lvm"}, "provisioner": "topolvm.io"}),
        json!({"apiVersion": "storage.k8s.io/v1", "kind": "CSIStorageCapacity", "metadata": {"name": "c", "namespace": "s"},
            "storageClassName": "lvm", "capacity": "100Gi",
            "nodeTopology": {"matchLabels": {"kubernetes.io/hostname": "n2"}}}),
    ]);
    assert_eq!(landed(&ask(&cluster, &neutral, "2 x 1/1Gi")), [0, 2]);
    assert_eq!(
        landed(&ask(&cluster, &neutral, "2 x 1/1Gi tolerate:gpu")),
        [1, 1]
    );
    let answer = ask(&cluster, &neutral, "2 x 1/1Gi tolerate:gpu lvm/60Gi");
    assert_eq!(landed(&answer), [0, 1]);
    gives_reason(&answer, Level::Critical, "no room in lvm (2 nodes)");
    let answer = ask(&cluster, &neutral, "1/1Gi nfs/1Gi");
    gives_reason(
        &answer,
        Level::Critical,
        "there is no storage class nfs, only lvm",
    );
    let mut wish = Wish::parse("2 x 1/1Gi", &neutral).unwrap();
    wish.namespace = "a".into();
    let answer = what_if(&cluster, &neutral, &wish);
    gives_reason(
        &answer,
        Level::Critical,
        "quota a/q leaves 1Gi of requests.memory, and 2Gi are wanted",
    );
}

#[test]
fn what_takes_the_reserve_for_a_lost_blade_is_said() {
    let neutral = profile("neutral").unwrap();
    let pods = ["n1", "n2"].map(|node| pod(node, node, "4Gi", json!({})));
    let cluster = cluster([vec![node("n1"), node("n2")], pods.to_vec()].concat());
    let wish = Wish::parse("1/3Gi", &neutral).unwrap();
    let answer = with_reserve(&cluster, &neutral, &wish);
    assert_eq!(answer.verdict(), "CAUTION");
    gives_reason(
        &answer,
        Level::Warning,
        "1 pod finds no place on the others, now 0",
    );
    assert_eq!(what_if(&cluster, &neutral, &wish).verdict(), "GO");
}

#[test]
fn a_machine_asks_for_what_its_pod_will_ask_for() {
    let neutral = profile("neutral").unwrap();
    let answer = ask(&cluster(vec![node("n1")]), &neutral, "light");
    // 2 vCPUs at a tenth of a core each, and 4 GiB plus the KubeVirt overhead.
    assert_eq!(answer.each[0].to_string(), "200m");
    let beside = answer.each[1].value() - (4 << 30);
    assert!((250 << 20..270 << 20).contains(&beside), "{beside}");
}

fn why_stranded(items: Vec<Value>) -> Vec<String> {
    let loss = lose(&cluster(items), "n1");
    loss.stranded.into_iter().map(|one| one.why).collect()
}

#[test]
fn a_lost_blade_strands_what_demands_more_than_room() {
    let both = || vec![node("n1"), node("n2")];
    let with = |more: Value| [both(), vec![pod("p", "n1", "1Gi", more)]].concat();
    assert!(why_stranded(with(json!({}))).is_empty());
    let selector = json!({"nodeSelector": {"kubernetes.io/hostname": "n1"}});
    assert_eq!(
        why_stranded(with(selector)),
        ["node selector or required affinity"]
    );
    let apart = json!({"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
        {"labelSelector": {"matchLabels": {"app": "a"}}, "topologyKey": "kubernetes.io/hostname"}]}}});
    assert!(why_stranded(with(apart.clone())).is_empty());
    let mut siblings = with(apart);
    siblings.push(pod("q", "n2", "1Gi", json!({})));
    assert_eq!(why_stranded(siblings), ["pod anti-affinity"]);
    let device = json!({"containers": [{"name": "a", "image": "a", "resources":
        {"requests": {"example.com/gpu": "1"}, "limits": {"example.com/gpu": "1"}}}]});
    assert_eq!(why_stranded(with(device)), ["not enough example.com/gpu"]);
}

#[test]
fn a_machine_that_cannot_migrate_is_stranded_though_there_is_room() {
    let mut launcher = pod("virt-launcher-win", "n1", "1Gi", json!({}));
    launcher["metadata"]["labels"] =
        json!({"kubevirt.io": "virt-launcher", "vm.kubevirt.io/name": "win"});
    let machine = json!({"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance",
        "metadata": {"name": "win", "namespace": "a", "uid": "w"}, "spec": {"domain": {"devices": {}}},
        "status": {"phase": "Running", "nodeName": "n1", "conditions": [{"type": "LiveMigratable", "status": "False",
            "reason": "DisksNotLiveMigratable", "message": "PVC win-root is not shared"}]}});
    let why = why_stranded(vec![node("n1"), node("n2"), launcher, machine]);
    assert!(
        why[0].contains("cannot migrate") && why[0].contains("win-root"),
        "{why:?}"
    );
}
