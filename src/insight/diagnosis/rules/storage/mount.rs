//! Rules for a volume that the node plugin cannot mount or unmount.

use super::{driver_log::Request, node_plugin, pv_spec};
use crate::{
    domain::{Claim, Event, ObjectRef, Pod, Volume},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            context::Context,
            events::volume_in,
            findings::{Finding, Mark, Remark},
            signal::Signal,
        },
        logs::{
            csi::{self, Operation},
            retry::Indirect,
        },
        lookup::csi_drivers::driver_of,
        rules::fallback,
    },
};

/// Returns the event that says why a pod cannot attach or mount the volume of a PVC.
pub(super) fn failure<'a>(cx: &Context<'a>, pod: &Pod, claim: &Claim) -> Option<&'a Event> {
    cx.leading_error("Pod", &pod.meta, |event| {
        matches!(
            &*event.reason,
            "FailedAttachVolume" | "FailedMount" | "FailedMapVolume"
        ) && volume_in(event) == Some(&claim.volume)
    })
}

/// Examines why a pod that does not start has not mounted a volume.
pub(super) fn examine(cx: &mut Context<'_>, pod: &Pod, claim: &Claim, volume: &Volume) {
    let failure = failure(cx, pod, claim);
    // The kubelet waits without an event for the second of two volumes that it takes for one.
    if !cx.has_root_cause(confidence::SUPPORTED) && pv_spec::shared_handle(cx, volume, Some(pod)) {
        return;
    }
    let Some(failure) = failure else { return };
    let quote = Signal::event(failure).evidence();
    pv_spec::examine(cx, volume, &quote);
    let Some((driver, node)) = driver_of(volume).zip(pod.node.as_deref()) else {
        return;
    };
    let plugin = node_plugin::examine_on(cx, driver, node, &[quote]);
    let request = Request::on(Operation::Mount, volume, claim.reference());
    let errors = request
        .since(pod.meta.created.time())
        .errors(cx, plugin.as_slice());
    errors.weigh(cx, Some(&failure.message), Mark::START);
    report_unexplained(cx, pod, Some(failure), errors.quotes());
}

/// Quotes the driver's `errors` for the causes that a pod's `failure` has given, or reports them if
/// there is none.
pub(super) fn report_unexplained(
    cx: &mut Context<'_>,
    pod: &Pod,
    failure: Option<&Event>,
    errors: Vec<Evidence>,
) {
    let Some(error) = errors.first() else { return };
    let object = pod.reference();
    if !cx.has_root_cause(confidence::WEAK) {
        if failure.is_some_and(|event| Indirect::from_error(&event.message).is_none()) {
            fallback::pod(cx, pod);
        } else {
            let facts = [("message", &*csi::driver_message(&error.quote))];
            let own = failure.map(|event| Signal::event(event).evidence());
            let evidence = own.into_iter().chain([error.clone()]);
            let finding = Finding::new(causes::MOUNT_FAILED, &object, confidence::WEAK)
                .evidence(evidence)
                .facts(&facts);
            cx.report(finding);
        }
    }
    let quotes_failure = |found: &Finding| {
        failure.is_some_and(|event| {
            found
                .evidence
                .iter()
                .any(|item| item.quote == *event.message)
        })
    };
    cx.findings
        .remark(Mark::START, quotes_failure, Remark::Supported(errors));
}

/// Examines the node plugins that have to unmount the volumes of a pod that is stuck terminating.
pub(crate) fn unmount(cx: &mut Context<'_>, pod: &Pod) {
    let inventory = cx.inventory();
    if cx.has_root_cause(confidence::SUPPORTED) {
        return;
    }
    let Some(node) = pod.node.as_deref() else {
        return;
    };
    for claim in pod.claims().filter_map(|key| inventory.claims.get(&key)) {
        let volume = inventory.volumes.find("", &claim.volume);
        let Some((volume, driver)) = volume.and_then(|volume| Some((volume, driver_of(volume)?)))
        else {
            continue;
        };
        if !node_plugin::for_pod(cx, pod, volume, driver, node) {
            continue;
        }
        let plugin = node_plugin::examine_on(cx, driver, node, &[]);
        let request = Request::on(Operation::Release, volume, claim.reference());
        let errors = request
            .since(pod.meta.created.time())
            .errors(cx, plugin.as_slice())
            .quotes();
        if let Some(error) = errors
            .first()
            .map(|error| csi::driver_message(&error.quote))
        {
            let facts = [("claim", &**claim.meta.name()), ("error", &error)];
            let object = ObjectRef::new("Node", "", node);
            let finding = Finding::new(causes::VOLUME_UNMOUNT_FAILED, &object, confidence::STRONG)
                .evidence(errors)
                .facts(&facts);
            cx.report(finding);
        }
    }
}
