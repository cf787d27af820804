//! "Back up now": the way out of a deletion whose backup is missing.

pub(super) mod pvc;

use std::collections::BTreeMap;

use super::{Operation, proxmox};
use crate::{
    domain::{Kind, ObjectRef, Profile, Text, Time},
    gate::{DataAtRisk, OperationPlan, command::Assessment, model::data_effect::DeletedPvc},
    insight::volumes::backup::{BackupStatus, Backups},
    inventory::Inventory,
};

/// The PVCs or guests for which a change needs the override, because they have no proven backup.
#[derive(Clone, Debug)]
pub(crate) struct MissingBackups {
    /// The operation that backs them up.
    pub operation: Operation,
    pub objects: Vec<ObjectRef>,
    /// The namespaces that the change deletes, with their VolumeSnapshots.
    pub deleted_namespaces: Vec<Text>,
    /// The time of each guest's last backup, where that lacks a volume.
    outdated: BTreeMap<ObjectRef, Time>,
}

impl MissingBackups {
    pub(crate) fn of_plan(plan: &OperationPlan, inventory: &Inventory) -> Option<Self> {
        if plan.unsaved == DataAtRisk::Nothing {
            return None;
        }
        let targets = plan.targets.iter();
        let unsaved = targets.filter(|target| plan.wants_backup_of(target));
        let guests: Vec<ObjectRef> = unsaved.map(|target| target.object.clone()).collect();
        if !guests.is_empty() {
            let last_backup = |object: &ObjectRef| {
                let at = inventory.guest(object)?.newest_usable_backup()?;
                Some((object.clone(), at))
            };
            return Some(Self {
                operation: Operation::BACK_UP_GUEST,
                outdated: guests.iter().filter_map(last_backup).collect(),
                objects: guests,
                deleted_namespaces: Vec::new(),
            });
        }
        Self::of_pvcs(plan.deleted_pvcs())
    }

    /// Those of a typed command that has no plan.
    pub(crate) fn of_command(assessment: &Assessment) -> Option<Self> {
        let data = assessment.data();
        Self::of_pvcs(data.pvcs())
    }

    fn of_pvcs<'a>(pvcs: impl Iterator<Item = &'a DeletedPvc>) -> Option<Self> {
        let unsaved: Vec<&DeletedPvc> = pvcs.filter(|pvc| pvc.is_unsaved()).collect();
        let objects: Vec<ObjectRef> = unsaved.iter().map(|pvc| Kind::Claim.at(&pvc.pvc)).collect();
        let with_namespace = unsaved.iter().filter(|pvc| pvc.with_namespace);
        let deleted_namespaces = with_namespace
            .map(|pvc| pvc.pvc.namespace.clone())
            .collect();
        (!objects.is_empty()).then_some(Self {
            operation: Operation::BACK_UP_PVC,
            objects,
            deleted_namespaces,
            outdated: BTreeMap::new(),
        })
    }

    /// Describes the first object whose backup is still not proven.
    pub(crate) fn first_unproven(
        &self,
        inventory: &Inventory,
        profile: &Profile,
        now: Time,
    ) -> Option<String> {
        let backups = Backups::new(inventory, profile.backup_max_age_days, now);
        self.objects.iter().find_map(|object| {
            let reason = if let Some(guest) = inventory.guest(object) {
                proxmox::backup::unproven(guest, self.outdated.get(object).copied())?
            } else if let Some(pvc) = inventory.claims.get(&object.key) {
                let backup = backups
                    .check_after(pvc, &|key| self.deleted_namespaces.contains(&key.namespace));
                (backup.status != BackupStatus::Proven).then_some(backup.reason)?
            } else {
                "it no longer exists".to_owned()
            };
            Some(format!("{}: {reason}", object.short()))
        })
    }
}
