//! The impact of a command in a container or on a node. It reaches the PVCs there, and the backup rule
//! applies to those whose files it destroys.

mod node;
mod paths;

use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Path, PathBuf},
};

use self::paths::{possible_link, volumes_at};
use super::{backup::of_backup, cascade, context::ImpactContext, ownership::Deletion};
use crate::{
    domain::{
        Claim, Container, Key, Kind, Labels, Object, ObjectRef, PodSpec, Text, VolumeSource, ago,
    },
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine, OperationPlan,
        model::{data_effect::DeletedBy, prediction::Prediction},
    },
    insight::volumes::{backup::BackupStatus, keeping::temporary_use},
    inventory::Inventory,
};

/// A command that may change files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gate) struct FileAccess {
    /// A node, a pod, or an object of which the client picks or copies a pod.
    pub object: ObjectRef,
    pub container: Option<String>,
    pub destroyed: Vec<Destroyed>,
}

/// What a command removes or overwrites. A path may be relative, and `*` matches any text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gate) enum Destroyed {
    /// A file or a directory. If it is a symbolic link, its target stays.
    Entry(PathBuf),
    /// Whatever the path leads to.
    Content(PathBuf),
    /// Anything, because this program runs code that is not read.
    ByScript(String),
}

impl Destroyed {
    fn path(&self) -> &Path {
        match self {
            Self::Entry(path) | Self::Content(path) => path,
            Self::ByScript(_) => Path::new("/"),
        }
    }

    /// Its effect on a volume that has its path.
    fn effect(&self) -> Effect {
        match self {
            Self::Entry(_) | Self::Content(_) => Effect::Destroys,
            Self::ByScript(program) => Effect::MayDestroy {
                unknown: format!("what `{program}` runs"),
            },
        }
    }
}

/// What a command does to the files of a PVC, from the mildest to the worst.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
enum Effect {
    #[default]
    CanWrite,
    MayDestroy {
        unknown: String,
    },
    Destroys,
}

/// The PVCs within reach, each with the worst effect on it.
#[derive(Default)]
struct Reached(BTreeMap<Key, Effect>);

impl Reached {
    fn add(&mut self, pvc: Key, effect: Effect) {
        let worst = self.0.entry(pvc).or_default();
        if effect > *worst {
            *worst = effect;
        }
    }
}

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
        let mut unknowns = BTreeSet::new();
        for (key, effect) in reached.0 {
            let is_destroyed = effect != Effect::CanWrite;
            if let Effect::MayDestroy { unknown } = effect {
                unknowns.insert(unknown);
            }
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
        for unknown in unknowns {
            plan.add_impact(ImpactLevel::Unknown, unknown);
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
        let mut reached = Reached::default();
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
            && reached.0.is_empty()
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
            let pvcs: Vec<(&Text, Key)> = pod
                .volumes
                .iter()
                .filter(|volume| writable.contains(&&volume.name))
                .filter_map(|volume| {
                    let VolumeSource::Claim { name, .. } = &volume.source else {
                        return None;
                    };
                    Some((&volume.name, Key::new(namespace, name)))
                })
                .collect();
            self.add_effects(reached, container, &pvcs);
        }
    }

    /// `pvcs` are those that the container mounts writable, each after the name of its volume.
    fn add_effects(&self, reached: &mut Reached, container: &Container, pvcs: &[(&Text, Key)]) {
        for (_, pvc) in pvcs {
            reached.add(pvc.clone(), Effect::CanWrite);
        }
        for destroyed in &self.destroyed {
            let volumes = volumes_at(container, destroyed.path());
            let mut is_in_pvc = false;
            for (_, pvc) in pvcs.iter().filter(|(volume, _)| volumes.contains(volume)) {
                reached.add(pvc.clone(), destroyed.effect());
                is_in_pvc = true;
            }
            if !is_in_pvc && let Some(link) = possible_link(container, destroyed) {
                let effect = Effect::MayDestroy {
                    unknown: format!("whether {link} is a link into a volume"),
                };
                for (_, pvc) in pvcs {
                    reached.add(pvc.clone(), effect.clone());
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
