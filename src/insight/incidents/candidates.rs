//! Lists the objects of a namespace that may have a fault although their state shows no symptom.

use std::collections::BTreeSet;

use crate::{
    domain::{Backend, Kind, ObjectRef, Pod, Text, WorkloadKind},
    insight::upgrades::node_update,
    inventory::Inventory,
};

/// Every namespace that has something to check, and the empty name for objects without one.
pub(super) fn namespaces(inventory: &Inventory) -> BTreeSet<Text> {
    let mut all = BTreeSet::from([Text::default()]);
    all.extend(inventory.changed_namespaces().cloned());
    all
}

/// The objects to diagnose.
pub(super) fn subjects(inventory: &Inventory, namespace: &str) -> BTreeSet<ObjectRef> {
    let mut all = BTreeSet::new();
    for kind in [
        WorkloadKind::Deployment,
        WorkloadKind::StatefulSet,
        WorkloadKind::DaemonSet,
    ] {
        all.extend(
            inventory
                .workloads(kind)
                .in_namespace(namespace)
                .map(|workload| workload.reference()),
        );
    }
    all.extend(
        inventory
            .services
            .in_namespace(namespace)
            .map(|service| service.reference()),
    );
    all.extend(
        inventory
            .ingresses
            .in_namespace(namespace)
            .map(|ingress| Kind::Ingress.at(&ingress.meta.key)),
    );
    all.extend(
        inventory
            .cron_jobs
            .in_namespace(namespace)
            .map(|job| Kind::CronJob.at(&job.meta.key)),
    );
    all.extend(
        inventory
            .vmis
            .in_namespace(namespace)
            .map(|vmi| vmi.reference()),
    );
    // between two instances
    let vms = inventory.vms.in_namespace(namespace);
    let vms =
        vms.filter(|vm| vm.run_strategy != "Halted" && inventory.vmis.get(&vm.meta.key).is_none());
    all.extend(vms.map(|vm| vm.reference()));
    let pods = inventory.pods.in_namespace(namespace);
    all.extend(
        pods.filter(|pod| needs_own_diagnosis(inventory, pod))
            .map(|pod| pod.reference()),
    );
    let jobs = inventory.jobs.in_namespace(namespace);
    all.extend(
        jobs.filter(|job| !job.suspended && job.succeeded < job.completions.max(1))
            .map(|job| job.reference()),
    );
    let claims = inventory.claims.in_namespace(namespace);
    let growing = claims.filter(|pvc| !pvc.capacity.is_zero() && pvc.requested > pvc.capacity);
    all.extend(growing.map(|pvc| pvc.reference()));
    if inventory.lacks_clock() {
        all.extend(seemingly_new(inventory, namespace));
    }
    let mut handles = BTreeSet::new();
    for volume in inventory.volumes.in_namespace(namespace) {
        let shares_handle =
            matches!(&volume.backend, Backend::Csi { handle, .. } if !handles.insert(handle));
        let awaits_deletion = volume.phase == "Released" && volume.reclaim == "Delete";
        if volume.phase == "Failed" || awaits_deletion || shares_handle {
            all.insert(volume.reference());
        }
    }
    // A pool reports the nodes whose update has failed.
    let has_pools = inventory
        .custom("MachineConfigPool")
        .is_some_and(|pools| !pools.is_empty());
    let nodes = inventory.nodes.in_namespace(namespace);
    all.extend(
        nodes
            .filter(|node| {
                node_update::is_updating(node) || !has_pools && node_update::has_failed(node)
            })
            .map(|node| node.reference()),
    );
    let namespaces = inventory.namespaces.in_namespace(namespace);
    all.extend(
        namespaces
            .filter(|namespace| namespace.meta.deleting.is_some())
            .map(|namespace| namespace.reference()),
    );
    let customs = inventory.custom_objects_in(namespace);
    all.extend(
        customs
            .filter(|custom| custom.kind != "ServiceAccount")
            .map(|custom| custom.reference()),
    );
    // events about objects without a namespace are kept in `default`
    let kept_in = if namespace.is_empty() {
        "default"
    } else {
        namespace
    };
    let warnings = inventory
        .events
        .in_namespace(kept_in)
        .filter(|event| event.warning && event.about.namespace == namespace);
    let is_covered = |kind: &str| matches!(kind, "ReplicaSet" | "Namespace" | "Application");
    all.extend(
        warnings
            .filter(|event| !is_covered(&event.about_kind))
            .map(|event| event.subject()),
    );
    all
}

/// The objects that show no symptom for a while. In a dump without a clock, that may be long over.
fn seemingly_new(inventory: &Inventory, namespace: &str) -> impl Iterator<Item = ObjectRef> {
    let pvcs = inventory.claims.in_namespace(namespace);
    let pvcs = pvcs.filter(|pvc| pvc.phase == "Pending" || pvc.meta.deleting.is_some());
    let pods = inventory.pods.in_namespace(namespace);
    let pods = pods.filter(|pod| pod.meta.deleting.is_some());
    let pvs = inventory.volumes.in_namespace(namespace);
    let pvs = pvs.filter(|pv| pv.meta.deleting.is_some());
    let apps = inventory.apps.in_namespace(namespace);
    let apps = apps.filter(|app| app.meta.deleting.is_some());
    pvcs.map(|pvc| pvc.reference())
        .chain(pods.map(|pod| pod.reference()))
        .chain(pvs.map(|pv| pv.reference()))
        .chain(apps.map(|app| app.reference()))
}

/// A ready pod that was never restarted is checked through its workload, where it has one.
fn needs_own_diagnosis(inventory: &Inventory, pod: &Pod) -> bool {
    let has_workload = pod
        .meta
        .controller()
        .is_some_and(|owner| match &*owner.kind {
            "ReplicaSet" => !inventory.deployments.is_empty(),
            "StatefulSet" => !inventory.stateful_sets.is_empty(),
            "DaemonSet" => !inventory.daemon_sets.is_empty(),
            "VirtualMachineInstance" => !inventory.vmis.is_empty(),
            _ => false,
        });
    pod.phase != "Succeeded"
        && (!has_workload
            || pod.restarts() > 0
            || inventory.indexes.unwell_pods.contains(&pod.meta.key))
}
