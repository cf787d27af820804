//! Rules for `WaitForFirstConsumer` PVCs: whether a pod uses the PVC, and why it is not scheduled.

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

/// Whether an unfinished pod uses the PVC.
pub(crate) fn any(cx: &Context<'_>, claim: &Claim) -> bool {
    cx.inventory()
        .pods_of_claim(&claim.meta.key)
        .any(|one| !one.is_finished())
}

/// Examines the consumers of a PVC that waits for its first one. Returns whether that is a fault.
pub(crate) fn consumers(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef) -> bool {
    let pods: Vec<_> = cx
        .inventory()
        .pods_of_claim(&claim.meta.key)
        .filter(|one| !one.is_finished())
        .cloned()
        .collect();
    cx.expect(
        !pods.is_empty(),
        "a pod uses the PVC",
        "no pod uses the PVC yet",
        counted(pods.len(), "pod"),
    );
    if pods.is_empty() && pod_creation_fails(cx, claim) {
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
        scheduler_bypassed(cx, claim, bypass);
        return true;
    }
    let waiting = pods
        .iter()
        .find(|one| pod_stage::stage(cx, one) == Stage::Unscheduled);
    let Some(waiting) = waiting else { return false };
    unschedulable(cx, claim, object, waiting);
    true
}

/// Whether a StatefulSet would use the PVC but cannot create its pod.
fn pod_creation_fails(cx: &mut Context<'_>, claim: &Claim) -> bool {
    let (namespace, name) = (&claim.meta.key.namespace, &claim.meta.key.name);
    let wants = |one: &Workload| {
        let mut templates = one.claim_templates.iter();
        let own = format!("-{}-", one.meta.key.name);
        one.ready < one.desired
            && templates.any(|(template, _)| name.starts_with(&format!("{template}{own}")))
    };
    let mut sets = cx.inventory().stateful_sets.in_namespace(namespace);
    let Some(stateful_set) = sets.find(|one| wants(one)).cloned() else {
        return false;
    };
    cx.descend(&stateful_set.reference(), |cx| {
        workload::creation(cx, &stateful_set);
    }) && cx.knows(0.5)
}

/// The pod has a node although the PVC was never bound: `nodeName` bypassed the scheduler.
fn scheduler_bypassed(cx: &mut Context<'_>, claim: &Claim, one: &Pod) {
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
        // The diagnosis started at the pod; the PVC only waits for it.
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
    // A backend that rejected the volume shows up as an unschedulable pod.
    let backend = cx.findings[..already]
        .iter()
        .any(|found| !found.symptom && found.confidence > 0.5);
    // The pod is unschedulable because its volume cannot be provisioned: a storage fault.
    let storage = cx.findings[already..]
        .iter()
        .any(|found| found.confidence > 0.5 && is_storage(&found.cause));
    // Keep the scheduling causes, ranked below their effect on the PVC.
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
    let confidence = if backend || storage { 0.5 } else { 0.93 };
    cx.report(
        "wait-for-first-consumer-consumer-unschedulable",
        &consumer,
        confidence,
        evidence,
        &[("pod", &one.meta.key.name), ("claim", &claim.meta.key.name)],
    );
}

/// Whether a cause is in the storage that the PVC waits for.
fn is_storage(cause: &str) -> bool {
    cause.starts_with("lvm-")
        || cause.starts_with("provisioner-")
        || matches!(
            cause,
            "backend-out-of-space" | "csi-node-plugin-not-running" | "max-volume-count"
        )
}
