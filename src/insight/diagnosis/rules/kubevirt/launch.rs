//! The launcher pod of a VMI: whether it has a node, and whether QEMU starts in it.

use super::{handler, migration};
use crate::{
    domain::{Conditions, Event, Key, LogKey, ObjectRef, Pod, Vmi},
    insight::{
        capacity::KVM,
        diagnosis::{
            causes, confidence,
            engine::{
                context::Context,
                findings::{Finding, Mark},
                signal::Signal,
            },
            logs::digest::Entry,
            lookup::{
                attempts::Attempt,
                conditions, controller_logs, guest_logs, operator_records,
                pod_stage::{self, Stage},
                workloads,
            },
            rules::{self, warnings::MIN_OCCURRENCES},
        },
    },
};

/// Seconds that virt-handler may take to start a VM whose pod is running.
const START_GRACE: i64 = 300;
/// The reason of nearly all of virt-handler's errors.
const SYNC_FAILED: &str = "SyncFailed";

/// Examines the pod, the events and the conditions of a VMI. Returns whether it is late to start.
pub(super) fn examine(cx: &mut Context<'_>, vmi: &Vmi) -> bool {
    let object = vmi.reference();
    let before = cx.findings.mark();
    let is_running = vmi.phase == "Running";
    let events = cx.events(&object.kind, vmi);
    let events = Vec::from_iter(events.into_iter().map(|event| &**event));
    let first = Attempt::new(events.clone()).first_error();
    let is_effect =
        |event: &Event| !is_running && event.reason == SYNC_FAILED && first != Some(event);
    let current = events
        .iter()
        .filter(|event| event.warning && !is_effect(event) && !is_obsolete(cx, vmi, event));
    let current: Vec<&Key> = current.map(|event| &event.meta.key).collect();
    cx.read_events(&object.kind, &vmi.meta, |event| {
        current.contains(&&event.meta.key)
    });
    conditions::match_all(cx, &object, vmi.complaints());
    let is_ready = is_running && vmi.conditions.as_slice().holds("Ready");
    let pods = workloads::launcher_pods(cx, vmi);
    for pod in &pods {
        rules::resource(cx, &pod.reference());
        if pod_stage::stage(cx, pod) != Stage::Unscheduled {
            read_log(cx, vmi, pod, before);
        } else if !migration::has_source(vmi, &pods) {
            unschedulable(cx, vmi, pod);
        }
    }
    if pods.is_empty() {
        unscheduled_without_pod(cx, vmi);
    }
    if !is_ready && !vmi.is_paused() && !vmi.has_ended() {
        if vmi.node.is_empty() && pods.is_empty() {
            handler::examine_all_nodes(cx, vmi);
        } else {
            handler::examine_under(cx, vmi);
        }
    }
    let is_late = vmi.phase == "Scheduled" && is_old(cx, vmi);
    let is_failing = is_late || first.is_some_and(|error| error.count >= MIN_OCCURRENCES);
    if is_failing && !is_running && !vmi.has_ended() && !cx.findings.has_since(before) {
        quote_error(cx, &object, first);
    }
    is_late
}

fn is_old(cx: &Context<'_>, vmi: &Vmi) -> bool {
    let created = vmi.meta.created.time();
    created.is_some_and(|created| cx.is_older_than(created, START_GRACE))
}

/// Whether a VMI has overcome what one of its warnings reports.
fn is_obsolete(cx: &Context<'_>, vmi: &Vmi, event: &Event) -> bool {
    let is_before_start = event
        .last
        .zip(vmi.running_since)
        .is_some_and(|(last, running)| last < running && vmi.phase == "Running");
    is_before_start && !event.message.contains("migratable")
        || event.reason == "IOerror" && !vmi.is_paused()
        || migration::is_obsolete(cx, vmi, event)
}

/// Returns the first error of an attempt: its event, or else virt-handler's record of it.
pub(super) fn first_error(
    cx: &mut Context<'_>,
    object: &ObjectRef,
    event: Option<&Event>,
) -> Option<Signal> {
    let event = event.map(Signal::event);
    event.or_else(|| controller_logs::first_error_of(cx, handler::NAME, object))
}

/// Reports the error for which QEMU does not start, when nothing else explains that.
fn quote_error(cx: &mut Context<'_>, object: &ObjectRef, event: Option<&Event>) {
    if let Some(error) = first_error(cx, object, event)
        && cx.match_runbooks(&error) == 0
    {
        let finding = match event.filter(|event| event.count >= MIN_OCCURRENCES) {
            Some(event) => Finding::new(causes::RECURRING_WARNING, object, confidence::POSSIBLE)
                .fact("reason", &event.reason),
            None => Finding::new(causes::UNEXPLAINED, object, confidence::WEAK),
        };
        let finding = finding
            .evidence([error.evidence()])
            .fact("message", &error.text);
        cx.report(finding);
    }
}

/// Reads the errors of libvirt and virt-launcher. Both log some for every guest, so they give a cause
/// only if the VMI is not ready and reports none itself, and then the first that is recognized does.
fn read_log(cx: &mut Context<'_>, vmi: &Vmi, pod: &Pod, before: Mark) {
    let object = vmi.reference();
    let key = LogKey::of(&pod.meta.key, &guest_logs::COMPUTE.into(), false);
    let digest = cx.digest(&key).unwrap_or_default();
    let is_emulated = pod.request(KVM).is_zero() && !pod.request(handler::TUN).is_zero();
    let counts = |entry: &&Entry| {
        !(controller_logs::is_past(cx, entry, &object)
            || is_emulated && entry.text.contains("/dev/kvm"))
    };
    // libvirt's own records also tell of the closed sockets that follow from an error.
    let (own, others): (Vec<_>, Vec<_>) = digest
        .errors()
        .filter(counts)
        .partition(|entry| operator_records::is_about(&pod.meta.key, &entry.text, &object));
    let signal = |entry: &Entry| Signal {
        text: entry.message(),
        rest: String::new(),
        ..Signal::entry("log:app", &key, entry, None)
    };
    let mut errors = own.into_iter().chain(others).map(signal);
    if vmi.conditions.as_slice().holds("Ready")
        || cx.has_root_cause_since(before, confidence::LIKELY)
    {
        if let Some(first) = errors.next() {
            cx.support_matches(&first);
        }
    } else {
        errors.any(|error| cx.match_runbooks(&error) > 0);
    }
}

/// A VMI mirrors its pod's `PodScheduled` condition: the only evidence when the pod is not visible.
fn unscheduled_without_pod(cx: &mut Context<'_>, vmi: &Vmi) {
    let condition = vmi.conditions.as_slice().condition("PodScheduled");
    if let Some(condition) = condition.filter(|condition| condition.reason == "Unschedulable")
        && is_old(cx, vmi)
    {
        let object = vmi.reference();
        let evidence = conditions::signal(&object, condition).evidence();
        let finding = Finding::new(causes::UNSCHEDULABLE, &object, confidence::SUPPORTED);
        cx.report(finding.evidence([evidence]));
    }
}

fn unschedulable(cx: &mut Context<'_>, vmi: &Vmi, pod: &Pod) {
    let object = pod.reference();
    let evidence = cx.last_event(&object, &pod.meta, "FailedScheduling");
    let finding = Finding::new(causes::UNSCHEDULABLE, &object, confidence::SUPPORTED)
        .evidence(evidence)
        .fact("vm", &vmi.meta.key.name);
    cx.report(finding);
    if cx.has_cause(causes::KVM_UNAVAILABLE) {
        let relevant = |line: &str| line.contains("/dev/kvm");
        let mentions = controller_logs::find_line_of(cx, handler::NAME, relevant);
        cx.support(causes::KVM_UNAVAILABLE, mentions.as_slice());
    }
}
