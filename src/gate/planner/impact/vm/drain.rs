//! Impact of a drain on the VMs of a node.

use super::{guest, placement};
use crate::{
    domain::{CompactSort, Key, Kind, Vmi},
    gate::{ImpactLevel, ImpactLine, OperationPlan, planner::impact::context::ImpactContext},
    insight::{
        capacity::{Forecast, PodPlacement},
        vm_fate::{Disruption, Ending, Fate, fate},
    },
};

/// The effect of a drain on one VM.
pub(in crate::gate::planner::impact) struct DrainedVm {
    /// Its virt-launcher pod, if that is known.
    pub pod: Option<Key>,
    pub line: ImpactLine,
    blocks: bool,
}

/// Adds the impact on the VMs of a node that is drained, and returns them. Those that block the drain
/// come first.
pub(in crate::gate::planner::impact) fn on_node(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    node: &str,
    forecast: &Forecast,
) -> Vec<DrainedVm> {
    cx.require_kind(plan, Kind::Vmi, "VMs");
    let vmis = cx.inventory.vmis.iter();
    let vmis = vmis.filter(|vmi| *vmi.node == *node && !vmi.has_ended());
    let mut vms: Vec<DrainedVm> = vmis.map(|vmi| drained(plan, cx, vmi, forecast)).collect();
    vms.compact_sort_by_key(|vm| !vm.blocks);
    plan.impact.extend(vms.iter().map(|vm| vm.line.clone()));
    vms
}

fn drained(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    vmi: &Vmi,
    forecast: &Forecast,
) -> DrainedVm {
    use ImpactLevel::{Caution, Loss, Unknown};
    use PodPlacement::{Nowhere, On, Tight};
    let pod = cx.inventory.guest_pod(vmi).map(|pod| pod.meta.key.clone());
    let target = pod.as_ref().and_then(|pod| forecast.placement(pod));
    let fate = fate(cx.inventory, vmi, Disruption::Eviction);
    let (level, blocks, text) = match (&fate, target) {
        (Fate::Blocks(reason), _) => (
            Loss,
            true,
            format!("cannot migrate and blocks the drain until it is stopped: {reason}"),
        ),
        (Fate::WaitsForController, _) => (
            Loss,
            true,
            format!("{fate}, and blocks the drain until then"),
        ),
        (Fate::Migrates, Some(Nowhere(reason))) => (
            Loss,
            true,
            format!("cannot migrate to any other node, so the drain hangs: {reason}"),
        ),
        (Fate::Migrates, target) => match (placement::failures(cx, vmi), target) {
            (Some(failures), _) => (
                Loss,
                true,
                format!("blocks the drain until it has migrated, and so far {failures}"),
            ),
            (None, Some(Tight(reason))) => (
                Caution,
                false,
                format!("may find no node to migrate to, and then blocks the drain: {reason}"),
            ),
            (None, Some(On(node))) => (Caution, false, format!("migrates, and fits on {node}")),
            (None, _) => (Caution, false, fate.to_string()),
        },
        (&Fate::Ends(ending, _), target) => {
            guest::record(plan, vmi, ending);
            let unclean = match ending {
                Ending::Shutdown => String::new(),
                Ending::PowerOff(reason) => {
                    plan.impact.extend(guest::unpause_first(vmi, reason));
                    format!("; it does not shut down, because {reason}")
                }
            };
            let node = match target {
                Some(On(node)) => format!("; it fits on {node}"),
                Some(Tight(reason)) => format!("; the other nodes are tight: {reason}"),
                Some(Nowhere(reason)) => format!(", but cannot be scheduled: {reason}"),
                None => String::new(),
            };
            let disks = guest::lost_disks(&vmi.spec);
            let disks = disks.map_or_else(String::new, |line| format!("; {}", line.text));
            (Loss, false, format!("{fate}{node}{unclean}{disks}"))
        }
        (Fate::Unknown { blocker: None, .. }, Some(Nowhere(reason))) => (
            Loss,
            true,
            format!("cannot migrate to any other node: it stops, or the drain hangs ({reason})"),
        ),
        (Fate::Unknown { blocker: None, .. }, _) => (Unknown, false, fate.to_string()),
        (Fate::Unknown { .. }, _) => (Loss, true, fate.to_string()),
    };
    let key = &vmi.meta.key;
    let line = ImpactLine::new(level, format!("VM {key} {text}"));
    let line = match (&fate, target) {
        (Fate::Blocks(_), _) => line
            .with_brief(format!(
                "VM {key} cannot migrate: stop it, or the drain hangs"
            ))
            .listed(
                "these VMs cannot migrate, and block the drain until they are stopped",
                key,
            ),
        (Fate::Migrates, Some(Tight(_))) if !blocks => line
            .with_brief(format!(
                "VM {key} may find no node, and then blocks the drain"
            ))
            .listed("these VMs may find no node, and then block the drain", key),
        (Fate::Migrates, _) if !blocks => line.listed("these VMs migrate", key),
        _ => line,
    };
    DrainedVm { pod, line, blocks }
}
