//! Takes a VM through its stages: schedule, disks, launch, boot and agent.

use std::sync::Arc;

use super::{
    crash, disks, guest, handler, launch, migratable, migration, pending_changes, reboot_loop,
};
use crate::{
    domain::{Conditions, Key, Vm, Vmi},
    insight::{
        diagnosis::{
            cause_groups, causes, confidence,
            engine::{
                context::Context,
                findings::{Finding, Remark},
            },
            lookup::{conditions, workloads},
            rules,
        },
        symptoms::GRACE_SECONDS,
    },
};

/// Examines a VM. Returns whether it has a fault.
pub(crate) fn examine_vm(cx: &mut Context<'_>, vm: &Arc<Vm>) -> bool {
    let object = vm.reference();
    let key = &vm.meta.key;
    let before = cx.findings.mark();
    let is_stopped = vm.status == "Stopped" && vm.run_strategy != "Always";
    let is_off =
        (is_stopped || vm.run_strategy == "Halted") && !vm.conditions.as_slice().holds("Failure");
    let mut fault = false;
    if !is_off {
        fault |= disks::volumes(cx, key, vm.spec.claims().chain(&vm.data_volumes));
        fault |= conditions::match_all(cx, &object, vm.complaints());
    }
    match cx.inventory().vmis.get(key) {
        Some(vmi) => {
            cx.descend(&vmi.reference(), |cx| fault |= examine_vmi(cx, vmi));
        }
        None => fault |= crash::examine(cx, key) | reboot_loop::examine(cx, key),
    }
    let may_pass = vm
        .waiting_since()
        .is_some_and(|at| cx.is_newer_than(at, GRACE_SECONDS));
    let is_stuck = !(vm.is_in_order() || is_off || may_pass);
    fault |= is_stuck;
    check_state(cx, vm, fault);
    if fault {
        cx.read_events("VirtualMachine", &vm.meta, |event| event.warning);
    }
    if is_stuck && cx.findings.since(before).all(|found| found.is_note) {
        quote_complaint(cx, vm);
    }
    fault
}

/// Records whether a VM is in its desired state. One that is on its way there does not pass.
fn check_state(cx: &mut Context<'_>, vm: &Vm, fault: bool) {
    let key = &vm.meta.key;
    let status = &*vm.status;
    let has_arrived = match status {
        "Running" | "Migrating" => !is_guest_down(cx, key),
        "Paused" => !fault,
        "Stopped" => !fault && vm.run_strategy != "Always" && vm.pending.is_empty(),
        _ => false,
    };
    match (has_arrived && vm.is_in_order(), fault) {
        (true, _) => cx.pass(format!("VM {key} is in its desired state"), status),
        (false, true) => cx.fail(format!("VM {key} is not in its desired state"), status),
        (false, false) => cx.unknown(format!("VM {key} is still changing its state"), status),
    }
}

/// Quotes the condition in which KubeVirt says what it cannot do, for when no rule explains it.
fn quote_complaint(cx: &mut Context<'_>, vm: &Vm) {
    if let Some(condition) = vm.complaints().find(|own| own.kind != "Ready") {
        let object = vm.reference();
        let evidence = vec![conditions::signal(&object, condition).evidence()];
        let cause = causes::UNEXPLAINED;
        let facts = [("message", &*condition.message)];
        let finding = Finding::new(cause, &object, confidence::WEAK)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    }
}

/// Examines a VMI. Returns whether it has a fault.
pub(crate) fn examine_vmi(cx: &mut Context<'_>, vmi: &Arc<Vmi>) -> bool {
    let key = &vmi.meta.key;
    let before = cx.findings.mark();
    let mut fault = crash::examine(cx, key) | reboot_loop::examine(cx, key);
    if vmi.phase == "Succeeded" || vmi.meta.deleting.is_some() {
        return examine_stopping(cx, vmi, fault);
    }
    fault |= disks::examine(cx, vmi);
    fault |= launch::examine(cx, vmi);
    disks::explain_pause(cx, vmi);
    let findings = || cx.findings.since(before).filter(|found| !found.is_note);
    // A probe that fails for lack of a guest agent is not a separate fault.
    let has_cause = fault || findings().any(|found| !found.symptom && !is_about_migration(found));
    fault |= findings().next().is_some();
    if vmi.phase == "Running" && !vmi.is_paused() {
        let awaits_agent = !has_cause || cx.has_cause(causes::GUEST_AGENT_MISSING);
        fault |= guest::examine_hang(cx, vmi) || awaits_agent && guest::examine_agent(cx, vmi);
    }
    if !vmi.has_ended() {
        fault |= migratable::examine(cx, vmi, &vmi.reference()) | migration::examine_all(cx, vmi);
    }
    if vmi.phase != "Running" || vmi.has_io_error() || is_guest_down(cx, key) {
        // That it cannot migrate matters once it works again.
        let limit = Remark::AtMost(confidence::WEAK);
        cx.findings.remark(before, is_about_migration, limit);
    }
    pending_changes::note(cx, key, fault);
    fault
}

/// Whether the guest of a VM was found not to work, whatever its status is.
fn is_guest_down(cx: &Context<'_>, key: &Key) -> bool {
    let mut own = cx.findings.iter().filter(|found| found.object.key == *key);
    own.any(|found| {
        cause_groups::GUEST_IS_DOWN.contains(&&*found.cause)
            || found.cause == causes::GUEST_NOT_BOOTED
    })
}

fn is_about_migration(finding: &Finding) -> bool {
    cause_groups::NOT_MIGRATABLE.contains(&&*finding.cause)
}

/// Examines a VMI whose guest has shut down, or was asked to.
fn examine_stopping(cx: &mut Context<'_>, vmi: &Vmi, mut fault: bool) -> bool {
    for launcher in workloads::launcher_pods(cx, vmi) {
        fault |= rules::resource(cx, &launcher.reference());
    }
    if cx.is_terminating_for(&vmi.meta, GRACE_SECONDS) {
        fault |= handler::examine_under(cx, vmi);
    }
    if !fault {
        cx.pass("the guest has shut down, or is doing so", &*vmi.phase);
    }
    fault
}
