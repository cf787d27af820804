//! The simulated External Secrets Operator. It answers a manual refresh, and writes no Secret.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::kubevirt::{condition, set_condition};
use crate::lab::{
    objects::{stamp, text},
    world::{World, digest},
};

/// The store has every key but those with this prefix.
const MISSING: &str = "missing";

/// Syncs each annotated ExternalSecret that has changed since its last sync.
pub(super) fn tick(world: &World, at: Timestamp) {
    for object in world.matching("ExternalSecret", is_due) {
        let [namespace, name] =
            ["/metadata/namespace", "/metadata/name"].map(|path| text(&object, path));
        world.edit("ExternalSecret", namespace, name, |stored| sync(stored, at));
    }
}

/// The value of `status.syncedResourceVersion`: the generation, and a hash of labels and annotations.
fn version(object: &Value) -> String {
    let meta = &object["metadata"];
    let hash = digest(&format!("{}{}", meta["labels"], meta["annotations"]));
    format!("{}-{hash:x}", meta["generation"].as_i64().unwrap_or(1))
}

fn is_due(object: &Value) -> bool {
    let synced = text(object, "/status/syncedResourceVersion");
    let may_refresh = match text(object, "/spec/refreshPolicy") {
        "CreatedOnce" => false,
        "OnChange" => true,
        _ => !matches!(
            text(object, "/spec/refreshInterval"),
            "0" | "0s" | "0m" | "0h"
        ),
    };
    object["metadata"]["annotations"]["force-sync"].is_string()
        && (synced.is_empty() || (may_refresh && synced != version(object)))
}

fn sync(object: &mut Value, at: Timestamp) {
    let mut entries = object["spec"]["data"].as_array().into_iter().flatten();
    let is_missing = entries.any(|entry| text(entry, "/remoteRef/key").starts_with(MISSING));
    if is_missing {
        let message = "could not get secret data from provider";
        return set_ready(object, ["False", "SecretSyncedError", message], at);
    }
    set_ready(object, ["True", "SecretSynced", "secret synced"], at);
    object["status"]["refreshTime"] = json!(stamp(at));
    object["status"]["syncedResourceVersion"] = json!(version(object));
}

/// Sets the condition, unless it says that already.
fn set_ready(object: &mut Value, [status, reason, message]: [&str; 3], at: Timestamp) {
    if condition(object, "Ready").is_none_or(|ready| ready["reason"] != reason) {
        let ready = json!({"type": "Ready", "status": status, "reason": reason, "message": message, "lastTransitionTime": stamp(at)});
        set_condition(object, ready);
    }
}
