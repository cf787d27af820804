//! Workloads and their pods, and the pods behind a Service.

use std::sync::Arc;

use crate::{
    domain::{Key, Labels, Pod, PodSpec, Service, Vmi, Workload, WorkloadKind},
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::field},
        lookup::csi_drivers,
    },
};

/// The pods of a workload, also through its ReplicaSets.
pub(crate) fn pods_of(cx: &Context<'_>, workload: &Workload) -> Vec<Arc<Pod>> {
    let inventory = cx.inventory();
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

/// How many pods it wants and how many are ready, as proof.
pub(crate) fn counts(one: &Workload) -> Evidence {
    let path = match one.kind {
        // how many it wants is in no field of its spec
        WorkloadKind::DaemonSet => "status.numberReady",
        _ => "spec.replicas",
    };
    field(&one.reference(), path, one.ready_words())
}

/// The workloads that are to be behind a service: those that it selects, else those named after it whose pods
/// are not ready.
pub(crate) fn behind(cx: &Context<'_>, service: &Service) -> Vec<Arc<Workload>> {
    let namespace = service.meta.namespace();
    let selected = selected_by(cx, namespace, &service.selector);
    if !selected.is_empty() {
        return selected;
    }
    let kinds = [WorkloadKind::Deployment, WorkloadKind::StatefulSet];
    let beside = kinds.map(|kind| cx.inventory().workloads(kind).in_namespace(namespace));
    let named = |one: &Workload| csi_drivers::bears(one.meta.name(), service.meta.name());
    let beside = beside.into_iter().flatten();
    beside
        .filter(|one| named(one) && one.ready < one.desired)
        .cloned()
        .collect()
}

/// Workloads whose pods a service selects.
pub(crate) fn selected_by(
    cx: &Context<'_>,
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
    .flat_map(|kind| cx.inventory().workloads(kind).in_namespace(namespace))
    .filter(|one| one.template_labels.contains(selector))
    .cloned()
    .collect()
}

/// The pods behind a service, by name.
pub(crate) fn pods_behind(cx: &Context<'_>, key: &Key) -> Vec<Arc<Pod>> {
    let Some(service) = cx.inventory().services.get(key) else {
        return Vec::new();
    };
    cx.inventory()
        .pods
        .in_namespace(&key.namespace)
        .filter(|one| !service.selector.is_empty() && one.meta.labels.contains(&service.selector))
        .cloned()
        .collect()
}

/// The image of a container.
pub(crate) fn image_of<'s>(spec: &'s PodSpec, container: &str) -> &'s str {
    spec.container(container).map_or("", |one| &one.image)
}

pub(crate) fn launcher_pods(cx: &Context<'_>, vmi: &Vmi) -> Vec<Arc<Pod>> {
    cx.inventory()
        .pods
        .in_namespace(&vmi.meta.key.namespace)
        .filter(|one| {
            one.meta.controller().is_some_and(|owner| {
                &*owner.kind == "VirtualMachineInstance" && owner.name == vmi.meta.key.name
            }) || one
                .meta
                .labels
                .is("vm.kubevirt.io/name", &vmi.meta.key.name)
        })
        .cloned()
        .collect()
}
