//! Workloads, Jobs and CronJobs.

use serde_json::{Value, json};

use super::{
    meta::{conditions, selector},
    outline::{Entry, count},
    pod::template,
    times::date,
};

fn spec(workload: Entry<'_>) -> Value {
    json!({
        "replicas": count(workload.child("Replicas").value, "desired"),
        "selector": selector(workload.child("Selector").value),
        "template": template(workload),
    })
}

pub(super) fn deployment(deployment: Entry<'_>) -> Value {
    let replicas = |word| count(deployment.child("Replicas").value, word);
    let conditions = conditions(deployment);
    let mut spec = spec(deployment);
    spec["strategy"] = json!({"type": deployment.get("StrategyType")});
    spec["paused"] = json!(
        conditions
            .iter()
            .any(|row| row["reason"] == "DeploymentPaused")
    );
    json!({"spec": spec, "status": {
        "replicas": replicas("total"),
        "updatedReplicas": replicas("updated"),
        "readyReplicas": replicas("available"),
        "availableReplicas": replicas("available"),
        "conditions": conditions,
    }})
}

/// A ReplicaSet or a StatefulSet. Only the running pods are counted, of which some may not be ready.
pub(super) fn set(set: Entry<'_>) -> Value {
    let replicas = set.child("Replicas").value;
    let current = count(replicas, "current").or(count(replicas, "total"));
    let running = count(set.child("Pods Status").value, "Running");
    let claims = set.child("Volume Claims");
    let values = |key| {
        claims
            .children()
            .filter(move |child| child.key == key)
            .map(|child| child.value)
    };
    let claims = values("Name")
        .zip(values("StorageClass"))
        .map(|(name, class)| {
            let class = Some(class).filter(|class| !class.is_empty());
            json!({"metadata": {"name": name}, "spec": {"storageClassName": class}})
        });
    let mut spec = spec(set);
    spec["updateStrategy"] = json!({"type": set.get("Update Strategy")});
    spec["volumeClaimTemplates"] = claims.collect();
    json!({"spec": spec, "status": {
        "replicas": current,
        "updatedReplicas": current,
        "readyReplicas": running,
        "availableReplicas": running,
        "conditions": conditions(set),
    }})
}

pub(super) fn daemon_set(set: Entry<'_>) -> Value {
    let available = set.number("Number of Nodes Scheduled with Available Pods");
    json!({"spec": spec(set), "status": {
        "desiredNumberScheduled": set.number("Desired Number of Nodes Scheduled"),
        "currentNumberScheduled": set.number("Current Number of Nodes Scheduled"),
        "updatedNumberScheduled": set.number("Number of Nodes Scheduled with Up-to-date Pods"),
        "numberReady": available,
        "numberAvailable": available,
    }})
}

/// A Job. Its conditions are not printed, but the controller reports a failure in an event too.
pub(super) fn job(job: Entry<'_>, failure: Option<(&str, &str)>) -> Value {
    let pods = |word| count(job.child("Pods Statuses").value, word);
    let failure = failure.map(|(reason, message)| {
        json!([{"type": "Failed", "status": "True", "reason": reason, "message": message}])
    });
    let mut spec = spec(job);
    spec["parallelism"] = json!(job.number("Parallelism"));
    spec["completions"] = json!(job.number("Completions"));
    spec["backoffLimit"] = json!(job.number("Backoff Limit"));
    spec["suspend"] = json!(job.flag("Suspend"));
    json!({"spec": spec, "status": {
        "active": pods("Active").or(pods("Running")),
        "succeeded": pods("Succeeded"),
        "failed": pods("Failed"),
        "startTime": job.get("Start Time").and_then(date),
        "completionTime": job.get("Completed At").and_then(date),
        "conditions": failure,
    }})
}

pub(super) fn cron_job(cron: Entry<'_>) -> Value {
    let active = cron
        .child("Active Jobs")
        .words()
        .map(|name| json!({"name": name}));
    json!({
        "spec": {
            "schedule": cron.get("Schedule"),
            "suspend": cron.flag("Suspend"),
            "jobTemplate": {"spec": {"template": template(cron)}},
        },
        "status": {
            "active": active.collect::<Vec<_>>(),
            "lastScheduleTime": cron.get("Last Schedule Time").and_then(date),
        },
    })
}
