//! The Events that Argo CD records for applications: one for each start and each end of an
//! operation. They are never aggregated.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::application::metadata_field;
use crate::lab::{objects, world::World};

/// Records that self-heal or auto-sync started an operation.
pub(super) fn started_automatically(world: &World, app: &Value, revision: &str, now: Timestamp) {
    let message = format!("Initiated automated sync to '{revision}'");
    event(world, app, "OperationStarted", &message, true, now);
}

/// Records that a user started a sync through the API.
pub(super) fn started_by(world: &World, app: &Value, user: &str, revision: &str, now: Timestamp) {
    let branch = app["spec"]["source"]["targetRevision"]
        .as_str()
        .unwrap_or("HEAD");
    let message = format!("{user} initiated sync to {branch} ({revision})");
    event(world, app, "OperationStarted", &message, true, now);
}

/// Records that an operation finished.
pub(super) fn ended(world: &World, app: &Value, operation: &Value, now: Timestamp) {
    let state = &app["status"]["operationState"];
    let is_partial = operation["sync"]["resources"].is_array();
    let what = if is_partial {
        "Partial sync operation"
    } else {
        "Sync operation"
    };
    let revision = state["syncResult"]["revision"].as_str().unwrap_or_default();
    let succeeded = state["phase"] == "Succeeded";
    let end = if succeeded {
        "succeeded".to_owned()
    } else {
        format!("failed: {}", state["message"].as_str().unwrap_or_default())
    };
    let message = format!("{what} to {revision} {end}");
    event(world, app, "OperationCompleted", &message, succeeded, now);
}

fn event(world: &World, app: &Value, reason: &str, message: &str, is_normal: bool, now: Timestamp) {
    let namespace = metadata_field(app, "namespace");
    let name = metadata_field(app, "name");
    let event_name = format!("{name}.{:x}", now.as_nanosecond());
    let time = objects::stamp(now);
    let involved = json!({"kind": "Application", "namespace": namespace, "name": name, "uid": app["metadata"]["uid"], "apiVersion": "argoproj.io/v1alpha1", "resourceVersion": app["metadata"]["resourceVersion"]});
    let kind = if is_normal { "Normal" } else { "Warning" };
    objects::put(
        world,
        json!({"kind": "Event", "metadata": {"namespace": namespace, "name": event_name}, "involvedObject": involved, "reason": reason, "message": message, "type": kind, "source": {"component": "argocd-application-controller"}, "firstTimestamp": time, "lastTimestamp": time, "count": 1, "eventTime": null, "reportingComponent": "argocd-application-controller", "reportingInstance": ""}),
        now,
    );
}
