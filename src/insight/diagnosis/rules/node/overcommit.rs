//! Overcommitted nodes: which pods request the most, and which could be moved.

use std::sync::Arc;

use crate::{
    domain::{CompactSort, Kind, Node, ObjectRef, Pod, Quantity, bytes},
    insight::{
        Level,
        capacity::{self, NodeCapacity},
        diagnosis::{
            Evidence, causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        },
    },
    inventory::RequestTotals,
};

/// Maximum number of pods to name.
const MAX_NAMED: usize = 4;

/// Checks a node's requests. Returns whether they exceed the threshold.
pub(crate) fn examine(cx: &mut Context<'_>, node: &Node, object: &ObjectRef) -> bool {
    if cx.inventory().is_unlisted_in_paste(Kind::Pod) {
        cx.unknown(
            "requests were not checked",
            "describe output is not a complete list of pods",
        );
        return false;
    }
    let profile = cx.input.profile;
    let load = capacity::of_node(cx.inventory(), profile, node);
    // the requests of some pods can exceed the threshold, but cannot prove that it is kept
    if load.level == Level::Ok
        && let Some(reason) = capacity::uncounted_pods(cx.inventory())
    {
        cx.unknown("requests were not checked", format!("pods {reason}"));
        return false;
    }
    let threshold = profile.thresholds.blade_warning;
    let percent = format!("{:.0}", threshold * 100.0);
    let healthy = load.level == Level::Ok;
    let requests = load.asked_words();
    cx.expect(
        healthy,
        format!("requests are below {percent}% of allocatable"),
        format!("requests are {percent}% of allocatable or more"),
        requests.clone(),
    );
    if healthy {
        return false;
    }
    let pods = by_requests(cx, &load);
    let evidence: Vec<_> = pods
        .iter()
        .take(MAX_NAMED)
        .map(|pod| request_evidence(cx, pod))
        .collect();
    let first = pods
        .first()
        .map_or_else(String::new, |pod| display_name(cx, pod));
    let enough = pods_to_move(cx, &pods, &load, threshold);
    let mut facts = vec![
        ("node", &*load.node),
        ("asked", &requests),
        ("percent", &percent),
        ("first", &first),
    ];
    facts.extend(enough.as_deref().map(|names| ("enough", names)));
    let total = field(object, "(sum of its pods' requests)", &requests);
    let cause = causes::NODE_CROWDED;
    let values = Comparison::exceeds(&total, load.level, Level::Ok);
    let finding = Finding::new(cause, object, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}

/// The larger of a pod's CPU and memory requests, as a share of the node.
fn share(requests: &RequestTotals, load: &NodeCapacity) -> f64 {
    let cpu = requests.cpu.share_of(load.cpu.allocatable);
    let memory = requests.memory.share_of(load.memory.allocatable);
    cpu.unwrap_or_default().max(memory.unwrap_or_default())
}

/// The pods of a node, largest requests first.
fn by_requests(cx: &Context<'_>, load: &NodeCapacity) -> Vec<Arc<Pod>> {
    let pods = cx.inventory().pods_on(&load.node);
    let mut pods: Vec<_> = pods
        .filter(|pod| !pod.is_finished())
        .map(|pod| (share(&RequestTotals::of(pod), load), pod))
        .collect();
    pods.compact_sort_by(|(a_share, a), (b_share, b)| {
        let larger = b_share.total_cmp(a_share);
        larger.then_with(|| a.meta.key.cmp(&b.meta.key))
    });
    pods.into_iter().map(|(_, pod)| pod.clone()).collect()
}

/// A pod's requests and usage, as evidence.
fn request_evidence(cx: &Context<'_>, pod: &Pod) -> Evidence {
    let requests = RequestTotals::of(pod);
    let used = cx.inventory().usage_of(&pod.meta.key).map(|usage| {
        let usage = amounts(usage.cpu(), usage.memory());
        format!("; uses {usage}")
    });
    let text = format!(
        "requests {}{}",
        amounts(requests.cpu, requests.memory),
        used.unwrap_or_default()
    );
    let path = "spec.containers[].resources.requests";
    field(&pod.reference(), path, text)
}

fn amounts(cpu: Quantity, memory: Quantity) -> String {
    let memory = bytes(memory.value().unsigned_abs());
    format!("{:.1} CPU, {memory} memory", cpu.as_f64())
}

/// The name of a pod's VM or workload, else its own.
fn display_name(cx: &Context<'_>, pod: &Pod) -> String {
    let names = cx.names(&pod.reference());
    let owner_name = names.get("vm").or_else(|| names.get("workload"));
    owner_name.map_or_else(|| pod.meta.name().to_string(), String::clone)
}

/// Whether a pod can move to another node. Per-node pods and non-migratable VMs cannot.
fn is_movable(cx: &Context<'_>, pod: &Pod) -> bool {
    let vm = cx.inventory().vmi_of(pod);
    !pod.stays_with_node() && vm.is_none_or(|vmi| vmi.immobile().is_empty())
}

/// Names of a few pods whose removal brings the node below its threshold.
fn pods_to_move(
    cx: &Context<'_>,
    pods: &[Arc<Pod>],
    load: &NodeCapacity,
    threshold: f64,
) -> Option<String> {
    let mut cpu = load.cpu.requested;
    let mut memory = load.memory.requested;
    let mut names: Vec<String> = Vec::new();
    for pod in pods
        .iter()
        .filter(|pod| is_movable(cx, pod))
        .take(MAX_NAMED)
    {
        let requests = RequestTotals::of(pod);
        cpu = cpu.minus(requests.cpu);
        memory = memory.minus(requests.memory);
        names.push(display_name(cx, pod));
        let shares = [
            cpu.share_of(load.cpu.allocatable),
            memory.share_of(load.memory.allocatable),
        ];
        if shares.into_iter().flatten().all(|share| share < threshold) {
            return Some(names.join(", "));
        }
    }
    None
}
