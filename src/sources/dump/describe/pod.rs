//! Pods and pod templates.

use serde_json::{Value, json};

use super::{
    container,
    meta::{annotations, conditions, labels, selector},
    outline::{Entry, between, take_word},
    storage::volume_source,
};

pub(super) fn pod(pod: Entry<'_>) -> Value {
    let statuses = |key| {
        containers(pod, key)
            .filter_map(container::status)
            .collect::<Vec<_>>()
    };
    let conditions = conditions(pod);
    let is_initialized = conditions
        .iter()
        .any(|condition| condition["type"] == "Initialized" && condition["status"] == "True");
    let mut spec = spec(pod);
    let node = pod.get("Node").and_then(|node| node.split('/').next());
    spec["nodeName"] = json!(node.filter(|node| !node.is_empty()));
    spec["restartPolicy"] = json!(always_restarts(pod).then_some("Always"));
    let grace = pod.get("Termination Grace Period");
    spec["terminationGracePeriodSeconds"] =
        json!(grace.and_then(|grace| grace.trim_end_matches('s').parse::<i32>().ok()));
    for (nth, init) in containers(pod, "Init Containers").enumerate() {
        // Only a sidecar still runs in a pod that is initialized.
        if is_initialized && init.get("State") == Some("Running") {
            spec["initContainers"][nth]["restartPolicy"] = json!("Always");
        }
    }
    // `Terminating` is printed in place of the phase.
    let phase = pod
        .get("Status")
        .filter(|status| !status.starts_with("Terminating"));
    json!({"spec": spec, "status": {
        "phase": phase,
        "reason": pod.get("Reason"),
        "message": pod.get("Message"),
        "podIP": pod.get("IP"),
        "qosClass": pod.get("QoS Class"),
        "conditions": conditions,
        "containerStatuses": statuses("Containers"),
        "initContainerStatuses": statuses("Init Containers"),
    }})
}

/// Whether the restart policy, which is not printed, can only be `Always`: the pod's controller
/// allows no other, or a container was restarted after it had succeeded.
fn always_restarts(pod: Entry<'_>) -> bool {
    let owner = pod.child("Controlled By").value.split('/').next();
    matches!(
        owner,
        Some("ReplicaSet" | "StatefulSet" | "DaemonSet" | "ReplicationController")
    ) || containers(pod, "Containers")
        .any(|container| container.child("Last State").number("Exit Code") == Some(0))
}

pub(super) fn containers<'a>(
    pod: Entry<'a>,
    key: &str,
) -> impl Iterator<Item = Entry<'a>> + use<'a> {
    pod.child(key)
        .children()
        .filter(|container| container.has("Image"))
}

/// The pod template of a workload.
pub(super) fn template(workload: Entry<'_>) -> Value {
    let template = workload.child("Pod Template");
    json!({
        "metadata": {
            "labels": labels(template.child("Labels")),
            "annotations": annotations(template.child("Annotations")),
        },
        "spec": spec(template),
    })
}

fn spec(pod: Entry<'_>) -> Value {
    let specs = |key| {
        containers(pod, key)
            .map(container::spec)
            .collect::<Vec<_>>()
    };
    let volumes = pod.child("Volumes").children().map(|entry| {
        let mut volume = volume_source(entry);
        volume["name"] = entry.key.into();
        volume
    });
    let spread = pod.child("Topology Spread Constraints").items();
    json!({
        "containers": specs("Containers"),
        "initContainers": specs("Init Containers"),
        "volumes": volumes.collect::<Vec<_>>(),
        "serviceAccountName": pod.get("Service Account"),
        "priority": pod.number("Priority"),
        "priorityClassName": pod.get("Priority Class Name").or(pod.get("PriorityClassName")),
        "runtimeClassName": pod.get("Runtime Class Name"),
        "nodeSelector": labels(pod.child("Node-Selectors")),
        "tolerations": pod.child("Tolerations").items().map(toleration).collect::<Vec<_>>(),
        "topologySpreadConstraints": spread.filter_map(spread_constraint).collect::<Vec<_>>(),
    })
}

/// Parses `key=value:Effect`, in which each part may be missing.
pub(super) fn taint(text: &str) -> Value {
    let (pair, effect) = text.split_once(':').unwrap_or((text, ""));
    let (key, value) = pair.split_once('=').unwrap_or((pair, ""));
    json!({"key": key, "value": value, "effect": effect})
}

/// Parses `key=value:Effect op=Exists for 300s`.
fn toleration(text: &str) -> Value {
    let first = text.split(' ').next().filter(|word| *word != "op=Exists");
    let mut toleration = taint(first.unwrap_or_default());
    // Older versions do not print the operator.
    let has_value = toleration["value"] != "";
    toleration["operator"] = json!(if has_value { "Equal" } else { "Exists" });
    let seconds = between(text, " for ", "s").and_then(|seconds| seconds.parse::<i64>().ok());
    toleration["tolerationSeconds"] = json!(seconds);
    toleration
}

/// Parses `zone:DoNotSchedule when max skew 1 is exceeded for selector app=web`.
fn spread_constraint(mut text: &str) -> Option<Value> {
    let (key, when) = take_word(&mut text).split_once(':')?;
    Some(json!({
        "topologyKey": key,
        "whenUnsatisfiable": when,
        "maxSkew": between(text, "max skew ", " ")?.parse::<i32>().ok()?,
        "labelSelector": text.split_once("for selector ").map(|(_, text)| selector(text)),
    }))
}
