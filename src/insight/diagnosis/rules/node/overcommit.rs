//! Nodes of which more is asked for than their threshold: by whom, and what would free them.

use std::sync::Arc;

use crate::{
    domain::{Node, ObjectRef, Pod, Quantity, bytes},
    insight::{
        Level,
        capacity::{self, Blade},
        diagnosis::{
            Evidence,
            engine::{context::Context, signal::field},
        },
    },
    inventory::Asked,
};

/// Pods that are named.
const MOST: usize = 4;

/// Looks at what is asked for of a node. Says whether it is over its threshold.
pub(crate) fn examine(cx: &mut Context<'_>, node: &Node, object: &ObjectRef) -> bool {
    let profile = cx.case.profile;
    let blade = capacity::blade(cx.inventory(), profile, node);
    let bound = profile.thresholds.blade_warning;
    let percent = format!("{:.0}", bound * 100.0);
    let well = blade.level == Level::Ok;
    let asked = blade.asked_words();
    cx.check(
        format!("less than {percent} % of it is asked for"),
        well,
        asked.clone(),
    );
    if well {
        return false;
    }
    let pods = by_weight(cx, &blade);
    let evidence = pods.iter().take(MOST).map(|one| proof(cx, one)).collect();
    let first = pods.first().map_or_else(String::new, |one| spoken(cx, one));
    let enough = relief(cx, &pods, &blade, bound);
    let mut facts = vec![
        ("node", &*blade.node),
        ("asked", &asked),
        ("percent", &percent),
        ("first", &first),
    ];
    facts.extend(enough.as_deref().map(|names| ("enough", names)));
    cx.report("node-crowded", object, 0.95, evidence, &facts);
    true
}

/// The larger of the two shares of a blade that a pod asks for.
fn share(asked: &Asked, blade: &Blade) -> f64 {
    let cpu = asked.cpu.share_of(blade.cpu.allocatable);
    let memory = asked.memory.share_of(blade.memory.allocatable);
    cpu.unwrap_or_default().max(memory.unwrap_or_default())
}

/// The pods of a blade, those that ask for most first.
fn by_weight(cx: &Context<'_>, blade: &Blade) -> Vec<Arc<Pod>> {
    let pods = cx.inventory().pods_on(&blade.node);
    let mut pods: Vec<_> = pods.filter(|one| !one.is_finished()).cloned().collect();
    pods.sort_by(|a, b| {
        let weight = |one: &Pod| share(&Asked::of(one), blade);
        let heavier = weight(b).total_cmp(&weight(a));
        heavier.then_with(|| a.meta.key.cmp(&b.meta.key))
    });
    pods
}

/// What a pod asks for, and what it uses of it.
fn proof(cx: &Context<'_>, one: &Pod) -> Evidence {
    let asked = Asked::of(one);
    let used = cx.inventory().usage_of(&one.meta.key).map(|usage| {
        let words = amounts(usage.cpu(), usage.memory());
        format!("; uses {words}")
    });
    let text = format!(
        "asks for {}{}",
        amounts(asked.cpu, asked.memory),
        used.unwrap_or_default()
    );
    let path = "spec.containers[].resources.requests";
    field(&one.reference(), path, text)
}

fn amounts(cpu: Quantity, memory: Quantity) -> String {
    let memory = bytes(memory.value().unsigned_abs());
    format!("{:.1} cpu, {memory} of memory", cpu.as_f64())
}

/// A pod as one speaks of it: by its machine or by the workload that made it.
fn spoken(cx: &Context<'_>, one: &Pod) -> String {
    let names = cx.names(&one.reference());
    let known = names.get("vm").or_else(|| names.get("workload"));
    known.map_or_else(|| one.meta.name().to_string(), String::clone)
}

/// Whether a pod can go to another blade: what each node has to run stays, and so does a machine that
/// cannot move.
fn can_go(cx: &Context<'_>, one: &Pod) -> bool {
    let machine = cx.inventory().machine_of(one);
    !one.stays_with_node() && machine.is_none_or(|vmi| vmi.immobile().is_empty())
}

/// A few pods without which the blade is below its threshold, by name.
fn relief(cx: &Context<'_>, pods: &[Arc<Pod>], blade: &Blade, bound: f64) -> Option<String> {
    let mut rest = (blade.cpu.requested, blade.memory.requested);
    let mut names: Vec<String> = Vec::new();
    for one in pods.iter().filter(|one| can_go(cx, one)).take(MOST) {
        let asked = Asked::of(one);
        rest = (rest.0.minus(asked.cpu), rest.1.minus(asked.memory));
        names.push(spoken(cx, one));
        let shares = [
            rest.0.share_of(blade.cpu.allocatable),
            rest.1.share_of(blade.memory.allocatable),
        ];
        if shares.into_iter().flatten().all(|share| share < bound) {
            return Some(names.join(", "));
        }
    }
    None
}
