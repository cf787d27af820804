//! The answer for a part, translated once when it arrives.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{
    backup_tasks,
    backups::Listing,
    fields::truthy,
    hardware,
    part::{GuestPart, HostPart, Part},
    schedule::Request,
    task_log, translate,
};
use crate::domain::{
    Archive, PackageUpdates, PhysicalDisk, PveTask, Snapshot, Text, ThinPool, ZfsPool,
};

/// The tasks that are kept of those that started or stopped a guest.
const KEPT_CHANGES: usize = 5;

pub(super) enum Answer {
    /// The name of the cluster and its quorum.
    Members(Text, Option<bool>),
    StorageSettings(BTreeMap<Text, hardware::StorageSettings>),
    /// The status of a host or a guest.
    Status(Value),
    Tasks(Vec<PveTask>),
    ZfsPools(Vec<ZfsPool>),
    /// The devices of a pool that have a fault, and its data errors.
    ZfsDevices(Vec<Text>, Option<Text>),
    ThinPools(Vec<ThinPool>),
    Disks(Vec<PhysicalDisk>),
    Updates(PackageUpdates),
    Backups(Listing),
    Archive(Archive),
    Config(Config),
    Pending(Vec<(Text, Option<Text>)>),
    Snapshots(Vec<Snapshot>),
    Addresses(Option<Vec<Text>>),
    /// The error in the log of a task.
    Error(Text),
}

/// The configuration of a guest.
pub(super) struct Config {
    pub onboot: bool,
    pub protected: bool,
    pub description: Text,
    pub values: Vec<(Text, Text)>,
}

impl Answer {
    pub(super) fn new(
        request: &Request,
        data: Value,
        installation: &str,
        permissions: &Value,
    ) -> Self {
        match &request.part {
            Part::Members => {
                let (name, quorate) = translate::cluster(&data);
                Self::Members(name, quorate)
            }
            Part::StorageSettings => Self::StorageSettings(hardware::storage_settings(&data)),
            Part::Host(_, part) => Self::of_host(part, &request.path, data, installation),
            Part::Storage { name, .. } => Self::Backups(Listing::new(name, &data, permissions)),
            Part::Guest(_, part) => Self::of_guest(*part, data, installation),
            Part::TaskLog { kind, .. } => Self::Error(task_log::error_in(kind, &data)),
        }
    }

    fn of_host(part: &HostPart, path: &str, data: Value, installation: &str) -> Self {
        match part {
            HostPart::Status => Self::Status(data),
            HostPart::BackupTasks => {
                let tasks = translate::tasks(installation, &data);
                Self::Tasks(backup_tasks::decisive(&tasks))
            }
            HostPart::Creations => Self::Tasks(translate::tasks(installation, &data)),
            HostPart::ZfsPools => Self::ZfsPools(hardware::zfs_pools(&data)),
            HostPart::ZfsDevices(_) => {
                Self::ZfsDevices(hardware::bad_devices(&data), hardware::data_errors(&data))
            }
            HostPart::ThinPools => Self::ThinPools(hardware::thin_pools(&data)),
            HostPart::Disks => Self::Disks(hardware::disks(&data)),
            HostPart::Updates => {
                Self::Updates(hardware::updates(&data, path.ends_with("apt/update")))
            }
        }
    }

    fn of_guest(part: GuestPart, data: Value, installation: &str) -> Self {
        match part {
            GuestPart::Status => Self::Status(data),
            GuestPart::Config => Self::Config(Config {
                onboot: truthy(&data["onboot"]),
                protected: truthy(&data["protection"]),
                description: translate::notes(&data["description"]),
                values: translate::config(&data),
            }),
            GuestPart::Pending => Self::Pending(translate::pending(&data)),
            GuestPart::Snapshots => Self::Snapshots(translate::snapshots(&data)),
            GuestPart::Interfaces | GuestPart::Agent => {
                // An error inside the guest agent arrives as a normal response.
                let rows = data.get("result").unwrap_or(&data);
                Self::Addresses(rows.is_array().then(|| translate::addresses(rows)))
            }
            GuestPart::BackupVolumes => {
                Self::Archive(data.as_str().map_or(Archive::Unreadable, Archive::parse))
            }
            GuestPart::Tasks => {
                let tasks = translate::tasks(installation, &data).into_iter();
                let changes = tasks.filter(PveTask::changes_state);
                Self::Tasks(changes.take(KEPT_CHANGES).collect())
            }
        }
    }
}
