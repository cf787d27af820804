//! Refuses the deletion of an object that is already being deleted.

use crate::{
    domain::Object,
    gate::{Refusal, operation::Operation},
    inventory::Inventory,
};

/// Returns a refusal if an operation would ask again for an object's deletion.
pub(super) fn refusal_if_no_op(
    operation: Operation,
    object: &Object,
    inventory: &Inventory,
) -> Option<Refusal> {
    if !operation.deletes_target() || operation.removes_finalizers() {
        return None;
    }
    let since = object.meta().deleting.time()?;
    let at = since.strftime("%Y-%m-%d %H:%M UTC").to_string();
    Some(Refusal::Going(
        object.reference(),
        at,
        deletion_blocker(object, inventory),
    ))
}

/// Describes what blocks an object's deletion.
fn deletion_blocker(object: &Object, inventory: &Inventory) -> String {
    let finalizers: Vec<&str> = object
        .meta()
        .finalizers
        .iter()
        .map(|finalizer| &**finalizer)
        .collect();
    match user(object, inventory) {
        Some(user) => format!("{user}, which blocks the deletion"),
        None if finalizers.is_empty() => "nothing is known to block the deletion".into(),
        None => format!("it is blocked by {}", finalizers.join(", ")),
    }
}

/// Describes the user of a PVC or PV, such as `pod plex-0 uses it`.
pub(in crate::gate) fn user(object: &Object, inventory: &Inventory) -> Option<String> {
    match object {
        Object::Claim(claim) => {
            let mut pods = inventory.pods_of_claim(&claim.meta.key);
            // a terminating pod on a dead node may still be writing
            pods.find(|pod| pod.node.is_some())
                .map(|pod| format!("pod {} uses it", pod.meta.key.name))
        }
        Object::Volume(volume) => volume
            .claim
            .as_ref()
            .filter(|(claim, _)| inventory.claims.get(claim).is_some())
            .map(|(claim, _)| format!("PVC {claim} is bound to it")),
        _ => None,
    }
}
