//! Translates the pools, disks and package updates of a host.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{
    fields::truthy,
    translate::{count, text},
};
use crate::domain::{
    CompactSort, Fill, PackageUpdates, PhysicalDisk, Text, ThinPool, ZfsPool, json::items,
};

/// `/storage`: the settings of each storage. Only one on ZFS or LVM-thin has a pool.
pub(super) fn storage_settings(data: &Value) -> BTreeMap<Text, StorageSettings> {
    let pool = |row: &Value| -> Option<Text> {
        match row["type"].as_str()? {
            // It may name a dataset in the pool.
            "zfspool" => row["pool"].as_str()?.split('/').next().map(Text::from),
            "lvmthin" => Some(thin_pool_name(&row["vgname"], &row["thinpool"])),
            _ => None,
        }
    };
    let settings = |row: &Value| StorageSettings {
        pool: pool(row),
        chains_snapshots: truthy(&row["snapshot-as-volume-chain"]),
    };
    let rows = items(data).iter();
    rows.map(|row| (text(&row["storage"]), settings(row)))
        .collect()
}

/// What only the configuration of a storage tells.
pub(super) struct StorageSettings {
    pub pool: Option<Text>,
    pub chains_snapshots: bool,
}

fn thin_pool_name(group: &Value, volume: &Value) -> Text {
    format!("{}/{}", text(group), text(volume)).into()
}

/// `/nodes/N/disks/zfs`.
pub(super) fn zfs_pools(data: &Value) -> Vec<ZfsPool> {
    let pool = |row: &Value| ZfsPool {
        name: text(&row["name"]),
        health: text(&row["health"]),
        bad_devices: Vec::new(),
        data_errors: None,
    };
    items(data).iter().map(pool).collect()
}

/// The leaves of `/nodes/N/disks/zfs/POOL` that have a fault. Spares have states of their own.
pub(super) fn bad_devices(device: &Value) -> Vec<Text> {
    if !items(&device["children"]).is_empty() {
        return items(&device["children"])
            .iter()
            .flat_map(bad_devices)
            .collect();
    }
    // A missing device is listed by its GUID.
    let former_path = device["msg"]
        .as_str()
        .and_then(|message| message.strip_prefix("was "));
    let name = former_path.map_or_else(|| text(&device["name"]), Text::from);
    let errors: u64 = ["read", "write", "cksum"]
        .iter()
        .filter_map(|key| count(&device[key]))
        .sum();
    match device["state"].as_str() {
        Some("ONLINE") if errors > 0 => {
            vec![format!("{name}: {errors} I/O or checksum errors").into()]
        }
        None | Some("ONLINE" | "AVAIL" | "INUSE") => Vec::new(),
        Some(state) => vec![format!("{name} {state}").into()],
    }
}

/// The permanent errors in `/nodes/N/disks/zfs/POOL`, such as `3 data errors`.
pub(super) fn data_errors(pool: &Value) -> Option<Text> {
    let errors = pool["errors"].as_str()?.split(", use ").next()?.trim();
    (!matches!(errors, "" | "No known data errors")).then(|| errors.into())
}

/// `/nodes/N/disks/lvmthin`.
pub(super) fn thin_pools(data: &Value) -> Vec<ThinPool> {
    let pool = |row: &Value| ThinPool {
        name: thin_pool_name(&row["vg"], &row["lv"]),
        data: Fill::of(count(&row["used"]), count(&row["lv_size"])),
        metadata: Fill::of(count(&row["metadata_used"]), count(&row["metadata_size"])),
    };
    let mut pools: Vec<ThinPool> = items(data).iter().map(pool).collect();
    pools.compact_sort_by(|a, b| a.name.cmp(&b.name));
    pools
}

/// `/nodes/N/disks/list`.
pub(super) fn disks(data: &Value) -> Vec<PhysicalDisk> {
    let disk = |row: &Value| PhysicalDisk {
        path: text(&row["devpath"]),
        model: text(&row["model"]),
        serial: text(&row["serial"]),
        health: text(&row["health"]),
    };
    items(data).iter().map(disk).collect()
}

/// `/nodes/N/apt/update`, which lists only updates, or `/nodes/N/apt/versions`, which also lists
/// packages that are current or not installed. `OldVersion` is the installed one.
pub(super) fn updates(data: &Value, covers_all: bool) -> PackageUpdates {
    let is_outdated =
        |row: &Value| row["OldVersion"].is_string() && row["OldVersion"] != row["Version"];
    let pending = || {
        items(data)
            .iter()
            .filter(|row| covers_all || is_outdated(row))
    };
    let manager = pending().find(|row| row["Package"] == "pve-manager");
    PackageUpdates {
        count: pending().count(),
        release: manager.map(|row| (text(&row["OldVersion"]), text(&row["Version"]))),
        covers_all,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_device_is_named_by_its_former_path() {
        let gone = serde_json::json!({"name": "4711", "state": "UNAVAIL", "msg": "was /dev/disk/by-id/ata-B"});
        assert_eq!(bad_devices(&gone), ["/dev/disk/by-id/ata-B UNAVAIL"]);
    }
}
