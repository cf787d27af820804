//! Why an application does not work yet, although its fix is synced.

use std::sync::Arc;

use super::{FixCommit, HoldUp, RepairStep};
use crate::{
    domain::{App, Claim, Conditions, Kind, Pod, Time, distinct, seconds_between},
    insight::{health::crashes::Crash, incidents::life::lasting, volumes::expansion},
    inventory::Inventory,
};

/// Seconds in which a controller creates the pods of a new template.
const ROLLOUT_SECS: i64 = 10;
/// Seconds in which new pods start, and in which the kubelet updates the files of a ConfigMap.
const START_SECS: i64 = 120;
/// The restarts after which a new pod is not just waiting for another.
const RESTARTS: i32 = 2;

pub(super) fn hold_up(
    fix: &FixCommit,
    app: &App,
    inventory: &Inventory,
    [synced, now]: [Time; 2],
) -> HoldUp {
    let age = seconds_between(synced, now);
    // A sync is recorded when it ends, so its pods may be older.
    let began = app
        .operation
        .iter()
        .filter(|sync| fix.is_in(&sync.revision))
        .filter_map(|sync| sync.started)
        .fold(synced, Time::min);
    let is_new = |created: Option<Time>| created >= Some(began);
    let pods = pods_of(fix, inventory);
    let (new, old): (Vec<&Pod>, Vec<&Pod>) = pods
        .iter()
        .map(|pod| &***pod)
        .partition(|pod| is_new(pod.meta.created.time()));
    let mut old_failing = old
        .iter()
        .filter(|pod| is_failing(pod) && !pod.is_finished());
    for pvc in pvcs_of(fix, &pods, inventory) {
        let name = pvc.meta.name();
        if fix.objects.contains(&pvc.reference())
            && let Some(state) = expansion::pending(inventory, pvc)
        {
            let waits = HoldUp::waits(state);
            let needs_mount = pvc.conditions.as_slice().holds("FileSystemResizePending");
            return match old_failing.next() {
                Some(pod) if needs_mount && age > ROLLOUT_SECS => {
                    waits.until(RepairStep::ReplacePod(pod.reference()))
                }
                _ => waits,
            };
        }
        // A StatefulSet leaves its PVCs as they are when its template changes.
        let is_in_git = app
            .resources
            .iter()
            .any(|resource| resource.reference() == pvc.reference());
        if pvc.volume.is_empty()
            && !is_in_git
            && !is_new(pvc.meta.created.time())
            && pvc.meta.deleting.is_none()
            && age > ROLLOUT_SECS
        {
            return HoldUp::waits(format!("PVC {name} is from before it"))
                .until(RepairStep::DeletePvc(pvc.reference()));
        }
    }
    if new
        .iter()
        .any(|pod| is_failing(pod) && (pod.restarts() >= RESTARTS || pod.phase == "Failed"))
    {
        return HoldUp::fails("its new pod fails too");
    }
    let mut objects = fix.objects.iter().map(|object| lasting(inventory, object));
    if let Some(cron_job) = objects.find(|object| object.kind == Kind::CronJob.as_str())
        && new.is_empty()
    {
        return HoldUp::waits("no Job has run since").until(RepairStep::RunCronJob(cron_job));
    }
    if let Some(pod) =
        old_failing.find(|pod| pod.meta.controller().is_some() && holds_on(pod, inventory, synced))
        && new.is_empty()
        && age > ROLLOUT_SECS
    {
        return HoldUp::waits(format!("pod {} started before it", pod.meta.name()))
            .until(RepairStep::ReplacePod(pod.reference()));
    }
    let newest = new
        .iter()
        .filter_map(|pod| pod.meta.created.time())
        .fold(synced, Time::max);
    if seconds_between(newest, now) < START_SECS
        || !pods.is_empty() && !pods.iter().any(|pod| is_failing(pod)) && !new.is_empty()
    {
        HoldUp::waits("it has yet to show that it works")
    } else {
        HoldUp::fails("the failure goes on after its sync")
    }
}

fn is_failing(pod: &Pod) -> bool {
    !pod.is_ready() && pod.phase != "Succeeded"
}

/// Whether a pod keeps what it had before a sync: the template of its StatefulSet, or what it read when it started.
fn holds_on(pod: &Pod, inventory: &Inventory, synced: Time) -> bool {
    let last_crash = Crash::last_of(inventory, pod);
    let has_tried_again =
        last_crash.is_some_and(|crash| seconds_between(synced, crash.at) > START_SECS);
    inventory.workload_of(&pod.reference()).kind == "StatefulSet"
        || pod.phase == "Running" && !has_tried_again
}

/// Returns the pods of the objects of a fix that are not on their way out.
fn pods_of<'a>(fix: &FixCommit, inventory: &'a Inventory) -> Vec<&'a Arc<Pod>> {
    let owners = Vec::from_iter(fix.objects.iter().map(|object| lasting(inventory, object)));
    let namespaces = distinct(owners.iter().map(|owner| &*owner.key.namespace));
    let pods = namespaces
        .filter(|name| !name.is_empty())
        .flat_map(|name| inventory.pods.in_namespace(name));
    pods.filter(|pod| {
        pod.meta.deleting.is_none() && owners.contains(&lasting(inventory, &pod.reference()))
    })
    .collect()
}

fn pvcs_of<'a>(fix: &FixCommit, pods: &[&Arc<Pod>], inventory: &'a Inventory) -> Vec<&'a Claim> {
    let own = fix
        .objects
        .iter()
        .filter(|object| object.kind == Kind::Claim.as_str());
    let keys = own
        .map(|pvc| pvc.key.clone())
        .chain(pods.iter().flat_map(|pod| pod.claims()));
    distinct(keys)
        .filter_map(|key| inventory.claims.get(&key))
        .map(|pvc| &**pvc)
        .collect()
}
