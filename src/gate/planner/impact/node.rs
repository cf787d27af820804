//! Impact of cordoning, uncordoning and draining a node.

use std::sync::Arc;

use super::{budgets, context::ImpactContext, format::cores, maintenance, placement, stopping, vm};
use crate::{
    domain::{CompactSort, Kind, Node, Object, Pod, Quantity, counted},
    gate::{
        ImpactLevel, ImpactLine, OperationPlan, Target,
        model::{
            batch::{self, ObjectImpact},
            prediction::{Blocker, Predicted, Prediction},
            target::target,
        },
        operation::NodeOperation,
    },
    insight::{
        capacity::{self, Forecast, NodeCapacity, PodPlacement},
        vm_fate::on_eviction,
    },
};

/// An amount of CPU and memory.
#[derive(Clone, Copy, Default)]
struct Resources {
    cpu: Quantity,
    memory: Quantity,
}

impl Resources {
    fn add(&mut self, cpu: Quantity, memory: Quantity) {
        self.cpu += cpu;
        self.memory += memory;
    }

    fn describe(self) -> String {
        format!("{} CPU and {}", cores(self.cpu), self.memory.bytes())
    }
}

/// Adds the CPU and memory that are free for new pods before and after the change, counting all
/// nodes of the plan.
pub(in crate::gate) fn of_free_capacity(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    operation: NodeOperation,
) {
    if !cx.require_kind(plan, Kind::Pod, "pods") {
        return;
    }
    let uncordons = operation == NodeOperation::Uncordon;
    let drains = operation == NodeOperation::Drain;
    let nodes = capacity::nodes(cx.inventory, cx.profile);
    let is_target = |node: &NodeCapacity| cx.targets.iter().any(|key| key.name == node.node);
    let mut before = Resources::default();
    let mut after = Resources::default();
    for node in nodes.iter().filter(|node| node.ready) {
        if !node.cordoned {
            before.add(node.cpu.free(), node.memory.free());
        }
        let is_schedulable = if is_target(node) {
            uncordons
        } else {
            !node.cordoned
        };
        if is_schedulable {
            after.add(node.cpu.free(), node.memory.free());
        }
    }
    let mut moved = Resources::default();
    if drains {
        let evicted = cx
            .targets
            .iter()
            .flat_map(|key| running_on(cx, &key.name))
            .filter(|pod| !pod.stays_with_node() && pod.meta.controller().is_some())
            .filter(|pod| {
                !on_eviction(cx.inventory, pod).is_some_and(|(_, fate)| fate.stays_off())
            });
        for pod in evicted {
            moved.add(pod.request("cpu"), pod.request("memory"));
        }
    }
    let is_insufficient = after.cpu < moved.cpu || after.memory < moved.memory;
    let level = if is_insufficient {
        ImpactLevel::Caution
    } else {
        ImpactLevel::Plain
    };
    let mut text = format!(
        "free for new pods: {} now, {} after",
        before.describe(),
        after.describe()
    );
    if drains {
        text.push_str(&format!("; the evicted pods request {}", moved.describe()));
    }
    let line = ImpactLine::new(level, text).for_whole_change();
    plan.impact.push(if is_insufficient {
        let mut others = nodes.iter().filter(|node| !is_target(node)).peekable();
        line.with_brief(if others.peek().is_none() {
            "there is no other node"
        } else if others.all(|node| node.cordoned || !node.ready) {
            "no other node is ready and schedulable"
        } else {
            "the other nodes have too little CPU or memory for these pods"
        })
    } else {
        line.in_details()
    });
}

/// The pods on a node that have not finished.
fn running_on<'a>(cx: &ImpactContext<'a>, node: &'a str) -> impl Iterator<Item = &'a Arc<Pod>> {
    let pods = cx.inventory.pods_on(node);
    pods.filter(|pod| !pod.is_finished())
}

/// Adds every evicted pod and what happens to it.
pub(in crate::gate) fn of_drain(plan: &mut OperationPlan, cx: &ImpactContext<'_>, node: &Node) {
    let name = node.meta.name();
    let (staying, evicted): (Vec<Arc<Pod>>, Vec<Arc<Pod>>) = running_on(cx, name)
        .cloned()
        .partition(|pod| pod.stays_with_node());
    if cx.targets.len() > 1 {
        let text = "all nodes are cordoned before the first is drained";
        plan.impact
            .push(ImpactLine::new(ImpactLevel::Plain, text).for_whole_change());
    }
    plan.impact.push(
        ImpactLine::new(
            ImpactLevel::Caution,
            format!(
                "{} evicted; {} DaemonSet or static {}",
                match evicted.len() {
                    1 => "1 pod is".into(),
                    pods => format!("{pods} pods are"),
                },
                staying.len(),
                if staying.len() == 1 {
                    "pod stays"
                } else {
                    "pods stay"
                }
            ),
        )
        .with_brief(format!(
            "this evicts {}, cordons the node and starts a maintenance",
            counted(evicted.len(), "pod")
        )),
    );
    let text = "no new pod is scheduled here until it is uncordoned";
    let fact = ImpactLine::new(ImpactLevel::Caution, text).in_details();
    plan.impact
        .push(fact.with_plural("take no new pod until they are uncordoned"));
    // a drain also deletes the pods that have finished
    let all = cx
        .inventory
        .pods_on(name)
        .filter(|pod| !pod.stays_with_node());
    stopping::of_volumes(plan, cx, &all.map(|pod| &**pod).collect::<Vec<_>>());
    let forecast = Forecast::of_drain(cx.inventory, cx.targets.iter().map(|key| &*key.name));
    let vms = vm::on_node(plan, cx, name, &forecast);
    let vm_of = |pod: &Pod| {
        vms.iter()
            .position(|vm| vm.pod.as_ref() == Some(&pod.meta.key))
    };
    let mut has_unmanaged_pod = false;
    let mut has_empty_dir = false;
    let mut impacts = Vec::with_capacity(evicted.len());
    let mut rows = Vec::with_capacity(evicted.len());
    for pod in &evicted {
        has_unmanaged_pod |= pod.meta.controller().is_none();
        has_empty_dir |= pod.has_scratch();
        let vm = vm_of(pod);
        let mut impact = ObjectImpact {
            name: pod.meta.key.to_string(),
            facts: match vm {
                Some(nth) => vec![vms[nth].line.clone()],
                None => pod_impact(plan, cx, pod, &forecast),
            },
        };
        let texts: Vec<&str> = impact.facts.iter().map(|fact| &*fact.text).collect();
        let row = impact.affected_object(texts.join("; "));
        rows.push((vm.unwrap_or(usize::MAX), row));
        if vm.is_some() {
            // its VM's line is already in the plan
            impact.facts.clear();
        }
        impacts.push(impact);
    }
    let targets = evicted.iter().map(|pod| target(&Object::Pod(pod.clone())));
    plan.evicted
        .push(targets.filter(Target::is_identified).collect());
    for mut line in batch::merge(&impacts) {
        line.first_view.is_detail |= line.level == ImpactLevel::Plain;
        plan.impact.push(line);
    }
    let tight = evicted
        .iter()
        .filter(|pod| vm_of(pod).is_none() && is_tight(pod, &forecast))
        .count();
    if tight > 0 {
        let text = format!(
            "{} may find no room on the other nodes",
            counted(tight, "pod")
        );
        plan.add_impact(ImpactLevel::Caution, text);
    }
    rows.compact_sort_by_key(|(vm, _)| *vm);
    plan.affected.extend(rows.into_iter().map(|(_, row)| row));
    // the pods that need attention come first
    plan.affected
        .compact_sort_by_key(|fate| std::cmp::Reverse(fate.level));
    if plan.targets.len() == cx.targets.len() {
        of_all_nodes(plan, cx, &forecast);
    }
    of_unready(plan, &evicted);
    maintenance::start(plan, cx, node, evicted.len(), &forecast);
    placement::of_forecast(plan, &forecast);
    if !forecast.loss.moves.is_empty() {
        placement::of_limits(plan);
    }
    if has_unmanaged_pod && let Some(line) = plan.commands.last_mut() {
        line.push_str(" --force");
    }
    if !has_empty_dir && let Some(line) = plan.commands.last_mut() {
        *line = line.replace(" --delete-emptydir-data", "");
    }
}

fn is_tight(pod: &Pod, forecast: &Forecast) -> bool {
    matches!(
        forecast.placement(&pod.meta.key),
        Some(PodPlacement::Tight(_))
    )
}

/// Returns the impact lines of one evicted pod.
fn pod_impact(
    plan: &mut OperationPlan,
    cx: &ImpactContext<'_>,
    pod: &Pod,
    forecast: &Forecast,
) -> Vec<ImpactLine> {
    let plain =
        |text: &str, plural: &str| ImpactLine::new(ImpactLevel::Plain, text).with_plural(plural);
    if capacity::is_hotplug_pod(pod) {
        return vec![plain(
            "follows its VM, whose hot-plugged disks it attaches",
            "follow their VMs, whose hot-plugged disks they attach",
        )];
    }
    let mut lines = Vec::new();
    for predicted in stopping::of_pod(plan, cx, pod, forecast) {
        let line = plan.record(predicted.clone());
        lines.push(
            match (predicted.result, forecast.placement(&pod.meta.key)) {
                (Prediction::Replaced, Some(PodPlacement::On(node))) => {
                    plain(&format!("fits on {node}"), "fit on another node")
                }
                (Prediction::Replaced, _) => {
                    plain("is already terminating", "are already terminating")
                }
                (Prediction::MayStayPending(_), _) => line.in_details(),
                // another controller may replace it, but not without a node
                (Prediction::NotReplaced(_), Some(PodPlacement::Nowhere(reason)))
                    if pod.meta.controller().is_some() =>
                {
                    plan.record(Predicted {
                        object: predicted.object,
                        result: Prediction::StaysDown(Blocker::Unschedulable(reason.to_string())),
                    })
                }
                _ => line,
            },
        );
    }
    lines
}

/// Adds what concerns the pods of all nodes together. It needs the predictions for each of them.
fn of_all_nodes(plan: &mut OperationPlan, cx: &ImpactContext<'_>, forecast: &Forecast) {
    let pods = cx.targets.iter().flat_map(|key| running_on(cx, &key.name));
    let pods = pods.filter(|pod| !pod.stays_with_node()).map(|pod| &**pod);
    budgets::of_drain(plan, cx, &Vec::from_iter(pods), forecast);
}

fn of_unready(plan: &mut OperationPlan, pods: &[Arc<Pod>]) {
    match pods.iter().filter(|pod| !pod.is_ready()).count() {
        0 => {}
        1 => plan.add_detail("1 evicted pod is already not ready"),
        pods => plan.add_detail(format!("{pods} evicted pods are already not ready")),
    }
}
