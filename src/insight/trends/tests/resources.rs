//! CPU throttling as a cause, and peak memory in the fix for an OOM kill.

use serde_json::{Value, json};

use super::{Cluster, at};
use crate::{
    domain::{ContainerKey, Key, ObjectRef, PeakMemory, UsageHistory},
    fix::edits::{Peak, peak_query},
    insight::{
        diagnosis::diagnose,
        incidents::{Cache, survey},
    },
    inventory::{MonitoringUpdate, SourceState, SourceStatus},
};

const POD: &str = "web-7d9c5b-x2x9q";
const TIMEOUT: &str = "Liveness probe failed: Get \"http://10.0.0.5:80/\": context deadline exceeded (Client.Timeout exceeded while awaiting headers)";
const REFUSED: &str = "Liveness probe failed: dial tcp 10.0.0.5:80: connect: connection refused";
const NOT_FOUND: &str = "Liveness probe failed: HTTP probe failed with statuscode: 404";
const KILLED: Option<(&str, i32)> = Some(("Error", 137));
const OOM: Option<(&str, i32)> = Some(("OOMKilled", 137));

fn deployment() -> ObjectRef {
    ObjectRef::new("Deployment", "shop", "web")
}

/// Returns a Deployment whose pod keeps ending with a reason and an exit code, or is healthy.
fn workload(cpu_limit: Option<&str>, end: Option<(&str, i32)>, probe: &str) -> Vec<Value> {
    let mut limits = json!({"memory": "512Mi"});
    if let Some(limit) = cpu_limit {
        limits["cpu"] = limit.into();
    }
    let spec = json!({"nodeName": "node1", "restartPolicy": "Always", "containers": [{
        "name": "app", "image": "web:1", "ports": [{"containerPort": 80}],
        "resources": {"limits": limits, "requests": {"cpu": "50m", "memory": "256Mi"}},
        "livenessProbe": {"httpGet": {"port": 80, "path": "/"}, "timeoutSeconds": 1, "periodSeconds": 10, "failureThreshold": 3}}]});
    let meta = |name: &str, owner: Option<(&str, &str)>| {
        let owner = owner.map(|(kind, name)| json!({"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": name, "controller": true}));
        json!({"namespace": "shop", "name": name, "uid": name, "labels": {"app": "web"},
            "creationTimestamp": at(-600), "ownerReferences": Vec::from_iter(owner)})
    };
    let controller = |kind: &str, meta: Value| {
        json!({"apiVersion": "apps/v1", "kind": kind, "metadata": meta,
            "spec": {"replicas": 1, "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": spec}},
            "status": {"replicas": 1, "updatedReplicas": 1, "readyReplicas": i32::from(end.is_none())}})
    };
    let status = match end {
        Some((reason, code)) => json!({"name": "app", "ready": false, "restartCount": 9,
            "state": {"waiting": {"reason": "CrashLoopBackOff"}},
            "lastState": {"terminated": {"reason": reason, "exitCode": code, "startedAt": at(-2), "finishedAt": at(-1)}}}),
        None => {
            json!({"name": "app", "ready": true, "state": {"running": {"startedAt": at(-600)}}})
        }
    };
    let ready = if end.is_none() { "True" } else { "False" };
    let mut objects = vec![
        controller("Deployment", meta("web", None)),
        controller(
            "ReplicaSet",
            meta("web-7d9c5b", Some(("Deployment", "web"))),
        ),
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": meta(POD, Some(("ReplicaSet", "web-7d9c5b"))), "spec": spec,
            "status": {"phase": "Running", "conditions": [{"type": "Ready", "status": ready}], "containerStatuses": [status]}}),
    ];
    let event = |(reason, message): (&str, &str)| {
        json!({"apiVersion": "v1", "kind": "Event", "metadata": meta(reason, None), "type": "Warning",
            "involvedObject": {"kind": "Pod", "namespace": "shop", "name": POD, "uid": POD, "fieldPath": "spec.containers{app}"},
            "reason": reason, "message": message, "count": 9, "lastTimestamp": at(-1)})
    };
    if end.is_some() {
        let killing = "Container app failed liveness probe, will be restarted";
        objects.extend([("Unhealthy", probe), ("Killing", killing)].map(event));
    }
    objects
}

fn throttled(share: f64) -> UsageHistory {
    let container = ContainerKey {
        pod: Key::new("shop", POD),
        container: "app".into(),
    };
    UsageHistory {
        throttling: [(container, share)].into(),
        ..UsageHistory::default()
    }
}

fn causes(cluster: &Cluster) -> Vec<String> {
    let causes = diagnose(&cluster.input(), &deployment()).unwrap().causes;
    causes.iter().map(|cause| cause.id.to_string()).collect()
}

#[test]
fn throttling_explains_timeouts_and_slow_starts_and_its_fix_raises_the_limit() {
    for (probe, effect) in [
        (TIMEOUT, "its probe times out"),
        (REFUSED, "it starts too slowly"),
    ] {
        let cluster = Cluster::new(workload(Some("300m"), KILLED, probe), Some(throttled(0.87)));
        let incidents = survey(&cluster.input()).incidents;
        let found: Vec<_> = incidents
            .iter()
            .map(|one| (&one.root, one.title.clone()))
            .collect();
        let title = format!(
            "shop: web/app is throttled 87% of the time by its CPU limit of 300m, so {effect}"
        );
        assert_eq!(found, [(&deployment(), title)]);
        let fix = cluster.fix(&deployment(), &Peak::NotAsked).unwrap();
        assert!(
            fix.edits[0]
                .path
                .to_string()
                .ends_with("resources.limits.cpu")
        );
        assert_eq!(fix.value().unwrap(), "600m");
    }
}

#[test]
fn throttling_explains_nothing_else() {
    for (name, limit, end, probe, share) in [
        ("light throttling", Some("300m"), KILLED, TIMEOUT, 0.3),
        ("no limit", None, KILLED, TIMEOUT, 0.9),
        ("OOM kill", Some("300m"), OOM, TIMEOUT, 0.9),
        ("own error", Some("300m"), Some(("Error", 1)), TIMEOUT, 0.9),
        ("wrong path", Some("300m"), KILLED, NOT_FOUND, 0.9),
    ] {
        let [with, without] = [Some(throttled(share)), None].map(|history| {
            diagnose(
                &Cluster::new(workload(limit, end, probe), history).input(),
                &deployment(),
            )
        });
        assert!(with.as_ref().is_some_and(|found| found.fault), "{name}");
        assert_eq!(with, without, "{name}");
    }
}

#[test]
fn a_healthy_throttled_pod_is_a_note_and_no_incident() {
    let cluster = Cluster::new(workload(Some("300m"), None, ""), Some(throttled(0.9)));
    assert_eq!(survey(&cluster.input()).incidents, []);
    assert_eq!(causes(&cluster), ["cpu-throttled"]);
}

#[test]
fn throttling_that_was_read_long_ago_is_no_evidence() {
    let mut cluster = Cluster::new(
        workload(Some("300m"), KILLED, TIMEOUT),
        Some(throttled(0.9)),
    );
    let state = SourceState::Stale {
        since: at(-20),
        why: "timed out".into(),
        retry: None,
    };
    let status = SourceStatus {
        state,
        ..SourceStatus::default()
    };
    cluster
        .inventory
        .apply_monitoring(MonitoringUpdate::Prometheus(status));
    assert_eq!(causes(&cluster)[0], "liveness-probe-kill");
}

#[test]
fn the_cache_notices_only_throttling_that_begins_or_ends() {
    let mut cluster = Cluster::new(workload(Some("300m"), KILLED, TIMEOUT), None);
    let mut cache = Cache::default();
    for (share, cause, is_change) in [
        (0.1, "liveness-probe-kill", false),
        (0.8, "cpu-throttled", true),
        (0.9, "cpu-throttled", false),
        (0.2, "liveness-probe-kill", true),
    ] {
        let versions =
            |cluster: &Cluster| ["shop", "other"].map(|name| cluster.inventory.changes_in(name));
        let [shop, other] = versions(&cluster);
        cluster
            .inventory
            .apply_monitoring(MonitoringUpdate::History(throttled(share)));
        assert_eq!(versions(&cluster), [shop + u64::from(is_change), other]);
        assert_eq!(cache.scan(&cluster.input(), &[]).incidents[0].cause, cause);
    }
}

#[test]
fn only_a_peak_above_the_limit_sets_the_new_memory_limit() {
    let cluster = Cluster::new(workload(None, OOM, TIMEOUT), None);
    let found = |mebibytes: u64| {
        Peak::Found(PeakMemory {
            bytes: mebibytes << 20,
            since: at(-7 * 1440),
        })
    };
    for (peak, limit, reason) in [
        (Peak::NotAsked, "1Gi", "limit of 512Mi. 1Gi is"),
        (
            found(200),
            "1Gi",
            "a peak of 200Mi in the last 7d, which is only a lower bound",
        ),
        (found(514), "1Gi", "only a lower bound"),
        (found(600), "768Mi", "768Mi is that peak plus a quarter"),
        (found(2400), "3008Mi", "a peak of 2400Mi"),
        (Peak::NoSamples, "1Gi", "Prometheus has no samples"),
        (
            Peak::Failed("timed out".into()),
            "1Gi",
            "could not be read: timed out.",
        ),
    ] {
        let fix = cluster.fix(&deployment(), &peak).unwrap();
        assert_eq!(fix.value().unwrap(), limit, "{peak:?}");
        assert!(fix.reason.contains(reason), "{}", fix.reason);
    }
    let diagnosis = diagnose(&cluster.input(), &deployment()).unwrap();
    let query = peak_query(&cluster.inventory, &diagnosis.causes[0], None).unwrap();
    assert_eq!((&*query.namespace, &*query.container), ("shop", "app"));
}
