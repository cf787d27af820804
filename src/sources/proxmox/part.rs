//! The parts of an installation that are read beside its cluster-wide lists, one request each.

use super::client::PveError;
use crate::domain::{PveStorage, PveTask, Text};

/// Parts of the messages with which the storage plugins refuse to activate a storage.
const OFFLINE_MESSAGES: [&str; 10] = [
    "unable to activate storage",
    "could not activate storage",
    "is not online",
    "mount error",
    "error fetching datastores",
    "Cannot find datastore",
    "no such volume group",
    "no such logical volume",
    "activating LV",
    "Can't connect to",
];

/// Something that one request reads.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Part {
    /// The name of the cluster and its quorum.
    Members,
    /// The pool that each storage is in, and how it keeps snapshots.
    StorageSettings,
    Host(Text, HostPart),
    /// The backups on a storage. Listing them activates it, which tests a storage of any kind. The
    /// node is empty for a shared one.
    Storage {
        name: Text,
        node: Text,
    },
    Guest(u32, GuestPart),
    /// The log of a failed task of this type.
    TaskLog {
        upid: Text,
        kind: Text,
    },
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum HostPart {
    Status,
    BackupTasks,
    /// The tasks that have created containers.
    Creations,
    ZfsPools,
    /// The devices and the data errors of this pool.
    ZfsDevices(Text),
    ThinPools,
    Disks,
    Updates,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum GuestPart {
    /// `status/current`, which is newer than the cluster-wide lists.
    Status,
    Config,
    Pending,
    Snapshots,
    /// The addresses of a container.
    Interfaces,
    /// The addresses of a VM.
    Agent,
    /// Its tasks in the archive of its host.
    Tasks,
    /// The configuration in its newest usable backup.
    BackupVolumes,
}

/// A queue of requests. Those that can take long have their own, so that they delay no others.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Lane {
    /// Requests that run a program on the host, such as smartctl or apt.
    Programs,
    Storages,
    Agents,
    Quick,
}

impl Lane {
    /// The number of its requests that run at once.
    pub(super) const fn width(self) -> usize {
        match self {
            Self::Quick => 3,
            Self::Storages => 2,
            Self::Agents | Self::Programs => 1,
        }
    }
}

impl Part {
    pub(super) fn storage(storage: &PveStorage) -> Self {
        let node = (!storage.shared).then(|| storage.node.clone());
        Self::Storage {
            name: storage.name.clone(),
            node: node.unwrap_or_default(),
        }
    }

    pub(super) fn log(task: &PveTask) -> Self {
        Self::TaskLog {
            upid: task.upid.clone(),
            kind: task.kind.clone(),
        }
    }

    pub(super) const fn lane(&self) -> Lane {
        match self {
            Self::Guest(_, GuestPart::Agent) => Lane::Agents,
            Self::Storage { .. } => Lane::Storages,
            Self::Host(_, HostPart::Status | HostPart::BackupTasks | HostPart::Creations) => {
                Lane::Quick
            }
            Self::Host(..) | Self::Guest(_, GuestPart::BackupVolumes) => Lane::Programs,
            _ => Lane::Quick,
        }
    }

    /// Whether an error leaves a gap. A missing privilege is reported elsewhere, and some errors
    /// are answers: a guest agent is not running, or a guest is gone.
    pub(super) fn is_gap(&self, err: &PveError) -> bool {
        match (self, err) {
            (_, PveError::Forbidden(_) | PveError::Status(501, _))
            | (Self::Guest(_, GuestPart::Status), _)
            | (Self::Guest(_, GuestPart::BackupVolumes), PveError::Status(..))
            | (Self::Guest(_, GuestPart::Agent), PveError::Status(500, _)) => false,
            (Self::Guest(..), PveError::Status(500, message)) => {
                !message.contains("does not exist")
            }
            (Self::Host(_, HostPart::ZfsPools), _) => !lacks_program(err),
            _ => true,
        }
    }

    /// Names it in a message.
    pub(super) fn describe(&self) -> String {
        match self {
            Self::Members => "the quorum".into(),
            Self::StorageSettings => "the configuration of the storages".into(),
            Self::Host(node, part) => {
                let what = match part {
                    HostPart::Status => "status",
                    HostPart::BackupTasks => "backup tasks",
                    HostPart::Creations => "creation tasks",
                    HostPart::ZfsPools => "ZFS pools",
                    HostPart::ZfsDevices(_) => "ZFS devices",
                    HostPart::ThinPools => "thin pools",
                    HostPart::Disks => "disks",
                    HostPart::Updates => "updates",
                };
                format!("the {what} of {node}")
            }
            Self::Storage { name, node } if node.is_empty() => {
                format!("the content of storage {name}")
            }
            Self::Storage { name, node } => format!("the content of storage {name} on {node}"),
            Self::Guest(id, part) => {
                let what = match part {
                    GuestPart::Status => "status",
                    GuestPart::Config => "configuration",
                    GuestPart::Pending => "pending changes",
                    GuestPart::Snapshots => "snapshots",
                    GuestPart::Interfaces | GuestPart::Agent => "addresses",
                    GuestPart::Tasks => "tasks",
                    GuestPart::BackupVolumes => "last backup",
                };
                format!("the {what} of guest {id}")
            }
            Self::TaskLog { kind, .. } => format!("the log of a failed {kind} task"),
        }
    }
}

/// Whether a host answers that the program behind a request is not installed.
pub(super) fn lacks_program(err: &PveError) -> bool {
    matches!(err, PveError::Status(500, message) if message.contains("not installed"))
}

/// The reason why a storage is offline, if the error of its listing gives one.
pub(super) fn offline_reason<'e>(storage: &PveStorage, err: &'e PveError) -> Option<&'e str> {
    let PveError::Status(500, message) = err else {
        return None;
    };
    let says_so = OFFLINE_MESSAGES.iter().any(|part| message.contains(*part));
    (says_so || storage.active == Some(false)).then_some(message.as_str())
}
