//! Options of an Argo CD sync.

use super::tier::Tier;

/// How a sync is done.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub struct SyncOptions {
    /// Only try it.
    pub dry_run: bool,
    /// Delete what Git no longer names.
    pub prune: bool,
    /// Delete and make anew what cannot be patched.
    pub force: bool,
    /// Replace objects instead of patching them.
    pub replace: bool,
}

impl SyncOptions {
    /// A plain sync.
    pub(in crate::redbutton) const APPLY: Self = Self {
        dry_run: false,
        prune: false,
        force: false,
        replace: false,
    };

    /// Risk: what is deleted on the way is lost.
    #[must_use]
    pub const fn tier(self) -> Tier {
        if self.dry_run {
            Tier::Nudge
        } else if self.prune || self.force || self.replace {
            Tier::Destroy
        } else {
            Tier::Disrupt
        }
    }

    /// The flags of the command, each with a blank before it.
    pub(in crate::redbutton) fn flags(self) -> String {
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
