//! Recognizes failed pods and Jobs that no longer matter: a later run succeeded, or the pod was
//! replaced long ago.

use super::{
    reboot, runs,
    status::{self, Status},
};
use crate::{
    domain::{Conditions, Job, Object, Pod, Time, Vmi},
    inventory::Inventory,
};

/// Whether a failed pod no longer matters.
pub(crate) fn pod(inventory: &Inventory, pod: &Pod, now: Time) -> bool {
    if pod.phase != "Failed" {
        return false;
    }
    if let Some(vmi) = inventory.vmi_controlling(pod) {
        return is_leftover_launcher(inventory, pod, vmi);
    }
    let namespace = pod.meta.namespace();
    match pod.meta.controller() {
        Some(owner) if owner.kind == "Job" => {
            let found = inventory.jobs.find(namespace, &owner.name);
            found.is_some_and(|owner_job| is_complete(owner_job) || job(inventory, owner_job))
        }
        Some(owner) if matches!(&*owner.kind, "ReplicaSet" | "DaemonSet") => {
            // an eviction stays relevant for as long as its event exists
            let workload = || inventory.object(&inventory.workload_of(&pod.reference()));
            pod.reason != "Evicted"
                && (reboot::was_shut_down(pod)
                    || inventory.events_about("Pod", &pod.meta).is_empty())
                && matches!(workload(), Some(Object::Workload(controller)) if controller.ready >= controller.desired)
        }
        // A run knows whether its pod's failure counts: it may retry, go on, or have been cancelled.
        _ => match runs::controlling(inventory, &pod.meta)
            .map(|run| status::of(inventory, &run, now))
        {
            Some(Status::Failing(_)) => false,
            Some(Status::Unreported) | None => was_repeated(inventory, pod, now),
            Some(_) => true,
        },
    }
}

/// Whether the guest of a failed launcher pod runs in another one, or was shut down on purpose.
fn is_leftover_launcher(inventory: &Inventory, pod: &Pod, vmi: &Vmi) -> bool {
    let owner = pod.meta.controller().map(|owner| &owner.name);
    let mut pods = inventory.pods.in_namespace(pod.meta.namespace());
    vmi.phase == "Succeeded"
        || vmi.meta.deleting.is_some()
        || pods.any(|other| {
            other.phase == "Running" && other.meta.controller().map(|own| &own.name) == owner
        })
}

/// Judges a pod by the pods after it, where no run says how it went.
fn was_repeated(inventory: &Inventory, pod: &Pod, now: Time) -> bool {
    let series = runs::labelled_series(&pod.meta);
    let is_old = |at: Time| now.duration_since(at).as_secs() > runs::OBSOLETE_SECS;
    let repeats = |other: &Pod| match series {
        Some(_) => runs::labelled_series(&other.meta) == series,
        // OpenShift's installer and pruner pods are retried under another name
        None => {
            !pod.meta.labels.is_empty()
                && (&other.meta.labels, &other.node) == (&pod.meta.labels, &pod.node)
        }
    };
    series.is_some() && pod.meta.created.time().is_some_and(is_old)
        || inventory
            .pods
            .in_namespace(pod.meta.namespace())
            .any(|other| {
                other.phase == "Succeeded"
                    && other.meta.created >= pod.meta.created
                    && repeats(other)
            })
}

fn is_complete(job: &Job) -> bool {
    job.conditions.as_slice().holds("Complete") || job.succeeded >= job.completions.max(1)
}

/// Whether a later Job of the same CronJob completed.
pub(crate) fn job(inventory: &Inventory, job: &Job) -> bool {
    let Some(owner) = job
        .meta
        .controller()
        .filter(|owner| owner.kind == "CronJob")
    else {
        return false;
    };
    let namespace = job.meta.namespace();
    let created = job.meta.created.time();
    let succeeded = inventory
        .cron_jobs
        .find(namespace, &owner.name)
        .and_then(|cron_job| cron_job.last_success);
    job.active == 0
        && (succeeded
            .zip(created)
            .is_some_and(|(succeeded, created)| succeeded > created)
            || inventory.jobs.in_namespace(namespace).any(|other| {
                other
                    .meta
                    .controller()
                    .is_some_and(|controller| controller.name == owner.name)
                    && other.meta.created.time() > created
                    && is_complete(other)
            }))
}
