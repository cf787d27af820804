//! VMs whose instances fail. Between two attempts no VMI exists, so the VM's `startFailure` and the
//! events of its deleted VMIs are all that is left.

use std::cmp::Reverse;

use crate::{
    domain::{CompactSort, Event, Key, Kind, Meta, StartFailure, Vm, Vmi, counted, distinct_by},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                context::Context,
                findings::Finding,
                signal::{Signal, field},
            },
        },
        vm_fate::RunStrategy,
    },
};

/// Seconds after its time at which the next attempt of a crash loop is over.
const ATTEMPT: i64 = 300;
/// Maximum number of events to quote, each with a different reason.
const MAX_EVENTS: usize = 3;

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
    let mut evidence = warnings(cx, key, vm.map(|vm| &**vm));
    let error = evidence.first().map(|item| item.quote.clone());
    let failure = vm.and_then(|vm| Some((vm, vm.start_failure?)));
    evidence.extend(failure.map(|(vm, failure)| quote(vm, failure)));
    evidence.extend(failed.map(|vmi| field(&vmi.reference(), "status.phase", "Failed")));
    evidence.extend(vm.map(|vm| field(&vm.reference(), "status.printableStatus", &*vm.status)));
    let times = failure.map(|(_, failure)| match failure.count {
        1 => "once".to_owned(),
        count => format!("{count} times"),
    });
    let facts = [
        ("times", times.as_deref().unwrap_or_default()),
        ("error", error.as_deref().unwrap_or_default()),
    ];
    let object = vm.map_or_else(|| Kind::Vmi.at(key), |vm| vm.reference());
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

/// Matches the warnings of all VMIs of a VM against the runbooks. Returns the newest one of each
/// reason, the longest first.
fn warnings(cx: &mut Context<'_>, key: &Key, vm: Option<&Vm>) -> Vec<Evidence> {
    let any_instance = Meta {
        key: key.clone(),
        ..Meta::default()
    };
    let created = vm.and_then(|vm| vm.meta.created.time());
    let is_relevant = |event: &Event| {
        event.warning
            && !event.reason.contains("Migrat")
            && (event.last.is_none() || event.last >= created)
    };
    let kind = Kind::Vmi.as_str();
    cx.read_events(kind, &any_instance, is_relevant);
    let events = cx.inventory().events_about(kind, &any_instance);
    let newest = events.into_iter().rev().filter(|event| is_relevant(event));
    let mut evidence: Vec<Evidence> = distinct_by(newest, |event| event.reason.clone())
        .take(MAX_EVENTS)
        .map(|event| Signal::event(event).evidence())
        .collect();
    evidence.compact_sort_by_key(|item| Reverse(item.quote.len()));
    evidence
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
