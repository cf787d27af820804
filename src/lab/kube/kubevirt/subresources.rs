//! KubeVirt's subresource API, which starts, stops, restarts, pauses and migrates VMs.

use axum::{
    body::{Body, Bytes},
    http::{Method, StatusCode},
    response::Response,
};
use jiff::Timestamp;
use serde_json::{Value, json};

use super::admission::migration_obstacle;
use crate::lab::{
    kube::{response, role::Role},
    objects::{items, put, text},
    sim::kubevirt::{
        MIGRATION, VM, VMI, guest, has_ended, holds, key, migration, set_status, update,
        vm::{REQUESTS, run_strategy, set_running},
    },
    state::Lab,
    world::World,
};

/// The API group of the subresources.
pub(crate) const GROUP: &str = "subresources.kubevirt.io";

/// The group's resources, each with its kind.
pub(crate) const SUBRESOURCES: [(&str, &str); 6] = [
    ("virtualmachines/start", VM),
    ("virtualmachines/stop", VM),
    ("virtualmachines/restart", VM),
    ("virtualmachines/migrate", VM),
    ("virtualmachineinstances/pause", VMI),
    ("virtualmachineinstances/unpause", VMI),
];

const NOT_RUNNING: &str = "VM is not running";
const GRACE_PERIOD: &str = "terminationGracePeriodSeconds";

enum Refusal {
    /// The object of this kind does not exist.
    NotFound(&'static str),
    Conflict(String),
    Forbidden(&'static str),
    Internal(String),
}

impl Refusal {
    fn conflict<T>(cause: impl Into<String>) -> Result<T, Self> {
        Err(Self::Conflict(cause.into()))
    }

    /// KubeVirt names the kind in the singular, where the API server uses the plural.
    fn response(self, kind: &str, name: &str) -> Response {
        let kind = match self {
            Self::NotFound(missing) => missing.to_lowercase(),
            _ => kind.to_lowercase(),
        };
        let object = format!("{kind}.kubevirt.io \"{name}\"");
        let (code, reason, message) = match self {
            Self::NotFound(_) => (404, "NotFound", format!("{object} not found")),
            Self::Conflict(cause) => {
                let message = format!("Operation cannot be fulfilled on {object}: {cause}");
                (409, "Conflict", message)
            }
            Self::Forbidden(cause) => (403, "Forbidden", format!("{object} is forbidden: {cause}")),
            Self::Internal(cause) => {
                let message = format!("Internal error occurred: {cause}");
                let details = json!({"causes": [{"message": cause}]});
                return response::failure(500, "InternalError", &message, details);
            }
        };
        let details = json!({"name": name, "group": "kubevirt.io", "kind": kind});
        response::failure(code, reason, &message, details)
    }
}

/// What an accepted request changes.
enum VmTransition {
    /// Sets the run strategy to Always or Halted.
    Running(bool),
    /// Asks the VM controller for these stops and starts.
    Requests(Value),
    Paused(bool),
    Migration(Value),
}

/// Handles a request to the group: `namespaces/NS/PLURAL/NAME/VERB`.
pub(crate) fn handle(
    lab: &Lab,
    role: Role,
    method: &Method,
    path: &[&str],
    body: &Bytes,
) -> Response {
    let ["namespaces", namespace, plural, name, verb] = *path else {
        return response::no_path();
    };
    let resource = format!("{plural}/{verb}");
    let Some(&(_, kind)) = SUBRESOURCES.iter().find(|(listed, _)| *listed == resource) else {
        return response::no_path();
    };
    if *method != Method::PUT {
        return response::failure(405, "MethodNotAllowed", "Method Not Allowed", json!({}));
    }
    if !role.may("update", &resource, namespace) {
        let message = format!(
            "{plural}.{GROUP} \"{name}\" is forbidden: User \"{}\" cannot update resource \"{resource}\" in API group \"{GROUP}\" in the namespace \"{namespace}\"",
            role.user()
        );
        let details = json!({"name": name, "group": GROUP, "kind": plural});
        return response::failure(403, "Forbidden", &message, details);
    }
    let world = &lab.world;
    let Some(object) = world.find(kind, namespace, name) else {
        return Refusal::NotFound(kind).response(kind, name);
    };
    let options: Value = serde_json::from_slice(body).unwrap_or(Value::Null);
    let grace_period = if verb == "stop" {
        options["gracePeriod"].as_i64()
    } else {
        None
    };
    let vmi = world.find(VMI, namespace, name);
    let effect = match verb {
        "start" => start(&object, vmi.as_ref()),
        "stop" => stop(&object, vmi.as_ref(), grace_period),
        "restart" => restart(&object, vmi.as_ref()),
        "migrate" => migrate(world, vmi.as_ref()),
        "pause" => pause(&object),
        _ => unpause(&object),
    };
    let effect = match effect {
        Ok(effect) => effect,
        Err(refusal) => return refusal.response(kind, name),
    };
    if !items(&options["dryRun"]).contains(&json!("All")) {
        if let Some((vmi, seconds)) = vmi.zip(grace_period) {
            update(world, &vmi, |stored| {
                stored["spec"][GRACE_PERIOD] = json!(seconds)
            });
        }
        apply(world, &object, effect);
    }
    let mut response = Response::new(Body::empty());
    if kind == VM {
        *response.status_mut() = StatusCode::ACCEPTED;
    }
    response
}

fn apply(world: &World, object: &Value, effect: VmTransition) {
    match effect {
        VmTransition::Running(running) => update(world, object, |vm| set_running(vm, running)),
        VmTransition::Requests(requests) => update(world, object, |vm| {
            set_status(vm, REQUESTS, requests);
            set_status(vm, "startFailure", Value::Null);
        }),
        VmTransition::Paused(true) => {
            guest::pause(world, object, "PausedByUser", "VMI was paused by user")
        }
        VmTransition::Paused(false) => guest::unpause(world, object),
        VmTransition::Migration(migration) => put(world, migration, Timestamp::now()),
    }
}

fn stop_request(vmi: &Value) -> Value {
    json!({"action": "Stop", "uid": vmi["metadata"]["uid"]})
}

/// Asks for a start, after the end of the VMI if there is one. Only a stop overrules other requests.
fn request_start(vm: &Value, vmi: Option<&Value>) -> Result<VmTransition, Refusal> {
    if !items(&vm["status"][REQUESTS]).is_empty() {
        let cause = "unable to complete request: stop/start already underway";
        return Err(Refusal::Internal(cause.into()));
    }
    let stop = vmi.map(stop_request).into_iter();
    let requests = stop.chain([json!({"action": "Start"})]);
    Ok(VmTransition::Requests(requests.collect()))
}

fn start(vm: &Value, vmi: Option<&Value>) -> Result<VmTransition, Refusal> {
    if vmi.is_some_and(|vmi| !has_ended(vmi)) {
        return Refusal::conflict("VM is already running");
    }
    let has_failed = vmi.is_some_and(|vmi| vmi["status"]["phase"] == "Failed");
    match run_strategy(vm) {
        "Halted" => Ok(VmTransition::Running(true)),
        "RerunOnFailure" if has_failed => {
            Refusal::conflict("RerunOnFailure does not support starting VM from failed state")
        }
        "RerunOnFailure" | "Manual" => request_start(vm, vmi),
        other => Refusal::conflict(format!("{other} does not support manual start requests")),
    }
}

fn stop(
    vm: &Value,
    vmi: Option<&Value>,
    grace_period: Option<i64>,
) -> Result<VmTransition, Refusal> {
    let strategy = run_strategy(vm);
    if matches!(strategy, "Always" | "Once") {
        return Ok(VmTransition::Running(false));
    }
    let Some(vmi) = vmi.filter(|vmi| !has_ended(vmi)) else {
        return Refusal::conflict(NOT_RUNNING);
    };
    let before = vmi["spec"][GRACE_PERIOD].as_i64();
    let is_shorter = grace_period.is_some_and(|new| before.is_none_or(|before| new < before));
    if strategy == "Halted" && !is_shorter {
        return Refusal::conflict(
            "Halted only supports manual stop requests with a shorter graceperiod",
        );
    }
    Ok(VmTransition::Requests(json!([stop_request(vmi)])))
}

fn restart(vm: &Value, vmi: Option<&Value>) -> Result<VmTransition, Refusal> {
    match run_strategy(vm) {
        // The spelling is KubeVirt's.
        strategy @ ("Halted" | "Once") => Refusal::conflict(format!(
            "RunStategy {strategy} does not support manual restart requests"
        )),
        _ if vmi.is_none() => Refusal::conflict(format!("{NOT_RUNNING}: Halted")),
        _ => request_start(vm, vmi),
    }
}

fn is_running(vmi: &Value) -> bool {
    text(vmi, "/status/phase") == "Running"
}

fn migrate(world: &World, vmi: Option<&Value>) -> Result<VmTransition, Refusal> {
    let vmi = vmi.ok_or(Refusal::NotFound(VMI))?;
    if !is_running(vmi) {
        return Refusal::conflict(NOT_RUNNING);
    }
    let (namespace, name) = key(vmi);
    let mut new = json!({"kind": MIGRATION, "metadata": {"namespace": namespace, "generateName": "kubevirt-migrate-vm-"}, "spec": {"vmiName": name}});
    migration::set_defaults(&mut new);
    match migration_obstacle(world, &new) {
        Some(cause) => Err(Refusal::Internal(format!(
            "admission webhook \"migration-create-validator.kubevirt.io\" denied the request: {cause}"
        ))),
        None => Ok(VmTransition::Migration(new)),
    }
}

fn pause(vmi: &Value) -> Result<VmTransition, Refusal> {
    let probe = &vmi["spec"]["livenessProbe"];
    if !is_running(vmi) {
        Refusal::conflict(NOT_RUNNING)
    } else if probe.is_object() && probe["guestAgentPing"].is_null() {
        Err(Refusal::Forbidden(
            "Pausing VMIs with a non-GuestAgentPing LivenessProbe is not supported",
        ))
    } else if holds(vmi, "Paused") {
        Refusal::conflict("VMI is already paused")
    } else {
        Ok(VmTransition::Paused(true))
    }
}

fn unpause(vmi: &Value) -> Result<VmTransition, Refusal> {
    if !is_running(vmi) {
        Refusal::conflict("VMI is not running")
    } else if holds(vmi, "Paused") {
        Ok(VmTransition::Paused(false))
    } else {
        Refusal::conflict("VMI is not paused")
    }
}
