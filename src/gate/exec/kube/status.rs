//! Describes an object's state after a change.

use serde_json::Value;

use super::readiness::{is_condition_true, job_completed, number};
use crate::{
    domain::{counted, json::text_at},
    gate::operation::kubernetes::storage::size,
};

/// An object's state, worded to follow its name.
pub(in crate::gate) fn state(kind: &str, object: &Value) -> String {
    if object["metadata"]["deletionTimestamp"].is_string() {
        return terminating_state(object);
    }
    match kind {
        "Deployment" | "StatefulSet" => match number(object, "/spec/replicas") {
            0 => match number(object, "/status/replicas") {
                0 => "has no pods".into(),
                left => format!("has {} left", counted(left, "pod")),
            },
            wanted => ready_pods(number(object, "/status/readyReplicas"), wanted),
        },
        "DaemonSet" => ready_pods(
            number(object, "/status/numberReady"),
            number(object, "/status/desiredNumberScheduled"),
        ),
        "Node" => format!(
            "is {} and {}",
            if object["spec"]["unschedulable"] == true {
                "cordoned"
            } else {
                "schedulable"
            },
            if is_condition_true(object, "Ready") {
                "Ready"
            } else {
                "not Ready"
            }
        ),
        "PersistentVolumeClaim" => format!(
            "is {}: {} requested, {} provided",
            text_at(object, "/status/phase"),
            format_size(text_at(object, "/spec/resources/requests/storage")),
            format_size(text_at(object, "/status/capacity/storage"))
        ),
        "Job" => match job_completed(object) {
            Ok(true) => "has finished".into(),
            Ok(false) if number(object, "/status/active") > 0 => "is running".into(),
            Ok(false) => "is waiting for its pod".into(),
            Err(_) => "has failed".into(),
        },
        "CronJob" => format!(
            "is {}",
            if object["spec"]["suspend"] == true {
                "suspended"
            } else {
                "not suspended"
            }
        ),
        "Application" => format!(
            "is {} and {}",
            text_at(object, "/status/sync/status"),
            text_at(object, "/status/health/status")
        ),
        "VirtualMachineInstance" => vmi_state(object),
        _ => phase(object),
    }
}

fn ready_pods(ready: i64, wanted: i64) -> String {
    format!("has {ready} of {} ready", counted(wanted, "pod"))
}

/// Formats a size.
fn format_size(text: &str) -> String {
    text.parse().map_or_else(|_| text.to_owned(), size)
}

/// The state of an object that is being deleted.
fn terminating_state(object: &Value) -> String {
    let names = finalizers(object);
    if names.is_empty() {
        "is terminating".into()
    } else {
        format!("is terminating, held by {}", names.join(", "))
    }
}

/// An object's finalizers.
pub(in crate::gate) fn finalizers(object: &Value) -> Vec<&str> {
    let names = object["metadata"]["finalizers"].as_array();
    let names = names.into_iter().flatten();
    names.filter_map(Value::as_str).collect()
}

/// The state of a VMI.
pub(in crate::gate) fn vmi_state(object: &Value) -> String {
    let phase = if is_condition_true(object, "Paused") {
        "Paused"
    } else {
        text_at(object, "/status/phase")
    };
    match text_at(object, "/status/nodeName") {
        "" => format!("is {phase}"),
        node => format!("is {phase} on {node}"),
    }
}

fn phase(object: &Value) -> String {
    ["/status/printableStatus", "/status/phase"]
        .into_iter()
        .map(|path| text_at(object, path))
        .find(|word| !word.is_empty())
        .map_or_else(|| "exists".into(), |word| format!("is {word}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn each_kind_has_its_own_description() {
        let set = json!({"spec": {"replicas": 3}, "status": {"readyReplicas": 2}});
        assert_eq!(state("Deployment", &set), "has 2 of 3 pods ready");
        let single = json!({"spec": {"replicas": 1}, "status": {"readyReplicas": 1}});
        assert_eq!(state("Deployment", &single), "has 1 of 1 pod ready");
        let node = json!({"spec": {"unschedulable": true}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}});
        assert_eq!(state("Node", &node), "is cordoned and Ready");
        let vmi = json!({"status": {"phase": "Running", "nodeName": "n2"}});
        assert_eq!(state("VirtualMachineInstance", &vmi), "is Running on n2");
        let claim = json!({"spec": {"resources": {"requests": {"storage": "14080Gi"}}}, "status": {"phase": "Bound", "capacity": {"storage": "125Gi"}}});
        let expected = "is Bound: 13.75 Ti requested, 125 Gi provided";
        assert_eq!(state("PersistentVolumeClaim", &claim), expected);
        let done = json!({"status": {"conditions": [{"type": "Complete", "status": "True"}]}});
        assert_eq!(state("Job", &done), "has finished");
        let terminating = json!({"metadata": {"deletionTimestamp": "t", "finalizers": ["a/b"]}});
        assert_eq!(state("Pod", &terminating), "is terminating, held by a/b");
    }
}
