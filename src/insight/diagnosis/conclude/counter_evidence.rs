//! Counter-evidence: something works that would fail if a suspected cause were right.

use crate::{
    domain::{Conditions, Pod},
    insight::diagnosis::{
        Evidence, causes,
        engine::{context::Context, findings::Finding, signal::field},
    },
};

/// Factor applied to the confidence of a cause that has counter-evidence.
const CONFIDENCE_FACTOR: f64 = 0.85;

/// Lowers the confidence of a finding that has counter-evidence.
pub(super) fn weigh(cx: &Context<'_>, finding: &mut Finding) {
    let Some(mut objection) = counter_evidence_for(cx, finding) else {
        return;
    };
    objection.supports = false;
    finding.confidence *= CONFIDENCE_FACTOR;
    // Insert it right after the best evidence, where it is visible without scrolling.
    let index = finding.evidence.len().min(1);
    finding.evidence.insert(index, objection);
}

fn counter_evidence_for(cx: &Context<'_>, finding: &Finding) -> Option<Evidence> {
    let pod = || {
        if &*finding.object.kind != "Pod" {
            return None;
        }
        cx.inventory().pods.get(&finding.object.key)
    };
    match &*finding.cause {
        causes::PROVISIONER_NOT_RUNNING
        | causes::PROVISIONER_NAME_MISMATCH
        | causes::PROVISIONER_UNREACHABLE_BACKEND
        | causes::PROVISIONER_AUTH
        | causes::PROVISIONER_API_VERSION_MISMATCH => newer_bound_claim(cx),
        causes::APP_CONFIG_ERROR
        | causes::MISSING_ENV
        | causes::DB_AUTH_FAILED
        | causes::COMMAND_NOT_FOUND
        | causes::IMAGE_NOT_FOUND => newer_ready_replica(cx, pod()?),
        causes::CSI_NODE_PLUGIN_NOT_RUNNING => registered_driver(cx, finding),
        _ => None,
    }
}

/// Finds the driver that an event missed in the CSINode of its node.
fn registered_driver(cx: &Context<'_>, finding: &Finding) -> Option<Evidence> {
    let node = finding.facts.get("node")?;
    let driver = finding.facts.get("driver")?;
    let csi_node = cx.inventory().csi_nodes.find("", node)?;
    let is_listed = csi_node.drivers.iter().any(|(name, _)| name == driver);
    is_listed.then(|| field(&csi_node.reference(), "spec.drivers", driver))
}

/// Finds a newer PVC of the same StorageClass that was provisioned successfully.
fn newer_bound_claim(cx: &Context<'_>) -> Option<Evidence> {
    let stuck = cx.pending_claims().next()?;
    let class = stuck.class_name()?;
    let since = stuck.meta.created.time()?;
    let bound = cx.inventory().claims.iter().find(|claim| {
        &*claim.phase == "Bound"
            && claim.class_name() == Some(class)
            && claim.meta.created.time() > Some(since)
            && claim.provisioner().is_some()
    })?;
    let text = format!("Bound, although created later with the same StorageClass {class}");
    Some(field(&bound.reference(), "status.phase", text))
}

/// Finds a newer, ready pod from the same template. An older pod proves nothing: it may have read
/// its configuration before that was broken.
fn newer_ready_replica(cx: &Context<'_>, pod: &Pod) -> Option<Evidence> {
    let replica_set = pod
        .meta
        .controller()
        .filter(|owner| &*owner.kind == "ReplicaSet")?;
    let ready = pod.conditions.as_slice().condition("Ready");
    let since = ready
        .and_then(|condition| condition.since.time())
        .or(pod.meta.created.time())?;
    let healthy = cx
        .inventory()
        .pods_owned_by(&replica_set.uid)
        .find(|replica| {
            replica.meta.created.time() > Some(since)
                && replica.restarts() == 0
                && replica.is_ready()
        })?;
    let text = "True, although created later from the same template";
    Some(field(
        &healthy.reference(),
        "status.conditions[Ready]",
        text,
    ))
}
