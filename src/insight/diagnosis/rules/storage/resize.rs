//! Rules for full volumes and volume expansion.

use std::sync::Arc;

use crate::{
    domain::{Claim, Condition, ConditionStatus, Conditions, Event, ObjectRef, Workload, bytes},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::Finding,
                signal::{Signal, field},
            },
            logs::csi::{self, Operation},
            lookup::{conditions, csi_drivers, workloads::counts},
            rules::{
                self,
                storage::{controller, driver_log::Request, pv_spec},
            },
        },
        trends::age_remark,
    },
};

/// Seconds that a volume and its file system may take to expand.
const RESIZE_GRACE: i64 = 90;
/// The share of a volume above which writes fail.
const FULL: f64 = 0.98;

/// Reports a PVC whose volume is full.
pub(crate) fn full(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef) {
    let Some(usage) = cx.inventory().usage_of_claim(&claim.meta.key) else {
        return;
    };
    let share = usage.share().unwrap_or_default();
    let age = age_remark(usage.at, cx.input.now);
    let thresholds = &cx.input.profile.thresholds;
    cx.expect(
        share < thresholds.storage_critical,
        "the volume has free space",
        "the volume is full or nearly full",
        format!("{:.0}% used{age}", share * 100.0),
    );
    if share >= thresholds.storage_critical {
        let text = format!(
            "{} of {} used{age}",
            bytes(usage.used),
            bytes(usage.capacity)
        );
        let used = field(object, "kubelet stats/summary", text);
        let values = Comparison::exceeds(&used, share, FULL);
        let level = if values.is_some() {
            confidence::CONFIRMED
        } else {
            confidence::LIKELY
        };
        let facts = [("share", &*format!("{:.0}", share * 100.0))];
        let finding = Finding::new(causes::DISK_FULL, object, level)
            .evidence([used])
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
    }
}

/// Reports a PVC whose expansion has not completed.
pub(crate) fn resize(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef) {
    if has_just_started(cx, claim) {
        return;
    }
    let conditions = claim.conditions.as_slice();
    let wants_more = !claim.capacity.is_zero() && claim.requested > claim.capacity;
    let wanted = claim.requested.in_manifest();
    let has = claim.capacity.in_manifest();

    let size = field(
        object,
        "spec.resources.requests.storage",
        format!("{wanted} requested, capacity is {has}"),
    );
    if let Some(waiting) = conditions
        .condition("FileSystemResizePending")
        .filter(|condition| condition.status == ConditionStatus::True)
    {
        return file_system_pending(cx, claim, object, waiting, &size);
    }
    if !wants_more {
        return;
    }
    cx.fail(
        "the PVC is smaller than requested",
        format!("{wanted} requested, capacity is {has}"),
    );
    let before = cx.findings.mark();
    let is_failure = |event: &Event| event.warning && event.reason.contains("Resize");
    cx.read_events(&object.kind, &claim.meta, is_failure);
    let failure = cx.leading_error(&object.kind, &claim.meta, is_failure);
    let volume = cx.inventory().volumes.find("", &claim.volume);
    let driver = volume.and_then(|volume| csi_drivers::driver_of(volume));
    let driver = driver
        .or(claim.provisioner().map(|name| &**name))
        .unwrap_or_default();
    let resizers = controller::serving(cx, driver, Operation::Resize);
    let pods = controller::pods(cx, &resizers);
    let request = volume.map(|volume| Request::on(Operation::Resize, volume, object.clone()));
    let errors = request
        .map(|request| request.errors(cx, &pods))
        .unwrap_or_default();
    errors.weigh(cx, failure.map(|event| &*event.message), before);
    let own = failure.map(|event| Signal::event(event).evidence());
    if let Some((volume, failure)) = volume.zip(own.as_ref()) {
        pv_spec::other_path(cx, volume, object, failure);
    }
    let mut evidence: Vec<Evidence> = own.into_iter().chain(errors.quotes()).collect();
    if let Some(error) = evidence
        .first()
        .map(|error| csi::driver_message(&error.quote))
    {
        evidence.push(size);
        let finding = Finding::new(causes::RESIZE_FAILED, object, confidence::STRONG)
            .evidence(evidence)
            .fact("error", &error);
        cx.report(finding);
        cx.demote_if_deeper(causes::RESIZE_FAILED, before);
    } else if !cx.findings.has_since(before) {
        unanswered(cx, claim, driver, &resizers, size);
    }
}

/// Reports an expansion to which no error has come back.
fn unanswered(
    cx: &mut Context<'_>,
    claim: &Claim,
    driver: &str,
    resizers: &[Arc<Workload>],
    size: Evidence,
) {
    let object = claim.reference();
    let has_started = claim.conditions.as_slice().condition("Resizing").is_some()
        || !claim.resize_status.is_empty();
    let is_running = resizers
        .iter()
        .any(|resizer| controller::is_running(cx, resizer, Operation::Resize));
    if has_started && (is_running || resizers.is_empty()) {
        return;
    }
    let external = cx.last_event(&object, &claim.meta, "ExternalExpanding");
    let values = Comparison::against(external.as_ref(), &size);
    let mut evidence: Vec<Evidence> = [size].into_iter().chain(external).collect();
    evidence.extend(resizers.iter().map(|resizer| counts(resizer)));
    if is_running {
        return cx.report(
            Finding::new(causes::RESIZE_NOT_STARTED, &object, confidence::POSSIBLE)
                .evidence(evidence),
        );
    }
    let before = cx.findings.mark();
    for pod in controller::pods(cx, resizers) {
        rules::resource(cx, &pod.reference());
        evidence.extend(controller::crash(cx, &pod).map(|(line, _)| line.evidence()));
    }
    let provisioners = csi_drivers::provisioners(cx, driver);
    let workload = resizers.first().or(provisioners.first());
    evidence.extend(workload.map(|workload| csi_drivers::containers(workload)));
    let facts = Vec::from_iter(workload.map(|workload| ("provisioner", &**workload.meta.name())));
    let level = if values.is_some() {
        confidence::CONFIRMED
    } else {
        confidence::POSSIBLE
    };
    let cause = causes::RESIZER_NOT_RUNNING;
    let finding = Finding::new(cause, &object, level)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    cx.demote_if_deeper(cause, before);
}

/// Whether the expansion was requested moments ago and has not failed.
fn has_just_started(cx: &Context<'_>, claim: &Claim) -> bool {
    let events = cx.events("PersistentVolumeClaim", claim);
    let requests = events
        .iter()
        .filter(|event| &*event.reason == "ExternalExpanding");
    let since = requests.filter_map(|event| event.first).min();
    since.is_some_and(|since| cx.is_newer_than(since, RESIZE_GRACE))
        && !events
            .iter()
            .any(|event| event.reason.contains("ResizeFailed"))
}

/// The volume has expanded, and the file system resize waits for a pod to start.
fn file_system_pending(
    cx: &mut Context<'_>,
    claim: &Claim,
    object: &ObjectRef,
    waiting: &Condition,
    size: &Evidence,
) {
    let mut evidence = vec![conditions::signal(object, waiting).evidence(), size.clone()];
    evidence.extend(cx.quote_events(object, &claim.meta, |event| event.reason.contains("Resize")));
    cx.fail("the file system resize is pending", &*waiting.message);
    let cause = causes::RESIZE_PENDING;
    let values = Comparison::against(evidence.first(), size);
    let finding = Finding::new(cause, object, confidence::CERTAIN)
        .evidence(evidence)
        .confirmed_by(values);
    cx.report(finding);
}
