//! The actions that apply to a Proxmox VE guest.

use super::action::Action;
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
    pub(in crate::redbutton) const fn from_verb(action: Action) -> Option<Self> {
        Some(match action {
            Action::Start => Self::Start,
            Action::Unpause => Self::Resume,
            Action::Shutdown => Self::Shutdown,
            Action::RestartMachine => Self::Reboot,
            Action::Stop => Self::Stop,
            Action::Snapshot(second) => Self::TakeSnapshot(second),
            Action::RestoreSnapshot(second) => Self::Rollback(second),
            Action::DropSnapshot(second) => Self::DeleteSnapshot(second),
            Action::DestroyGuest
            | Action::Refresh
            | Action::HardRefresh
            | Action::Sync(_)
            | Action::Terminate
            | Action::Rollback(_)
            | Action::AutoSync(_)
            | Action::ApproveDeletion
            | Action::Restart
            | Action::Scale(_)
            | Action::DeletePod
            | Action::Evict
            | Action::Cordon
            | Action::Uncordon
            | Action::Drain
            | Action::DeleteClaim
            | Action::DeleteVolume
            | Action::DeleteJob
            | Action::Expand(_)
            | Action::Trigger
            | Action::Suspend
            | Action::Resume
            | Action::Pause
            | Action::Migrate
            | Action::RemoveFinalizers(_)
            | Action::Delete { .. } => return None,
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
