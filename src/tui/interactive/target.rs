//! Finds the pod, the node, the VM or the guest that a shell or a debug session is for.

use std::sync::Arc;

use crate::{
    domain::{ContainerState, Guest, Key, Labels, Object, ObjectRef, Pod, PodSpec, Text},
    inventory::Inventory,
};

/// The annotation that names the container which kubectl chooses.
pub(crate) const DEFAULT_CONTAINER: &str = "kubectl.kubernetes.io/default-container";

pub(crate) enum Target {
    Containers(Containers),
    Node(Text),
    Vm(Key),
    Guest(Box<Guest>),
}

/// A pod or a workload.
pub(crate) struct Containers {
    pub object: ObjectRef,
    /// The pod itself, or the workload's most useful pod.
    pub pod: Option<Arc<Pod>>,
    /// The spec of that pod, or else the workload's template.
    pub spec: Arc<PodSpec>,
    annotations: Labels,
}

impl Target {
    pub(super) fn of(inventory: &Inventory, object: &ObjectRef) -> Option<Self> {
        if let Some(guest) = inventory.guest(object) {
            return Some(Self::Guest(Box::new(guest.clone())));
        }
        let (pod, template) = match inventory.object(object)? {
            Object::Node(_) => return Some(Self::Node(object.key.name.clone())),
            Object::Vm(_) | Object::Vmi(_) => return Some(Self::Vm(object.key.clone())),
            Object::Pod(pod) => (Some(pod.clone()), pod.spec.clone()),
            Object::Workload(workload) => (pod_of(inventory, object), workload.template.clone()),
            Object::Job(job) => (pod_of(inventory, object), job.template.clone()),
            Object::CronJob(cron) => (pod_of(inventory, object), cron.template.clone()),
            _ => return None,
        };
        let (spec, annotations) = match &pod {
            Some(pod) => (pod.spec.clone(), pod.meta.annotations.clone()),
            None => (template, Labels::default()),
        };
        Some(Self::Containers(Containers {
            object: object.clone(),
            pod,
            spec,
            annotations,
        }))
    }
}

/// Returns a pod of a workload: preferably one that runs, is not being deleted and is ready.
fn pod_of(inventory: &Inventory, workload: &ObjectRef) -> Option<Arc<Pod>> {
    let is_member = |pod: &&Arc<Pod>| {
        let owner = pod.meta.controller();
        owner.is_some_and(|owner| owner.kind == workload.kind && owner.name == workload.key.name)
            || inventory.workload_of(&pod.reference()) == *workload
    };
    let pods = inventory.pods.in_namespace(&workload.key.namespace);
    let best = pods.filter(is_member).min_by_key(|pod| {
        let runs = pod.all_statuses().any(|status| is_running(&status.state));
        (!runs, pod.meta.deleting.is_some(), !pod.is_ready())
    });
    best.cloned()
}

const fn is_running(state: &ContainerState) -> bool {
    matches!(state, ContainerState::Running(_))
}

impl Containers {
    /// Returns the main containers, and the init containers that have not completed.
    pub(super) fn names(&self) -> Vec<Text> {
        let is_active = |name: &Text| match self.state(name) {
            Some(ContainerState::Running(_)) => true,
            Some(ContainerState::Terminated(end)) => end.exit_code != 0,
            Some(ContainerState::Waiting { reason, .. }) => &**reason != "PodInitializing",
            Some(ContainerState::Unknown) | None => false,
        };
        let main = &self.spec.containers;
        let init = &self.spec.init_containers;
        let main = main.iter().map(|container| container.name.clone());
        let init = init.iter().map(|container| container.name.clone());
        main.chain(init.filter(is_active)).collect()
    }

    /// Returns the container that the pod names as its default.
    pub(super) fn default_name(&self) -> Option<&Text> {
        self.annotations.get(DEFAULT_CONTAINER)
    }

    pub(super) fn is_running(&self, name: &str) -> bool {
        self.state(name).is_some_and(is_running)
    }

    /// Describes the state of a container; empty if there is no pod.
    pub(super) fn describe(&self, name: &str) -> String {
        match self.state(name) {
            Some(ContainerState::Running(_)) => "running".into(),
            Some(ContainerState::Waiting { reason, .. }) if !reason.is_empty() => {
                reason.to_string()
            }
            Some(ContainerState::Terminated(end)) => end.word(),
            _ if self.pod.is_some() => "not started".into(),
            _ => String::new(),
        }
    }

    fn state(&self, name: &str) -> Option<&ContainerState> {
        Some(&self.pod.as_ref()?.status_of(name)?.state)
    }
}
