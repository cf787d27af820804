//! Recognizes failures that no longer matter: a later run succeeded, or the pod was replaced long
//! ago.

use crate::{
    domain::{Conditions, Custom, Job, Meta, Object, Pod},
    inventory::Inventory,
};

/// Whether a failed pod no longer matters.
pub(crate) fn pod(inventory: &Inventory, pod: &Pod) -> bool {
    if pod.phase != "Failed" {
        return false;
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
                && inventory.events_about("Pod", &pod.meta).is_empty()
                && matches!(workload(), Some(Object::Workload(controller)) if controller.ready >= controller.desired)
        }
        // OpenShift's installer and pruner pods are retried under another name
        _ => inventory.pods.in_namespace(namespace).any(|other| {
            other.phase == "Succeeded"
                && !pod.meta.labels.is_empty()
                && (&other.meta.labels, &other.node) == (&pod.meta.labels, &pod.node)
                && other.meta.created.time() >= pod.meta.created.time()
        }),
    }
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
    let (namespace, created) = (job.meta.namespace(), job.meta.created.time());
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

/// Suffixes of the kinds whose objects each record one run.
const RUNS: [&str; 14] = [
    "DataUpload",
    "Backup",
    "Restore",
    "Run",
    "Build",
    "Workflow",
    "InstallPlan",
    "Request",
    "Order",
    "Upload",
    "Download",
    "Migration",
    "Snapshot",
    "Job",
];

/// Whether each object of this kind records one run, such as a backup or a build.
pub(crate) fn is_run(object: &Custom) -> bool {
    let kind = object.kind.split('.').next().unwrap_or_default();
    RUNS.iter().any(|end| kind.ends_with(end))
}

/// Returns the later runs of the same schedule, pipeline or owner.
pub(crate) fn later_runs<'a>(
    inventory: &'a Inventory,
    run: &'a Custom,
) -> impl Iterator<Item = &'a Custom> {
    let own = series(&run.meta).filter(|_| is_run(run));
    let table = own.and_then(|_| inventory.custom(&run.kind)).into_iter();
    let all = table.flat_map(|table| table.in_namespace(run.meta.namespace()));
    all.map(|other| &**other).filter(move |other| {
        other.meta.created.time() > run.meta.created.time() && series(&other.meta) == own
    })
}

/// Returns the identifier that the runs of one series share.
fn series(meta: &Meta) -> Option<&str> {
    const LABELS: [&str; 7] = [
        "velero.io/pvc-uid",
        "velero.io/schedule-name",
        "tekton.dev/pipeline",
        "tekton.dev/task",
        "buildconfig",
        "cnpg.io/scheduled-backup",
        "workflows.argoproj.io/cron-workflow",
    ];
    let labelled = LABELS.iter().find_map(|label| meta.labels.get(label));
    let owned = || meta.owners.first().map(|owner| &owner.name);
    let stem = || meta.name().rsplit_once('-').map(|(stem, _)| stem);
    labelled.or_else(owned).map(|name| &**name).or_else(stem)
}
