//! The effect of a change on volumes, and how two such effects differ.

use std::collections::BTreeMap;

use crate::{
    domain::{Key, Text},
    gate::{DataAtRisk, OperationPlan},
    insight::volumes::backup::{BackupStatus, Coverage},
};

/// A PVC that a change deletes, and whether its data is in a backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeletedPvc {
    pub pvc: Key,
    pub uid: Text,
    /// What happens to its data in the storage.
    pub data: DataAtRisk,
    pub exposure: Exposure,
    pub backup: Coverage,
    /// Whether its namespace is deleted too.
    pub with_namespace: bool,
    pub by: DeletedBy,
}

/// What stands between the deletion of a bound PVC and the loss of its data, best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Exposure {
    /// Its PV was read with Retain.
    Kept,
    /// The gate sets Retain before it sends the change.
    KeptFirst,
    /// The API server refuses the deletion until the PV has Retain.
    Guarded,
    Exposed,
}

/// A sealing key, or a Secret that its writer cannot write again, which a change deletes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LostSecret {
    pub secret: Key,
    /// What its loss means, as a sentence.
    pub effect: String,
    pub backup: Coverage,
}

impl LostSecret {
    pub(crate) fn is_unsaved(&self) -> bool {
        self.backup.status != BackupStatus::Proven
    }
}

/// What deletes the data of a PVC.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DeletedBy {
    Change,
    /// A deletion that is under way, and that the change may complete.
    EarlierDeletion {
        /// Whether Retain would stay on its PV.
        can_be_kept: bool,
    },
    /// An operator, whatever the reclaim policy is.
    Operator,
    /// A command in a container, which leaves the volume in place.
    FileRemoval,
    /// A later deletion of the PVC, because the change takes Retain from its PV.
    ReclaimPolicy,
}

impl DeletedBy {
    /// Whether keeping the volume first would not save its data.
    pub(in crate::gate) const fn ignores_keeping(self) -> bool {
        matches!(
            self,
            Self::Operator | Self::FileRemoval | Self::ReclaimPolicy
        )
    }
}

/// The way out of the override that keeping gives.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum KeepOffer {
    /// Keeping the volumes of these PVCs, which are being deleted.
    Volumes(Vec<Key>),
    /// Keeping all volumes from now on.
    All,
}

impl DeletedPvc {
    /// Whether its data is deleted, and has no proven backup.
    pub(crate) fn is_unsaved(&self) -> bool {
        self.data == DataAtRisk::Lost && self.backup.status != BackupStatus::Proven
    }

    /// Whether its data stays. Only its exposure says whether its PV has Retain yet.
    pub(crate) fn is_kept(&self) -> bool {
        self.data == DataAtRisk::Stays
    }

    fn describe_backup(&self) -> String {
        let backup = &self.backup;
        format!("{} ({})", backup.status.as_str(), backup.reason)
    }

    /// Describes how it is worse than what was shown.
    fn growth_from(&self, shown: &Self) -> Option<String> {
        let pvc = &self.pvc;
        let proven_at = |effect: &Self| {
            (effect.backup.status == BackupStatus::Proven)
                .then(|| effect.backup.source.as_ref().map(|(at, _)| *at))
        };
        let is_gone =
            self.backup.status == BackupStatus::None && shown.backup.status != BackupStatus::None;
        if self.uid != shown.uid {
            Some(format!("PVC {pvc} was replaced by a new one"))
        } else if self.data > shown.data {
            Some(format!(
                "the PV of PVC {pvc} or its reclaim policy has changed"
            ))
        } else {
            (self.data == DataAtRisk::Lost && (is_gone || proven_at(self) < proven_at(shown))).then(
                || {
                    format!(
                        "the backup of PVC {pvc} was {}, and is now {}",
                        shown.describe_backup(),
                        self.describe_backup()
                    )
                },
            )
        }
    }
}

/// What the keeping of volumes means for a change.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct KeepingUse {
    /// Whether it needs less because the gate keeps the volumes first. It must not be sent otherwise.
    pub is_relied_on: bool,
    /// Whether volumes are not kept, and keeping them would spare a PVC the override.
    pub would_help: bool,
}

/// The volumes that a change deletes or may delete, and the Secrets that are data.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct DataEffect {
    pvcs: BTreeMap<Key, DeletedPvc>,
    /// What happens to data without a proven backup, including data that no known PVC holds.
    unsaved: DataAtRisk,
    spared: Vec<DeletedPvc>,
    pub secrets: Vec<LostSecret>,
    pub keeping: KeepingUse,
}

impl DataEffect {
    pub(crate) fn of(plan: &OperationPlan) -> Self {
        // the last record of a PVC counts, and none may say that keeping saves it if another denies that
        let (despite_keeping, others): (Vec<_>, Vec<_>) = plan
            .deleted_pvcs()
            .partition(|pvc| pvc.by.ignores_keeping());
        let pvcs = others.into_iter().chain(despite_keeping);
        Self {
            pvcs: pvcs.map(|pvc| (pvc.pvc.clone(), pvc.clone())).collect(),
            unsaved: plan.unsaved,
            spared: plan.spared_pvcs().cloned().collect(),
            secrets: plan.lost_secrets.clone(),
            keeping: plan.keeping,
        }
    }

    /// The PVCs, sorted by namespace and name.
    pub(crate) fn pvcs(&self) -> impl Iterator<Item = &DeletedPvc> {
        self.pvcs.values()
    }

    /// What happens to data without a proven backup.
    pub(in crate::gate) const fn unsaved(&self) -> DataAtRisk {
        self.unsaved
    }

    /// Like [`Self::pvcs`], followed by those that are temporary, or kept and only within reach.
    pub(crate) fn all_pvcs(&self) -> impl Iterator<Item = &DeletedPvc> {
        self.pvcs().chain(&self.spared)
    }

    pub(crate) fn needs_override(&self) -> bool {
        self.unsaved > DataAtRisk::Nothing
    }

    pub(crate) fn reaches_data(&self) -> bool {
        self.needs_override() || !self.pvcs.is_empty() || !self.secrets.is_empty()
    }

    /// Returns the least that has to be kept to spare PVCs the override.
    pub(crate) fn keep_offer(&self) -> Option<KeepOffer> {
        let (being_deleted, others): (Vec<_>, Vec<_>) = self
            .pvcs()
            .filter(|pvc| pvc.is_unsaved())
            .partition(|pvc| pvc.by == DeletedBy::EarlierDeletion { can_be_kept: true });
        if being_deleted.is_empty() || (self.keeping.would_help && !others.is_empty()) {
            return self.keeping.would_help.then_some(KeepOffer::All);
        }
        let keys = being_deleted.into_iter().map(|pvc| pvc.pvc.clone());
        Some(KeepOffer::Volumes(keys.collect()))
    }

    /// Describes what the current effect loses beyond this one, which was shown.
    pub(in crate::gate) fn growth(&self, current: &Self) -> Vec<String> {
        let difference = |now: &DeletedPvc| match self.all_pvcs().find(|shown| shown.pvc == now.pvc)
        {
            Some(shown) => now.growth_from(shown),
            None => Some(format!(
                "PVC {} was not shown, and is now affected",
                now.pvc
            )),
        };
        let mut differences: Vec<String> = current.all_pvcs().filter_map(difference).collect();
        if differences.is_empty() && current.unsaved > self.unsaved {
            differences.push("it now reaches data without a proven backup".into());
        }
        if differences.is_empty() && current.keeping.is_relied_on && !self.keeping.is_relied_on {
            differences.push("a volume must now be kept first".into());
        }
        differences
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::gate::operation::{Operation, StorageOperation};

    fn deleting(names: &[&str]) -> OperationPlan {
        let mut plan = OperationPlan::new(
            Operation::Storage(StorageOperation::DeletePvc),
            String::new(),
        );
        for name in names {
            plan.add_volume(DeletedPvc {
                pvc: Key::new("db", name),
                uid: (*name).into(),
                data: DataAtRisk::Lost,
                exposure: Exposure::Exposed,
                backup: Coverage::new(BackupStatus::Proven, "a snapshot"),
                with_namespace: false,
                by: DeletedBy::Change,
            });
        }
        plan
    }

    #[test]
    fn the_volumes_of_a_caused_change_are_included() {
        let mut plan = deleting(&["a", "b"]);
        plan.include(deleting(&["b", "c"]));
        assert_eq!(DataEffect::of(&plan).pvcs().count(), 3);
    }

    #[test]
    fn a_pvc_that_was_not_shown_fails_the_second_plan() {
        let [shown, current] =
            [&["a"][..], &["a", "b"]].map(|names| DataEffect::of(&deleting(names)));
        assert!(shown.growth(&shown).is_empty() && current.growth(&shown).is_empty());
        assert_eq!(
            shown.growth(&current),
            ["PVC db/b was not shown, and is now affected"]
        );
    }
}
