//! The simulated Job controller. A Job has one pod, which runs briefly and succeeds.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::kubevirt::launcher;
use crate::lab::{
    objects::{put, stamp, text},
    world::World,
};

/// Seconds that a job's pod runs.
const RUN_SECONDS: i64 = 3;

/// Runs one step for each unfinished Job.
pub(crate) fn tick(world: &World, at: Timestamp) {
    let is_open = |job: &Value| {
        let conditions = job["status"]["conditions"].as_array();
        let mut ends = conditions.into_iter().flatten();
        !ends.any(|condition| matches!(text(condition, "/type"), "Complete" | "Failed"))
            && job["metadata"]["deletionTimestamp"].is_null()
            && job["spec"]["suspend"] != true
    };
    for job in world.matching("Job", is_open) {
        step(world, &job, at);
    }
}

fn step(world: &World, job: &Value, at: Timestamp) {
    let uid = &job["metadata"]["uid"];
    let pods = world.matching("Pod", |pod| {
        pod["metadata"]["ownerReferences"][0]["uid"] == *uid
    });
    let Some(pod) = pods.first() else {
        put(world, new_pod(job), at);
        return set_status(world, job, json!({"active": 1, "startTime": stamp(at)}));
    };
    let begun = text(pod, "/status/startTime").parse::<Timestamp>();
    match text(pod, "/status/phase") {
        "Succeeded" => set_status(world, job, done(text(job, "/status/startTime"), &stamp(at))),
        "Running" if begun.is_ok_and(|begun| at.as_second() - begun.as_second() >= RUN_SECONDS) => {
            launcher::complete(world, pod, at);
        }
        _ => {}
    }
}

fn new_pod(job: &Value) -> Value {
    let meta = &job["metadata"];
    let template = &job["spec"]["template"];
    let mut labels = template["metadata"]["labels"].clone();
    if !labels.is_object() {
        labels = json!({});
    }
    labels["batch.kubernetes.io/job-name"] = meta["name"].clone();
    let owner = json!({"apiVersion": "batch/v1", "kind": "Job", "name": meta["name"], "uid": meta["uid"], "controller": true, "blockOwnerDeletion": true});
    json!({"kind": "Pod", "metadata": {"namespace": meta["namespace"], "generateName": format!("{}-", text(job, "/metadata/name")), "labels": labels, "ownerReferences": [owner]}, "spec": template["spec"], "status": {"phase": "Pending", "qosClass": "BestEffort"}})
}

/// Returns the status of a Job that has succeeded.
pub(crate) fn done(began: &str, ended: &str) -> Value {
    let conditions = ["SuccessCriteriaMet", "Complete"].map(|kind| json!({"type": kind, "status": "True", "lastTransitionTime": ended, "lastProbeTime": ended, "reason": "CompletionsReached", "message": "Reached expected number of succeeded pods"}));
    json!({"startTime": began, "completionTime": ended, "succeeded": 1, "ready": 0, "conditions": conditions})
}

fn set_status(world: &World, job: &Value, status: Value) {
    let namespace = text(job, "/metadata/namespace");
    let name = text(job, "/metadata/name");
    world.edit("Job", namespace, name, |stored| stored["status"] = status);
}
