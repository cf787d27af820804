//! The data of a Proxmox VE installation that the public structs have no place for.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::domain::{
    Archive, Lookup, PackageUpdates, PhysicalDisk, PveStorage, Text, ThinPool, ZfsPool,
};

const NOT_READ: Text = arcstr::literal!("not read");

/// Further data of one installation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PveDetails {
    pub hosts: BTreeMap<Text, HostDetails>,
    /// By VMID. A guest with nothing to add has no entry.
    pub guests: BTreeMap<u32, GuestDetails>,
    /// The pool of each storage on ZFS (`rpool`) or LVM-thin (`pve/data`).
    pub storage_pools: BTreeMap<Text, Text>,
    /// The UPID of each failed task whose log was not read, and the reason.
    pub unread_logs: Vec<(Text, Text)>,
}

/// The hardware and the packages of a host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct HostDetails {
    /// Whether it answered the last request for its status, which does not depend on pvestatd.
    pub responds: bool,
    /// Absent if ZFS is not installed.
    pub zfs_pools: Lookup<Vec<ZfsPool>>,
    /// Absent if it has no LVM-thin storage.
    pub thin_pools: Lookup<Vec<ThinPool>>,
    pub disks: Lookup<Vec<PhysicalDisk>>,
    pub updates: Lookup<PackageUpdates>,
}

/// Further data of a guest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GuestDetails {
    /// The status that it gives when asked, if its host reports none.
    pub own_status: Option<Text>,
    /// The settings that change at its next start, each with its new value or none.
    pub pending: Vec<(Text, Option<Text>)>,
    /// Why its tasks were not read from the archive, although it is down.
    pub unread_archive: Option<Text>,
    /// Why not all of its backups are known.
    pub unread_backups: Option<Text>,
    /// The volumes in its newest usable backup. They are read only if one may be missing.
    pub archive: Archive,
}

impl HostDetails {
    const UNREAD: Self = Self {
        responds: false,
        zfs_pools: Lookup::NotRead(NOT_READ),
        thin_pools: Lookup::NotRead(NOT_READ),
        disks: Lookup::NotRead(NOT_READ),
        updates: Lookup::NotRead(NOT_READ),
    };
}

impl Default for HostDetails {
    fn default() -> Self {
        Self::UNREAD
    }
}

impl PveDetails {
    /// Those of an installation of which none were read, as in an old capture.
    pub(crate) fn unread() -> &'static Self {
        static UNREAD: PveDetails = PveDetails {
            hosts: BTreeMap::new(),
            guests: BTreeMap::new(),
            storage_pools: BTreeMap::new(),
            unread_logs: Vec::new(),
        };
        &UNREAD
    }

    pub(crate) fn host(&self, node: &str) -> &HostDetails {
        static UNREAD: HostDetails = HostDetails::UNREAD;
        self.hosts.get(node).unwrap_or(&UNREAD)
    }

    /// The volumes in the newest usable backup of a guest.
    pub(crate) fn archive(&self, id: u32) -> &Archive {
        static UNREAD: Archive = Archive::NotRead;
        self.guests.get(&id).map_or(&UNREAD, |guest| &guest.archive)
    }

    /// Why the log of a failed task was not read.
    pub(crate) fn unread_log(&self, upid: &str) -> Option<&Text> {
        let found = self.unread_logs.iter().find(|(other, _)| **other == *upid);
        found.map(|(_, reason)| reason)
    }

    /// Whether a storage keeps its volumes in this ZFS pool or thin pool of its host.
    pub(crate) fn is_in_pool(&self, storage: &PveStorage, pool: &str) -> bool {
        let own = self.storage_pools.get(&storage.name);
        own.is_some_and(|own| **own == *pool)
    }
}
