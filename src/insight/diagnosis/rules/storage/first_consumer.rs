//! Rules for `WaitForFirstConsumer` PVCs: whether a pod uses the PVC, and why it is not scheduled.

use crate::{
    domain::{Claim, Kind, ObjectRef, Pod, Workload, counted},
    insight::diagnosis::{
        Evidence, cause_groups, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Remark},
            signal::{field, uses},
        },
        lookup::pod_stage::{self, Stage},
        rules::{self, scheduling, workload},
    },
};

/// Whether an unfinished pod uses the PVC.
pub(crate) fn any(cx: &Context<'_>, claim: &Claim) -> bool {
    cx.inventory()
        .pods_of_claim(&claim.meta.key)
        .any(|pod| !pod.is_finished())
}

/// Examines the consumers of a PVC that waits for its first one. Returns whether that is a fault.
pub(crate) fn consumers(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef) -> bool {
    let pods: Vec<_> = cx
        .inventory()
        .pods_of_claim(&claim.meta.key)
        .filter(|pod| !pod.is_finished())
        .cloned()
        .collect();
    if pods.is_empty() && cx.inventory().is_unlisted_in_paste(Kind::Pod) {
        cx.unknown(
            "the pods that use the PVC were not checked",
            "describe output is not a complete list of pods",
        );
        return false;
    }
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
        let evidence = Vec::from_iter(cx.last_event(object, &claim.meta, "WaitForFirstConsumer"));
        let values = Comparison::differs(field(object, "status.phase", "Pending"), "Bound");
        let cause = causes::WAIT_FOR_FIRST_CONSUMER;
        let finding = Finding::new(cause, object, confidence::CONFIRMED)
            .evidence(evidence)
            .confirmed_by(values);
        cx.report(finding);
        return false;
    }
    if let Some(bypass) = pods.iter().find(|pod| pod.node.is_some()) {
        scheduler_bypassed(cx, claim, bypass);
        return true;
    }
    let waiting = pods
        .iter()
        .find(|pod| pod_stage::stage(cx, pod) == Stage::Unscheduled);
    let Some(waiting) = waiting else { return false };
    unschedulable(cx, claim, object, waiting);
    true
}

/// Whether a StatefulSet would use the PVC but cannot create its pod.
fn pod_creation_fails(cx: &mut Context<'_>, claim: &Claim) -> bool {
    let namespace = &claim.meta.key.namespace;
    let name = &claim.meta.key.name;
    let wants = |workload: &Workload| {
        let mut templates = workload.claim_templates.iter();
        let own = format!("-{}-", workload.meta.key.name);
        workload.ready < workload.desired
            && templates.any(|(template, _)| name.starts_with(&format!("{template}{own}")))
    };
    let mut sets = cx.inventory().stateful_sets.in_namespace(namespace);
    let Some(stateful_set) = sets.find(|workload| wants(workload)).cloned() else {
        return false;
    };
    cx.descend(&stateful_set.reference(), |cx| {
        workload::creation(cx, &stateful_set);
    }) && cx.has_root_cause(confidence::POSSIBLE)
}

/// The pod has a node although the PVC was never bound: `nodeName` bypassed the scheduler.
fn scheduler_bypassed(cx: &mut Context<'_>, claim: &Claim, pod: &Pod) {
    let node = pod.node.as_deref().unwrap_or_default();
    let consumer = pod.reference();
    let object = claim.reference();
    let mut evidence = vec![field(&consumer, "spec.nodeName", node)];
    let values = Comparison::against(evidence.first(), &field(&object, "status.phase", "Pending"));
    evidence.extend(cx.last_event(&object, &claim.meta, "WaitForFirstConsumer"));
    evidence.extend(cx.warnings(&consumer, &pod.meta));
    let facts = [
        ("pod", &**pod.meta.name()),
        ("node", node),
        ("claim", claim.meta.name()),
    ];
    let cause = causes::WFFC_NODENAME_BYPASS;
    let finding = Finding::new(cause, &consumer, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

fn unschedulable(cx: &mut Context<'_>, claim: &Claim, object: &ObjectRef, pod: &Pod) {
    let consumer = pod.reference();
    if cx.has_seen(&consumer) {
        // The diagnosis started at the pod; the PVC only waits for it.
        return;
    }
    // A backend that rejected the volume shows up as an unschedulable pod.
    let backend = cx.has_root_cause(confidence::LIKELY);
    let before = cx.findings.mark();
    cx.visit(object);
    rules::resource(cx, &consumer);
    let message = scheduling::scheduler_message(cx, pod);
    let mut evidence = Vec::from_iter(message.map(|signal| signal.evidence()));
    let usage = uses(pod, claim.meta.name());
    let values = Comparison::against(evidence.first(), &usage);
    evidence.extend(cx.last_event(object, &claim.meta, "WaitForPodScheduled"));
    evidence.push(usage);
    // The pod is unschedulable because its volume cannot be provisioned: a storage fault.
    let storage = cx
        .findings
        .since(before)
        .any(|finding| finding.confidence > confidence::POSSIBLE && is_storage(&finding.cause));
    let reasons = cx
        .findings
        .since(before)
        .filter_map(|found| found.evidence.first());
    let reasons: Vec<Evidence> = reasons
        .filter(|reason| evidence.iter().all(|own| own.quote != reason.quote))
        .cloned()
        .collect();
    evidence.extend(reasons.into_iter().take(3));
    // Keep the scheduling causes, ranked below their effect on the PVC.
    let is_scheduling = |found: &Finding| found.depth > 0 && !storage;
    cx.findings
        .remark(before, is_scheduling, Remark::AtMost(confidence::CONFIRMED));
    let confidence = if backend || storage {
        confidence::POSSIBLE
    } else {
        confidence::CERTAIN
    };
    let cause = causes::WAIT_FOR_FIRST_CONSUMER_CONSUMER_UNSCHEDULABLE;
    let facts = [("pod", &**pod.meta.name()), ("claim", claim.meta.name())];
    cx.report(
        Finding::new(cause, &consumer, confidence)
            .evidence(evidence)
            .facts(&facts)
            .confirmed_by(values),
    );
}

/// Whether a cause is in the storage that the PVC waits for.
fn is_storage(cause: &str) -> bool {
    cause_groups::LVM.contains(&cause)
        || cause_groups::PROVISIONER.contains(&cause)
        || matches!(
            cause,
            causes::BACKEND_OUT_OF_SPACE
                | causes::CSI_NODE_PLUGIN_NOT_RUNNING
                | causes::MAX_VOLUME_COUNT
        )
}
