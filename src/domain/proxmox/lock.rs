//! The owner of a guest's lock. A task removes its lock before it ends, so only a running one counts.

use crate::domain::{Guest, GuestState, PveState, PveTask};

/// The owner of a lock.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LockOwner<'a> {
    /// A running task that sets such a lock.
    Task(&'a PveTask),
    /// A command that holds it without a running task.
    Command(&'static str),
    /// Not all running tasks are known, for this reason.
    Unknown(&'a str),
    /// The lock is stale.
    Nobody,
}

impl PveState {
    /// `None` if the guest has no lock that a task sets.
    pub(crate) fn lock_owner(&self, guest: &Guest) -> Option<LockOwner<'_>> {
        let lock = guest.task_lock()?;
        let mut running = self.tasks.iter().filter(|task| task.ended.is_none());
        if let Some(task) = running.find(|task| task.can_own(guest, lock)) {
            return Some(LockOwner::Task(task));
        }
        Some(match lock {
            "mounted" => LockOwner::Command("pct mount"),
            "fstrim" => LockOwner::Command("pct fstrim"),
            _ if guest.state() == GuestState::Unknown => {
                LockOwner::Unknown("its host reports no status")
            }
            _ => self
                .hidden_tasks(&guest.node)
                .map_or(LockOwner::Nobody, LockOwner::Unknown),
        })
    }

    pub(crate) fn has_stale_lock(&self, guest: &Guest) -> bool {
        self.lock_owner(guest) == Some(LockOwner::Nobody)
    }
}

impl PveTask {
    fn can_own(&self, guest: &Guest, lock: &str) -> bool {
        let id = guest.id.to_string();
        // The move of a disk to another guest names both, as in `101-scsi1>102-scsi1`.
        let names_guest = self.about.split(['-', '>']).any(|part| part == id);
        match &*self.kind {
            // A job names no guest. The backup of a container takes a snapshot on the way.
            "vzdump" => {
                let is_job = self.about.is_empty() && self.node == guest.node;
                (names_guest || is_job) && (lock == "backup" || lock.starts_with("snapshot"))
            }
            _ if lock == "backup" => false,
            "vncproxy" | "termproxy" | "spiceproxy" => false,
            // The task names the original, and also locks the copy.
            "qmclone" | "vzclone" => names_guest || matches!(lock, "clone" | "create"),
            _ => names_guest,
        }
    }
}
