//! Each scheduling rule, and the verdicts fits, tight, no and unknown: in the command, the dialogs and the node table.

use std::{path::Path, process::Command};

use redbutton::internal::{
    domain::{ObjectRef, Profile, Time},
    gate::{
        ImpactLevel, ImpactLine,
        operation::{NodeOperation, Operation, PodOperation, WorkloadOperation},
        plan_operation,
    },
    inventory::Inventory,
    sources::dump,
};
use serde_json::{Value, json};

use crate::{
    common::{
        render::drawn,
        screen::{app_on, theme},
    },
    insight::capacity::{assert_reason, cluster, dump_of, node, placement_counts, pod, simulate},
};

const HOST: &str = "kubernetes.io/hostname";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";

/// The exit code and the output of `capacity` on a dump.
pub fn capacity(folder: &Path, arguments: &[&str]) -> (i32, String) {
    let output = Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .arg("--dump")
        .arg(folder)
        .arg("capacity")
        .args(arguments)
        .env("XDG_CONFIG_HOME", "/nowhere")
        .env("HOME", "/nowhere")
        .output()
        .unwrap();
    (
        output.status.code().unwrap(),
        String::from_utf8(output.stdout).unwrap(),
    )
}

pub fn capacity_json(folder: &Path, arguments: &[&str]) -> (i32, Value) {
    let (code, text) = capacity(folder, &[arguments, &["-o", "json"]].concat());
    (code, serde_json::from_str(&text).unwrap())
}

/// The impact lines of an action on objects named `NAME` or `NAMESPACE/NAME`.
pub fn impact(
    inventory: &Inventory,
    action: Operation,
    kind: &str,
    names: &[&str],
) -> Vec<ImpactLine> {
    let objects = names.iter().map(|name| {
        let (namespace, name) = name.split_once('/').unwrap_or(("", name));
        ObjectRef::new(kind, namespace, name)
    });
    let objects: Vec<_> = objects.collect();
    plan_operation(
        inventory,
        &Profile::default(),
        action,
        &objects,
        Time::now(),
    )
    .unwrap()
    .impact
}

#[track_caller]
pub fn assert_impact(lines: &[ImpactLine], level: ImpactLevel, text: &str) {
    let found = lines
        .iter()
        .any(|line| line.level == level && line.text.contains(text));
    assert!(found, "no {level:?} `{text}` in {lines:#?}");
}

/// Nodes `n1` to `nN`, and other objects.
fn nodes_and(count: usize, objects: impl IntoIterator<Item = Value>) -> Vec<Value> {
    (1..=count)
        .map(|nth| node(&format!("n{nth}")))
        .chain(objects)
        .collect()
}

fn lose_n1(items: &[Value]) -> (i32, Value) {
    capacity_json(dump_of(items).path(), &["--lose", "n1"])
}

/// Checks the verdict on the loss of `n1`: `fits`, `tight`, `unknown`, or why the first pod stays Pending.
#[track_caller]
fn assert_verdict(items: &[Value], expected: &str) {
    let (code, loss) = lose_n1(items);
    let found = loss["stranded"][0]["why"]
        .as_str()
        .or(loss["verdict"].as_str());
    let expected_code = match expected {
        "fits" => 0,
        "tight" | "unknown" => 1,
        _ => 2,
    };
    assert_eq!((found, code), (Some(expected), expected_code), "{loss:#}");
}

fn node_table(items: &[Value]) -> String {
    screen_after(":nodes<enter>v", items)
}

fn screen_after(keys: &str, items: &[Value]) -> String {
    let read = dump::read(dump_of(items).path()).unwrap();
    let mut app = app_on(read, theme("dark"));
    crate::common::screen::press(&mut app, keys);
    drawn(&mut app, 200, 50)
}

fn with(mut object: Value, field: &str, value: Value) -> Value {
    *field
        .split('.')
        .fold(&mut object, |parent, step| &mut parent[step]) = value;
    object
}

/// `rule` with a selector for the pods of `pod()` and the hostname as its key, unless it has others.
fn over_hosts(rule: Value) -> Value {
    let mut all = json!({"labelSelector": {"matchLabels": {"app": "a"}}, "topologyKey": HOST});
    all.as_object_mut()
        .unwrap()
        .extend(rule.as_object().unwrap().clone());
    all
}

fn spread(rule: Value) -> Value {
    let rule = with(
        with(over_hosts(rule), "maxSkew", json!(1)),
        "whenUnsatisfiable",
        json!("DoNotSchedule"),
    );
    json!({"topologySpreadConstraints": [rule]})
}

fn affinity(kind: &str, term: Value) -> Value {
    json!({"affinity": {kind: {REQUIRED: [over_hosts(term)]}}})
}

fn plain(name: &str, node: &str, memory: &str) -> Value {
    pod(name, node, memory, json!({}))
}

fn one_on_each(spec: &Value) -> Vec<Value> {
    nodes_and(
        3,
        ["n1", "n2", "n3"].map(|node| pod(node, node, "1Gi", spec.clone())),
    )
}

#[test]
fn spread_follows_its_policies() {
    let broken = "topology spread over kubernetes.io/hostname";
    assert_verdict(&one_on_each(&spread(json!({}))), broken);
    assert_verdict(
        &one_on_each(&spread(json!({"nodeTaintsPolicy": "Honor"}))),
        "fits",
    );
    assert_verdict(
        &one_on_each(&spread(
            json!({"nodeTaintsPolicy": "Honor", "minDomains": 3}),
        )),
        broken,
    );
    let mut soft = spread(json!({}));
    soft["topologySpreadConstraints"][0]["whenUnsatisfiable"] = json!("ScheduleAnyway");
    assert_verdict(&one_on_each(&soft), "fits");
    // the empty node n4 counts only where the node selector is ignored
    for (policy, expected) in [("Honor", "fits"), ("Ignore", broken)] {
        let rule = spread(json!({"nodeTaintsPolicy": "Honor", "nodeAffinityPolicy": policy}));
        let mut items = one_on_each(&with(rule, "nodeSelector.pool", json!("a")));
        for node in &mut items[..3] {
            node["metadata"]["labels"]["pool"] = json!("a");
        }
        items.push(node("n4"));
        assert_verdict(&items, expected);
    }
    let mut revisions = one_on_each(&spread(json!({"matchLabelKeys": ["revision"]})));
    for (pod, revision) in revisions[3..].iter_mut().zip(["new", "new", "old"]) {
        pod["metadata"]["labels"]["revision"] = json!(revision);
    }
    assert_verdict(&revisions, "fits");
}

#[test]
fn the_anti_affinity_of_a_running_pod_counts_in_the_namespaces_that_it_names() {
    let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "a", "labels": {"team": "x"}}});
    let team = |name| json!({"namespaceSelector": {"matchLabels": {"team": name}}});
    for (term, expected) in [
        (json!({}), "fits"),
        (json!({"namespaces": ["a"]}), "pod anti-affinity"),
        (json!({"namespaceSelector": {}}), "pod anti-affinity"),
        (team("x"), "pod anti-affinity"),
        (team("y"), "fits"),
    ] {
        let guard = pod("guard", "n2", "1Gi", affinity("podAntiAffinity", term));
        let guard = with(guard, "metadata.namespace", json!("b"));
        assert_verdict(
            &nodes_and(2, [namespace.clone(), guard, plain("p", "n1", "1Gi")]),
            expected,
        );
    }
}

#[test]
fn a_pod_follows_the_pod_that_it_has_affinity_to() {
    let follower = pod("follower", "n1", "4Gi", affinity("podAffinity", json!({})));
    let follower = with(follower, "metadata.labels.app", json!("other"));
    let both = [follower.clone(), plain("leader", "n1", "1Gi")];
    assert_verdict(&nodes_and(3, both.clone()), "fits");
    // the leader may go to n3, where the follower has no room
    let filler = with(plain("filler", "n3", "8Gi"), "metadata.labels", json!({}));
    assert_verdict(&nodes_and(3, both.into_iter().chain([filler])), "tight");
    assert_verdict(&nodes_and(3, [follower]), "pod affinity");
}

#[test]
fn requests_are_counted_as_the_scheduler_counts_them() {
    let init = |memory, policy: Value| json!({"name": "i", "restartPolicy": policy, "resources": {"requests": {"memory": memory}}});
    let lacking = "not enough memory";
    for (spec, expected) in [
        (
            json!({"initContainers": [init("5Gi", Value::Null)]}),
            "fits",
        ),
        (
            json!({"initContainers": [init("6Gi", Value::Null)]}),
            lacking,
        ),
        (
            json!({"initContainers": [init("2Gi", json!("Always"))]}),
            lacking,
        ),
        (json!({"overhead": {"memory": "2Gi"}}), lacking),
        (
            json!({"resources": {"requests": {"memory": "5Gi"}, "limits": {"memory": "9Gi"}}}),
            "fits",
        ),
        (
            json!({"containers": [{"name": "a"}], "resources": {"limits": {"memory": "6Gi"}}}),
            lacking,
        ),
    ] {
        assert_verdict(
            &nodes_and(2, [pod("p", "n1", "4Gi", spec), plain("q", "n2", "5Gi")]),
            expected,
        );
    }
    let sidecar = json!({"initContainers": [{"name": "i", "restartPolicy": "Always", "ports": [{"containerPort": 80, "hostPort": 80}]}]});
    assert_verdict(&one_on_each(&sidecar), "host port 80 is taken");
}

/// 4 Gi and 3 Gi are free; 3 + 2 + 2 Gi move.
fn order_dependent() -> Vec<Value> {
    let pods = [
        ("p", "n1", "3Gi"),
        ("q", "n1", "2Gi"),
        ("r", "n1", "2Gi"),
        ("s", "n2", "6Gi"),
        ("t", "n3", "7Gi"),
    ];
    nodes_and(
        3,
        pods.map(|(name, node, memory)| plain(name, node, memory)),
    )
}

#[test]
fn a_placement_that_depends_on_the_order_is_tight() {
    let items = order_dependent();
    assert_verdict(&items, "tight");
    let (_, text) = capacity(dump_of(&items).path(), &["--lose", "n1"]);
    assert!(
        text.starts_with("▲ lose n1: tight") && !text.contains("fit"),
        "{text}"
    );
    assert_impact(
        &impact(
            &cluster(items),
            Operation::Node(NodeOperation::Drain),
            "Node",
            &["n1"],
        ),
        ImpactLevel::Caution,
        "tight",
    );
    // the small pod may take the only node that has room for the large one
    let pods = [
        plain("large", "n1", "5Gi"),
        plain("small", "n1", "1Gi"),
        plain("s", "n2", "5Gi"),
        plain("t", "n3", "9Gi"),
    ];
    let (_, loss) = lose_n1(&nodes_and(3, pods));
    assert_eq!(
        loss["tight"],
        json!([{"namespace": "a", "pod": "large", "why": "other pods may take the free memory first"}])
    );
}

#[test]
fn the_node_table_shows_a_tight_verdict() {
    let mut items = order_dependent();
    for daemon_pod in &mut items[6..] {
        daemon_pod["metadata"]["ownerReferences"][0]["kind"] = json!("DaemonSet");
    }
    let screen = node_table(&items);
    assert!(screen.contains("tight"), "{screen}");
}

#[test]
fn pods_fit_if_they_can_be_split_across_nodes() {
    let movers = |count, memory| (0..count).map(move |nth| plain(&format!("p{nth}"), "n1", memory));
    let others = || [plain("s", "n2", "6Gi"), plain("t", "n3", "6Gi")];
    assert_verdict(&nodes_and(3, movers(8, "1Gi").chain(others())), "fits");
    assert_verdict(
        &nodes_and(
            3,
            movers(2, "3Gi")
                .chain([plain("small", "n1", "100Mi")])
                .chain(others()),
        ),
        "fits",
    );
    assert_verdict(
        &nodes_and(3, movers(9, "1Gi").chain(others())),
        "not enough memory",
    );
}

#[test]
fn a_victim_of_preemption_is_named_and_placed_again() {
    let items = |policy: &str| {
        let important = pod(
            "important",
            "n1",
            "8Gi",
            json!({"priority": 10, "preemptionPolicy": policy}),
        );
        let equal = pod("equal", "n3", "5Gi", json!({"priority": 10}));
        nodes_and(
            3,
            [
                important,
                equal,
                plain("victim", "n2", "4Gi"),
                plain("spared", "n2", "1Gi"),
            ],
        )
    };
    let (code, loss) = lose_n1(&items("PreemptLowerPriority"));
    assert_eq!((code, &loss["verdict"]), (1, &json!("tight")), "{loss}");
    let victim =
        json!({"namespace": "a", "pod": "victim", "by": "a/important", "on": "n2", "to": "n3"});
    assert_eq!(loss["preempted"], json!([victim]));
    assert_verdict(&items("Never"), "not enough memory");
}

#[test]
fn a_new_workload_preempts_placeholders() {
    let inventory = cluster(nodes_and(
        1,
        [pod("placeholder", "n1", "9Gi", json!({"priority": -10}))],
    ));
    let answer = simulate(
        &inventory,
        &redbutton::internal::config::profile("neutral").unwrap(),
        "1/2Gi",
    );
    assert_reason(
        &answer,
        crate::insight::capacity::Level::Warning,
        "it preempts a/placeholder; no other node for 1 pod",
    );
    assert_eq!(
        (
            placement_counts(&answer),
            answer.after.memory.requested.value()
        ),
        (vec![1], 2 << 30)
    );
}

#[test]
fn a_placement_that_cannot_be_checked_is_unknown() {
    for spec in [
        json!({"schedulerName": "volcano"}),
        json!({"resourceClaims": [{"name": "gpu"}]}),
        json!({"volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "unread"}}]}),
    ] {
        let items = nodes_and(2, [pod("p", "n1", "1Gi", spec)]);
        assert_verdict(&items, "unknown");
        let screen = node_table(&items);
        assert!(
            screen
                .lines()
                .any(|line| line.contains(" n1 ") && line.contains("not checked")),
            "{screen}"
        );
        assert_impact(
            &impact(
                &cluster(items),
                Operation::Node(NodeOperation::Drain),
                "Node",
                &["n1"],
            ),
            ImpactLevel::Unknown,
            "(a/p)",
        );
    }
}

fn workload(kind: &str, spec: Value) -> Value {
    let template = json!({"metadata": {"labels": {"app": "a"}}, "spec": spec});
    json!({"apiVersion": "apps/v1", "kind": kind, "metadata": {"name": "a", "namespace": "a", "uid": "a", "resourceVersion": "1"},
        "spec": {"replicas": 0, "selector": {"matchLabels": {"app": "a"}}, "template": template}})
}

#[test]
fn a_template_with_a_node_name_keeps_its_pods_there() {
    let set = workload("ReplicaSet", json!({"nodeName": "n1"}));
    assert_verdict(
        &nodes_and(2, [set, plain("p", "n1", "1Gi")]),
        "its pod template sets nodeName",
    );
}

#[test]
fn the_scale_dialog_places_each_new_replica() {
    let other_pod = || with(plain("other", "n1", "1Gi"), "metadata.labels", json!({}));
    let scale = |memory, spec: Value, replicas| {
        let spec = with(pod("", "", memory, spec), "spec.nodeName", Value::Null)["spec"].take();
        let inventory = cluster(nodes_and(3, [workload("Deployment", spec), other_pod()]));
        impact(
            &inventory,
            Operation::Workload(WorkloadOperation::Scale(replicas)),
            "Deployment",
            &["a/a"],
        )
    };
    assert_impact(
        &scale("6Gi", json!({}), 3),
        ImpactLevel::Plain,
        "3 new pods fit",
    );
    // 24 of 30 Gi in total, but no node has room for two replicas.
    assert_impact(
        &scale("6Gi", json!({}), 4),
        ImpactLevel::Loss,
        "1 of 4 new pods cannot be scheduled: not enough memory",
    );
    let anti_affinity = affinity("podAntiAffinity", json!({}));
    assert_impact(
        &scale("1Gi", anti_affinity.clone(), 3),
        ImpactLevel::Plain,
        "3 new pods fit",
    );
    assert_impact(
        &scale("1Gi", anti_affinity, 4),
        ImpactLevel::Loss,
        "pod anti-affinity",
    );
    assert_impact(
        &scale("1Gi", spread(json!({})), 9),
        ImpactLevel::Plain,
        "9 new pods fit",
    );
}

#[test]
fn the_evict_dialog_warns_if_the_replacement_gets_no_node() {
    let cordoned = with(node("n1"), "spec.unschedulable", json!(true));
    let evict = |items| {
        impact(
            &cluster(items),
            Operation::Pod(PodOperation::Evict),
            "Pod",
            &["a/p"],
        )
    };
    let lines = evict(vec![
        cordoned,
        node("n2"),
        plain("p", "n1", "6Gi"),
        plain("q", "n2", "6Gi"),
    ]);
    assert_impact(
        &lines,
        ImpactLevel::Loss,
        "A new pod cannot be scheduled: not enough memory",
    );
    let alone = nodes_and(1, [plain("p", "n1", "6Gi")]);
    assert!(
        !evict(alone.clone())
            .iter()
            .any(|line| line.text.contains("replacement"))
    );
    let waiting = with(
        plain("waiting", "", "6Gi"),
        "status.phase",
        json!("Pending"),
    );
    assert_impact(
        &evict([alone, vec![waiting]].concat()),
        ImpactLevel::Caution,
        "tight: its replacement may stay Pending",
    );
}

#[test]
fn a_cordoned_node_has_no_free_capacity() {
    let items = [
        node("n1"),
        with(node("n2"), "spec.unschedulable", json!(true)),
        plain("p", "n2", "2Gi"),
    ];

    let (_, text) = capacity(dump_of(&items).path(), &[]);
    assert!(text.contains("n2 is cordoned"), "{text}");
}

#[test]
fn a_stopped_vm_has_the_size_of_its_instancetype() {
    let instancetype = |kind, namespace, cpus| {
        json!({"apiVersion": "instancetype.kubevirt.io/v1beta1", "kind": kind, "metadata": {"name": "u1", "namespace": namespace},
            "spec": {"cpu": {"guest": cpus}, "memory": {"guest": "8Gi"}}})
    };
    let vm = |name, reference: Value| {
        json!({"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachine", "metadata": {"name": name, "namespace": "a"},
            "spec": {"runStrategy": "Halted", "instancetype": reference}, "status": {"printableStatus": "Stopped"}})
    };
    let screen = screen_after(
        "",
        &nodes_and(
            1,
            [
                instancetype("VirtualMachineClusterInstancetype", "", 2),
                instancetype("VirtualMachineInstancetype", "a", 3),
                json!({"apiVersion": "apps/v1", "kind": "ControllerRevision", "metadata": {"name": "copy", "namespace": "a"},
            "data": instancetype("VirtualMachineClusterInstancetype", "", 5)}),
                vm("vm-cluster", json!({"name": "u1"})),
                vm(
                    "vm-local",
                    json!({"name": "u1", "kind": "VirtualMachineInstancetype"}),
                ),
                vm("vm-copied", json!({"name": "u1", "revisionName": "copy"})),
                vm("vm-unread", json!({"name": "u2"})),
            ],
        ),
    );
    for (name, size) in [
        ("vm-cluster", "2c 8 Gi"),
        ("vm-local", "3c 8 Gi"),
        ("vm-copied", "5c 8 Gi"),
        ("vm-unread", "size unknown"),
    ] {
        assert!(
            screen
                .lines()
                .any(|line| line.contains(name) && line.contains(size)),
            "{name}\n{screen}"
        );
    }
}

#[test]
fn a_host_model_vm_needs_the_model_and_features_of_its_first_node() {
    const MODEL: &str = "cpu-model-migration.node.kubevirt.io/Skylake";
    const FEATURE: &str = "cpu-feature.node.kubevirt.io/vmx";
    let items = |target_labels: &[&str], selector: Value, vm: Value| {
        let mut items = nodes_and(2, []);
        items[0]["metadata"]["labels"] = json!({
            "host-model-cpu.node.kubevirt.io/Skylake": "true",
            "host-model-required-features.node.kubevirt.io/vmx": "true",
        });
        items[1]["metadata"]["labels"] =
            target_labels.iter().map(|label| (*label, "true")).collect();
        let launcher = pod(
            "virt-launcher-db",
            "n1",
            "1Gi",
            json!({"nodeSelector": selector}),
        );
        items.push(with(
            launcher,
            "metadata.labels",
            json!({"kubevirt.io": "virt-launcher", "vm.kubevirt.io/name": "db"}),
        ));
        items.push(json!({"apiVersion": "kubevirt.io/v1", "kind": "VirtualMachineInstance",
            "metadata": {"name": "db", "namespace": "a"}, "spec": vm, "status": {"nodeName": "n1"}}));
        items
    };
    assert_verdict(&items(&[MODEL, FEATURE], json!({}), json!({})), "fits");
    let lacking = format!("host-model CPU needs the node label {FEATURE}");
    assert_verdict(&items(&[MODEL], json!({}), json!({})), &lacking);
    // The VM fits if it came from an older node, has a named CPU model, or is restarted instead of
    // migrated.
    let older = "cpu-model-migration.node.kubevirt.io/Haswell";
    assert_verdict(&items(&[older], json!({older: "true"}), json!({})), "fits");
    assert_verdict(
        &items(
            &[],
            json!({}),
            json!({"domain": {"cpu": {"model": "Haswell"}}}),
        ),
        "fits",
    );
    assert_verdict(
        &items(&[], json!({}), json!({"evictionStrategy": "None"})),
        "fits",
    );
}

#[test]
fn a_new_vm_needs_the_kvm_device() {
    let schedulable = |name| {
        with(
            node(name),
            "metadata.labels",
            json!({"kubevirt.io/schedulable": "true"}),
        )
    };
    let mut with_kvm = schedulable("n2");
    with_kvm["status"]["allocatable"]["devices.kubevirt.io/kvm"] = json!("1k");
    let neutral = redbutton::internal::config::profile("neutral").unwrap();
    assert_eq!(
        placement_counts(&simulate(
            &cluster(vec![schedulable("n1"), with_kvm]),
            &neutral,
            "2 x light"
        )),
        [0, 2]
    );
    let answer = simulate(&cluster(vec![schedulable("n1")]), &neutral, "light");
    assert_reason(
        &answer,
        crate::insight::capacity::Level::Critical,
        "not enough devices.kubevirt.io/kvm",
    );
}

/// A pod with a bound PVC, and its PV of the driver `disk.example`.
fn with_disk(name: &str, node: &str, labels: Value) -> [Value; 3] {
    let volumes =
        json!({"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]});
    [
        pod(name, node, "1Gi", volumes),
        json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": name, "namespace": "a"},
            "spec": {"volumeName": name}, "status": {"phase": "Bound"}}),
        json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name, "labels": labels},
            "spec": {"claimRef": {"namespace": "a", "name": name}, "csi": {"driver": "disk.example", "volumeHandle": name}}}),
    ]
}

fn csi_node(name: &str, limit: Option<u8>) -> Value {
    json!({"apiVersion": "storage.k8s.io/v1", "kind": "CSINode", "metadata": {"name": name},
        "spec": {"drivers": [{"name": "disk.example", "allocatable": {"count": limit}}]}})
}

#[test]
fn a_pv_with_a_zone_label_stays_in_that_zone() {
    const ZONE: &str = "topology.kubernetes.io/zone";
    const STRANDED: &str = "PVC a/db: volume node affinity";
    for (of_volume, of_node, expected) in [
        (json!({ZONE: "east"}), json!({ZONE: "west"}), STRANDED),
        (json!({ZONE: "east"}), json!({ZONE: "east"}), "fits"),
        (json!({ZONE: "east__west"}), json!({ZONE: "west"}), "fits"),
        (json!({ZONE: "east"}), json!({}), "fits"),
        (
            json!({"failure-domain.beta.kubernetes.io/zone": "east"}),
            json!({ZONE: "east"}),
            "fits",
        ),
        (
            json!({"topology.kubernetes.io/region": "north"}),
            json!({ZONE: "east"}),
            STRANDED,
        ),
    ] {
        let other = with(node("n2"), "metadata.labels", of_node);
        let mut items = vec![node("n1"), other, csi_node("n2", None)];
        items.extend(with_disk("db", "n1", of_volume));
        assert_verdict(&items, expected);
    }
}

#[test]
fn an_attach_limit_that_could_be_reached_is_not_checked() {
    let disks = [("db", "n1"), ("cache", "n1"), ("logs", "n2")];
    let disks = disks
        .into_iter()
        .flat_map(|(name, node)| with_disk(name, node, json!({})));
    let items = nodes_and(2, disks);
    let and = |object: Value| [items.clone(), vec![object]].concat();
    for (limit, expected) in [(Some(2), "unknown"), (Some(3), "fits"), (None, "fits")] {
        assert_verdict(&and(csi_node("n2", limit)), expected);
    }
    let (_, without_csi_nodes) = lose_n1(&items);
    assert_eq!(
        without_csi_nodes["not_checked"],
        json!(["volume attach limits (a/cache, a/db)"])
    );
    let driver = json!({"apiVersion": "storage.k8s.io/v1", "kind": "CSIDriver", "metadata": {"name": "disk.example"},
        "spec": {"attachRequired": false}});
    assert_verdict(&and(driver), "fits");
}

#[test]
fn a_webhook_that_must_admit_its_own_replacement_is_not_checked() {
    let ready = json!([{"type": "Ready", "status": "True"}]);
    let server = |node: &str| {
        let named = with(
            pod(&format!("gate-{node}"), node, "1Gi", json!({})),
            "metadata.labels.app",
            json!("gate"),
        );
        with(named, "status.conditions", ready.clone())
    };
    let service = json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "gate", "namespace": "a"},
        "spec": {"selector": {"app": "gate"}}});
    let hook = json!({"name": "gate.example", "clientConfig": {"service": {"namespace": "a", "name": "gate"}},
        "rules": [{"apiGroups": [""], "operations": ["CREATE"], "resources": ["pods"]}]});
    let others =
        json!({"matchExpressions": [{"key": "app", "operator": "NotIn", "values": ["gate"]}]});
    for (hook, nodes, expected) in [
        (hook.clone(), &["n1"][..], "unknown"),
        (hook.clone(), &[], "unknown"),
        (hook.clone(), &["n1", "n2"], "fits"),
        (
            with(hook.clone(), "failurePolicy", json!("Ignore")),
            &["n1"],
            "fits",
        ),
        (
            with(hook.clone(), "objectSelector", others),
            &["n1"],
            "fits",
        ),
        (with(hook, "rules", json!([])), &["n1"], "fits"),
    ] {
        let configuration = json!({"apiVersion": "admissionregistration.k8s.io/v1", "kind": "ValidatingWebhookConfiguration",
            "metadata": {"name": "gate"}, "webhooks": [hook]});
        let mut items = nodes_and(
            2,
            [
                pod("web", "n1", "1Gi", json!({})),
                service.clone(),
                configuration,
            ],
        );
        items.extend(nodes.iter().map(|node| server(node)));
        assert_verdict(&items, expected);
    }
}
