//! Finds the workload of a deleted pod or Job from its generated name.

use crate::{domain::ObjectRef, inventory::Inventory, text::is_generated};

/// Returns the workload that created a pod of this name.
pub(super) fn workload_of_pod(
    inventory: &Inventory,
    namespace: &str,
    pod: &str,
) -> Option<ObjectRef> {
    let existing = |kind: &str, name: &str| existing(inventory, kind, namespace, name);
    let (owner, suffix) = pod.rsplit_once('-')?;
    let stateful_set = if is_number(suffix) {
        existing("StatefulSet", owner)
    } else {
        None
    };
    if stateful_set.is_some() || suffix.len() != 5 || !is_generated(suffix) {
        return stateful_set;
    }
    let deployment = || {
        let (name, hash) = owner.rsplit_once('-')?;
        if hash.len() < 6 || !is_generated(hash) {
            return None;
        }
        existing("Deployment", name)
    };
    existing("DaemonSet", owner)
        .or_else(|| existing("Job", owner))
        .or_else(deployment)
        .or_else(|| cron_job_of(inventory, namespace, owner))
}

/// Returns the CronJob that created a Job of this name.
pub(super) fn cron_job_of(inventory: &Inventory, namespace: &str, job: &str) -> Option<ObjectRef> {
    let (name, minute) = job.rsplit_once('-')?;
    if !is_number(minute) {
        return None;
    }
    existing(inventory, "CronJob", namespace, name)
}

/// Returns a reference to an object, if it is in the inventory.
pub(super) fn existing(
    inventory: &Inventory,
    kind: &str,
    namespace: &str,
    name: &str,
) -> Option<ObjectRef> {
    let object = ObjectRef::new(kind, namespace, name);
    inventory.object(&object).map(|_| object)
}

fn is_number(text: &str) -> bool {
    text.parse::<u64>().is_ok()
}
