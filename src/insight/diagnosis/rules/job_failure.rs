//! A Job that no failing pod explains: the limit that ended it and what its last pod was doing, or
//! the container that keeps it from completing.

use std::sync::Arc;

use crate::{
    domain::{Condition, ContainerState, Event, Job, Key, Meta, Pod},
    insight::diagnosis::{
        causes, confidence,
        engine::{
            context::Context,
            events::is_resolved,
            findings::Finding,
            signal::{Signal, field},
        },
    },
};

/// Seconds that the containers of a Job may take to end after the first.
const LAST_CONTAINER_GRACE: i64 = 120;

/// Reports a Job whose first container has succeeded while another goes on. That may be work too,
/// so the cause is only likely. Returns whether it did.
pub(crate) fn held_by_container(cx: &mut Context<'_>, job: &Job, pod: &Pod) -> bool {
    let first = pod.spec.containers.first();
    let Some(done) = first.and_then(|container| pod.status_of(&container.name)) else {
        return false;
    };
    let ContainerState::Terminated(end) = &done.state else {
        return false;
    };
    let mut statuses = pod.statuses.iter();
    let running = statuses.find(|status| matches!(status.state, ContainerState::Running(_)));
    let is_late = end
        .finished
        .is_some_and(|at| cx.is_older_than(at, LAST_CONTAINER_GRACE));
    if !is_late || end.exit_code != 0 {
        return false;
    }
    let Some(running) = running else {
        return false;
    };
    let path = format!("status.containerStatuses[{}].state", running.name);
    let evidence = vec![field(&pod.reference(), &path, "running")];
    let facts = [("done", &*done.name), ("running", &*running.name)];
    let cause = causes::JOB_HELD_BY_CONTAINER;
    let finding = Finding::new(cause, &job.reference(), confidence::SUPPORTED)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
    true
}

/// Reports why a Job has the condition `Failed`.
pub(crate) fn report(cx: &mut Context<'_>, job: &Job, failed: &Condition) {
    let object = job.reference();
    let text = format!("{}: {}", failed.reason, failed.message);
    let mut evidence = vec![field(&object, "status.conditions[Failed]", text)];
    let events = events_of_last_pod(cx, job);
    let is_open = |event: &&&Arc<Event>| event.warning && !is_resolved(event, &events);
    let has_started = events.iter().any(|event| event.reason == "Started");
    // Once a container has started, only a restart shows that the pod did not get on with its work.
    let warning = events
        .iter()
        .filter(is_open)
        .filter(|event| !has_started || event.reason == "BackOff")
        .max_by_key(|event| event.message.len());
    let last = warning.or(events.iter().rfind(|event| event.reason != "Killing"));
    evidence.extend(last.map(|event| Signal::event(event).evidence()));
    let has_pod = cx.inventory().pods_owned_by(&job.meta.uid).next().is_some();
    let mut facts = vec![("has_pod", if has_pod { "true" } else { "false" })];
    if let Some(warning) = warning {
        facts.push(("warning", &warning.message));
        // The pod is gone, so its event stands for the Job.
        cx.match_runbooks(&Signal {
            object: object.clone(),
            ..Signal::event(warning)
        });
    }
    if failed.reason != "DeadlineExceeded" {
        return cx.report(
            Finding::new(causes::JOB_FAILED, &object, confidence::POSSIBLE)
                .evidence(evidence)
                .facts(&facts),
        );
    }
    let deadline = job.active_deadline_seconds.map(|limit| limit.to_string());
    if let Some(seconds) = deadline.as_deref() {
        evidence.insert(1, field(&object, "spec.activeDeadlineSeconds", seconds));
        facts.push(("deadline", seconds));
    }
    let cron_job = job
        .meta
        .controller()
        .filter(|owner| owner.kind == "CronJob");
    facts.extend(cron_job.map(|owner| ("cron_job", &*owner.name)));
    let (runbook, level) = match (warning, has_started) {
        (Some(_), _) => (causes::JOB_DEADLINE_BLOCKED, confidence::POSSIBLE),
        (None, true) => (causes::JOB_DEADLINE_EXCEEDED, confidence::STRONG),
        (None, false) => (causes::JOB_DEADLINE_EXCEEDED, confidence::LIKELY),
    };
    facts.extend(has_started.then_some(("activity", "still running")));
    cx.report(
        Finding::new(runbook, &object, level)
            .evidence(evidence)
            .facts(&facts),
    );
}

/// Returns the events of the pod that a Job created last, oldest first. They outlive the pod.
fn events_of_last_pod<'a>(cx: &Context<'a>, job: &Job) -> Vec<&'a Arc<Event>> {
    let own = cx.events("Job", job);
    let mut created = own
        .iter()
        .rev()
        .filter(|event| event.reason == "SuccessfulCreate");
    let Some(name) = created.find_map(|event| event.message.strip_prefix("Created pod: ")) else {
        return Vec::new();
    };
    let pod = Meta {
        key: Key::new(job.meta.namespace(), name),
        ..Meta::default()
    };
    cx.inventory().events_about("Pod", &pod)
}
