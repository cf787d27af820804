//! KubeVirt's subresource API, which starts, stops, restarts and pauses VMs.

use axum::{
    body::{Body, Bytes},
    http::{Method, StatusCode},
    response::Response,
};
use serde_json::{Value, json};

use super::{
    kinds::{ServedKind, of_kind},
    response,
    role::Role,
};
use crate::lab::{
    sim::kubevirt::{VM, VMI, apply_verb, is_paused},
    state::Lab,
};

/// The API group of the subresources.
pub const GROUP: &str = "subresources.kubevirt.io";

/// The group's resources, each with its kind.
pub const SUBRESOURCES: [(&str, &str); 5] = [
    ("virtualmachines/start", VM),
    ("virtualmachines/stop", VM),
    ("virtualmachines/restart", VM),
    ("virtualmachineinstances/pause", VMI),
    ("virtualmachineinstances/unpause", VMI),
];

/// Returns an error about a VM. KubeVirt uses the singular where the API server uses the plural.
fn failure(code: u16, reason: &str, name: &str, message: &str) -> Response {
    response::failure(code, reason, message, json!({"name": name}))
}

fn refuse(kind: &ServedKind, name: &str, cause: &str) -> Response {
    let singular = kind.kind.to_lowercase();
    let message =
        format!("Operation cannot be fulfilled on {singular}.kubevirt.io \"{name}\": {cause}");
    failure(409, "Conflict", name, &message)
}

/// Handles a request to the group: `namespaces/NS/PLURAL/NAME/VERB`.
pub fn handle(lab: &Lab, role: Role, method: &Method, path: &[&str], body: &Bytes) -> Response {
    let ["namespaces", namespace, plural, name, verb] = path else {
        return response::no_path();
    };
    let listed = SUBRESOURCES
        .iter()
        .find(|(resource, _)| *resource == format!("{plural}/{verb}"));
    let Some(kind) = listed.and_then(|(_, kind)| of_kind(kind)) else {
        return response::no_path();
    };
    if *method != Method::PUT {
        return response::failure(405, "MethodNotAllowed", "Method Not Allowed", json!({}));
    }
    if !role.may("update", &format!("{plural}/{verb}"), namespace) {
        let message = format!(
            "{plural}.{GROUP} \"{name}\" is forbidden: User \"{}\" cannot update resource \"{plural}/{verb}\" in API group \"{GROUP}\" in the namespace \"{namespace}\"",
            role.user()
        );
        return failure(403, "Forbidden", name, &message);
    }
    let Some(object) = lab.world.get(kind, namespace, name) else {
        let singular = kind.kind.to_lowercase();
        let message = format!("{singular}.kubevirt.io \"{name}\" not found");
        return failure(404, "NotFound", name, &message);
    };
    let instance = lab.world.find(VMI, namespace, name);
    if let Some(cause) = rejection_reason(verb, &object, instance.as_ref()) {
        return refuse(kind, name, cause);
    }
    let sent: Value = serde_json::from_slice(body).unwrap_or(Value::Null);
    let dry = sent["dryRun"]
        .as_array()
        .is_some_and(|list| list.iter().any(|value| value == "All"));
    if !dry {
        apply_verb(&lab.world, verb, namespace, name);
    }
    let mut response = Response::new(Body::empty());
    if kind.kind == VM {
        *response.status_mut() = StatusCode::ACCEPTED;
    }
    response
}

/// Returns the reason why the verb is not allowed in the VM's current state, if any.
fn rejection_reason(verb: &str, object: &Value, instance: Option<&Value>) -> Option<&'static str> {
    let halted = object["spec"]["runStrategy"] == "Halted";
    let running = instance.is_some_and(|vmi| vmi["status"]["phase"] == "Running");
    match verb {
        "start" if instance.is_some() || !halted => Some("VM is already running"),
        "stop" if halted => Some("VM is not running"),
        "restart" if halted => Some("Halted does not support manual restart requests"),
        "restart" if instance.is_none() => Some("VM is not running"),
        "pause" | "unpause" if !running => Some("VM is not running"),
        "pause" if instance.is_some_and(is_paused) => Some("VMI is already paused"),
        "unpause" if !instance.is_some_and(is_paused) => Some("VMI is not paused"),
        _ => None,
    }
}
