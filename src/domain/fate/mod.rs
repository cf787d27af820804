//! What Argo CD does to one object. This is the only place that knows the options which decide that.
//!
//! [`fate`] follows Argo CD 3.1 to 3.4. Its cases are in `tests/fixtures/sync/fates.yaml`, which a test also
//! gives to the real Argo CD.

mod app_sync;
mod difference;
mod options;
mod policy;
#[cfg(test)]
mod tests;

use super::installation::Release;

pub(crate) use self::{
    app_sync::{AppSync, IgnoredChange},
    difference::is_in_sync,
    options::{ObjectOptions, Role, SYNC_OPTIONS, is_skipped},
    policy::{APP_FINALIZER, Step, SyncFlags, SyncPolicy, cascades},
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Fate {
    /// It is created, or updated in place.
    Applied,
    /// It is deleted, and then created from its manifest.
    Recreated(Recreation),
    Pruned,
    /// It is deleted with its Application.
    Cascaded,
    /// Nothing is done to it.
    Left(LeftBecause),
    /// It is deleted once somebody agrees.
    AwaitingConfirmation(Confirmation),
    Unknown,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Recreation {
    /// It has both `Force` and `Replace`.
    Replaced,
    /// It has `Force`, so it is recreated if the server refuses the patch.
    IfPatchFails,
    /// Argo CD deletes a hook before it runs it again.
    Hook,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LeftBecause {
    /// The cluster does not have it.
    Absent,
    /// The sync does not prune.
    NoPruning,
    /// It has `Prune=false` or `Delete=false`, or is of a kind that stays.
    OwnOption,
    /// Its Application has that option.
    ApplicationOption,
    /// Its Application is deleted without the finalizer.
    NoCascade,
    /// Argo CD does not compare it: it is a hook, or has `hook: Skip`.
    NotCompared,
    /// Its manifest is the same, and is not applied again.
    Unchanged,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Confirmation {
    /// `Prune=confirm` or `Delete=confirm`.
    Approval,
    /// Without `allowEmpty`, auto-sync refuses to prune everything.
    ManualSync,
}

/// What Git has for an object.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Desired<'a> {
    /// A manifest that differs from the live object, or may.
    Changed(&'a ObjectOptions),
    Same(&'a ObjectOptions),
    Removed,
    /// The part of the Application that has it was not rendered.
    Unknown,
}

impl Fate {
    /// Whether the object is certain to be gone afterwards.
    pub(crate) const fn is_deletion(self) -> bool {
        matches!(self, Self::Pruned | Self::Cascaded)
    }

    /// Whether the live object is deleted, or may be, without a further step.
    pub(crate) const fn may_delete(self) -> bool {
        match self {
            Self::Pruned | Self::Cascaded | Self::Recreated(_) | Self::Unknown => true,
            Self::Applied | Self::Left(_) | Self::AwaitingConfirmation(_) => false,
        }
    }

    /// Whether it is deleted, or may be, if every confirmation is given.
    pub(crate) const fn may_delete_when_confirmed(self) -> bool {
        self.may_delete() || matches!(self, Self::AwaitingConfirmation(_))
    }
}

/// Returns the fate of an object. `live` is `None` if the cluster does not have it.
pub(crate) fn fate(
    policy: &SyncPolicy,
    live: Option<&ObjectOptions>,
    desired: Desired<'_>,
) -> Fate {
    let flags = match policy.step {
        Step::Sync(flags) => flags,
        Step::Deletion { cascades } => return in_deletion(policy, live, cascades),
    };
    let Some(live) = live else {
        return without_live_object(desired);
    };
    let (manifest, is_changed) = match desired {
        Desired::Changed(manifest) => (manifest, true),
        Desired::Same(manifest) => (manifest, false),
        Desired::Removed => return without_manifest(policy, flags, live),
        Desired::Unknown => {
            let if_removed = without_manifest(policy, flags, live);
            let if_changed = with_manifest(policy, flags, live, live, true);
            return if if_removed.may_delete() || if_changed.may_delete() {
                Fate::Unknown
            } else {
                if_changed
            };
        }
    };
    match manifest.role {
        Role::Resource => with_manifest(policy, flags, live, manifest, is_changed),
        Role::Skipped => Fate::Left(LeftBecause::NotCompared),
        Role::Hook { is_recreated: true } => Fate::Recreated(Recreation::Hook),
        // Such a manifest does not count as one for the live object.
        Role::Hook {
            is_recreated: false,
        }
        | Role::Unused => without_manifest(policy, flags, live),
    }
}

/// Returns the fate under several policies, any of which may act first. A deletion wins over the last one's result.
pub(crate) fn fate_under(
    policies: &[SyncPolicy],
    live: Option<&ObjectOptions>,
    desired: Desired<'_>,
) -> Fate {
    let fates: Vec<Fate> = policies
        .iter()
        .map(|policy| fate(policy, live, desired))
        .collect();
    let certain = fates.iter().find(|fate| fate.is_deletion());
    let worst = certain
        .or_else(|| fates.iter().find(|fate| fate.may_delete()))
        .or(fates.last());
    worst.copied().unwrap_or(Fate::Left(LeftBecause::NoCascade))
}

const fn without_live_object(desired: Desired<'_>) -> Fate {
    match desired {
        Desired::Changed(manifest) | Desired::Same(manifest) => match manifest.role {
            Role::Resource | Role::Hook { .. } => Fate::Applied,
            Role::Skipped | Role::Unused => Fate::Left(LeftBecause::NotCompared),
        },
        Desired::Removed | Desired::Unknown => Fate::Left(LeftBecause::Absent),
    }
}

/// `Force` and `Replace` count on the manifest and, in a recent Argo CD, on the live object. On the Application, only `Replace` does.
fn with_manifest(
    policy: &SyncPolicy,
    flags: SyncFlags,
    live: &ObjectOptions,
    manifest: &ObjectOptions,
    is_changed: bool,
) -> Fate {
    if !is_changed && policy.option("ApplyOutOfSyncOnly") == Some("true") {
        return Fate::Left(LeftBecause::Unchanged);
    }
    let by_options_of = |objects: &[&ObjectOptions]| {
        let has = |name| objects.iter().any(|one| one.option(name) == Some("true"));
        let is_forced = flags.force || has("Force");
        let is_replaced =
            flags.replace || has("Replace") || policy.option("Replace") == Some("true");
        match (is_forced, is_replaced) {
            (true, true) if !live.has_contents() => Fate::Recreated(Recreation::Replaced),
            (true, false) if is_changed => Fate::Recreated(Recreation::IfPatchFails),
            (true | false, _) => Fate::Applied,
        }
    };
    let older = by_options_of(&[manifest]);
    let newer = by_options_of(&[live, manifest]);
    match policy.is_at_least(Release::READS_LIVE_OPTIONS) {
        Some(false) => older,
        None if older != newer && newer == Fate::Recreated(Recreation::Replaced) => Fate::Unknown,
        Some(true) | None => newer,
    }
}

fn without_manifest(policy: &SyncPolicy, flags: SyncFlags, live: &ObjectOptions) -> Fate {
    if !matches!(live.role, Role::Resource | Role::Skipped) {
        return Fate::Left(LeftBecause::NotCompared);
    }
    if !flags.prune {
        return Fate::Left(LeftBecause::NoPruning);
    }
    let pruned = if policy.is_refused_as_empty {
        Fate::AwaitingConfirmation(Confirmation::ManualSync)
    } else {
        Fate::Pruned
    };
    by_option("Prune", policy, live).unwrap_or(pruned)
}

/// `Prune=false` is no protection here.
fn in_deletion(policy: &SyncPolicy, live: Option<&ObjectOptions>, cascades: bool) -> Fate {
    match live {
        None => Fate::Left(LeftBecause::Absent),
        Some(_) if !cascades => Fate::Left(LeftBecause::NoCascade),
        Some(live) if live.outlives_application() => Fate::Left(LeftBecause::OwnOption),
        Some(live) => by_option("Delete", policy, live).unwrap_or(Fate::Cascaded),
    }
}

/// Returns the fate if the option `Prune` or `Delete` holds the object back. Its own value wins.
fn by_option(name: &str, policy: &SyncPolicy, live: &ObjectOptions) -> Option<Fate> {
    let held_back = |value, reason| match value {
        "false" => Some(Fate::Left(reason)),
        "confirm" => Some(Fate::AwaitingConfirmation(Confirmation::Approval)),
        _ => None,
    };
    if let Some(own) = live.option(name) {
        return held_back(own, LeftBecause::OwnOption);
    }
    let fate = held_back(policy.option(name)?, LeftBecause::ApplicationOption)?;
    match policy.is_at_least(Release::READS_APP_OPTIONS) {
        Some(true) => Some(fate),
        Some(false) => None,
        None => Some(Fate::Unknown),
    }
}
