//! Tests diagnoses on the objects that the real scheduler and controllers of Kubernetes 1.34
//! produced from broken manifests. The dumps in `controllers/` have a namespace for each fault;
//! only the writes of the kubelets and of a storage driver were simulated.
#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic)] // a check fails by panicking

use std::{path::Path, process::Command};

use serde_json::{Value, json};

const WHOLE: &str = "three-blades";
const ONE_DEAD: &str = "one-blade-dead";

fn dump(name: &str) -> String {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/controllers");
    std::fs::read_to_string(folder.join(name).join("objects.json")).unwrap()
}

fn said(objects: &str, arguments: &[&str]) -> String {
    let [folder, home] = [(); 2].map(|()| tempfile::tempdir().unwrap());
    std::fs::write(folder.path().join("objects.json"), objects).unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_redbutton"))
        .args(arguments)
        .arg("--dump")
        .arg(folder.path())
        .envs(["HOME", "XDG_CONFIG_HOME", "XDG_STATE_HOME"].map(|name| (name, home.path())))
        .output()
        .unwrap();
    String::from_utf8(output.stdout).unwrap()
}

fn diagnosis(objects: &str, subject: &str) -> Value {
    serde_json::from_str(&said(objects, &["diagnose", subject, "-o", "json"])).unwrap()
}

#[test]
fn each_fault_is_named_with_what_to_do_about_it() {
    let unschedulable = "wait-for-first-consumer-consumer-unschedulable";
    for (name, subject, cause, words) in [
        (WHOLE, "deploy/selcpu/w", "insufficient-cpu", "7.85, on b1"),
        (WHOLE, "deploy/aff/w", "affinity-conflict", "pod affinity"),
        (WHOLE, "deploy/rtc/w", "runtimeclass-missing", "kata"),
        (WHOLE, "deploy/generic/w", "storageclass-missing", "scratch"),
        (
            WHOLE,
            "deploy/small/w",
            "no-matching-static-pv",
            "1Gi is less than 5Gi",
        ),
        (WHOLE, "deploy/roll/w", "oom-killed", "w/app OOMKilled"),
        (WHOLE, "pvc/down/c", "provisioner-not-running", "down-csi"),
        (WHOLE, "pvc/typo/c", "provisioner-name-mismatch", "goood"),
        (WHOLE, "pvc/wffc2/c", unschedulable, "Insufficient cpu"),
        (WHOLE, "pvc/bypass/c", "wffc-nodename-bypass", "b1"),
        (
            WHOLE,
            "pvc/cap/c",
            "backend-out-of-space",
            "the largest possible volume is 5Gi",
        ),
        (WHOLE, "pvc/block/c", "no-matching-static-pv", "Block"),
        (
            WHOLE,
            "pvc/released/c",
            "static-pv-already-claimed",
            "Released",
        ),
        (ONE_DEAD, "deploy/selcpu/w", "node-not-ready", "unreachable"),
        (ONE_DEAD, "deploy/surge/w", "quota-forbidden", "exceeded"),
    ] {
        let first = &diagnosis(&dump(name), subject)["causes"][0];
        assert_eq!(first["id"], cause, "{subject}: {first:#}");
        assert!(first.to_string().contains(words), "{subject}: {first:#}");
    }
}

#[test]
fn each_clause_of_the_scheduler_names_its_nodes() {
    let told = said(&dump(ONE_DEAD), &["diagnose", "deploy/selcpu/w"]);
    for line in ["unreachable: }  b1\n", "affinity/selector  b2, b3\n"] {
        assert!(told.contains(line), "{told}");
    }
}

#[test]
fn a_refusal_in_unknown_words_is_a_fault_and_is_quoted() {
    let objects = dump(WHOLE).replace("RuntimeClass ", "Novelty ");
    let found = diagnosis(&objects, "deploy/rtc/w");
    assert_eq!(found["fault"], true);
    let first = &found["causes"][0];
    assert_eq!(first["id"], "unexplained");
    assert!(first["evidence"].to_string().contains("Novelty"));
}

#[test]
fn replicas_are_one_incident_and_so_is_what_has_no_sick_pod() {
    for (name, roots) in [
        (
            WHOLE,
            &["ds/dsbig/", "deploy/wffc2/", "job/quota2/w", "pvc/grow/c"][..],
        ),
        (ONE_DEAD, &["node/b1", "quota/surge/", "ns/dying"]),
    ] {
        let told = said(&dump(name), &["diagnose"]);
        for root in roots {
            assert_eq!(
                told.matches(&format!(" · {root}")).count(),
                1,
                "{root}: {told}"
            );
        }
    }
}

#[test]
fn a_claim_that_was_just_told_to_grow_is_no_fault() {
    let told = said(
        &dump(WHOLE),
        &["diagnose", "pvc/grow/c", "--now", "2026-12-25T09:49:40Z"],
    );
    assert!(told.contains("No fault found"), "{told}");
}

#[test]
fn a_rollout_tells_how_a_limit_was_changed() {
    let told = said(&dump(WHOLE), &["timeline", "deploy/roll/w"]);
    assert!(told.contains("app: memory limit none → 64Mi"), "{told}");
}

#[test]
fn a_pod_whose_host_port_is_taken_elsewhere_finds_no_other_blade() {
    let told = said(&dump(WHOLE), &["capacity", "--lose", "b3"]);
    assert!(told.contains("host port 80 is taken"), "{told}");
}

/// Returns the dump with additional objects.
fn with(more: &[Value]) -> String {
    let mut list: Value = serde_json::from_str(&dump(WHOLE)).unwrap();
    list["items"]
        .as_array_mut()
        .unwrap()
        .extend_from_slice(more);
    list.to_string()
}

#[test]
fn a_claim_that_was_served_later_speaks_against_a_dead_provisioner() {
    let [older, younger] = ["09:00", "09:52"].map(|made| {
        let meta = json!({"name": "other", "namespace": "down", "creationTimestamp": format!("2026-12-25T{made}:00Z"), "annotations": {"volume.kubernetes.io/storage-provisioner": "down.csi.example"}});
        with(&[json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta, "spec": {"storageClassName": "down"}, "status": {"phase": "Bound"}})])
    });
    let objection = "against it: PersistentVolumeClaim down/other";
    assert!(!said(&older, &["diagnose", "pvc/down/c"]).contains(objection));
    assert!(said(&younger, &["diagnose", "pvc/down/c"]).contains(objection));
    let sure = |objects| {
        diagnosis(objects, "pvc/down/c")["causes"][0]["confidence"]
            .as_f64()
            .unwrap()
    };
    assert!(sure(&younger) < sure(&older));
}

#[test]
fn memory_is_told_as_manifests_have_it() {
    let room = json!({"cpu": "4", "memory": "130277612Ki", "pods": "110"});
    let node = json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "w1"}, "status": {"allocatable": room, "conditions": [{"type": "Ready", "status": "True"}]}});
    let refused = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": "0/1 nodes are available: 1 Insufficient memory."});
    let container = json!({"name": "db", "resources": {"requests": {"memory": "192Gi"}}});
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"namespace": "db", "name": "large"}, "spec": {"containers": [container]}, "status": {"phase": "Pending", "conditions": [refused]}});
    let objects = json!({"apiVersion": "v1", "kind": "List", "items": [node, pod]});
    let told = said(&objects.to_string(), &["diagnose", "pod/db/large"]);
    for words in [
        "requests.memory: \"192Gi\"",
        "available is 127224Mi",
        "free 69384Mi",
    ] {
        assert!(told.contains(words), "{words}: {told}");
    }
}

#[test]
fn what_a_cordon_keeps_from_its_local_volumes_is_one_incident() {
    let node = |name: &str, closed: bool| json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "labels": {"home": name}}, "spec": {"unschedulable": closed}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}});
    let mut items = vec![node("w1", true), node("w2", false), node("w3", false)];
    let message = "0/3 nodes are available: 1 node(s) were unschedulable, 2 node(s) didn't match PersistentVolume's node affinity.";
    let refused = json!({"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message});
    let home = json!({"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "home", "operator": "In", "values": ["w1"]}]}]}});
    for name in ["db", "metrics"] {
        let meta =
            json!({"namespace": "app", "name": name, "creationTimestamp": "2026-01-01T00:00:00Z"});
        items.extend([
            json!({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": name}, "spec": {"nodeAffinity": home}, "status": {"phase": "Bound"}}),
            json!({"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": meta, "spec": {"volumeName": name}, "status": {"phase": "Bound"}}),
            json!({"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": {"volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": name}}]}, "status": {"phase": "Pending", "conditions": [refused]}}),
        ]);
    }
    let objects = json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string();
    let told = said(&objects, &["diagnose", "--now", "2026-01-01T01:00:00Z"]);
    assert_eq!(told.matches("tied to w1").count(), 1, "{told}");
    assert!(told.contains("blocks 2 pods"), "{told}");
    let one = said(&objects, &["diagnose", "pod/app/db"]);
    assert!(one.contains("Break-glass: oc adm uncordon w1"), "{one}");
}

#[test]
fn a_second_default_class_is_named_below_what_keeps_the_claim_waiting() {
    let classes = [("good", "09:00"), ("down", "09:10")].map(|(name, made)| {
        let meta = json!({"name": name, "creationTimestamp": format!("2026-12-25T{made}:00Z"), "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}});
        json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": meta, "provisioner": format!("{name}.csi.example")})
    });
    let causes = &diagnosis(&with(&classes), "pvc/down/c")["causes"];
    assert_eq!(causes[0]["id"], "provisioner-not-running");
    assert_eq!(
        causes[1]["title"],
        "more than one default StorageClass: down, good"
    );
}

#[test]
fn a_check_that_would_say_nothing_is_skipped_with_its_reason() {
    let found = diagnosis(&dump(WHOLE), "pvc/small/c");
    let mut checks = found["checks"].as_array().unwrap().iter();
    let skipped = checks.find(|check| check["result"] == "skipped").unwrap();
    assert_eq!(skipped["detail"], "the PVC can only bind to an existing PV");
}

#[test]
fn a_replica_that_started_later_speaks_against_the_template() {
    let pod = |name: &str, made: &str, status: Value| {
        let owner = json!({"kind": "ReplicaSet", "name": "web", "uid": "set", "controller": true});
        let meta = json!({"name": name, "namespace": "twins", "creationTimestamp": format!("2026-12-25T{made}:00Z"), "ownerReferences": [owner]});
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": meta, "spec": {"nodeName": "b1", "containers": [{"name": "web"}]}, "status": status})
    };
    let waiting =
        json!({"reason": "ErrImagePull", "message": "reading manifest 2: manifest unknown"});
    let stuck = json!({"phase": "Pending", "containerStatuses": [{"name": "web", "state": {"waiting": waiting}}]});
    let well = json!({"phase": "Running", "conditions": [{"type": "Ready", "status": "True"}]});
    for (made, objects) in [("09:00", false), ("09:30", true)] {
        let pods = [
            pod("a", "09:10", stuck.clone()),
            pod("b", made, well.clone()),
        ];
        let told = said(&with(&pods), &["diagnose", "pod/twins/a"]);
        assert_eq!(told.contains("against it: Pod twins/b"), objects, "{told}");
    }
}
