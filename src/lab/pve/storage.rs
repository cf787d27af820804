//! The storages of the lab's Proxmox VE, and the backups that they hold.

use serde_json::{Value, json};

use super::{
    fault::{Faults, HostFault},
    guest::Guest,
    node::Node,
    request::PveRequest,
    response::{PveError, PveResult},
    setup::LOCAL_NODE,
};

/// A storage. Sizes are in GiB.
pub(super) struct Storage {
    name: &'static str,
    kind: &'static str,
    content: &'static str,
    used: u64,
    total: u64,
}

/// One shared storage, a local pool, and the default storage of every host.
const STORAGES: [Storage; 3] = [
    Storage {
        name: "truenas-nfs",
        kind: "nfs",
        content: "backup,images,rootdir",
        used: 2048,
        total: 10240,
    },
    POOL,
    Storage {
        name: "local",
        kind: "dir",
        content: "backup,iso,vztmpl",
        used: 9,
        total: 94,
    },
];

const POOL: Storage = Storage {
    name: "local-zfs",
    kind: "zfspool",
    content: "images,rootdir",
    used: 212,
    total: 460,
};
const FULL_POOL: Storage = Storage { used: 434, ..POOL };

/// A Proxmox Backup Server. It exists once a backup fault is injected.
const PBS: Storage = Storage {
    name: "pbs",
    kind: "pbs",
    content: "backup",
    used: 300,
    total: 4096,
};

const THIN_POOL: Storage = Storage {
    name: "local-lvm",
    kind: "lvmthin",
    content: "images,rootdir",
    used: 120,
    total: 340,
};
const FULL_THIN_POOL: Storage = Storage {
    used: 331,
    ..THIN_POOL
};

/// Returns the LVM-thin storage, which exists once one of its faults is injected.
fn thin_pool(faults: &Faults) -> Option<&'static Storage> {
    let has = |fault: HostFault| faults.host.contains(&fault);
    if has(HostFault::ThinDataFull) {
        return Some(&FULL_THIN_POOL);
    }
    (has(HostFault::ThinPool) || has(HostFault::ThinMetadataFull)).then_some(&THIN_POOL)
}

/// Returns the used bytes and the size of the thin pool.
pub(super) fn thin_pool_size(faults: &Faults) -> Option<(u64, u64)> {
    thin_pool(faults).map(|pool| (pool.used << 30, pool.total << 30))
}

fn storages(request: &PveRequest<'_>) -> impl Iterator<Item = &'static Storage> {
    let has_pbs = !request.faults.bad_backups.is_empty();
    let own = own_storages(&request.faults).chain(thin_pool(&request.faults));
    own.chain(has_pbs.then_some(&PBS))
}

fn own_storages(faults: &Faults) -> impl Iterator<Item = &'static Storage> + use<> {
    let has_full_pool = faults.has_full_pool;
    STORAGES.iter().map(move |storage| {
        if has_full_pool && storage.name == POOL.name {
            &FULL_POOL
        } else {
            storage
        }
    })
}

impl Storage {
    fn is_shared(&self) -> bool {
        matches!(self.kind, "nfs" | "pbs")
    }

    /// Returns the storage's row for one node in `/cluster/resources`. It has sizes as long as its
    /// last statistics are valid.
    fn row(&self, node: &Node, faults: &Faults) -> Value {
        let mut row = json!({"id": format!("storage/{}/{}", node.name, self.name), "type": "storage", "storage": self.name, "node": node.name, "plugintype": self.kind, "status": "unknown", "shared": i32::from(self.is_shared()), "content": self.content});
        let has_expired = faults.offline_storages.get(self.name) == Some(&true);
        if node.online && !has_expired && !faults.is_pvestatd_dead() {
            row["status"] = json!("available");
            row["disk"] = json!(self.used << 30);
            row["maxdisk"] = json!(self.total << 30);
        }
        row
    }

    #[allow(clippy::cast_precision_loss)] // only a ratio
    fn list_row(&self, faults: &Faults) -> Value {
        if faults.offline_storages.contains_key(self.name) {
            return json!({"storage": self.name, "type": self.kind, "content": self.content, "enabled": 1, "active": 0, "shared": i32::from(self.is_shared()), "total": 0, "used": 0, "avail": 0});
        }
        json!({"storage": self.name, "type": self.kind, "content": self.content, "enabled": 1, "active": 1, "shared": i32::from(self.is_shared()), "total": self.total << 30, "used": self.used << 30, "avail": (self.total - self.used) << 30, "used_fraction": self.used as f64 / self.total as f64})
    }

    /// Returns the error of its plugin when it cannot be activated.
    fn offline_message(&self) -> String {
        let name = self.name;
        match self.kind {
            "dir" => format!(
                "unable to activate storage '{name}' - directory is expected to be a mount point but is not mounted: '/var/lib/vz'"
            ),
            "zfspool" => format!(
                "could not activate storage '{name}', zfs error: cannot import 'rpool': no such pool available"
            ),
            "lvmthin" => "no such logical volume pve/data".into(),
            "pbs" => format!(
                "{name}: error fetching datastores - 500 Can't connect to 172.16.110.31:8007 (No route to host)"
            ),
            _ => format!("storage '{name}' is not online"),
        }
    }

    fn is_visible(&self, request: &PveRequest<'_>) -> bool {
        let acl_path = format!("/storage/{}", self.name);
        request.may(&acl_path, "Datastore.Audit")
            || request.may(&acl_path, "Datastore.AllocateSpace")
    }
}

/// Returns the id, used bytes and size of each storage of the host that is online.
pub(super) fn sizes(faults: &Faults) -> impl Iterator<Item = (String, u64, u64)> {
    own_storages(faults).map(|storage| {
        let id = format!("storage/{LOCAL_NODE}/{}", storage.name);
        (id, storage.used << 30, storage.total << 30)
    })
}

/// Returns the storage rows of `/cluster/resources`.
pub(super) fn rows(request: &PveRequest<'_>, nodes: &[Node]) -> Vec<Value> {
    nodes
        .iter()
        .flat_map(|node| {
            let visible = storages(request).filter(|storage| storage.is_visible(request));
            visible.map(|storage| storage.row(node, &request.faults))
        })
        .collect()
}

/// Handles `/nodes/N/storage` and the routes below it.
pub(super) fn route(request: &PveRequest<'_>, guests: &[Guest], rest: &[&str]) -> PveResult {
    match rest {
        [] => {
            let visible = storages(request).filter(|storage| storage.is_visible(request));
            Ok(visible
                .map(|storage| storage.list_row(&request.faults))
                .filter(|row| {
                    let kinds = row["content"].as_str().unwrap_or_default();
                    let wanted = request.parameter("content").unwrap_or_default();
                    wanted.is_empty() || kinds.split(',').any(|kind| kind == wanted)
                })
                .collect())
        }
        [name, "status"] => {
            request.require(&format!("/storage/{name}"), "Datastore.Audit")?;
            let mut row = find(request, name)
                .ok_or_else(|| PveError::parameter("storage", "No such storage."))?
                .list_row(&request.faults);
            if let Some(fields) = row.as_object_mut() {
                fields.remove("storage");
                fields.remove("used_fraction");
            }
            Ok(row)
        }
        [name, "content"] => content(request, guests, name),
        _ => Err(PveError::not_implemented(request.method, rest)),
    }
}

fn find(request: &PveRequest<'_>, name: &str) -> Option<&'static Storage> {
    storages(request).find(|storage| storage.name == name)
}

/// Fails unless the client may write a backup to the storage.
pub(super) fn accept_backup(request: &PveRequest<'_>, name: &str) -> Result<(), PveError> {
    request.require(&format!("/storage/{name}"), "Datastore.AllocateSpace")?;
    match find(request, name) {
        Some(storage) if storage.content.contains("backup") => Ok(()),
        Some(_) => Err(PveError::new(
            500,
            format!("can't use storage '{name}' for backups - wrong content type"),
        )),
        None => Err(PveError::new(
            500,
            format!("storage '{name}' does not exist"),
        )),
    }
}

/// Lists a storage's content. Rows that the client may not see are silently omitted.
fn content(request: &PveRequest<'_>, guests: &[Guest], name: &str) -> PveResult {
    let acl_path = format!("/storage/{name}");
    request.require(&acl_path, "Datastore.Audit")?;
    let Some(storage) = find(request, name) else {
        let message = format!("storage '{name}' does not exist");
        return Err(PveError::new(500, message));
    };
    if request.faults.offline_storages.contains_key(name) {
        return Err(PveError::new(500, storage.offline_message()));
    }
    let all = request.may(&acl_path, "Datastore.Allocate");
    let wanted = |row: &Value| {
        let kind = request
            .parameter("content")
            .is_none_or(|kind| kind == "backup");
        kind && request
            .parameter("vmid")
            .is_none_or(|id| id.parse::<u32>().is_ok_and(|id| row["vmid"] == id))
    };
    let made = guests.iter().flat_map(|guest| {
        let here = guest
            .backups
            .iter()
            .filter(move |backup| backup.storage == name);
        here.map(move |backup| {
            let (id, mut row) = archive(name, guest.id, guest.kind, backup.at);
            if backup.is_protected {
                row["protected"] = json!(1);
            }
            (id, row)
        })
    });
    Ok(backups(name, request)
        .into_iter()
        .chain(made)
        .filter(|(_, row)| wanted(row))
        .filter(|(id, _)| {
            all || (request.may(&acl_path, "Datastore.AllocateSpace")
                && request.may(&format!("/vms/{id}"), "VM.Backup"))
        })
        .map(|(_, row)| row)
        .collect())
}

/// Returns a storage's backups with their guest IDs. Most guests have one from last night, one has
/// an old one, and another has none. A guest with a backup fault has only its bad backup.
fn backups(storage: &str, request: &PveRequest<'_>) -> Vec<(u32, Value)> {
    let night = request.began - 10_800;
    let bad = &request.faults.bad_backups;
    if storage == PBS.name {
        let rows = bad.iter().map(|(id, backup)| (*id, backup.row(*id, night)));
        return rows.collect();
    }
    if storage != "truenas-nfs" {
        return Vec::new();
    }
    [
        (210, "lxc", night),
        (211, "lxc", night + 41),
        (212, "lxc", night + 60),
        (213, "lxc", night - 9 * 86_400),
        (217, "lxc", night + 70),
        (218, "lxc", night + 74),
        (219, "lxc", night + 77),
        (215, "qemu", night + 80),
        (221, "qemu", night + 110),
    ]
    .into_iter()
    .filter(|(id, ..)| !bad.contains_key(id))
    .map(|(id, kind, at)| archive(storage, id, kind, at))
    .collect()
}

/// Returns a guest's ID and the row of its vzdump archive.
fn archive(storage: &str, id: u32, kind: &str, at: i64) -> (u32, Value) {
    let name = jiff::Timestamp::from_second(at)
        .unwrap_or_default()
        .strftime("%Y_%m_%d-%H_%M_%S")
        .to_string();
    let extension = if kind == "lxc" { "tar.zst" } else { "vma.zst" };
    (
        id,
        json!({"volid": format!("{storage}:backup/vzdump-{kind}-{id}-{name}.{extension}"), "content": "backup", "format": extension, "subtype": kind, "vmid": id, "size": 812_345_678, "ctime": at}),
    )
}
