//! Runs of pipelines and builds, and their pods.

use serde_json::{Value, json};

use crate::common::cluster::{Cluster, ago, owned_by};

const HOUR: i64 = 3600;

fn pod(labels: &Value, seconds: i64, exit: i32) -> Value {
    let end = json!({"exitCode": exit, "startedAt": ago(seconds), "finishedAt": ago(seconds - 5)});
    json!({
        "metadata": {"labels": labels, "creationTimestamp": ago(seconds)},
        "spec": {"nodeName": "n1", "restartPolicy": "Never", "containers": [{"name": "step"}]},
        "status": {
            "phase": if exit == 0 { "Succeeded" } else { "Failed" },
            "containerStatuses": [{"name": "step", "state": {"terminated": end}}],
        },
    })
}

fn outcome(reason: &str) -> Value {
    let status = match reason {
        "Succeeded" => "True",
        "Running" => "Unknown",
        _ => "False",
    };
    json!({"status": {"conditions": [{"type": "Succeeded", "status": status, "reason": reason}]}})
}

/// Adds a run of the pipeline `site` whose tasks end, one after the other, with these exit codes.
fn run(cluster: Cluster, name: &str, seconds: i64, reason: &str, tasks: &[(&str, i32)]) -> Cluster {
    let object = |labels: &Value, seconds: i64| json!({"metadata": {"labels": labels, "creationTimestamp": ago(seconds)}});
    let whole = object(&json!({"tekton.dev/pipeline": "site"}), seconds);
    let mut cluster = cluster
        .add("tekton.dev/v1", "PipelineRun", name, whole)
        .patch("PipelineRun", name, outcome(reason));
    for (nth, (task, exit)) in (0..).zip(tasks) {
        let part = format!("{name}-{task}-{nth}");
        let seconds = seconds - 10 * nth;
        let labels = json!({"tekton.dev/pipeline": "site", "tekton.dev/pipelineTask": task, "tekton.dev/taskRun": part});
        let reason = if *exit == 0 { "Succeeded" } else { "Failed" };
        cluster = cluster
            .add("tekton.dev/v1", "TaskRun", &part, object(&labels, seconds))
            .patch("TaskRun", &part, outcome(reason))
            .patch("TaskRun", &part, owned_by("PipelineRun", name))
            .add("v1", "Pod", &part, pod(&labels, seconds, *exit))
            .patch("Pod", &part, owned_by("TaskRun", &part));
    }
    cluster
}

#[test]
fn one_failed_run_is_one_incident_until_the_next_run_ends() {
    let tasks = [("lint", 1), ("unit", 1), ("lint", 0), ("report", 0)];
    let failed = run(Cluster::healthy(), "a", 9 * HOUR, "Failed", &tasks);
    assert_eq!(failed.scan().incidents.len(), 1);
    assert!(failed.diagnose("TaskRun", "a-lint-0").fault);

    let next = |reason: &str, tasks: &[(&str, i32)]| run(failed.clone(), "b", HOUR, reason, tasks);
    next("Succeeded", &[("deploy", 0)]).assert_no_incidents();
    assert_eq!(next("Running", &[]).scan().incidents.len(), 1);
    next("Failed", &[("deploy", 1)])
        .assert_one_incident("resource-health-degraded", "TaskRun/b-deploy-0");
}

#[test]
fn a_run_that_is_old_cancelled_or_tolerates_a_failure_is_no_incident() {
    for (seconds, reason) in [
        (200 * HOUR, "Failed"),
        (HOUR, "Cancelled"),
        (HOUR, "Succeeded"),
    ] {
        run(Cluster::healthy(), "a", seconds, reason, &[("lint", 1)]).assert_no_incidents();
    }
}

#[test]
fn the_pod_of_a_build_follows_its_build_or_else_the_next_pod() {
    let build = |cluster: Cluster, name: &str, seconds: i64, phase: &str| {
        let build = json!({
            "metadata": {"labels": {"buildconfig": "site"}, "creationTimestamp": ago(seconds)},
            "status": {"phase": phase},
        });
        let labels = json!({"openshift.io/build.name": name});
        let exit = phase != "Complete";
        cluster
            .add("build.openshift.io/v1", "Build", name, build)
            .add("v1", "Pod", name, pod(&labels, seconds, exit.into()))
            .patch("Pod", name, owned_by("Build", name))
    };
    build(Cluster::healthy(), "site-1", HOUR, "Cancelled").assert_no_incidents();
    let failed = build(Cluster::healthy(), "site-1", 2 * HOUR, "Failed");
    assert_eq!(failed.scan().incidents.len(), 1);
    let repeated = build(failed, "site-2", HOUR, "Complete");
    repeated.assert_no_incidents();
    let only_pods = repeated
        .without("Build", "site-1")
        .without("Build", "site-2");
    only_pods.assert_no_incidents();
    assert_eq!(only_pods.without("Pod", "site-2").scan().incidents.len(), 1);
}

#[test]
fn a_pod_that_has_run_is_not_blamed_on_what_delayed_its_start() {
    let cause = Cluster::healthy()
        .add("v1", "Pod", "once", pod(&json!({}), 600, 3))
        .warning(
            "Pod",
            "once",
            "FailedScheduling",
            r#"persistentvolumeclaim "work" not found"#,
        )
        .warning("Pod", "once", "FailedMount", "the volume is late")
        .assert_one_incident("app-error-unknown", "Pod/once");
    assert!(cause.title.contains("exits with code 3"), "{cause:?}");
}
