//! Tests capacity planning: where workloads fit, which pods the loss of a node strands, and how the
//! results are reported.

mod advice;
mod cli;
mod known_faults;
mod placement;
mod what_if;

use redbutton::internal::{
    config::profile,
    domain::Profile,
    insight::capacity::{Answer, Forecast, Level, WorkloadRequest, what_if, with_reserve},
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
fn pod(name: &str, node: &str, memory: &str, extra_spec: Value) -> Value {
    let mut pod = json!({"apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": name, "namespace": "a", "uid": name, "resourceVersion": "1", "labels": {"app": "a"},
            "ownerReferences": [{"apiVersion": "apps/v1", "kind": "ReplicaSet", "name": "a", "uid": "a", "controller": true}]},
        "spec": {"nodeName": node, "containers": [{"name": "a", "image": "a",
            "resources": {"requests": {"cpu": "1", "memory": memory}}}]},
        "status": {"phase": "Running"}});
    for (key, value) in extra_spec.as_object().into_iter().flatten() {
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

fn simulate(inventory: &Inventory, profile: &Profile, text: &str) -> Answer {
    what_if(
        inventory,
        profile,
        &WorkloadRequest::parse(text, profile).unwrap(),
    )
}

#[track_caller]
fn assert_reason(answer: &Answer, level: Level, text: &str) {
    let found = answer
        .reasons
        .iter()
        .find(|reason| reason.text.contains(text));
    assert_eq!(
        found.map(|reason| reason.level),
        Some(level),
        "{text}: {:?}",
        answer.reasons
    );
}

fn placement_counts(answer: &Answer) -> Vec<usize> {
    answer
        .landings
        .iter()
        .map(|placement| placement.count)
        .collect()
}

#[test]
fn replicas_are_spread_and_included_in_the_totals() {
    let neutral = profile("neutral").unwrap();
    let full = pod("full", "n1", "6Gi", json!({}));
    let cluster = cluster(vec![node("n1"), node("n2"), node("n3"), full]);
    let answer = simulate(&cluster, &neutral, "3 x 1/1Gi");
    assert_eq!(
        (answer.verdict(), placement_counts(&answer)),
        ("GO", vec![1, 1, 1])
    );
    assert_eq!(answer.consumes(), "10% of the cluster's memory");
    assert_eq!(answer.after.cpu.requested.to_string(), "4");
    // A fourth replica goes to the node with the lowest requests.
    let answer = simulate(&cluster, &neutral, "4 x 1/1Gi");
    assert_eq!(placement_counts(&answer), [1, 2, 1]);
}

#[test]
fn the_verdict_follows_the_thresholds() {
    let neutral = profile("neutral").unwrap();
    let cluster = cluster(vec![node("n1"), node("n2")]);
    for (request, verdict, expected) in [
        ("2 x 1/2Gi", "GO", ""),
        (
            "2 x 1/3Gi",
            "CAUTION",
            "this will take 30% of the cluster's memory",
        ),
        (
            "2 x 1/8500Mi",
            "CAUTION",
            "n1 would have 10% of its CPU and 83% of its memory",
        ),
        (
            "2 x 1/9Gi",
            "NO-GO",
            "90% of the cluster's memory would be requested, 0% now",
        ),
        (
            "2 x 1/11Gi",
            "NO-GO",
            "2 of 2 cannot be scheduled: not enough memory (2 nodes)",
        ),
        (
            "21 x 100m/1Mi",
            "NO-GO",
            "1 of 21 cannot be scheduled: too many pods",
        ),
        (
            "1/1Gi disk=ssd",
            "NO-GO",
            "it cannot be scheduled: node selector or required affinity",
        ),
    ] {
        let answer = simulate(&cluster, &neutral, request);
        assert_eq!(answer.verdict(), verdict, "{request}: {:?}", answer.reasons);
        let found = answer
            .reasons
            .iter()
            .any(|reason| reason.text.contains(expected));
        assert!(
            found || expected.is_empty(),
            "{request}: {:?}",
            answer.reasons
        );
    }
}

#[test]
fn taints_quotas_and_storage_class_capacity_are_considered() {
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
    assert_eq!(
        placement_counts(&simulate(&cluster, &neutral, "2 x 1/1Gi")),
        [0, 2]
    );
    assert_eq!(
        placement_counts(&simulate(&cluster, &neutral, "2 x 1/1Gi tolerate:gpu")),
        [1, 1]
    );
    let answer = simulate(&cluster, &neutral, "2 x 1/1Gi tolerate:gpu lvm/60Gi");
    assert_eq!(placement_counts(&answer), [0, 1]);
    assert_reason(&answer, Level::Critical, "no room in lvm (2 nodes)");
    let answer = simulate(&cluster, &neutral, "1/1Gi nfs/1Gi");
    assert_reason(
        &answer,
        Level::Critical,
        "StorageClass nfs not found; available: lvm",
    );
    let mut without_classes = cluster.clone();
    without_classes.classes = Default::default();
    let answer = simulate(&without_classes, &neutral, "1/1Gi nfs/1Gi");
    assert_reason(&answer, Level::Critical, "available: none");
    let mut request = WorkloadRequest::parse("2 x 1/1Gi", &neutral).unwrap();
    request.namespace = "a".into();
    let answer = what_if(&cluster, &neutral, &request);
    assert_reason(
        &answer,
        Level::Critical,
        "quota a/q has 1Gi of requests.memory left, but 2Gi is requested",
    );
}

#[test]
fn using_the_reserve_for_a_node_loss_gives_a_warning() {
    let neutral = profile("neutral").unwrap();
    let pods = ["n1", "n2"].map(|node| pod(node, node, "4Gi", json!({})));
    let cluster = cluster([vec![node("n1"), node("n2")], pods.to_vec()].concat());
    let request = WorkloadRequest::parse("1/3Gi", &neutral).unwrap();
    let answer = with_reserve(&cluster, &neutral, &request);
    assert_eq!(answer.verdict(), "CAUTION");
    assert_reason(
        &answer,
        Level::Warning,
        "1 pod cannot be rescheduled (0 now)",
    );
    assert_eq!(what_if(&cluster, &neutral, &request).verdict(), "GO");
}

#[test]
fn a_vm_requests_what_its_launcher_pod_will_request() {
    let neutral = profile("neutral").unwrap();
    let answer = simulate(&cluster(vec![node("n1")]), &neutral, "light");
    // 2 vCPUs at a tenth of a core each, and 4 GiB plus the KubeVirt overhead.
    assert_eq!(answer.each[0].to_string(), "200m");
    let overhead = answer.each[1].value() - (4 << 30);
    assert!((250 << 20..270 << 20).contains(&overhead), "{overhead}");
}

fn stranded_reasons(items: Vec<Value>) -> Vec<String> {
    let loss = Forecast::of_loss(&cluster(items), "n1").loss;
    loss.stranded
        .into_iter()
        .map(|pod| pod.why.to_string())
        .collect()
}

#[test]
fn a_node_loss_strands_pods_with_unmet_scheduling_constraints() {
    let both = || vec![node("n1"), node("n2")];
    let with_pod = |extra_spec: Value| [both(), vec![pod("p", "n1", "1Gi", extra_spec)]].concat();
    assert!(stranded_reasons(with_pod(json!({}))).is_empty());
    let selector = json!({"nodeSelector": {"kubernetes.io/hostname": "n1"}});
    assert_eq!(
        stranded_reasons(with_pod(selector)),
        ["node selector or required affinity"]
    );
    let anti_affinity = json!({"affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": [
        {"labelSelector": {"matchLabels": {"app": "a"}}, "topologyKey": "kubernetes.io/hostname"}]}}});
    assert!(stranded_reasons(with_pod(anti_affinity.clone())).is_empty());
    let mut siblings = with_pod(anti_affinity);
    siblings.push(pod("q", "n2", "1Gi", json!({})));
    assert_eq!(stranded_reasons(siblings), ["pod anti-affinity"]);
    let device = json!({"containers": [{"name": "a", "image": "a", "resources":
        {"requests": {"example.com/gpu": "1"}, "limits": {"example.com/gpu": "1"}}}]});
    assert_eq!(
        stranded_reasons(with_pod(device)),
        ["not enough example.com/gpu"]
    );
}

#[test]
fn a_vm_that_cannot_migrate_is_stranded_despite_free_capacity() {
    let mut launcher = pod("virt-launcher-win", "n1", "1Gi", json!({}));
    launcher["metadata"]["labels"] =
        json!({"kubevirt.io": "virt-launcher", "vm.kubevirt.io/name": "win"});
    let vmi = json!({"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance",
        "metadata": {"name": "win", "namespace": "a", "uid": "w"}, "spec": {"domain": {"devices": {}}},
        "status": {"phase": "Running", "nodeName": "n1", "conditions": [{"type": "LiveMigratable", "status": "False",
            "reason": "DisksNotLiveMigratable", "message": "PVC win-root is not shared"}]}});
    let reasons = stranded_reasons(vec![node("n1"), node("n2"), launcher, vmi]);
    assert!(
        reasons[0].contains("cannot migrate") && reasons[0].contains("win-root"),
        "{reasons:?}"
    );
}
