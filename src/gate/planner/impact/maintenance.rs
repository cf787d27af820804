//! The maintenance that a drain starts, and that an uncordon ends.

use std::collections::BTreeSet;

use super::context::ImpactContext;
use crate::{
    domain::{Conditions, Node, counted, join_truncated},
    gate::{
        ImpactLevel, OperationPlan,
        model::{maintenance::MaintenanceChange, prediction::Prediction},
    },
    insight::{
        Level,
        capacity::{self, Forecast},
        maintenance::{DrainForecast, Maintenance, workload_name},
    },
};

const MAX_NAMES: usize = 4;

/// Returns the nodes that take pods, and whose requests are no warning yet.
fn targets(cx: &ImpactContext<'_>, forecast: &Forecast) -> BTreeSet<String> {
    let names = BTreeSet::from_iter(forecast.loss.moves.iter().map(|(_, node)| node));
    let nodes = names.into_iter();
    let nodes = nodes.filter_map(|name| cx.inventory.nodes.find("", name));
    nodes
        .filter(|node| capacity::of_node(cx.inventory, cx.profile, node).level == Level::Ok)
        .map(|node| node.meta.name().to_string())
        .collect()
}

/// Records what the plan has predicted for the pods of a node.
pub(super) fn start(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    node: &Node,
    pods: usize,
    forecast: &Forecast,
) {
    let inventory = cx.inventory;
    let name = node.meta.name();
    let stranded = forecast.loss.stranded.iter().map(|stranded| &stranded.pod);
    let tight = forecast.tight.iter().map(|(pod, _)| pod);
    let unscheduled = stranded.chain(tight);
    let unscheduled = unscheduled.filter_map(|key| inventory.pods.get(key));
    let blocked = plan.predictions().iter().filter(|predicted| {
        matches!(&predicted.result, Prediction::StaysDown(blocker) if !blocker.is_about_room())
    });
    let vmis = inventory.vmis.iter();
    let vmis = vmis.filter(|vmi| vmi.node == *name && !vmi.has_ended());
    let mut expected = DrainForecast {
        pods,
        unscheduled: unscheduled
            .filter_map(|pod| workload_name(inventory, pod))
            .collect(),
        blocked: blocked
            .map(|predicted| format!("{}/{}", predicted.object.kind, predicted.object.key))
            .collect(),
        targets: targets(cx, forecast),
        vms: vmis.map(|vmi| vmi.meta.key.to_string()).collect(),
    };
    if !expected.targets.is_empty() {
        plan.add_detail(format!(
            "the requests rise on {}, which may exceed the threshold",
            join_truncated(&Vec::from_iter(&expected.targets), MAX_NAMES)
        ));
    }
    plan.add_detail(format!(
        "the annotation {} gets the reason and this forecast: neither that nor a reboot of the node rings",
        Node::MAINTENANCE
    ));
    let earlier = Maintenance::of(node).map(|maintenance| maintenance.record);
    let since = earlier.as_ref().map(|record| record.since);
    expected.include(earlier.unwrap_or_default().forecast);
    let change = MaintenanceChange::Start { since, expected };
    plan.maintenances.insert(name.clone(), change);
}

/// Adds the end of a node's maintenance, if it has one.
pub(in crate::gate) fn end(plan: &mut OperationPlan, cx: &ImpactContext<'_>, node: &Node) {
    let Some(Maintenance { record, .. }) = Maintenance::of(node) else {
        return;
    };
    let text = record.with_reason("this ends its maintenance");
    plan.add_impact(ImpactLevel::Plain, text);
    if !node.conditions.as_slice().holds("Ready") {
        let text = "the node is not ready: that becomes an incident, and no pod starts there";
        plan.add_impact(ImpactLevel::Caution, text);
    }
    let vmis = record.vms().filter_map(|key| cx.inventory.vmis.get(&key));
    let moved = vmis.filter(|vmi| !vmi.node.is_empty() && vmi.node != *node.meta.name());
    if let count @ 1.. = moved.count() {
        let text = format!("afterwards, you can move {} back", counted(count, "VM"));
        plan.add_impact(ImpactLevel::Plain, text);
    }
    let change = MaintenanceChange::End(record);
    plan.maintenances.insert(node.meta.name().clone(), change);
}
