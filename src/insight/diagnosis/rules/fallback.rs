//! Fallbacks: where no rule applies, the last Warning event is quoted with low confidence.

use crate::{
    domain::{Claim, Event, Meta, Object, ObjectRef, Pod},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                context::Context,
                facts,
                findings::Finding,
                signal::{Signal, field},
            },
            logs::{csi, retry::Indirect},
            lookup::{conditions, summary},
        },
        health::status::{self, Status},
    },
};

/// Warnings within this many seconds of the newest one count as equally recent.
const RECENT: i64 = 1200;

/// Reports the subject's last warning, its owner's message or its state, if no better cause was found.
pub(crate) fn subject(cx: &mut Context<'_>, object: &Object) {
    if cx
        .findings
        .iter()
        .any(|finding| finding.confidence >= confidence::WEAK)
    {
        return;
    }
    let reference = object.reference();
    let cause = causes::UNEXPLAINED;
    if let Some(event) = last_warning(cx, &reference.kind, object.meta()) {
        return report_event(cx, cause, &reference, confidence::WEAK, event);
    }
    // A Service and its pod lead to the same finding, and must get the same answer.
    let failing = cx
        .findings
        .iter()
        .next()
        .and_then(|found| cx.inventory().object(&found.object));
    let failing = failing.as_ref().unwrap_or(object);
    let reference = failing.reference();
    let state = field(&reference, "status", summary::describe(&cx.input, failing));
    let (level, message, evidence) = match owner_status(cx, failing) {
        Some(status) => (confidence::WEAK, status.quote.clone(), vec![state, status]),
        None if cx.findings.is_empty() => (confidence::GUESS, state.quote.clone(), vec![state]),
        None => return,
    };
    cx.report(
        Finding::new(cause, &reference, level)
            .evidence(evidence)
            .fact("message", &message),
    );
}

/// Returns the longest message of the failing custom resource that owns an object. An operator often
/// knows why its pod fails.
fn owner_status(cx: &Context<'_>, object: &Object) -> Option<Evidence> {
    let inventory = cx.inventory();
    let Object::Custom(owner) = inventory.object(&inventory.top_owner(object.meta())?)? else {
        return None;
    };
    let is_failing = matches!(
        status::of(inventory, &owner, cx.input.now),
        Status::Failing(_)
    );
    if !is_failing {
        return None;
    }
    let messages = conditions::status_evidence(&owner).into_iter();
    messages.max_by_key(|message| message.quote.len())
}

/// Reports the last warning of a pod that does not start.
pub(crate) fn pod(cx: &mut Context<'_>, pod: &Pod) {
    let reference = pod.reference();
    let Some(event) = last_warning(cx, "Pod", &pod.meta) else {
        return;
    };
    let is_mount = matches!(
        &*event.reason,
        "FailedMount" | "FailedAttachVolume" | "FailedMapVolume"
    );
    let id = match is_mount {
        true if facts::is_about_nfs(cx, &Signal::event(event)) => causes::MOUNT_FAILED_NFS,
        true => causes::MOUNT_FAILED,
        false => causes::UNEXPLAINED,
    };
    report_event(cx, id, &reference, confidence::WEAK, event);
}

/// Reports the last warning of a PVC that is not being provisioned.
pub(crate) fn claim(cx: &mut Context<'_>, claim: &Claim) {
    let reference = claim.reference();
    let Some(event) = last_warning(cx, "PersistentVolumeClaim", &claim.meta) else {
        return;
    };
    // The failing component is known, even if the reason is not.
    let (id, confidence) = match &*event.reason {
        "ProvisioningFailed" => (causes::PROVISIONING_FAILED, confidence::POSSIBLE),
        _ => (causes::UNEXPLAINED, confidence::WEAK),
    };
    report_event(cx, id, &reference, confidence, event);
}

/// Reports the message with which a controller's request to create a pod was rejected.
pub(crate) fn refusal(cx: &mut Context<'_>, signal: &Signal) {
    let facts = [("message", &*signal.text)];
    let finding = Finding::new(causes::UNEXPLAINED, &signal.object, confidence::WEAK)
        .evidence([signal.evidence()])
        .facts(&facts);
    cx.report(finding);
}

fn report_event(
    cx: &mut Context<'_>,
    id: &str,
    reference: &ObjectRef,
    confidence: f64,
    event: &Event,
) {
    let message = match id {
        causes::UNEXPLAINED => event.message.to_string(),
        _ => csi::driver_message(&event.message),
    };
    let facts = [
        ("message", message.as_str()),
        ("reason", &*event.reason),
        ("why", &message),
    ];
    let finding = Finding::new(id, reference, confidence)
        .evidence([Signal::event(event).evidence()])
        .facts(&facts);
    cx.report(finding);
}

/// Returns the longest of an object's newest warnings. The informative one is often surrounded by
/// others that only report a retry.
fn last_warning<'a>(
    cx: &Context<'a>,
    kind: &str,
    meta: &Meta,
) -> Option<&'a std::sync::Arc<Event>> {
    let events = cx.inventory().events_about(kind, meta);
    let warnings = || {
        events.iter().copied().filter(|event| {
            event.warning && &*event.reason != "BackOff" && !cx.is_past(event, &events)
        })
    };
    let newest = warnings().filter_map(|event| event.last).max();
    warnings()
        .filter(|event| {
            newest
                .zip(event.last)
                .is_none_or(|(newest, last)| newest.duration_since(last).as_secs() <= RECENT)
        })
        .max_by_key(|event| {
            (
                Indirect::from_error(&event.message) != Some(Indirect::NoAnswer),
                event.message.len(),
            )
        })
}
