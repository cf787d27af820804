//! Workloads as policy rules see them: the controller, its pod template and its pods.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::patch::patch;
use crate::{
    domain::{
        Container, HealthProbe, Kind, Labels, Meta, Owner, Pod, PodSpec, ProbeAction, Text,
        WorkloadKind,
    },
    inventory::Inventory,
};

/// A pod controller, or a pod that is checked by itself.
pub(super) struct PolicyWorkload<'a> {
    pub kind: Kind,
    /// The kind whose rules apply: that of its controller, if it is checked in the controller's place.
    pub role: Kind,
    pub meta: &'a Meta,
    pub spec: &'a PodSpec,
    /// Labels of its pods, if known.
    pub labels: Option<&'a Labels>,
    /// Annotations of its pods, if known.
    pub annotations: Option<&'a Labels>,
    /// Desired number of pods.
    pub replicas: i32,
    /// Its pods.
    pub pods: Vec<&'a Pod>,
}

/// The list of a pod template that a container is in.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ContainerKind {
    /// A regular container.
    Main,
    /// An init container, including a native sidecar.
    Init,
}

impl ContainerKind {
    /// Returns the name of the list in the pod spec.
    pub(super) const fn field(self) -> &'static str {
        match self {
            Self::Main => "containers",
            Self::Init => "initContainers",
        }
    }
}

impl<'a> PolicyWorkload<'a> {
    /// Returns all containers, regular ones first.
    pub(super) fn containers(&self) -> impl Iterator<Item = (ContainerKind, &'a Container)> {
        let spec = self.spec;
        let main = spec
            .containers
            .iter()
            .map(|container| (ContainerKind::Main, &**container));
        main.chain(
            spec.init_containers
                .iter()
                .map(|container| (ContainerKind::Init, &**container)),
        )
    }

    /// Whether it is long-running, that is, not a Job or CronJob.
    pub(super) const fn is_long_running(&self) -> bool {
        !matches!(self.role, Kind::Job | Kind::CronJob)
    }

    /// Returns the path to a field of the pod spec.
    pub(super) fn path(&self, field: &str) -> String {
        let start = match self.kind {
            Kind::Pod => "spec",
            Kind::CronJob => "spec.jobTemplate.spec.template.spec",
            _ => "spec.template.spec",
        };
        format!("{start}.{field}")
    }

    /// Returns the path to a field of one of its containers.
    pub(super) fn container_path(
        &self,
        container_kind: ContainerKind,
        container: &Container,
        field: &str,
    ) -> String {
        self.path(&format!(
            "{}[{}].{field}",
            container_kind.field(),
            container.name
        ))
    }

    /// Builds a patch of the pod spec.
    pub(super) fn patch_pod_spec(&self, spec: Value) -> String {
        let change = match self.kind {
            Kind::Pod => json!({"spec": spec}),
            Kind::CronJob => {
                json!({"spec": {"jobTemplate": {"spec": {"template": {"spec": spec}}}}})
            }
            _ => json!({"spec": {"template": {"spec": spec}}}),
        };
        patch(self.kind, self.meta, change)
    }

    /// Builds a patch of one of its containers.
    pub(super) fn patch_container(
        &self,
        container_kind: ContainerKind,
        container: &Container,
        mut change: Value,
    ) -> String {
        let mut entry = json!({"name": &*container.name});
        if let Some(fields) = change.as_object_mut()
            && let Some(into) = entry.as_object_mut()
        {
            into.append(fields);
        }
        self.patch_pod_spec(json!({container_kind.field(): [entry]}))
    }

    /// Returns an annotation of the workload, or else of its pod template.
    pub(super) fn annotation(&self, key: &str) -> Option<&Text> {
        let from_template = || {
            self.annotations
                .and_then(|annotations| annotations.get(key))
        };
        self.meta.annotations.get(key).or_else(from_template)
    }
}

/// Returns all workloads in the namespaces in scope. A pod, a ReplicaSet or a Job counts as part of
/// its owner if that has a pod template and was read. Otherwise it is checked in the owner's place.
pub(super) fn workloads<'a>(
    inventory: &'a Inventory,
    in_scope: impl Fn(&str) -> bool,
) -> Vec<PolicyWorkload<'a>> {
    let mut pods = pods_by_controller(inventory, &in_scope);
    let mut all = replicated_workloads(inventory, &in_scope);
    all.extend(job_workloads(inventory, &in_scope));
    for workload in &mut all {
        let namespace = &workload.meta.key.namespace;
        let name = &workload.meta.key.name;
        let own = pods.remove(&(
            namespace.clone(),
            workload.kind.as_str().into(),
            name.clone(),
        ));
        workload.pods = own.unwrap_or_default();
    }
    all.extend(
        pods.into_iter()
            .flat_map(|((_, kind, _), pods)| stand_ins(inventory, Kind::parse(&kind), &pods)),
    );
    let bare_pods = inventory.pods.iter();
    let bare_pods =
        bare_pods.filter(|pod| in_scope(&pod.meta.key.namespace) && pod.meta.owners.is_empty());
    all.extend(bare_pods.map(|pod| PolicyWorkload {
        labels: Some(&pod.meta.labels),
        pods: vec![pod],
        ..new_workload(Kind::Pod, &pod.meta, &pod.spec, 1)
    }));
    all
}

/// Returns the pods that are checked in place of a controller: the newest for each set of containers.
fn stand_ins<'a>(
    inventory: &Inventory,
    controller: Option<Kind>,
    pods: &[&'a Pod],
) -> Vec<PolicyWorkload<'a>> {
    let role = match controller {
        Some(Kind::ReplicaSet) => Kind::Deployment,
        // A static pod belongs on its node.
        Some(Kind::Node) => Kind::DaemonSet,
        Some(kind @ (Kind::Deployment | Kind::StatefulSet | Kind::DaemonSet | Kind::Job)) => kind,
        _ => Kind::Pod,
    };
    // In a cluster, these are what is left of a controller that is gone or done.
    let is_over = |pod: &Pod| pod.is_finished() || pod.meta.deleting.is_some();
    let mut alike: BTreeMap<Vec<&Text>, Vec<&'a Pod>> = BTreeMap::new();
    for pod in pods {
        if !pod.meta.holds_vm_disks() && (inventory.is_dump() || !is_over(pod)) {
            let names = pod.spec.containers.iter().map(|container| &container.name);
            alike.entry(names.collect()).or_default().push(pod);
        }
    }
    let stand_in = |pods: Vec<&'a Pod>| {
        let pod = *pods.iter().max_by_key(|pod| pod.meta.created.time())?;
        Some(PolicyWorkload {
            role,
            labels: Some(&pod.meta.labels),
            pods,
            ..new_workload(Kind::Pod, &pod.meta, &pod.spec, 1)
        })
    };
    alike.into_values().filter_map(stand_in).collect()
}

/// Returns the owner of a ReplicaSet or a Job, if it is a Deployment or a CronJob that was read.
fn template_owner<'m>(inventory: &Inventory, meta: &'m Meta) -> Option<&'m Owner> {
    let mut owners = meta.owners.iter();
    owners.find(|owner| has_template(inventory, &owner.kind, meta.namespace(), &owner.name))
}

fn has_template(inventory: &Inventory, kind: &str, namespace: &str, name: &str) -> bool {
    match kind {
        "Deployment" => inventory.deployments.find(namespace, name).is_some(),
        "CronJob" => inventory.cron_jobs.find(namespace, name).is_some(),
        _ => false,
    }
}

/// Creates a workload without pod labels or annotations. The caller fills in its pods.
const fn new_workload<'a>(
    kind: Kind,
    meta: &'a Meta,
    spec: &'a PodSpec,
    replicas: i32,
) -> PolicyWorkload<'a> {
    PolicyWorkload {
        kind,
        role: kind,
        meta,
        spec,
        labels: None,
        annotations: None,
        replicas,
        pods: Vec::new(),
    }
}

fn replicated_workloads<'a>(
    inventory: &'a Inventory,
    in_scope: &impl Fn(&str) -> bool,
) -> Vec<PolicyWorkload<'a>> {
    let tables = [
        &inventory.deployments,
        &inventory.stateful_sets,
        &inventory.daemon_sets,
        &inventory.replica_sets,
    ];
    let selected = tables
        .into_iter()
        .flat_map(|table| table.iter())
        .filter(|workload| {
            let meta = &workload.meta;
            // One without replicas is an earlier revision.
            let is_part = workload.kind.kind() == Kind::ReplicaSet
                && !meta.owners.is_empty()
                && (workload.desired == 0 || template_owner(inventory, meta).is_some());
            in_scope(&meta.key.namespace) && !meta.runs_vm() && !is_part
        });
    selected
        .map(|workload| {
            let replicas = match workload.kind {
                // the desired count is only in the status, which a manifest lacks
                WorkloadKind::DaemonSet => workload.desired.max(1),
                _ => workload.desired,
            };
            PolicyWorkload {
                role: match workload.kind.kind() {
                    Kind::ReplicaSet if !workload.meta.owners.is_empty() => Kind::Deployment,
                    kind => kind,
                },
                labels: Some(&workload.template_labels),
                annotations: Some(&workload.template_annotations),
                ..new_workload(
                    workload.kind.kind(),
                    &workload.meta,
                    &workload.template,
                    replicas,
                )
            }
        })
        .collect()
}

fn job_workloads<'a>(
    inventory: &'a Inventory,
    in_scope: &impl Fn(&str) -> bool,
) -> Vec<PolicyWorkload<'a>> {
    let cron_jobs = inventory.cron_jobs.iter();
    let cron_jobs = cron_jobs
        .filter(|cron_job| in_scope(&cron_job.meta.key.namespace))
        .map(|cron_job| {
            let replicas = i32::from(!cron_job.suspended);
            new_workload(Kind::CronJob, &cron_job.meta, &cron_job.template, replicas)
        });
    let jobs = inventory.jobs.iter();
    let jobs = jobs
        .filter(|job| {
            in_scope(&job.meta.key.namespace) && template_owner(inventory, &job.meta).is_none()
        })
        .map(|job| {
            let ended = job.finished.is_some();
            let replicas = if ended { 0 } else { job.parallelism };
            new_workload(Kind::Job, &job.meta, &job.template, replicas)
        });
    cron_jobs.chain(jobs).collect()
}

/// Namespace, kind and name.
type Controller = (Text, Text, Text);

/// Groups pods by the highest controller that was read. A dump may lack the intermediate ReplicaSet or Job,
/// so the owner is then derived from that object's name, which is the owner's name plus a suffix.
fn pods_by_controller<'a>(
    inventory: &'a Inventory,
    in_scope: &impl Fn(&str) -> bool,
) -> BTreeMap<Controller, Vec<&'a Pod>> {
    let mut all: BTreeMap<Controller, Vec<&'a Pod>> = BTreeMap::new();
    for pod in inventory
        .pods
        .iter()
        .filter(|pod| in_scope(&pod.meta.key.namespace))
    {
        let Some(owner) = pod.meta.controller().or_else(|| pod.meta.owners.first()) else {
            continue;
        };
        let namespace = &pod.meta.key.namespace;
        let above = |meta: Option<&Meta>, kind: &str| match meta {
            Some(meta) => {
                template_owner(inventory, meta).map(|top| (top.kind.clone(), top.name.clone()))
            }
            None => has_template(inventory, kind, namespace, stem(&owner.name))
                .then(|| (kind.into(), stem(&owner.name).into())),
        };
        let top: Option<(Text, Text)> = match &*owner.kind {
            "ReplicaSet" => {
                let set = inventory.replica_sets.find(namespace, &owner.name);
                above(set.map(|set| &set.meta), "Deployment")
            }
            "Job" => {
                let job = inventory.jobs.find(namespace, &owner.name);
                above(job.map(|job| &job.meta), "CronJob")
            }
            _ => None,
        };
        let (kind, name) = top.unwrap_or_else(|| (owner.kind.clone(), owner.name.clone()));
        all.entry((namespace.clone(), kind, name))
            .or_default()
            .push(pod);
    }
    all
}

/// Returns a name without its last dash-separated part.
fn stem(name: &str) -> &str {
    name.rsplit_once('-').map_or(name, |(stem, _)| stem)
}

/// Returns the port that a TCP probe connects to, resolving a named port to its number.
pub(super) fn tcp_port(container: &Container, probe: &HealthProbe) -> Option<i32> {
    let ProbeAction::Tcp(port) = &probe.action else {
        return None;
    };
    let named = container
        .ports
        .iter()
        .find(|declared| declared.name == *port);
    port.parse()
        .ok()
        .or_else(|| named.map(|declared| declared.container))
        .or(Some(0))
}
