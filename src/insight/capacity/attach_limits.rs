//! Finds the pods whose volumes could exceed the number that a CSI driver may attach to a node.

use std::collections::BTreeSet;

use rustc_hash::FxHashMap;

use crate::{
    domain::{Backend, Kind, Pod, Text, Volume},
    inventory::Inventory,
};

/// Returns the pods that an attach limit may keep from a node. No limit matters if every node could take
/// the volumes of all these pods at once.
pub(super) fn may_stop<'a>(inventory: &Inventory, pods: &[&'a Pod]) -> Vec<&'a Pod> {
    let new = Vec::from_iter(pods.iter().flat_map(|pod| volumes(inventory, pod)));
    let mut tight: BTreeSet<&Text> = BTreeSet::new();
    if inventory.is_listed(Kind::CsiNode.as_str()) {
        let mut attached = None;
        for node in inventory.csi_nodes.iter() {
            for (driver, limit) in &node.drivers {
                let Some(limit) = *limit else { continue };
                if !new.iter().any(|pv| may_use(pv, driver)) {
                    continue;
                }
                let attached = attached.get_or_insert_with(|| by_node(inventory));
                let all = attached
                    .get(node.meta.name())
                    .into_iter()
                    .flatten()
                    .chain(&new);
                let names = all
                    .filter(|pv| may_use(pv, driver))
                    .map(|pv| pv.meta.name());
                if BTreeSet::from_iter(names).len() > usize::try_from(limit).unwrap_or(0) {
                    tight.insert(driver);
                }
            }
        }
    } else {
        let attaches = |driver: &&Text| {
            let known = inventory.csi_drivers.find("", driver);
            known.is_none_or(|known| known.attach_required)
        };
        let drivers = new.iter().filter_map(|pv| match &pv.backend {
            Backend::Csi { driver, .. } if pv.backend.nfs().is_none() => Some(driver),
            _ => None,
        });
        tight.extend(drivers.filter(attaches));
    }
    let is_limited = |pv: &Volume| tight.iter().any(|driver| may_use(pv, driver));
    let pods = pods.iter().copied();
    pods.filter(|pod| !tight.is_empty() && volumes(inventory, pod).any(is_limited))
        .collect()
}

/// Whether a PV may count for a driver. One of an in-tree plugin counts for the driver that replaced it.
fn may_use(volume: &Volume, driver: &str) -> bool {
    match &volume.backend {
        Backend::Csi { driver: own, .. } => **own == *driver,
        Backend::Other => true,
        Backend::Nfs(..) | Backend::Local(_) | Backend::HostPath(_) => false,
    }
}

fn volumes<'a>(inventory: &'a Inventory, pod: &'a Pod) -> impl Iterator<Item = &'a Volume> {
    pod.claims().filter_map(|key| {
        let claim = inventory.claims.get(&key)?;
        inventory.volumes.find("", &claim.volume).map(|pv| &**pv)
    })
}

/// Returns the PVs that the pods of each node use, or that are still attached to it.
fn by_node(inventory: &Inventory) -> FxHashMap<&Text, Vec<&Volume>> {
    let mut all: FxHashMap<_, Vec<_>> = FxHashMap::default();
    for pod in inventory.pods.iter().filter(|pod| !pod.is_finished()) {
        if let Some(node) = &pod.node {
            all.entry(node).or_default().extend(volumes(inventory, pod));
        }
    }
    for attachment in inventory.attachments.iter() {
        let volume = inventory.volumes.find("", &attachment.volume);
        let own = all.entry(&attachment.node).or_default();
        own.extend(volume.map(|pv| &**pv));
    }
    all
}
