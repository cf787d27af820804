//! Cascading deletion of applications and their resources, as Argo CD's finalizer does it.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    apply::CONTROLLER,
    git::{app_key, has_option},
};
use crate::lab::{
    objects::stamp,
    sim::garbage_collector,
    world::{World, git_store::at as entry_at},
};

/// The finalizer that deletes an application's resources. An optional suffix selects the
/// propagation policy.
const CASCADE_FINALIZER: &str = "resources-finalizer.argocd.argoproj.io";
const APPROVED: &str = "argocd.argoproj.io/deletion-approved";

/// Returns whether deletion of the object was requested.
pub(super) fn is_requested(app: &Value) -> bool {
    app["metadata"]["deletionTimestamp"].is_string()
}

/// Runs one step of a deletion. A resource that needs confirmation blocks the whole deletion, and
/// the application is removed last.
pub(super) fn step(world: &World, app: &Value, now: Timestamp) {
    let cascades = |finalizer: &Value| {
        finalizer
            .as_str()
            .is_some_and(|finalizer| finalizer.starts_with(CASCADE_FINALIZER))
    };
    let finalizers = app["metadata"]["finalizers"].as_array();
    if !finalizers.is_some_and(|all| all.iter().any(cascades)) {
        return;
    }
    let resources = app["status"]["resources"].as_array().into_iter().flatten();
    let live: Vec<Value> = resources
        .filter_map(|entry| {
            let (kind, namespace, name) = entry_at(entry);
            world.find(kind, namespace, name)
        })
        .filter(|object| !has_option(object, "Delete=false"))
        .collect();
    let waits = live
        .iter()
        .any(|object| has_option(object, "Delete=confirm"));
    if live.iter().any(is_requested) || (waits && !is_approved(app)) {
        return;
    }
    let mut first_refusal = None;
    for object in &live {
        let refusal = garbage_collector::remove_as(world, CONTROLLER, object, now).err();
        first_refusal = first_refusal.or(refusal);
    }
    let (namespace, name) = app_key(app);
    if let Some(message) =
        first_refusal.filter(|refusal| app["status"]["conditions"][0]["message"] != *refusal)
    {
        world.edit("Application", &namespace, &name, |stored| {
            stored["status"]["conditions"] = json!([{"type": "DeletionError", "message": message, "lastTransitionTime": stamp(now)}]);
        });
    }
    if live.is_empty() {
        world.edit("Application", &namespace, &name, |stored| {
            if let Some(all) = stored["metadata"]["finalizers"].as_array_mut() {
                all.retain(|finalizer| !cascades(finalizer));
            }
        });
    }
}

/// Returns whether the deletion was approved after it was requested.
fn is_approved(app: &Value) -> bool {
    let at = |value: &Value| value.as_str()?.parse::<Timestamp>().ok();
    let approved = at(&app["metadata"]["annotations"][APPROVED]);
    let requested = at(&app["metadata"]["deletionTimestamp"]);
    approved
        .zip(requested)
        .is_some_and(|(approved, requested)| approved >= requested)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn approval_before_the_deletion_is_ignored() {
        let app = |approved: &str| json!({"metadata": {"deletionTimestamp": "2026-01-01T00:00:05Z", "annotations": {APPROVED: approved}}});
        assert!(is_approved(&app("2026-01-01T00:00:05Z")));
        assert!(!is_approved(&app("2026-01-01T00:00:04Z")));
        assert!(!is_approved(
            &json!({"metadata": {"deletionTimestamp": "2026-01-01T00:00:05Z"}})
        ));
    }
}
