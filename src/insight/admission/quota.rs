//! The room that ResourceQuotas have for a changed workload. A dry run cannot tell, because it adds one
//! pod, while a rollout replaces them all.

use serde_json::Value;

use super::{
    Admission,
    limit_range::{total, with_defaults},
    template::{containers, pod_of, quantity},
};
use crate::domain::{
    Quantity,
    json::{items, name, text, texts},
};

/// Judges a change to a workload and its pod by the manifests of the quotas and LimitRanges.
pub(crate) fn check(
    quotas: &[Value],
    ranges: &[Value],
    workloads: [&Value; 2],
    pods: [&Value; 2],
) -> Admission {
    let surges = pods[0] != pods[1] && needs_spare_pod(workloads[1]);
    let pods = pods.map(|pod| with_defaults(ranges, pod));
    let [old_count, new_count] = workloads.map(replicas);
    let existing = match &workloads[0]["status"] {
        Value::Object(_) if workloads[0]["spec"]["replicas"].is_number() => workloads[0]["status"]
            ["replicas"]
            .as_i64()
            .unwrap_or_default(),
        _ => old_count,
    };
    let mut verdict = Admission::Passed("there is room for the new pods".into());
    for quota in quotas.iter().filter(|quota| covers(quota, &pods[1])) {
        for (key, hard) in quota["spec"]["hard"].as_object().into_iter().flatten() {
            let old = if covers(quota, &pods[0]) {
                usage(&pods[0], key)
            } else {
                Quantity::ZERO
            };
            let new = usage(&pods[1], key);
            let used = quantity(&quota["status"]["used"][key]).unwrap_or_default();
            let others = (used - old.times(existing)).max(Quantity::ZERO);
            let room = (quantity(hard).unwrap_or_default() - others).max(Quantity::ZERO);
            let spare = if surges && existing > 0 {
                old
            } else {
                Quantity::ZERO
            };
            let needed = new.times(new_count) + spare;
            if needed <= room {
                continue;
            }
            let [room, needed] = [room, needed].map(Quantity::in_manifest);
            let reason = format!(
                "ResourceQuota {} leaves the workload {room} of {key}, and its rollout needs {needed}: raise the quota first",
                name(quota)
            );
            if new.times(new_count) > old.times(old_count) {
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
