//! The volumes that the rollback of a guest resets, and whether its backup holds each of them.
//!
//! The planner judges by the inventory. The preflight judges again, once it has read
//! which volumes the snapshot and the backup have.

use crate::{
    domain::{
        Archive, Backup, BackupGap, Guest, GuestBackup, GuestIdentity, GuestVolume, PveState,
        PveStorage, Snapshot, Text, counted, join_truncated,
    },
    gate::{DataAtRisk, ImpactLevel, ImpactLine, OperationPlan, Target},
};

/// The maximum number of snapshots that a refusal names.
const MAX_NAMES: usize = 3;

/// What the inventory knows about the rollback of one guest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::gate) struct RollbackFacts {
    /// The guest's volumes; `None` if its configuration could not be read.
    volumes: Option<Vec<GuestVolume>>,
    /// The attached volumes whose storage rolls back only to the newest snapshot: the ID of each, and
    /// what that storage is.
    restricted: Vec<(Text, &'static str)>,
    newer_snapshots: Vec<Text>,
    has_backup: bool,
    /// The volume ID of its newest usable backup.
    pub archive: Option<String>,
    identity: GuestIdentity,
    origin: Origin,
    verdict: Verdict,
}

/// Which guest the backup was made of. Another may have had the same ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Origin {
    Own,
    /// Its configuration was not read, or has nothing to compare.
    Unproven,
    Other,
}

/// Describes a storage that rolls back only to the newest snapshot. Plain LVM has snapshots only as
/// a chain.
fn restriction(storage: &PveStorage) -> Option<&'static str> {
    match &*storage.kind {
        "zfspool" | "zfs" => Some("ZFS"),
        kind if kind == "lvm" || storage.chains_snapshots => {
            Some("a storage with snapshot-as-volume-chain")
        }
        _ => None,
    }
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
        let restrict = |volume: &GuestVolume| {
            let mut storages = state.storages.iter();
            let storage = storages.find(|storage| volume.storage() == Some(&*storage.name))?;
            Some((volume.id.clone(), restriction(storage)?))
        };
        let attached = volumes.iter().filter(|volume| volume.is_attached());
        let restricted = attached.filter_map(restrict).collect();
        let newer = guest.snapshots_after(snapshot);
        let backup = guest.newest_usable();
        Self {
            volumes: (!guest.config.is_empty()).then_some(volumes),
            restricted,
            newer_snapshots: newer.iter().map(|newer| newer.name.clone()).collect(),
            has_backup: matches!(guest.backup_status(), GuestBackup::Usable(_)),
            archive: backup.map(Backup::volume_id),
            identity: guest.identity(),
            origin: match guest.backup_status() {
                GuestBackup::Usable(at) if guest.existed_at(at) => Origin::Own,
                _ => Origin::Unproven,
            },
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

    /// Whether the configuration in the backup has to be read, for its guest or for its volumes.
    pub(in crate::gate) fn depends_on_archive(&self, snapshot: &SnapshotVolumes) -> bool {
        let has_more = || self.reset(snapshot).iter().any(|volume| !volume.is_root());
        self.has_backup && (self.origin != Origin::Own || has_more())
    }

    /// Whether a storage may refuse the rollback.
    pub(in crate::gate) const fn may_be_blocked(&self) -> bool {
        !self.newer_snapshots.is_empty() && !self.restricted.is_empty()
    }

    /// Returns the reason why a storage is certain to refuse the rollback.
    pub(in crate::gate) fn obstacle(&self, snapshot: &SnapshotVolumes) -> Option<String> {
        let reset = self.reset(snapshot);
        let storage_of = |volume: &GuestVolume| {
            let (_, storage) = self.restricted.iter().find(|(id, _)| *id == volume.id)?;
            Some(*storage)
        };
        // any volume but the root may be newer than the snapshot
        let is_certain = matches!(snapshot, SnapshotVolumes::Known(_))
            || reset.iter().all(|volume| storage_of(volume).is_some());
        let mut reset = reset
            .into_iter()
            .filter(|volume| is_certain || volume.is_root());
        let (volume, storage) = reset.find_map(|volume| Some((volume, storage_of(volume)?)))?;
        let newer = &self.newer_snapshots;
        (!newer.is_empty()).then(|| {
            format!(
                "{} is on {storage}, which rolls back only to the newest snapshot: first delete {} ({})",
                volume.key,
                counted(newer.len(), "newer snapshot"),
                join_truncated(newer, MAX_NAMES)
            )
        })
    }

    fn judge(&self, guest: &str, snapshot: &SnapshotVolumes, archive: &Archive) -> Verdict {
        let doubt = match self.origin {
            _ if !self.has_backup => None,
            Origin::Own => None,
            Origin::Unproven => Some((
                ImpactLevel::Unknown,
                format!(
                    "the last backup of {guest} is older than its snapshots, and not proven to be of this guest"
                ),
            )),
            Origin::Other => Some((
                ImpactLevel::Loss,
                format!(
                    "the last backup of {guest} does not count: it has other MAC addresses, so it seems to be of an earlier guest with the same ID"
                ),
            )),
        };
        let lacks_backup = !self.has_backup || doubt.is_some();
        let mut verdict = Verdict {
            lines: Vec::from_iter(doubt),
            is_unsaved: lacks_backup,
            wants_backup: lacks_backup,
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

    /// Compares a guest with the configuration file in its last backup, unless that is proven to be
    /// its own.
    pub(in crate::gate) fn compare_backup(&mut self, target: &Target, file: &str) {
        let terms = self.guest_terms_mut(target);
        if let Some(facts) = terms.and_then(|terms| terms.rollback.as_mut())
            && facts.origin != Origin::Own
        {
            facts.origin = match facts.identity.matches(&GuestIdentity::in_file(file)) {
                Some(true) => Origin::Own,
                Some(false) => Origin::Other,
                None => Origin::Unproven,
            };
        }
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
