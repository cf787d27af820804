//! The effect of a change on volumes, and how two such effects differ.

use std::collections::BTreeMap;

use crate::{
    domain::{Key, Text},
    insight::volumes::backup::{BackupStatus, Coverage},
    redbutton::{DataAtRisk, ImpactLevel, ImpactLine, OperationPlan},
};

/// A PVC that a change deletes, and whether its data is in a backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct DeletedPvc {
    pub pvc: Key,
    pub uid: Text,
    /// What happens to its data in the storage.
    pub data: DataAtRisk,
    pub backup: Coverage,
    /// Whether its namespace is deleted too.
    pub with_namespace: bool,
}

impl DeletedPvc {
    /// Whether its data is deleted, and has no proven backup.
    pub(crate) fn is_unsaved(&self) -> bool {
        self.data == DataAtRisk::Lost && self.backup.status != BackupStatus::Proven
    }

    /// Whether its volume outlives it.
    pub(crate) fn is_kept(&self) -> bool {
        self.data == DataAtRisk::Stays
    }

    fn describe_backup(&self) -> String {
        let backup = &self.backup;
        format!("{} ({})", backup.status.as_str(), backup.reason)
    }

    /// Describes how it differs from what was shown. The wording of a backup's age does not count.
    fn difference_from(&self, shown: &Self) -> Option<String> {
        let pvc = &self.pvc;
        let (backup, shown_backup) = (&self.backup, &shown.backup);
        if self.uid != shown.uid {
            Some(format!("PVC {pvc} was replaced by a new one"))
        } else if (backup.status, &backup.source) != (shown_backup.status, &shown_backup.source) {
            Some(format!(
                "the backup of PVC {pvc} was {}, and is now {}",
                shown.describe_backup(),
                self.describe_backup()
            ))
        } else {
            (self.data != shown.data)
                .then(|| format!("the PV of PVC {pvc} or its reclaim policy has changed"))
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

/// The volumes that a change deletes or may delete.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct DataEffect {
    pvcs: BTreeMap<Key, DeletedPvc>,
    /// What happens to data without a proven backup, including data that no known PVC holds.
    unsaved: DataAtRisk,
    spared: Vec<DeletedPvc>,
    pub keeping: KeepingUse,
}

impl DataEffect {
    pub(crate) fn of(plan: &OperationPlan) -> Self {
        let pvcs = plan.deleted_pvcs();
        Self {
            pvcs: pvcs.map(|pvc| (pvc.pvc.clone(), pvc.clone())).collect(),
            unsaved: plan.unsaved,
            spared: plan.spared_pvcs().cloned().collect(),
            keeping: plan.keeping,
        }
    }

    /// The PVCs, sorted by namespace and name.
    pub(crate) fn pvcs(&self) -> impl Iterator<Item = &DeletedPvc> {
        self.pvcs.values()
    }

    /// What happens to data without a proven backup.
    pub(in crate::redbutton) const fn unsaved(&self) -> DataAtRisk {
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
        self.needs_override() || !self.pvcs.is_empty()
    }

    /// Compares the effect that was shown with the current one.
    pub(in crate::redbutton) fn compare(&self, current: &Self) -> Result<(), DataChanged> {
        let changed = current
            .pvcs()
            .filter_map(|now| match self.pvcs.get(&now.pvc) {
                Some(shown) => now.difference_from(shown),
                None => Some(format!(
                    "PVC {} was not shown, and is now affected; its backup: {}",
                    now.pvc,
                    now.describe_backup()
                )),
            });
        let spared = self
            .pvcs
            .keys()
            .filter(|key| !current.pvcs.contains_key(*key));
        let spared = spared.map(|key| format!("PVC {key} is gone, or no longer affected"));
        let mut differences: Vec<String> = changed.chain(spared).collect();
        if differences.is_empty() && current.unsaved > self.unsaved {
            differences.push("it now reaches data without a proven backup".into());
        }
        if differences.is_empty() {
            Ok(())
        } else {
            Err(DataChanged(differences))
        }
    }
}

/// The ways in which the volumes of a change differ from those that were shown.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("it changed since it was shown: {}", .0.join("; "))]
pub(crate) struct DataChanged(Vec<String>);

impl DataChanged {
    pub(in crate::redbutton) fn new(difference: &str) -> Self {
        Self(vec![difference.into()])
    }

    /// The lines that replace the outdated impact in a dialog.
    pub(crate) fn lines(&self) -> Vec<ImpactLine> {
        let summary = "nothing was sent: it changed since it was shown";
        let differences = self.0.iter().map(String::as_str);
        let texts = std::iter::once(summary).chain(differences);
        texts
            .map(|text| ImpactLine::new(ImpactLevel::Loss, text))
            .collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::redbutton::operation::{Operation, StorageOperation};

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
                backup: Coverage::new(BackupStatus::Proven, "a snapshot"),
                with_namespace: false,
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
        let [shown, current] = [&["a"][..], &["a", "b"]].map(|it| DataEffect::of(&deleting(it)));
        assert_eq!(shown.compare(&shown), Ok(()));
        assert!(shown.compare(&current).is_err());
    }
}
