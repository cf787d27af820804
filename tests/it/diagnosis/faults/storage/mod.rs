//! Faults in the life of a volume, with a driver that is laid out as democratic-csi is.

mod create;
mod mount;

use redbutton::internal::insight::diagnosis::Cause;
use serde_json::{Value, json};

use crate::common::cluster::{
    Cluster, ago,
    storage::{DRIVER, DRIVER_LOG, PVC, pending, pending_with, with_driver},
};

const AT_PVC: &str = "PersistentVolumeClaim/data";
const AT_CONTROLLER: &str = "StatefulSet/nas";
const PV: &str = "pvc-5eed";

/// Makes a container of a part of the driver crash.
fn crashing(cluster: Cluster, kind: &str, name: &str, container: &str, log: &str) -> Cluster {
    let pod = format!("{name}-0");
    let mut statuses = cluster.object("Pod", &pod)["status"]["containerStatuses"].clone();
    let mut all = statuses.as_array_mut().unwrap().iter_mut();
    *all.find(|status| status["name"] == container).unwrap() = json!({
        "name": container, "restartCount": 5, "state": {"waiting": {"reason": "CrashLoopBackOff"}},
        "lastState": {"terminated": {"reason": "Error", "exitCode": 1, "finishedAt": ago(20)}},
    });
    cluster
        .patch("Pod", &pod, json!({"status": {"conditions": [{"type": "Ready", "status": "False"}], "containerStatuses": statuses}}))
        .patch(kind, name, json!({"status": {"readyReplicas": 0, "numberReady": 0}}))
        .log_file(&format!("{pod}/{container}.log"), log)
}

/// Returns the driver's records of a request and of its error, which names no volume.
fn failed_call(method: &str, volume: &str, error: &str) -> String {
    let call = json!({"volume_id": volume, "mode": "MULTI_NODE_MULTI_WRITER"});
    let request = json!({"level": "info", "message": format!("method: {method} call: {call}")});
    let answer = json!({"level": "error", "message": format!("method: {method} error: {error}")});
    format!("{request}\n{answer}\n")
}

fn advises(cause: &Cause, phrase: &str) -> bool {
    cause.fix.steps.iter().any(|step| step.contains(phrase))
}

fn quotes(cause: &Cause, phrase: &str) -> bool {
    cause
        .evidence
        .iter()
        .any(|item| item.quote.contains(phrase))
}
