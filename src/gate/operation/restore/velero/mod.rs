//! Plans the restore of one namespace from a Velero Backup.
//!
//! Velero skips objects that exist, but it writes a file system backup into whatever volume the pod
//! that it creates mounts. So it restores into the namespace itself only if that pod, its workload and its
//! PVCs are gone. Otherwise the copies are made in a new namespace, and swapped in.

mod caveats;
mod modifiers;
mod new_namespace;
mod run;

use std::{collections::BTreeSet, sync::Arc};

use serde_json::{Value, json};

use super::{Placement, Request, follow::ShownCopy, in_place::SELECTED_NODE, unused_name};
use crate::{
    domain::{Key, Text, WorkloadKind, join_truncated},
    gate::{
        DataAtRisk, ImpactLevel, ImpactLine,
        operation::{
            requests::create_command,
            step::{Call, Step, Ways, name_prefix},
        },
    },
    insight::volumes::backup::{
        THROUGH_VM_POD,
        copies::{CopiedVolume, has_unrecorded_snapshots},
        names_namespace,
    },
    text::shell_word,
};
use modifiers::Idle;
use new_namespace::NewNamespace;
use run::VeleroRestore;

/// What is restored in a new namespace: the volumes, but no controller, Service or Ingress.
const VOLUMES: [&str; 4] = [
    "persistentvolumeclaims",
    "persistentvolumes",
    "volumesnapshots.snapshot.storage.k8s.io",
    "volumesnapshotcontents.snapshot.storage.k8s.io",
];
/// What a file system backup needs as well.
const PODS: [&str; 2] = ["pods", "serviceaccounts"];
const MAX_NAMES: usize = 6;

/// The part of a Backup that belongs to one namespace.
struct Part<'a> {
    request: &'a Request<'a>,
    namespace: Text,
    volumes: Vec<CopiedVolume>,
}

pub(super) fn ways(request: &Request<'_>) -> Ways {
    let inventory = request.inventory();
    let backup = request.copy;
    if !inventory.is_listed("PodVolumeBackup") {
        let reason = "the PodVolumeBackups were not read, so it is not known into which volumes Velero would write";
        return vec![Err(reason.into())];
    }
    if request.options.storage_class.is_some() {
        return vec![Err("Velero restores a PVC with its own StorageClass".into())];
    }
    let chosen = request.pvc.as_ref().map(|pvc| &pvc.namespace);
    let namespaces = match chosen.or(request.options.namespace.as_ref()) {
        Some(namespace) if !names_namespace(backup, namespace) => {
            return vec![Err(format!("it excludes the namespace {namespace}"))];
        }
        Some(namespace) => vec![namespace.clone()],
        None => request.copies.namespaces_in(backup),
    };
    if namespaces.is_empty() {
        let reason = "no volume is known to be in it: `redbutton volumes restore --backup NAME -n NAMESPACE` restores a given namespace";
        return vec![Err(reason.into())];
    }
    let volumes = request.copies.volumes_in(backup);
    let parts = namespaces.into_iter().map(|namespace| {
        let own = volumes
            .iter()
            .filter(|volume| volume.namespace == namespace);
        Part {
            request,
            volumes: own.cloned().collect(),
            namespace,
        }
    });
    parts.flat_map(|part| part.ways()).collect()
}

impl Part<'_> {
    fn ways(&self) -> Ways {
        let namespace = &self.namespace;
        if let Err(reason) = self.check_has_copy() {
            return vec![Err(reason)];
        }
        let in_place = || {
            let step = self.in_place();
            step.map_err(|reason| {
                format!("namespace {namespace} cannot be restored in place: {reason}")
            })
        };
        let beside = |name: Option<&Text>| {
            let step = self.beside(name);
            step.map_err(|reason| format!("namespace {namespace} cannot be restored: {reason}"))
        };
        match &self.request.options.placement {
            Some(Placement::InPlace) => vec![in_place()],
            Some(Placement::Beside(name)) => vec![beside(name.as_ref())],
            None if self.lost_pvcs().is_ok_and(|lost| lost.is_empty()) => {
                vec![beside(None), in_place()]
            }
            None => vec![in_place(), beside(None)],
        }
    }

    fn key(&self, name: &str) -> Key {
        Key::new(&self.namespace, name)
    }

    fn pvcs(&self) -> impl Iterator<Item = &Text> {
        let volumes = self.volumes.iter().filter(|volume| !volume.is_of_vm_pod);
        volumes.filter_map(|volume| volume.pvc.as_ref())
    }

    fn vm_disks(&self) -> impl Iterator<Item = &Text> {
        let volumes = self.volumes.iter().filter(|volume| volume.is_of_vm_pod);
        volumes.filter_map(|volume| volume.pvc.as_ref())
    }

    /// The volumes whose files Velero writes through a pod, each with the name of that pod.
    fn file_copies(&self) -> impl Iterator<Item = (&CopiedVolume, &Text)> {
        let volumes = self.volumes.iter().filter(|volume| !volume.is_of_vm_pod);
        volumes.filter_map(|volume| volume.through.as_ref().map(|(pod, _)| (volume, pod)))
    }

    fn check_has_copy(&self) -> Result<(), String> {
        let wanted = self.request.pvc.as_ref().map(|pvc| &pvc.name);
        let is_wanted = |name: &&Text| wanted.is_none_or(|wanted| wanted == *name);
        match (self.vm_disks().find(is_wanted), wanted) {
            _ if self.pvcs().any(|name| is_wanted(&name)) => Ok(()),
            (Some(disk), _) => Err(format!("PVC {disk} {THROUGH_VM_POD}")),
            (None, Some(name)) if !has_unrecorded_snapshots(self.request.copy) => {
                Err(format!("the Backup has no copy of PVC {name}"))
            }
            (None, _) => Ok(()),
        }
    }

    /// The PVC that the user has named, or else all that are known to be in the Backup.
    fn wanted_pvcs(&self) -> BTreeSet<Text> {
        match &self.request.pvc {
            Some(pvc) => BTreeSet::from([pvc.name.clone()]),
            None => self.pvcs().cloned().collect(),
        }
    }

    /// The wanted PVCs that are gone.
    fn lost_pvcs(&self) -> Result<Vec<Text>, String> {
        let mut lost = Vec::new();
        for name in self.wanted_pvcs() {
            if !self.request.pvc_exists(&self.key(&name))? {
                lost.push(name);
            }
        }
        Ok(lost)
    }

    fn in_place(&self) -> Result<Step, String> {
        let request = self.request;
        let found = request.inventory().namespaces.find("", &self.namespace);
        if found.is_some_and(|found| found.meta.deleting.is_some()) {
            return Err("it is still being deleted".into());
        }
        let mut wanted = self.lost_pvcs()?;
        if wanted.is_empty() {
            wanted.extend(self.wanted_pvcs());
        }
        let mut is_vacant = true;
        for name in &wanted {
            is_vacant &= request.is_name_free(&self.key(name))?;
        }
        for (volume, pod) in self.file_copies() {
            is_vacant &= self.can_write_files(volume, pod)?;
        }
        if is_vacant {
            self.missing_objects(found.is_some())
        } else {
            self.swapped_in(&wanted)
        }
    }

    /// Restores what the namespace lacks, including its workloads.
    fn missing_objects(&self, has_namespace: bool) -> Result<Step, String> {
        let request = self.request;
        let namespace = &self.namespace;
        let effect = if has_namespace {
            format!(
                "it creates the objects of {} that are missing in namespace {namespace}, also those that were deleted on purpose; objects that exist stay as they are",
                request.title()
            )
        } else {
            format!(
                "it creates namespace {namespace} again, with its objects in {}; its workloads start",
                request.title()
            )
        };
        let mut impact = vec![ImpactLine::new(ImpactLevel::Plain, effect)];
        for name in self.pvcs() {
            if !request.pvc_exists(&self.key(name))? {
                request.check_unreserved(&self.key(name))?;
                impact.extend(request.kept_volume_lines(&self.key(name)));
            }
        }
        self.check_pod_volumes(&mut impact)?;
        Ok(self.step(
            format!("namespace {namespace} in place"),
            self.restore(),
            impact,
        ))
    }

    /// Whether Velero would write a file copy, and into a volume that nothing else uses.
    fn can_write_files(&self, volume: &CopiedVolume, pod: &str) -> Result<bool, String> {
        let Some(name) = &volume.pvc else {
            return Ok(true);
        };
        let inventory = self.request.inventory();
        let pvc = self.key(name);
        let kinds = [
            WorkloadKind::Deployment,
            WorkloadKind::StatefulSet,
            WorkloadKind::DaemonSet,
        ];
        let workloads = kinds.into_iter();
        let mut workloads =
            workloads.flat_map(|kind| inventory.workloads(kind).in_namespace(&pvc.namespace));
        let has_workload = workloads.any(|workload| {
            workload.template.claims().any(|claim| claim == name)
                || workload.number_of_claim(name).is_some()
        });
        let has_pod = inventory.pods.find(&pvc.namespace, pod).is_some()
            || inventory.pods_of_claim(&pvc).next().is_some();
        Ok(self.request.is_name_free(&pvc)? && !has_workload && !has_pod)
    }

    /// Restores only the data of these PVCs, in a namespace that lasts until they are swapped in.
    fn swapped_in(&self, wanted: &[Text]) -> Result<Step, String> {
        let request = self.request;
        let inventory = self.request.inventory();
        let into = unused_name(&self.namespace, "restoring", |name| {
            inventory.namespaces.find("", name).is_some()
        });
        let names = join_truncated(wanted, MAX_NAMES);
        let effect = format!(
            "PVC {names} gets a new volume with its data in {}, without what was written since",
            request.title()
        );
        let means = format!(
            "the copy is made in the temporary namespace {into}, where no application or restore hook runs. No other object comes back"
        );
        let mut impact = vec![
            ImpactLine::new(ImpactLevel::Caution, effect),
            ImpactLine::new(ImpactLevel::Plain, means).with_brief("no other object comes back"),
        ];
        impact.extend(self.without_volume(wanted, &into));
        let mut restore = self.restore_into(&into, wanted, Idle::Waits);
        for name in wanted {
            let copy = Key::new(&into, name);
            request.check_unreserved(&copy)?;
            restore
                .swaps
                .push((copy, request.plan_swap(&self.key(name), &mut impact)?));
        }
        Ok(self.step(
            format!("PVC {names} of {} in place", self.namespace),
            restore,
            impact,
        ))
    }

    /// The rule that gives the copy of a PVC the present size, and a node if no pod will choose one.
    fn fit_pvc(&self, name: &Text) -> Value {
        let key = self.key(name);
        let mut patch = json!({});
        let present = self.request.inventory().claims.get(&key);
        if let Some(pvc) = present {
            let size = pvc.requested.max(pvc.capacity).value().to_string();
            patch["spec"] = json!({"resources": {"requests": {"storage": size}}});
        }
        let class = present
            .and_then(|pvc| pvc.class.as_deref())
            .unwrap_or_default();
        if self
            .file_copies()
            .all(|(volume, _)| volume.pvc.as_ref() != Some(name))
        {
            patch["metadata"] =
                json!({"annotations": {SELECTED_NODE: self.request.node_for_copy(&key, class)}});
        }
        modifiers::merge("persistentvolumeclaims", Some(name), &patch)
    }

    fn beside(&self, name: Option<&Text>) -> Result<Step, String> {
        let namespace = &self.namespace;
        let inventory = self.request.inventory();
        let exists = |name: &str| inventory.namespaces.find("", name).is_some();
        let into = name
            .cloned()
            .unwrap_or_else(|| unused_name(namespace, "restored", exists));
        if exists(&into) {
            return Err(format!(
                "namespace {into} exists, and a restore beside the original needs a new one"
            ));
        }
        for name in self.pvcs() {
            self.request.check_unreserved(&Key::new(&into, name))?;
        }
        let title = self.request.title();
        let effect = format!(
            "it creates namespace {into} with the PVCs of {namespace} in {title}, which Argo CD does not track; {namespace} stays as it is"
        );
        let mut impact = vec![
            ImpactLine::new(ImpactLevel::Plain, effect)
                .with_brief(format!("it copies the PVCs into the new namespace {into}")),
        ];
        let all: BTreeSet<Text> = self.pvcs().cloned().chain(self.wanted_pvcs()).collect();
        let all = Vec::from_iter(all);
        let restore = self.restore_into(&into, &all, Idle::Sleeps);
        let pods = if restore.file_copies.is_empty() {
            "no application starts, and no pod is restored"
        } else {
            "no application starts: idle pods mount the copies, so that you can look at the files"
        };
        impact.push(ImpactLine::new(ImpactLevel::Plain, pods));
        impact.extend(self.without_volume(&all, &into));
        Ok(self.step(
            format!("namespace {namespace} beside the original"),
            restore,
            impact,
        ))
    }

    /// The restore of the whole namespace under its own name.
    fn restore(&self) -> VeleroRestore {
        let backup = &self.request.copy.meta;
        let spec = json!({"backupName": backup.name(), "includedNamespaces": [self.namespace], "existingResourcePolicy": "none"});
        let metadata =
            json!({"namespace": backup.namespace(), "generateName": name_prefix(backup.name())});
        let file_copies = self
            .file_copies()
            .map(|(volume, pod)| (pod.clone(), volume.pvc.clone()));
        VeleroRestore {
            copy: ShownCopy::of(self.request.copy),
            restore: json!({"apiVersion": "velero.io/v1", "kind": "Restore", "metadata": metadata, "spec": spec}),
            into: self.namespace.clone(),
            new_namespace: None,
            pvcs: self.pvcs().cloned().chain(self.wanted_pvcs()).collect(),
            recorded: self.pvcs().cloned().collect(),
            file_copies: file_copies.collect(),
            swaps: Vec::new(),
        }
    }

    /// The restore of the data of these PVCs in a new namespace, where no application runs.
    fn restore_into(&self, into: &Text, wanted: &[Text], idle: Idle) -> VeleroRestore {
        let mut rules = modifiers::only_files(&self.volumes, wanted, idle);
        let all: BTreeSet<&Text> = self.pvcs().chain(wanted).collect();
        rules.extend(all.into_iter().map(|name| self.fit_pvc(name)));
        let mut resources = VOLUMES.to_vec();
        if self.file_copies().next().is_some() {
            resources.extend(PODS);
        }
        let mut restore = self.restore();
        let new = NewNamespace::plan(self, into, rules);
        restore.pvcs = wanted.iter().cloned().collect();
        restore
            .file_copies
            .retain(|(_, pvc)| pvc.as_ref().is_some_and(|pvc| wanted.contains(pvc)));
        let spec = &mut restore.restore["spec"];
        spec["namespaceMapping"] = json!({self.namespace.as_str(): into});
        spec["includedResources"] = json!(resources);
        spec["resourceModifier"] = json!({"kind": "configmap", "name": new.modifiers.name});
        VeleroRestore {
            into: into.clone(),
            new_namespace: Some(new),
            ..restore
        }
    }

    /// The requests for a new namespace would fill several screens, so it is given as a subcommand.
    fn command(&self, restore: &VeleroRestore) -> String {
        let request = self.request;
        if restore.new_namespace.is_none() {
            return create_command(request.inputs.tool(), &restore.restore);
        }
        let subject = match &request.pvc {
            Some(pvc) => pvc.to_string(),
            None => format!("--namespace={}", self.namespace),
        };
        let subject = shell_word(&subject);
        let backup = shell_word(request.copy.meta.name());
        let command = format!("redbutton volumes restore {subject} --backup {backup}");
        if restore.swaps.is_empty() {
            format!("{command} --as {}", shell_word(&restore.into))
        } else {
            command
        }
    }

    fn step(&self, way: String, restore: VeleroRestore, mut impact: Vec<ImpactLine>) -> Step {
        impact.splice(1..1, self.backup_lines(&restore));
        Step {
            way,
            target: self.request.target.clone(),
            command: self.command(&restore),
            impact,
            at_risk: DataAtRisk::Nothing,
            call: Call::Kubernetes(Arc::new(restore)),
        }
    }
}
