//! The section `proxmox_details` of a capture: the fields that its section `proxmox` leaves out.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::domain::{
    Archive, Guest, Lookup, PackageUpdates, PhysicalDisk, PveNode, PveState, Text, ThinPool, Time,
    ZfsPool,
};

/// The stored form of those fields, for one installation.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct StoredDetails {
    hosts: BTreeMap<Text, StoredHost>,
    /// By VMID. A guest with nothing to add has no entry.
    guests: BTreeMap<u32, StoredGuest>,
    storage_pools: BTreeMap<Text, Text>,
    /// The storages that have `snapshot-as-volume-chain`.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    chained_storages: Vec<Text>,
    /// The UPID of each task, and the reason.
    unread_logs: Vec<(Text, Text)>,
}

/// The hardware and the packages of a host, as captures and evidence show them.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct StoredHost {
    responds: bool,
    zfs_pools: Lookup<Vec<ZfsPool>>,
    thin_pools: Lookup<Vec<ThinPool>>,
    disks: Lookup<Vec<PhysicalDisk>>,
    updates: Lookup<PackageUpdates>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct StoredGuest {
    own_status: Option<Text>,
    pending: Vec<(Text, Option<Text>)>,
    unread_archive: Option<Text>,
    unread_backups: Option<Text>,
    archive: Archive,
    #[serde(skip_serializing_if = "Option::is_none")]
    created: Option<Time>,
}

impl From<&PveNode> for StoredHost {
    fn from(node: &PveNode) -> Self {
        Self {
            responds: node.responds,
            zfs_pools: node.zfs_pools.clone(),
            thin_pools: node.thin_pools.clone(),
            disks: node.disks.clone(),
            updates: node.updates.clone(),
        }
    }
}

impl From<&Guest> for StoredGuest {
    fn from(guest: &Guest) -> Self {
        Self {
            own_status: guest.own_status.clone(),
            pending: guest.pending.clone(),
            unread_archive: guest.unread_archive.clone(),
            unread_backups: guest.unread_backups.clone(),
            archive: guest.archive.clone(),
            created: guest.created,
        }
    }
}

impl From<&PveState> for StoredDetails {
    fn from(state: &PveState) -> Self {
        let hosts = state
            .nodes
            .iter()
            .map(|node| (node.name.clone(), node.into()));
        let guests = state
            .guests
            .iter()
            .map(|guest| (guest.id, StoredGuest::from(guest)));
        let pools = state
            .storages
            .iter()
            .filter_map(|storage| Some((storage.name.clone(), storage.pool.clone()?)));
        let chained = state
            .storages
            .iter()
            .filter(|storage| storage.chains_snapshots);
        let logs = state
            .tasks
            .iter()
            .filter_map(|task| Some((task.upid.clone(), task.unread_log.clone()?)));
        Self {
            hosts: hosts.collect(),
            guests: guests
                .filter(|(_, guest)| *guest != StoredGuest::default())
                .collect(),
            storage_pools: pools.collect(),
            chained_storages: chained.map(|storage| storage.name.clone()).collect(),
            unread_logs: logs.collect(),
        }
    }
}

impl StoredDetails {
    /// Puts the fields back into the state that was stored without them.
    pub(crate) fn restore(mut self, state: &mut PveState) {
        state.has_details = true;
        for node in &mut state.nodes {
            let stored = self.hosts.remove(&node.name).unwrap_or_default();
            node.responds = stored.responds;
            node.zfs_pools = stored.zfs_pools;
            node.thin_pools = stored.thin_pools;
            node.disks = stored.disks;
            node.updates = stored.updates;
        }
        for guest in &mut state.guests {
            let stored = self.guests.remove(&guest.id).unwrap_or_default();
            guest.own_status = stored.own_status;
            guest.pending = stored.pending;
            guest.unread_archive = stored.unread_archive;
            guest.unread_backups = stored.unread_backups;
            guest.archive = stored.archive;
            guest.created = stored.created;
        }
        for storage in &mut state.storages {
            storage.pool = self.storage_pools.get(&storage.name).cloned();
            storage.chains_snapshots = self.chained_storages.contains(&storage.name);
        }
        let mut reasons = BTreeMap::from_iter(self.unread_logs);
        for task in &mut state.tasks {
            task.unread_log = reasons.remove(&task.upid);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::domain::{PveStorage, PveTask};

    #[test]
    fn the_stored_form_is_restored_and_written_again() {
        let host = json!({
            "responds": true,
            "zfs_pools": "absent",
            "thin_pools": {"found": []},
            "disks": {"not_read": "no disks"},
            "updates": {"not_read": "no updates"},
        });
        let guest = json!({
            "own_status": "running",
            "pending": [["cores", "2"]],
            "unread_archive": "no tasks",
            "unread_backups": "no backups",
            "archive": "Unreadable",
        });
        let stored = json!({
            "hosts": {"pve1": host},
            "guests": {"100": guest},
            "storage_pools": {"local": "rpool"},
            "unread_logs": [["UPID:1", "no log"]],
        });
        let mut state = PveState {
            nodes: vec![PveNode {
                name: "pve1".into(),
                ..PveNode::default()
            }],
            guests: [100, 101]
                .map(|id| Guest {
                    id,
                    ..Guest::default()
                })
                .into(),
            storages: vec![PveStorage {
                name: "local".into(),
                ..PveStorage::default()
            }],
            tasks: vec![PveTask {
                upid: "UPID:1".into(),
                ..PveTask::default()
            }],
            ..PveState::default()
        };
        let before = json!(state);
        StoredDetails::deserialize(&stored)
            .unwrap()
            .restore(&mut state);
        assert_eq!(json!(StoredDetails::from(&state)), stored);
        assert_eq!(json!(state), before);
    }
}
