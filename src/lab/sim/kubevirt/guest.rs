//! The guest in a running VMI: its serial log, its pauses, its faults and its end.

use jiff::Timestamp;
use serde_json::{Value, json};

use super::{
    faults, holds, key, launcher, not_ready, remove_condition, set_condition, set_phase,
    set_status, update,
};
use crate::lab::{
    objects::{event, items, stamp, text},
    world::World,
};

/// Seconds that a guest gets to shut down, unless its VMI says otherwise.
const GRACE_PERIOD: i64 = 30;
/// Seconds after which a guest with that fault powers itself off.
const SHORT_LIFE: i64 = 1;
const PANIC: &str = "Kernel panic - not syncing: Fatal exception in interrupt";

/// How a VMI ends.
#[derive(Clone, Copy)]
pub(super) enum End {
    Shutdown,
    /// QEMU was killed, or has never run.
    Crash,
}

/// Records that QEMU has begun to run a guest.
pub(super) fn start(world: &World, vmi: &Value, pod: &Value, at: Timestamp) {
    event(
        world,
        vmi,
        false,
        "Started",
        "VirtualMachineInstance started.",
        at,
    );
    let (_, name) = key(vmi);
    let (namespace, pod) = key(pod);
    let log = format!("[    0.000000] Linux version 6.12.0\n{name} login: \n");
    world.set_log(namespace, pod, launcher::SERIAL, false, &log);
}

/// Runs one step of a guest, as its fault has it.
pub(super) fn run(world: &World, vmi: &Value, pod: &Value, at: Timestamp) {
    let has = |fault| faults::has(world, vmi, fault);
    if has(faults::QEMU_KILLED) {
        launcher::complete(world, pod, at);
        end(world, vmi, End::Crash, at);
    } else if holds(vmi, "Paused") {
        // It executes nothing.
    } else if has(faults::GUEST_PANICS) {
        panic(world, pod, at);
    } else if has(faults::DISK_FULL) {
        let disk = text(vmi, "/spec/volumes/0/name");
        let message = format!("VM Paused due to not enough space on volume: {disk}");
        event(world, vmi, true, "IOerror", &message, at);
        let message = "VMI was paused, low-level IO error detected";
        pause(world, vmi, "PausedIOError", message);
    } else if has(faults::GUEST_POWERS_OFF) && uptime(vmi, at) >= SHORT_LIFE {
        launcher::complete(world, pod, at);
        end(world, vmi, End::Shutdown, at);
    }
}

fn uptime(vmi: &Value, at: Timestamp) -> i64 {
    let last = items(&vmi["status"]["phaseTransitionTimestamps"]).last();
    last.map_or(0, |last| {
        seconds_since(text(last, "/phaseTransitionTimestamp"), at)
    })
}

fn seconds_since(time: &str, at: Timestamp) -> i64 {
    let time = time.parse::<Timestamp>();
    time.map_or(0, |time| at.as_second() - time.as_second())
}

/// Only the serial log shows a panic. The VMI stays ready, and its agent connected.
fn panic(world: &World, pod: &Value, at: Timestamp) {
    let (namespace, name) = key(pod);
    let log = world.log(namespace, name, launcher::SERIAL, false);
    if log.is_some_and(|log| log.contains(PANIC)) {
        return;
    }
    for line in [
        "[86021.410233] BUG: kernel NULL pointer dereference, address: 0000000000000010".into(),
        format!("[86021.412871] {PANIC}"),
        "[86021.413502] Kernel Offset: disabled".into(),
        format!("[86021.413977] ---[ end {PANIC} ]---"),
    ] {
        world.append_log(namespace, name, launcher::SERIAL, at, &line);
    }
}

/// Pauses a guest. Its agent stays connected.
pub(crate) fn pause(world: &World, vmi: &Value, reason: &str, message: &str) {
    let paused = json!({"type": "Paused", "status": "True", "reason": reason, "message": message});
    let gate = "the status of pod readiness gate \"kubevirt.io/virtual-machine-unpaused\" is not \"True\", but False";
    update(world, vmi, |stored| {
        set_condition(stored, paused);
        set_condition(stored, not_ready("ReadinessGatesNotReady", gate));
    });
}

pub(crate) fn unpause(world: &World, vmi: &Value) {
    update(world, vmi, |stored| {
        remove_condition(stored, "Paused");
        set_condition(stored, json!({"type": "Ready", "status": "True"}));
    });
}

/// Asks a guest to shut down, as virt-handler does until the grace period is over. Returns how it
/// ends then.
pub(super) fn ask_to_shut_down(world: &World, vmi: &Value, at: Timestamp) -> End {
    if grace_period(vmi) == 0 {
        event(
            world,
            vmi,
            false,
            "Deleted",
            "VirtualMachineInstance stopping",
            at,
        );
        return End::Crash;
    }
    if holds(vmi, "Paused") {
        let message = "server error. command Shutdown failed: \"LibvirtError(Code=55, Domain=10, Message='Requested operation is not valid: domain is not running')\"";
        event(world, vmi, true, "SyncFailed", message, at);
        return End::Crash;
    }
    event(
        world,
        vmi,
        false,
        "ShuttingDown",
        "Signaled Graceful Shutdown",
        at,
    );
    if faults::has(world, vmi, faults::GUEST_PANICS) {
        End::Crash
    } else {
        End::Shutdown
    }
}

fn grace_period(vmi: &Value) -> i64 {
    let seconds = vmi["spec"]["terminationGracePeriodSeconds"].as_i64();
    seconds.unwrap_or(GRACE_PERIOD)
}

/// Whether a deleted VMI whose guest does not shut down has to be waited for any longer.
pub(super) fn is_within_grace_period(vmi: &Value, at: Timestamp) -> bool {
    seconds_since(text(vmi, "/metadata/deletionTimestamp"), at) < grace_period(vmi)
}

/// Puts a VMI into its final phase.
pub(super) fn end(world: &World, vmi: &Value, how: End, at: Timestamp) {
    let (phase, message) = match how {
        End::Shutdown => ("Succeeded", "The VirtualMachineInstance was shut down."),
        End::Crash => ("Failed", "The VirtualMachineInstance crashed."),
    };
    event(world, vmi, phase == "Failed", "Stopped", message, at);
    faults::end_with(world, vmi);
    let ready = not_ready("PodTerminating", "virt-launcher pod is terminating");
    update(world, vmi, |stored| {
        set_phase(stored, phase, &stamp(at));
        set_condition(stored, ready);
        remove_condition(stored, "Paused");
        remove_condition(stored, "AgentConnected");
        set_status(stored, "activePods", Value::Null);
    });
}
