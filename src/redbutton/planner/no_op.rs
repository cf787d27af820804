//! Refuses actions that would change nothing.

use crate::{
    domain::Object,
    inventory::Inventory,
    redbutton::{Action, Refusal},
};

/// Returns a refusal if an action would have no effect on an object.
pub(in crate::redbutton) fn refusal_if_no_op(
    action: Action,
    object: &Object,
    inventory: &Inventory,
) -> Option<Refusal> {
    match (action, object) {
        (Action::Restart, Object::Workload(workload)) if workload.desired == 0 => {
            Some(Refusal::Idle(object.reference()))
        }
        (Action::Restart, Object::Workload(workload)) if workload.paused => {
            Some(Refusal::Paused(object.reference()))
        }
        // its finalizers have changed since the menu was opened
        (Action::RemoveFinalizers(Some(_)), _) if !Action::for_object(object).contains(&action) => {
            Some(Refusal::Wrong(object.reference(), action.describe()))
        }
        (action, _) if action.takes_away() && action != Action::RemoveFinalizers(None) => {
            let since = object.meta().deleting.time()?;
            let at = since.strftime("%Y-%m-%d %H:%M UTC").to_string();
            Some(Refusal::Going(
                object.reference(),
                at,
                deletion_blocker(object, inventory),
            ))
        }
        _ => None,
    }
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
pub(in crate::redbutton) fn user(object: &Object, inventory: &Inventory) -> Option<String> {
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
