//! The time of a dump, and the ages that follow from it.

use serde_json::{Value, json};

use super::{run_on, run_on_list};

const CREATED: &str = "2026-03-03T08:00:00Z";
const SOON: &str = "2026-03-03T08:00:10Z";
const NEXT_DAY: &str = "2026-03-04T08:00:00Z";

fn object(version: &str, kind: &str, spec: &Value, status: &Value) -> Value {
    let meta =
        json!({"name": "web", "namespace": "shop", "uid": kind, "creationTimestamp": CREATED});
    json!({"apiVersion": version, "kind": kind, "metadata": meta, "spec": spec, "status": status})
}

fn pod(state: &Value, is_ready: bool) -> Value {
    let spec = json!({"nodeName": "n1", "containers": [{"name": "app", "image": "web:1"}]});
    let ready = if is_ready { "True" } else { "False" };
    let status = json!({
        "phase": if state["running"].is_object() { "Running" } else { "Pending" },
        "conditions": [{"type": "Ready", "status": ready, "lastTransitionTime": CREATED}],
        "containerStatuses": [{"name": "app", "ready": is_ready, "state": state}],
    });
    object("v1", "Pod", &spec, &status)
}

fn creating() -> Value {
    pod(&json!({"waiting": {"reason": "ContainerCreating"}}), false)
}

fn running(is_ready: bool) -> Value {
    pod(&json!({"running": {"startedAt": CREATED}}), is_ready)
}

fn pending_pvc() -> Value {
    let spec = json!({"storageClassName": "fast"});
    let status = json!({"phase": "Pending"});
    object("v1", "PersistentVolumeClaim", &spec, &status)
}

fn class() -> Value {
    json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "fast"},
        "provisioner": "csi.example", "volumeBindingMode": "WaitForFirstConsumer"})
}

fn node(heartbeat: &str) -> Value {
    let ready = json!({"type": "Ready", "status": "True", "lastHeartbeatTime": heartbeat});
    json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": "n1"}, "status": {"conditions": [ready]}})
}

#[test]
fn object_that_waits_has_no_age_without_a_clock() {
    let mut deleted = running(true);
    deleted["metadata"]["deletionTimestamp"] = SOON.into();
    let replicas = json!({"replicas": 2});
    let deployment = object("apps/v1", "Deployment", &replicas, &replicas);
    let pending = json!({"phase": "Pending"});
    let queue = object("example.com/v1", "Queue", &json!({}), &pending);
    let mut bystander = running(true);
    bystander["metadata"]["name"] = "other".into();
    for (subject, waiting, awaited) in [
        ("pod/shop/web", creating(), "container app"),
        ("pod/shop/web", running(false), "container app"),
        ("pod/shop/web", deleted, "its deletion"),
        (
            "pvc/shop/web",
            pending_pvc(),
            "a volume of StorageClass fast",
        ),
        ("deploy/shop/web", deployment, "its pods"),
        ("queue/shop/web", queue, "its controller: phase Pending"),
    ] {
        let objects = [waiting, bystander.clone()];
        for command in [&["diagnose"][..], &["report"], &["diagnose", subject]] {
            let run = run_on_list(&objects, command);
            assert_eq!(run.code, 3, "{run:?}");
            for part in [&format!("waits for {awaited}"), "--now"] {
                assert!(run.stdout.contains(part), "{part}: {run:?}");
            }
            assert!(!run.stdout.contains("No incidents"), "{run:?}");
        }
        assert_eq!(run_on_list(&objects, &["diagnose", "pod/other"]).code, 0);
        let later = run_on_list(&objects, &["diagnose", "--now", NEXT_DAY]);
        assert!(matches!(later.code, 1 | 2), "{later:?}");
    }
}

#[test]
fn new_pod_is_starting_if_the_time_is_known() {
    for run in [
        run_on_list(&[creating()], &["diagnose", "--now", SOON]),
        run_on_list(&[creating(), node(SOON)], &["diagnose"]),
    ] {
        assert_eq!(run.code, 0, "{run:?}");
        assert!(run.stdout.contains("1 pod (still starting)"), "{run:?}");
    }
    let old_node = node("2026-03-01T08:00:00Z");
    let run = run_on_list(&[creating(), old_node], &["diagnose"]);
    assert!(run.stdout.contains("age unknown"), "{run:?}");
}

#[test]
fn pvc_that_waits_for_its_first_pod_needs_no_clock() {
    let run = run_on_list(&[pending_pvc(), class(), running(true)], &["diagnose"]);
    assert_eq!(run.code, 0, "{run:?}");
}

#[test]
fn pods_of_other_namespaces_are_not_counted_as_starting() {
    let mut crashing = pod(&json!({"waiting": {"reason": "CrashLoopBackOff"}}), false);
    crashing["metadata"]["namespace"] = "other".into();
    let run = run_on_list(&[crashing, running(true)], &["diagnose", "-n", "shop"]);
    assert_eq!(run.code, 0, "{run:?}");
    assert!(!run.stdout.contains("still starting"), "{run:?}");
}

#[test]
fn default_scheduler_is_not_called_missing() {
    let spec = json!({"schedulerName": "default-scheduler", "containers": [{"name": "app"}]});
    let pod = object("v1", "Pod", &spec, &json!({"phase": "Pending"}));
    let run = run_on_list(&[pod], &["diagnose", "pod/web", "--now", NEXT_DAY]);
    for (part, is_shown) in [
        ("no scheduler has processed web", true),
        ("Check that kube-scheduler runs", true),
        ("not running", false),
        ("install", false),
    ] {
        assert_eq!(run.stdout.contains(part), is_shown, "{part}: {run:?}");
    }
}

#[test]
fn old_samples_show_their_age() {
    let mut pvc = pending_pvc();
    pvc["status"] = json!({"phase": "Bound"});
    let objects = json!({"apiVersion": "v1", "kind": "List", "items": [node(SOON), running(true), pvc, class()]});
    let usage = json!({"metadata": {"name": "n1"}, "timestamp": CREATED, "usage": {"cpu": "1", "memory": "1Gi"}});
    let metrics = json!({"apiVersion": "metrics.k8s.io/v1beta1", "kind": "NodeMetricsList", "items": [usage]});
    let volume = json!({"pvcRef": {"name": "web", "namespace": "shop"}, "time": CREATED, "usedBytes": 850, "capacityBytes": 1000});
    let kubelet = json!({"node": {"nodeName": "n1"}, "pods": [{"volume": [volume]}]});
    let text = format!("{objects}\n{metrics}\n{kubelet}\n");
    for (command, part) in [
        (&["report"][..], "usage sampled 20m ago"),
        (&["capacity"], "usage sampled 20m ago"),
        (&["report", "-o", "html"], "full (20m ago)"),
        (&["diagnose", "pvc/web"], "85% used (20m ago)"),
        (&["policy"], "85% used (20m ago)"),
    ] {
        let at = |now| run_on("all.json", &text, &[command, &["--now", now]].concat()).stdout;
        let late = at("2026-03-03T08:20:00Z");
        assert!(late.contains(part), "{late}");
        assert!(!at(SOON).contains(" ago"), "{command:?}");
    }
}
