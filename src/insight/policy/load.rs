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

/// A pod controller, or a pod without one.
pub(super) struct Load<'a> {
    pub kind: Kind,
    pub meta: &'a Meta,
    pub spec: &'a PodSpec,
    /// Labels of its pods, if known.
    pub labels: Option<&'a Labels>,
    /// Annotations of its pods, if known.
    pub notes: Option<&'a Labels>,
    /// Desired number of pods.
    pub replicas: i32,
    /// Its pods.
    pub pods: Vec<&'a Pod>,
}

/// The list of a pod template that a container is in.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Post {
    /// A regular container.
    Main,
    /// An init container, including a native sidecar.
    Init,
}

impl Post {
    const fn field(self) -> &'static str {
        match self {
            Self::Main => "containers",
            Self::Init => "initContainers",
        }
    }
}

impl<'a> Load<'a> {
    /// Returns all containers, regular ones first.
    pub fn containers(&self) -> impl Iterator<Item = (Post, &'a Container)> {
        let spec = self.spec;
        let main = spec.containers.iter().map(|one| (Post::Main, &**one));
        main.chain(spec.init_containers.iter().map(|one| (Post::Init, &**one)))
    }

    /// Whether it is long-running, that is, not a Job or CronJob.
    pub const fn is_lasting(&self) -> bool {
        !matches!(self.kind, Kind::Job | Kind::CronJob)
    }

    /// Returns the path to a field of the pod spec.
    pub fn path(&self, field: &str) -> String {
        let start = match self.kind {
            Kind::Pod => "spec",
            Kind::CronJob => "spec.jobTemplate.spec.template.spec",
            _ => "spec.template.spec",
        };
        format!("{start}.{field}")
    }

    /// Returns the path to a field of one of its containers.
    pub fn path_in(&self, post: Post, container: &Container, field: &str) -> String {
        self.path(&format!("{}[{}].{field}", post.field(), container.name))
    }

    /// Builds a patch of the pod spec.
    pub fn change(&self, spec: Value) -> String {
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
    pub fn patch_container(&self, post: Post, container: &Container, mut change: Value) -> String {
        let mut one = json!({"name": &*container.name});
        if let (Some(fields), Some(into)) = (change.as_object_mut(), one.as_object_mut()) {
            into.append(fields);
        }
        self.change(json!({post.field(): [one]}))
    }

    /// Returns an annotation of the workload, or else of its pod template.
    pub fn note(&self, key: &str) -> Option<&Text> {
        let of_pods = || self.notes.and_then(|notes| notes.get(key));
        self.meta.annotations.get(key).or_else(of_pods)
    }
}

/// Returns all workloads in the namespaces in scope. A pod or ReplicaSet that has an owner, and a
/// Job of a CronJob, count as part of their owner.
pub(super) fn loads<'a>(inventory: &'a Inventory, wants: impl Fn(&str) -> bool) -> Vec<Load<'a>> {
    let mut pods = pods_by_controller(inventory, &wants);
    let mut all = of_workloads(inventory, &wants);
    all.extend(of_jobs(inventory, &wants));
    for load in &mut all {
        let (namespace, name) = (&load.meta.key.namespace, &load.meta.key.name);
        let own = pods.remove(&(namespace.clone(), load.kind, name.clone()));
        load.pods = own.unwrap_or_default();
    }
    let alone = inventory.pods.iter();
    let alone = alone.filter(|one| wants(&one.meta.key.namespace) && one.meta.owners.is_empty());
    all.extend(alone.map(|one| Load {
        labels: Some(&one.meta.labels),
        pods: vec![one],
        ..plain(Kind::Pod, &one.meta, &one.spec, 1)
    }));
    all
}

/// Creates a workload without pod labels or annotations. The caller fills in its pods.
const fn plain<'a>(kind: Kind, meta: &'a Meta, spec: &'a PodSpec, replicas: i32) -> Load<'a> {
    Load {
        kind,
        meta,
        spec,
        labels: None,
        notes: None,
        replicas,
        pods: Vec::new(),
    }
}

fn of_workloads<'a>(inventory: &'a Inventory, wants: &impl Fn(&str) -> bool) -> Vec<Load<'a>> {
    let tables = [
        &inventory.deployments,
        &inventory.stateful_sets,
        &inventory.daemon_sets,
        &inventory.replica_sets,
    ];
    let kept = tables
        .into_iter()
        .flat_map(|table| table.iter())
        .filter(|one| {
            wants(&one.meta.key.namespace)
                && !one.meta.carries_machine()
                && (one.kind.kind() != Kind::ReplicaSet || one.meta.owners.is_empty())
        });
    kept.map(|one| {
        let replicas = match one.kind {
            // the desired count is only in the status, which a manifest lacks
            WorkloadKind::DaemonSet => one.desired.max(1),
            _ => one.desired,
        };
        Load {
            labels: Some(&one.template_labels),
            notes: Some(&one.template_annotations),
            ..plain(one.kind.kind(), &one.meta, &one.template, replicas)
        }
    })
    .collect()
}

fn of_jobs<'a>(inventory: &'a Inventory, wants: &impl Fn(&str) -> bool) -> Vec<Load<'a>> {
    let planned = inventory.cron_jobs.iter();
    let planned = planned
        .filter(|one| wants(&one.meta.key.namespace))
        .map(|one| {
            let replicas = i32::from(!one.suspended);
            plain(Kind::CronJob, &one.meta, &one.template, replicas)
        });
    let of_cron = |owner: &Owner| &*owner.kind == "CronJob";
    let jobs = inventory.jobs.iter();
    let jobs = jobs
        .filter(|one| wants(&one.meta.key.namespace) && !one.meta.owners.iter().any(of_cron))
        .map(|one| {
            let ended = one.finished.is_some();
            let replicas = if ended { 0 } else { one.parallelism };
            plain(Kind::Job, &one.meta, &one.template, replicas)
        });
    planned.chain(jobs).collect()
}

type Controller = (Text, Kind, Text);

/// Groups pods by their top-level controller. A dump may lack the intermediate ReplicaSet or Job,
/// so the owner is then derived from that object's name, which is the owner's name plus a suffix.
fn pods_by_controller<'a>(
    inventory: &'a Inventory,
    wants: &impl Fn(&str) -> bool,
) -> BTreeMap<Controller, Vec<&'a Pod>> {
    let mut all: BTreeMap<Controller, Vec<&'a Pod>> = BTreeMap::new();
    for pod in inventory
        .pods
        .iter()
        .filter(|pod| wants(&pod.meta.key.namespace))
    {
        let Some(owner) = pod.meta.controller().or_else(|| pod.meta.owners.first()) else {
            continue;
        };
        let namespace = &pod.meta.key.namespace;
        let above = |meta: Option<&Meta>, kind: Kind, above: Kind| match meta {
            Some(meta) => match meta.owners.iter().find(|one| *one.kind == *above.as_str()) {
                Some(top) => (above, top.name.clone()),
                None => (kind, owner.name.clone()),
            },
            None => {
                let known = match above {
                    Kind::Deployment => inventory
                        .deployments
                        .find(namespace, stem(&owner.name))
                        .is_some(),
                    _ => inventory
                        .cron_jobs
                        .find(namespace, stem(&owner.name))
                        .is_some(),
                };
                if known {
                    (above, stem(&owner.name).into())
                } else {
                    (kind, owner.name.clone())
                }
            }
        };
        let (kind, name) = match &*owner.kind {
            "ReplicaSet" => {
                let set = inventory.replica_sets.find(namespace, &owner.name);
                above(set.map(|set| &set.meta), Kind::ReplicaSet, Kind::Deployment)
            }
            "Job" => {
                let job = inventory.jobs.find(namespace, &owner.name);
                above(job.map(|job| &job.meta), Kind::Job, Kind::CronJob)
            }
            other => match Kind::parse(other) {
                Some(kind) => (kind, owner.name.clone()),
                None => continue,
            },
        };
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
    let named = container.ports.iter().find(|one| one.name == *port);
    port.parse()
        .ok()
        .or_else(|| named.map(|one| one.container))
        .or(Some(0))
}
