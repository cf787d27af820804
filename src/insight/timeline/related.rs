//! Finds the objects whose changes matter to an object: its owners, its dependents, and the volumes
//! and nodes it uses.

use std::collections::BTreeSet;

use crate::{
    domain::{Claim, Kind, Meta, Object, ObjectRef, Pod},
    inventory::Inventory,
};

/// Maximum number of related objects. More would add nothing to the timeline of an application with
/// a thousand pods.
const MAX_RELATED: usize = 2000;

/// Returns the object, its controllers and Application, the objects they own, its PVCs and PVs, and
/// its nodes.
pub(super) fn related_objects(inventory: &Inventory, subject: &ObjectRef) -> BTreeSet<ObjectRef> {
    let mut out = BTreeSet::from([subject.clone()]);
    let Some(object) = inventory.object(subject) else {
        return out;
    };
    add_owners(inventory, &subject.kind, object.meta(), &mut out);
    match &object {
        Object::Pod(pod) => add_pod(inventory, pod, &mut out),
        Object::Claim(claim) => add_claim(inventory, claim, &mut out),
        Object::App(app) => {
            for managed in &app.resources {
                let resource = managed.reference();
                add_dependents(inventory, &resource, &mut out);
                out.insert(resource);
            }
        }
        Object::Vmi(_) | Object::Vm(_) => {
            let key = &object.meta().key;
            for kind in [Kind::Vm, Kind::Vmi] {
                let vm = kind.at(key);
                add_dependents(inventory, &vm, &mut out);
                out.insert(vm);
            }
        }
        _ => add_dependents(inventory, subject, &mut out),
    }
    out
}

/// Adds the controllers of an object and the Application that manages them.
fn add_owners(inventory: &Inventory, kind: &str, meta: &Meta, out: &mut BTreeSet<ObjectRef>) {
    let mut owner = meta.controller().cloned();
    for _ in 0..4 {
        let Some(parent) = owner else { break };
        let above = ObjectRef::new(&parent.kind, meta.namespace(), &parent.name);
        owner = inventory
            .object(&above)
            .and_then(|object| object.meta().controller().cloned());
        out.insert(above);
    }
    if let Some(app) = inventory.app_above(kind, meta) {
        out.insert(app.reference());
    }
}

/// Adds the pods under a controller, with their nodes and volumes.
fn add_dependents(inventory: &Inventory, subject: &ObjectRef, out: &mut BTreeSet<ObjectRef>) {
    let mut owners = vec![subject.clone()];
    while let Some(owner) = owners.pop() {
        if out.len() >= MAX_RELATED {
            return;
        }
        let Some(object) = inventory.object(&owner) else {
            continue;
        };
        if let Object::Claim(claim) = &object {
            add_claim(inventory, claim, out);
            continue;
        }
        let uid = &object.meta().uid;
        for pod in inventory.pods_owned_by(uid) {
            add_pod(inventory, pod, out);
        }
        let namespace = object.meta().namespace();
        let is_owned = |meta: &Meta| {
            meta.controller()
                .is_some_and(|controller| controller.uid == *uid)
        };
        let sets = inventory.replica_sets.in_namespace(namespace);
        owners.extend(
            sets.filter(|set| is_owned(&set.meta))
                .map(|set| set.reference()),
        );
        let jobs = inventory.jobs.in_namespace(namespace);
        owners.extend(
            jobs.filter(|job| is_owned(&job.meta))
                .map(|job| job.reference()),
        );
        out.insert(owner);
    }
}

fn add_pod(inventory: &Inventory, pod: &Pod, out: &mut BTreeSet<ObjectRef>) {
    out.insert(pod.reference());
    out.extend(
        pod.node
            .as_ref()
            .map(|node| ObjectRef::new("Node", "", node)),
    );
    for key in pod.claims() {
        let claim = Kind::Claim.at(&key);
        if let Some(Object::Claim(found)) = inventory.object(&claim) {
            add_claim(inventory, &found, out);
        }
        out.insert(claim);
    }
}

/// Adds a PVC with its PV and the pods that use it.
fn add_claim(inventory: &Inventory, claim: &Claim, out: &mut BTreeSet<ObjectRef>) {
    let key = &claim.meta.key;
    out.insert(claim.reference());
    if !claim.volume.is_empty() {
        out.insert(ObjectRef::new("PersistentVolume", "", &claim.volume));
    }
    let users = inventory.pods_of_claim(key);
    out.extend(users.map(|pod| pod.reference()));
}
