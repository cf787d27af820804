//! Finds the PVs whose data would be deleted with that of another.

use std::path::{Path, PathBuf};

use crate::{
    domain::{Backend, Node, Volume},
    inventory::Inventory,
};

/// Returns another PV with the same volume handle or path, or with a path inside that of this one.
pub(crate) fn sharing_data<'a>(inventory: &'a Inventory, pv: &Volume) -> Option<&'a Volume> {
    let others = inventory.volumes.iter().map(|other| &**other);
    let mut others = others.filter(|other| other.meta.key != pv.meta.key);
    others.find(|other| {
        has_same_handle(pv, other)
            || has_export_inside(pv, other)
            || has_path_inside(inventory, pv, other)
    })
}

fn handle(pv: &Volume) -> Option<(&str, &str)> {
    match &pv.backend {
        Backend::Csi { driver, handle, .. } if !handle.is_empty() => Some((driver, handle)),
        _ => None,
    }
}

fn has_same_handle(pv: &Volume, other: &Volume) -> bool {
    handle(pv).is_some() && handle(pv) == handle(other)
}

/// The NFS server and the directory on it. Some drivers give each volume a directory in one share.
fn export(pv: &Volume) -> Option<(&str, PathBuf)> {
    let (server, share) = pv.backend.nfs()?;
    let directory = match &pv.backend {
        Backend::Csi { attributes, .. } => attributes.get("subdir").or(attributes.get("subDir")),
        _ => None,
    };
    let directory = directory.map_or("", |path| path.trim_start_matches('/'));
    Some((server, Path::new("/").join(share).join(directory)))
}

fn has_export_inside(pv: &Volume, other: &Volume) -> bool {
    let both = export(pv).zip(export(other));
    both.is_some_and(|((server, path), (other_server, other_path))| {
        server == other_server && other_path.starts_with(path)
    })
}

fn node_path(pv: &Volume) -> Option<&Path> {
    match &pv.backend {
        Backend::Local(path) | Backend::HostPath(path) => Some(Path::new(&**path)),
        _ => None,
    }
}

fn has_path_inside(inventory: &Inventory, pv: &Volume, other: &Volume) -> bool {
    let both = node_path(pv).zip(node_path(other));
    let is_on = |pv: &Volume, node: &Node| {
        pv.node_affinity.is_empty() || pv.node_affinity.iter().any(|term| term.accepts(node))
    };
    let mut nodes = inventory.nodes.iter();
    both.is_some_and(|(own, other)| other.starts_with(own))
        && (inventory.nodes.is_empty()
            || pv.node_affinity == other.node_affinity
            || nodes.any(|node| is_on(pv, node) && is_on(other, node)))
}
