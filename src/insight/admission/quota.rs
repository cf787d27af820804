//! The room that ResourceQuotas have for a changed workload. A dry run cannot tell, because it adds one
//! pod, while a rollout replaces them all.

use serde_json::Value;

use super::{
    Admission,
    limit_range::{total, with_defaults},
    template::{containers, pod_of, quantity},
};
use crate::domain::{
    BeforeAfter, Quantity,
    json::{items, name, text, texts},
};

/// Judges a change to a workload and its pod by the manifests of the quotas and LimitRanges.
pub(crate) fn check(
    quotas: &[Value],
    ranges: &[Value],
    workloads: BeforeAfter<&Value>,
    pods: BeforeAfter<&Value>,
) -> Admission {
    let surges = pods.before != pods.after && needs_spare_pod(workloads.after);
    let pods = pods.map(|pod| with_defaults(ranges, pod));
    let counts = workloads.map(replicas);
    let existing = match &workloads.before["status"] {
        Value::Object(_) if workloads.before["spec"]["replicas"].is_number() => {
            workloads.before["status"]["replicas"]
                .as_i64()
                .unwrap_or_default()
        }
        _ => counts.before,
    };
    let mut verdict = Admission::Passed("there is room for the new pods".into());
    for quota in quotas.iter().filter(|quota| covers(quota, &pods.after)) {
        for (key, hard) in quota["spec"]["hard"].as_object().into_iter().flatten() {
            let old = if covers(quota, &pods.before) {
                usage(&pods.before, key)
            } else {
                Quantity::ZERO
            };
            let new = usage(&pods.after, key);
            let used = quantity(&quota["status"]["used"][key]).unwrap_or_default();
            let others = (used - old.times(existing)).max(Quantity::ZERO);
            let room = (quantity(hard).unwrap_or_default() - others).max(Quantity::ZERO);
            let spare = if surges && existing > 0 {
                old
            } else {
                Quantity::ZERO
            };
            let needed = new.times(counts.after) + spare;
            if needed <= room {
                continue;
            }
            let [room, needed] = [room, needed].map(Quantity::in_manifest);
            let reason = format!(
                "ResourceQuota {} leaves the workload {room} of {key}, and its rollout needs {needed}: raise the quota first",
                name(quota)
            );
            if new.times(counts.after) > old.times(counts.before) {
                return Admission::Refused(reason);
            }
            verdict = Admission::failed_before(&reason);
        }
    }
    verdict
}

/// A limit of a quota that is too low, and the lowest that is enough.
pub(crate) struct Shortfall {
    pub key: String,
    pub needed: Quantity,
}

/// Returns what a quota lacks for the rollout of a live workload, which has these pods now.
pub(crate) fn shortfalls(
    quota: &Value,
    ranges: &[Value],
    workload: &Value,
    pods: &[Value],
) -> Vec<Shortfall> {
    let new = with_defaults(ranges, &pod_of(workload).unwrap_or_default());
    let status = &workload["status"];
    let has_old_pods =
        status["replicas"].as_i64() > Some(status["updatedReplicas"].as_i64().unwrap_or_default());
    let limits = quota["spec"]["hard"].as_object().into_iter().flatten();
    let lacking = limits.filter_map(|(key, hard)| {
        let running = || {
            pods.iter()
                .filter(|pod| covers(quota, pod))
                .map(|pod| usage(pod, key))
        };
        let used = quantity(&quota["status"]["used"][key])?;
        let each = usage(&new, key);
        let mut needed =
            (used - running().sum()).max(Quantity::ZERO) + each.times(replicas(workload));
        if has_old_pods && needs_spare_pod(workload) {
            needed = (needed + running().min().unwrap_or_default()).max(used + each);
        }
        (!each.is_zero() && needed > quantity(hard)?).then(|| Shortfall {
            key: key.clone(),
            needed,
        })
    });
    lacking.collect()
}

fn replicas(workload: &Value) -> i64 {
    let counts = [
        &workload["spec"]["replicas"],
        &workload["spec"]["parallelism"],
        &workload["status"]["desiredNumberScheduled"],
    ];
    counts.into_iter().find_map(Value::as_i64).unwrap_or(1)
}

/// Whether a rollout removes no old pod before a new one is ready.
fn needs_spare_pod(workload: &Value) -> bool {
    let strategy = &workload["spec"]["strategy"];
    let rolling = &strategy["rollingUpdate"];
    let unavailable = rolling["maxUnavailable"].as_i64().unwrap_or_else(|| {
        let percent: i64 = text(&rolling["maxUnavailable"])
            .trim_end_matches('%')
            .parse()
            .unwrap_or(25);
        replicas(workload).saturating_mul(percent) / 100
    });
    workload["kind"] == "Deployment"
        && strategy["type"] != "Recreate"
        && unavailable == 0
        && rolling["maxSurge"] != 0
}

/// Returns what a pod counts for under a key of `spec.hard`.
fn usage(pod: &Value, key: &str) -> Quantity {
    match key.split_once('.') {
        _ if matches!(key, "pods" | "count/pods") => Quantity::whole(1),
        Some((list @ ("requests" | "limits"), resource)) => total(pod, list, resource),
        _ => total(pod, "requests", key),
    }
}

/// Whether a pod is within all scopes of a quota.
fn covers(quota: &Value, pod: &Value) -> bool {
    let has_deadline = pod["spec"]["activeDeadlineSeconds"].is_number();
    let has_requests = containers(pod).any(|container| {
        ["cpu", "memory"]
            .iter()
            .any(|resource| !container["resources"]["requests"][resource].is_null())
    });
    let class = text(&pod["spec"]["priorityClassName"]);
    let is_within = |scope: &str, selector: &Value| match (scope, text(&selector["operator"])) {
        ("Terminating", _) => has_deadline,
        ("NotTerminating", _) => !has_deadline,
        ("BestEffort", _) => !has_requests,
        ("NotBestEffort", _) => has_requests,
        ("PriorityClass", "In") => texts(&selector["values"]).contains(&class),
        ("PriorityClass", "NotIn") => !texts(&selector["values"]).contains(&class),
        ("PriorityClass", operator) => class.is_empty() == (operator == "DoesNotExist"),
        _ => false,
    };
    let spec = &quota["spec"];
    texts(&spec["scopes"])
        .into_iter()
        .all(|scope| is_within(scope, &Value::Null))
        && items(&spec["scopeSelector"]["matchExpressions"])
            .iter()
            .all(|selector| is_within(text(&selector["scopeName"]), selector))
}
