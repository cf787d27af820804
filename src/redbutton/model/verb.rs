//! What can be done, and to what.

use super::{
    spec::{Completion, Condition, Request},
    tier::Tier,
};
use crate::{
    domain::{Quantity, Time},
    redbutton::SyncOptions,
};

/// Bytes of a Gi.
pub(in crate::redbutton) const GIB: i64 = 1 << 30;

/// Something that can be done to an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(test, derive(strum::EnumCount))]
pub enum Verb {
    /// Ask Argo CD to compare again.
    Refresh,
    /// The same without its cache of manifests.
    HardRefresh,
    /// Ask Argo CD to bring what Git says.
    Sync(SyncOptions),
    /// Ask Argo CD to end the operation that runs.
    Terminate,
    /// Bring back what was deployed under this number of the history.
    Rollback(i64),
    /// Switch automatic sync on or off.
    AutoSync(bool),
    /// Replace all pods one after the other.
    Restart,
    /// Another number of pods.
    Scale(i32),
    /// Take a pod away; its controller makes a new one.
    DeletePod,
    /// Ask a pod to go, as a drain does: disruption budgets are kept.
    Evict,
    /// No new pods on a node.
    Cordon,
    /// New pods on a node again.
    Uncordon,
    /// Cordon, and ask every pod to go.
    Drain,
    /// Take a claim away.
    DeleteClaim,
    /// Take a volume away.
    DeleteVolume,
    /// Take a Job and its pods away.
    DeleteJob,
    /// Make a claim larger, to so many GiB.
    Expand(u32),
    /// Run a CronJob once, now.
    Trigger,
    /// Hold a CronJob back.
    Suspend,
    /// Let a CronJob run again.
    Resume,
    /// Boot a machine.
    Start,
    /// Shut a machine down.
    Stop,
    /// Ask a guest of Proxmox VE to shut down; [`Verb::Stop`] cuts it off.
    Shutdown,
    /// Keep a guest's disks as they are, under a name that has this second in it.
    Snapshot(i64),
    /// Bring a guest's disks back to the snapshot that was taken in this second.
    RestoreSnapshot(i64),
    /// Give up the snapshot that was taken in this second.
    DropSnapshot(i64),
    /// Take a guest and its disks away: never from here.
    DestroyGuest,
    /// Shut a machine down and boot it again.
    RestartMachine,
    /// Freeze a guest.
    Pause,
    /// Let a frozen guest go on.
    Unpause,
    /// Move a running machine to another node.
    Migrate,
    /// Let Argo CD delete what waits for a confirmation.
    ApproveDeletion,
    /// Take finalizers off an object that is being deleted: the one at this place of several, or all.
    RemoveFinalizers(Option<usize>),
    /// Take away anything else, which is only ever typed: with what it has made, or alone.
    Delete {
        /// What it has made stays.
        alone: bool,
    },
}

impl Verb {
    /// Whether it is the same but for a number or an option.
    #[must_use]
    pub fn is_like(self, other: Self) -> bool {
        std::mem::discriminant(&self) == std::mem::discriminant(&other)
    }

    /// Whether the object is gone afterwards.
    #[must_use]
    pub const fn takes_away(self) -> bool {
        matches!(self.spec().completion, Completion::Object(Condition::Gone))
    }

    /// Whether Argo CD performs it on one of its Applications.
    #[must_use]
    pub const fn is_of_apps(self) -> bool {
        matches!(self.spec().request, Request::ArgoCd)
    }

    /// Its lowest tier. The plan may raise it.
    #[must_use]
    pub const fn tier(self) -> Tier {
        self.spec().tier
    }

    /// Its name in the configuration, where its tier may be raised.
    #[must_use]
    pub const fn name(self) -> &'static str {
        self.spec().name
    }

    /// Its words in a menu.
    #[must_use]
    pub fn words(self) -> String {
        match self {
            Self::Refresh => "refresh".into(),
            Self::HardRefresh => "hard refresh".into(),
            Self::Sync(options) if options.dry_run => "dry-run a sync".into(),
            Self::Sync(_) => "sync".into(),
            Self::Terminate => "terminate the operation".into(),
            Self::Rollback(id) => format!("roll back to {id}"),
            Self::AutoSync(true) => "switch auto-sync on".into(),
            Self::AutoSync(false) => "switch auto-sync off".into(),
            Self::Restart => "restart the rollout".into(),
            Self::Scale(replicas) => format!("scale to {replicas}"),
            Self::DeletePod => "delete the pod".into(),
            Self::Evict => "evict the pod".into(),
            Self::Cordon => "cordon".into(),
            Self::Uncordon => "uncordon".into(),
            Self::Drain => "drain".into(),
            Self::DeleteClaim => "delete the PVC".into(),
            Self::DeleteVolume => "delete the PV".into(),
            Self::DeleteJob => "delete the job".into(),
            Self::Expand(size) => format!("expand to {}", whole(i64::from(size))),
            Self::Trigger => "run it once now".into(),
            Self::Migrate => "migrate".into(),
            Self::ApproveDeletion => "approve the pending deletion".into(),
            Self::Suspend => "suspend".into(),
            Self::Resume => "resume".into(),
            Self::Start => "start".into(),
            Self::Stop => "stop".into(),
            Self::Shutdown => "shut down".into(),
            Self::Snapshot(_) => "take a snapshot".into(),
            Self::RestoreSnapshot(second) => {
                format!("roll back to the snapshot of {}", minute(second))
            }
            Self::DropSnapshot(second) => format!("delete the snapshot of {}", minute(second)),
            Self::DestroyGuest => "destroy".into(),
            Self::RestartMachine => "restart the VM".into(),
            Self::Pause => "pause".into(),
            Self::Unpause => "unpause".into(),
            Self::RemoveFinalizers(Some(_)) => "remove one finalizer".into(),
            Self::RemoveFinalizers(None) => "remove its finalizers".into(),
            Self::Delete { .. } => "delete".into(),
        }
    }
}

/// The size of a claim, exact where it is one of whole Gi: it is chosen by them.
pub(in crate::redbutton) fn size(of: Quantity) -> String {
    match of.value() {
        bytes if bytes >= GIB && bytes % GIB == 0 => whole(bytes / GIB),
        _ => of.bytes(),
    }
}

/// So many Gi; whole quarters of a Ti are said as such.
fn whole(gib: i64) -> String {
    let (tib, quarters) = (gib / 1024, gib % 1024 / 256);
    if tib == 0 || gib % 256 != 0 {
        return format!("{gib} Gi");
    }
    let rest = ["", ".25", ".5", ".75"];
    let rest = usize::try_from(quarters).ok().and_then(|at| rest.get(at));
    format!("{tib}{} Ti", rest.unwrap_or(&""))
}

/// A second, to be read in a menu.
fn minute(second: i64) -> String {
    let at = Time::from_second(second).unwrap_or_default();
    at.strftime("%Y-%m-%d %H:%M:%S UTC").to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_size_is_said_in_one_way() {
        for (text, said) in [
            ("125Gi", "125 Gi"),
            ("14080Gi", "13.75 Ti"),
            ("1Ti", "1 Ti"),
            ("1100Gi", "1100 Gi"),
            ("500Mi", "500 Mi"),
        ] {
            assert_eq!(size(text.parse().unwrap()), said, "{text}");
        }
    }
}
