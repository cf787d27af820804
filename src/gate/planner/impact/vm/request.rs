//! Impact of starting, stopping, restarting, pausing and migrating a VM.

use super::{guest, placement};
use crate::{
    domain::{Key, Vm},
    gate::{ImpactLevel, ImpactLine, OperationPlan, planner::impact::context::ImpactContext},
    insight::vm_fate::{
        Disruption, Ending, RunStrategy, VmRequest, VmState, has_pending_start, stops_by_halting,
        strategy_after,
    },
};

/// Adds the impact of a request to KubeVirt on a VM or VMI.
pub(in crate::gate) fn of_request(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    key: &Key,
    request: VmRequest,
    state: &VmState<'_>,
) {
    let vm = cx.inventory.vms.get(key);
    let vmi = cx.inventory.vmis.get(key);
    let boots = matches!(request, VmRequest::Start | VmRequest::Restart);
    let may_fit = !boots || vm.is_none_or(|vm| guest::of_boot(plan, cx, vm));
    let disruption = match request {
        VmRequest::Stop => Some(Disruption::Stop),
        VmRequest::Restart => Some(Disruption::Restart),
        _ => None,
    };
    let first = plan.impact.len();
    let ending = match (disruption, vmi) {
        _ if !state.has_guest() => None,
        (Some(disruption), Some(vmi)) => Some(guest::of_ending(plan, cx, vmi, disruption)),
        (Some(_), None) => {
            if let Some(vm) = vm {
                guest::of_disks(plan, &vm.spec);
            }
            Some(Ending::Shutdown)
        }
        (None, _) => None,
    };
    if request != VmRequest::Migrate || vmi.is_none_or(|vmi| placement::of_migration(plan, cx, vmi))
    {
        plan.impact.insert(first, effect(request, ending, may_fit));
    }
    if let Some(vm) = vm {
        of_run_strategy(plan, vm, request);
    }
    if let (VmRequest::Restart, Some(ending)) = (request, ending) {
        guest::of_return(plan, ending, may_fit);
    }
    match (request, vmi) {
        (VmRequest::Pause, Some(vmi)) => guest::of_outage(plan, cx, vmi),
        (VmRequest::Unpause | VmRequest::Restart, Some(vmi)) => guest::of_io_error(plan, cx, vmi),
        _ => {}
    }
}

/// The effect of a request on the guest. `ending` is how that ends, if it does.
fn effect(request: VmRequest, ending: Option<Ending>, may_fit: bool) -> ImpactLine {
    use Ending::{PowerOff, Shutdown};
    use ImpactLevel::{Caution, Loss, Plain};
    let (level, text, plural) = match (request, ending, may_fit) {
        (VmRequest::Start, _, true) | (VmRequest::Restart, None, true) => {
            (Plain, "the VM boots", "boot")
        }
        (VmRequest::Start, _, false) | (VmRequest::Restart, None, false) => {
            (Plain, "a new VMI waits for a node", "wait for a node")
        }
        (VmRequest::Restart, Some(Shutdown), true) => (
            Caution,
            "the VM shuts down and boots again",
            "shut down and boot again",
        ),
        (VmRequest::Restart, Some(Shutdown), false) => (
            Caution,
            "the VM shuts down, and a new VMI waits for a node",
            "shut down and wait for a node",
        ),
        (VmRequest::Restart, Some(PowerOff(_)), true) => (
            Loss,
            "the VM is powered off and boots again",
            "are powered off and boot again",
        ),
        (VmRequest::Restart, Some(PowerOff(_)), false) => (
            Loss,
            "the VM is powered off, and a new VMI waits for a node",
            "are powered off and wait for a node",
        ),
        (VmRequest::Stop, Some(Shutdown), _) => (Caution, "the VM is shut down", "are shut down"),
        (VmRequest::Stop, Some(PowerOff(_)), _) => {
            (Loss, "the VM is powered off", "are powered off")
        }
        (VmRequest::Stop, None, _) => (
            Plain,
            "no guest runs now, and none boots until the VM is started",
            "have no running guest, and stay down until they are started",
        ),
        (VmRequest::Pause, ..) => (
            Caution,
            "the VM is paused and does not respond until it is unpaused",
            "are paused and do not respond until they are unpaused",
        ),
        (VmRequest::Unpause, ..) => (Plain, "the VM continues where it was paused", "resume"),
        (VmRequest::Migrate, ..) => (
            Plain,
            "the VM live-migrates to another node; it may pause briefly",
            "live-migrate to another node; they may pause briefly",
        ),
    };
    ImpactLine::new(level, text).with_plural(plural)
}

/// Adds the change of the run strategy that comes with a start or a stop.
fn of_run_strategy(plan: &mut OperationPlan, vm: &Vm, request: VmRequest) {
    let (Some(before), Some(after)) = (RunStrategy::of(vm), strategy_after(vm, request)) else {
        return;
    };
    let change = format!("spec.runStrategy changes from {before} to {after}");
    match before {
        RunStrategy::Always => plan.add_detail( change),
        RunStrategy::Halted => plan.add_detail(
            format!("{change}: it reboots whenever it ends"),
        ),
        _ => plan.add_impact(
            ImpactLevel::Caution,
            format!("{change}. {before} is lost: a start sets Always, which reboots the guest whenever it ends"),
        ),
    }
    if stops_by_halting(vm) && has_pending_start(vm) {
        let text = "its pending start is withdrawn first, or KubeVirt would set Always";
        plan.add_detail(text);
    }
}
