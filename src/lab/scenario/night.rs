//! The night before the demo: a node restarted and a Job failed while no console was open.

use std::{io, path::Path};

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use crate::lab::{
    objects::{put, stamp},
    sim::jobs::done,
    world::World,
};

const NODE: &str = "wow-ocp-node3";
/// The namespace and the name of the CronJob.
const CRON_JOB: (&str, &str) = ("media", "recyclarr");

/// Adds the night to the cluster, and writes the history that a console left on the evening before.
pub(in crate::lab) fn add(world: &World, history: &Path) -> io::Result<()> {
    let now = Timestamp::now();
    let ago = |minutes: i64| now - SignedDuration::from_mins(minutes);
    restart_node(world, ago(340));
    fail_and_repeat_job(world, ago(250), ago(220));
    let visit = json!([ago(830), ago(800)]);
    let lines =
        ["watched", "looked"].map(|field| format!("{}\n", json!({"version": 1, field: visit})));
    let summary =
        json!({"version": 1, "at": ago(800), "nodes": {NODE: {"boot_id": "the evening's"}}});
    std::fs::create_dir_all(history.parent().unwrap_or(history))?;
    std::fs::write(history, lines.concat())?;
    std::fs::write(history.with_extension("summary.json"), summary.to_string())
}

fn restart_node(world: &World, at: Timestamp) {
    world.edit("Node", "", NODE, |node| {
        let status = &mut node["status"];
        status["nodeInfo"]["bootID"] = json!("5f0c2d1e-7b3a-4c69-9e84-2a6d1b7c3f90");
        let conditions = status["conditions"].as_array_mut().into_iter().flatten();
        for ready in conditions.filter(|condition| condition["type"] == "Ready") {
            ready["lastTransitionTime"] = json!(stamp(at));
        }
    });
}

fn fail_and_repeat_job(world: &World, failed: Timestamp, repeated: Timestamp) {
    let (namespace, name) = CRON_JOB;
    let owner = world.find("CronJob", namespace, name).unwrap_or_default();
    let owners = json!([{"apiVersion": "batch/v1", "kind": "CronJob", "name": name, "uid": owner["metadata"]["uid"], "controller": true}]);
    let add = |at: Timestamp, status: Value| {
        let metadata = json!({"namespace": namespace, "name": format!("{name}-{}", at.as_second() / 60), "labels": {"app": name}, "ownerReferences": owners});
        let spec = &owner["spec"]["jobTemplate"]["spec"];
        put(
            world,
            json!({"kind": "Job", "metadata": metadata, "spec": spec, "status": status}),
            at,
        );
    };
    let condition = json!({"type": "Failed", "status": "True", "reason": "BackoffLimitExceeded", "message": "Job has reached the specified backoff limit", "lastTransitionTime": stamp(failed)});
    add(
        failed,
        json!({"startTime": stamp(failed), "failed": 3, "conditions": [condition]}),
    );
    add(repeated, done(&stamp(repeated), &stamp(repeated)));
}
