//! VMs whose instances fail. Between two attempts no VMI exists, so the VM's `startFailure` and the
//! events of its deleted VMIs are all that is left.

use std::sync::Arc;

use super::launch;
use crate::{
    domain::{Key, Kind, StartFailure, Vm, Vmi, counted},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                context::Context,
                findings::Finding,
                signal::{Signal, field},
            },
            lookup::attempts::{self, Attempt},
        },
        vm_fate::{RunStrategy, VmRequest, VmState},
    },
};

/// Seconds after its time at which the next attempt of a crash loop is over.
const ATTEMPT: i64 = 300;

/// Reports a VMI that has failed, or a VM in a crash loop. Returns whether it is either.
pub(super) fn examine(cx: &mut Context<'_>, key: &Key) -> bool {
    let vm = cx.inventory().vms.get(key);
    let vmi = cx.inventory().vmis.get(key);
    let failed = vmi.filter(|vmi| vmi.phase == "Failed" && vmi.meta.deleting.is_none());
    let is_halted = vm.is_some_and(|vm| RunStrategy::of(vm) == Some(RunStrategy::Halted));
    let is_looping = vm.is_some_and(|vm| is_looping(cx, vm, vmi.map(|vmi| &**vmi)));
    if is_halted || failed.is_none() && !is_looping {
        return false;
    }
    let object = vm.map_or_else(|| Kind::Vmi.at(key), |vm| vm.reference());
    let attempts = attempts::of_vm(cx.inventory(), key);
    // The next attempt of a loop may have begun, and have no error yet.
    let has_failed = |attempt: &&Attempt<'_>| attempt.end().or(attempt.first_error()).is_some();
    let attempt = attempts.iter().rfind(has_failed);
    let event = attempt.and_then(Attempt::first_error);
    // Once a guest runs, virt-handler also logs errors that do it no harm.
    let has_run = failed.is_some_and(|vmi| vmi.running_since.is_some());
    let error = if has_run {
        event.map(Signal::event)
    } else {
        launch::first_error(cx, &object, event)
    };
    if let Some(error) = &error {
        cx.match_runbooks(error);
    }
    let end = attempt.and_then(Attempt::end).map(Signal::event);
    let mut evidence = Vec::from_iter(error.iter().chain(&end).map(Signal::evidence));
    let failure = vm.and_then(|vm| Some((vm, vm.start_failure?)));
    evidence.extend(failure.map(|(vm, failure)| quote(vm, failure)));
    evidence.extend(failed.map(|vmi| field(&vmi.reference(), "status.phase", "Failed")));
    evidence.extend(vm.map(|vm| field(&vm.reference(), "status.printableStatus", &*vm.status)));
    let times = failure.map(|(_, failure)| match failure.count {
        1 => "once".to_owned(),
        count => format!("{count} times"),
    });
    let is_startable = |vm: &&Arc<Vm>| {
        let state = VmState::of_vm(vm, Some(cx.inventory()));
        state.refusal(VmRequest::Start).is_none()
    };
    let facts = [
        ("times", times.as_deref().unwrap_or_default()),
        ("error", error.as_ref().map_or("", |error| &error.text)),
        (
            "stopped",
            vm.filter(is_startable).map_or("", |vm| vm.meta.name()),
        ),
    ];
    cx.fail(format!("the guest of VM {key} has failed"), "");
    let finding = Finding::new(causes::VM_CRASHED, &object, confidence::LIKELY)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
    true
}

/// A VM is `Starting` during each attempt. KubeVirt keeps `startFailure` until one succeeds, however
/// long ago the others were.
fn is_looping(cx: &Context<'_>, vm: &Vm, vmi: Option<&Vmi>) -> bool {
    let is_current = |failure: StartFailure| {
        let retry = failure.retry_after.time();
        failure.count > 1 && retry.is_some_and(|at| cx.is_newer_than(at, ATTEMPT))
    };
    vmi.is_none_or(|vmi| vmi.phase != "Running")
        && (vm.status == "CrashLoopBackOff"
            || vm.status == "Starting" && vm.start_failure.is_some_and(is_current))
}

fn quote(vm: &Vm, failure: StartFailure) -> Evidence {
    let is_retried = matches!(
        RunStrategy::of(vm),
        Some(RunStrategy::Always | RunStrategy::RerunOnFailure)
    );
    let retry = match failure.retry_after.time() {
        Some(at) if is_retried => format!("; next retry at {at}"),
        _ => String::new(),
    };
    let text = format!("{} in a row{retry}", counted(failure.count, "failed start"));
    field(&vm.reference(), "status.startFailure", text)
}
