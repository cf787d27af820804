//! Impact of evicting or deleting the pod of a VM, or of deleting its VMI.

use super::{guest, placement};
use crate::{
    domain::Vmi,
    gate::{
        ImpactLevel, OperationPlan,
        model::stakes::{GUEST_STATE, Loss},
        operation::{Operation, PodOperation},
        planner::impact::context::ImpactContext,
    },
    insight::vm_fate::{AfterShutdown, Disruption, Fate, Launcher, VmState, after_shutdown, fate},
};

/// Adds the impact on the VM of a virt-launcher pod.
pub(in crate::gate::planner::impact) fn of_launcher(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    launcher: Launcher<'_>,
) {
    let disruption = match plan.operation {
        Operation::Pod(PodOperation::Evict) => Disruption::Eviction,
        _ => Disruption::PodDeletion,
    };
    match launcher {
        Launcher::Hosts(vmi) => of_disruption(plan, cx, vmi, disruption),
        Launcher::Beside(vmi) => {
            let text = format!(
                "its VM keeps running on {}, in another pod; a migration into this one may fail",
                vmi.node
            );
            plan.add_impact(ImpactLevel::Caution, text);
        }
        Launcher::Empty => plan.add_impact(
            ImpactLevel::Plain,
            "it is the pod of a VM, but no guest runs in it",
        ),
        Launcher::Unread => plan.add_impact(
            ImpactLevel::Loss,
            "the VM in it may be shut down and stay off: its VMI was not read",
        ),
    }
}

/// Adds the impact of deleting a VMI.
pub(in crate::gate::planner::impact) fn of_vmi_deletion(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    vmi: &Vmi,
) {
    if !vmi.has_ended() {
        return of_disruption(plan, cx, vmi, Disruption::VmiDeletion);
    }
    let after = after_shutdown(cx.inventory, vmi, Disruption::VmiDeletion);
    let level = match after {
        AfterShutdown::StaysOff(_) => ImpactLevel::Plain,
        _ => ImpactLevel::Caution,
    };
    plan.add_impact(level, format!("its guest has ended, and the VM {after}"));
}

fn of_disruption(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    vmi: &Vmi,
    disruption: Disruption,
) {
    let fate = fate(cx.inventory, vmi, disruption);
    if matches!(fate, Fate::Migrates) && !placement::of_evacuation(plan, cx, vmi) {
        return;
    }
    let level = match fate {
        Fate::Migrates | Fate::Blocks(_) | Fate::WaitsForController => ImpactLevel::Caution,
        Fate::Ends(..) | Fate::Unknown { .. } => ImpactLevel::Loss,
    };
    plan.add_impact(level, format!("the VM {fate}"));
    if level == ImpactLevel::Loss && cx.targets.len() == 1 {
        plan.loss = Loss::Of(GUEST_STATE);
    }
    match fate {
        Fate::Migrates => plan.undo = Some("migrate the VM again".into()),
        Fate::Ends(ending, after) => {
            if VmState::of_vmi(vmi, None).has_guest() {
                guest::of_ending(plan, cx, vmi, disruption);
            }
            match after {
                AfterShutdown::Boots(_) => {
                    let vm = cx.inventory.vms.get(&vmi.meta.key);
                    let may_fit = vm.is_none_or(|vm| guest::of_boot(plan, cx, vm));
                    guest::of_return(plan, ending, may_fit);
                }
                AfterShutdown::StaysOff(_) => plan.undo = Some("start the VM again".into()),
                AfterShutdown::BootsIfFailed | AfterShutdown::Unknown(_) => plan.undo = None,
            }
        }
        Fate::Blocks(_) | Fate::WaitsForController | Fate::Unknown { .. } => plan.undo = None,
    }
}
