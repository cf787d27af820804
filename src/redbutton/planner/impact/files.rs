//! The impact of removing files in a container: the backup rule applies to the PVCs that have them.

use std::{
    collections::BTreeSet,
    path::{Component, Path, PathBuf},
};

use super::{backup::of_backup, cascade, context::ImpactContext, ownership::Deletion};
use crate::{
    domain::{Container, Key, Kind, Object, ObjectRef, Pod, Text, VolumeSource},
    insight::{policy::wildcard::glob_matches, volumes::keeping::temporary_use},
    redbutton::{
        DataAtRisk, OperationPlan,
        model::{data_effect::DeletedBy, prediction::Prediction},
    },
};

/// The files that a command removes or overwrites in a container.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::redbutton) struct RemovedFiles {
    /// The pod, or an object of which the client picks one.
    pub object: ObjectRef,
    pub container: Option<String>,
    /// They may be relative, and `*` matches any text.
    pub paths: Vec<PathBuf>,
}

impl RemovedFiles {
    pub(super) fn add_impact(&self, plan: &mut OperationPlan, cx: &ImpactContext<'_>) {
        let (inventory, namespace) = (cx.inventory, self.object.key.namespace.as_str());
        if inventory.why_not_read(Kind::Pod, namespace).is_some() {
            return cascade::of_unread(plan, "the pod and its mounts were not read");
        }
        let owned = Deletion::of(inventory, std::slice::from_ref(&self.object));
        let service = inventory.object(&self.object);
        let pods = inventory
            .pods
            .iter()
            .filter(|pod| namespace.is_empty() || pod.meta.namespace() == namespace);
        let pods = pods.filter(|pod| match &service {
            Some(Object::Service(service)) => pod.meta.labels.contains(&service.selector),
            _ => owned.includes(&pod.reference()),
        });
        let reached: BTreeSet<Key> = pods.flat_map(|pod| self.pvcs_in(pod)).collect();
        for key in reached {
            match inventory.claims.get(&key) {
                Some(pvc) if temporary_use(pvc).is_some() => {}
                Some(pvc) => {
                    plan.predict(Kind::Claim.at(&key), Prediction::LosesFiles);
                    of_backup(plan, cx, pvc, DataAtRisk::Lost);
                    plan.set_deleted_by(&key, DeletedBy::FileRemoval);
                }
                None => cascade::of_unread(plan, &format!("PVC {key} was not read")),
            }
        }
    }

    fn pvcs_in(&self, pod: &Pod) -> Vec<Key> {
        let default = pod
            .meta
            .annotations
            .get("kubectl.kubernetes.io/default-container");
        let first = pod.spec.containers.first().map(|it| &it.name);
        let name = self
            .container
            .as_deref()
            .or(default.or(first).map(Text::as_str));
        let is_named = |container: &&Container| Some(container.name.as_str()) == name;
        // a name in a variable may be that of any container
        let is_known = pod.spec.all_containers().any(|it| is_named(&it));
        let containers = pod
            .spec
            .all_containers()
            .filter(|it| !is_known || is_named(it));
        let reached: Vec<&Text> = containers
            .flat_map(|container| {
                self.paths
                    .iter()
                    .flat_map(|path| volumes_at(container, path))
            })
            .collect();
        let volumes = pod
            .spec
            .volumes
            .iter()
            .filter(|it| reached.contains(&&it.name));
        volumes
            .filter_map(|volume| match &volume.source {
                VolumeSource::Claim { name, .. } => Some(Key::new(pod.meta.namespace(), name)),
                _ => None,
            })
            .collect()
    }
}

/// Returns the writable volumes that have a path, or are mounted below it.
fn volumes_at<'a>(container: &'a Container, path: &Path) -> Vec<&'a Text> {
    let path = Path::new(container.working_dir.as_str()).join(path);
    // only the image knows its working directory, so it may be any
    let path = if path.is_absolute() {
        segments(&path)
    } else {
        Vec::new()
    };
    let mounts = container
        .mounts
        .iter()
        .map(|it| (&it.volume, &it.path, it.read_only));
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
    let overlaps = |at: &[&str]| {
        Some(at.len()) >= innermost
            && path
                .iter()
                .zip(at)
                .all(|(pattern, name)| glob_matches(pattern, name))
    };
    all.iter()
        .filter(|(_, at, is_read_only)| !is_read_only && overlaps(at))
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
