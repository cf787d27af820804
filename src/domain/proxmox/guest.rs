//! Proxmox VE: nodes, guests, storages, tasks.
//!
//! A capture stores the fields that serde skips in a section of its own.

use serde::{Deserialize, Serialize};

use crate::domain::{
    Archive, Lookup, PackageUpdates, PhysicalDisk, PveGap, Text, ThinPool, Time, ZfsPool,
};

/// The type of a guest: LXC container or QEMU VM.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize,
)]
pub enum GuestKind {
    /// Container.
    #[default]
    Lxc,
    /// Virtual machine.
    Qemu,
}

impl GuestKind {
    /// Returns the name used in API paths.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Lxc => "lxc",
            Self::Qemu => "qemu",
        }
    }
}

/// A guest. A number that is `None` could not be read; it does not mean zero.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Guest {
    /// Configured name of the Proxmox VE installation.
    pub host: Text,
    /// The node that hosts it.
    pub node: Text,
    /// VMID.
    pub id: u32,
    /// Container or VM.
    pub kind: GuestKind,
    /// Name; may be empty.
    pub name: Text,
    /// `running`, `stopped` or `unknown`; for VMs also `paused` and others.
    pub status: Text,
    /// Whether it is a template.
    pub template: bool,
    /// Number of cores allocated.
    pub cores: Option<f64>,
    /// Fraction of those cores in use (1.0 is all).
    pub cpu: Option<f64>,
    /// Memory in use, bytes.
    pub memory: Option<u64>,
    /// Memory allocated, bytes.
    pub memory_max: Option<u64>,
    /// Disk in use, bytes (containers only).
    pub disk: Option<u64>,
    /// Disk size, bytes.
    pub disk_max: Option<u64>,
    /// Uptime in seconds; 0 while stopped.
    pub uptime: Option<u64>,
    /// Lock (`backup`, `snapshot`, …); may be empty.
    pub lock: Text,
    /// Tags.
    pub tags: Vec<Text>,
    /// Addresses, if they could be read.
    pub addresses: Option<Vec<Text>>,
    /// Whether it starts at boot; `None` if the configuration could not be read.
    pub onboot: Option<bool>,
    /// Whether it is protected from removal.
    pub protected: bool,
    /// Description.
    pub description: Text,
    /// Snapshots, if they could be read.
    pub snapshots: Option<Vec<Snapshot>>,
    /// Configuration as key-value pairs; empty if it could not be read.
    pub config: Vec<(Text, Text)>,
    /// Backups listed under its ID, usable or not, newest first, as far as they could be read.
    pub backups: Vec<Backup>,
    /// Time of the newest usable backup. `None` if backups could not be read; `Some(None)` if there
    /// is none.
    #[serde(
        default,
        skip_serializing_if = "Option::is_none",
        deserialize_with = "if_told"
    )]
    pub last_backup: Option<Option<Time>>,
    /// The task that last changed its state, if the task list still has one.
    pub last_change: Option<GuestChange>,
    /// High-availability state; may be empty.
    pub ha: Text,
    /// The status that it gives when asked, if its host reports none.
    #[serde(skip)]
    pub own_status: Option<Text>,
    /// The settings that change at its next start, each with its new value or none.
    #[serde(skip)]
    pub pending: Vec<(Text, Option<Text>)>,
    /// Why its tasks were not read from the archive, although it is down.
    #[serde(skip)]
    pub unread_archive: Option<Text>,
    /// Why not all of its backups are known.
    #[serde(skip)]
    pub unread_backups: Option<Text>,
    /// When a container with its ID was last created, if the task archive still has that.
    #[serde(skip)]
    pub created: Option<Time>,
    /// The volumes in its newest usable backup. They are read only if one may be missing.
    #[serde(skip)]
    pub archive: Archive,
}

/// Deserializes a field that is present as `Some`, even if its value is null.
fn if_told<'de, D: serde::Deserializer<'de>>(
    deserializer: D,
) -> Result<Option<Option<Time>>, D::Error> {
    Option::deserialize(deserializer).map(Some)
}

impl Guest {
    /// Its ID and name.
    pub(crate) fn title(&self) -> String {
        format!("{} {}", self.id, self.name).trim_end().to_owned()
    }

    /// Formats a guest's status and lock. This text is compared as a precondition just before the
    /// guest is changed.
    pub fn standing(status: &str, lock: &str) -> String {
        if lock.is_empty() {
            status.to_owned()
        } else {
            format!("{status}, locked ({lock})")
        }
    }
}

impl GuestChange {
    /// Describes the task.
    pub fn describe(&self) -> &str {
        task_words(&self.task)
    }
}

/// The task that last started or stopped a guest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct GuestChange {
    /// Task type, such as `vzstop`.
    pub task: Text,
    /// Time of the task.
    pub at: Option<Time>,
    /// The user who ran it.
    pub user: Text,
}

/// A backup of a guest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Backup {
    /// Storage that holds it.
    pub storage: Text,
    /// Volume name, without the storage prefix.
    pub name: Text,
    /// Start time.
    pub at: Option<Time>,
    /// Size in bytes, if reported.
    pub size: Option<u64>,
    /// Whether it is protected from removal.
    pub protected: bool,
    /// Verification result; empty if it has not been verified.
    pub verified: Text,
}

/// A snapshot of a guest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Snapshot {
    /// Name.
    pub name: Text,
    /// Creation time.
    pub at: Option<Time>,
    /// Description.
    pub description: Text,
    /// Parent snapshot; may be empty.
    pub parent: Text,
    /// Whether it includes the memory state.
    pub with_memory: bool,
}

/// A node of a Proxmox VE installation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PveNode {
    /// The installation.
    pub host: Text,
    /// Name.
    pub name: Text,
    /// `online`, `offline` or `unknown`.
    pub status: Text,
    /// Proxmox VE version, if it could be read.
    pub version: Text,
    /// Number of CPU threads.
    pub cores: Option<u64>,
    /// Fraction of CPU in use (1.0 is all).
    pub cpu: Option<f64>,
    /// Memory in use, bytes.
    pub memory: Option<u64>,
    /// Total memory, bytes.
    pub memory_max: Option<u64>,
    /// Root file system: used and total bytes.
    pub root: Option<(u64, u64)>,
    /// Uptime in seconds.
    pub uptime: Option<u64>,
    /// Load averages as printed.
    pub load: Vec<Text>,
    /// Processor model; may be empty.
    pub cpu_model: Text,
    /// Kernel; may be empty.
    pub kernel: Text,
    /// Whether it answered the last request for its status, which does not depend on pvestatd.
    #[serde(skip)]
    pub responds: bool,
    /// Absent if ZFS is not installed.
    #[serde(skip)]
    pub zfs_pools: Lookup<Vec<ZfsPool>>,
    /// Absent if it has no LVM-thin storage.
    #[serde(skip)]
    pub thin_pools: Lookup<Vec<ThinPool>>,
    /// Physical disks.
    #[serde(skip)]
    pub disks: Lookup<Vec<PhysicalDisk>>,
    /// Package updates.
    #[serde(skip)]
    pub updates: Lookup<PackageUpdates>,
}

/// A storage of a node.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PveStorage {
    /// The installation.
    pub host: Text,
    /// Node; shared storages are listed once, with the first node that has them.
    pub node: Text,
    /// Name.
    pub name: Text,
    /// `nfs`, `zfspool`, `dir`, …
    pub kind: Text,
    /// Content types.
    pub content: Vec<Text>,
    /// Bytes in use.
    pub used: Option<u64>,
    /// Total size in bytes.
    pub total: Option<u64>,
    /// Whether it is reachable; `None` if not reported.
    pub active: Option<bool>,
    /// Shared by all nodes.
    pub shared: bool,
    /// The ZFS pool (`rpool`) or thin pool (`pve/data`) that holds its volumes.
    #[serde(skip)]
    pub pool: Option<Text>,
    /// Whether it has `snapshot-as-volume-chain`.
    #[serde(skip)]
    pub chains_snapshots: bool,
}

/// A task.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct PveTask {
    /// The installation.
    pub host: Text,
    /// Unique task ID.
    pub upid: Text,
    /// Node.
    pub node: Text,
    /// Task type, such as `vzdump`.
    pub kind: Text,
    /// ID of the task's subject, such as a VMID; may be empty.
    pub about: Text,
    /// The user who ran it.
    pub user: Text,
    /// Start time.
    pub started: Option<Time>,
    /// End time; `None` while it runs.
    pub ended: Option<Time>,
    /// `OK`, `WARNINGS: n`, or the error; empty while it runs.
    pub status: Text,
    /// A summary of the errors in its log, if the log was read. The status of a failed backup says
    /// only `job errors`.
    pub error: Text,
    /// Why its log was not read, although it failed.
    #[serde(skip)]
    pub unread_log: Option<Text>,
}

/// Describes a task type: `vzstop` and `qmstop` are both `stop`. An unknown type is returned
/// unchanged, because the set of types is open-ended.
pub(crate) fn task_words(kind: &str) -> &str {
    let action = ["vz", "qm", "ha"]
        .into_iter()
        .find_map(|prefix| kind.strip_prefix(prefix))
        .unwrap_or(kind);
    match action {
        "shutdown" => "shut down",
        "delsnapshot" => "snapshot deleted",
        "rollback" => "snapshot rollback",
        "dump" => "backup",
        "destroy" => "destroyed",
        "pause" | "suspend" => "suspend",
        "template" => "made a template",
        "imgcopy" => "disk copied",
        "imgdel" => "disk deleted",
        "startall" => "start of all guests",
        "stopall" => "stop of all guests",
        "srvstart" => "service started",
        "srvrestart" => "service restarted",
        "srvstop" => "service stopped",
        "aptupdate" => "package lists updated",
        "vncproxy" | "vncshell" | "termproxy" => "console opened",
        "start" | "stop" | "reboot" | "reset" | "resume" | "create" | "restore" | "clone"
        | "migrate" | "snapshot" | "config" | "download" => action,
        _ => kind,
    }
}

impl PveTask {
    /// Describes the task.
    pub fn describe(&self) -> &str {
        task_words(&self.kind)
    }

    /// Whether the task can change a guest's run state.
    pub fn changes_state(&self) -> bool {
        let action = ["vz", "qm", "ha"]
            .into_iter()
            .find_map(|prefix| self.kind.strip_prefix(prefix));
        matches!(
            action,
            Some(
                "start"
                    | "stop"
                    | "shutdown"
                    | "reboot"
                    | "suspend"
                    | "pause"
                    | "resume"
                    | "reset"
                    | "create"
                    | "restore"
                    | "rollback"
                    | "migrate"
            )
        )
    }

    /// Whether the task ended with an error. If its worker vanished, the result is unknown rather
    /// than failed.
    pub fn failed(&self) -> bool {
        self.ended.is_some()
            && !self.status.is_empty()
            && !self.succeeded()
            && &*self.status != "unexpected status"
    }
}

/// A privilege that the token lacks, and the data that is hidden as a result.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissingRight {
    /// ACL path, such as `/vms`.
    pub path: Text,
    /// Privilege, such as `VM.Audit`.
    pub privilege: Text,
    /// The data that cannot be read without it.
    pub hides: Text,
}

impl MissingRight {
    /// Returns instructions for showing the hidden data with the fewest privileges, and names what
    /// else they allow. Every role goes on `/`, because an ACL on a deeper path replaces the roles
    /// inherited from there.
    pub fn grant(&self) -> String {
        let role_with = |privileges: &str| {
            format!(
                "create a role with {privileges} (pveum role add) and grant it together with PVEAuditor on / to the user and to its token"
            )
        };
        match &*self.privilege {
            "VM.Audit" | "VM.GuestAgent.Audit" | "Datastore.Audit" | "Sys.Audit" => {
                "grant the role PVEAuditor on / to the user and to its token".into()
            }
            "Datastore.Allocate" => format!(
                "no read-only privilege lists backups; the narrowest also allow creating, restoring and deleting them: {}",
                role_with("Datastore.AllocateSpace and VM.Backup")
            ),
            "VM.Backup" => "add VM.Backup to the role granted there: an ACL on a guest or its pool replaces the roles inherited from /".into(),
            "VM.Monitor" => "do without them: VM.Monitor also allows running any command in the VMs; from Proxmox VE 9 on, PVEAuditor shows the addresses".into(),
            other => role_with(other),
        }
    }
}

/// The state read from one Proxmox VE installation.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct PveState {
    /// Version; may be empty.
    pub version: Text,
    /// Name of the cluster; empty for a single host.
    pub cluster: Text,
    /// Whether the cluster has a quorum; `None` for a single host or if reading it is forbidden.
    pub quorate: Option<bool>,
    /// Nodes.
    pub nodes: Vec<PveNode>,
    /// Guests.
    pub guests: Vec<Guest>,
    /// Storages.
    pub storages: Vec<PveStorage>,
    /// Recent tasks, newest first.
    pub tasks: Vec<PveTask>,
    /// Privileges that the token lacks.
    pub missing: Vec<MissingRight>,
    /// Other data that could not be read in this poll, each with the server's error message and a
    /// hint on what to check.
    #[serde(default)]
    pub gaps: Vec<PveGap>,
    /// Whether hardware, updates and pending settings were asked for. An old capture lacks them.
    #[serde(skip)]
    pub has_details: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn known_task_types_are_described_and_unknown_ones_kept() {
        let cases = [
            ("vzstop", "stop"),
            ("qmshutdown", "shut down"),
            ("vzdump", "backup"),
            ("hamigrate", "migrate"),
            ("vzdelsnapshot", "snapshot deleted"),
            ("vncproxy", "console opened"),
            ("zfscreate", "zfscreate"),
            ("qmsomething", "qmsomething"),
        ];
        for (kind, expected) in cases {
            assert_eq!(task_words(kind), expected);
        }
        let task = |kind: &str| PveTask {
            kind: kind.into(),
            ..PveTask::default()
        };
        assert!(task("qmrollback").changes_state());
        assert!(!task("vzdump").changes_state() && !task("srvrestart").changes_state());
    }
}
