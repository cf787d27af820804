//! The volumes that a command on a node reaches.

use std::path::Path;

use super::{FileAccess, Reached, overlaps, segments};
use crate::{
    domain::{Backend, Key, Kind, Volume, VolumeSource},
    insight::volumes::operators::may_be_on,
    inventory::Inventory,
    redbutton::{
        OperationPlan,
        planner::impact::{cascade, ownership::EVERY_NAME},
    },
};

/// Where the kubelet mounts the volumes of its pods.
const KUBELET: &str = "/var/lib/kubelet";
/// Directories of a node in which no driver stores volumes.
const SYSTEM_DIRECTORIES: [&str; 9] = [
    "/boot",
    "/etc",
    "/proc",
    "/sys",
    "/tmp",
    "/usr",
    "/var/lib/containers",
    "/var/log",
    "/var/tmp",
];

impl FileAccess {
    /// A node holds its local volumes, and mounts those of its pods.
    pub(super) fn on_node(&self, plan: &mut OperationPlan, inventory: &Inventory) -> Reached {
        if !inventory.is_listed(Kind::Volume.as_str()) {
            self.of_unread(plan, "PVs were not read");
        }
        let node = self.object.key.name.as_str();
        let paths: Vec<Vec<&str>> = self.destroyed.iter().map(|path| on_host(path)).collect();
        let mut reached = Reached::new();
        for pv in inventory
            .volumes
            .iter()
            .filter(|pv| is_local(inventory, pv, node))
        {
            let Some((pvc, _)) = &pv.claim else { continue };
            let is_destroyed = paths.iter().any(|path| may_hold(path, pv));
            if pv.phase == "Bound" {
                *reached.entry(pvc.clone()).or_default() |= is_destroyed;
            } else if is_destroyed {
                let reason = format!(
                    "PV {} on that node has the data of the deleted PVC {pvc}",
                    pv.meta.name()
                );
                cascade::of_unread(plan, &reason);
            }
        }
        let kubelet = segments(Path::new(KUBELET));
        if paths
            .iter()
            .any(|path| path.len() >= kubelet.len() && overlaps(path, &kubelet))
        {
            let pods = inventory.pods.iter();
            for pod in pods.filter(|pod| node == EVERY_NAME || pod.node.as_deref() == Some(node)) {
                for volume in pod.spec.volumes.iter() {
                    if let VolumeSource::Claim { name, .. } = &volume.source {
                        reached.insert(Key::new(pod.meta.namespace(), name), true);
                    }
                }
            }
        }
        reached
    }
}

/// Whether the data of a PV may be on a node's own disks.
fn is_local(inventory: &Inventory, pv: &Volume, node: &str) -> bool {
    let is_tied = match pv.backend {
        Backend::Local(_) | Backend::HostPath(_) => true,
        Backend::Csi { .. } => !pv.node_affinity.is_empty(),
        Backend::Nfs(..) | Backend::Other => false,
    };
    is_tied && (node == EVERY_NAME || may_be_on(inventory, pv, node))
}

/// The segments of a path on a node, whose root a debugging pod has at `/host`.
fn on_host(path: &Path) -> Vec<&str> {
    if path.is_absolute() {
        segments(path.strip_prefix("/host").unwrap_or(path))
    } else {
        Vec::new()
    }
}

/// Whether a path on a node may have data of a local PV. A CSI driver does not say where that is.
fn may_hold(path: &[&str], pv: &Volume) -> bool {
    let is_below = |directory: &&str| path.starts_with(&segments(Path::new(directory)));
    match &pv.backend {
        _ if is_below(&"/dev") => true,
        Backend::Local(own) | Backend::HostPath(own) => {
            overlaps(path, &segments(Path::new(own.as_str())))
        }
        Backend::Csi { .. } | Backend::Nfs(..) | Backend::Other => {
            !SYSTEM_DIRECTORIES.iter().any(is_below)
        }
    }
}
