//! Live migration rules: why a VM is not migratable, and why a migration's target is not scheduled.

use std::sync::Arc;

use crate::{
    domain::{Conditions, DiskSource, ObjectRef, Pod, Truth, Vmi},
    insight::diagnosis::{
        engine::{
            context::Context,
            signal::{Signal, field},
        },
        lookup::{
            pod_stage::{self, Stage},
            workloads,
        },
        rules::kubevirt::vm::scheduling_proof,
    },
};

/// Reports every obstacle to live migration. Returns whether that is a fault.
pub(crate) fn migratable(cx: &mut Context<'_>, vmi: &Arc<Vmi>, object: &ObjectRef) -> bool {
    let conditions = vmi.conditions.as_slice();
    let Some(condition) = conditions
        .condition("LiveMigratable")
        .filter(|one| one.status == Truth::False)
    else {
        cx.pass("the VM is live-migratable", "");
        return false;
    };
    cx.fail(
        "the VM is not live-migratable",
        condition.message.to_string(),
    );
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
    let signal = Signal::field(
        object,
        "condition:LiveMigratable",
        "status.conditions[LiveMigratable]",
        format!("{}: {}", condition.reason, condition.message),
    );
    let before = cx.findings.len();
    let known: Vec<_> = cx
        .findings
        .iter()
        .map(|found| found.cause.clone())
        .collect();
    cx.match_runbooks(&signal);
    if cx.findings.len() == before
        && !known
            .iter()
            .any(|cause| cause.starts_with("not-migratable"))
    {
        cx.report(
            "not-migratable-other",
            object,
            0.5,
            vec![signal.evidence()],
            &[("message", &condition.message)],
        );
    }
    more_reasons(cx, vmi, object);
    true
}

/// KubeVirt reports one obstacle at a time; this finds the others in the VMI's spec.
pub(crate) fn more_reasons(cx: &mut Context<'_>, vmi: &Arc<Vmi>, object: &ObjectRef) {
    for disk in &vmi.spec.disks {
        match &disk.source {
            DiskSource::Host(path) => {
                let evidence = field(
                    object,
                    &format!("spec.volumes[{}].hostDisk.path", disk.name),
                    &**path,
                );
                cx.report(
                    "not-migratable-hostdisk",
                    object,
                    0.6,
                    vec![evidence],
                    &[("disk", &disk.name)],
                );
            }
            source => {
                let Some(name) = source.claim() else { continue };
                let modes = cx
                    .inventory()
                    .claims
                    .find(&vmi.meta.key.namespace, name)
                    .map(|claim| (claim.short_modes(), claim.reference()));
                if let Some((modes, claim)) = modes.filter(|(modes, _)| !modes.contains("RWX")) {
                    let evidence = field(&claim, "spec.accessModes", modes);
                    cx.report(
                        "not-migratable-rwo",
                        object,
                        0.55,
                        vec![evidence],
                        &[("claim", name)],
                    );
                }
            }
        }
    }
    for device in &vmi.spec.host_devices {
        let evidence = field(object, "spec.domain.devices.hostDevices", &**device);
        cx.report(
            "not-migratable-hostdevice",
            object,
            0.6,
            vec![evidence],
            &[("device", device)],
        );
    }
    for one in vmi
        .spec
        .interfaces
        .iter()
        .filter(|one| &*one.binding == "bridge" && &*one.network == "pod")
    {
        let evidence = field(
            object,
            &format!("spec.domain.devices.interfaces[{}]", one.name),
            "bridge on the pod network",
        );
        cx.report(
            "not-migratable-interface",
            object,
            0.6,
            vec![evidence],
            &[("interface", &one.name)],
        );
    }
}

/// Whether the VM already runs, so that an unscheduled launcher pod must be a migration target.
pub(crate) fn has_source(vmi: &Vmi, pods: &[Arc<Pod>]) -> bool {
    &*vmi.phase == "Running" || pods.len() > 1 && pods.iter().any(|one| &*one.phase == "Running")
}

/// Whether the VM's newest migration succeeded, which makes earlier failures obsolete.
pub(crate) fn has_succeeded(cx: &Context<'_>, vmi: &Vmi) -> bool {
    let all = cx
        .inventory()
        .migrations
        .in_namespace(&vmi.meta.key.namespace);
    let own = all.filter(|one| one.vmi == vmi.meta.key.name);
    let newest = own.max_by_key(|one| one.meta.created.time());
    newest.is_some_and(|one| &*one.phase == "Succeeded")
}

/// Examines a VM's unfinished migrations. Returns whether there is a fault.
pub(crate) fn migration(cx: &mut Context<'_>, vmi: &Arc<Vmi>, object: &ObjectRef) -> bool {
    let succeeded = has_succeeded(cx, vmi);
    let running: Vec<_> = cx
        .inventory()
        .migrations
        .in_namespace(&vmi.meta.key.namespace)
        .filter(|one| one.vmi == vmi.meta.key.name && !succeeded && &*one.phase != "Succeeded")
        .cloned()
        .collect();
    for one in &running {
        let reference = one.reference();
        // An abandoned target is reported as a Normal event.
        cx.read_events("VirtualMachineInstanceMigration", &one.meta, |event| {
            event.warning || &*event.reason == "SuccessfulDelete"
        });
        for condition in one.conditions.iter().filter(|one| !one.message.is_empty()) {
            cx.match_runbooks(&Signal::field(
                &reference,
                format!("condition:{}", condition.kind),
                "status.conditions[]",
                &*condition.message,
            ));
        }
        if let Some(state) = one.state.as_ref().filter(|state| !state.failure.is_empty()) {
            cx.match_runbooks(&Signal::field(
                &reference,
                "migration",
                "status.migrationState.failureReason",
                &*state.failure,
            ));
        }
    }
    let pods = workloads::launcher_pods(cx, vmi);
    let has_source = has_source(vmi, &pods);
    let target = pods
        .iter()
        .find(|one| pod_stage::stage(cx, one) == Stage::Unscheduled)
        .filter(|_| has_source);
    let Some(target) = target else {
        return !running.is_empty() && cx.knows(0.5);
    };
    let mut evidence = scheduling_proof(cx, target);
    if !vmi.spec.node_selector.is_empty() {
        let labels: Vec<String> = vmi
            .spec
            .node_selector
            .iter()
            .map(|(key, value)| format!("{key}={value}"))
            .collect();
        evidence.push(field(object, "spec.nodeSelector", labels.join(", ")));
    }
    let model = cx
        .findings
        .iter()
        .any(|found| &*found.cause == "node-cpu-model-incompatible");
    cx.fail("the migration's target pod cannot be scheduled", "");
    cx.report(
        "migration-target-unschedulable",
        object,
        if model { 0.6 } else { 0.93 },
        evidence,
        &[("vm", &vmi.meta.key.name)],
    );
    true
}
