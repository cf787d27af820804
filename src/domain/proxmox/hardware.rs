//! The pools, disks and package updates of a Proxmox VE host.

use serde::{Deserialize, Serialize};

use crate::domain::{Text, bytes, counted};

/// A ZFS pool.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ZfsPool {
    pub name: Text,
    /// `ONLINE`, `DEGRADED`, `SUSPENDED`, …
    pub health: Text,
    /// The devices with a fault, each with its state, as far as they were read.
    pub bad_devices: Vec<Text>,
    /// The damage that redundancy could not repair.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub data_errors: Option<Text>,
}

impl ZfsPool {
    pub(crate) fn is_healthy(&self) -> bool {
        self.health == "ONLINE" && self.data_errors.is_none()
    }

    /// Whether it serves its data. A degraded pool does, with less redundancy.
    pub(crate) fn is_usable(&self) -> bool {
        matches!(&*self.health, "ONLINE" | "DEGRADED")
    }

    /// Its health, with the devices that account for it.
    pub(crate) fn describe(&self) -> String {
        let health = match &self.data_errors {
            Some(errors) => format!("{} with {errors}", self.health),
            None => self.health.to_string(),
        };
        match self.bad_devices.as_slice() {
            [] => health,
            devices => format!("{health} ({})", devices.join(", ")),
        }
    }
}

/// Bytes in use, and the size.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Fill {
    pub used: u64,
    pub total: u64,
}

impl Fill {
    /// `None` unless both are known and there is a size.
    pub(crate) fn of(used: Option<u64>, total: Option<u64>) -> Option<Self> {
        let (used, total) = used.zip(total)?;
        (total > 0).then_some(Self { used, total })
    }

    #[allow(clippy::cast_precision_loss)] // only a ratio
    pub(crate) fn share(self) -> f64 {
        self.used as f64 / self.total as f64
    }

    /// Whether so little is left that writes fail.
    pub(crate) fn is_exhausted(self) -> bool {
        self.share() >= 0.99
    }

    /// Such as `94 % full`.
    pub(crate) fn percent_full(self) -> String {
        format!("{:.0}% full", self.share() * 100.0)
    }

    /// Such as `94 % full: 434 Gi of 460 Gi`.
    pub(crate) fn describe(self) -> String {
        let used = bytes(self.used);
        let total = bytes(self.total);
        format!("{}: {used} of {total}", self.percent_full())
    }
}

/// An LVM thin pool. Writes to its volumes fail when its data or its metadata is full.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThinPool {
    /// With its volume group, as in `pve/data`.
    pub name: Text,
    pub data: Option<Fill>,
    pub metadata: Option<Fill>,
}

impl ThinPool {
    /// Whether its usage is known. Proxmox VE reports zero usage for an inactive pool, while an
    /// active pool uses some metadata even when it is empty.
    pub(crate) fn is_measured(&self) -> bool {
        let mut fills = self.data.iter().chain(&self.metadata);
        fills.any(|fill| fill.used > 0)
    }

    pub(crate) fn describe(&self) -> String {
        if !self.is_measured() {
            return "no usage is reported, so it may be inactive".into();
        }
        let text = |fill: Option<Fill>| fill.map_or_else(|| "unknown".into(), Fill::percent_full);
        format!("data {}, metadata {}", text(self.data), text(self.metadata))
    }
}

/// A disk of a host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PhysicalDisk {
    /// Such as `/dev/sda`.
    pub path: Text,
    pub model: Text,
    pub serial: Text,
    /// The verdict of SMART, in the words of smartctl.
    pub health: Text,
}

impl PhysicalDisk {
    /// `None` if SMART gives no verdict, as behind a RAID controller.
    pub(crate) fn is_healthy(&self) -> Option<bool> {
        match &*self.health {
            "PASSED" | "OK" => Some(true),
            "" | "UNKNOWN" | "UNKNOWN!" | "SMART Disabled" => None,
            _ => Some(false),
        }
    }

    /// Its health, and what identifies it in the chassis.
    pub(crate) fn describe(&self) -> String {
        format!("{} ({}, serial {})", self.health, self.model, self.serial)
    }
}

/// The package updates that a host knew of at its last `apt update`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PackageUpdates {
    pub count: usize,
    /// The installed and the available version of Proxmox VE, if they differ.
    pub release: Option<(Text, Text)>,
    /// Whether all packages were compared, or only the main ones of Proxmox VE.
    pub covers_all: bool,
}

impl PackageUpdates {
    /// Such as `9.1.2 → 9.1.4, 12 packages`.
    pub(crate) fn describe(&self) -> String {
        let at_least = if self.covers_all { "" } else { "at least " };
        let packages = format!("{at_least}{}", counted(self.count, "package"));
        match &self.release {
            Some((installed, available)) => format!("{installed} → {available}, {packages}"),
            None => packages,
        }
    }
}
