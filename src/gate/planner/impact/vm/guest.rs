//! Impact of a shutdown or a boot on a guest, its disks and its clients.

use crate::{
    domain::{Conditions, DiskSource, Vm, VmSpec, Vmi},
    gate::{
        ImpactLevel, ImpactLine, OperationPlan,
        planner::impact::{
            context::{ImpactContext, services},
            format::singular_or_plural,
            stopping,
        },
    },
    insight::capacity,
};

/// Adds what a running guest loses when it is shut down.
pub(super) fn of_shutdown(plan: &mut OperationPlan, cx: &ImpactContext<'_>, vmi: &Vmi) {
    of_outage(plan, cx, vmi);
    if !vmi.conditions.as_slice().holds("AgentConnected") {
        plan.add_impact(
            ImpactLevel::Caution,
            "no guest agent is connected: if the guest ignores the ACPI shutdown request, it is powered off when its grace period ends",
        );
    }
    of_disks(plan, &vmi.spec);
    stopping::of_guest(plan, cx, vmi);
}

/// Adds the disks whose data is lost with the VMI.
pub(in crate::gate::planner::impact) fn of_disks(plan: &mut OperationPlan, spec: &VmSpec) {
    plan.impact.extend(lost_disks(spec));
}

/// The line about the disks whose data is lost with the VMI.
pub(super) fn lost_disks(spec: &VmSpec) -> Option<ImpactLine> {
    let is_lost = |source: &DiskSource| match source {
        DiskSource::Container(_) => true,
        DiskSource::Kind(kind) => matches!(&**kind, "emptyDisk" | "ephemeral"),
        _ => false,
    };
    let lost = spec.disks.iter().filter(|disk| is_lost(&disk.source));
    let lost: Vec<String> = lost.map(|disk| disk.name.to_string()).collect();
    let singular = "data that the guest wrote to disk {} is lost: the disk is not persistent";
    let plural = "data that the guest wrote to disks {} is lost: the disks are not persistent";
    (!lost.is_empty()).then(|| {
        let text = singular_or_plural(&lost, singular, plural);
        ImpactLine::new(ImpactLevel::Loss, text)
            .with_plural("lose the data on their non-persistent disks")
    })
}

/// Adds the clients that lose access to the VM.
pub(in crate::gate::planner::impact) fn of_outage(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    vmi: &Vmi,
) {
    if !vmi.addresses.is_empty() {
        let all: Vec<String> = vmi.addresses.iter().map(ToString::to_string).collect();
        let text = singular_or_plural(
            &all,
            "its address {} stops responding",
            "its addresses {} stop responding",
        );
        plan.add_impact(ImpactLevel::Plain, text);
    }
    let service_names = services(cx, vmi.meta.namespace(), &vmi.meta.labels);
    if !service_names.is_empty() {
        let text = singular_or_plural(
            &service_names,
            "Service {} routes to it",
            "Services {} route to it",
        );
        plan.add_impact(ImpactLevel::Caution, text);
    }
    plan.impact.push(
        ImpactLine::new(
            ImpactLevel::Unknown,
            "which other clients use the services in the guest",
        )
        .in_details(),
    );
}

/// Adds what is different about a VM's next boot. Returns whether a node may take it.
pub(super) fn of_boot(plan: &mut OperationPlan, cx: &ImpactContext<'_>, vm: &Vm) -> bool {
    if let Some(condition) = vm.restart_required() {
        let text = match &*condition.message {
            "" => "pending changes to the VM take effect".to_owned(),
            message => format!("pending changes to the VM take effect: {message}"),
        };
        let line = ImpactLine::new(ImpactLevel::Caution, text);
        plan.impact
            .push(line.with_plural("have pending changes, which take effect"));
    }
    let Some(reason) = capacity::boot_refusal(cx.inventory, vm) else {
        return true;
    };
    let text = format!("it fits on no node now, and cannot boot until it does: {reason}");
    let line = ImpactLine::new(ImpactLevel::Loss, text);
    plan.impact.push(line.with_plural("fit on no node now"));
    false
}
