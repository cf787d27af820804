//! Follows a bound volume to a pod's node, and examines why it is not attached there.

use super::{controller, driver_log::Request, mount, multi_attach, node_plugin};
use crate::{
    domain::{Backend, Claim, Kind, Pod, Volume, VolumeAttachment},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Mark},
            signal::{Signal, field},
        },
        logs::csi::Operation,
        lookup::{conditions, csi_drivers},
    },
    inventory::Table,
};

/// Seconds that a driver may take to attach a volume.
const ATTACH_GRACE: i64 = 60;

/// Examines why a scheduled pod cannot attach or mount a bound PVC.
pub(crate) fn examine(cx: &mut Context<'_>, pod: &Pod, claim: &Claim) {
    let Some(node) = pod.node.clone() else { return };
    let Some(volume) = cx.inventory().volumes.find("", &claim.volume).cloned() else {
        return;
    };
    let is_held = multi_attach::examine(cx, pod, claim, &volume, &node);
    backend_errors(cx, &volume);
    let Backend::Csi { driver, .. } = &volume.backend else {
        return mount::examine(cx, pod, claim, &volume);
    };
    if !node_plugin::for_pod(cx, pod, &volume, driver, &node) || is_held {
        return;
    }
    let mut attachments = cx.inventory().attachments.iter();
    match attachments.find(|own| own.volume == claim.volume && own.node == node && !own.attached) {
        Some(attachment) => unattached(cx, pod, claim, &volume, attachment),
        None => mount::examine(cx, pod, claim, &volume),
    }
}

/// Examines why a driver's controller has not attached a volume.
fn unattached(
    cx: &mut Context<'_>,
    pod: &Pod,
    claim: &Claim,
    volume: &Volume,
    attachment: &VolumeAttachment,
) {
    let object = attachment.reference();
    let driver = &*attachment.attacher;
    let failure = mount::failure(cx, pod, claim);
    let created = attachment.meta.created.time();
    let error = Some(&*attachment.attach_error).filter(|error| !error.is_empty());
    if failure.is_none()
        && error.is_none()
        && created.is_some_and(|at| cx.is_newer_than(at, ATTACH_GRACE))
    {
        return;
    }
    cx.fail(
        format!("PV {} is not attached to {}", claim.volume, attachment.node),
        error.unwrap_or_default(),
    );
    let mut waiting = Vec::from_iter(failure.map(|event| Signal::event(event).evidence()));
    waiting.push(field(&object, "status.attached", "false"));
    let own_error = error.or(failure.map(|event| &*event.message));
    let attachers = controller::serving(cx, driver, Operation::Attach);
    if attachers.is_empty()
        && error.is_none()
        && own_error.is_none_or(|error| !error.contains("rpc error"))
    {
        return no_attacher(cx, driver, waiting);
    }
    for attacher in &attachers {
        controller::examine(cx, attacher, driver, Operation::Attach, &waiting);
    }
    let status = error.map(|error| Signal {
        object: pod.reference(),
        ..Signal::field(
            &object,
            "event:FailedAttachVolume",
            "status.attachError.message",
            error,
        )
    });
    if let Some(status) = &status {
        cx.match_runbooks(status);
    }
    let pods = controller::pods(cx, &attachers);
    let errors = Request::on(Operation::Attach, volume, claim.reference())
        .since(created)
        .errors(cx, &pods);
    errors.weigh(cx, own_error, Mark::START);
    let quotes = status.iter().map(Signal::evidence).chain(errors.quotes());
    mount::report_unexplained(cx, pod, failure, quotes.collect());
}

/// Reports a driver whose volumes must be attached, although it has nothing that attaches them.
fn no_attacher(cx: &mut Context<'_>, driver: &str, mut evidence: Vec<Evidence>) {
    let Some(workload) = csi_drivers::provisioners(cx, driver).into_iter().next() else {
        return;
    };
    let containers = csi_drivers::containers(&workload);
    let registered = cx.inventory().csi_drivers.find("", driver);
    let object = registered.map_or_else(
        || workload.reference(),
        |own| Kind::CsiDriver.at(&own.meta.key),
    );
    let required = registered
        .filter(|own| own.attach_required)
        .map(|_| field(&object, "spec.attachRequired", "true"));
    let values = Comparison::against(required.as_ref(), &containers);
    evidence.push(containers);
    let facts = [("driver", driver), ("provisioner", workload.meta.name())];
    let finding = Finding::new(causes::CSI_ATTACHER_MISSING, &object, confidence::CONFIRMED)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

/// Matches errors that a backend records on the PV, or on a custom resource of the same name
/// (Longhorn).
fn backend_errors(cx: &mut Context<'_>, volume: &Volume) {
    let customs = cx.inventory().customs.values();
    let name = volume.meta.name();
    for custom in customs
        .flat_map(Table::iter)
        .filter(|custom| custom.meta.name() == name)
    {
        let failing = custom.conditions.iter().filter(|own| own.is_bad());
        conditions::match_all(cx, &custom.reference(), failing);
    }
    // Logs mention the PV's name, not the PVC's.
    cx.visit(&volume.reference());
    let object = volume.reference();
    for (name, text) in volume.meta.annotations.iter() {
        if name.contains("error") && !text.is_empty() {
            let path = format!("metadata.annotations[{name}]");
            cx.match_runbooks(&Signal::field(&object, "status", &path, &**text));
        }
    }
}
