//! Chooses the container to inspect.

use std::sync::Arc;

use crate::{
    domain::{ContainerState, Object, ObjectRef, Pod, Text},
    insight::diagnosis::Diagnosis,
    inventory::Inventory,
};

/// The reason why a diagnosis has no container to inspect.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum NoTarget {
    #[error("{0} has no pod to run the checks in")]
    NoPod(String),
    #[error("container {container} of pod {pod} is not running ({state})")]
    NotRunning {
        pod: Text,
        container: Text,
        state: String,
    },
}

/// Returns the pod and the container that show the problem, if that container is running.
pub(super) fn choose(
    inventory: &Inventory,
    diagnosis: &Diagnosis,
) -> Result<(Arc<Pod>, Text), NoTarget> {
    let evidence = || diagnosis.causes.iter().flat_map(|cause| &cause.evidence);
    let objects = std::iter::once(&diagnosis.subject)
        .chain(diagnosis.first().map(|cause| &cause.object))
        .chain(evidence().map(|evidence| &evidence.object));
    let mut groups = objects.map(|object| pods_of(inventory, object));
    let pods = groups.find(|pods| !pods.is_empty()).unwrap_or_default();
    let candidates = pods.iter().filter_map(|pod| {
        let mut logs = evidence().filter_map(|evidence| evidence.log.as_ref());
        let quoted = logs.find(|log| log.pod == *pod.meta.name());
        let container = quoted.map(|log| &log.container);
        let container = container.or_else(|| unready_or_first(pod))?;
        Some((pod, container, quoted.is_some()))
    });
    let best = candidates.min_by_key(|(pod, container, is_quoted)| {
        let is_leaving = pod.meta.deleting.is_some();
        let runs = is_running(pod, container);
        // A healthy replica shows nothing about the one that fails.
        let is_affected = *is_quoted || !(pod.is_ready() || pod.is_finished());
        (is_leaving, !is_affected, !runs, !is_quoted)
    });
    match best {
        None => Err(NoTarget::NoPod(diagnosis.subject.short())),
        Some((pod, container, _)) if is_running(pod, container) => {
            Ok((Arc::clone(pod), container.clone()))
        }
        Some((pod, container, _)) => Err(NoTarget::NotRunning {
            pod: pod.meta.name().clone(),
            container: container.clone(),
            state: pod.status_word(),
        }),
    }
}

/// Returns the pod itself, the pods that a Service selects, or those of a workload.
fn pods_of<'a>(inventory: &'a Inventory, object: &'a ObjectRef) -> Vec<&'a Arc<Pod>> {
    let pods = inventory.pods.in_namespace(&object.key.namespace);
    match inventory.object(object) {
        Some(Object::Pod(_)) => inventory.pods.get(&object.key).into_iter().collect(),
        Some(Object::Service(service)) if !service.selector.is_empty() => pods
            .filter(|pod| pod.meta.labels.contains(&service.selector))
            .collect(),
        Some(Object::Workload(_) | Object::Job(_) | Object::CronJob(_)) => pods
            .filter(|pod| {
                let owner = pod.meta.controller();
                owner.is_some_and(|by| by.kind == object.kind && by.name == object.key.name)
                    || inventory.workload_of(&pod.reference()) == *object
            })
            .collect(),
        _ => Vec::new(),
    }
}

/// Returns the first container that is not ready, init containers first, or else the first one.
fn unready_or_first(pod: &Pod) -> Option<&Text> {
    let is_unready = |name: &&Text| pod.status_of(name).is_some_and(|status| !status.ready);
    let mut names = pod.spec.all_containers().map(|container| &container.name);
    let first = || pod.spec.containers.first().map(|container| &container.name);
    names.find(is_unready).or_else(first)
}

fn is_running(pod: &Pod, container: &str) -> bool {
    let state = pod.status_of(container).map(|status| &status.state);
    matches!(state, Some(ContainerState::Running(_)))
}
