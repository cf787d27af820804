//! Operators' resources, Argo CD and KubeVirt: what is followed, what is confirmed and what ranks first.

use redbutton::internal::insight::diagnosis::CheckResult;
use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago, owned_by};

fn not_ready(spec: Value, message: &str) -> Value {
    let condition = json!({"type": "Ready", "status": "False", "message": message, "lastTransitionTime": ago(3000)});
    json!({"spec": spec, "status": {"conditions": [condition]}})
}

#[test]
fn a_failing_resource_leads_to_what_its_parts_keep_logging() {
    let cluster = Cluster::healthy()
        .add(
            "example.org/v1",
            "Pool",
            "fast",
            not_ready(json!({}), "not ready"),
        )
        .patch("Deployment", "api", owned_by("Pool", "fast"));
    let title = |log: &str| {
        let cluster = cluster.clone().log("api", log);
        cluster
            .assert_one_incident("resource-health-degraded", "Pool/fast")
            .title
    };
    let complaint = "level=info msg=\"no eligible peers found\"\n";
    assert!(title(&complaint.repeat(3)).ends_with("api logs: no eligible peers found"));
    assert!(!title(complaint).contains("logs"), "it was said only once");
    assert!(!title(&"level=info msg=\"no changes\"\n".repeat(3)).contains("logs"));
}

#[test]
fn a_reference_is_missing_only_if_its_kind_was_read() {
    let spec = json!({"poolRef": {"kind": "Pool", "name": "fast"}});
    let cluster = Cluster::healthy().add(
        "example.org/v1",
        "Queue",
        "orders",
        not_ready(spec, "waiting for fast"),
    );
    cluster.assert_one_incident("resource-health-degraded", "Queue/orders");
    let cluster = cluster.add("example.org/v1", "Pool", "slow", json!({"spec": {}}));
    let cause = cluster.assert_one_incident("companion-missing", "Queue/orders");
    assert!(
        cause.title.contains("Pool fast") && cause.confidence >= 0.9,
        "{cause:?}"
    );
}

#[test]
fn an_idle_resource_lacks_its_companion_only_if_that_is_known_to_be_absent() {
    let cluster = Cluster::healthy().add(
        "argoproj.io/v1alpha1",
        "Sensor",
        "hooks",
        json!({"spec": {}}),
    );
    cluster.assert_no_incidents();
    let bus = |namespace: &str| {
        let body = json!({"metadata": {"namespace": namespace}, "spec": {}});
        cluster
            .clone()
            .add("argoproj.io/v1alpha1", "EventBus", "default", body)
    };
    bus("shop").assert_no_incidents();
    bus("other").assert_one_incident("companion-missing", "Sensor/hooks");
}

#[test]
fn a_driver_that_crashes_ranks_above_the_pvc_that_waits_for_it() {
    let pvc = json!({"spec": {"storageClassName": "fast"}, "status": {"phase": "Pending"}});
    Cluster::healthy()
        .add(
            "storage.k8s.io/v1",
            "StorageClass",
            "fast",
            json!({"provisioner": "api.csi.k8s.io"}),
        )
        .add("v1", "PersistentVolumeClaim", "data", pvc)
        .crashing("api")
        .log("api", "exec /driver: exec format error")
        .without("Deployment", "web")
        .assert_one_incident("exec-format-error", "Deployment/api");
}

fn application(resources: Value, status: Value) -> Cluster {
    let body = json!({
        "spec": {"destination": {"namespace": "shop"}, "syncPolicy": {"automated": {"selfHeal": true}}},
        "status": {"resources": resources, "health": {"status": "Healthy"}, "sync": {"status": "Synced"}},
    });
    Cluster::healthy()
        .add("argoproj.io/v1alpha1", "Application", "shop", body)
        .patch("Application", "shop", json!({"status": status}))
}

#[test]
fn self_heal_is_a_confirmed_fight_only_with_a_second_writer() {
    let resources = json!([{"group": "apps", "kind": "Deployment", "namespace": "shop", "name": "api", "status": "OutOfSync"}]);
    let operation = json!({"phase": "Succeeded", "finishedAt": ago(60), "operation": {"sync": {"autoHealAttemptsCount": 9}}});
    let cluster = application(
        resources,
        json!({"sync": {"status": "OutOfSync"}, "operationState": operation}),
    );
    let at_generation = |generation: i64| {
        let patch = json!({"metadata": {"generation": generation}, "status": {"observedGeneration": generation}});
        cluster.clone().patch("Deployment", "api", patch)
    };
    at_generation(2).assert_one_incident("sync-changes-nothing", "Application/shop");
    let unknown = at_generation(20).assert_one_incident("selfheal-drift", "Application/shop");
    assert!(
        unknown.confidence < 0.9 && !unknown.title.contains("each other"),
        "{unknown:?}"
    );
    let scaler = json!({"spec": {"scaleTargetRef": {"kind": "Deployment", "name": "api"}}});
    let fight = at_generation(20)
        .add("autoscaling/v2", "HorizontalPodAutoscaler", "api", scaler)
        .assert_one_incident("selfheal-drift", "Application/shop");
    assert!(fight.confidence >= 0.9, "{fight:?}");
}

#[test]
fn a_self_heal_loop_is_found_between_the_request_for_a_sync_and_its_start() {
    let resources = json!([{"group": "apps", "kind": "Deployment", "namespace": "shop", "name": "api", "status": "OutOfSync"}]);
    let with_request = |count: i64| {
        let request =
            json!({"initiatedBy": {"automated": true}, "sync": {"autoHealAttemptsCount": count}});
        application(resources.clone(), json!({"sync": {"status": "OutOfSync"}}))
            .patch("Application", "shop", json!({"operation": request}))
            .patch(
                "Deployment",
                "api",
                json!({"metadata": {"generation": 2}, "status": {"observedGeneration": 2}}),
            )
    };
    with_request(4).assert_one_incident("sync-changes-nothing", "Application/shop");
    with_request(1).assert_no_incidents();
}

#[test]
fn a_sync_that_waits_to_start_is_an_incident_only_once_argo_cd_stops_comparing() {
    let resources = json!([{"group": "apps", "kind": "Deployment", "namespace": "shop", "name": "api", "status": "OutOfSync"}]);
    let compared = |seconds| {
        let status = json!({"sync": {"status": "OutOfSync"}, "reconciledAt": ago(seconds)});
        let request = json!({"initiatedBy": {"automated": true}, "sync": {}});
        application(resources.clone(), status).patch(
            "Application",
            "shop",
            json!({"operation": request}),
        )
    };
    compared(2).assert_no_incidents();
    let cause = compared(1800).assert_one_incident("app-out-of-sync", "Application/shop");
    assert!(cause.title.contains("last compared 30m ago"), "{cause:?}");
}

#[test]
fn an_application_joins_the_incident_of_a_resource_without_knowing_its_health() {
    let resource = |kind: &str, name: &str| json!({"kind": kind, "namespace": "shop", "name": name, "status": "Synced"});
    let names: Vec<String> = (0..8).map(|nth| format!("settings-{nth}")).collect();
    let mut resources: Vec<Value> = names
        .iter()
        .map(|name| resource("ConfigMap", name))
        .collect();
    resources.push(resource("Deployment", "web"));
    let cluster = application(resources.into(), json!({"health": {"status": "Degraded"}}));
    names
        .iter()
        .fold(cluster, |cluster, name| {
            cluster.add("v1", "ConfigMap", name, json!({}))
        })
        .crashing("web")
        .log("web", "exec /app: exec format error")
        .assert_one_incident("exec-format-error", "Deployment/web");
}

/// A VM on `n1` whose migration target needs a CPU model, and a second node with these labels.
fn migration(labels: Value) -> Cluster {
    const MODEL: &str = "cpu-model-migration.node.kubevirt.io/Icelake";
    let cluster = Cluster::healthy().patch(
        "Node",
        "n1",
        json!({"metadata": {"labels": {MODEL: "true"}}}),
    );
    let node = cluster.object("Node", "n1").clone();
    let status = json!({"phase": "Running", "nodeName": "n1", "conditions": [{"type": "Ready", "status": "True"}]});
    let target = json!({
        "metadata": {"labels": {"vm.kubevirt.io/name": "files"}},
        "spec": {"nodeSelector": {MODEL: "true"}, "containers": [{"name": "compute"}]},
        "status": {"phase": "Pending"},
    });
    let message = "0/2 nodes are available: 1 node(s) didn't match pod anti-affinity rules, 1 Insufficient memory.";
    cluster
        .add_copy(
            node,
            &json!({"metadata": {"name": "n2", "uid": "n2", "labels": null}}),
        )
        .patch("Node", "n2", json!({"metadata": {"labels": labels}}))
        .add(
            "kubevirt.io/v1",
            "VirtualMachineInstance",
            "files",
            json!({"spec": {}, "status": status}),
        )
        .add("v1", "Pod", "target", target)
        .patch("Pod", "target", owned_by("VirtualMachineInstance", "files"))
        .warning("Pod", "target", "FailedScheduling", message)
}

#[test]
fn a_migration_is_not_blamed_on_the_anti_affinity_that_keeps_it_off_its_source() {
    let root = "VirtualMachineInstance/files";
    migration(json!({})).assert_one_incident("node-cpu-model-incompatible", root);
    let cluster = migration(json!({"cpu-model-migration.node.kubevirt.io/Icelake": "true"}));
    let cause = cluster.assert_one_incident("migration-target-unschedulable", root);
    assert!(
        cause.title.ends_with("scheduled: Insufficient memory"),
        "{}",
        cause.title
    );
    let checks = cluster.diagnose("VirtualMachineInstance", "files").checks;
    let check = checks.iter().find(|check| check.title.starts_with("live"));
    assert_eq!(check.unwrap().result, CheckResult::Unknown);
}

#[test]
fn a_rejected_login_is_one_incident_for_all_its_images() {
    let incidents = |message: &str| {
        let status = json!({"state": {"waiting": {"reason": "ErrImagePull", "message": message}}});
        let cluster = Cluster::healthy().status("api", status.clone());
        let scan = cluster.status("web", status).scan();
        scan.incidents.len()
    };
    assert_eq!(incidents("unauthorized: invalid username/password"), 1);
    assert_eq!(
        incidents("pull access denied, repository does not exist"),
        2
    );
}
