//! The PVC behind which a volume is put, and what has to make room for it.

use std::sync::Arc;

use super::{
    namespace::{NamespacePlan, NamespaceState},
    obstacle::{Mismatch, Obstacle, check_can_be_kept, check_pods},
    syncs::Syncs,
    tracking::Tracking,
};
use crate::{
    domain::{Claim, CompactSort, Key, Kind, Lookup, Pod, Volume},
    gate::{ImpactLine, operation::Inputs},
    inventory::Inventory,
};

/// Tells CDI that a PVC already has the data of the DataVolume that it names.
pub(super) const POPULATED_FOR: &str = "cdi.kubevirt.io/storage.populatedFor";

/// A PVC that is deleted.
#[derive(Clone, Debug)]
pub(super) struct Occupant {
    pub pvc: Arc<Claim>,
    /// The pods that keep it from being deleted.
    pub pods: Vec<Arc<Pod>>,
}

impl Occupant {
    pub(super) fn of(inventory: &Inventory, pvc: &Arc<Claim>) -> Result<Self, Obstacle> {
        let key = &pvc.meta.key;
        if let Some(reason) = inventory.why_not_read(Kind::Pod, &key.namespace) {
            return Err(format!("the pods that use it were not read ({reason})").into());
        }
        // PVC protection ignores pods that have no node.
        let pods = inventory
            .pods_of_claim(key)
            .filter(|pod| pod.node.is_some());
        let mut pods: Vec<_> = pods.cloned().collect();
        pods.compact_sort_by(|a, b| a.meta.key.cmp(&b.meta.key));
        if let Some(pv) = bound_volume(inventory, pvc) {
            check_can_be_kept(inventory, pv)?;
        }
        Ok(Self {
            pvc: pvc.clone(),
            pods,
        })
    }
}

#[derive(Clone, Debug)]
pub(in crate::gate::operation) struct Destination {
    pub pvc: Key,
    pub namespace: NamespacePlan,
    /// The PVC that has the name now.
    pub present: Option<Arc<Claim>>,
    /// That PVC, unless it binds to the volume as it is.
    pub(super) replaced: Option<Occupant>,
    /// Whether a DataVolume has the name, so that CDI would import into a PVC of its own.
    pub(super) has_data_volume: bool,
    pub(super) syncs: Syncs,
    pub(super) tracking: Tracking,
}

impl Destination {
    /// Plans it for a volume, or for a copy that is yet to be made.
    pub(in crate::gate::operation) fn plan(
        inputs: &Inputs<'_>,
        key: &Key,
        volume: Option<&Volume>,
    ) -> Result<Self, Obstacle> {
        let inventory = inputs.inventory;
        let pv = volume.map(|volume| volume.meta.name());
        let namespace = NamespacePlan::of(inputs, &key.namespace, volume);
        let stays = namespace.state != NamespaceState::Terminating;
        let present = match inventory.look_up(Kind::Claim, &inventory.claims, key) {
            Lookup::NotRead(reason) => {
                return Err(format!("PVC {key} was not read ({reason})").into());
            }
            found if stays => found.found().cloned(),
            _ => None,
        };
        if let Some(rival) =
            reserved_for(inventory, key).find(|reserved| Some(reserved.meta.name()) != pv)
        {
            let name = rival.meta.name();
            return Err(
                format!("PV {name} is reserved for PVC {key}: finish its rebind first").into(),
            );
        }
        let mut planned = Self {
            pvc: key.clone(),
            namespace,
            has_data_volume: stays && inventory.data_volumes.get(key).is_some()
                || present.as_deref().is_some_and(is_of_data_volume),
            present: present.clone(),
            replaced: None,
            syncs: Syncs::default(),
            tracking: Tracking::of(inventory),
        };
        if let Some(present) = present {
            if let Some(owner) = present
                .meta
                .controller()
                .filter(|owner| owner.kind == "Pod")
            {
                return Err(format!("PVC {key} ends with pod {}", owner.name).into());
            }
            if let Some(mismatch) = volume.and_then(|volume| Mismatch::of(&planned, volume)) {
                return Err(mismatch.steps(inventory, &present));
            }
            if pv.is_none_or(|pv| !planned.can_bind(&present, pv)) {
                let occupant = Occupant::of(inventory, &present)?;
                check_pods(inventory, &occupant)?;
                planned.replaced = Some(occupant);
            }
        }
        planned.syncs = Syncs::plan(inventory, &planned)?;
        Ok(planned)
    }

    /// The lines about the syncs that are stopped for it.
    pub(in crate::gate::operation) fn sync_impact(&self) -> Vec<ImpactLine> {
        self.syncs.impact()
    }

    /// Whether a PVC with this name can take a PV as it is.
    pub(super) fn can_bind(&self, pvc: &Claim, pv: &str) -> bool {
        let may_import = (self.has_data_volume || is_of_data_volume(pvc))
            && !pvc.meta.annotations.has(POPULATED_FOR);
        ["", pv].contains(&&*pvc.volume) && pvc.meta.deleting.is_none() && !may_import
    }

    pub(in crate::gate::operation) const fn replaces_pvc(&self) -> bool {
        self.replaced.is_some()
    }
}

fn is_of_data_volume(pvc: &Claim) -> bool {
    let mut owners = pvc.meta.owners.iter();
    owners.any(|owner| owner.kind == Kind::DataVolume.as_str())
}

/// Returns the PVs that a new PVC of this name would get.
pub(in crate::gate::operation) fn reserved_for<'a>(
    inventory: &'a Inventory,
    pvc: &'a Key,
) -> impl Iterator<Item = &'a Arc<Volume>> {
    let volumes = inventory.volumes.iter();
    volumes.filter(move |pv| {
        pv.claim
            .as_ref()
            .is_some_and(|(key, uid)| key == pvc && uid.is_empty())
    })
}

/// Returns the PV that holds the data of a PVC.
pub(super) fn bound_volume<'a>(inventory: &'a Inventory, pvc: &Claim) -> Option<&'a Arc<Volume>> {
    let volume = inventory.volumes.find("", &pvc.volume)?;
    let (_, uid) = volume.claim.as_ref()?;
    (*uid == pvc.meta.uid).then_some(volume)
}
