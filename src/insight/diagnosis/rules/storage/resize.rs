//! Claims that are full, or grow.

use std::sync::Arc;

use crate::{
    domain::{Claim, Condition, Conditions, Container, ObjectRef, Truth, bytes},
    insight::diagnosis::{
        Evidence,
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::{controller_logs, workloads::counts},
    },
};

/// A volume and its file system may need so long to grow, seconds.
const GROWTH_GRACE: i64 = 90;

/// A claim whose volume is full.
pub(crate) fn full(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef) {
    let Some(usage) = cx.inventory().volume_usage.get(&claim.meta.key) else {
        return;
    };
    let share = usage.share().unwrap_or_default();
    let bounds = &cx.case.profile.thresholds;
    cx.check(
        "the volume has room",
        share < bounds.storage_critical,
        format!("{:.0} % used", share * 100.0),
    );
    if share >= bounds.storage_critical {
        let text = format!("{} of {} used", bytes(usage.used), bytes(usage.capacity));
        let evidence = vec![field(object, "kubelet stats/summary", text)];
        cx.report(
            "disk-full",
            object,
            if share >= 0.98 { 0.9 } else { 0.6 },
            evidence,
            &[
                ("claim", &claim.meta.key.name),
                ("share", &format!("{:.0}", share * 100.0)),
            ],
        );
    }
}

/// A claim that asks for more room than it has.
pub(crate) fn resize(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef) {
    if has_just_begun(cx, claim) {
        return;
    }
    let conditions = claim.conditions.as_slice();
    let wants_more = !claim.capacity.is_zero() && claim.requested > claim.capacity;
    let (wanted, has) = (claim.requested.in_manifest(), claim.capacity.in_manifest());
    let facts = [
        ("wanted", wanted.as_str()),
        ("has", has.as_str()),
        ("claim", &*claim.meta.key.name),
    ];
    let size = field(
        object,
        "spec.resources.requests.storage",
        format!("{wanted} wanted, {has} there"),
    );
    if let Some(waiting) = conditions
        .condition("FileSystemResizePending")
        .filter(|one| one.status == Truth::True)
    {
        file_system(cx, claim, object, waiting, size, &facts);
        return;
    }
    if !wants_more {
        return;
    }
    cx.check(
        "the claim has the size it asks for",
        false,
        format!("{wanted} wanted, {has} there"),
    );
    if refused(cx, claim, object, &size, &facts) {
        return;
    }
    let outside = cx
        .events("PersistentVolumeClaim", claim)
        .into_iter()
        .rfind(|event| &*event.reason == "ExternalExpanding");
    let before = cx.findings.len();
    controller_logs::of_controller(cx, object, "resizer");
    if cx.findings.len() > before {
        cx.support("resize-failed", &[size]);
        return;
    }
    let begun = conditions.condition("Resizing").is_some() || !claim.resize_status.is_empty();
    if !begun {
        let mut evidence = vec![size];
        evidence.extend(outside.map(|event| Signal::event(event).evidence()));
        evidence.extend(stopped_resizers(cx));
        let confidence = if outside.is_some() { 0.9 } else { 0.5 };
        cx.report("resizer-not-running", object, confidence, evidence, &facts);
    }
}

/// Whether more room was asked for a moment ago, and nobody has refused it.
fn has_just_begun(cx: &Context<'_>, claim: &Claim) -> bool {
    let events = cx.events("PersistentVolumeClaim", claim);
    let asked = events
        .iter()
        .filter(|event| &*event.reason == "ExternalExpanding");
    let since = asked.filter_map(|event| event.first).min();
    since.is_some_and(|since| cx.age(since) < GROWTH_GRACE)
        && !events
            .iter()
            .any(|event| event.reason.contains("ResizeFailed"))
}

/// Resizers that are there and run no pod.
fn stopped_resizers(cx: &Context<'_>) -> Vec<Evidence> {
    let deployments = cx.inventory().deployments.iter();
    let resizes =
        |one: &Arc<Container>| one.name.contains("resizer") || one.image.contains("resizer");
    let stopped = deployments
        .filter(|one| one.ready == 0 && one.template.containers.iter().any(resizes))
        .map(|one| counts(one));
    stopped.collect()
}

/// The volume has grown, and its file system waits for a pod to be started.
fn file_system(
    cx: &mut Context<'_>,
    claim: &Claim,
    object: &ObjectRef,
    waiting: &Condition,
    size: Evidence,
    facts: &[(&str, &str)],
) {
    let path = "status.conditions[FileSystemResizePending]";
    let signal = Signal::field(object, "condition", path, &*waiting.message);
    let mut evidence = vec![signal.evidence(), size];
    evidence.extend(
        cx.events("PersistentVolumeClaim", claim)
            .iter()
            .filter(|event| event.reason.contains("Resize"))
            .map(|event| Signal::event(event).evidence()),
    );
    cx.check(
        "the file system has grown",
        false,
        waiting.message.to_string(),
    );
    cx.report("resize-pending", object, 0.93, evidence, facts);
}

/// Whether an event says that the volume was refused more room; its words tell the cause.
fn refused(
    cx: &mut Context<'_>,
    claim: &Claim,
    object: &ObjectRef,
    size: &Evidence,
    facts: &[(&str, &str)],
) -> bool {
    let before = cx.findings.len();
    let failed: Vec<_> = cx
        .events("PersistentVolumeClaim", claim)
        .into_iter()
        .filter(|event| event.warning && event.reason.contains("Resize"))
        .collect();
    for event in &failed {
        cx.match_runbooks(&Signal::event(event));
    }
    if cx.findings.len() == before
        && let Some(event) = failed.last()
    {
        let evidence = vec![Signal::event(event).evidence(), size.clone()];
        cx.report("resize-failed", object, 0.9, evidence, facts);
    }
    cx.findings.len() > before
}
