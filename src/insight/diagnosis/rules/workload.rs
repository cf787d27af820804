//! Rules for workloads, Jobs and CronJobs: rejected pod creation and failing pods.

use std::sync::Arc;

use crate::{
    domain::{
        ConditionStatus, Conditions, CronJob, Job, Kind, Meta, Object, ObjectRef, Owner, Pod,
        Workload, WorkloadKind,
    },
    insight::{
        diagnosis::{
            confidence,
            engine::{context::Context, findings::Remark, signal::Signal},
            lookup::{
                pod_stage::{self, Stage},
                repeated_errors, stopping, workloads,
            },
            rules::{
                argocd::write_conflict, fallback, job_failure, network::service, pod, quota,
                rollout,
            },
        },
        health::superseded,
    },
};

/// Maximum number of pods to examine per controller.
const MAX_PODS: usize = 4;
/// Seconds that a controller may take to create or delete the pods of a workload.
const REACTION_SECONDS: i64 = 30;

/// Examines a workload. Returns whether it is failing.
pub(crate) fn examine(cx: &mut Context<'_>, workload: &Arc<Workload>) -> bool {
    let lacks_ready = workload.ready < workload.desired;
    let name = workload.reference().short();
    let is_described = cx.inventory().is_described(&workload.reference());
    let counts_running = matches!(
        workload.kind,
        WorkloadKind::StatefulSet | WorkloadKind::ReplicaSet
    );
    if is_described && counts_running && !lacks_ready && workload.desired > 0 {
        cx.unknown(
            format!("the readiness of {name} was not checked"),
            "describe output counts running pods, not ready ones",
        );
    } else {
        cx.expect(
            !lacks_ready,
            format!("{name} has all its pods"),
            format!("{name} lacks ready pods"),
            workload.ready_words(),
        );
    }
    let mut failing = !lacks_ready && write_conflict::examine(cx, workload);
    if workload.desired == 0 {
        return failing;
    }
    let mut examined = 0;
    for replica in workloads::pods_of(cx, workload) {
        match pod_stage::stage(cx, &replica) {
            Stage::WithinGrace if stopping::awaits_predecessor(cx, &replica) => {
                let waiting = format!(
                    "{} waits for a pod that is stopping within its grace period",
                    replica.meta.name()
                );
                cx.pass(format!("{name} is rolling out"), waiting);
                continue;
            }
            Stage::Healthy | Stage::WithinGrace => continue,
            // If all desired pods are ready, a failed pod has already been replaced.
            Stage::Failed if !lacks_ready => continue,
            _ => {}
        }
        if examined < MAX_PODS {
            examined += 1;
            cx.descend(&replica.reference(), |cx| {
                pod::examine(cx, &replica);
            });
        }
        failing = true;
    }
    // During a rollout the old pods can all be ready while the new ones are rejected.
    if lacks_ready || workload.is_refused() {
        failing |= creation(cx, workload);
    }
    if is_described && lacks_ready && !failing && !cx.is_read(Kind::Pod, workload.meta.namespace())
    {
        // The pods that would tell a fault from a slow start are not known.
        failing = !is_starting(cx, workload);
    }
    let before = cx.findings.mark();
    let stalled = rollout::examine(cx, workload);
    if failing {
        cx.findings.remark(before, |_| true, Remark::Symptom);
        cx.findings
            .remark(before, |_| true, Remark::AtMost(confidence::GUESS));
    }
    failing | stalled
}

/// Whether a workload lacks ready pods only because they are being started, replaced or removed. A
/// StatefulSet creates one pod at a time; if there are too few and none is starting, nothing is
/// creating them.
pub(crate) fn is_starting(cx: &Context<'_>, workload: &Workload) -> bool {
    if workload.ready >= workload.desired {
        return false;
    }
    let mut pods = workloads::pods_of(cx, workload);
    if has_just_changed(cx, workload) || pods.iter().any(|pod| stopping::is_on_time(cx, pod)) {
        return true;
    }
    pods.retain(|pod| !pod.is_finished());
    let is_young = |pod: &Arc<Pod>| pod_stage::stage(cx, pod) == Stage::WithinGrace;
    let wanted = usize::try_from(workload.desired).unwrap_or_default();
    pods.len() >= wanted || pods.iter().any(is_young)
}

/// Whether a workload was created, scaled, edited or deleted so recently that its controller may not have
/// acted yet.
fn has_just_changed(cx: &Context<'_>, workload: &Workload) -> bool {
    let meta = &workload.meta;
    let namespace = cx.inventory().namespaces.find("", meta.namespace());
    let deletions = [Some(meta), namespace.map(|namespace| &namespace.meta)];
    let deleted = deletions
        .into_iter()
        .flatten()
        .map(|meta| meta.deleting.time());
    let written = workload.writers.iter().map(|writer| writer.at.time());
    let mut times = deleted
        .chain(written)
        .chain([meta.created.time()])
        .flatten();
    times.any(|at| cx.is_newer_than(at, REACTION_SECONDS))
}

/// Whether all of a workload's pods are ready and up to date, and no condition reports a problem.
pub(crate) fn is_healthy(cx: &Context<'_>, object: &ObjectRef) -> bool {
    let Some(Object::Workload(workload)) = cx.inventory().object(object) else {
        return false;
    };
    let has_bad_condition = workload
        .conditions
        .iter()
        .any(|condition| condition.is_bad());
    let up_to_date = workload.observed_generation >= workload.meta.generation
        && workload.updated >= workload.desired;
    up_to_date && workload.ready >= workload.desired && !has_bad_condition
}

/// Examines what prevents a controller from creating pods. Returns whether anything does.
pub(crate) fn creation(cx: &mut Context<'_>, workload: &Workload) -> bool {
    let mut hits = refused(cx, workload);
    for set in workloads::replica_sets(cx, workload) {
        hits += refused(cx, &set);
    }
    if hits > 0 {
        return true;
    }
    // Report the rejection even if no runbook matches its message.
    let lacks_pods = workload.current < workload.desired;
    let event = || {
        let refusal = last_refusal(cx, workload.kind.kind().as_str(), &workload.meta)?;
        lacks_pods.then_some(refusal)
    };
    let Some(signal) = failure(workload).or_else(event) else {
        return false;
    };
    fallback::refusal(cx, &signal);
    true
}

/// Matches the runbooks against a controller's events and condition about pods that it cannot
/// create.
fn refused(cx: &mut Context<'_>, workload: &Workload) -> usize {
    // A controller that has all its pods has recovered from any earlier rejection.
    let pods = cx
        .inventory()
        .pods_owned_by(&workload.meta.uid)
        .filter(|pod| !pod.is_finished())
        .count();
    let has_all = workload.ready.max(pods.try_into().unwrap_or(i32::MAX)) >= workload.desired;
    if workload.desired == 0 || has_all && !workload.is_refused() {
        return 0;
    }
    let hits = refusals(cx, workload.kind.kind().as_str(), &workload.meta);
    hits + failure(workload).map_or(0, |signal| cx.match_runbooks(&signal))
}

/// Returns the condition in which a controller reports that it cannot create a pod.
fn failure(workload: &Workload) -> Option<Signal> {
    let conditions = workload.conditions.as_slice();
    if !workload.is_refused() {
        return None;
    }
    let failure = conditions.condition("ReplicaFailure")?;
    Some(Signal::field(
        &workload.reference(),
        format!("event:{}", failure.reason),
        "status.conditions[ReplicaFailure].message",
        &*failure.message,
    ))
}

/// Returns the event of a controller's last attempt to create a pod, if that attempt failed.
fn last_refusal(cx: &Context<'_>, kind: &str, meta: &Meta) -> Option<Signal> {
    let mut events = cx.inventory().events_about(kind, meta).into_iter();
    let last =
        events.rfind(|event| matches!(&*event.reason, "FailedCreate" | "SuccessfulCreate"))?;
    last.warning.then(|| Signal::event(last))
}

/// Matches the runbooks against a controller's warnings since it last created a pod.
fn refusals(cx: &mut Context<'_>, kind: &str, meta: &Meta) -> usize {
    let last_created = cx
        .inventory()
        .events_about(kind, meta)
        .iter()
        .filter(|event| &*event.reason == "SuccessfulCreate")
        .filter_map(|event| event.last)
        .max();
    cx.read_events(kind, meta, |event| {
        event.warning
            && last_created.is_none_or(|created| event.last.is_none_or(|last| last >= created))
    })
}

/// Examines a Job. Returns whether it is failing.
pub(crate) fn job(cx: &mut Context<'_>, job: &Arc<Job>) -> bool {
    let name = &job.meta.key;
    let conditions = job.conditions.as_slice();
    let failed = conditions.condition("Failed");
    let failed = failed.filter(|condition| condition.status == ConditionStatus::True);
    let counts = format!("{} active, {} succeeded", job.active, job.succeeded);
    if superseded::job(cx.inventory(), job) {
        let title = format!("Job {name} was superseded by a later Job that completed");
        cx.pass(title, counts);
        return false;
    }
    cx.expect(
        failed.is_none(),
        format!("Job {name} has not failed"),
        format!("Job {name} has failed"),
        failed.map_or(counts, |condition| condition.message.to_string()),
    );
    if job.succeeded >= job.completions.max(1) {
        return false;
    }
    let mut failing = failed.is_some();
    let pods: Vec<_> = cx.inventory().pods_owned_by(&job.meta.uid).collect();
    for job_pod in pods.iter().rev().take(MAX_PODS) {
        failing |= job_failure::held_by_container(cx, job, job_pod);
        if matches!(
            pod_stage::stage(cx, job_pod),
            Stage::Healthy | Stage::WithinGrace
        ) {
            continue;
        }
        failing = true;
        cx.descend(&job_pod.reference(), |cx| {
            pod::examine(cx, job_pod);
        });
    }
    let hits = cx.read_events("Job", &job.meta, |event| event.warning);
    if hits == 0
        && job.active == 0
        && let Some(signal) = last_refusal(cx, "Job", &job.meta)
    {
        fallback::refusal(cx, &signal);
        failing = true;
    }
    if let Some(failed) = failed
        && !cx.has_root_cause(confidence::POSSIBLE)
    {
        job_failure::report(cx, job, failed);
    }
    failing || hits > 0
}

/// Examines a CronJob through its newest Job. Returns whether it is failing.
pub(crate) fn cron_job(cx: &mut Context<'_>, cron: &CronJob) -> bool {
    let state = if cron.suspended {
        "is suspended"
    } else {
        "is scheduled"
    };
    cx.pass(
        format!("CronJob {} {state}", cron.meta.key),
        cron.schedule.to_string(),
    );
    if cron.suspended {
        return false;
    }
    let is_own = |owner: &Owner| owner.kind == "CronJob" && owner.name == cron.meta.key.name;
    let jobs = cx.inventory().jobs.in_namespace(cron.meta.namespace());
    let jobs = jobs.filter(|job| job.meta.owners.iter().any(is_own));
    let mut failing = false;
    if let Some(newest) = jobs.max_by_key(|job| job.meta.created.time()) {
        cx.descend(&newest.reference(), |cx| failing = job(cx, newest));
    }
    let hits = cx.read_events("CronJob", &cron.meta, |event| {
        event.warning && event.last > cron.last_success
    });
    failing || hits > 0
}

/// Checks for problems that a workload can have while its pods are ready. Returns whether it is
/// failing.
pub(crate) fn while_ready(cx: &mut Context<'_>, workload: &Workload) -> bool {
    let pods = workloads::pods_of(cx, workload);
    let has_log = |pod: &Pod| {
        cx.input
            .logs
            .of_pod(pod.meta.namespace(), pod.meta.name())
            .next()
            .is_some()
    };
    // Prefer a pod whose log shows failures, then the current template, then a fetched log.
    let newest = pods
        .iter()
        .rev()
        .filter(|pod| pod.is_ready())
        .max_by_key(|pod| {
            let is_current = pod
                .spec
                .containers
                .iter()
                .zip(&workload.template.containers)
                .all(|(own, wanted)| own.env == wanted.env);
            (
                repeated_errors::keeps_failing(cx, pod),
                is_current,
                has_log(pod),
            )
        });
    newest.is_some_and(|pod| pod::while_ready(cx, pod)) | service::in_front_of(cx, workload)
        || quota::without_service(cx, workload)
}
