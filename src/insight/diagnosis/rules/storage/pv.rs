//! Rules for a PV: one that shares its handle, one that its driver does not delete, and a kept one that
//! was deleted while in use.

use super::{controller, driver_log::Request, pv_spec};
use crate::{
    domain::Volume,
    insight::diagnosis::{
        causes, confidence,
        engine::{
            context::Context,
            findings::Finding,
            signal::{Signal, field},
        },
        logs::csi::{self, Operation},
        lookup::csi_drivers,
        rules::{self, warnings},
    },
};

/// Seconds that a driver may take to delete a volume.
const DELETION_GRACE: i64 = 120;

/// Examines a PV. Returns whether it has a fault.
pub(crate) fn examine(cx: &mut Context<'_>, volume: &Volume) -> bool {
    let object = volume.reference();
    let failed = volume.phase == "Failed";
    let is_stuck = volume.phase == "Released" && volume.reclaim == "Delete" && deletion(cx, volume);
    cx.check(
        format!("PV {} is {}", volume.meta.name(), volume.phase),
        !failed && !is_stuck,
        if failed {
            &*volume.message
        } else {
            &*volume.phase
        },
    );
    if failed {
        let evidence = vec![field(&object, "status.message", &*volume.message)];
        let finding = Finding::new(
            causes::RESOURCE_HEALTH_DEGRADED,
            &object,
            confidence::LIKELY,
        )
        .evidence(evidence)
        .fact("message", &volume.message);
        cx.report(finding);
    }
    failed
        || is_stuck
        || pv_spec::shared_handle(cx, volume, None)
        || warnings::examine(cx, &object, &volume.meta, false)
}

/// Reports a kept PV that is Terminating while its PVC stays. That is always a fault.
pub(crate) fn deleted_in_use(cx: &mut Context<'_>, volume: &Volume) -> bool {
    let object = volume.reference();
    let pvc = volume
        .claim
        .as_ref()
        .map(|(key, _)| key.to_string())
        .unwrap_or_default();
    cx.fail(
        format!("PV {} is Terminating", volume.meta.name()),
        format!("PVC {pvc} is bound to it"),
    );
    let finding = Finding::new(
        causes::PV_TERMINATING_VOLUME_KEPT,
        &object,
        confidence::CERTAIN,
    )
    .evidence([field(&object, "spec.claimRef", &pvc)])
    .fact("pvc", &pvc)
    .fact("former", volume.meta.name())
    .confirmed_by(rules::held_by_finalizers(&object, &volume.meta));
    cx.report(finding);
    true
}

/// Examines why a released volume is not deleted. Returns whether something blocks that.
fn deletion(cx: &mut Context<'_>, volume: &Volume) -> bool {
    let object = volume.reference();
    let failure = cx.leading_error(&object.kind, &volume.meta, |event| {
        event.reason == "VolumeFailedDelete"
    });
    let is_late = volume
        .phase_since
        .is_some_and(|since| cx.is_older_than(since, DELETION_GRACE));
    // The first attempts often come before the volume is detached.
    let keeps_failing =
        failure.is_some_and(|event| event.count > 2 && !event.message.contains("still attached"));
    if !is_late && !keeps_failing {
        return false;
    }
    let Some(driver) = csi_drivers::driver_of(volume) else {
        return false;
    };
    let before = cx.findings.mark();
    let controllers = csi_drivers::provisioners(cx, driver);
    let released = [field(&object, "status.phase", "Released")];
    for workload in &controllers {
        if !controller::examine(cx, workload, driver, Operation::Delete, &released) {
            return true;
        }
    }
    let Some(failure) = failure else { return false };
    cx.match_runbooks(&Signal::event(failure));
    pv_spec::other_path(cx, volume, &object, &Signal::event(failure).evidence());
    let pods = controller::pods(cx, &controllers);
    let errors = Request::on(Operation::Delete, volume, object.clone()).errors(cx, &pods);
    errors.weigh(cx, Some(&failure.message), before);
    if !cx.findings.has_since(before) {
        let evidence = [vec![Signal::event(failure).evidence()], errors.quotes()].concat();
        let facts = [("error", &*csi::driver_message(&failure.message))];
        let finding = Finding::new(causes::VOLUME_DELETE_FAILED, &object, confidence::POSSIBLE)
            .evidence(evidence)
            .facts(&facts);
        cx.report(finding);
    }
    true
}
