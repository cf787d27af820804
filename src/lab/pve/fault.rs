//! Faults of the lab's Proxmox VE, injected with `POST /lab/proxmox/…`.
//!
//! | path | effect |
//! |---|---|
//! | `guest/ID/STATE` | a running VM enters one of [`QMP_STATES`], or is `hibernated` |
//! | `guest/ID/snapshot-with-memory` | the VM's snapshots include its memory |
//! | `guest/ID/backup-corrupt`, `backup-unfinished`, `backup-of-other-type` | the guest's only backup has this defect |
//! | `guest/ID/ha-STATE` | the guest is an HA resource in one of [`HA_STATES`] |
//! | `guest/ID/start-failed` | the guest is stopped, and its start failed an hour ago |
//! | `guest/ID/just-created` | a task has created the container two minutes ago |
//! | `host/FAULT` | the host has a [`HostFault`] |
//! | `host/open-shell` | a shell on the host is a running task |
//! | `storage/NAME/offline`, `offline-for-long` | the storage cannot be activated; its statistics are still valid, or have expired |
//! | `storage/NAME/volume-chain` | its configuration has `snapshot-as-volume-chain` |
//! | `storage/NAME/slow/SECONDS` | listing its content takes this long |
//! | `grant/PRIVILEGE`, `grant/PRIVILEGE/vms` | every account gets a role with the privilege on `/`, or on `/vms` |
//! | `retention/KEEP/PROTECTED` | each storage keeps this many backups of a guest, and allows this many protected ones |
//! | `revoke/PRIVILEGE` | every account loses the privilege |
//! | `tasks/TYPE/COUNT` | COUNT tasks have succeeded since the failed backup |

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::{guest::Guest, vzdump::Retention};

/// QEMU run states in which a VM has a process but does not run.
const QMP_STATES: [&str; 8] = [
    "paused",
    "suspended",
    "prelaunch",
    "io-error",
    "internal-error",
    "guest-panicked",
    "watchdog",
    "shutdown",
];

/// States of a resource in the HA manager.
const HA_STATES: [&str; 9] = [
    "started",
    "stopped",
    "disabled",
    "ignored",
    "request_stop",
    "migrate",
    "recovery",
    "freeze",
    "error",
];

/// The faults that are not part of a guest.
#[derive(Clone, Debug, Default)]
pub(super) struct Faults {
    /// Whether the local pool is almost full.
    pub has_full_pool: bool,
    pub retention: Option<Retention>,
    pub revoked: BTreeSet<String>,
    /// Further ACL entries of every account: a path and a privilege.
    pub granted: Vec<(String, String)>,
    /// By guest ID.
    pub bad_backups: BTreeMap<u32, BadBackup>,
    pub host: BTreeSet<HostFault>,
    /// The storages that are offline, each with whether its statistics have expired.
    pub offline_storages: BTreeMap<String, bool>,
    /// The storages that have `snapshot-as-volume-chain`.
    pub volume_chains: BTreeSet<String>,
    /// The seconds that listing a storage takes.
    pub slow_storages: BTreeMap<String, u64>,
}

/// A state of the host itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum HostFault {
    /// pvestatd died more than five minutes ago.
    PvestatdDead,
    ZfsDegraded,
    /// A scrub has found damage that it could not repair.
    ZfsDataErrors,
    /// Its workers drop one request in eight without reading it.
    Busy,
    /// It has an LVM-thin storage, as with the next two.
    ThinPool,
    ThinDataFull,
    ThinMetadataFull,
    DiskFailing,
    /// Package updates are pending.
    Updates,
    /// It runs a later release of its major version: 8.4 or 9.2.
    Upgraded,
}

impl HostFault {
    pub(super) fn parse(name: &str) -> Option<Self> {
        Some(match name {
            "pvestatd-dead" => Self::PvestatdDead,
            "zfs-degraded" => Self::ZfsDegraded,
            "zfs-data-errors" => Self::ZfsDataErrors,
            "busy" => Self::Busy,
            "thin-pool" => Self::ThinPool,
            "thin-data-full" => Self::ThinDataFull,
            "thin-metadata-full" => Self::ThinMetadataFull,
            "disk-failing" => Self::DiskFailing,
            "updates" => Self::Updates,
            "upgraded" => Self::Upgraded,
            _ => return None,
        })
    }
}

impl Faults {
    pub(super) fn is_upgraded(&self) -> bool {
        self.host.contains(&HostFault::Upgraded)
    }

    pub(super) fn is_pvestatd_dead(&self) -> bool {
        self.host.contains(&HostFault::PvestatdDead)
    }

    /// Gives a storage the fault that a path names. Returns whether there is such a fault.
    pub(super) fn inject_into_storage(&mut self, name: &str, path: &[&str]) -> bool {
        match path {
            [fault @ ("offline" | "offline-for-long")] => {
                let has_expired = *fault != "offline";
                self.offline_storages.insert(name.into(), has_expired);
                true
            }
            ["volume-chain"] => {
                self.volume_chains.insert(name.into());
                true
            }
            ["slow", seconds] => {
                let seconds = seconds.parse::<u64>().ok();
                self.slow_storages
                    .extend(seconds.map(|seconds| (name.to_owned(), seconds)));
                seconds.is_some()
            }
            _ => false,
        }
    }
}

/// A Proxmox Backup Server snapshot that cannot restore its guest.
#[derive(Clone, Copy, Debug)]
pub(super) struct BadBackup {
    is_of_vm: bool,
    is_corrupt: bool,
    is_unfinished: bool,
}

impl BadBackup {
    /// Returns the backup's row in the storage's content list.
    pub(super) fn row(self, id: u32, second: i64) -> Value {
        let (group, subtype) = if self.is_of_vm {
            ("vm", "qemu")
        } else {
            ("ct", "lxc")
        };
        let time = jiff::Timestamp::from_second(second).unwrap_or_default();
        // Without a manifest the server reports no size, and Proxmox VE lists 1.
        let size = if self.is_unfinished { 1 } else { 1_u64 << 34 };
        let mut row = json!({"volid": format!("pbs:backup/{group}/{id}/{time}"), "content": "backup", "format": format!("pbs-{group}"), "subtype": subtype, "vmid": id, "size": size, "ctime": second});
        if self.is_corrupt {
            row["verification"] = json!({"state": "failed", "upid": "UPID:pbs:000004D2:0000162E:00000001:6B003594:verificationjob:lab:root@pam:"});
        }
        row
    }
}

/// Gives a guest a fault. Returns whether the guest can have it.
pub(super) fn inject(guest: &mut Guest, name: &str, faults: &mut Faults) -> bool {
    if let Some(wanted) = name.strip_prefix("ha-") {
        let state = HA_STATES.into_iter().find(|state| *state == wanted);
        guest.ha = state.or(guest.ha);
        return state.is_some();
    }
    let is_vm = guest.kind == "qemu";
    match name {
        "backup-corrupt" | "backup-unfinished" | "backup-of-other-type" => {
            let backup = BadBackup {
                is_of_vm: is_vm != (name == "backup-of-other-type"),
                is_corrupt: name == "backup-corrupt",
                is_unfinished: name == "backup-unfinished",
            };
            faults.bad_backups.insert(guest.id, backup);
        }
        "snapshot-with-memory" if is_vm => {
            for snapshot in &mut guest.snapshots {
                snapshot.vmstate = true;
            }
        }
        _ if !is_vm || guest.since.is_none() => return false,
        "hibernated" => (guest.since, guest.frozen, guest.lock) = (None, None, Some("suspended")),
        _ => match QMP_STATES.into_iter().find(|state| *state == name) {
            Some(state) => guest.frozen = Some(state),
            None => return false,
        },
    }
    true
}
