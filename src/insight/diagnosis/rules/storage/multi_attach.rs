//! Rules for a single-node volume that another node still has. The fix depends on what holds it there.

use std::sync::Arc;

use super::{controller, driver_log::Request, node_plugin};
use crate::{
    domain::{Claim, Conditions, Event, ObjectRef, Pod, Volume, VolumeAttachment},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            events::{is_resolved, volume_in},
            findings::{Finding, Mark, Remark},
            signal::{Signal, field},
        },
        logs::csi::{self, Operation},
        lookup::words,
        rules::node,
    },
};

/// The newest multi-attach event of the pod, unless a successful attach followed.
fn multi_attach_event<'a>(cx: &Context<'a>, pod: &Pod, claim: &Claim) -> Option<&'a Arc<Event>> {
    let elsewhere = [
        "Multi-Attach",
        "attached to different node",
        "already attached",
    ];
    let events = cx.events("Pod", pod);
    events
        .iter()
        .copied()
        .filter(|event| {
            pod.claims().count() == 1 || volume_in(event).is_none_or(|name| claim.volume == name)
        })
        .rfind(|event| elsewhere.iter().any(|word| event.message.contains(word)))
        .filter(|event| !is_resolved(event, &events))
}

/// Reports a volume that another node has. Returns whether one does.
pub(super) fn examine(
    cx: &mut Context<'_>,
    pod: &Pod,
    claim: &Claim,
    volume: &Volume,
    node: &str,
) -> bool {
    if claim
        .modes
        .iter()
        .any(|mode| matches!(&**mode, "ReadWriteMany" | "ReadOnlyMany"))
    {
        return false;
    }
    let multi_attach = multi_attach_event(cx, pod, claim);
    let holder = cx
        .inventory()
        .pods_of_claim(&claim.meta.key)
        .find(|other| {
            other.meta.key != pod.meta.key
                && !other.is_finished()
                && other
                    .node
                    .as_deref()
                    .is_some_and(|other_node| other_node != node)
        })
        .cloned();
    let attached = cx
        .inventory()
        .attachments
        .iter()
        .find(|attachment| {
            attachment.volume == claim.volume && *attachment.node != *node && attachment.attached
        })
        .cloned();
    if multi_attach.is_none() && (holder.is_none() || attached.is_none()) {
        return false;
    }
    let evidence = multi_attach_evidence(multi_attach, holder.as_deref(), attached.as_deref());
    let confidence = if multi_attach.is_some() {
        confidence::CERTAIN
    } else {
        confidence::LIKELY
    };
    let before = cx.findings.mark();
    let attached_node = holder.as_deref().and_then(|pod| pod.node.as_deref());
    let attached_node =
        attached_node.or_else(|| attached.as_deref().map(|attachment| &*attachment.node));
    examine_other_node(cx, node, multi_attach, attached_node);
    let modes = field(&claim.reference(), "spec.accessModes", claim.short_modes());
    let values = Comparison::against(evidence.first(), evidence.get(1).unwrap_or(&modes));
    let cause = causes::VOLUME_IN_USE_MULTI_ATTACH;
    let own = pod.reference();
    let is_match =
        |found: &Finding| found.cause == cause && found.object == own && !found.confirmed;
    cx.findings
        .remark(Mark::START, is_match, Remark::Superseded);
    let waiting = cx.inventory().workload_of(&own).key.name;
    let mut facts = vec![("claim", &**claim.meta.name()), ("waiting", &waiting)];
    facts.extend(attached_node.map(|name| ("node", name)));
    match (&holder, &attached) {
        (Some(holder), _) => {
            facts.push(("holder", holder.meta.name()));
            let (runbook, object) = conflict(cx, holder, pod);
            let finding = Finding::new(runbook, &object, confidence)
                .evidence(evidence)
                .facts(&facts)
                .confirmed_by(values);
            cx.report(finding);
        }
        (None, Some(attachment)) => {
            let errors = release_errors(cx, claim, volume, attachment);
            let error = errors
                .first()
                .map_or(&*attachment.detach_error, |error| &error.quote);
            let error = csi::driver_message(error);
            facts.push(("error", &error));
            let object = ObjectRef::new("Node", "", &attachment.node);
            let finding = Finding::new(causes::VOLUME_NOT_RELEASED, &object, confidence)
                .evidence([evidence, errors].concat())
                .facts(&facts)
                .confirmed_by(values);
            cx.report(finding);
        }
        (None, None) => cx.report(
            Finding::new(cause, &claim.reference(), confidence)
                .evidence(evidence)
                .facts(&facts),
        ),
    }
    cx.demote_if_deeper(cause, before);
    // The fix depends on whether the other node is alive.
    if cx.inventory().nodes.is_empty() {
        cx.cap_confidence(cause, confidence::SUPPORTED);
    }
    true
}

/// Examines the programs that have to release a volume, and returns their errors about it.
fn release_errors(
    cx: &mut Context<'_>,
    claim: &Claim,
    volume: &Volume,
    attachment: &VolumeAttachment,
) -> Vec<Evidence> {
    let driver = &attachment.attacher;
    // The VolumeAttachment is deleted once the node has unmounted the volume.
    let pods = if attachment.meta.deleting.is_some() {
        let attachers = controller::serving(cx, driver, Operation::Release);
        for attacher in &attachers {
            controller::examine(cx, attacher, driver, Operation::Release, &[]);
        }
        controller::pods(cx, &attachers)
    } else {
        Vec::from_iter(node_plugin::examine_on(cx, driver, &attachment.node, &[]))
    };
    let request = Request::on(Operation::Release, volume, claim.reference());
    request.errors(cx, &pods).quotes()
}

/// Returns the runbook for two pods that want one volume, and the pod whose workload has to change.
fn conflict(cx: &Context<'_>, holder: &Pod, waiting: &Pod) -> (&'static str, ObjectRef) {
    let owner = |pod: &Pod| cx.inventory().workload_of(&pod.reference());
    if is_rolling_over(cx, holder, waiting) {
        (causes::ROLLING_UPDATE_HOLDS_VOLUME, holder.reference())
    } else if holder.meta.deleting.is_some() {
        (causes::VOLUME_IN_USE_MULTI_ATTACH, holder.reference())
    } else if owner(holder) == owner(waiting) {
        (causes::VOLUME_SHARED_BY_REPLICAS, holder.reference())
    } else {
        (causes::VOLUME_SHARED_BY_WORKLOADS, waiting.reference())
    }
}

/// Evidence of which pod and node are using a volume.
fn multi_attach_evidence(
    multi_attach: Option<&Arc<Event>>,
    holder: Option<&Pod>,
    attached: Option<&VolumeAttachment>,
) -> Vec<Evidence> {
    let on = |object: ObjectRef, node: &str| field(&object, "spec.nodeName", node);
    let holder = holder.map(|pod| on(pod.reference(), pod.node.as_deref().unwrap_or_default()));
    let event = multi_attach.map(|event| Signal::event(event).evidence());
    let detach_error = attached.filter(|attachment| !attachment.detach_error.is_empty());
    let detach_error = detach_error.map(|attachment| {
        let path = "status.detachError.message";
        field(&attachment.reference(), path, &*attachment.detach_error)
    });
    let attached = attached.map(|attachment| on(attachment.reference(), &attachment.node));
    [event, holder, detach_error, attached]
        .into_iter()
        .flatten()
        .collect()
}

/// Examines the other node if it is not ready, since it then cannot detach the volume.
fn examine_other_node(
    cx: &mut Context<'_>,
    own: &str,
    multi_attach: Option<&Arc<Event>>,
    holder: Option<&str>,
) {
    let is_named = |name: &str| {
        holder == Some(name)
            || multi_attach.is_some_and(|event| words::contains_word(&event.message, name))
    };
    let nodes = cx.inventory().nodes.iter();
    let dead = nodes
        .filter(|node| &*node.meta.key.name != own && is_named(&node.meta.key.name))
        .find(|node| !node.conditions.as_slice().holds("Ready"))
        .cloned();
    if let Some(dead) = &dead {
        node::examine(cx, dead);
    }
}

/// Whether a Deployment keeps its only pod until the replacement is ready.
fn is_rolling_over(cx: &Context<'_>, old: &Pod, new: &Pod) -> bool {
    let inventory = cx.inventory();
    let owner = inventory.workload_of(&new.reference());
    if owner.kind != "Deployment" {
        return false;
    }
    let deployment = inventory.deployments.get(&owner.key);
    deployment.is_some_and(|own| own.desired == 1 && own.strategy != "Recreate")
        && inventory.workload_of(&old.reference()) == owner
        && old.meta.deleting.time().is_none()
}
