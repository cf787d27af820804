//! Plans the restore of one namespace from a Velero Backup.
//!
//! Velero skips objects that exist, but it writes a file system backup into whatever volume the pod
//! that it creates mounts. So a restore in place needs that pod, its workload and its PVCs to be gone.

use std::sync::Arc;

use serde_json::{Value, json};

use super::{Placement, Request, follow::ShownCopy, unused_name, velero_run::VeleroRestore};
use crate::{
    domain::{Claim, Key, Kind, Text, VolumeSource, WorkloadKind, join_truncated},
    insight::backup::{
        copies::{CopiedVolume, has_unrecorded_snapshots},
        expired, names_namespace, phase, restores,
    },
    redbutton::{
        DataAtRisk, ImpactLevel, ImpactLine,
        operation::step::{Call, Step, Ways, name_prefix},
    },
    text::shell_word,
};

/// What is restored beside the original: the volumes, but no controller, Service or Ingress.
const VOLUMES: [&str; 4] = [
    "persistentvolumeclaims",
    "persistentvolumes",
    "volumesnapshots.snapshot.storage.k8s.io",
    "volumesnapshotcontents.snapshot.storage.k8s.io",
];
/// What a file system backup needs as well.
const PODS: [&str; 4] = ["pods", "configmaps", "secrets", "serviceaccounts"];
const NO_PROVISIONER: &str = "kubernetes.io/no-provisioner";
const MAX_NAMES: usize = 6;

/// The part of a Backup that belongs to one namespace.
struct Part<'a> {
    request: &'a Request<'a>,
    namespace: Text,
    volumes: Vec<CopiedVolume>,
}

pub(super) fn ways(request: &Request<'_>) -> Ways {
    let (inventory, backup) = (request.inventory(), request.copy);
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
        let own = volumes.iter().filter(|it| it.namespace == namespace);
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
            None if self.has_lost_pvc() == Ok(false) => vec![beside(None)],
            None => vec![in_place(), beside(None)],
        }
    }

    fn key(&self, name: &str) -> Key {
        Key::new(&self.namespace, name)
    }

    fn pvcs(&self) -> impl Iterator<Item = &Text> {
        self.volumes.iter().filter_map(|it| it.pvc.as_ref())
    }

    /// The volumes whose files Velero writes through a pod, each with the name of that pod.
    fn file_copies(&self) -> impl Iterator<Item = (&CopiedVolume, &Text)> {
        let volumes = self.volumes.iter();
        volumes.filter_map(|volume| Some((volume, &volume.through.as_ref()?.0)))
    }

    /// Whether a PVC is gone that a restore in place may bring back.
    fn has_lost_pvc(&self) -> Result<bool, String> {
        let request = self.request;
        if let Some(pvc) = &request.pvc {
            return Ok(!request.pvc_exists(pvc)?);
        }
        for name in self.pvcs() {
            if !request.pvc_exists(&self.key(name))? {
                return Ok(true);
            }
        }
        Ok(self.pvcs().next().is_none() || has_unrecorded_snapshots(request.copy))
    }

    fn in_place(&self) -> Result<Step, String> {
        let (request, namespace) = (self.request, &self.namespace);
        let inventory = request.inventory();
        let found = inventory.namespaces.find("", namespace);
        if found.is_some_and(|found| found.meta.deleting.is_some()) {
            return Err("it is still being deleted".into());
        }
        if !self.has_lost_pvc()? {
            return Err("no PVC is lost, and a restore replaces nothing".into());
        }
        for (volume, pod) in self.file_copies() {
            self.check_file_copy(volume, pod)?;
        }
        let effect = if found.is_some() {
            format!(
                "creates the objects of {} that are missing in namespace {namespace}, also those that were deleted on purpose; objects that exist stay as they are",
                request.title()
            )
        } else {
            format!(
                "creates namespace {namespace} again, with its objects in {}; its workloads start",
                request.title()
            )
        };
        let mut impact = vec![ImpactLine::new(ImpactLevel::Plain, effect)];
        for name in self.pvcs() {
            if !request.pvc_exists(&self.key(name))? {
                impact.extend(request.lost_pvc_lines(&self.key(name)));
            }
        }
        let way = format!("namespace {namespace} in place");
        self.step(way, namespace, json!({}), impact)
    }

    /// Refuses a file copy that would overwrite a volume, or that Velero would skip.
    fn check_file_copy(&self, volume: &CopiedVolume, pod: &str) -> Result<(), String> {
        let (request, inventory) = (self.request, self.request.inventory());
        let Some(name) = &volume.pvc else {
            return Ok(());
        };
        let pvc = self.key(name);
        if request.pvc_exists(&pvc)? {
            return Err(format!(
                "Velero could write over the files in PVC {name}, which exists"
            ));
        }
        request.check_unreserved(&pvc)?;
        let kinds = [
            WorkloadKind::Deployment,
            WorkloadKind::StatefulSet,
            WorkloadKind::DaemonSet,
        ];
        let workloads = kinds.into_iter();
        let mut workloads =
            workloads.flat_map(|kind| inventory.workloads(kind).in_namespace(&pvc.namespace));
        let workload = workloads.find(|workload| {
            workload.template.claims().any(|claim| claim == name)
                || workload.number_of_claim(name).is_some()
        });
        let pods = inventory.pods.find(&pvc.namespace, pod).into_iter();
        let pod = pods.chain(inventory.pods_of_claim(&pvc)).next();
        match workload
            .map(|it| it.reference())
            .or(pod.map(|it| it.reference()))
        {
            Some(user) => Err(format!(
                "{} would start on an empty PVC {name}, because Velero writes files only through a pod of its own. Delete it first; the restore creates what is in the Backup",
                user.short()
            )),
            None => Ok(()),
        }
    }

    fn beside(&self, name: Option<&Text>) -> Result<Step, String> {
        let (namespace, inventory) = (&self.namespace, self.request.inventory());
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
            "creates namespace {into} with the PVCs of {namespace} in {title}; {namespace} stays as it is"
        );
        let mut impact = vec![ImpactLine::new(ImpactLevel::Plain, effect)];
        let mut resources = VOLUMES.to_vec();
        impact.push(if self.file_copies().next().is_some() {
            resources.extend(PODS);
            let text = format!(
                "the pods of {namespace} run a second time, with the same Secrets, and may write to the same databases and shares: Velero restores files only through them. Delete them once it has ended. No controller, Service or Ingress is restored"
            );
            ImpactLine::new(ImpactLevel::Caution, text)
        } else {
            ImpactLine::new(ImpactLevel::Plain, "no workload is restored, so nothing runs twice")
        });
        let unprovided = self.pvcs_without_new_volume();
        if !unprovided.is_empty() {
            let text = format!(
                "PVC {} may get no volume in {into}, because its PV was made by hand or is retained and not copied. A pod that uses it then keeps this and later Restores waiting",
                join_truncated(&unprovided, MAX_NAMES)
            );
            impact.push(ImpactLine::new(ImpactLevel::Caution, text));
        }
        let spec = json!({"namespaceMapping": {namespace.as_str(): &*into}, "includedResources": resources});
        self.step(
            format!("namespace {namespace} beside the original"),
            &into,
            spec,
            impact,
        )
    }

    /// The present PVCs whose twin in another namespace is not provisioned. Velero points it to the
    /// same PV if that is retained and its data is not in the Backup.
    fn pvcs_without_new_volume(&self) -> Vec<Text> {
        let inventory = self.request.inventory();
        let is_unprovided = |pvc: &Claim| {
            let class = inventory
                .classes
                .find("", pvc.class.as_deref().unwrap_or_default());
            let is_static = class.is_none_or(|class| class.provisioner == NO_PROVISIONER);
            let pv = inventory.volumes.find("", &pvc.volume);
            let is_retained = pv.is_some_and(|pv| pv.reclaim == "Retain");
            let may_be_copied = self.pvcs().any(|name| name == pvc.meta.name())
                || has_unrecorded_snapshots(self.request.copy);
            is_static || is_retained && !may_be_copied
        };
        let pvcs = inventory.claims.in_namespace(&self.namespace);
        pvcs.filter(|pvc| is_unprovided(pvc))
            .map(|pvc| pvc.meta.name().clone())
            .collect()
    }

    /// Judges the copied volumes that are no PVCs. Such a volume is the same wherever its pod runs.
    fn check_pod_volumes(&self, impact: &mut Vec<ImpactLine>) -> Result<(), String> {
        let own = self.volumes.iter().filter(|volume| volume.pvc.is_none());
        for (pod, name) in own.filter_map(|volume| volume.through.as_ref()) {
            let pods = &self.request.inventory().pods;
            let pods = pods
                .find(&self.namespace, pod)
                .into_iter()
                .chain(pods.in_namespace(&self.namespace));
            let mut volumes = pods.flat_map(|pod| &pod.spec.volumes);
            match volumes.find(|volume| volume.name == *name).map(|it| &it.source) {
                Some(VolumeSource::EmptyDir { .. } | VolumeSource::Ephemeral { .. }) => {}
                Some(VolumeSource::Nfs(..) | VolumeSource::Csi(..) | VolumeSource::Other) => {
                    return Err(format!(
                        "Velero would write over the files in volume {name} of pod {pod}, which is no PVC and outlives the pod"
                    ));
                }
                _ => impact.push(ImpactLine::new(
                    ImpactLevel::Unknown,
                    format!("volume {name} of pod {pod} is no PVC, and its type is not known: if it is a share, Velero writes over its files"),
                )),
            }
        }
        Ok(())
    }

    /// The lines about what the Backup holds, and what may keep Velero from restoring it.
    fn backup_lines(&self) -> Vec<ImpactLine> {
        let (request, backup) = (self.request, self.request.copy);
        let inventory = request.inventory();
        let mut lines = vec![request.copy_line()];
        let mut add = |level, text: String| lines.push(ImpactLine::new(level, text));
        let pvcs: Vec<&Text> = self.pvcs().collect();
        if !pvcs.is_empty() {
            let text = format!(
                "it has the data of PVC {}",
                join_truncated(&pvcs, MAX_NAMES)
            );
            add(ImpactLevel::Plain, text);
        }
        if has_unrecorded_snapshots(backup) {
            let text =
                "it has volume snapshots, but which PVCs they belong to is only in its bucket";
            add(ImpactLevel::Unknown, text.into());
        }
        add(
            ImpactLevel::Plain,
            "a PVC whose data it lacks comes back empty".into(),
        );
        let selectors = ["spec.labelSelector", "spec.orLabelSelectors"];
        if selectors
            .iter()
            .any(|path| backup.at(path).is_some_and(|it| !it.is_null()))
        {
            let text = "it selected objects by label: a pod whose ConfigMap or Secret is missing keeps the restore waiting";
            add(ImpactLevel::Caution, text.into());
        }
        if phase(backup) != "Completed" {
            add(ImpactLevel::Caution, format!("it is {}", phase(backup)));
        }
        if expired(backup, request.inputs.now) {
            add(
                ImpactLevel::Caution,
                "Velero may delete it during the restore".into(),
            );
        }
        let name = backup.text("spec.storageLocation").unwrap_or_default();
        let locations = inventory.custom(Kind::BackupLocation.as_str());
        let location = locations.and_then(|all| all.find(backup.meta.namespace(), name));
        if location.is_some_and(|location| phase(location) == "Unavailable") {
            add(
                ImpactLevel::Caution,
                format!("its storage location {name} is Unavailable"),
            );
        }
        if let Some(ahead) = restores::all(inventory).find(|it| phase(it) == "InProgress") {
            let text = format!(
                "it starts only after Restore {} has ended",
                ahead.meta.name()
            );
            add(ImpactLevel::Caution, text);
        }
        lines
    }

    fn step(
        &self,
        way: String,
        into: &Text,
        mut spec: Value,
        mut impact: Vec<ImpactLine>,
    ) -> Result<Step, String> {
        let (request, backup) = (self.request, self.request.copy);
        if let Some(pvc) = &request.pvc
            && !self.pvcs().any(|name| *name == pvc.name)
            && !has_unrecorded_snapshots(backup)
        {
            return Err(format!("the Backup has no copy of PVC {}", pvc.name));
        }
        self.check_pod_volumes(&mut impact)?;
        impact.splice(1..1, self.backup_lines());
        spec["backupName"] = json!(backup.meta.name());
        spec["includedNamespaces"] = json!([self.namespace]);
        spec["existingResourcePolicy"] = json!("none");
        let metadata = json!({"namespace": backup.meta.namespace(), "generateName": name_prefix(backup.meta.name())});
        let restore = json!({"apiVersion": "velero.io/v1", "kind": "Restore", "metadata": metadata, "spec": spec});
        let tool = request.inputs.tool();
        let wanted = request.pvc.iter().map(|pvc| &pvc.name).chain(self.pvcs());
        Ok(Step {
            way,
            target: request.target.clone(),
            command: format!(
                "{tool} create -f - <<< {}",
                shell_word(&restore.to_string())
            ),
            impact,
            at_risk: DataAtRisk::Nothing,
            call: Call::Procedure(Arc::new(VeleroRestore {
                copy: ShownCopy::of(backup),
                restore,
                is_in_place: *into == self.namespace,
                into: into.clone(),
                pvcs: wanted.cloned().collect(),
                file_copies: self
                    .file_copies()
                    .map(|(it, pod)| (pod.clone(), it.pvc.clone()))
                    .collect(),
            })),
        })
    }
}
