//! Translates API rows to domain types. Missing numbers stay `None`.

use std::cmp::Reverse;

use serde_json::Value;

use super::fields::{run_state, truthy};
use crate::domain::{
    Backup, CompactSort, Guest, GuestChange, GuestKind, PveNode, PveState, PveStorage, PveTask,
    Snapshot, Text, Time, distinct_by,
};
use crate::mask::{Masked, mask_keeping_lines, mask_text};

/// Settings of a guest that are secret or shown elsewhere.
const OMITTED_SETTINGS: [&str; 7] = [
    "digest",
    "description",
    "lock",
    "tags",
    "cipassword",
    "env",
    "sshkeys",
];

pub(super) fn text(value: &Value) -> Text {
    value.as_str().unwrap_or_default().into()
}

/// Masks a free text. A failed task quotes its command line.
fn message(value: &Value) -> Text {
    Text::from(&*Masked::message(value.as_str().unwrap_or_default()))
}

/// Masks what a person wrote, as a whole and then line by line: each may be a note of its own.
pub(super) fn notes(value: &Value) -> Text {
    let whole = mask_keeping_lines(value.as_str().unwrap_or_default().trim());
    let lines: Vec<_> = whole.lines().map(mask_text).collect();
    lines.join("\n").into()
}

/// Parses a count, which the API sends as an integer, a float or a string.
#[allow(clippy::cast_possible_truncation, clippy::cast_sign_loss)] // bytes and seconds: never negative, far below 2^53
pub(super) fn count(value: &Value) -> Option<u64> {
    value
        .as_u64()
        .or_else(|| float(value).map(|number| number.max(0.0).round() as u64))
}

fn float(value: &Value) -> Option<f64> {
    value.as_f64().or_else(|| value.as_str()?.parse().ok())
}

fn time(value: &Value) -> Option<Time> {
    Time::from_second(i64::try_from(count(value)?).ok()?).ok()
}

fn list(value: &Value, separator: char) -> Vec<Text> {
    value
        .as_str()
        .unwrap_or_default()
        .split(separator)
        .map(str::trim)
        .filter(|item| !item.is_empty())
        .map(Text::from)
        .collect()
}

/// `/cluster/resources`.
pub(super) fn resources(host: &str, rows: &Value) -> PveState {
    let mut state = PveState::default();
    let mut storages = Vec::new();
    for row in rows.as_array().into_iter().flatten() {
        match row["type"].as_str() {
            Some("lxc") => state.guests.extend(guest(host, GuestKind::Lxc, row)),
            Some("qemu") => state.guests.extend(guest(host, GuestKind::Qemu, row)),
            Some("node") => state.nodes.push(node(host, row)),
            Some("storage") => storages.push(storage(host, row)),
            _ => {}
        }
    }
    state.storages = merged(storages, &state);
    state.guests.compact_sort_by_key(|guest| guest.id);
    state.nodes.compact_sort_by(|a, b| a.name.cmp(&b.name));
    state
        .storages
        .compact_sort_by(|a, b| (&a.name, &a.node).cmp(&(&b.name, &b.node)));
    state
}

fn guest(host: &str, kind: GuestKind, row: &Value) -> Option<Guest> {
    let known = row["status"] != "unknown";
    Some(Guest {
        host: host.into(),
        node: text(&row["node"]),
        id: u32::try_from(count(&row["vmid"])?).ok()?,
        kind,
        name: text(&row["name"]),
        status: text(&row["status"]),
        template: truthy(&row["template"]),
        cores: float(&row["maxcpu"]),
        cpu: if known { float(&row["cpu"]) } else { None },
        memory: if known { count(&row["mem"]) } else { None },
        memory_max: count(&row["maxmem"]),
        disk: if known && kind == GuestKind::Lxc {
            count(&row["disk"])
        } else {
            None
        },
        disk_max: count(&row["maxdisk"]),
        uptime: if known { count(&row["uptime"]) } else { None },
        lock: text(&row["lock"]),
        tags: list(&row["tags"], ';'),
        ha: text(&row["hastate"]),
        ..Guest::default()
    })
}

fn node(host: &str, row: &Value) -> PveNode {
    PveNode {
        host: host.into(),
        name: text(&row["node"]),
        status: text(&row["status"]),
        cores: count(&row["maxcpu"]),
        cpu: float(&row["cpu"]),
        memory: count(&row["mem"]),
        memory_max: count(&row["maxmem"]),
        root: count(&row["disk"]).zip(count(&row["maxdisk"])),
        uptime: count(&row["uptime"]),
        ..PveNode::default()
    }
}

fn storage(host: &str, row: &Value) -> PveStorage {
    let active = row["status"] == "available";
    PveStorage {
        host: host.into(),
        node: text(&row["node"]),
        name: text(&row["storage"]),
        kind: text(&row["plugintype"]),
        content: list(&row["content"], ','),
        used: if active { count(&row["disk"]) } else { None },
        total: if active { count(&row["maxdisk"]) } else { None },
        active: Some(active),
        shared: truthy(&row["shared"]),
        pool: None,
        chains_snapshots: false,
    }
}

/// Merges the rows of a shared storage, preferring that of a node that can reach it. A node whose
/// status daemon is silent lists no storage as available, which says nothing about them.
fn merged(mut rows: Vec<PveStorage>, state: &PveState) -> Vec<PveStorage> {
    for row in rows.iter_mut().filter(|row| row.active == Some(false)) {
        let node = state.node(&row.node);
        if node.is_some_and(|node| state.is_silent(node)) {
            row.active = None;
        }
    }
    rows.compact_sort_by_cached_key(|row| {
        let node = state.node(&row.node);
        let is_offline = node.is_some_and(|node| node.status == "offline");
        (is_offline, Reverse(row.active), row.node.clone())
    });
    let identity = |row: &PveStorage| (row.name.clone(), (!row.shared).then(|| row.node.clone()));
    distinct_by(rows, identity).collect()
}

/// `/cluster/tasks`, newest first.
pub(super) fn tasks(host: &str, rows: &Value) -> Vec<PveTask> {
    let mut tasks: Vec<PveTask> = rows
        .as_array()
        .into_iter()
        .flatten()
        .map(|row| PveTask {
            host: host.into(),
            upid: text(&row["upid"]),
            node: text(&row["node"]),
            kind: text(&row["type"]),
            about: text(&row["id"]),
            // A node's task list appends the token to the user name while the task runs.
            user: row["user"]
                .as_str()
                .and_then(|user| user.split('!').next())
                .unwrap_or_default()
                .into(),
            started: time(&row["starttime"]),
            ended: time(&row["endtime"]),
            status: if row["status"] == "RUNNING" {
                Text::default()
            } else {
                message(&row["status"])
            },
            ..PveTask::default()
        })
        .collect();
    sort_tasks(&mut tasks);
    tasks
}

/// Sorts newest first. Within a second, the process IDs in the UPIDs give the order.
pub(super) fn sort_tasks(tasks: &mut [PveTask]) {
    tasks.compact_sort_by(|a, b| (b.started, &b.upid).cmp(&(a.started, &a.upid)));
}

/// Returns the newest task that started or stopped a guest. One that failed did not.
pub(super) fn last_change(tasks: &[PveTask], id: u32) -> Option<GuestChange> {
    let id = id.to_string();
    tasks
        .iter()
        .find(|task| *task.about == *id && task.changes_state() && !task.failed())
        .map(|task| GuestChange {
            task: task.kind.clone(),
            at: task.ended.or(task.started),
            user: task.user.clone(),
        })
}

/// Returns the cluster name and quorum. A standalone host has no such row, which does not mean that
/// it lacks quorum.
pub(super) fn cluster(rows: &Value) -> (Text, Option<bool>) {
    let row = rows
        .as_array()
        .into_iter()
        .flatten()
        .find(|row| row["type"] == "cluster");
    row.map_or_else(
        || (Text::default(), None),
        |row| (text(&row["name"]), Some(truthy(&row["quorate"]))),
    )
}

/// A row of a storage's backup list.
#[derive(Clone)]
pub(super) struct ListedBackup {
    pub backup: Backup,
    /// `qemu`, `lxc` or `openvz`. `unknown` or empty if the storage does not report it.
    pub subtype: Text,
}

/// Backups of a storage, by guest ID.
pub(super) fn backups(storage: &str, rows: &Value) -> Vec<(u32, ListedBackup)> {
    rows.as_array()
        .into_iter()
        .flatten()
        .filter(|row| row["content"] == "backup")
        .filter_map(|row| {
            let volume = row["volid"].as_str().unwrap_or_default();
            let backup = Backup {
                storage: storage.into(),
                name: volume
                    .split_once(':')
                    .map_or(volume, |(_, name)| name)
                    .into(),
                at: time(&row["ctime"]),
                size: count(&row["size"]),
                protected: truthy(&row["protected"]),
                verified: text(&row["verification"]["state"]),
            };
            let id = u32::try_from(count(&row["vmid"])?).ok()?;
            let subtype = text(&row["subtype"]);
            Some((id, ListedBackup { backup, subtype }))
        })
        .collect()
}

/// Returns the scalar values of a guest configuration, except those that are secret or shown
/// elsewhere.
pub(super) fn config(rows: &Value) -> Vec<(Text, Text)> {
    let mut all: Vec<(Text, Text)> = rows
        .as_object()
        .into_iter()
        .flatten()
        .filter_map(|(name, value)| Some((Text::from(name.as_str()), setting(name, value)?)))
        .collect();
    all.compact_sort();
    all
}

fn setting(name: &str, value: &Value) -> Option<Text> {
    match value {
        _ if OMITTED_SETTINGS.contains(&name) => None,
        // Further arguments for QEMU may have a password.
        Value::String(_) if name == "args" => Some(notes(value)),
        Value::String(text) => Some(text.as_str().into()),
        Value::Number(number) => Some(number.to_string().into()),
        _ => None,
    }
}

/// `pending`: the settings that change at the next start, each with its new value or none.
pub(super) fn pending(rows: &Value) -> Vec<(Text, Option<Text>)> {
    let change = |row: &Value| {
        let name = row["key"].as_str()?;
        let is_deleted = count(&row["delete"]).is_some_and(|flag| flag > 0);
        let value = setting(name, &row["pending"]);
        (is_deleted || value.is_some()).then(|| (Text::from(name), value))
    };
    let rows = rows.as_array().into_iter().flatten();
    let mut all: Vec<(Text, Option<Text>)> = rows.filter_map(change).collect();
    all.compact_sort();
    all
}

/// Updates a guest from its `status/current`.
pub(super) fn apply_current_status(guest: &mut Guest, current: &Value) {
    guest.status = run_state(current).into();
    guest.lock = text(&current["lock"]);
    guest.uptime = count(&current["uptime"]);
    guest.cpu = float(&current["cpu"]);
    guest.memory = count(&current["mem"]);
}

/// Adds the fields of `/nodes/N/status` to a node.
pub(super) fn node_status(node: &mut PveNode, status: &Value) {
    node.version = status["pveversion"]
        .as_str()
        .and_then(|text| text.split('/').nth(1))
        .unwrap_or_default()
        .into();
    node.load = status["loadavg"]
        .as_array()
        .into_iter()
        .flatten()
        .map(text)
        .collect();
    node.cpu_model = text(&status["cpuinfo"]["model"]);
    node.kernel = text(&status["current-kernel"]["release"]);
}

/// Returns the addresses of a guest, without loopback and link-local ones.
pub(super) fn addresses(rows: &Value) -> Vec<Text> {
    let interfaces = rows
        .as_array()
        .into_iter()
        .flatten()
        .filter(|row| row["name"] != "lo");
    interfaces
        .flat_map(|row| {
            let addresses: Vec<Text> = row["ip-addresses"]
                .as_array()
                .into_iter()
                .flatten()
                .filter_map(|entry| entry["ip-address"].as_str())
                .map(Text::from)
                .collect();
            if addresses.is_empty() {
                [&row["inet"], &row["inet6"]]
                    .into_iter()
                    .filter_map(|address| address.as_str())
                    .filter_map(|address| address.split('/').next())
                    .map(Text::from)
                    .collect()
            } else {
                addresses
            }
        })
        .filter(|address: &Text| !address.starts_with("fe80"))
        .collect()
}

/// Returns the snapshots, without the `current` pseudo-snapshot.
pub(super) fn snapshots(rows: &Value) -> Vec<Snapshot> {
    let mut all: Vec<Snapshot> = rows
        .as_array()
        .into_iter()
        .flatten()
        .filter(|row| row["name"] != "current")
        .map(|row| Snapshot {
            name: text(&row["name"]),
            at: time(&row["snaptime"]),
            description: match row["snapstate"].as_str() {
                Some(state) => {
                    format!("unfinished ({state}) {}", message(&row["description"])).into()
                }
                None => message(&row["description"]),
            },
            parent: text(&row["parent"]),
            with_memory: truthy(&row["vmstate"]),
        })
        .collect();
    // the server lists them in a new order each time
    all.compact_sort_by(|a, b| b.at.cmp(&a.at).then_with(|| a.name.cmp(&b.name)));
    all
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn rows_of_every_form_are_read() {
        let rows = json!([
            {"type": "lxc", "vmid": "210", "node": "n", "name": "proxy", "status": "running", "cpu": 0.01, "maxcpu": "1.5", "mem": 337_035_946.66, "maxmem": 2_147_483_648_u64, "tags": "infra;proxy"},
            {"type": "qemu", "vmid": 215, "node": "n", "status": "unknown"},
            {"type": "storage", "storage": "nfs", "node": "a", "status": "unknown", "shared": 1, "plugintype": "nfs", "content": "backup,images"},
            {"type": "storage", "storage": "nfs", "node": "b", "status": "available", "shared": 1, "disk": 95, "maxdisk": 100, "plugintype": "nfs", "content": "backup,images"},
        ]);
        let state = resources("pve", &rows);
        assert_eq!(
            (
                state.guests[0].id,
                state.guests[0].cores,
                state.guests[0].memory
            ),
            (210, Some(1.5), Some(337_035_947))
        );
        assert_eq!(
            (&*state.guests[1].status, state.guests[1].memory),
            ("unknown", None)
        );
        assert_eq!(state.storages.len(), 1);
        // An offline node's row does not override that of a node that can reach the storage.
        assert_eq!(
            (&*state.storages[0].node, state.storages[0].total),
            ("b", Some(100))
        );
        assert_eq!(cluster(&json!([{"type": "node"}])), (Text::default(), None));
    }
}
