//! The impact of a command in a container or on a node. It reaches the PVCs there, and the backup rule
//! applies to those whose files it destroys.

mod node;

use std::{
    collections::BTreeMap,
    path::{Component, Path, PathBuf},
};

use super::{backup::of_backup, cascade, context::ImpactContext, ownership::Deletion};
use crate::{
    domain::{
        Claim, Container, Key, Kind, Labels, Object, ObjectRef, PodSpec, Text, VolumeSource, ago,
    },
    insight::{
        policy::wildcard::glob_matches,
        volumes::{backup::BackupStatus, keeping::temporary_use},
    },
    inventory::Inventory,
    redbutton::{
        DataAtRisk, ImpactLevel, ImpactLine, OperationPlan,
        model::{data_effect::DeletedBy, prediction::Prediction},
    },
};

/// A command that may change files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::redbutton) struct FileAccess {
    /// A node, a pod, or an object of which the client picks or copies a pod.
    pub object: ObjectRef,
    pub container: Option<String>,
    /// The paths that it removes or overwrites. They may be relative, and `*` matches any text.
    pub destroyed: Vec<PathBuf>,
}

/// The PVCs within reach, each with whether files of it are destroyed.
type Reached = BTreeMap<Key, bool>;

impl FileAccess {
    pub(super) fn add_impact(&self, plan: &mut OperationPlan, cx: &ImpactContext<'_>) {
        let inventory = cx.inventory;
        let namespace = self.object.key.namespace.as_str();
        if inventory.why_not_read(Kind::Pod, namespace).is_some() {
            return self.of_unread(plan, "the pod and its mounts were not read");
        }
        let reached = if self.object.kind == Kind::Node.as_str() {
            self.on_node(plan, inventory)
        } else {
            self.in_pods(inventory)
        };
        for (key, is_destroyed) in reached {
            match inventory.claims.get(&key) {
                Some(pvc) if temporary_use(pvc).is_some() => {}
                Some(pvc) if is_destroyed => {
                    plan.predict(Kind::Claim.at(&key), Prediction::LosesFiles);
                    of_backup(plan, cx, pvc, DataAtRisk::Lost);
                    plan.set_deleted_by(&key, DeletedBy::FileRemoval);
                }
                Some(pvc) => plan.impact.push(within_reach(cx, pvc)),
                None if is_destroyed => self.of_unread(plan, &format!("PVC {key} was not read")),
                None => {
                    let text = format!("the backups of PVC {key}, which it can write to");
                    plan.add_impact(ImpactLevel::Unknown, text);
                }
            }
        }
    }

    fn of_unread(&self, plan: &mut OperationPlan, reason: &str) {
        if self.destroyed.is_empty() {
            let text = format!("which PVCs it can write to: {reason}");
            plan.add_impact(ImpactLevel::Unknown, text);
        } else {
            cascade::of_unread(plan, reason);
        }
    }

    fn in_pods(&self, inventory: &Inventory) -> Reached {
        let namespace = self.object.key.namespace.as_str();
        let object = inventory.object(&self.object);
        let owned = Deletion::of(inventory, std::slice::from_ref(&self.object));
        let pods = inventory.pods.iter().filter(|pod| {
            let is_picked = match &object {
                Some(Object::Service(service)) => pod.meta.labels.contains(&service.selector),
                _ => owned.includes(&pod.reference()),
            };
            is_picked && (namespace.is_empty() || pod.meta.namespace() == namespace)
        });
        let mut reached = Reached::new();
        for pod in pods {
            self.add_mounts(
                &mut reached,
                pod.meta.namespace(),
                &pod.spec,
                &pod.meta.annotations,
            );
        }
        // `debug` makes a pod from the template, also of a workload that has none
        let template = match &object {
            Some(Object::Workload(workload)) => Some(&workload.template),
            Some(Object::Job(job)) => Some(&job.template),
            Some(Object::CronJob(cron_job)) => Some(&cron_job.template),
            _ => None,
        };
        if let Some(template) = template
            && reached.is_empty()
        {
            self.add_mounts(&mut reached, namespace, template, &Labels::default());
        }
        reached
    }

    fn add_mounts(
        &self,
        reached: &mut Reached,
        namespace: &str,
        pod: &PodSpec,
        annotations: &Labels,
    ) {
        let default = annotations.get("kubectl.kubernetes.io/default-container");
        let first = pod.containers.first().map(|container| &container.name);
        let name = self
            .container
            .as_deref()
            .or(default.or(first).map(Text::as_str));
        let is_named = |container: &&Container| Some(container.name.as_str()) == name;
        // a name in a variable may be that of any container
        let is_known = pod.all_containers().any(|container| is_named(&container));
        for container in pod
            .all_containers()
            .filter(|container| !is_known || is_named(container))
        {
            let writable = volumes_at(container, Path::new("/"));
            let paths = self.destroyed.iter();
            let destroyed: Vec<&Text> =
                paths.flat_map(|path| volumes_at(container, path)).collect();
            for volume in pod
                .volumes
                .iter()
                .filter(|volume| writable.contains(&&volume.name))
            {
                if let VolumeSource::Claim { name, .. } = &volume.source {
                    *reached.entry(Key::new(namespace, name)).or_default() |=
                        destroyed.contains(&&volume.name);
                }
            }
        }
    }
}

/// Names a PVC that a command can write to, and its last backup.
fn within_reach(cx: &ImpactContext<'_>, pvc: &Claim) -> ImpactLine {
    let backup = cx.backups.check(pvc);
    let state = match (backup.status, &backup.source) {
        (BackupStatus::Proven, Some((at, _))) => {
            format!("a backup from {}", ago(*at, cx.backups.now))
        }
        (BackupStatus::Proven, None) => "a backup".into(),
        (BackupStatus::None, _) => "no backup".into(),
        (BackupStatus::Likely | BackupStatus::Unknown, _) => "no proven backup".into(),
    };
    let key = &pvc.meta.key;
    let brief = format!("it can write to PVC {key}, which has {state}");
    ImpactLine::new(ImpactLevel::Caution, format!("{brief}: {}", backup.reason))
        .with_brief(brief)
        .listed(
            &format!("it can write to these PVCs, which have {state}"),
            key,
        )
}

/// Whether one of two paths may be inside the other.
fn overlaps(pattern: &[&str], path: &[&str]) -> bool {
    pattern
        .iter()
        .zip(path)
        .all(|(pattern, name)| glob_matches(pattern, name))
}

/// Returns the writable volumes that have a path, or are mounted below it.
fn volumes_at<'a>(container: &'a Container, path: &Path) -> Vec<&'a Text> {
    let path = Path::new(container.working_dir.as_str()).join(path);
    // only the image knows its working directory, so it may be any
    let mut path = if path.is_absolute() {
        segments(&path)
    } else {
        Vec::new()
    };
    // an ephemeral container sees the files of its target there
    if let ["proc", _, "root", ..] = path[..] {
        path.drain(..3);
    }
    let mounts = container
        .mounts
        .iter()
        .map(|mount| (&mount.volume, &mount.path, mount.read_only));
    let devices = container
        .devices
        .iter()
        .map(|(volume, at)| (volume, at, false));
    let all: Vec<_> = mounts
        .chain(devices)
        .map(|(volume, at, is_read_only)| (volume, segments(Path::new(at.as_str())), is_read_only))
        .collect();
    // a mount hides what an outer one has at its place
    let innermost = all
        .iter()
        .filter(|(_, at, _)| path.starts_with(at))
        .map(|(_, at, _)| at.len())
        .max();
    all.iter()
        .filter(|(_, at, is_read_only)| {
            !is_read_only && Some(at.len()) >= innermost && overlaps(&path, at)
        })
        .map(|(volume, ..)| *volume)
        .collect()
}

fn segments(path: &Path) -> Vec<&str> {
    let mut segments = Vec::new();
    for component in path.components() {
        match component {
            Component::Normal(name) => segments.extend(name.to_str()),
            Component::ParentDir => drop(segments.pop()),
            Component::RootDir | Component::CurDir | Component::Prefix(_) => {}
        }
    }
    segments
}
