//! The volumes that a command on a node reaches.

use std::path::Path;

use super::{
    Destroyed, Effect, FileAccess, Reached,
    paths::{is_below, overlaps, segments},
};
use crate::{
    domain::{Backend, Key, Kind, Volume, VolumeSource},
    gate::{
        OperationPlan,
        planner::impact::{cascade, ownership::EVERY_NAME},
    },
    insight::volumes::operators::may_be_on,
    inventory::Inventory,
};

/// Where the kubelet mounts the volumes of its pods.
const KUBELET: &str = "/var/lib/kubelet";
/// On CoreOS, `/mnt` is a link to `/var/mnt`, and so on.
const LINKS_INTO_VAR: [&str; 4] = ["home", "mnt", "opt", "srv"];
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
        let mut reached = Reached::default();
        for pv in inventory
            .volumes
            .iter()
            .filter(|pv| is_local(inventory, pv, node))
        {
            let Some((pvc, _)) = &pv.claim else { continue };
            let effect = self.worst_effect(|path| may_hold(path, pv));
            if pv.phase == "Bound" {
                reached.add(pvc.clone(), effect);
            } else if effect != Effect::CanWrite {
                let reason = format!(
                    "PV {} on that node has the data of the deleted PVC {pvc}",
                    pv.meta.name()
                );
                cascade::of_unread(plan, &reason);
            }
        }
        let kubelet = segments(Path::new(KUBELET));
        let effect =
            self.worst_effect(|path| path.len() >= kubelet.len() && overlaps(path, &kubelet));
        if effect != Effect::CanWrite {
            let pods = inventory.pods.iter();
            for pod in pods.filter(|pod| node == EVERY_NAME || pod.node.as_deref() == Some(node)) {
                for volume in pod.spec.volumes.iter() {
                    if let VolumeSource::Claim { name, .. } = &volume.source {
                        reached.add(Key::new(pod.meta.namespace(), name), effect.clone());
                    }
                }
            }
        }
        reached
    }

    fn worst_effect(&self, has_data: impl Fn(&[&str]) -> bool) -> Effect {
        self.destroyed
            .iter()
            .filter(|destroyed| has_data(&on_host(destroyed.path())))
            .map(Destroyed::effect)
            .max()
            .unwrap_or_default()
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
    if path.is_relative() {
        return Vec::new();
    }
    let mut path = segments(path.strip_prefix("/host").unwrap_or(path));
    if path
        .first()
        .is_some_and(|first| LINKS_INTO_VAR.contains(first))
    {
        path.insert(0, "var");
    }
    path
}

/// Whether a path on a node may have data of a local PV. A CSI driver does not say where that is.
fn may_hold(path: &[&str], pv: &Volume) -> bool {
    if is_below(path, "/dev") {
        return true;
    }
    match &pv.backend {
        Backend::Local(own) | Backend::HostPath(own) => {
            overlaps(path, &on_host(Path::new(own.as_str())))
        }
        Backend::Csi { .. } | Backend::Nfs(..) | Backend::Other => !SYSTEM_DIRECTORIES
            .iter()
            .any(|directory| is_below(path, directory)),
    }
}
