//! Routine objects of the scenario: CronJobs, quotas, PDBs and NetworkPolicies.

use jiff::{Span, Timestamp};
use serde_json::{Value, json};

use crate::lab::{
    objects::{put, stamp},
    sim::jobs::done,
    world::World,
};

/// Jobs that run once a day: namespace, name, hour, image, command.
const DAILY: [(&str, &str, i8, &str, &str); 2] = [
    (
        "nautobot",
        "nautobot-housekeeping",
        2,
        "docker.io/networktocode/nautobot:2.4.20",
        "nautobot-server remove_stale_scheduled_jobs",
    ),
    (
        "media",
        "recyclarr",
        4,
        "ghcr.io/recyclarr/recyclarr:7.4.1",
        "recyclarr sync",
    ),
];

/// PDBs of replicated workloads: namespace, name, replicas.
const PDBS: [(&str, &str, i64); 2] = [
    ("openshift-etcd", "etcd", 3),
    ("cloudflared", "cloudflared", 2),
];

/// Builds an HPA for the Deployment that is named after its namespace. It is at its desired replica
/// count.
fn autoscaler(name: &str) -> Value {
    let target = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": name});
    let cpu = json!({"type": "Resource", "resource": {"name": "cpu", "target": {"type": "Utilization", "averageUtilization": 80}}});
    json!({"kind": "HorizontalPodAutoscaler", "metadata": {"namespace": name, "name": name}, "spec": {"scaleTargetRef": target, "minReplicas": 1, "maxReplicas": 4, "metrics": [cpu]}, "status": {"currentReplicas": 1, "desiredReplicas": 1, "conditions": [{"type": "AbleToScale", "status": "True", "reason": "ReadyForNewScale", "message": "recommended size matches current size"}]}})
}

/// Creates all of these objects. `now` determines when each CronJob last ran.
pub(super) fn build(world: &World, long_ago: Timestamp, now: Timestamp) {
    for (namespace, name, hour, image, command) in DAILY {
        let ran = last_occurrence(hour, now);
        let job = format!("{name}-{}", ran.as_second() / 60);
        let template = json!({"metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": name, "image": image, "command": ["/bin/sh", "-c", command], "resources": {"requests": {"cpu": "100m", "memory": "128Mi"}, "limits": {"memory": "512Mi"}}}], "restartPolicy": "Never"}});
        let ended = ran.checked_add(Span::new().seconds(48)).unwrap_or(ran);
        put(
            world,
            json!({"kind": "CronJob", "metadata": {"namespace": namespace, "name": name, "labels": {"app": name}}, "spec": {"schedule": format!("0 {hour} * * *"), "timeZone": "Etc/UTC", "suspend": false, "concurrencyPolicy": "Forbid", "successfulJobsHistoryLimit": 1, "failedJobsHistoryLimit": 1, "jobTemplate": {"spec": {"backoffLimit": 2, "template": template}}}, "status": {"lastScheduleTime": stamp(ran), "lastSuccessfulTime": stamp(ended)}}),
            long_ago,
        );
        let owner = world.find("CronJob", namespace, name).unwrap_or_default();
        let owners = json!([{"apiVersion": "batch/v1", "kind": "CronJob", "name": name, "uid": owner["metadata"]["uid"], "controller": true, "blockOwnerDeletion": true}]);
        put(
            world,
            json!({"kind": "Job", "metadata": {"namespace": namespace, "name": job, "labels": {"app": name}, "ownerReferences": owners}, "spec": {"parallelism": 1, "completions": 1, "backoffLimit": 2, "template": template}, "status": done(&stamp(ran), &stamp(ended))}),
            ran,
        );
    }
    for (namespace, name, replicas) in PDBS {
        let healthy = json!({"currentHealthy": replicas, "desiredHealthy": replicas - 1, "disruptionsAllowed": 1, "expectedPods": replicas});
        put(
            world,
            json!({"kind": "PodDisruptionBudget", "metadata": {"namespace": namespace, "name": name}, "spec": {"maxUnavailable": 1, "selector": {"matchLabels": {"app": name}}}, "status": healthy}),
            long_ago,
        );
    }
    put(world, autoscaler("homer"), long_ago);
    put(
        world,
        json!({"kind": "ResourceQuota", "metadata": {"namespace": "aap", "name": "aap"}, "spec": {"hard": quota("8", "24Gi", "20")}, "status": {"hard": quota("8", "24Gi", "20"), "used": quota("4500m", "17Gi", "3")}}),
        long_ago,
    );
    for (namespace, from) in [
        (
            "paperless",
            json!([{"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "cloudflared"}}}]),
        ),
        ("cloudflared", json!([])),
    ] {
        let ingress = if from == json!([]) {
            json!([])
        } else {
            json!([{"from": from}])
        };
        put(
            world,
            json!({"kind": "NetworkPolicy", "metadata": {"namespace": namespace, "name": "only-what-is-needed"}, "spec": {"podSelector": {}, "policyTypes": ["Ingress"], "ingress": ingress}}),
            long_ago,
        );
    }
}

/// Returns the most recent time at which this hour began.
fn last_occurrence(hour: i8, now: Timestamp) -> Timestamp {
    const DAY: i64 = 24 * 3600;
    let today = now.as_second() - now.as_second().rem_euclid(DAY) + i64::from(hour) * 3600;
    let last = if today <= now.as_second() {
        today
    } else {
        today - DAY
    };
    Timestamp::from_second(last).unwrap_or(now)
}

fn quota(cpu: &str, memory: &str, pods: &str) -> Value {
    json!({"requests.cpu": cpu, "requests.memory": memory, "pods": pods})
}
