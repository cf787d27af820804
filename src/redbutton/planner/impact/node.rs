//! Impact of cordoning, uncordoning and draining a node.

use std::{collections::BTreeMap, sync::Arc};

use super::{
    ImpactContext, budgets, cores, maker, placement,
    pod::{loses_scratch, own_claims},
    terminating_pvc, vm,
};
use crate::{
    domain::{Conditions, Kind, Node, Object, Pod, Quantity, Text},
    insight::capacity::{self, Blade, Forecast, Placement},
    redbutton::{
        Fact, Plan, Target, Verb, Weight,
        model::{
            batch::{self, ObjectImpact},
            target::target,
        },
    },
};

/// Adds the impact on a node and its pods.
pub(super) fn of_node(plan: &mut Plan, cx: &ImpactContext<'_>, node: &Node) {
    let name = node.meta.key.name.clone();
    match plan.verb {
        Verb::Cordon => plan.fact(
            Weight::Plain,
            "no new pod is scheduled here; running pods stay",
        ),
        Verb::Uncordon => plan.fact(Weight::Plain, "new pods can be scheduled here again"),
        Verb::Drain => of_drain(plan, cx, &name),
        _ => return,
    }
    of_room(plan, cx);
}

/// Adds the CPU and memory that are free for new pods before and after the change, counting all
/// nodes of the plan.
fn of_room(plan: &mut Plan, cx: &ImpactContext<'_>) {
    if !cx.needs(plan, Kind::Pod, "pods") {
        return;
    }
    let (opens, drains) = (plan.verb == Verb::Uncordon, plan.verb == Verb::Drain);
    let blades = capacity::blades(cx.inventory, cx.profile);
    let free = |is_open: &dyn Fn(&Blade) -> bool| {
        let open = blades.iter().filter(|blade| blade.ready && is_open(blade));
        open.fold((Quantity::ZERO, Quantity::ZERO), |(cpu, memory), blade| {
            (cpu + blade.cpu.free(), memory + blade.memory.free())
        })
    };
    let is_taken = |blade: &Blade| cx.taken.iter().any(|key| key.name == blade.node);
    let before = free(&|blade| !blade.cordoned);
    let after = free(&|blade| match is_taken(blade) {
        true => opens,
        false => !blade.cordoned,
    });
    let drained = cx.taken.iter().filter(|_| drains);
    let moved: (Quantity, Quantity) = drained
        .flat_map(|key| running_on(cx, &key.name))
        .filter(|pod| !pod.stays_with_node() && pod.meta.controller().is_some())
        .fold((Quantity::ZERO, Quantity::ZERO), |(cpu, memory), pod| {
            (cpu + pod.request("cpu"), memory + pod.request("memory"))
        });
    let said =
        |(cpu, memory): (Quantity, Quantity)| format!("{} CPU and {}", cores(cpu), memory.bytes());
    let left = (after.0 - moved.0, after.1 - moved.1);
    let short = left.0 < Quantity::ZERO || left.1 < Quantity::ZERO;
    let weight = if short {
        Weight::Caution
    } else {
        Weight::Plain
    };
    let mut text = format!(
        "free for new pods: {} now, {} after",
        said(before),
        said(after)
    );
    if drains {
        text.push_str(&format!("; the evicted pods request {}", said(moved)));
    }
    plan.impact.push(Fact::new(weight, text).of_whole());
}

/// The pods on a node that have not finished.
fn running_on<'a>(cx: &ImpactContext<'a>, node: &'a str) -> impl Iterator<Item = &'a Arc<Pod>> {
    let pods = cx.inventory.pods_on(node);
    pods.filter(|pod| !pod.is_finished())
}

/// Adds every evicted pod and what happens to it.
fn of_drain(plan: &mut Plan, cx: &ImpactContext<'_>, name: &Text) {
    let (stay, go): (Vec<Arc<Pod>>, Vec<Arc<Pod>>) = running_on(cx, name)
        .cloned()
        .partition(|pod| pod.stays_with_node());
    if cx.taken.len() > 1 {
        let words = "all nodes are cordoned before the first is drained";
        plan.impact.push(Fact::new(Weight::Plain, words).of_whole());
    }
    plan.fact(
        Weight::Caution,
        format!(
            "{} evicted; {} DaemonSet or static {}",
            match go.len() {
                1 => "1 pod is".into(),
                pods => format!("{pods} pods are"),
            },
            stay.len(),
            if stay.len() == 1 {
                "pod stays"
            } else {
                "pods stay"
            }
        ),
    );
    let closed = "no new pod is scheduled here until it is uncordoned";
    let fact = Fact::new(Weight::Caution, closed);
    plan.impact
        .push(fact.of_several("take no new pod until they are uncordoned"));
    terminating_pvc::of_node(plan, cx, name);
    let forecast = Forecast::of_drain(cx.inventory, cx.taken.iter().map(|key| &*key.name));
    let (mut alone, mut scratch) = (false, false);
    let mut all = Vec::with_capacity(go.len());
    for pod in &go {
        alone |= pod.meta.controller().is_none();
        scratch |= pod.has_scratch();
        all.push(ObjectImpact {
            name: pod.meta.key.to_string(),
            facts: fate(pod, &forecast),
        });
    }
    let targets = go.iter().map(|pod| target(&Object::Pod(pod.clone())));
    plan.evicted
        .push(targets.filter(Target::is_identified).collect());
    plan.impact.extend(batch::together(&all));
    plan.fates.extend(all.iter().map(|own| {
        let words: Vec<&str> = own.facts.iter().map(|fact| &*fact.text).collect();
        own.fate(words.join("; "))
    }));
    // the pods that need attention come first
    plan.fates
        .sort_by_key(|fate| std::cmp::Reverse(fate.weight));
    of_budgets(plan, cx, &go);
    vm::on_node(plan, cx, name, &forecast);
    placement::of_forecast(plan, &forecast);
    if !forecast.loss.moves.is_empty() {
        placement::of_limits(plan);
    }
    if alone && let Some(line) = plan.commands.last_mut() {
        line.push_str(" --force");
    }
    if !scratch && let Some(line) = plan.commands.last_mut() {
        *line = line.replace(" --delete-emptydir-data", "");
    }
}

/// Returns the impact lines of one evicted pod.
fn fate(pod: &Pod, forecast: &Forecast) -> Vec<Fact> {
    let (weight, text, common) = match (maker(pod), forecast.placement(&pod.meta.key)) {
        (None, _) => (
            Weight::Loss,
            "has no controller and will not be recreated".into(),
            "have no controller and will not be recreated",
        ),
        _ if capacity::is_hotplug_pod(pod) => (
            Weight::Plain,
            "follows its VM, whose hot-plugged disks it attaches".into(),
            "follow their VMs, whose hot-plugged disks they attach",
        ),
        (_, Some(Placement::Nowhere(reason))) => (
            Weight::Loss,
            format!("cannot be scheduled: {reason}"),
            "cannot be scheduled",
        ),
        (_, Some(Placement::Tight(reason))) => (
            Weight::Caution,
            format!("tight: {reason}"),
            "are tight: they may stay Pending",
        ),
        (_, Some(Placement::On(node))) => (
            Weight::Plain,
            format!("fits on {node}"),
            "fit on another node",
        ),
        (_, None) => (
            Weight::Plain,
            "is already terminating".into(),
            "are already terminating",
        ),
    };
    let mut facts = vec![Fact::new(weight, text).of_several(common)];
    if loses_scratch(pod) {
        let fact = Fact::new(Weight::Caution, "loses its emptyDir");
        facts.push(fact.of_several("lose their emptyDir"));
    }
    facts.extend(own_claims(pod));
    facts
}

/// PDBs that delay or block the evictions.
fn of_budgets(plan: &mut Plan, cx: &ImpactContext<'_>, pods: &[Arc<Pod>]) {
    cx.needs(plan, Kind::DisruptionBudget, "PDBs");
    let mut held: BTreeMap<String, (i32, Vec<&str>)> = BTreeMap::new();
    for pod in pods {
        for budget in budgets(cx, pod.meta.namespace(), &pod.meta.labels) {
            let entry = held
                .entry(budget.meta.key.to_string())
                .or_insert((budget.allowed, Vec::new()));
            entry.1.push(&pod.meta.key.name);
        }
    }
    for (budget, (allowed, names)) in held {
        let here = names.len();
        if allowed < 1 {
            plan.fact(
                Weight::Caution,
                format!(
                    "PDB {budget} allows no disruption now and blocks the eviction of {}",
                    names.join(", ")
                ),
            );
        } else if usize::try_from(allowed).is_ok_and(|allowed| allowed < here) {
            plan.fact(
                Weight::Plain,
                format!(
                    "PDB {budget} allows {allowed} of its {here} pods here to be evicted at a time"
                ),
            );
        }
    }
    let unready = pods
        .iter()
        .filter(|pod| !pod.conditions.as_slice().holds("Ready"))
        .count();
    if unready > 0 {
        plan.fact(
            Weight::Plain,
            match unready {
                1 => "1 evicted pod is already not ready".into(),
                pods => format!("{pods} evicted pods are already not ready"),
            },
        );
    }
}
