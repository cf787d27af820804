//! Options of an Argo CD sync.

use super::tier::Tier;

/// The options of a sync.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct SyncOptions {
    /// Apply nothing.
    pub dry_run: bool,
    /// Delete resources that are no longer in Git.
    pub prune: bool,
    /// Delete and recreate resources that cannot be patched.
    pub force: bool,
    /// Replace objects instead of patching them.
    pub replace: bool,
}

impl SyncOptions {
    /// A plain sync.
    pub(in crate::gate) const APPLY: Self = Self {
        dry_run: false,
        prune: false,
        force: false,
        replace: false,
    };

    /// Its tier. Options that can delete resources are destructive.
    pub const fn tier(self) -> Tier {
        if self.dry_run {
            Tier::Nudge
        } else if self.prune || self.force || self.replace {
            Tier::Destroy
        } else {
            Tier::Disrupt
        }
    }

    /// The options as flags of `argocd app sync`, each after a space.
    pub(in crate::gate) fn flags(self) -> String {
        [
            (self.dry_run, " --dry-run"),
            (self.prune, " --prune"),
            (self.force, " --force"),
            (self.replace, " --replace"),
        ]
        .into_iter()
        .filter_map(|(on, flag)| on.then_some(flag))
        .collect()
    }
}
