//! Controllers of pods: what keeps them from making pods, and what their pods suffer from.

use std::sync::Arc;

use super::{
    Evidence, Inquiry, drivers, pod,
    sign::{Sign, field},
    turns, unexplained,
};
use crate::domain::{
    Conditions, CronJob, Job, Labels, Meta, Object, ObjectRef, Pod, Service, Truth, Workload,
    WorkloadKind,
};

/// Pods of one controller that are looked into.
const MOST_PODS: usize = 4;

/// Workloads whose pods a service selects.
pub(super) fn selected_by(
    look: &Inquiry<'_>,
    namespace: &str,
    selector: &Labels,
) -> Vec<Arc<Workload>> {
    if selector.is_empty() {
        return Vec::new();
    }
    [
        WorkloadKind::Deployment,
        WorkloadKind::StatefulSet,
        WorkloadKind::DaemonSet,
    ]
    .into_iter()
    .flat_map(|kind| look.inventory().workloads(kind).in_namespace(namespace))
    .filter(|one| one.template_labels.contains(selector))
    .cloned()
    .collect()
}

/// The workloads that are to be behind a service: those that it selects, else those named after it whose pods
/// are not ready.
pub(super) fn behind(look: &Inquiry<'_>, service: &Service) -> Vec<Arc<Workload>> {
    let namespace = service.meta.namespace();
    let selected = selected_by(look, namespace, &service.selector);
    if !selected.is_empty() {
        return selected;
    }
    let kinds = [WorkloadKind::Deployment, WorkloadKind::StatefulSet];
    let beside = kinds.map(|kind| look.inventory().workloads(kind).in_namespace(namespace));
    let named = |one: &Workload| drivers::bears(one.meta.name(), service.meta.name());
    let beside = beside.into_iter().flatten();
    beside
        .filter(|one| named(one) && one.ready < one.desired)
        .cloned()
        .collect()
}

/// How many pods it wants and how many are ready, as proof.
pub(super) fn counts(one: &Workload) -> Evidence {
    let path = match one.kind {
        // how many it wants is in no field of its spec
        WorkloadKind::DaemonSet => "status.numberReady",
        _ => "spec.replicas",
    };
    field(&one.reference(), path, one.ready_words())
}

/// Looks into a workload. Says whether it is in trouble.
pub(super) fn examine(look: &mut Inquiry<'_>, workload: &Arc<Workload>) -> bool {
    let short = workload.ready < workload.desired;
    look.check(
        format!("{} has its pods", workload.meta.key),
        !short,
        workload.ready_words(),
    );
    let mut trouble = !short && turns::examine(look, workload);
    if workload.desired == 0 {
        return trouble;
    }
    let mut looked = 0;
    for one in pods_of(look, workload) {
        match pod::stage(look, &one) {
            pod::Stage::Well | pod::Stage::Young => continue,
            // a pod that ended has long been replaced where all that are wanted are ready
            pod::Stage::Failed if !short => continue,
            _ => {}
        }
        if looked < MOST_PODS {
            looked += 1;
            look.descend(&one.reference(), |look| {
                pod::examine(look, &one);
            });
        }
        trouble = true;
    }
    // the old pods of a rollout are all ready while the new ones are refused
    if short || workload.is_refused() {
        trouble |= creation(look, workload);
    }
    trouble
}

/// Whether a workload is short of ready pods while they are being started. A StatefulSet makes one
/// after the other; where there are too few and none starts, nobody makes them.
pub(super) fn is_on_its_way(look: &Inquiry<'_>, workload: &Workload) -> bool {
    if workload.ready >= workload.desired {
        return false;
    }
    let mut pods = pods_of(look, workload);
    pods.retain(|one| !one.is_finished());
    let is_young = |one: &Arc<Pod>| pod::stage(look, one) == pod::Stage::Young;
    let wanted = usize::try_from(workload.desired).unwrap_or_default();
    pods.len() >= wanted || pods.iter().any(is_young)
}

/// Whether a workload has all its pods, of the newest template, and complains of nothing.
pub(super) fn is_whole(look: &Inquiry<'_>, object: &ObjectRef) -> bool {
    let Some(Object::Workload(one)) = look.inventory().object(object) else {
        return false;
    };
    let complains = one.conditions.iter().any(|condition| condition.is_bad());
    let newest = one.observed_generation >= one.meta.generation && one.updated >= one.desired;
    newest && one.ready >= one.desired && !complains
}

/// What keeps a controller from making pods. Says whether anything does.
pub(super) fn creation(look: &mut Inquiry<'_>, workload: &Workload) -> bool {
    let mut hits = refused(look, workload);
    if workload.kind == WorkloadKind::Deployment {
        let is_own = |set: &Workload| {
            set.meta
                .owners
                .iter()
                .any(|owner| owner.name == workload.meta.key.name)
        };
        let sets = look
            .inventory()
            .replica_sets
            .in_namespace(workload.meta.namespace());
        for set in sets.filter(|set| set.desired > 0 && is_own(set)) {
            hits += refused(look, set);
        }
    }
    if hits > 0 {
        return true;
    }
    // a refusal in words that no runbook knows is one all the same
    let lacks_pods = workload.current < workload.desired;
    let event =
        || last_refusal(look, workload.kind.kind().as_str(), &workload.meta).filter(|_| lacks_pods);
    let Some(sign) = failure(workload).or_else(event) else {
        return false;
    };
    unexplained::refusal(look, &sign);
    true
}

/// Holds the runbooks against what one controller says of the pods it may not make.
fn refused(look: &mut Inquiry<'_>, workload: &Workload) -> usize {
    let told = refusals(look, workload.kind.kind().as_str(), &workload.meta);
    told + failure(workload).map_or(0, |sign| look.read(&sign))
}

/// The condition by which a controller says that it may not make a pod.
fn failure(workload: &Workload) -> Option<Sign> {
    let conditions = workload.conditions.as_slice();
    let failure = conditions
        .condition("ReplicaFailure")
        .filter(|_| workload.is_refused())?;
    Some(Sign::field(
        &workload.reference(),
        format!("event:{}", failure.reason),
        "status.conditions[ReplicaFailure].message",
        &*failure.message,
    ))
}

/// The event of a controller's last try to make a pod, if that failed.
fn last_refusal(look: &Inquiry<'_>, kind: &str, meta: &Meta) -> Option<Sign> {
    let mut events = look.inventory().events_about(kind, meta).into_iter();
    let last =
        events.rfind(|event| matches!(&*event.reason, "FailedCreate" | "SuccessfulCreate"))?;
    last.warning.then(|| Sign::event(last))
}

/// Reads the warnings about a controller that came after its last success.
fn refusals(look: &mut Inquiry<'_>, kind: &str, meta: &Meta) -> usize {
    let made = look
        .inventory()
        .events_about(kind, meta)
        .iter()
        .filter(|event| &*event.reason == "SuccessfulCreate")
        .filter_map(|event| event.last)
        .max();
    look.read_events(kind, meta, |event| {
        event.warning && made.is_none_or(|made| event.last.is_none_or(|last| last >= made))
    })
}

/// Looks into a Job. Says whether it is in trouble.
pub(super) fn job(look: &mut Inquiry<'_>, job: &Arc<Job>) -> bool {
    let object = job.reference();
    let failed = job
        .conditions
        .as_slice()
        .condition("Failed")
        .filter(|one| one.status == Truth::True)
        .cloned();
    look.check(
        format!("{} has not failed", job.meta.key),
        failed.is_none(),
        failed
            .as_ref()
            .map_or(String::new(), |one| one.message.to_string()),
    );
    if job.succeeded >= job.completions.max(1) {
        return false;
    }
    let mut trouble = failed.is_some();
    let pods: Vec<_> = look
        .inventory()
        .pods_owned_by(&job.meta.uid)
        .cloned()
        .collect();
    for one in pods.iter().rev().take(MOST_PODS) {
        if matches!(pod::stage(look, one), pod::Stage::Well | pod::Stage::Young) {
            continue;
        }
        trouble = true;
        look.descend(&one.reference(), |look| {
            pod::examine(look, one);
        });
    }
    let hits = look.read_events("Job", &job.meta, |event| event.warning);
    if hits == 0
        && job.active == 0
        && let Some(sign) = last_refusal(look, "Job", &job.meta)
    {
        unexplained::refusal(look, &sign);
        trouble = true;
    }
    if let Some(failed) = failed
        && !look.knows(0.5)
    {
        let sign = Sign::field(
            &object,
            "condition:Failed",
            "status.conditions[Failed]",
            format!("{}: {}", failed.reason, failed.message),
        );
        look.find("job-failed", &object, 0.5, vec![sign.evidence()], &[]);
    }
    trouble || hits > 0
}

/// Looks into a CronJob: its newest run tells how it is. Says whether it is in trouble.
pub(super) fn cron_job(look: &mut Inquiry<'_>, cron: &CronJob) -> bool {
    look.check(
        format!("{} is not suspended", cron.meta.key),
        !cron.suspended,
        "",
    );
    if cron.suspended {
        return false;
    }
    let newest = look
        .inventory()
        .jobs
        .in_namespace(&cron.meta.key.namespace)
        .filter(|job| {
            job.meta
                .owners
                .iter()
                .any(|owner| &*owner.kind == "CronJob" && owner.name == cron.meta.key.name)
        })
        .max_by_key(|job| job.meta.created.time())
        .cloned();
    let mut trouble = false;
    if let Some(newest) = newest {
        let reference = newest.reference();
        look.descend(&reference, |look| trouble = job(look, &newest));
    }
    let hits = look.read_events("CronJob", &cron.meta, |event| event.warning);
    trouble || hits > 0
}

/// The pods of a workload, also through its ReplicaSets.
pub(super) fn pods_of(look: &Inquiry<'_>, workload: &Workload) -> Vec<Arc<Pod>> {
    let inventory = look.inventory();
    let sets = inventory
        .replica_sets
        .in_namespace(&workload.meta.key.namespace)
        .filter(|set| {
            set.meta
                .owners
                .iter()
                .any(|owner| owner.uid == workload.meta.uid && owner.name == workload.meta.key.name)
        });
    let uids: Vec<_> = std::iter::once(workload.meta.uid.clone())
        .chain(sets.map(|set| set.meta.uid.clone()))
        .collect();
    uids.iter()
        .flat_map(|uid| inventory.pods_owned_by(uid))
        .cloned()
        .collect()
}
