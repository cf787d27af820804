//! The actions on a lab guest: their parameters, their errors and their effects.

use super::{
    guest::{Guest, Snapshot},
    request::PveRequest,
    response::PveError,
    vzdump::{BackupJob, MadeBackup},
};

/// An action on a guest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum GuestAction {
    Start,
    Shutdown,
    Stop { overrules_shutdown: bool },
    Reboot,
    Resume,
    Snapshot(String),
    Rollback { name: String, start: bool },
    DeleteSnapshot(String),
    Backup(BackupJob),
}

impl GuestAction {
    /// Returns the privilege that the action needs on the guest.
    pub(super) const fn privilege(&self) -> &'static str {
        match self {
            Self::Start | Self::Shutdown | Self::Stop { .. } | Self::Reboot | Self::Resume => {
                "VM.PowerMgmt"
            }
            Self::Snapshot(_) | Self::Rollback { .. } | Self::DeleteSnapshot(_) => "VM.Snapshot",
            Self::Backup(_) => "VM.Backup",
        }
    }

    /// Returns the task type without the `vz` or `qm` prefix.
    pub(super) const fn task_type(&self) -> &'static str {
        match self {
            Self::Start => "start",
            Self::Shutdown => "shutdown",
            Self::Stop { .. } => "stop",
            Self::Reboot => "reboot",
            Self::Resume => "resume",
            Self::Snapshot(_) => "snapshot",
            Self::Rollback { .. } => "rollback",
            Self::DeleteSnapshot(_) => "delsnapshot",
            Self::Backup(_) => "vzdump",
        }
    }

    /// Returns the state that the action requests from the HA manager, if it goes there.
    pub(super) fn ha_request(&self, guest: &Guest) -> Option<&'static str> {
        match self {
            _ if !guest.is_ha_managed() => None,
            Self::Start => Some("started"),
            Self::Shutdown | Self::Stop { .. } => Some("stopped"),
            _ => None,
        }
    }

    /// Returns the duration in seconds.
    pub(super) const fn duration_seconds(&self) -> i64 {
        match self {
            Self::Reboot => 3,
            _ => 2,
        }
    }

    /// Returns the lock that the guest has while the task runs.
    pub(super) const fn lock(&self) -> Option<&'static str> {
        match self {
            Self::Snapshot(_) => Some("snapshot"),
            Self::Rollback { .. } => Some("rollback"),
            Self::DeleteSnapshot(_) => Some("snapshot-delete"),
            Self::Backup(_) => Some("backup"),
            _ => None,
        }
    }

    /// Validates the parameters, as the API schema does.
    pub(super) fn check(&self, request: &PveRequest<'_>, guest: &Guest) -> Result<(), PveError> {
        match self {
            Self::Stop {
                overrules_shutdown: true,
            } if guest.is_ha_managed() => Err(PveError::parameter(
                "overrule-shutdown",
                "Not applicable for HA resources.",
            )),
            Self::Start => request.allow_parameters(&["debug", "timeout"]),
            Self::Stop { .. } => request.allow_parameters(&["overrule-shutdown", "timeout"]),
            Self::Shutdown => request.allow_parameters(&["timeout", "forceStop"]),
            Self::Reboot => request.allow_parameters(&["timeout"]),
            Self::Resume => request.allow_parameters(&[]),
            Self::Rollback { .. } => request.allow_parameters(&["start"]),
            Self::DeleteSnapshot(_) => request.allow_parameters(&["force"]),
            // vzdump has its own route
            Self::Backup(_) => Ok(()),
            Self::Snapshot(name) => {
                request.allow_parameters(&["snapname", "description", "vmstate"])?;
                if request.parameter("snapname").is_none() {
                    return Err(PveError::parameter(
                        "snapname",
                        "property is missing and it is not optional",
                    ));
                }
                let mut letters = name.chars();
                let is_valid = letters.next().is_some_and(|c| c.is_ascii_alphabetic())
                    && name.len() > 1
                    && letters.all(|c| c.is_ascii_alphanumeric() || matches!(c, '_' | '-'));
                if !is_valid {
                    return Err(PveError::parameter(
                        "snapname",
                        &format!("invalid format - invalid configuration ID '{name}'\n"),
                    ));
                }
                if name.len() > 40 {
                    return Err(PveError::parameter(
                        "snapname",
                        "value may only be 40 characters long",
                    ));
                }
                Ok(())
            }
        }
    }

    /// Returns the error if the action is rejected at once. A lock is not checked here: it fails
    /// the task.
    pub(super) fn immediate_error(&self, guest: &Guest) -> Option<String> {
        let running = guest.since.is_some();
        let id = guest.id;
        let container = guest.kind == "lxc";
        match self {
            Self::Start if running && container => Some(format!("CT {id} already running")),
            Self::Stop { .. } | Self::Shutdown if !running && container => {
                Some(format!("CT {id} not running"))
            }
            // The real server says "VM" for containers too.
            Self::Reboot if !running => Some(format!("VM {id} not running")),
            Self::Resume if !running && !guest.is_hibernated() => {
                Some(format!("VM {id} not running"))
            }
            Self::Shutdown | Self::Reboot if guest.frozen == Some("paused") => {
                Some("VM is paused - cannot shutdown".into())
            }
            _ => None,
        }
    }

    /// Returns the error with which the task fails, given the guest's state and its storage.
    pub(super) fn task_error(&self, guest: &Guest) -> Option<String> {
        let has_snapshot = |name: &str| guest.snapshot(name).is_some();
        let wakes = guest.is_hibernated() && matches!(self, Self::Start | Self::Resume);
        if !wakes && let Some(error) = guest.lock_error() {
            return Some(error);
        }
        match self {
            Self::Start if guest.since.is_some() => {
                Some(format!("VM {} already running", guest.id))
            }
            Self::Shutdown | Self::Reboot if guest.frozen.is_some() => {
                Some("VM quit/powerdown failed - got timeout".into())
            }
            Self::Snapshot(name) if has_snapshot(name) => {
                Some(format!("snapshot name '{name}' already used"))
            }
            Self::Rollback { name, .. } | Self::DeleteSnapshot(name) if !has_snapshot(name) => {
                Some(format!("snapshot '{name}' does not exist"))
            }
            Self::Snapshot(_) if !guest.has_snapshot_feature() => {
                Some("snapshot feature is not available".into())
            }
            Self::Rollback { name, .. } => {
                let volume = guest.zfs_volume_of(name)?;
                (guest.snapshots.last()?.name != *name).then(|| {
                    format!("can't rollback, '{name}' is not most recent snapshot on '{volume}'")
                })
            }
            _ => None,
        }
    }

    /// Applies the action's effect to the guest.
    pub(super) fn apply(&self, guest: &mut Guest, now: i64) {
        guest.ha = self.ha_request(guest).or(guest.ha);
        let stays_frozen = match self {
            Self::Snapshot(_) | Self::DeleteSnapshot(_) | Self::Backup(_) => true,
            Self::Resume => guest.quirks.fills_storage && guest.frozen == Some("io-error"),
            _ => false,
        };
        if !stays_frozen {
            guest.frozen = None;
        }
        if guest.is_hibernated() {
            guest.lock = None;
        }
        match self {
            Self::Start | Self::Reboot => guest.since = Some(now),
            Self::Resume => guest.since = guest.since.or(Some(now)),
            Self::Shutdown | Self::Stop { .. } => guest.since = None,
            Self::Snapshot(name) => guest.snapshots.push(Snapshot {
                name: name.clone(),
                at: now,
                vmstate: false,
            }),
            Self::Backup(job) => guest.backups.push(MadeBackup {
                storage: job.storage.clone(),
                at: now,
                is_protected: job.is_protected,
            }),
            Self::DeleteSnapshot(name) => guest.snapshots.retain(|snapshot| snapshot.name != *name),
            // The guest is stopped first, and stays stopped unless the snapshot includes memory.
            Self::Rollback { name, .. } => {
                let snapshot = guest.snapshot(name);
                if let Some((at, resumes)) =
                    snapshot.map(|snapshot| (snapshot.at, snapshot.vmstate))
                {
                    guest.since = resumes.then_some(now);
                    guest.detach_volumes_after(at);
                }
            }
        }
    }
}
