//! The simulated scheduler.

use std::{collections::BTreeMap, sync::Arc};

use jiff::Timestamp;
use serde_json::{Value, json};

use super::provision;
use crate::lab::{
    objects::{event, list, mebi, stamp, text},
    world::World,
};

fn milli(text: &str) -> i64 {
    text.strip_suffix('m').map_or_else(
        || text.parse::<i64>().unwrap_or(0) * 1000,
        |milli| milli.parse().unwrap_or(0),
    )
}

/// Returns a container's CPU request in millicores and memory request in MiB.
pub(crate) fn container_requests(container: &Value) -> (i64, i64) {
    let requests = &container["resources"]["requests"];
    (
        milli(requests["cpu"].as_str().unwrap_or("0")),
        mebi(requests["memory"].as_str().unwrap_or("0")),
    )
}

fn sum((cpu, memory): (i64, i64), (more_cpu, more_memory): (i64, i64)) -> (i64, i64) {
    (cpu + more_cpu, memory + more_memory)
}

/// Returns a pod's requests: the larger of its pod-level requests and the sum of its containers'
/// requests.
fn request(pod: &Value) -> (i64, i64) {
    let (cpu, memory) = list(pod, "/spec/containers")
        .iter()
        .map(container_requests)
        .fold((0, 0), sum);
    let (pod_cpu, pod_memory) = container_requests(&pod["spec"]);
    (pod_cpu.max(cpu), pod_memory.max(memory))
}

/// Schedules pending pods, or records why they cannot be scheduled.
pub(crate) fn pods(world: &World, at: Timestamp) {
    let waiting = world.matching("Pod", |pod| {
        pod["spec"]["nodeName"].is_null()
            && pod["metadata"]["deletionTimestamp"].is_null()
            && pod["status"]["phase"] == "Pending"
    });
    if waiting.is_empty() {
        return;
    }
    let nodes = world.all("Node");
    let mut placed = None;
    for pod in waiting {
        schedule_pod(world, pod, &nodes, &mut placed, at);
    }
}

/// `placed` has the pods that run on a node. They are read for the first pod that needs them.
fn schedule_pod(
    world: &World,
    mut pending: Value,
    nodes: &[Value],
    placed: &mut Option<Vec<Arc<Value>>>,
    at: Timestamp,
) {
    let pod = &pending;
    let all = nodes.len();
    let failure_message = |reasons: &str| {
        format!(
            "0/{all} nodes are available: {reasons}. preemption: 0/{all} nodes are available: {all} Preemption is not helpful for scheduling."
        )
    };
    if let Some(name) = terminating_claim(world, pod) {
        let reason = format!("persistentvolumeclaim \"{name}\" is being deleted");
        return mark_unschedulable(world, pod, &failure_message(&reason), at);
    }
    if unbound(world, pod) {
        let reason = "pod has unbound immediate PersistentVolumeClaims";
        return mark_unschedulable(world, pod, &failure_message(reason), at);
    }
    let others = placed.get_or_insert_with(|| {
        world.shared("Pod", |other| {
            other["spec"]["nodeName"].is_string()
                && !matches!(text(other, "/status/phase"), "Succeeded" | "Failed")
        })
    });
    let mut reasons: Vec<(usize, &str)> = Vec::new();
    let mut best: Option<((bool, i64), &str)> = None;
    let pinned = provision::pinned_to(world, pod);
    for node in nodes {
        let verdict = check_fit(node, pod, others, pinned.as_deref()).and_then(|free| {
            keeps_spread(node, pod, nodes, others)
                .then_some(free)
                .ok_or("node(s) didn't match pod topology spread constraints")
        });
        match verdict {
            // Choose a preferred node first, then the one with the most free memory.
            Ok(free) => {
                let score = (is_preferred(node, pod), free);
                if best.is_none_or(|(best_score, _)| score > best_score) {
                    best = Some((score, text(node, "/metadata/name")));
                }
            }
            Err(reason) => match reasons.iter_mut().find(|(_, existing)| *existing == reason) {
                Some((count, _)) => *count += 1,
                None => reasons.push((1, reason)),
            },
        }
    }
    if let Some((_, node)) = best {
        bind(world, pod, node, at);
        pending["spec"]["nodeName"] = json!(node);
        return others.push(Arc::new(pending));
    }
    let clauses: Vec<String> = reasons
        .iter()
        .map(|(count, reason)| format!("{count} {reason}"))
        .collect();
    mark_unschedulable(world, pod, &failure_message(&clauses.join(", ")), at);
}

/// Returns the memory that a node would have left with the pod on it, or the reason why the pod
/// does not fit.
fn check_fit(
    node: &Value,
    pod: &Value,
    others: &[Arc<Value>],
    pinned: Option<&str>,
) -> Result<i64, &'static str> {
    if node["spec"]["unschedulable"] == true {
        return Err("node(s) were unschedulable");
    }
    if !list(node, "/spec/taints")
        .iter()
        .all(|taint| tolerates(pod, taint))
    {
        return Err("node(s) had untolerated taint(s)");
    }
    let labels = &node["metadata"]["labels"];
    let selector = pod["spec"]["nodeSelector"].as_object();
    if selector
        .into_iter()
        .flatten()
        .any(|(key, value)| labels[key] != *value)
    {
        return Err("node(s) didn't match Pod's node affinity/selector");
    }
    let node_name = text(node, "/metadata/name");
    let neighbours: Vec<&Value> = others
        .iter()
        .map(Arc::as_ref)
        .filter(|other| text(other, "/spec/nodeName") == node_name)
        .collect();
    let here = || neighbours.iter().copied();
    if here().any(|other| has_anti_affinity_to(pod, other)) {
        return Err("node(s) didn't match pod anti-affinity rules");
    }
    if here().any(|other| has_anti_affinity_to(other, pod)) {
        return Err("node(s) didn't satisfy existing pods anti-affinity rules");
    }
    if text(node, "/status/allocatable/pods")
        .parse()
        .is_ok_and(|max_pods: usize| here().count() >= max_pods)
    {
        return Err("Too many pods");
    }
    let (cpu, memory) = here().map(request).fold(request(pod), sum);
    if milli(text(node, "/status/allocatable/cpu")) < cpu {
        return Err("Insufficient cpu");
    }
    let left = mebi(text(node, "/status/allocatable/memory")) - memory;
    if left < 0 {
        return Err("Insufficient memory");
    }
    if pinned.is_some_and(|pinned| pinned != node_name) {
        return Err("node(s) didn't match PersistentVolume's node affinity");
    }
    Ok(left)
}

fn tolerates(pod: &Value, taint: &Value) -> bool {
    taint["effect"] == "PreferNoSchedule"
        || list(pod, "/spec/tolerations").iter().any(|toleration| {
            let agrees = |path| text(toleration, path) == text(taint, path);
            let covers = |path| text(toleration, path).is_empty() || agrees(path);
            covers("/key")
                && covers("/effect")
                && (toleration["operator"] == "Exists" || agrees("/value"))
        })
}

/// Returns whether the `matchLabels` of a pod's rule select another pod in its namespace.
fn selects(rule: &Value, pod: &Value, other: &Value) -> bool {
    let labels = &other["metadata"]["labels"];
    let wanted = rule["labelSelector"]["matchLabels"].as_object();
    pod["metadata"]["namespace"] == other["metadata"]["namespace"]
        && wanted.is_some_and(|wanted| wanted.iter().all(|(key, value)| labels[key] == *value))
}

/// Returns whether a pod's anti-affinity forbids sharing a node with `other`.
fn has_anti_affinity_to(pod: &Value, other: &Value) -> bool {
    let rules = "/spec/affinity/podAntiAffinity/requiredDuringSchedulingIgnoredDuringExecution";
    list(pod, rules)
        .iter()
        .any(|rule| selects(rule, pod, other))
}

/// Returns whether placing the pod on this node keeps its topology spread constraints within
/// `maxSkew`. Cordoned nodes count as domains.
fn keeps_spread(node: &Value, pod: &Value, nodes: &[Value], others: &[Arc<Value>]) -> bool {
    let rules = list(pod, "/spec/topologySpreadConstraints").iter();
    rules
        .filter(|rule| rule["whenUnsatisfiable"] == "DoNotSchedule")
        .all(|rule| {
            let key = text(rule, "/topologyKey");
            let mut counts: BTreeMap<&str, u64> = BTreeMap::new();
            for node in nodes {
                let counted = others.iter().filter(|other| {
                    other["spec"]["nodeName"] == node["metadata"]["name"]
                        && other["metadata"]["deletionTimestamp"].is_null()
                        && selects(rule, pod, other)
                });
                if let Some(domain) = node["metadata"]["labels"][key].as_str() {
                    *counts.entry(domain).or_default() += counted.count() as u64;
                }
            }
            let here = node["metadata"]["labels"][key]
                .as_str()
                .and_then(|domain| counts.get(domain));
            here.zip(counts.values().min())
                .is_some_and(|(here, least)| {
                    Some(here + u64::from(selects(rule, pod, pod)) - least)
                        <= rule["maxSkew"].as_u64()
                })
        })
}

/// Returns whether the node matches the pod's preferred node affinity.
fn is_preferred(node: &Value, pod: &Value) -> bool {
    let labels = &node["metadata"]["labels"];
    let terms = pod
        .pointer("/spec/affinity/nodeAffinity/preferredDuringSchedulingIgnoredDuringExecution")
        .and_then(Value::as_array);
    terms.into_iter().flatten().any(|term| {
        let rules = term["preference"]["matchExpressions"].as_array();
        rules.into_iter().flatten().all(|rule| {
            let key = rule["key"].as_str().unwrap_or_default();
            rule["operator"] == "In"
                && rule["values"]
                    .as_array()
                    .is_some_and(|values| values.contains(&labels[key]))
        })
    })
}

fn bind(world: &World, pod: &Value, node: &str, at: Timestamp) {
    let namespace = text(pod, "/metadata/namespace");
    let name = text(pod, "/metadata/name");
    provision::pin(world, pod, node);
    world.edit("Pod", namespace, name, |pod| {
        pod["spec"]["nodeName"] = json!(node);
        pod["status"]["conditions"] =
            json!([{"type": "PodScheduled", "status": "True", "lastTransitionTime": stamp(at)}]);
    });
    event(
        world,
        pod,
        false,
        "Scheduled",
        &format!("Successfully assigned {namespace}/{name} to {node}"),
        at,
    );
}

fn terminating_claim<'a>(world: &World, pod: &'a Value) -> Option<&'a str> {
    let namespace = text(pod, "/metadata/namespace");
    provision::claims_of(pod).find(|name| {
        let claim = world.find("PersistentVolumeClaim", namespace, name);
        claim.is_some_and(|claim| !claim["metadata"]["deletionTimestamp"].is_null())
    })
}

fn unbound(world: &World, pod: &Value) -> bool {
    let namespace = text(pod, "/metadata/namespace");
    provision::claims_of(pod).any(|name| {
        let claim = world.find("PersistentVolumeClaim", namespace, name);
        claim.is_none_or(|claim| claim["status"]["phase"] != "Bound")
    })
}

fn mark_unschedulable(world: &World, pod: &Value, message: &str, at: Timestamp) {
    let already_reported = pod["status"]["conditions"]
        .as_array()
        .is_some_and(|list| list.iter().any(|condition| condition["message"] == message));
    if already_reported {
        return;
    }
    world.edit("Pod", text(pod, "/metadata/namespace"), text(pod, "/metadata/name"), |pod| {
        pod["status"]["conditions"] = json!([{"type": "PodScheduled", "status": "False", "reason": "Unschedulable", "message": message, "lastTransitionTime": stamp(at)}]);
    });
    event(world, pod, true, "FailedScheduling", message, at);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn node(name: &str) -> Value {
        json!({"metadata": {"name": name, "labels": {"host": name}}, "status": {"allocatable": {"cpu": "4", "memory": "4Gi", "pods": "2"}}})
    }

    fn pod(spec: Value) -> Value {
        json!({"metadata": {"namespace": "a", "labels": {"app": "web"}}, "spec": spec})
    }

    #[test]
    fn fit_checks_taints_requests_pod_count_and_anti_affinity() {
        let refusal = |node: &Value, spec, others: &[Arc<Value>]| {
            check_fit(node, &pod(spec), others, None).err()
        };
        let mut tainted = node("a");
        tainted["spec"] = json!({"taints": [{"key": "gpu", "effect": "NoSchedule"}]});
        assert_eq!(
            refusal(&tainted, json!({}), &[]),
            Some("node(s) had untolerated taint(s)")
        );
        assert_eq!(
            refusal(&tainted, json!({"tolerations": [{"key": "gpu"}]}), &[]),
            None
        );
        let large = json!({"resources": {"requests": {"memory": "5Gi"}}});
        assert_eq!(refusal(&node("a"), large, &[]), Some("Insufficient memory"));
        let running = Arc::new(pod(json!({"nodeName": "a"})));
        assert_eq!(
            refusal(&node("a"), json!({}), &[running.clone(), running]),
            Some("Too many pods")
        );
        let rules = json!([{"labelSelector": {"matchLabels": {"app": "web"}}}]);
        let guard = pod(
            json!({"nodeName": "a", "affinity": {"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": rules}}}),
        );
        assert!(
            refusal(&node("a"), json!({}), &[Arc::new(guard)])
                .is_some_and(|reason| reason.contains("existing pods"))
        );
    }

    #[test]
    fn an_empty_domain_limits_the_others() {
        let rule = json!({"maxSkew": 1, "topologyKey": "host", "whenUnsatisfiable": "DoNotSchedule", "labelSelector": {"matchLabels": {"app": "web"}}});
        let new = pod(json!({"topologySpreadConstraints": [rule]}));
        let nodes = [node("a"), node("b")];
        let running = [Arc::new(pod(json!({"nodeName": "b"})))];
        assert!(keeps_spread(&nodes[0], &new, &nodes, &running));
        assert!(!keeps_spread(&nodes[1], &new, &nodes, &running));
    }
}
