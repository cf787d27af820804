//! Finds the pods that need no diagnosis of their own: healthy replicas, and those that fail like
//! another one.

use std::{
    collections::BTreeSet,
    hash::{DefaultHasher, Hash, Hasher},
    sync::Arc,
};

use rustc_hash::FxHashMap;

use super::provider;
use crate::{
    domain::{Conditions, ContainerState, ObjectRef, Pod},
    insight::{
        diagnosis::{Cause, Diagnosis, DiagnosisInput, Memo, causes, is_healthy},
        symptoms::Symptom,
    },
    inventory::Inventory,
};

/// Controllers whose pods are interchangeable. Those of a StatefulSet have their own names and roles.
const CONTROLLERS: [&str; 4] = ["ReplicaSet", "ReplicationController", "DaemonSet", "Job"];

/// Replicas that fail in the same way, as positions in a list of symptoms.
pub(super) struct Alike {
    /// The one to diagnose. It comes before the others.
    pub example: usize,
    /// Those that have no log of their own.
    pub others: Vec<usize>,
}

/// Groups the pods that fail in the same way. Moves one that has a log, or else one that
/// `is_diagnosed`, to the front of its group.
pub(super) fn alike(
    input: &DiagnosisInput<'_>,
    symptoms: &mut [Symptom],
    is_diagnosed: impl Fn(&ObjectRef) -> bool,
) -> Vec<Alike> {
    let mut groups: FxHashMap<u64, Vec<usize>> = FxHashMap::default();
    for (at, symptom) in symptoms.iter().enumerate() {
        let pod = pod(input.inventory, &symptom.object);
        if let Some(failure) = pod.and_then(|pod| failure(input.inventory, pod)) {
            groups.entry(failure).or_default().push(at);
        }
    }
    let groups = groups.into_values().filter_map(|mut others| {
        let example = others.remove(0);
        let mut all = std::iter::once(example).chain(others.iter().copied());
        let logged = all.clone().find(|at| has_log(input, &symptoms[*at].object));
        if let Some(best) = logged.or_else(|| all.find(|at| is_diagnosed(&symptoms[*at].object))) {
            symptoms.swap(example, best);
        }
        others.retain(|at| !has_log(input, &symptoms[*at].object));
        (!others.is_empty()).then_some(Alike { example, others })
    });
    groups.collect()
}

/// Whether the diagnosis of one pod also explains its replicas: no cause lies in its own node, or
/// in the pod itself.
pub(super) fn holds_for_all(inventory: &Inventory, diagnosis: &Diagnosis) -> bool {
    let is_local = |cause: &Cause| {
        cause.object == diagnosis.subject
            || cause.object.kind == "Node"
            || cause.id == causes::NODE_DIFFERS
            || provider::of(inventory, cause).is_some()
    };
    diagnosis.fault && !diagnosis.causes.iter().any(is_local)
}

/// Whether an object is a healthy pod, about which the diagnosis of its workload says all there is.
pub(super) fn is_left_to_workload(
    input: &DiagnosisInput<'_>,
    object: &ObjectRef,
    memo: &Arc<Memo>,
) -> bool {
    let has_workload = || {
        let workload = input.inventory.workload_of(object);
        matches!(&*workload.kind, "Deployment" | "StatefulSet" | "DaemonSet")
            && input.inventory.object(&workload).is_some()
    };
    pod(input.inventory, object).is_some_and(|pod| is_healthy(input, pod, memo))
        && has_workload()
        && !has_log(input, object)
}

fn pod<'a>(inventory: &'a Inventory, object: &ObjectRef) -> Option<&'a Pod> {
    let key = (object.kind == "Pod").then_some(&object.key)?;
    inventory.pods.get(key).map(|pod| &**pod)
}

fn has_log(input: &DiagnosisInput<'_>, pod: &ObjectRef) -> bool {
    let mut logs = input.logs.of_pod(&pod.key.namespace, &pod.key.name);
    logs.next().is_some()
}

/// Hashes the revision of a pod and the way it fails. `None` for a pod that is no replica, or that
/// has ended or is being deleted.
fn failure(inventory: &Inventory, pod: &Pod) -> Option<u64> {
    let owner = pod.meta.controller()?;
    if !CONTROLLERS.contains(&&*owner.kind) || pod.is_finished() || pod.meta.deleting.is_some() {
        return None;
    }
    let mut hasher = DefaultHasher::new();
    let revision = pod.meta.labels.get("controller-revision-hash");
    (pod.meta.namespace(), &owner.kind, &owner.name, revision).hash(&mut hasher);
    (pod.status_word(), Vec::from_iter(pod.claims())).hash(&mut hasher);
    let mut has_started = false;
    for status in pod.all_statuses() {
        (&status.name, status.ready).hash(&mut hasher);
        match &status.state {
            ContainerState::Waiting { reason, message } => {
                (reason, wording(pod, message)).hash(&mut hasher);
            }
            _ => has_started = true,
        }
        if let Some(end) = status.last_termination() {
            (&end.reason, end.exit_code, wording(pod, &end.message)).hash(&mut hasher);
            has_started = true;
        }
    }
    let events = inventory.events_about("Pod", &pod.meta);
    let warnings = events.iter().filter(|event| event.warning);
    BTreeSet::from_iter(warnings.map(|event| wording(pod, &event.message))).hash(&mut hasher);
    // A node can keep a pod from starting, and an unhealthy one can break it in any way.
    let node = pod
        .node
        .as_ref()
        .and_then(|name| inventory.nodes.find("", name));
    let is_node_healthy = node.is_some_and(|node| {
        node.conditions.as_slice().holds("Ready") && node.ailments().next().is_none()
    });
    if !has_started || !is_node_healthy {
        pod.node.hash(&mut hasher);
    }
    Some(hasher.finish())
}

/// Returns the words of a message without those that differ between replicas: addresses, times and
/// the name of the pod.
fn wording<'a>(pod: &Pod, message: &'a str) -> Vec<&'a str> {
    let name = pod.meta.name().as_str();
    let is_common =
        |word: &&str| !word.contains(|c: char| c.is_ascii_digit()) && !word.contains(name);
    message.split_whitespace().filter(is_common).collect()
}
