//! The volumes that the rollback of a guest resets, and whether its backup holds each of them.
//!
//! The planner judges by the inventory. The preflight judges again, once it has read
//! which volumes the snapshot and the backup have.

use crate::{
    domain::{
        Archive, Backup, BackupGap, Guest, GuestBackup, GuestVolume, PveState, Snapshot, Text,
        counted, join_truncated,
    },
    gate::{DataAtRisk, ImpactLevel, ImpactLine, OperationPlan, Target},
};

/// The types of storage that roll back only to the newest snapshot.
const ZFS: [&str; 2] = ["zfspool", "zfs"];
/// The maximum number of snapshots that a refusal names.
const MAX_NAMES: usize = 3;

/// What the inventory knows about the rollback of one guest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gate) struct RollbackFacts {
    /// The guest's volumes; `None` if its configuration could not be read.
    volumes: Option<Vec<GuestVolume>>,
    /// The IDs of the attached volumes that are on ZFS.
    on_zfs: Vec<Text>,
    newer_snapshots: Vec<Text>,
    has_backup: bool,
    /// The volume ID of its newest usable backup.
    pub archive: Option<String>,
    /// Whether the inventory calls for the override.
    is_assumed_unsaved: bool,
    verdict: Verdict,
}

/// The volumes of the snapshot.
pub(in crate::gate) enum SnapshotVolumes {
    /// They were not read yet, so it is taken to have the attached volumes.
    NotRead,
    /// It may have any volume, including those that were detached since.
    Unreadable,
    Known(Vec<GuestVolume>),
}

/// The result of comparing the volumes that are reset with the backup.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Verdict {
    lines: Vec<(ImpactLevel, String)>,
    is_unsaved: bool,
    /// Whether a new backup would hold something that is not saved now.
    wants_backup: bool,
}

impl RollbackFacts {
    pub(in crate::gate) fn new(state: &PveState, guest: &Guest, snapshot: &Snapshot) -> Self {
        let volumes = guest.volumes();
        let is_on_zfs = |volume: &&GuestVolume| {
            let mut storages = state.storages.iter();
            storages.any(|storage| {
                volume.storage() == Some(&*storage.name) && ZFS.contains(&&*storage.kind)
            })
        };
        let attached = volumes.iter().filter(|volume| volume.is_attached());
        let on_zfs = attached
            .filter(is_on_zfs)
            .map(|volume| volume.id.clone())
            .collect();
        let newer = guest.snapshots_after(snapshot);
        let backup = guest.newest_usable();
        Self {
            volumes: (!guest.config.is_empty()).then_some(volumes),
            on_zfs,
            newer_snapshots: newer.iter().map(|newer| newer.name.clone()).collect(),
            has_backup: matches!(guest.backup_status(), GuestBackup::Usable(_)),
            archive: backup.map(Backup::volume_id),
            is_assumed_unsaved: false,
            verdict: Verdict::default(),
        }
    }

    fn volumes(&self) -> &[GuestVolume] {
        self.volumes.as_deref().unwrap_or_default()
    }

    /// The volumes that the rollback resets, as the guest has them now.
    fn reset<'a>(&'a self, snapshot: &'a SnapshotVolumes) -> Vec<&'a GuestVolume> {
        let current = self.volumes().iter();
        let mut reset: Vec<&GuestVolume> = match snapshot {
            SnapshotVolumes::NotRead => current.filter(|volume| volume.is_attached()).collect(),
            SnapshotVolumes::Unreadable => current.collect(),
            SnapshotVolumes::Known(volumes) => volumes
                .iter()
                .map(|then| {
                    let now = current.clone().find(|now| now.id == then.id);
                    now.unwrap_or(then)
                })
                .collect(),
        };
        reset.retain(|volume| volume.storage().is_some());
        reset
    }

    /// Whether it has to be read which volumes the backup holds.
    pub(in crate::gate) fn depends_on_archive(&self, snapshot: &SnapshotVolumes) -> bool {
        self.has_backup && self.reset(snapshot).iter().any(|volume| !volume.is_root())
    }

    /// Whether ZFS may refuse the rollback.
    pub(in crate::gate) const fn may_be_blocked(&self) -> bool {
        !self.newer_snapshots.is_empty() && !self.on_zfs.is_empty()
    }

    /// Returns the reason why ZFS is certain to refuse the rollback.
    pub(in crate::gate) fn obstacle(&self, snapshot: &SnapshotVolumes) -> Option<String> {
        let reset = self.reset(snapshot);
        let is_on_zfs = |volume: &GuestVolume| self.on_zfs.contains(&volume.id);
        // any volume but the root may be newer than the snapshot
        let is_certain = matches!(snapshot, SnapshotVolumes::Known(_))
            || reset.iter().all(|volume| is_on_zfs(volume));
        let mut reset = reset.into_iter();
        let volume = reset.find(|volume| is_on_zfs(volume) && (is_certain || volume.is_root()))?;
        let newer = &self.newer_snapshots;
        (!newer.is_empty()).then(|| {
            format!(
                "{} is on ZFS, which rolls back only to the newest snapshot: first delete {} ({})",
                volume.key,
                counted(newer.len(), "newer snapshot"),
                join_truncated(newer, MAX_NAMES)
            )
        })
    }

    fn judge(&self, guest: &str, snapshot: &SnapshotVolumes, archive: &Archive) -> Verdict {
        let mut verdict = Verdict {
            lines: Vec::new(),
            is_unsaved: !self.has_backup,
            wants_backup: !self.has_backup,
        };
        for volume in self.reset(snapshot) {
            let Some(gap) = volume.gap(archive) else {
                continue;
            };
            verdict.is_unsaved = true;
            verdict.wants_backup |= volume.exclusion.is_none();
            let level = match gap {
                BackupGap::ArchiveUnreadable => ImpactLevel::Unknown,
                _ => ImpactLevel::Loss,
            };
            let resets = match snapshot {
                SnapshotVolumes::Unreadable if !volume.is_attached() => "may reset",
                _ => "resets",
            };
            let text = format!("the rollback {resets} {volume} of {guest}, which {gap}");
            verdict.lines.push((level, text));
        }
        match snapshot {
            SnapshotVolumes::Known(volumes) => {
                let is_new = |now: &&GuestVolume| volumes.iter().all(|then| then.id != now.id);
                let attached = self.volumes().iter().filter(|volume| volume.is_attached());
                verdict.lines.extend(attached.filter(is_new).map(|volume| {
                    let text = format!(
                        "{volume} of {guest} is not in the snapshot: it is detached, and keeps its data"
                    );
                    (ImpactLevel::Caution, text)
                }));
            }
            _ if self.volumes.is_none() => {
                verdict.is_unsaved = true;
                let text =
                    format!("the volumes of {guest} could not be read, so no backup is proven");
                verdict.lines.push((ImpactLevel::Unknown, text));
            }
            _ => {}
        }
        verdict
    }
}

impl OperationPlan {
    fn rollbacks(&self) -> impl Iterator<Item = &RollbackFacts> {
        self.guests.iter().flat_map(|terms| &terms.rollback)
    }

    pub(in crate::gate) fn rollback_of(&self, target: &Target) -> Option<&RollbackFacts> {
        self.guest_terms(target)?.rollback.as_ref()
    }

    /// Decides whether the rollback of a guest needs the override, and names the volumes for which it
    /// does. This replaces an earlier decision and its lines.
    pub(in crate::gate) fn judge_rollback(
        &mut self,
        target: &Target,
        snapshot: &SnapshotVolumes,
        archive: &Archive,
    ) {
        let terms = self.guest_terms_mut(target);
        let Some(facts) = terms.and_then(|terms| terms.rollback.as_mut()) else {
            return;
        };
        let verdict = facts.judge(&target.title, snapshot, archive);
        if matches!(snapshot, SnapshotVolumes::NotRead) {
            facts.is_assumed_unsaved = verdict.is_unsaved;
        }
        let lines = verdict.lines.clone();
        let earlier = std::mem::replace(&mut facts.verdict, verdict).lines;
        self.impact
            .retain(|line| earlier.iter().all(|(_, text)| *text != line.text));
        let lines = lines.into_iter();
        self.impact
            .extend(lines.map(|(level, text)| ImpactLine::new(level, text)));
        let is_unsaved = self.rollbacks().any(|facts| facts.verdict.is_unsaved);
        self.unsaved = if is_unsaved {
            DataAtRisk::Lost
        } else {
            DataAtRisk::Nothing
        };
    }

    /// Whether a new backup of a guest would hold data for which its rollback needs the override.
    pub(in crate::gate) fn wants_backup_of(&self, target: &Target) -> bool {
        self.rollback_of(target)
            .is_some_and(|facts| facts.verdict.wants_backup)
    }
}
