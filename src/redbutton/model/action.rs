//! The actions that the Red Button can perform.

use super::{
    spec::{Completion, Condition, Request},
    tier::Tier,
};
use crate::{
    domain::{Quantity, Time},
    redbutton::SyncOptions,
};

/// Bytes in one Gi.
pub(in crate::redbutton) const GIB: i64 = 1 << 30;

/// An action on an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(test, derive(strum::EnumCount))]
pub enum Action {
    /// Compare an Application with Git again.
    Refresh,
    /// Refresh an Application without using Argo CD's manifest cache.
    HardRefresh,
    /// Sync an Application.
    Sync(SyncOptions),
    /// Terminate an Application's running operation.
    Terminate,
    /// Roll back to the deployment with this history ID.
    Rollback(i64),
    /// Turn automated sync on or off.
    AutoSync(bool),
    /// Restart a rollout.
    Restart,
    /// Set the number of replicas.
    Scale(i32),
    /// Delete a pod. Its controller creates a new one.
    DeletePod,
    /// Evict a pod, respecting PDBs.
    Evict,
    /// Mark a node unschedulable.
    Cordon,
    /// Mark a node schedulable.
    Uncordon,
    /// Cordon a node and evict its pods.
    Drain,
    /// Delete a PVC.
    DeleteClaim,
    /// Delete a PV.
    DeleteVolume,
    /// Delete a Job and its pods.
    DeleteJob,
    /// Expand a PVC to this many GiB.
    Expand(u32),
    /// Run a CronJob once, now.
    Trigger,
    /// Suspend a CronJob.
    Suspend,
    /// Resume a CronJob.
    Resume,
    /// Start a VM or guest.
    Start,
    /// Stop a VM or guest.
    Stop,
    /// Shut a Proxmox guest down gracefully. [`Action::Stop`] powers it off.
    Shutdown,
    /// Take a snapshot of a guest, named after this Unix time.
    Snapshot(i64),
    /// Roll a guest back to the snapshot taken at this Unix time.
    RestoreSnapshot(i64),
    /// Delete the snapshot taken at this Unix time.
    DropSnapshot(i64),
    /// Destroy a guest and its disks. This is always refused.
    DestroyGuest,
    /// Restart a VM or guest.
    RestartMachine,
    /// Pause a VM or guest.
    Pause,
    /// Unpause a VM or guest.
    Unpause,
    /// Live-migrate a VM to another node.
    Migrate,
    /// Approve a deletion that Argo CD is waiting to have confirmed.
    ApproveDeletion,
    /// Remove the finalizer at this index, or all of them, from an object that is being deleted.
    RemoveFinalizers(Option<usize>),
    /// Delete any other object.
    Delete {
        /// Orphan its dependents instead of deleting them.
        alone: bool,
    },
}

impl Action {
    /// Whether `other` is the same action, ignoring numbers and options.
    #[must_use]
    pub fn is_like(self, other: Self) -> bool {
        std::mem::discriminant(&self) == std::mem::discriminant(&other)
    }

    /// Whether the action deletes the object.
    #[must_use]
    pub const fn takes_away(self) -> bool {
        matches!(self.spec().completion, Completion::Object(Condition::Gone))
    }

    /// Whether Argo CD performs the action on one of its Applications.
    #[must_use]
    pub const fn is_of_apps(self) -> bool {
        matches!(self.spec().request, Request::ArgoCd)
    }

    /// Whether the action makes Argo CD apply manifests.
    pub(crate) const fn deploys(self) -> bool {
        matches!(
            self,
            Self::Sync(_) | Self::Rollback(_) | Self::AutoSync(true)
        )
    }

    /// The action's lowest tier. The plan may raise it.
    #[must_use]
    pub const fn tier(self) -> Tier {
        self.spec().tier
    }

    /// The action's name in the configuration, where its tier may be raised.
    #[must_use]
    pub const fn name(self) -> &'static str {
        self.spec().name
    }

    /// The action's label in a menu.
    #[must_use]
    pub fn describe(self) -> String {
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
            Self::Expand(size) => format!("expand to {}", format_gib(i64::from(size))),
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
                format!("roll back to the snapshot of {}", format_time(second))
            }
            Self::DropSnapshot(second) => format!("delete the snapshot of {}", format_time(second)),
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

/// Formats a PVC size, exactly where it is a whole number of Gi.
pub(in crate::redbutton) fn size(quantity: Quantity) -> String {
    match quantity.value() {
        bytes if bytes >= GIB && bytes % GIB == 0 => format_gib(bytes / GIB),
        _ => quantity.bytes(),
    }
}

/// Formats a number of Gi, as Ti where it is a multiple of a quarter Ti.
fn format_gib(gib: i64) -> String {
    let (tib, quarters) = (gib / 1024, gib % 1024 / 256);
    if tib == 0 || gib % 256 != 0 {
        return format!("{gib} Gi");
    }
    let rest = ["", ".25", ".5", ".75"];
    let rest = usize::try_from(quarters).ok().and_then(|at| rest.get(at));
    format!("{tib}{} Ti", rest.unwrap_or(&""))
}

/// Formats a Unix time for a menu.
fn format_time(second: i64) -> String {
    let at = Time::from_second(second).unwrap_or_default();
    at.strftime("%Y-%m-%d %H:%M:%S UTC").to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_formatted_consistently() {
        for (text, expected) in [
            ("125Gi", "125 Gi"),
            ("14080Gi", "13.75 Ti"),
            ("1Ti", "1 Ti"),
            ("1100Gi", "1100 Gi"),
            ("500Mi", "500 Mi"),
        ] {
            assert_eq!(size(text.parse().unwrap()), expected, "{text}");
        }
    }
}
