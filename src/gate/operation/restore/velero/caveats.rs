//! What a Backup lacks, and what may keep Velero from restoring it.

use super::{MAX_NAMES, Part, VeleroRestore};
use crate::{
    domain::{Claim, Kind, Text, VolumeSource, join_truncated},
    gate::{ImpactLevel, ImpactLine},
    insight::volumes::{
        backup::{THROUGH_VM_POD, copies::has_unrecorded_snapshots, expired, phase, restores},
        keeping::class::NO_PROVISIONER,
    },
};

impl Part<'_> {
    /// The line about the copied or wanted PVCs whose twin in another namespace is not provisioned. Velero
    /// points it to the same PV if that is retained and its data is not in the Backup.
    pub(super) fn without_volume(&self, wanted: &[Text], into: &str) -> Option<ImpactLine> {
        let inventory = self.request.inventory();
        let is_unprovided = |pvc: &Claim| {
            let class = inventory
                .classes
                .find("", pvc.class.as_deref().unwrap_or_default());
            let is_static = class.is_none_or(|class| class.provisioner == NO_PROVISIONER);
            let pv = inventory.volumes.find("", &pvc.volume);
            let is_retained = pv.is_some_and(|pv| pv.reclaim == "Retain");
            let is_copied = self.pvcs().any(|name| name == pvc.meta.name());
            let may_be_copied = is_copied || has_unrecorded_snapshots(self.request.copy);
            (is_copied || wanted.contains(pvc.meta.name()))
                && (is_static || is_retained && !may_be_copied)
        };
        let pvcs = inventory.claims.in_namespace(&self.namespace);
        let pvcs: Vec<&Text> = pvcs
            .filter(|pvc| is_unprovided(pvc))
            .map(|pvc| pvc.meta.name())
            .collect();
        let names = join_truncated(&pvcs, MAX_NAMES);
        let text = format!(
            "PVC {names} may get no volume in {into}, because its PV was made by hand or is retained and not copied. A pod that uses it then keeps this and later Restores waiting"
        );
        (!pvcs.is_empty()).then(|| {
            ImpactLine::new(ImpactLevel::Caution, text).with_brief(format!(
                "PVC {names} may get no volume there, and then keeps this and later restores waiting"
            ))
        })
    }

    /// Judges the copied volumes that are no PVCs. Such a volume is the same wherever its pod runs.
    pub(super) fn check_pod_volumes(&self, impact: &mut Vec<ImpactLine>) -> Result<(), String> {
        let own = self.volumes.iter().filter(|volume| volume.pvc.is_none());
        for (pod, name) in own.filter_map(|volume| volume.through.as_ref()) {
            let pods = &self.request.inventory().pods;
            let pods = pods
                .find(&self.namespace, pod)
                .into_iter()
                .chain(pods.in_namespace(&self.namespace));
            let mut volumes = pods.flat_map(|pod| &pod.spec.volumes);
            match volumes.find(|volume| volume.name == *name).map(|volume| &volume.source) {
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
    pub(super) fn backup_lines(&self, restore: &VeleroRestore) -> Vec<ImpactLine> {
        let request = self.request;
        let backup = self.request.copy;
        let inventory = request.inventory();
        let restores_all = restore.swaps.is_empty();
        let mut lines = vec![request.copy_line()];

        let pvcs: Vec<&Text> = self.pvcs().collect();
        if !pvcs.is_empty() {
            let text = format!(
                "it has the data of PVC {}",
                join_truncated(&pvcs, MAX_NAMES)
            );
            lines.push(if restores_all {
                ImpactLine::new(ImpactLevel::Plain, text)
            } else {
                ImpactLine::detail(text)
            });
        }
        let mut add = |level, text: String| lines.push(ImpactLine::new(level, text));
        if has_unrecorded_snapshots(backup) {
            let text =
                "it has volume snapshots, but which PVCs they belong to is only in its bucket";
            add(ImpactLevel::Unknown, text.into());
        }
        if restores_all {
            add(
                ImpactLevel::Plain,
                "a PVC whose data it lacks comes back empty".into(),
            );
            for disk in self.vm_disks() {
                add(ImpactLevel::Caution, format!("PVC {disk} {THROUGH_VM_POD}"));
            }
        }
        let selectors = ["spec.labelSelector", "spec.orLabelSelectors"];
        if restore.new_namespace.is_none()
            && selectors
                .iter()
                .any(|path| backup.at(path).is_some_and(|selector| !selector.is_null()))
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
        if let Some(ahead) = restores::all(inventory).find(|other| phase(other) == "InProgress") {
            let text = format!(
                "it starts only after Restore {} has ended",
                ahead.meta.name()
            );
            add(ImpactLevel::Caution, text);
        }
        lines
    }
}
