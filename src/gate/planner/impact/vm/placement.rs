//! Impact lines about the node that a VM migrates to.

use std::sync::Arc;

use crate::{
    domain::{Kind, Labels, Pod, Text, Vmi},
    gate::{
        ImpactLevel, ImpactLine, OperationPlan,
        model::prediction::Prediction,
        operation::{Operation, VmOperation},
        planner::impact::{context::ImpactContext, placement},
    },
    insight::{
        capacity::{Forecast, PodPlacement},
        maintenance::former_node,
        vm_fate::{Fate, failed_migrations, is_pinned, on_eviction},
    },
    text::shell_word,
};

/// The label by which a migration selects its node.
pub(in crate::gate) const HOSTNAME: &str = "kubernetes.io/hostname";

/// Describes the migrations of a VM that failed since its last successful one.
pub(super) fn failures(cx: &ImpactContext<'_>, vmi: &Vmi) -> Option<String> {
    let migrations = cx.inventory.migrations.in_namespace(vmi.meta.namespace());
    failed_migrations(vmi, migrations.map(|migration| &**migration))
}

/// Adds the likely target node of a VM, given that the plan's other VMs migrate too.
/// Returns whether there may be one.
pub(super) fn of_migration(plan: &mut OperationPlan, cx: &ImpactContext<'_>, vmi: &Vmi) -> bool {
    let vmis = cx.targets.iter();
    let vmis = vmis.filter_map(|key| cx.inventory.vmis.get(key));
    if plan.operation == Operation::Vm(VmOperation::MoveBack) {
        choose_former_node(plan, cx, vmi);
        let launchers = Vec::from_iter(vmis.filter_map(|vmi| returning_pod(cx, vmi)));
        return of_target(plan, cx, vmi, launchers.iter().collect());
    }
    let launchers = vmis
        .filter_map(|vmi| Some(&**cx.inventory.guest_pod(vmi)?))
        .collect();
    of_target(plan, cx, vmi, launchers)
}

fn former_hostname(cx: &ImpactContext<'_>, vmi: &Vmi) -> Option<Text> {
    let meta = &former_node(cx.inventory, vmi)?.meta;
    Some(meta.labels.get(HOSTNAME).unwrap_or(meta.name()).clone())
}

fn choose_former_node(plan: &mut OperationPlan, cx: &ImpactContext<'_>, vmi: &Vmi) {
    let Some(hostname) = former_hostname(cx, vmi) else {
        return;
    };
    if let Some(command) = plan.commands.last_mut() {
        let selector = format!("{HOSTNAME}={hostname}");
        *command += &format!(" --addedNodeSelector {}", shell_word(&selector));
    }
    plan.destinations.insert(vmi.meta.key.clone(), hostname);
}

/// Returns the pod of a VM, with the selector of its former node.
fn returning_pod(cx: &ImpactContext<'_>, vmi: &Vmi) -> Option<Pod> {
    let mut pod = Pod::clone(cx.inventory.guest_pod(vmi)?);
    let spec = Arc::make_mut(&mut pod.spec);
    if !spec.node_selector.has(HOSTNAME) {
        let own = spec.node_selector.iter();
        let mut pairs = Vec::from_iter(own.map(|(key, value)| (key.clone(), value.clone())));
        pairs.push((HOSTNAME.into(), former_hostname(cx, vmi)?));
        spec.node_selector = Labels::new(pairs);
    }
    Some(pod)
}

/// Adds the likely target node of the VM in an evicted pod, given the plan's other evictions.
/// Returns whether there may be one.
pub(super) fn of_evacuation(plan: &mut OperationPlan, cx: &ImpactContext<'_>, vmi: &Vmi) -> bool {
    let pods = cx.targets.iter();
    let pods = pods.filter_map(|key| cx.inventory.pods.get(key));
    let launchers = pods
        .map(|pod| &**pod)
        .filter(|pod| matches!(on_eviction(cx.inventory, pod), Some((_, Fate::Migrates))));
    of_target(plan, cx, vmi, launchers.collect())
}

fn of_target(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    vmi: &Vmi,
    launchers: Vec<&Pod>,
) -> bool {
    if let Some(failures) = failures(cx, vmi) {
        plan.add_impact(ImpactLevel::Caution, format!("so far, {failures}"));
    }
    let node = &vmi.node;
    let pod = if cx.inventory.nodes.is_empty() {
        None
    } else {
        cx.inventory.guest_pod(vmi)
    };
    let Some(pod) = pod else {
        let text = format!(
            "whether it fits on another node: it runs on {node}, but its pod or the nodes are not known"
        );
        plan.add_impact(ImpactLevel::Unknown, text);
        return true;
    };
    let forecast = Forecast::of_migrations(cx.inventory, launchers);
    let Some(found) = forecast.placement(&pod.meta.key) else {
        return true;
    };
    let (level, text, plural) = match found {
        PodPlacement::On(target) => (
            ImpactLevel::Plain,
            format!("and fits on {target}"),
            format!("fit on {target}"),
        ),
        PodPlacement::Tight(reason) => (
            ImpactLevel::Caution,
            format!("and the other nodes are tight: {reason}"),
            String::new(),
        ),
        PodPlacement::Nowhere(reason) => {
            let reason = if is_pinned(cx.inventory, vmi) {
                format!("the VM is pinned to {node}")
            } else {
                format!("it cannot be scheduled on any other node now: {reason}")
            };
            plan.predict(Kind::Vm.at(&vmi.meta.key), Prediction::NotMigrated(reason));
            placement::of_forecast(plan, &forecast);
            return false;
        }
    };
    let line = ImpactLine::new(level, format!("it runs on {node}, {text}"));
    plan.impact.push(line.with_plural(plural));
    placement::of_forecast(plan, &forecast);
    placement::of_limits(plan);
    true
}
