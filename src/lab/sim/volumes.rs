//! The simulated PV controller, which binds existing PVs, releases them and reclaims them.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{garbage_collector, provision::PROTECTION};
use crate::lab::{
    objects::{mebi, stamp, text},
    world::World,
};

const CLAIM: &str = "PersistentVolumeClaim";
const VOLUME: &str = "PersistentVolume";

/// Binds a pending PVC to the PV that it names, that is reserved for it, or that is free in its class.
/// Returns whether the PVC needs no new volume.
pub(super) fn bind_existing(world: &World, claim: &Value, at: Timestamp) -> bool {
    let meta = &claim["metadata"];
    let wanted = text(claim, "/spec/volumeName");
    let fits = |volume: &Value| {
        let reference = &volume["spec"]["claimRef"];
        let is_reserved = reference["namespace"] == meta["namespace"]
            && reference["name"] == meta["name"]
            && (reference["uid"].is_null() || reference["uid"] == meta["uid"]);
        let is_wanted = match wanted {
            "" if reference.is_null() => {
                let spec = &volume["spec"];
                ["storageClassName", "accessModes"]
                    .iter()
                    .all(|field| spec[field] == claim["spec"][field])
            }
            "" => is_reserved,
            name => volume["metadata"]["name"] == name && (is_reserved || reference.is_null()),
        };
        is_wanted
            && volume["metadata"]["deletionTimestamp"].is_null()
            && mebi(text(volume, "/spec/capacity/storage"))
                >= mebi(text(claim, "/spec/resources/requests/storage"))
    };
    let fitting = world.matching(VOLUME, fits).into_iter();
    let Some(volume) = fitting.min_by_key(|volume| volume["spec"]["claimRef"].is_null()) else {
        return !wanted.is_empty();
    };
    let name = text(&volume, "/metadata/name");
    world.edit(VOLUME, "", name, |stored| {
        stored["spec"]["claimRef"] = json!({"kind": CLAIM, "namespace": meta["namespace"], "name": meta["name"], "uid": meta["uid"]});
        set_phase(stored, "Bound", at);
    });
    let namespace = text(meta, "/namespace");
    let claim_name = text(meta, "/name");
    world.edit(CLAIM, namespace, claim_name, |stored| {
        stored["spec"]["volumeName"] = json!(name);
        stored["status"] = json!({"phase": "Bound", "accessModes": volume["spec"]["accessModes"], "capacity": volume["spec"]["capacity"]});
    });
    true
}

/// Sets the phase of every PV that has no PVC, reclaims those that were released, and lets those go
/// that were deleted.
pub(super) fn reconcile(world: &World, at: Timestamp) {
    for volume in world.shared(VOLUME, |_| true) {
        let name = text(&volume, "/metadata/name");
        let reference = &volume["spec"]["claimRef"];
        let claim = world.find(
            CLAIM,
            text(reference, "/namespace"),
            text(reference, "/name"),
        );
        let is_bound = claim.is_some_and(|claim| match reference["uid"].as_str() {
            Some(uid) => claim["metadata"]["uid"] == uid,
            None => {
                claim["spec"]["volumeName"] == name
                    && claim["metadata"]["deletionTimestamp"].is_null()
            }
        });
        if is_bound {
            continue;
        }
        if reference["uid"].is_null() {
            world.edit(VOLUME, "", name, |stored| {
                set_phase(stored, "Available", at)
            });
        } else {
            release(world, &volume, at);
        }
        world.edit(VOLUME, "", name, |stored| {
            let meta = &mut stored["metadata"];
            if meta["deletionTimestamp"].is_string() && meta["finalizers"] == json!([PROTECTION]) {
                meta["finalizers"] = json!([]);
            }
        });
    }
}

/// Releases a PV whose PVC is gone. Only its provisioner or CSI driver can delete it.
fn release(world: &World, volume: &Value, at: Timestamp) {
    let name = text(volume, "/metadata/name");
    if volume["status"]["phase"] != "Failed" {
        world.edit(VOLUME, "", name, |stored| set_phase(stored, "Released", at));
    }
    if volume["spec"]["persistentVolumeReclaimPolicy"] != "Delete" {
        return;
    }
    let provisioner = &volume["metadata"]["annotations"]["pv.kubernetes.io/provisioned-by"];
    if provisioner.is_string() || volume["spec"]["csi"].is_object() {
        return garbage_collector::remove(world, VOLUME, "", name, at);
    }
    world.edit(VOLUME, "", name, |stored| {
        set_phase(stored, "Failed", at);
        stored["status"]["message"] = json!(format!(
            "error getting deleter volume plugin for volume \"{name}\": no deletable volume plugin matched"
        ));
    });
}

fn set_phase(volume: &mut Value, phase: &str, at: Timestamp) {
    if volume["status"]["phase"] != phase {
        volume["status"] = json!({"phase": phase, "lastPhaseTransitionTime": stamp(at)});
    }
}
