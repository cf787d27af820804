//! The pods that a diagnosis involves, and those that they call.

use std::{iter::once, sync::Arc};

use crate::{
    domain::{CompactSort, Kind, Object, ObjectRef, Pod, distinct, distinct_by},
    insight::{
        diagnosis::{Diagnosis, DiagnosisInput},
        graph::{Graph, Relation, SEARCHED_BYTES},
    },
    inventory::Inventory,
};

/// Number of causes that are followed.
const CAUSES: usize = 3;
/// Number of pods of the subject that are read. Of any other object, one is.
pub(super) const SUBJECT_PODS: usize = 3;
const MAX_PODS: usize = 8;
/// Maximum number of Services that are followed.
const MAX_SERVICES: usize = 8;

/// Returns the subject, and then the objects of its causes and of their evidence.
pub(super) fn objects(diagnosis: &Diagnosis) -> impl Iterator<Item = &ObjectRef> {
    let causes = diagnosis.causes.iter().take(CAUSES);
    let others = causes.flat_map(|cause| {
        once(&cause.object).chain(cause.evidence.iter().map(|evidence| &evidence.object))
    });
    distinct(once(&diagnosis.subject).chain(others))
}

/// Returns some pods of each involved object.
pub(super) fn pods(inventory: &Inventory, graph: &Graph<'_>, of: &Diagnosis) -> Vec<Arc<Pod>> {
    let pods = objects(of).flat_map(|object| {
        let pods = match inventory.object(object) {
            Some(Object::Pod(pod)) => vec![pod],
            Some(Object::Workload(workload)) => graph.pods_of(&workload),
            Some(Object::Job(_)) => graph.pods(&graph.targets(object, Relation::Owns)),
            Some(Object::Vm(_) | Object::Vmi(_)) => {
                graph.pods(&graph.sources(&Kind::Vmi.at(&object.key), Relation::MadeFrom))
            }
            Some(Object::Service(_)) => graph.pods_behind(&object.key),
            _ => {
                let backends = graph.targets(object, Relation::RefersTo).into_iter();
                let behind = backends.map(|to| graph.pods(&graph.targets(&to, Relation::Selects)));
                behind.flat_map(|pods| sample(pods, 1)).collect()
            }
        };
        sample(
            pods,
            if *object == of.subject {
                SUBJECT_PODS
            } else {
                1
            },
        )
    });
    let pods = distinct_by(pods, |pod| pod.meta.key.clone());
    pods.take(MAX_PODS).collect()
}

/// Returns one pod behind each Service that the evidence names, or the settings or logs of
/// `callers`. A Service that is named anywhere counts: a wrong guess only costs a read.
pub(super) fn called(
    input: &DiagnosisInput<'_>,
    graph: &Graph<'_>,
    diagnosis: &Diagnosis,
    callers: &[Arc<Pod>],
) -> Vec<Arc<Pod>> {
    let mut services = Vec::new();
    for evidence in diagnosis.causes.iter().flat_map(|cause| &cause.evidence) {
        if let Some(log) = &evidence.log {
            services.extend(graph.services_in(&log.namespace, evidence.quote.as_bytes()));
        }
    }
    for pod in callers {
        services.extend(graph.targets(&pod.reference(), Relation::Calls));
        for (key, text) in input.logs.of_pod(pod.meta.namespace(), pod.meta.name()) {
            let end = &text.as_bytes()[text.len().saturating_sub(SEARCHED_BYTES)..];
            services.extend(graph.services_in(&key.namespace, end));
        }
    }
    let is_caller = |pod: &Arc<Pod>| callers.iter().any(|own| own.meta.key == pod.meta.key);
    distinct(services)
        .map(|service| graph.pods_behind(&service.key))
        .filter(|pods| !pods.iter().any(is_caller))
        .flat_map(|pods| sample(pods, 1))
        .take(MAX_SERVICES)
        .collect()
}

/// Chooses among replicas. Those that are not ready come first, and those that have ended last.
pub(super) fn sample(mut pods: Vec<Arc<Pod>>, count: usize) -> Vec<Arc<Pod>> {
    pods.compact_sort_by_key(|pod| (pod.is_finished(), pod.is_ready()));
    pods.truncate(count);
    pods
}
