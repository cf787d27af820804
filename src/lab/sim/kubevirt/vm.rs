//! The VM controller, which creates and deletes VMIs by the run strategy and the pending requests.

use jiff::{SignedDuration, Timestamp};
use serde_json::{Value, json};

use super::{
    VM, VMI, condition, data_volume, has_ended, holds, instance, is_deleted, key, set_condition,
    set_status, update,
};
use crate::lab::{
    objects::{items, stamp, text},
    sim::garbage_collector,
    world::World,
};

/// The field of the status that has the pending starts and stops.
pub(crate) const REQUESTS: &str = "stateChangeRequests";
/// The longest pause after a failed start.
const MAX_BACK_OFF_SECONDS: i64 = 300;

/// Returns the run strategy, also of a VM that has the older field `running`.
pub(crate) fn run_strategy(vm: &Value) -> &str {
    match vm["spec"]["runStrategy"].as_str() {
        Some(strategy) => strategy,
        None if vm["spec"]["running"] == true => "Always",
        None => "Halted",
    }
}

/// Sets the run strategy to Always or Halted, in the field that the VM uses.
pub(crate) fn set_running(vm: &mut Value, running: bool) {
    if vm["spec"]["runStrategy"].is_string() {
        vm["spec"]["runStrategy"] = json!(if running { "Always" } else { "Halted" });
    } else {
        vm["spec"]["running"] = json!(running);
    }
}

pub(super) fn tick(world: &World, at: Timestamp) {
    for vm in world.all(VM) {
        let (namespace, name) = key(&vm);
        let has_disks = data_volume::reconcile(world, &vm, at);
        match world.find(VMI, namespace, name) {
            Some(vmi) => stop_if_due(world, &vm, &vmi, at),
            None if has_disks => start_if_due(world, &vm, at),
            None => {}
        }
        let vmi = world.find(VMI, namespace, name);
        update(world, &vm, |stored| {
            write_status(stored, vmi.as_ref(), has_disks, at);
        });
    }
}

/// Returns the requests from the first one that is not fulfilled.
fn open_requests<'a>(vm: &'a Value, vmi: Option<&Value>) -> &'a [Value] {
    let is_open = |request: &Value| match text(request, "/action") {
        "Stop" => vmi.is_some_and(|vmi| vmi["metadata"]["uid"] == request["uid"]),
        _ => vmi.is_none_or(|vmi| is_deleted(vmi) || has_ended(vmi)),
    };
    let all = items(&vm["status"][REQUESTS]);
    &all[all.iter().position(is_open).unwrap_or(all.len())..]
}

fn next_action<'a>(vm: &'a Value, vmi: Option<&Value>) -> Option<&'a str> {
    open_requests(vm, vmi).first()?["action"].as_str()
}

fn stop_if_due(world: &World, vm: &Value, vmi: &Value, at: Timestamp) {
    let strategy = run_strategy(vm);
    let action = next_action(vm, Some(vmi));
    let is_due = strategy == "Halted"
        || action == Some("Stop")
        || (has_ended(vmi) && matches!(strategy, "Always" | "RerunOnFailure"));
    if !is_due || is_deleted(vmi) {
        return;
    }
    let (namespace, name) = key(vmi);
    garbage_collector::remove(world, VMI, namespace, name, at);
    if strategy == "RerunOnFailure" && vmi["status"]["phase"] == "Failed" && action.is_none() {
        update(world, vm, |stored| {
            stored["status"][REQUESTS] = json!([{"action": "Start"}]);
        });
    }
}

fn start_if_due(world: &World, vm: &Value, at: Timestamp) {
    let is_requested = next_action(vm, None) == Some("Start");
    let retry = text(vm, "/status/startFailure/retryAfterTimestamp").parse::<Timestamp>();
    let backs_off = retry.is_ok_and(|retry| at < retry);
    let is_due = match run_strategy(vm) {
        "Always" => !backs_off,
        // It starts by itself only when it gets this strategy.
        strategy @ "RerunOnFailure" => {
            !backs_off && (is_requested || vm["status"]["runStrategy"] != strategy)
        }
        "Manual" => is_requested,
        "Once" => true,
        // A pending start overrules Halted.
        _ if is_requested => return update(world, vm, |stored| set_running(stored, true)),
        _ => false,
    };
    if is_due {
        instance::create(world, vm, at);
    }
}

fn write_status(vm: &mut Value, vmi: Option<&Value>, has_disks: bool, at: Timestamp) {
    let strategy = run_strategy(vm).to_owned();
    let requests = json!(open_requests(vm, vmi));
    set_status(vm, REQUESTS, requests);
    let starts_by_itself = !matches!(strategy.as_str(), "Halted" | "Manual");
    if starts_by_itself && let Some(vmi) = vmi {
        count_start_failure(vm, vmi, at);
    }
    let is_looping = starts_by_itself && vm["status"]["startFailure"].is_object();
    let status = match vmi.filter(|vmi| !has_ended(vmi)) {
        Some(vmi) => status_of(vmi),
        None if !has_disks => "Provisioning",
        None if is_looping => "CrashLoopBackOff",
        None => "Stopped",
    };
    let is_ready = matches!(status, "Running" | "Migrating");
    set_status(vm, "printableStatus", json!(status));
    set_status(vm, "ready", json!(is_ready));
    set_status(vm, "created", json!(vmi.is_some()));
    if vmi.is_some() || strategy != "RerunOnFailure" {
        set_status(vm, "runStrategy", json!(strategy));
    }
    write_conditions(vm, vmi);
}

/// Counts a VMI that ended before it ran, and forgets the count once one runs.
fn count_start_failure(vm: &mut Value, vmi: &Value, at: Timestamp) {
    let mut phases = items(&vmi["status"]["phaseTransitionTimestamps"]).iter();
    if phases.any(|transition| transition["phase"] == "Running") {
        return set_status(vm, "startFailure", Value::Null);
    }
    let before = &vm["status"]["startFailure"];
    let uid = &vmi["metadata"]["uid"];
    if !has_ended(vmi) || before["lastFailedVMIUID"] == *uid {
        return;
    }
    let count = before["consecutiveFailCount"].as_i64().unwrap_or(0) + 1;
    let pause = SignedDuration::from_secs((10 * count * count).min(MAX_BACK_OFF_SECONDS));
    let retry = stamp(at.checked_add(pause).unwrap_or(at));
    vm["status"]["startFailure"] = json!({"consecutiveFailCount": count, "lastFailedVMIUID": uid, "retryAfterTimestamp": retry});
}

/// Returns the `printableStatus` of a VM whose VMI has not ended.
fn status_of(vmi: &Value) -> &'static str {
    let migration = &vmi["status"]["migrationState"];
    let has_reason = |kind: &str, reason: &str| {
        condition(vmi, kind).is_some_and(|found| found["reason"] == reason)
    };
    if is_deleted(vmi) {
        "Stopping"
    } else if migration["startTimestamp"].is_string() && migration["endTimestamp"].is_null() {
        "Migrating"
    } else if holds(vmi, "Paused") {
        "Paused"
    } else if vmi["status"]["phase"] == "Running" {
        "Running"
    } else if has_reason("Synchronized", "FailedPvcNotFound") {
        "ErrorPvcNotFound"
    } else if has_reason("PodScheduled", "Unschedulable") {
        "ErrorUnschedulable"
    } else {
        "Starting"
    }
}

/// A VM has the conditions of its VMI, and keeps some when that is gone.
fn write_conditions(vm: &mut Value, vmi: Option<&Value>) {
    let Some(vmi) = vmi else {
        let missing = json!({"type": "Ready", "status": "False", "reason": "VMINotExists", "message": "VMI does not exist"});
        let kept = ["LiveMigratable", "AgentConnected"].map(|kind| condition(vm, kind).cloned());
        let all = std::iter::once(missing).chain(kept.into_iter().flatten());
        return set_status(vm, "conditions", all.collect());
    };
    let differs = |path: &&str| {
        let wanted = vm["spec"]["template"]["spec"].pointer(path);
        wanted.is_some() && wanted != vmi["spec"].pointer(path)
    };
    let needs_restart = ["/domain/cpu/cores", "/domain/memory/guest"]
        .iter()
        .any(differs);
    set_status(vm, "conditions", vmi["status"]["conditions"].clone());
    if needs_restart && !has_ended(vmi) {
        let message = "a non-live-updatable field was changed in the template spec";
        set_condition(
            vm,
            json!({"type": "RestartRequired", "status": "True", "message": message}),
        );
    }
}
