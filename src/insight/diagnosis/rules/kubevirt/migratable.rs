//! Why a VM cannot be live-migrated.

use std::sync::Arc;

use crate::{
    domain::{ConditionStatus, Conditions, DiskSource, ObjectRef, Vmi},
    insight::diagnosis::{
        Evidence, cause_groups, causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        lookup::conditions,
    },
};

/// Reports every obstacle to live migration. Returns whether that is a fault.
pub(crate) fn examine(cx: &mut Context<'_>, vmi: &Arc<Vmi>, object: &ObjectRef) -> bool {
    let conditions = vmi.conditions.as_slice();
    let Some(condition) = conditions.condition("LiveMigratable") else {
        cx.unknown(
            "live migration was not checked",
            "the VM has no LiveMigratable condition",
        );
        return false;
    };
    if condition.status != ConditionStatus::False {
        let value = format!("LiveMigratable {}", condition.status.as_str());
        match condition.status {
            ConditionStatus::True => cx.pass("the VM is live-migratable", value),
            _ => cx.unknown("live migration was not checked", value),
        }
        return false;
    }
    cx.fail("the VM is not live-migratable", &*condition.message);
    let has_event = cx
        .events("VirtualMachineInstance", &**vmi)
        .iter()
        .any(|event| event.message.contains("not migratable"));
    let wanted = has_event
        || vmi.spec.eviction.starts_with("LiveMigrate")
            && &*vmi.spec.eviction != "LiveMigrateIfPossible";
    if !wanted {
        return false;
    }
    let signal = conditions::signal(object, condition);
    if cx.match_runbooks(&signal) == 0 && !cx.has_any_cause(cause_groups::NOT_MIGRATABLE) {
        let finding = Finding::new(causes::NOT_MIGRATABLE_OTHER, object, confidence::POSSIBLE)
            .evidence([signal.evidence()])
            .fact("message", &condition.message);
        cx.report(finding);
    }
    more_reasons(cx, vmi, &signal.evidence());
    true
}

/// KubeVirt reports one obstacle at a time; this finds the others in the VMI's spec.
fn more_reasons(cx: &mut Context<'_>, vmi: &Vmi, condition: &Evidence) {
    let inventory = cx.inventory();
    let object = &condition.object;
    let mut obstacle = |cause: &str, level: f64, evidence: Evidence, fact: (&str, &str)| {
        let values = Comparison::against(Some(condition), &evidence);
        let finding = Finding::new(cause, object, level)
            .evidence([evidence])
            .facts(&[fact])
            .confirmed_by(values);
        cx.report(finding);
    };
    for disk in &vmi.spec.disks {
        if let DiskSource::Host(file) = &disk.source {
            let path = format!("spec.volumes[{}].hostDisk.path", disk.name);
            let cause = causes::NOT_MIGRATABLE_HOSTDISK;
            let evidence = field(object, &path, &**file);
            obstacle(cause, confidence::LIKELY, evidence, ("disk", &disk.name));
        } else if let Some(name) = disk.source.claim()
            && let Some(claim) = inventory.claims.find(vmi.meta.namespace(), name)
            && !claim.short_modes().contains("RWX")
        {
            let modes = field(&claim.reference(), "spec.accessModes", claim.short_modes());
            let cause = causes::NOT_MIGRATABLE_RWO;
            obstacle(cause, confidence::POSSIBLE, modes, ("claim", name));
        }
    }
    for device in &vmi.spec.host_devices {
        let evidence = field(object, "spec.domain.devices.hostDevices", &**device);
        let cause = causes::NOT_MIGRATABLE_HOSTDEVICE;
        obstacle(cause, confidence::LIKELY, evidence, ("device", device));
    }
    let interfaces = vmi.spec.interfaces.iter();
    for own in interfaces.filter(|own| own.binding == "bridge" && own.network == "pod") {
        let path = format!("spec.domain.devices.interfaces[{}]", own.name);
        let evidence = field(object, &path, "bridge on the pod network");
        let cause = causes::NOT_MIGRATABLE_INTERFACE;
        obstacle(
            cause,
            confidence::LIKELY,
            evidence,
            ("interface", &own.name),
        );
    }
}
