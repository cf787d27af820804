//! Combines backup records, Velero's rules, expiry and the storage location into one backup status
//! per PVC.

use jiff::SignedDuration;
use serde_json::Value;

use super::{
    contents::handle,
    coverage::{BackupStatus, Coverage, Finding},
    filters::Filters,
    history::{CopyHistory, MIN_LIFETIME, expiry, last_volume_restore},
    method::{Method, method},
    parsed::Backup,
    records::{Record, RecordKind, Records, THROUGH_VM_POD, label_value},
    snapshots,
    survival::{TiedToVolume, outlives_volume},
    velero::{all, began, ended, expired, objects, phase, time},
    vm_snapshots::DiskCopy,
    volume_policy::VolumePolicies,
    ways::SNAPSHOT_CLASS,
};
use crate::{
    domain::{Claim, CompactSort, Custom, Freshness, Key, Kind, Object, Time, ago},
    inventory::Inventory,
};

const DELETED_TOO: &str = "is deleted by this change too";

/// If a change deletes the volume, a test for the VolumeSnapshots that it deletes too.
type Deleted<'a> = Option<&'a dyn Fn(&Key) -> bool>;

/// The backups and snapshots of a cluster, indexed so that many PVCs can be checked.
pub(crate) struct Backups<'a> {
    pub(super) inventory: &'a Inventory,
    pub now: Time,
    max_age_days: u32,
    /// Newest first.
    pub(super) backups: Vec<Backup<'a>>,
    pub(super) records: Records<'a>,
    /// The VirtualMachineSnapshot that is restored before anything is deleted.
    restored: Option<&'a Key>,
}

impl<'a> Backups<'a> {
    /// Copies older than `max_age_days` do not count. Zero means no limit.
    pub(crate) fn new(inventory: &'a Inventory, max_age_days: u32, now: Time) -> Self {
        let parse = |object: &'a Custom| Backup {
            object,
            label: label_value(object.meta.name()),
            filters: Filters::of(object),
            policies: VolumePolicies::of(object, inventory),
        };
        let mut backups: Vec<Backup<'a>> = all(inventory).map(parse).collect();
        backups.compact_sort_by_cached_key(|backup| std::cmp::Reverse(began(backup.object)));
        Self {
            inventory,
            now,
            max_age_days,
            backups,
            records: Records::of(inventory),
            restored: None,
        }
    }

    /// Counts the copies in a VirtualMachineSnapshot with any driver, because new disks hold them by then.
    pub(crate) const fn after_restoring(mut self, vm_snapshot: &'a Key) -> Self {
        self.restored = Some(vm_snapshot);
        self
    }

    /// Checks whether the data of a PVC is in a backup.
    pub(crate) fn check(&self, pvc: &Claim) -> Coverage {
        self.check_without(pvc, None)
    }

    /// Like [`Self::check`], but as if the PVC's volume were deleted, and also the VolumeSnapshots for
    /// which `is_deleted` is true.
    pub(crate) fn check_after(&self, pvc: &Claim, is_deleted: &dyn Fn(&Key) -> bool) -> Coverage {
        self.check_without(pvc, Some(is_deleted))
    }

    fn check_without(&self, pvc: &Claim, deleted: Deleted<'_>) -> Coverage {
        let backups = self
            .of_namespace(pvc)
            .map(|backup| self.in_backup(backup, pvc, deleted));
        let mut best: Option<Coverage> = None;
        for coverage in backups.chain(self.snapshots(pvc, deleted)) {
            let coverage = self.limit_age(coverage);
            if coverage.status == BackupStatus::Proven {
                return coverage;
            }
            if best
                .as_ref()
                .is_none_or(|best| coverage.status > best.status)
            {
                best = Some(coverage);
            }
        }
        let mut fallback = self.without_backups(pvc.meta.namespace());
        if let Some(best) = best
            .as_ref()
            .filter(|best| deleted.is_some() && best.copy.is_some())
        {
            fallback.reason = format!("{}; {}", best.reason, fallback.reason);
        }
        best.filter(|best| best.status >= fallback.status)
            .unwrap_or(fallback)
    }

    /// The age, expiry and restores of the copy that the coverage of a PVC refers to.
    pub(crate) fn history(&self, pvc: &Claim, coverage: &Coverage) -> Option<CopyHistory> {
        let Object::Custom(copy) = self.inventory.object(coverage.copy.as_ref()?)? else {
            return None;
        };
        let pvc = Some(&pvc.meta.key);
        Some(CopyHistory::of(
            self.inventory,
            &self.records,
            &copy,
            pvc,
            self.now,
        ))
    }

    /// The newest Backup of the PVC's namespace, if it did not complete.
    pub(crate) fn newest_incomplete(&self, pvc: &Claim) -> Option<&'a Custom> {
        let newest = self.of_namespace(pvc).next()?.object;
        (!matches!(phase(newest), "Completed" | "")).then_some(newest)
    }

    pub(super) fn of_namespace<'s>(
        &'s self,
        pvc: &'s Claim,
    ) -> impl Iterator<Item = &'s Backup<'a>> {
        let backups = self.backups.iter();
        backups.filter(|backup| backup.filters.includes_namespace(pvc.meta.namespace()))
    }

    /// Returns the coverage of an object that no Backup and no snapshot applies to.
    pub(super) fn without_backups(&self, namespace: &str) -> Coverage {
        use BackupStatus::{None, Unknown};
        match self.inventory.freshness(Kind::Backup) {
            Freshness::Live(_) => {
                let excluded = self.backups.iter().find_map(|backup| {
                    let name = backup.object.meta.name();
                    let pattern = backup.filters.exclusion_of(namespace)?;
                    Some(format!("; {name} excludes it by `{pattern}`"))
                });
                Coverage::new(
                    None,
                    format!(
                        "no Velero backup includes namespace {namespace}{}",
                        excluded.unwrap_or_default()
                    ),
                )
            }
            Freshness::NotInstalled => Coverage::new(
                None,
                "Velero is not installed; other backup tools are not checked",
            ),
            Freshness::Forbidden(_) => {
                Coverage::new(Unknown, "forbidden: cannot list Velero backups")
            }
            Freshness::Stale { .. } => {
                Coverage::new(Unknown, "the list of Velero backups is out of date")
            }
            Freshness::Partial(..) => {
                Coverage::new(Unknown, "Velero backups were read only in some namespaces")
            }
            Freshness::Waiting | Freshness::Loading(..) => {
                Coverage::new(Unknown, "Velero backups are still loading")
            }
            Freshness::NotConfigured | Freshness::Unreachable { .. } => {
                Coverage::new(Unknown, "Velero backups were not read")
            }
        }
    }

    pub(super) fn limit_age(&self, mut coverage: Coverage) -> Coverage {
        let days = self.max_age_days;
        let limit = SignedDuration::from_hours(24 * i64::from(days));
        if let Some((at, name)) = &coverage.source
            && coverage.status > BackupStatus::None
            && days > 0
            && self.now.duration_since(*at) > limit
        {
            coverage.status = BackupStatus::None;
            coverage.reason = format!(
                "{name} was taken {}, and the profile accepts at most {days} days",
                ago(*at, self.now)
            );
        }
        coverage
    }

    /// The snapshots that belong to no known Backup, newest first.
    fn snapshots(
        &self,
        pvc: &Claim,
        deleted: Deleted<'_>,
    ) -> impl Iterator<Item = Coverage> + use<> {
        let is_known = |name: &String| self.backups.iter().any(|backup| backup.label == *name);
        let records = self.records.of_pvc(pvc).iter();
        let standalone = records.filter(|(backup, record)| {
            record.kind.is_snapshot() && !backup.as_ref().is_some_and(is_known)
        });
        let is_stale = matches!(
            self.inventory.freshness(Kind::VolumeSnapshot),
            Freshness::Stale { .. }
        );
        let mut all: Vec<Coverage> = standalone
            .map(|(_, record)| {
                let (status, state) = match (self.defect(*record, pvc, deleted), record.taken()) {
                    (Some(defect), _) => defect,
                    (None, _) if is_stale => (
                        BackupStatus::Unknown,
                        "was ready before the connection was lost".into(),
                    ),
                    (None, None) => (
                        BackupStatus::Unknown,
                        "is ready, but its age is not known".into(),
                    ),
                    (None, Some(at)) => (BackupStatus::Proven, self.ready(at)),
                };
                let source = record
                    .taken()
                    .map(|at| (at, record.object.meta.name().clone()));
                let holder = self
                    .records
                    .disk(*record)
                    .map(|disk| format!(" of {}", disk.title()));
                Coverage {
                    status,
                    reason: format!("{}{} {state}", record.title(), holder.unwrap_or_default()),
                    source,
                    copy: Some(record.object.reference()),
                }
            })
            .chain(self.reported_vm_snapshots(pvc, deleted))
            .collect();
        // a content has its time in nanoseconds, and comes after its VolumeSnapshot
        all.compact_sort_by_key(|coverage| {
            let second = coverage.source.as_ref().map(|(at, _)| at.as_second());
            let namespace = coverage.copy.as_ref().map(|copy| &copy.key.namespace);
            std::cmp::Reverse((second, namespace == Some(pvc.meta.namespace())))
        });
        all.into_iter()
    }

    /// The copies in VirtualMachineSnapshots whose VolumeSnapshots were not read.
    fn reported_vm_snapshots(&self, pvc: &Claim, deleted: Deleted<'_>) -> Vec<Coverage> {
        let disks = self.records.disks.iter();
        let disks = disks.filter(|disk| disk.is_of(pvc) && disk.is_only_reported(self.inventory));
        disks
            .map(|disk| {
                let (status, state) = match disk.ready_since {
                    None => (BackupStatus::None, "is not ready to use".into()),
                    _ if disk.is_being_deleted => (BackupStatus::None, "is being deleted".into()),
                    _ if deleted.is_some_and(|is_deleted| is_deleted(&disk.snapshot)) => {
                        (BackupStatus::None, DELETED_TOO.into())
                    }
                    Some(at) => match outlives_volume(self.inventory, pvc, None, None) {
                        Err(tie) if deleted.is_some() && !self.is_restored(disk) => tied(&tie),
                        _ => (BackupStatus::Proven, self.ready(at)),
                    },
                };
                Coverage {
                    status,
                    reason: format!("{} {state}", disk.title()),
                    source: disk
                        .ready_since
                        .map(|at| (at, disk.holder.meta.name().clone())),
                    copy: Some(disk.holder.reference()),
                }
            })
            .collect()
    }

    fn ready(&self, since: Time) -> String {
        let age = ago(since, self.now);
        format!("({age}) is ready, in the same storage as the volume")
    }

    fn is_restored(&self, disk: &DiskCopy<'_>) -> bool {
        self.restored == Some(&disk.holder.meta.key)
    }

    /// Returns the reason that a record is no proof of a PVC's data, worded to follow its title.
    fn defect(&self, record: Record<'_>, pvc: &Claim, deleted: Deleted<'_>) -> Option<Finding> {
        let none = |reason: &str| Some((BackupStatus::None, reason.to_owned()));
        if !self.records.is_of(self.inventory, record, pvc) {
            return none("belongs to an earlier PVC with the same name");
        }
        if let Some(defect) = self.records.own_defect(record) {
            return none(&defect);
        }
        if record.is_of_vm_pod(self.inventory) {
            return none(THROUGH_VM_POD);
        }
        if !record.kind.is_snapshot() {
            return None;
        }
        let is_deleted = deleted?;
        let sharing = self.records.contents.sharing(record);
        let handle = sharing.iter().find_map(|shared| handle(shared.content));
        let handle = handle.map(|(_, handle)| handle);
        let class = record.object.text("spec.volumeSnapshotClassName");
        let class = class.and_then(|name| self.inventory.custom(SNAPSHOT_CLASS)?.find("", name));
        let is_cloned = self
            .records
            .disk(record)
            .is_some_and(|disk| self.is_restored(disk));
        let tie = outlives_volume(self.inventory, pvc, handle, class.map(|class| &**class));
        let own =
            (record.kind == RecordKind::VolumeSnapshot).then(|| record.object.meta.key.clone());
        let mut keys = sharing
            .iter()
            .filter_map(|binding| binding.deleted_with())
            .chain(own);
        let tie = if is_cloned { None } else { tie.err() };
        match tie {
            Some(tie @ TiedToVolume::Known(_)) => Some(tied(&tie)),
            _ if keys.any(|key| is_deleted(&key)) => none(DELETED_TOO),
            tie => tie.as_ref().map(tied),
        }
    }

    /// Returns the reason not to rely on a Backup that has the data of a PVC, if there is one.
    fn doubt(&self, backup: &Custom, pvc: &Claim) -> Option<String> {
        let expiration = time(backup, "status.expiration");
        if let Some(at) = expiration.filter(|at| at.duration_since(self.now) < MIN_LIFETIME) {
            return Some(format!("it {}, too soon to rely on", expiry(at, self.now)));
        }
        let attempt = last_volume_restore(self.inventory, &self.records, backup, &pvc.meta.key)?;
        (phase(attempt) == "Failed").then(|| "its last restore failed".into())
    }

    pub(super) fn in_backup(
        &self,
        backup: &Backup<'_>,
        pvc: &Claim,
        deleted: Deleted<'_>,
    ) -> Coverage {
        let object = backup.object;
        let (mut status, mut reason) = match unusable(object, self.now) {
            Some(reason) => (BackupStatus::None, reason),
            None => self
                .by_records(backup, pvc, deleted)
                .unwrap_or_else(|| self.by_rules(backup, pvc)),
        };
        if status >= BackupStatus::Likely
            && let Some((limit, caveat)) = self.caveat(object)
        {
            status = status.min(limit);
            reason = format!("{reason}; {caveat}");
        }
        if status >= BackupStatus::Likely
            && let Some(doubt) = self.doubt(object, pvc)
        {
            status = BackupStatus::Likely;
            reason = format!("{reason}; {doubt}");
        }
        let name = object.meta.name();
        let taken = ended(object).or_else(|| began(object));
        let when = taken
            .map(|at| format!(" ({})", ago(at, self.now)))
            .unwrap_or_default();
        Coverage {
            status,
            reason: format!("Velero backup {name}{when} {reason}"),
            source: taken.map(|at| (at, name.clone())),
            copy: Some(object.reference()),
        }
    }

    /// Judges a PVC by the Backup's own records of it, if there are any.
    fn by_records(
        &self,
        backup: &Backup<'_>,
        pvc: &Claim,
        deleted: Deleted<'_>,
    ) -> Option<Finding> {
        let records = self.records.of_pvc(pvc).iter();
        let own = records.filter(|(name, _)| name.as_ref() == Some(&backup.label));
        let findings = own.map(|(_, record)| match self.defect(*record, pvc, deleted) {
            Some((BackupStatus::None, defect)) => (
                BackupStatus::None,
                format!("lacks the data: {} {defect}", record.title()),
            ),
            Some((status, doubt)) => (status, format!("has {}, which {doubt}", record.title())),
            // Velero copies the files of a pod's volume even if it leaves out the PVC
            None => match backup.filters.leaves_out(pvc) {
                Some(reason) if record.kind == RecordKind::PodVolumeBackup => (
                    BackupStatus::Likely,
                    format!(
                        "has the files ({}), but {reason}: a restore fails without the PVC itself",
                        record.title()
                    ),
                ),
                _ => (
                    BackupStatus::Proven,
                    format!("has the data: {}", record.title()),
                ),
            },
        });
        findings.max()
    }

    /// Judges a PVC by Velero's rules, for a Backup that has no record of it.
    pub(super) fn by_rules(&self, backup: &Backup<'_>, pvc: &Claim) -> Finding {
        let knows_file_copies = self
            .inventory
            .is_listed(RecordKind::PodVolumeBackup.as_str());
        let by_counts = || snapshots::by_counts(self.inventory, &self.records, backup, pvc);
        let finding = match method(self.inventory, &backup.filters, &backup.policies, pvc) {
            Method::Skipped(reason) => (BackupStatus::None, reason),
            // Whichever method the rules chose, a copy would have left a record or a count.
            Method::Unknown(reason) => match by_counts() {
                none @ (BackupStatus::None, _) if knows_file_copies => none,
                _ => (BackupStatus::Unknown, reason),
            },
            Method::Snapshot => by_counts(),
            Method::FileSystem(_) if knows_file_copies => (
                BackupStatus::None,
                "selects the PVC for file system backup, but has no PodVolumeBackup of it".into(),
            ),
            Method::FileSystem(pod) => (
                BackupStatus::Likely,
                format!(
                    "selects the files through pod {pod}, but no PodVolumeBackup could be read"
                ),
            ),
        };
        if matches!(finding, (BackupStatus::Likely, _)) && phase(backup.object) != "Completed" {
            let reason = "is PartiallyFailed, and no record shows whether this PVC was copied";
            return (BackupStatus::Unknown, reason.into());
        }
        finding
    }

    /// Returns the reason that a Backup which has the data cannot count as proven, and the best
    /// status that it can still have.
    pub(super) fn caveat(&self, backup: &Custom) -> Option<Finding> {
        let is_stale = |kind| matches!(self.inventory.freshness(kind), Freshness::Stale { .. });
        if is_stale(Kind::Backup) || is_stale(Kind::BackupLocation) {
            return Some((
                BackupStatus::Unknown,
                "that was before the connection was lost".into(),
            ));
        }
        let named = backup
            .text("spec.storageLocation")
            .filter(|name| !name.is_empty());
        let name = named.unwrap_or("default");
        let locations = objects(self.inventory, Kind::BackupLocation.as_str());
        let mut locations =
            locations.filter(|location| location.meta.namespace() == backup.meta.namespace());
        let location = locations.find(|location| {
            &**location.meta.name() == name
                || (named.is_none() && location.at("spec.default") == Some(&Value::Bool(true)))
        });
        let (status, state) = match location.map(phase) {
            Some("Available") => return None,
            Some("") => (BackupStatus::Likely, "has not been validated".into()),
            Some(phase) => (BackupStatus::Unknown, format!("is {phase}")),
            None if self.inventory.is_listed(Kind::BackupLocation.as_str()) => {
                (BackupStatus::Unknown, "does not exist".into())
            }
            None => (BackupStatus::Likely, "was not read".into()),
        };
        Some((status, format!("its storage location {name} {state}")))
    }
}

fn tied(tie: &TiedToVolume) -> Finding {
    let status = match tie {
        TiedToVolume::Known(_) => BackupStatus::None,
        TiedToVolume::UnknownDriver(_) | TiedToVolume::NoDriver => BackupStatus::Likely,
    };
    (status, tie.to_string())
}

/// Returns the reason that nothing can be restored from a Backup, if there is one.
pub(super) fn unusable(backup: &Custom, now: Time) -> Option<String> {
    match phase(backup) {
        _ if backup.meta.deleting.is_some() => Some("is being deleted".into()),
        _ if expired(backup, now) => Some("has expired".into()),
        "Completed" | "PartiallyFailed" => None,
        "" => Some("has not started".into()),
        phase => Some(format!("is {phase}")),
    }
}
