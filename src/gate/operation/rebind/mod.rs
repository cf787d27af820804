//! Puts a volume behind a PVC: a kept volume behind its former PVC or another, or a restored copy behind
//! the original. The volume that it displaces is kept.
//!
//! A PV whose `claimRef` has a name but no UID is reserved: the next PVC of that name binds to it,
//! whoever creates it. So the PV is reserved first, and a race with a controller does no harm.

mod companions;
mod destination;
mod dialog;
mod hold;
mod manifest;
mod namespace;
mod obstacle;
mod procedure;
mod removal;
mod syncs;
mod terminating_pv;
mod tracking;
pub(super) mod trail;

use std::sync::Arc;

use serde_json::Value;

use super::{
    Operation,
    guided::{Guided, WaysFn},
    spec::{Drift, Spec},
    step::{Call, Inputs, Step, Ways},
};
use crate::{
    domain::{Claim, Key, Kind, Lookup, ObjectRef, Volume},
    gate::{
        DataAtRisk, OperationPlan, Refusal, Rules, Target, Tier,
        model::stakes::{SWAP_BACK, Stakes},
    },
    insight::volumes::{
        backup::restores::RESTORE_LABEL,
        keeping::bound_pvc,
        released::{
            REBOUND, RESTORED_FROM, former_pvc, just_deleted_pvc, vm_of, why_not_recreated,
            with_same_storage,
        },
    },
    inventory::{Inventory, SavedVolume},
};
use destination::Occupant;

pub(super) use destination::{Destination, reserved_for};
pub(super) use namespace::{NAMESPACES, NamespacePlan, NamespaceState};
pub(crate) use obstacle::Obstacle;
pub(super) use obstacle::check_can_be_kept;
pub(super) use procedure::swap_in;
pub(super) use tracking::Tracking;

pub(in crate::gate::operation) const DEFINITION: Guided = Guided {
    spec: Spec {
        name: "volume.rebind",
        title: "bring back {} {value}",
        tier: Tier::Disrupt,
        kinds: &["PersistentVolume"],
        stakes: Stakes::risks(
            "no persistent data is deleted",
            "delete the PVC again: its volume stays kept",
        )
        .if_raised(SWAP_BACK),
        drift: Drift::None,
    },
    label: "bring the volume back",
    is_listed: |_, _| true,
    ways,
};

/// A rebind as its dialog shows it.
#[derive(Clone, Debug)]
struct Rebind {
    volume: Arc<Volume>,
    /// The manifest to create the PV from, if the object was deleted.
    saved: Option<Value>,
    /// The PVC of another name that still has the volume.
    holder: Option<Occupant>,
    /// Whether the volume is still Bound to a PVC that is gone.
    awaits_release: bool,
    to: Destination,
}

/// Rebinds that are made together.
#[derive(Debug)]
struct Rebinds(Vec<Rebind>);

impl Rebind {
    fn pv(&self) -> &str {
        self.volume.meta.name()
    }

    fn is_to_former_pvc(&self) -> bool {
        self.volume
            .claim
            .as_ref()
            .is_some_and(|(key, _)| *key == self.to.pvc)
    }
}

fn ways(inputs: &Inputs<'_>, object: &ObjectRef) -> Ways {
    vec![step(inputs, &[(object.clone(), None)]).map_err(String::from)]
}

/// Plans the rebind of PVs, each to a PVC or by default to its former one.
pub(crate) fn plan(
    inputs: &Inputs<'_>,
    wanted: Vec<(ObjectRef, Option<Key>)>,
    rules: &Rules,
) -> Result<OperationPlan, Obstacle> {
    let first = [step(inputs, &wanted)?.target.object];
    let ways: WaysFn = Arc::new(move |inputs, _| vec![step(inputs, &wanted).map_err(String::from)]);
    let mut offers = Operation::REBIND_VOLUME.offers_by(&ways, inputs, &first, rules);
    offers
        .plans
        .pop()
        .ok_or_else(|| offers.obstacles.concat().into())
}

/// Plans them together with the other volumes that their pods have lost.
fn step(inputs: &Inputs<'_>, wanted: &[(ObjectRef, Option<Key>)]) -> Result<Step, Obstacle> {
    let mut all: Vec<Rebind> = Vec::new();
    for (pv, to) in wanted {
        // an interrupted run may have finished some of several
        if wanted.len() > 1 && is_rebound(inputs.inventory, pv) {
            continue;
        }
        let next = rebind(inputs, pv, to.as_ref())?;
        if all
            .iter()
            .any(|rebind| rebind.pv() == next.pv() || rebind.to.pvc == next.to.pvc)
        {
            return Err(format!("PV {} or PVC {} is named twice", next.pv(), next.to.pvc).into());
        }
        all.push(next);
    }
    let warnings = companions::add(inputs, &mut all)?;
    let first = all
        .first()
        .ok_or_else(|| "all of these volumes are already back".to_owned())?;
    let meta = &first.volume.meta;
    let impact = all
        .iter()
        .flat_map(|rebind| dialog::impact(inputs, rebind, all.len() == 1));
    let syncs = all.iter().flat_map(|rebind| rebind.to.sync_impact());
    Ok(Step {
        way: if first.is_to_former_pvc() {
            "under its old name".into()
        } else {
            format!("as PVC {}", first.to.pvc)
        },
        target: Target {
            called: first.to.pvc.name.to_string(),
            ..Target::new(
                first.volume.reference(),
                &*meta.uid,
                &*meta.resource_version,
            )
        },
        command: dialog::command(&all),
        impact: impact.chain(syncs).chain(warnings).collect(),
        at_risk: DataAtRisk::Nothing,
        call: Call::Kubernetes(Arc::new(Rebinds(all))),
    })
}

fn rebind(inputs: &Inputs<'_>, object: &ObjectRef, to: Option<&Key>) -> Result<Rebind, Obstacle> {
    let inventory = inputs.inventory;
    let (volume, saved) = find_volume(inputs, object)?;
    let bound = bound_pvc(inventory, &volume).and_then(|pvc| inventory.claims.get(&pvc.meta.key));
    let leaving = bound.filter(|pvc| {
        let to = to.unwrap_or(&pvc.meta.key);
        gives_up_volume(inventory, pvc, to)
            || (volume.meta.deleting.is_some() && *to == pvc.meta.key)
    });
    let just_deleted = just_deleted_pvc(inventory, &volume);
    let former = former_pvc(&volume)
        .or(just_deleted)
        .or(leaving.map(|pvc| &pvc.meta.key));
    let to = to.unwrap_or(former.ok_or_else(|| why_not_released(&volume))?);
    let holder = leaving.filter(|pvc| pvc.meta.key != *to);
    let holder = holder.map(|pvc| Occupant::of(inventory, pvc)).transpose()?;
    if let Some(holder) = holder
        .as_ref()
        .filter(|holder| holder.pvc.meta.deleting.is_some())
    {
        obstacle::check_pods(inventory, holder)?;
    }
    let to = Destination::plan(inputs, to, Some(&volume))?;
    let rebind = Rebind {
        awaits_release: just_deleted.is_some(),
        volume,
        saved,
        holder,
        to,
    };
    terminating_pv::check(inventory, &rebind)?;
    Ok(rebind)
}

/// Whether a bound PVC may lose its volume to a PVC with the name `to`: it or its namespace is
/// Terminating, or it is a restored copy that nothing has taken over.
pub(crate) fn gives_up_volume(inventory: &Inventory, pvc: &Claim, to: &Key) -> bool {
    let meta = &pvc.meta;
    let is_copy = meta.annotations.has(RESTORED_FROM) || meta.labels.has(RESTORE_LABEL);
    let mut pods = inventory.pods_of_claim(&meta.key);
    let is_taken_over = pods.any(|pod| !pod.meta.owners.is_empty())
        || vm_of(inventory, &meta.key).is_some()
        || !inventory
            .apps_managing(Kind::Claim.as_str(), meta)
            .is_empty();
    let namespace = inventory.namespaces.find("", meta.namespace());
    meta.deleting.is_some()
        || namespace.is_some_and(|namespace| namespace.meta.deleting.is_some())
        || (is_copy && meta.key != *to && !is_taken_over)
}

/// Returns a PV, with its saved manifest if the object was deleted.
fn find_volume(
    inputs: &Inputs<'_>,
    object: &ObjectRef,
) -> Result<(Arc<Volume>, Option<Value>), String> {
    let inventory = inputs.inventory;
    match inventory.look_up(Kind::Volume, &inventory.volumes, &object.key) {
        Lookup::Found(volume) => Ok((volume.clone(), None)),
        Lookup::NotRead(reason) => Err(format!("PVs were not read ({reason})")),
        Lookup::Absent => {
            let mut all = inventory.keeping().saved.iter();
            let saved = all.find(|saved| object.key.name == *saved.name);
            let saved = saved.ok_or_else(|| Refusal::Gone(object.clone()).to_string())?;
            Ok((deleted(inventory, saved)?, Some(saved.manifest.clone())))
        }
    }
}

/// Returns a PV that the journal has saved, as it would be if the object had not been deleted.
fn deleted(inventory: &Inventory, saved: &SavedVolume) -> Result<Arc<Volume>, String> {
    if let Some(field) = saved.masked.iter().find(|at| at.starts_with("/spec")) {
        return Err(format!(
            "its PV was deleted, and the journal lacks {field}, which looked like a secret"
        ));
    }
    let volume = saved.volume.clone();
    let volume = volume.ok_or("its manifest in the journal is not that of a PV")?;
    if let Some(reason) = why_not_recreated(inventory, &volume) {
        return Err(reason);
    }
    match with_same_storage(inventory, &volume) {
        Some(other) => Err(format!("PV {} has its storage now", other.meta.name())),
        None => Ok(volume),
    }
}

fn why_not_released(volume: &Volume) -> String {
    let Some((key, _)) = &volume.claim else {
        return "it does not name a former PVC".into();
    };
    match &*volume.phase {
        "Bound" => format!("it is bound to PVC {key}"),
        "Released" | "Failed" => format!(
            "it is not kept: with the reclaim policy {} its data is being deleted",
            volume.reclaim
        ),
        phase => format!("it is {phase}, and already reserved for PVC {key}"),
    }
}

fn is_rebound(inventory: &Inventory, pv: &ObjectRef) -> bool {
    inventory.volumes.get(&pv.key).is_some_and(|pv| {
        bound_pvc(inventory, pv).is_some_and(|pvc| {
            pvc.meta.deleting.is_none()
                && pv.meta.deleting.is_none()
                && pv.meta.annotations.is(REBOUND, &pvc.meta.key.to_string())
        })
    })
}
