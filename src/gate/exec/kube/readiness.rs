//! Reads from an object's status whether a change has completed.

use serde_json::Value;

/// A failure that a controller reports in an object's status, with its message.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(in crate::gate) enum WorkloadFailure {
    #[error("the rollout exceeded its progress deadline: {0}")]
    ProgressDeadline(String),
    #[error("{0}")]
    Job(String),
}

/// The integer at a JSON pointer, or 0.
pub(super) fn number(object: &Value, path: &str) -> i64 {
    object.pointer(path).and_then(Value::as_i64).unwrap_or(0)
}

/// Whether a condition of an object is true.
pub(in crate::gate) fn is_condition_true(object: &Value, condition: &str) -> bool {
    object["status"]["conditions"]
        .as_array()
        .into_iter()
        .flatten()
        .any(|entry| entry["type"] == condition && entry["status"] == "True")
}

/// Whether a pod has finished.
pub(in crate::gate) fn has_ended(pod: &Value) -> bool {
    matches!(
        pod["status"]["phase"].as_str(),
        Some("Succeeded" | "Failed")
    )
}

/// Whether the controller has observed the current generation.
fn is_observed(object: &Value) -> bool {
    number(object, "/status/observedGeneration") >= number(object, "/metadata/generation")
}

pub(in crate::gate) fn has_replicas(object: &Value, wanted: i64) -> bool {
    is_observed(object)
        && number(object, "/status/replicas") == wanted
        && number(object, "/status/readyReplicas") == wanted
}

/// Whether all pods use the newest template and are ready, as `rollout status` determines it.
pub(in crate::gate) fn rolled_out(object: &Value) -> Result<bool, WorkloadFailure> {
    let deadline_exceeded = object["status"]["conditions"]
        .as_array()
        .into_iter()
        .flatten()
        .find(|condition| condition["reason"] == "ProgressDeadlineExceeded");
    if let Some(condition) = deadline_exceeded
        && is_observed(object)
    {
        let message = condition["message"].as_str().unwrap_or_default();
        return Err(WorkloadFailure::ProgressDeadline(message.to_owned()));
    }
    // its pods are replaced only when they are deleted
    if object["spec"]["updateStrategy"]["type"] == "OnDelete" {
        return Ok(is_observed(object));
    }
    if object["status"]["desiredNumberScheduled"].is_i64() {
        let wanted = number(object, "/status/desiredNumberScheduled");
        return Ok(is_observed(object)
            && number(object, "/status/updatedNumberScheduled") == wanted
            && number(object, "/status/numberAvailable") == wanted);
    }
    let wanted = number(object, "/spec/replicas");
    let partition = number(object, "/spec/updateStrategy/rollingUpdate/partition");
    Ok(has_replicas(object, wanted)
        && number(object, "/status/updatedReplicas") >= (wanted - partition).max(0))
}

/// The status of a VM or VMI.
pub(in crate::gate) fn vm_status(object: &Value) -> &str {
    if let Some(status) = object["status"]["printableStatus"].as_str() {
        return status;
    }
    if is_condition_true(object, "Paused") {
        "Paused"
    } else {
        object["status"]["phase"].as_str().unwrap_or_default()
    }
}

/// Whether a Job has completed.
///
/// # Errors
/// The message of a failed Job.
pub(in crate::gate) fn job_completed(object: &Value) -> Result<bool, WorkloadFailure> {
    let conditions = object["status"]["conditions"].as_array();
    let mut active = conditions
        .into_iter()
        .flatten()
        .filter(|condition| condition["status"] == "True");
    let end =
        active.find(|condition| condition["type"] == "Complete" || condition["type"] == "Failed");
    match end {
        None => Ok(false),
        Some(end) if end["type"] == "Complete" => Ok(true),
        Some(end) => Err(WorkloadFailure::Job(
            end["message"]
                .as_str()
                .unwrap_or("the Job failed")
                .to_owned(),
        )),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_rollout_is_complete_when_all_pods_are_updated_and_ready() {
        let check = |observed: i64, updated: i64, ready: i64| {
            rolled_out(
                &json!({"metadata": {"generation": 2}, "spec": {"replicas": 2}, "status": {"observedGeneration": observed, "replicas": 2, "updatedReplicas": updated, "readyReplicas": ready}}),
            )
        };
        // right after the patch the status is still that of the previous generation
        assert_eq!(check(1, 2, 2), Ok(false));
        assert_eq!(check(2, 1, 2), Ok(false));
        assert_eq!(check(2, 2, 1), Ok(false));
        assert_eq!(check(2, 2, 2), Ok(true));
        let timed_out = json!({"metadata": {"generation": 2}, "status": {"observedGeneration": 2, "conditions": [{"type": "Progressing", "status": "False", "reason": "ProgressDeadlineExceeded", "message": "has timed out"}]}});
        assert!(rolled_out(&timed_out).is_err());
    }

    #[test]
    fn a_daemon_set_counts_its_nodes() {
        let check = |updated: i64| {
            rolled_out(
                &json!({"metadata": {"generation": 1}, "status": {"observedGeneration": 1, "desiredNumberScheduled": 3, "updatedNumberScheduled": updated, "numberAvailable": 3}}),
            )
        };
        assert_eq!((check(2), check(3)), (Ok(false), Ok(true)));
    }
}
