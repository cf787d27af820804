//! Brings a kept volume back under the name of its former PVC.
//!
//! A PV whose `claimRef` has a name but no UID is reserved: the next PVC of that name binds to it,
//! whoever creates it. So the PV is reserved first, and a race with a controller does no harm.

mod dialog;
mod manifest;
mod procedure;

use std::sync::Arc;

use serde_json::Value;

use super::step::{Call, Inputs, Step, Ways};
use crate::{
    domain::{Backend, Claim, CompactSort, Key, Kind, Lookup, ObjectRef, Pod, Volume},
    insight::{
        keeping::{is_kept, managing_app},
        released::{former_pvc, is_reserved},
    },
    inventory::Inventory,
    redbutton::{DataAtRisk, Refusal, Target, keep::SavedVolume},
};

/// A rebind as its dialog shows it.
#[derive(Debug)]
struct Rebind {
    volume: Arc<Volume>,
    /// The manifest to create the PV from, if the object was deleted.
    saved: Option<Value>,
    pvc: Key,
    namespace: NamespaceState,
    /// The PVC that has the name now.
    present: Option<Arc<Claim>>,
    /// The pods that keep the present PVC from being deleted.
    pods: Vec<Arc<Pod>>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum NamespaceState {
    Exists,
    Terminating,
    Missing,
    NotRead,
}

impl Rebind {
    fn pv(&self) -> &str {
        self.volume.meta.name()
    }

    /// The present PVC, if it has to make room.
    fn replaced(&self) -> Option<&Claim> {
        self.present.as_deref().filter(|pvc| {
            let has_other_volume = !pvc.volume.is_empty() && pvc.volume != *self.pv();
            has_other_volume || pvc.meta.deleting.is_some()
        })
    }
}

pub(super) fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    let step = plan(inputs, object).map(|rebind| Step {
        way: "under its old name".into(),
        target: Target {
            called: rebind.pvc.name.to_string(),
            ..Target::new(
                object.clone(),
                &*rebind.volume.meta.uid,
                &*rebind.volume.meta.resource_version,
            )
        },
        command: dialog::command(inputs, &rebind),
        impact: dialog::impact(inputs, &rebind),
        at_risk: DataAtRisk::Nothing,
        call: Call::Procedure(Arc::new(rebind)),
    });
    vec![step]
}

fn plan(inputs: &Inputs<'_>, object: &ObjectRef) -> Result<Rebind, String> {
    let inventory = inputs.inventory;
    let (volume, saved) = match inventory.look_up(Kind::Volume, &inventory.volumes, &object.key) {
        Lookup::Found(volume) => (volume.clone(), None),
        Lookup::NotRead(reason) => return Err(format!("PVs were not read ({reason})")),
        Lookup::Absent => {
            let mut all = inputs.saved_volumes.iter();
            let saved = all.find(|saved| object.key.name == *saved.name);
            let saved = saved.ok_or_else(|| Refusal::Gone(object.clone()).to_string())?;
            (deleted(inventory, saved)?, Some(saved.manifest.clone()))
        }
    };
    let pvc = former_pvc(&volume).ok_or_else(|| why_not_released(inventory, &volume))?;
    let namespace = namespace_state(inventory, &pvc.namespace);
    let present = match inventory.look_up(Kind::Claim, &inventory.claims, pvc) {
        Lookup::NotRead(reason) => return Err(format!("PVC {pvc} was not read ({reason})")),
        // It goes with its namespace.
        _ if namespace == NamespaceState::Terminating => None,
        found => found.found().cloned(),
    };
    let mut rebind = Rebind {
        pvc: pvc.clone(),
        volume,
        saved,
        namespace,
        present,
        pods: Vec::new(),
    };
    if rebind.replaced().is_some() {
        if let Some(reason) = inventory.why_not_read(Kind::Pod, &rebind.pvc.namespace) {
            return Err(format!("the pods that use it were not read ({reason})"));
        }
        // PVC protection ignores pods that have no node.
        let pods = inventory.pods_of_claim(&rebind.pvc);
        rebind.pods = pods.filter(|pod| pod.node.is_some()).cloned().collect();
        rebind
            .pods
            .compact_sort_by(|a, b| a.meta.key.cmp(&b.meta.key));
    }
    obstacle(inventory, &rebind).map_or(Ok(rebind), Err)
}

/// Returns the saved PVs that no longer exist, each as it would be if it were Released.
pub(crate) fn deleted_volumes<'a>(
    inventory: &'a Inventory,
    saved: &'a [SavedVolume],
) -> impl Iterator<Item = Volume> + 'a {
    let is_gone = move |saved: &&SavedVolume| {
        let key = Key::new("", &saved.name);
        inventory
            .look_up(Kind::Volume, &inventory.volumes, &key)
            .is_absent()
    };
    saved.iter().filter(is_gone).map(manifest::as_released)
}

/// Returns a PV that the journal has saved, as it would be if the object had not been deleted.
fn deleted(inventory: &Inventory, saved: &SavedVolume) -> Result<Arc<Volume>, String> {
    if let Some(field) = saved.masked.iter().find(|at| at.starts_with("/spec")) {
        return Err(format!(
            "its PV was deleted, and the journal lacks {field}, which looked like a secret"
        ));
    }
    let volume = manifest::as_released(saved);
    let csi = &saved.manifest["spec"]["csi"];
    let has_same_storage = |other: &&Arc<Volume>| {
        matches!(&other.backend, Backend::Csi { driver, handle, .. }
            if csi["driver"] == **driver && csi["volumeHandle"] == **handle)
    };
    match inventory.volumes.iter().find(has_same_storage) {
        Some(other) => Err(format!("PV {} has its storage now", other.meta.name())),
        None => Ok(Arc::new(volume)),
    }
}

fn why_not_released(inventory: &Inventory, volume: &Volume) -> String {
    let Some((key, _)) = &volume.claim else {
        return "it does not name a former PVC".into();
    };
    let pvc = inventory.claims.get(key);
    match &*volume.phase {
        "Bound" if pvc.is_some_and(|pvc| pvc.meta.deleting.is_some()) => {
            format!("PVC {key} is still Terminating: rebind the volume once that is gone")
        }
        "Bound" => format!("it is bound to PVC {key}"),
        _ if volume.meta.deleting.is_some() => "it is being deleted".into(),
        "Released" | "Failed" => format!(
            "it is not kept: with the reclaim policy {} its data is being deleted",
            volume.reclaim
        ),
        phase => format!("it is {phase}, and already reserved for PVC {key}"),
    }
}

fn namespace_state(inventory: &Inventory, name: &str) -> NamespaceState {
    let key = Key::new("", name);
    match inventory.look_up(Kind::Namespace, &inventory.namespaces, &key) {
        Lookup::Found(found) if found.meta.deleting.is_some() => NamespaceState::Terminating,
        Lookup::Found(_) => NamespaceState::Exists,
        Lookup::Absent => NamespaceState::Missing,
        Lookup::NotRead(_) => NamespaceState::NotRead,
    }
}

/// Returns the reason why the rebind would lose something, or would not hold.
fn obstacle(inventory: &Inventory, rebind: &Rebind) -> Option<String> {
    let key = &rebind.pvc;
    if inventory.data_volumes.get(key).is_some() {
        return Some(format!(
            "DataVolume {key} could import over the data: keep its volume and delete it first"
        ));
    }
    let mut others = inventory.volumes.iter();
    let rival = others.find(|other| {
        *other.meta.name() != *rebind.pv() && is_reserved(other) && former_pvc(other) == Some(key)
    });
    if let Some(rival) = rival {
        let name = rival.meta.name();
        return Some(format!(
            "PV {name} is reserved for PVC {key}: finish its rebind first"
        ));
    }
    let present = rebind.present.as_ref()?;
    if let Some(owner) = present.meta.controller().filter(|it| it.kind == "Pod") {
        return Some(format!("PVC {key} ends with pod {}", owner.name));
    }
    if let Some(wish) = mismatch(present, &rebind.volume) {
        return Some(format!(
            "the present PVC {key} {wish}, and would be made again like that: \
             change or stop what creates it, and delete it first"
        ));
    }
    let displaced = rebind
        .replaced()
        .and_then(|pvc| bound_volume(inventory, pvc));
    if let Some(pv) = displaced.filter(|pv| !is_kept(pv))
        && let Some(app) = managing_app(&pv.meta)
    {
        return Some(format!(
            "the present PV {} must be kept, and Argo CD application {app} manages it: \
             set its reclaim policy to Retain in Git first",
            pv.meta.name()
        ));
    }
    rebind.pods.iter().find_map(|pod| {
        let name = pod.meta.name();
        if pod.meta.carries_machine() {
            Some(format!("a VM uses PVC {key} in pod {name}: stop it first"))
        } else if pod.meta.controller().is_none() && pod.meta.deleting.is_none() {
            Some(format!(
                "pod {name} uses PVC {key}, and no controller would recreate it: delete it first"
            ))
        } else {
            None
        }
    })
}

/// Returns the PV that holds the data of a PVC.
fn bound_volume<'a>(inventory: &'a Inventory, pvc: &Claim) -> Option<&'a Arc<Volume>> {
    let volume = inventory.volumes.find("", &pvc.volume)?;
    let (_, uid) = volume.claim.as_ref()?;
    (*uid == pvc.meta.uid).then_some(volume)
}

/// Returns what a PVC asks for that the volume lacks. Kubernetes ignores a reservation then, and
/// provisions a new volume. It does not compare the StorageClass of a reserved PV.
fn mismatch(pvc: &Claim, volume: &Volume) -> Option<String> {
    let is_block = |mode: &str| mode == "Block";
    if pvc.requested > volume.capacity {
        let (wanted, size) = (pvc.requested.bytes(), volume.capacity.bytes());
        Some(format!("requests {wanted} of a volume that has {size}"))
    } else if is_block(&pvc.volume_mode) != is_block(&volume.volume_mode) {
        Some(format!("has the volumeMode {}", pvc.volume_mode))
    } else {
        let lacking = pvc.modes.iter().find(|mode| !volume.modes.contains(mode));
        lacking.map(|mode| format!("needs the access mode {mode}"))
    }
}
