//! The actions that apply to a Proxmox VE guest.

use super::verb::Verb;
use crate::domain::Time;

/// An action on a guest. A snapshot is identified by the second in which it was taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::redbutton) enum GuestAction {
    Start,
    Resume,
    Shutdown,
    Reboot,
    Stop,
    TakeSnapshot(i64),
    Rollback(i64),
    DeleteSnapshot(i64),
}

impl GuestAction {
    /// The action for a verb; `None` if the console never does that to a guest.
    pub(in crate::redbutton) const fn of(verb: Verb) -> Option<Self> {
        Some(match verb {
            Verb::Start => Self::Start,
            Verb::Unpause => Self::Resume,
            Verb::Shutdown => Self::Shutdown,
            Verb::RestartMachine => Self::Reboot,
            Verb::Stop => Self::Stop,
            Verb::Snapshot(second) => Self::TakeSnapshot(second),
            Verb::RestoreSnapshot(second) => Self::Rollback(second),
            Verb::DropSnapshot(second) => Self::DeleteSnapshot(second),
            Verb::DestroyGuest
            | Verb::Refresh
            | Verb::HardRefresh
            | Verb::Sync(_)
            | Verb::Terminate
            | Verb::Rollback(_)
            | Verb::AutoSync(_)
            | Verb::ApproveDeletion
            | Verb::Restart
            | Verb::Scale(_)
            | Verb::DeletePod
            | Verb::Evict
            | Verb::Cordon
            | Verb::Uncordon
            | Verb::Drain
            | Verb::DeleteClaim
            | Verb::DeleteVolume
            | Verb::DeleteJob
            | Verb::Expand(_)
            | Verb::Trigger
            | Verb::Suspend
            | Verb::Resume
            | Verb::Pause
            | Verb::Migrate
            | Verb::RemoveFinalizers(_)
            | Verb::Delete { .. } => return None,
        })
    }

    /// The existing snapshot that it acts on.
    pub(in crate::redbutton) const fn snapshot(self) -> Option<i64> {
        match self {
            Self::Rollback(second) | Self::DeleteSnapshot(second) => Some(second),
            Self::Start
            | Self::Resume
            | Self::Shutdown
            | Self::Reboot
            | Self::Stop
            | Self::TakeSnapshot(_) => None,
        }
    }
}

/// The name of a snapshot that the console takes in this second.
pub(in crate::redbutton) fn snapshot_name(second: i64) -> String {
    let at = Time::from_second(second).unwrap_or_default();
    format!("redbutton-{}", at.strftime("%Y%m%d-%H%M%S"))
}
