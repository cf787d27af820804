//! The rules for which volumes are kept. The planner and the gate use the same ones.

pub(crate) mod class;
pub(crate) mod note;
pub(crate) mod protection;
pub(super) mod temporary;

use std::fmt;

use crate::{
    domain::{Claim, CompactSort, Key, Kind, Meta, Object, Profile, Time, Volume},
    insight::volumes::backup::{BackupStatus, Backups, Coverage},
    inventory::{Exclusions, Inventory, Supplement},
    text::glob_matches,
};

use note::UseNote;
pub(crate) use temporary::{former_temporary_use, temporary_use};

pub(crate) const RETAIN: &str = "Retain";
/// The annotation with the reclaim policy that a PV had before it was kept.
pub(crate) const KEPT_FROM: &str = "redbutton.io/kept-from";
/// The annotation or label that excludes a PVC or a PV if it is `false`.
pub(crate) const KEEP: &str = "redbutton.io/keep";
/// The annotation of a PV with the UID of its PVC, if that is temporary or excluded. The guard reads it.
pub(crate) const LEFT_ALONE: &str = "redbutton.io/left-alone";
/// The annotation with a PV's own name, with which the guard lets it lose Retain.
pub(crate) const FREE: &str = "redbutton.io/free";
/// The annotation that names the provisioner of a PV, which also deletes it.
pub(crate) const PROVISIONED_BY: &str = "pv.kubernetes.io/provisioned-by";

/// The reason why the reclaim policy of a bound volume is not changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum LeftAlone {
    /// It lasts only as long as this use of it.
    Temporary(String),
    /// The user has excluded it in this way.
    Excluded(&'static str),
    /// The Argo CD Application of this name manages the PV, and would revert the change.
    InGit(String),
}

impl fmt::Display for LeftAlone {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Temporary(purpose) => write!(f, "it is {purpose}"),
            Self::Excluded(how) => write!(f, "it is excluded by {how}"),
            Self::InGit(app) => write!(f, "Argo CD app {app} manages its PV"),
        }
    }
}

/// Whether a PV outlives its PVC as it is.
pub(crate) fn is_kept(pv: &Volume) -> bool {
    &*pv.reclaim == RETAIN
}

/// Whether a PV belongs to a PVC. A new one names its PVC before its phase says so.
pub(crate) fn is_bound(pv: &Volume) -> bool {
    match (&*pv.phase, &pv.claim) {
        (_, None) | ("Released" | "Failed", _) => false,
        (phase, Some((_, uid))) => phase == "Bound" || !uid.is_empty(),
    }
}

/// The PVC that a PV is bound to.
pub(crate) fn bound_pvc<'a>(inventory: &'a Inventory, pv: &Volume) -> Option<&'a Claim> {
    if !is_bound(pv) {
        return None;
    }
    let (key, uid) = pv.claim.as_ref()?;
    let pvc = inventory.claims.get(key)?;
    (uid.is_empty() || pvc.meta.uid.is_empty() || *uid == pvc.meta.uid).then_some(&**pvc)
}

/// The Argo CD Application whose tracking mark a PV has.
pub(crate) fn managing_app(pv: &Meta) -> Option<&str> {
    // Helm and provisioners set the label that Argo CD 2 tracks by, too
    let is_from_elsewhere = ["meta.helm.sh/release-name", PROVISIONED_BY]
        .iter()
        .any(|key| pv.annotations.get(key).is_some());
    if is_from_elsewhere {
        return pv.tracking_app();
    }
    let label = pv.labels.get("app.kubernetes.io/instance");
    pv.tracking_app().or(label.map(|app| &**app))
}

pub(super) fn opts_out(meta: &Meta) -> bool {
    meta.annotations.is(KEEP, "false") || meta.labels.is(KEEP, "false")
}

/// Whether the use of a PV is to be noted on it. One that someone made by hand with Retain is never
/// written to.
pub(crate) fn lacks_note(pv: &Volume) -> bool {
    let annotations = &pv.meta.annotations;
    (annotations.has(PROVISIONED_BY) || annotations.has(KEPT_FROM))
        && UseNote::of_last_pvc(pv).is_none()
}

/// Returns why the gate does not set Retain on a bound PV, if it does not.
pub(crate) fn why_left_alone(
    pv: &Volume,
    pvc: &Claim,
    exclusions: &Exclusions,
) -> Option<LeftAlone> {
    if let Some(purpose) = temporary_use(pvc) {
        Some(LeftAlone::Temporary(purpose))
    } else if opts_out(&pv.meta) || opts_out(&pvc.meta) {
        Some(LeftAlone::Excluded("redbutton.io/keep=false"))
    } else if is_configured_out(pv, &pvc.meta.key, exclusions) {
        Some(LeftAlone::Excluded("the configuration"))
    } else {
        managing_app(&pv.meta).map(|app| LeftAlone::InGit(app.into()))
    }
}

/// Whether the configuration excludes a PV or its PVC.
pub(super) fn is_configured_out(pv: &Volume, pvc: &Key, exclusions: &Exclusions) -> bool {
    let matches = |patterns: &[String], text: &str| {
        patterns.iter().any(|pattern| glob_matches(pattern, text))
    };
    matches(&exclusions.pvcs, &pvc.to_string()) || matches(&exclusions.classes, &pv.class)
}

/// The bound volumes of a cluster, by whether they are kept.
#[derive(Default)]
pub(crate) struct BoundVolumes<'a> {
    /// Those with the reclaim policy Retain.
    pub kept: Vec<&'a Volume>,
    /// Those that keeping sets to Retain.
    pub to_keep: Vec<(&'a Volume, &'a Claim)>,
    pub left_alone: Vec<(&'a Volume, &'a Claim, LeftAlone)>,
}

impl<'a> BoundVolumes<'a> {
    pub(crate) fn of(inventory: &'a Inventory) -> Self {
        let mut found = Self::default();
        for pv in inventory.volumes.iter().filter(|pv| is_bound(pv)) {
            if is_kept(pv) {
                found.kept.push(pv);
            } else if let Some(pvc) = bound_pvc(inventory, pv) {
                match why_left_alone(pv, pvc, &inventory.keeping().exclusions) {
                    None => found.to_keep.push((pv, pvc)),
                    Some(reason) => found.left_alone.push((pv, pvc, reason)),
                }
            }
        }
        found
            .to_keep
            .compact_sort_by(|(_, a), (_, b)| a.meta.key.cmp(&b.meta.key));
        found
    }

    /// The PVs with Retain, such as from their class, on which their PVC is not noted yet.
    pub(crate) fn to_note(&self, inventory: &Inventory) -> impl Iterator<Item = &'a Volume> {
        self.kept.iter().copied().filter(|pv| {
            let reason = |pvc| why_left_alone(pv, pvc, &inventory.keeping().exclusions);
            if !lacks_note(pv) {
                return false;
            }
            let reason = bound_pvc(inventory, pv).map(reason);
            matches!(reason, Some(None | Some(LeftAlone::Temporary(_))))
        })
    }

    /// The PVs that lack [`LEFT_ALONE`], although only their PVC shows that they are.
    pub(crate) fn to_mark(&self) -> impl Iterator<Item = &'a Volume> {
        let left_alone = self.left_alone.iter();
        let unmarked = left_alone.filter(|(pv, pvc, reason)| {
            (matches!(reason, LeftAlone::Temporary(_)) || opts_out(&pvc.meta))
                && !pv.meta.annotations.is(LEFT_ALONE, &pvc.meta.uid)
        });
        unmarked.map(|(pv, ..)| *pv)
    }

    /// The PVCs whose volumes should be kept, and are not.
    pub(crate) fn exposed(&self) -> impl Iterator<Item = &'a Claim> {
        let left_alone = self.left_alone.iter();
        let in_git = left_alone.filter(|(.., reason)| matches!(reason, LeftAlone::InGit(_)));
        let to_keep = self.to_keep.iter().map(|(_, pvc)| *pvc);
        to_keep.chain(in_git.map(|(_, pvc, _)| *pvc))
    }
}

/// Checks whether the data of a Released PV is in a backup of its former PVC. A copy that was taken
/// after the release may be that of another PVC with the same name, and does not count.
pub(crate) fn former_backup(
    inventory: &Inventory,
    pv: &Volume,
    profile: &Profile,
    now: Time,
) -> Coverage {
    let (Some((key, uid)), Some(released)) = (&pv.claim, pv.phase_since) else {
        let reason = "the PV does not say which PVC it had, or until when";
        return Coverage::new(BackupStatus::Unknown, reason);
    };
    let mut pvc = Claim {
        class: Some(pv.class.clone()),
        capacity: pv.capacity,
        volume_mode: pv.volume_mode.clone(),
        volume: pv.meta.name().clone(),
        ..Claim::default()
    };
    (pvc.meta.key, pvc.meta.uid, pvc.meta.created) = (key.clone(), uid.clone(), pv.meta.created);
    let mut former = Supplement::default();
    former.objects.push(Object::Claim(pvc.clone().into()));
    let inventory = inventory.with_supplement(&former);
    let is_later = |at: Time| at.as_second() > released.as_second();
    let is_later_snapshot = |snapshot: &Key| {
        let snapshots = inventory.custom(Kind::VolumeSnapshot.as_str());
        let snapshot = snapshots.and_then(|all| all.get(snapshot));
        snapshot.is_some_and(|snapshot| snapshot.meta.created.time().is_some_and(is_later))
    };
    let backups = Backups::new(&inventory, profile.backup_max_age_days, now);
    let own = backups.check_after(&pvc, &is_later_snapshot);
    let found = match own.status {
        BackupStatus::Proven => own,
        _ => backups.check_after(&pvc, &|_| false),
    };
    match &found.source {
        Some((at, name)) if is_later(*at) => Coverage::new(
            BackupStatus::None,
            format!("{name} was taken after the PV was released"),
        ),
        _ => found,
    }
}
