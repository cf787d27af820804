//! Finds the pods of an object, for their table and their logs.

use std::{collections::BTreeSet, sync::Arc};

use crate::{
    domain::{App, CompactSort, Key, Kind, Object, ObjectRef, Pod, Text},
    inventory::Inventory,
};

/// Maximum number of controllers above a pod. The limit ends a cycle.
const MAX_OWNERS: usize = 5;

/// Whether an object has a table of its pods. It is cheap enough for every frame.
pub(crate) fn has_pod_table(inventory: &Inventory, object: &ObjectRef) -> bool {
    match &*object.kind {
        "Pod" => false,
        "Node" | "Namespace" => true,
        _ => runs_pods(inventory, object),
    }
}

/// Returns the rows of that table, ordered by key.
pub(crate) fn listed_pods(inventory: &Inventory, object: &ObjectRef) -> Vec<Arc<Pod>> {
    let mut pods: Vec<Arc<Pod>> = match &*object.kind {
        "Node" => inventory.pods_on(&object.key.name).cloned().collect(),
        "Namespace" => inventory
            .pods
            .in_namespace(&object.key.name)
            .cloned()
            .collect(),
        _ => pods_of(inventory, std::slice::from_ref(object)),
    };
    pods.compact_sort_by(|a, b| a.meta.key.cmp(&b.meta.key));
    pods
}

/// Whether an object has pods or is of a kind that gets some. It is cheap enough for every frame.
pub(crate) fn runs_pods(inventory: &Inventory, object: &ObjectRef) -> bool {
    match inventory.object(object) {
        Some(Object::Pod(_) | Object::Workload(_) | Object::Job(_) | Object::CronJob(_)) => true,
        Some(Object::Vm(_) | Object::Vmi(_)) => inventory.vmis.get(&object.key).is_some(),
        Some(Object::Service(service)) => !service.selector.is_empty(),
        Some(Object::Claim(_)) => inventory.pods_of_claim(&object.key).next().is_some(),
        Some(Object::App(app)) => {
            let workloads = [
                "Pod",
                "Deployment",
                "StatefulSet",
                "DaemonSet",
                "Job",
                "CronJob",
            ];
            let mut resources = app.resources.iter();
            resources.any(|resource| workloads.contains(&&*resource.kind))
        }
        _ => false,
    }
}

/// Returns the pods that the objects are, control, select or are mounted by, in any order.
pub(crate) fn pods_of(inventory: &Inventory, objects: &[ObjectRef]) -> Vec<Arc<Pod>> {
    let mut pods = Vec::new();
    let mut owners = BTreeSet::new();
    for object in objects {
        let nearby = inventory.pods.in_namespace(&object.key.namespace);
        match inventory.object(object) {
            Some(Object::Pod(pod)) => pods.push(pod),
            Some(Object::Claim(_)) => pods.extend(inventory.pods_of_claim(&object.key).cloned()),
            Some(Object::Service(service)) if service.selector.is_empty() => {}
            Some(Object::Service(service)) => {
                let selected = nearby.filter(|pod| pod.meta.labels.contains(&service.selector));
                pods.extend(selected.cloned());
            }
            Some(Object::App(app)) => owners.extend(resources_here(inventory, &app)),
            // the selector may also match the pods of another controller
            Some(Object::Workload(workload)) => {
                let orphans = nearby.filter(|pod| pod.meta.controller().is_none());
                let orphans = orphans.filter(|pod| workload.selector.matches(&pod.meta.labels));
                pods.extend(orphans.cloned());
                owners.insert(object.clone());
            }
            _ => drop(owners.insert(object.clone())),
        }
    }
    let namespaces: BTreeSet<&Text> = owners.iter().map(|owner| &owner.key.namespace).collect();
    for namespace in namespaces {
        let nearby = inventory.pods.in_namespace(namespace);
        pods.extend(
            nearby
                .filter(|pod| is_below(inventory, pod, &owners))
                .cloned(),
        );
    }
    pods
}

/// Returns the resources of an application. If it deploys to another address, an object of the same
/// name in this cluster only counts if it names the application.
fn resources_here(inventory: &Inventory, app: &App) -> Vec<ObjectRef> {
    let names_app = |object: &ObjectRef| {
        let object = inventory.object(object);
        let tracked = object
            .as_ref()
            .and_then(|found| found.meta().tracking_app());
        tracked.is_some_and(|name| name.rsplit('_').next() == Some(&**app.meta.name()))
    };
    let resources = app.resources.iter();
    resources
        .map(|resource| ObjectRef::new(&resource.kind, &resource.namespace, &resource.name))
        .filter(|object| app.deploys_beside_itself() || names_app(object))
        .collect()
}

/// Whether a pod or one of the controllers above it is among `owners`.
fn is_below(inventory: &Inventory, pod: &Pod, owners: &BTreeSet<ObjectRef>) -> bool {
    let first = Some(Kind::Pod.at(&pod.meta.key));
    std::iter::successors(first, |object| controller_of(inventory, object))
        .take(MAX_OWNERS)
        .any(|object| owners.contains(&object))
}

/// Returns the controller of an object. That of an object that was not read follows from its name.
fn controller_of(inventory: &Inventory, object: &ObjectRef) -> Option<ObjectRef> {
    let Key { namespace, name } = &object.key;
    if let Some(found) = inventory.object(object) {
        let owner = found.meta().controller()?;
        let key = Key {
            namespace: namespace.clone(),
            name: owner.name.clone(),
        };
        return Some(ObjectRef::at(owner.kind.clone(), &key));
    }
    let stem = name.rsplit_once('-').map(|(stem, _)| stem);
    let (kind, name) = match &*object.kind {
        "ReplicaSet" => ("Deployment", stem?),
        "Job" => ("CronJob", stem?),
        "VirtualMachineInstance" => ("VirtualMachine", &**name),
        _ => return None,
    };
    Some(ObjectRef::new(kind, namespace, name))
}
