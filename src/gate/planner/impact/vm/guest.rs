//! Impact of a shutdown or a boot on a guest, its disks and its clients.

use crate::{
    domain::{DiskSource, Key, Vm, VmSpec, Vmi},
    gate::{
        ImpactLevel, ImpactLine, OperationPlan,
        model::{
            stakes::{Loss, REBOOTS},
            tier::Tier,
        },
        planner::impact::{
            context::{ImpactContext, services},
            format::singular_or_plural,
            stopping,
        },
    },
    insight::{
        capacity,
        vm_fate::{Disruption, Ending, PowerOff, fate},
    },
    text::shell_word,
};

/// The way back from a power-off, for a VM that boots again.
const BOOTS_AGAIN: &str = "it boots again by itself, but what it had not written stays lost";
/// The way back for a VM that would boot again, if a node took it.
const WAITS_FOR_NODE: &str = "it stays down until a node can take it";

/// Adds what a running guest loses when it ends. Returns how it does.
pub(in crate::gate::planner::impact) fn of_ending(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    vmi: &Vmi,
    disruption: Disruption,
) -> Ending {
    let ending = fate(cx.inventory, vmi, disruption).ending();
    let ending = ending.unwrap_or(Ending::Shutdown);
    of_outage(plan, cx, vmi);
    record(plan, vmi, ending);
    match ending {
        Ending::PowerOff(reason) => of_power_off(plan, vmi, reason),
        Ending::Shutdown if vmi.has_agent() => {}
        Ending::Shutdown => plan.add_impact(
            ImpactLevel::Caution,
            "no guest agent is connected: if the guest ignores the ACPI shutdown request, it is powered off when its grace period ends",
        ),
    }
    of_disks(plan, &vmi.spec);
    stopping::of_guest(plan, cx, vmi);
    ending
}

/// Records that a plan ends a guest.
pub(super) fn record(plan: &mut OperationPlan, vmi: &Vmi, ending: Ending) {
    plan.premises.guests.insert(vmi.meta.key.clone());
    if let Ending::PowerOff(reason) = ending {
        mark_harmed(plan);
        plan.paused
            .extend(reason.is_for_a_pause().then(|| vmi.reference()));
    }
}

/// Gives a plan the tier of a forced stop, which no approval covers.
fn mark_harmed(plan: &mut OperationPlan) {
    plan.raise_tier(Tier::Destroy);
    plan.harms_guest = true;
}

fn of_power_off(plan: &mut OperationPlan, vmi: &Vmi, reason: PowerOff) {
    plan.loss = Loss::InImpact;
    let line = ImpactLine::new(
        ImpactLevel::Loss,
        format!(
            "the guest does not shut down, because {reason}: what it has not written to disk is lost, and its file systems may need repair"
        ),
    );
    plan.impact.push(line.with_plural(format!(
        "do not shut down ({reason}), and lose what they have not written to disk"
    )));
    plan.impact.extend(unpause_first(vmi, reason));
}

/// The line that says how a paused guest gets to shut down.
pub(super) fn unpause_first(vmi: &Vmi, reason: PowerOff) -> Option<ImpactLine> {
    let first = match reason {
        PowerOff::Paused => "unpause",
        PowerOff::IoError => "fix the storage and unpause",
        _ => return None,
    };
    let Key { namespace, name } = &vmi.meta.key;
    let text = format!(
        "for a clean shutdown, {first} it first: virtctl unpause vmi {} -n {}",
        shell_word(name),
        shell_word(namespace)
    );
    let line = ImpactLine::new(ImpactLevel::Caution, text);
    Some(line.with_plural(format!("shut down cleanly only if you {first} them first")))
}

/// Adds the volumes that would pause a guest again, which a disk error has paused.
pub(super) fn of_io_error(plan: &mut OperationPlan, cx: &ImpactContext<'_>, vmi: &Vmi) {
    if !vmi.has_io_error() {
        return;
    }
    let full = vmi.spec.claims().filter_map(|name| {
        let pvc = Key::new(vmi.meta.namespace(), name);
        let share = cx.inventory.usage_of_claim(&pvc)?.share()?;
        (share >= cx.profile.thresholds.storage_critical)
            .then(|| format!("PVC {name} is still {:.0}% full", share * 100.0))
    });
    let state = match Vec::from_iter(full).join(", and ") {
        full if full.is_empty() => "if its storage is still full or unreachable,".to_owned(),
        full => format!("{full}, so"),
    };
    let text = format!("{state} the guest is paused again when it writes");
    let line = ImpactLine::new(ImpactLevel::Caution, text);
    plan.impact
        .push(line.with_plural("are paused again if their storage still fails"));
}

/// Sets the way back for a guest that ends, and whose VM boots again by itself. One that no node
/// takes is as good as stopped.
pub(super) fn of_return(plan: &mut OperationPlan, ending: Ending, may_fit: bool) {
    let undo = match (ending, may_fit) {
        (_, false) => {
            mark_harmed(plan);
            WAITS_FOR_NODE
        }
        (Ending::PowerOff(_), true) => BOOTS_AGAIN,
        (Ending::Shutdown, true) => REBOOTS,
    };
    plan.undo = Some(undo.into());
}

/// Adds the disks whose data is lost with the VMI.
pub(super) fn of_disks(plan: &mut OperationPlan, spec: &VmSpec) {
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
pub(super) fn of_outage(plan: &mut OperationPlan, cx: &ImpactContext<'_>, vmi: &Vmi) {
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
