//! PVCs that are being deleted, by themselves or with their namespace. Their data lasts until their last
//! pod stops.

use std::collections::BTreeSet;

use super::keeping::{is_kept, temporary_use};
use crate::{
    domain::{
        Claim, Key, Kind, Meta, Namespace, Object, ObjectRef, Pod, PodSpec, Text, WorkloadKind,
    },
    insight::graph::spec_of,
    inventory::Inventory,
};

/// The pods that keep a PVC from being deleted. Finished pods count, and unscheduled ones do not.
pub(crate) fn holders<'a>(
    inventory: &'a Inventory,
    pvc: &'a Claim,
) -> impl Iterator<Item = &'a Pod> {
    let pods = inventory.pods_of_claim(&pvc.meta.key).map(|pod| &**pod);
    pods.filter(|pod| pod.node.is_some())
}

/// The workloads, CronJobs and VMs whose templates name a PVC.
pub(crate) fn mounted_by(inventory: &Inventory, pvc: &Key) -> Vec<ObjectRef> {
    let mounts = |meta: &Meta, spec: &PodSpec| {
        meta.deleting.is_none() && spec.claims().any(|name| *name == pvc.name)
    };
    let kinds = [
        WorkloadKind::Deployment,
        WorkloadKind::StatefulSet,
        WorkloadKind::DaemonSet,
    ];
    let workloads = kinds
        .into_iter()
        .flat_map(|kind| inventory.workloads(kind).in_namespace(&pvc.namespace));
    let workloads = workloads
        .filter(|workload| mounts(&workload.meta, &workload.template))
        .map(|workload| workload.reference());
    let jobs = inventory.cron_jobs.in_namespace(&pvc.namespace);
    let jobs = jobs
        .filter(|job| mounts(&job.meta, &job.template))
        .map(|job| Kind::CronJob.at(&job.meta.key));
    let vms = inventory
        .vms
        .in_namespace(&pvc.namespace)
        .filter(|vm| vm.meta.deleting.is_none());
    let vms = vms.filter(|vm| {
        vm.spec
            .disks
            .iter()
            .any(|disk| disk.source.claim() == Some(&pvc.name))
    });
    workloads
        .chain(jobs)
        .chain(vms.map(|vm| Kind::Vm.at(&vm.meta.key)))
        .collect()
}

/// The other PVCs of the pods, workloads and VMs that use a PVC.
pub(crate) fn mounted_with(inventory: &Inventory, pvc: &Key) -> BTreeSet<Key> {
    let pods = inventory.pods_of_claim(pvc);
    let mut all: BTreeSet<Key> = pods.flat_map(|pod| pod.claims()).collect();
    let key = |name: &Text| Key::new(&pvc.namespace, name);
    for user in mounted_by(inventory, pvc)
        .iter()
        .filter_map(|pod| inventory.object(pod))
    {
        match &user {
            Object::Vm(vm) => all.extend(
                vm.spec
                    .disks
                    .iter()
                    .filter_map(|disk| disk.source.claim())
                    .map(key),
            ),
            other => all.extend(
                spec_of(other)
                    .into_iter()
                    .flat_map(PodSpec::claims)
                    .map(key),
            ),
        }
    }
    all.remove(pvc);
    all
}

/// Whether a PVC is Terminating, although a running pod or a workload still wants its data.
pub(crate) fn is_still_wanted(inventory: &Inventory, pvc: &Claim) -> bool {
    let wants = |pod: &Pod| {
        !pod.is_finished() && pod.meta.deleting.is_none()
            || !mounted_by(inventory, &pvc.meta.key).is_empty()
    };
    pvc.meta.deleting.is_some()
        && !pvc.volume.is_empty()
        && temporary_use(pvc).is_none()
        && holders(inventory, pvc).any(wants)
}

/// Returns the namespace of a PVC if it is Terminating. Its controller deletes the pods first, so the
/// PVC has no deletionTimestamp of its own until they are gone.
pub(crate) fn terminating_namespace<'a>(
    inventory: &'a Inventory,
    pvc: &Claim,
) -> Option<&'a Namespace> {
    let namespace = inventory.namespaces.find("", pvc.meta.namespace())?;
    namespace.meta.deleting.is_some().then_some(&**namespace)
}

/// Whether a PVC or its namespace is Terminating.
pub(crate) fn is_being_deleted(inventory: &Inventory, pvc: &Claim) -> bool {
    pvc.meta.deleting.is_some() || terminating_namespace(inventory, pvc).is_some()
}

/// Whether a PVC is being deleted, and has lasting data on a volume that is not known to be kept.
pub(crate) fn is_losing_data(inventory: &Inventory, pvc: &Claim) -> bool {
    is_being_deleted(inventory, pvc)
        && !pvc.volume.is_empty()
        && temporary_use(pvc).is_none()
        && !inventory
            .volumes
            .find("", &pvc.volume)
            .is_some_and(|pv| is_kept(pv))
}

/// Whether a PVC [is losing its data](is_losing_data) in a way that calls for an incident at once: it
/// is still wanted, or it goes with its namespace.
pub(crate) fn is_at_risk(inventory: &Inventory, pvc: &Claim) -> bool {
    is_losing_data(inventory, pvc)
        && (is_still_wanted(inventory, pvc) || terminating_namespace(inventory, pvc).is_some())
}

/// The PVCs of a namespace that are [at risk](is_at_risk).
pub(crate) fn at_risk_in<'a>(inventory: &'a Inventory, namespace: &'a str) -> Vec<&'a Claim> {
    let pvcs = inventory.claims.in_namespace(namespace).map(|pvc| &**pvc);
    pvcs.filter(|pvc| is_at_risk(inventory, pvc)).collect()
}
