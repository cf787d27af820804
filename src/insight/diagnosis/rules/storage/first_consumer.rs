//! Claims that wait for their first consumer: is there one, and why does no node take it?

use crate::{
    domain::{Claim, Conditions, ObjectRef, Pod, Workload, counted},
    insight::diagnosis::{
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::pod_stage::{self, Stage},
        rules::{pod, workload},
    },
};

/// Whether a pod that has not ended uses the claim.
pub(crate) fn any(cx: &Context<'_>, claim: &Claim) -> bool {
    cx.inventory()
        .pods_of_claim(&claim.meta.key)
        .any(|one| !one.is_finished())
}

/// Who would use a claim that waits for its first consumer. Says whether it is a fault.
pub(crate) fn consumers(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef) -> bool {
    let pods: Vec<_> = cx
        .inventory()
        .pods_of_claim(&claim.meta.key)
        .filter(|one| !one.is_finished())
        .cloned()
        .collect();
    cx.check(
        "a pod uses the claim",
        !pods.is_empty(),
        counted(pods.len(), "pod"),
    );
    if pods.is_empty() && never_made(cx, claim) {
        return true;
    }
    if pods.is_empty() {
        let mut evidence: Vec<_> = cx
            .events("PersistentVolumeClaim", claim)
            .iter()
            .filter(|event| &*event.reason == "WaitForFirstConsumer")
            .map(|event| Signal::event(event).evidence())
            .collect();
        evidence.push(field(object, "status.phase", "Pending"));
        cx.report("wait-for-first-consumer", object, 0.9, evidence, &[]);
        return false;
    }
    if let Some(bypass) = pods.iter().find(|one| one.node.is_some()) {
        bypassed(cx, claim, bypass);
        return true;
    }
    let waiting = pods
        .iter()
        .find(|one| pod_stage::stage(cx, one) == Stage::Unscheduled);
    let Some(waiting) = waiting else { return false };
    unschedulable(cx, claim, object, waiting);
    true
}

/// Whether a StatefulSet would use the claim and is kept from making its pod.
fn never_made(cx: &mut Context<'_>, claim: &Claim) -> bool {
    let (namespace, name) = (&claim.meta.key.namespace, &claim.meta.key.name);
    let wants = |one: &Workload| {
        let mut templates = one.claim_templates.iter();
        let own = format!("-{}-", one.meta.key.name);
        one.ready < one.desired
            && templates.any(|(made, _)| name.starts_with(&format!("{made}{own}")))
    };
    let mut sets = cx.inventory().stateful_sets.in_namespace(namespace);
    let Some(maker) = sets.find(|one| wants(one)).cloned() else {
        return false;
    };
    cx.descend(&maker.reference(), |cx| {
        workload::creation(cx, &maker);
    }) && cx.knows(0.5)
}

/// The pod already has a node though the claim was never bound: no scheduler chose it.
fn bypassed(cx: &mut Context<'_>, claim: &Claim, one: &Pod) {
    let node = one.node.as_deref().unwrap_or_default();
    let consumer = one.reference();
    let mut evidence = vec![field(&consumer, "spec.nodeName", node)];
    evidence.extend(
        cx.events("PersistentVolumeClaim", claim)
            .iter()
            .map(|event| Signal::event(event).evidence())
            .take(2),
    );
    evidence.extend(
        cx.events("Pod", one)
            .iter()
            .filter(|event| event.warning)
            .map(|event| Signal::event(event).evidence())
            .take(2),
    );
    cx.report(
        "wffc-nodename-bypass",
        &consumer,
        0.93,
        evidence,
        &[
            ("pod", &one.meta.key.name),
            ("node", node),
            ("claim", &claim.meta.key.name),
        ],
    );
}

fn unschedulable(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef, one: &Pod) {
    let consumer = one.reference();
    if cx.has_seen(&consumer) {
        // the inquiry came from the pod: the claim only waits for it
        return;
    }
    let already = cx.findings.len();
    cx.visit(object);
    cx.descend(&consumer, |cx| {
        pod::examine(cx, one);
    });
    let mut evidence: Vec<_> = cx
        .events("Pod", one)
        .iter()
        .rev()
        .filter(|event| &*event.reason == "FailedScheduling")
        .take(1)
        .map(|event| Signal::event(event).evidence())
        .collect();
    if evidence.is_empty()
        && let Some(condition) = one.conditions.as_slice().condition("PodScheduled")
    {
        evidence.push(
            Signal::field(
                &consumer,
                "condition",
                "status.conditions[PodScheduled].message",
                &*condition.message,
            )
            .evidence(),
        );
    }
    evidence.extend(
        cx.events("PersistentVolumeClaim", claim)
            .iter()
            .rev()
            .filter(|event| &*event.reason == "WaitForPodScheduled")
            .take(1)
            .map(|event| Signal::event(event).evidence()),
    );
    // a back end that refused the volume shows up as a pod that cannot be scheduled
    let back_end = cx.findings[..already]
        .iter()
        .any(|found| !found.symptom && found.confidence > 0.5);
    // no node takes the pod because its own volume cannot be made there: storage is at fault after all
    let storage = cx.findings[already..]
        .iter()
        .any(|found| found.confidence > 0.5 && is_storage(&found.cause));
    // what keeps the pod from a node is named too, below its consequence for the claim
    for found in cx.findings.iter_mut().skip(already) {
        if let Some(first) = found.evidence.first()
            && evidence.len() < 5
            && !evidence.iter().any(|one| one.quote == first.quote)
        {
            evidence.push(first.clone());
        }
        if found.depth > 0 && !storage {
            found.confidence = found.confidence.min(0.9);
        }
    }
    let confidence = if back_end || storage { 0.5 } else { 0.93 };
    cx.report(
        "wait-for-first-consumer-consumer-unschedulable",
        &consumer,
        confidence,
        evidence,
        &[("pod", &one.meta.key.name), ("claim", &claim.meta.key.name)],
    );
}

/// Whether a cause lies with the storage that the claim itself waits for.
fn is_storage(cause: &str) -> bool {
    cause.starts_with("lvm-")
        || cause.starts_with("provisioner-")
        || matches!(
            cause,
            "backend-out-of-space" | "csi-node-plugin-not-running" | "max-volume-count"
        )
}
