//! Capacity as JSON: CPU in cores, memory and storage in bytes, shares as fractions of 1.0.

use serde_json::{Value, json};

use super::review_json;
use crate::{
    cli::output::forecasts::Forecasts,
    domain::{Profile, Quantity, Time},
    insight::capacity::{
        Answer, CapacityOverview, Cluster, Forecast, NOT_MODELLED, NodeCapacity, Share,
        WorkloadRequest, review::CapacityReview,
    },
};

fn cpu(share: &Share) -> Value {
    json!({
        "allocatable": share.allocatable.as_f64(),
        "requested": share.requested.as_f64(),
        "limits": share.limited.as_f64(),
        "used": share.used.map(Quantity::as_f64),
    })
}

fn memory(share: &Share) -> Value {
    json!({
        "allocatable": share.allocatable.value(),
        "requested": share.requested.value(),
        "limits": share.limited.value(),
        "used": share.used.map(Quantity::value),
    })
}

fn node(node: &NodeCapacity) -> Value {
    json!({
        "name": &*node.node,
        "label": node.label,
        "ready": node.ready,
        "cordoned": node.cordoned,
        "link_gbit": (node.link_gbit > 0).then_some(node.link_gbit),
        "cpu": cpu(&node.cpu),
        "memory": memory(&node.memory),
        "pods": node.pods.current,
        "pods_max": node.pods.max,
        "pods_without_memory_limit": node.unbounded,
        "level": node.level.as_str(),
    })
}

fn cluster(cluster: &Cluster) -> Value {
    json!({
        "cpu": cpu(&cluster.cpu),
        "memory": memory(&cluster.memory),
        "pods": cluster.pods.current,
        "pods_max": cluster.pods.max,
        "level": cluster.level.as_str(),
    })
}

pub(super) fn loss(forecast: &Forecast) -> Value {
    let loss = &forecast.loss;
    let tight = forecast.tight.iter().map(
        |(pod, reason)| json!({"namespace": &*pod.namespace, "pod": &*pod.name, "why": reason}),
    );
    let preempted = forecast.preemptions.iter().map(|preemption| {
        json!({
            "namespace": &*preemption.victim.namespace, "pod": &*preemption.victim.name, "by": preemption.by.to_string(),
            "on": &*preemption.node, "to": forecast.target(&preemption.victim),
        })
    });
    let stranded = loss.stranded.iter().map(|stranded| {
        json!({
            "namespace": &*stranded.pod.namespace, "pod": &*stranded.pod.name,
            "machine": stranded.is_vm, "why": stranded.why.to_string(),
        })
    });
    let moves = loss
        .moves
        .iter()
        .map(|(pod, to)| json!({"namespace": &*pod.namespace, "pod": &*pod.name, "to": &**to}));
    let vms = forecast.vms.iter().map(|vm| {
        json!({
            "namespace": &*vm.vm.namespace, "vm": &*vm.vm.name, "pod": &*vm.pod.name,
            "fate": vm.fate.as_str(), "why": vm.fate.to_string(),
        })
    });
    json!({
        "blade": &*loss.node,
        "verdict": forecast.verdict().as_str(),
        "stranded": stranded.collect::<Vec<_>>(),
        "moves": moves.collect::<Vec<_>>(),
        "bound_to_blade": loss.bound_to_node,
        "tight": tight.collect::<Vec<_>>(),
        "preempted": preempted.collect::<Vec<_>>(),
        "vms": vms.collect::<Vec<_>>(),
        "not_checked": forecast.unchecked,
        "not_modelled": NOT_MODELLED,
    })
}

pub(super) fn overview(
    overview: &CapacityOverview,
    review: &CapacityReview,
    forecasts: &Forecasts,
    context: &str,
    now: Time,
    profile: &Profile,
) -> Value {
    let namespaces = overview.namespaces.iter().map(|namespace| {
        json!({
            "name": &*namespace.name, "cpu": cpu(&namespace.cpu), "memory": memory(&namespace.memory),
            "pods": namespace.pods, "pods_without_memory_limit": namespace.unbounded,
        })
    });
    let classes = overview.classes.iter().map(|class| {
        json!({
            "class": &*class.class, "modes": class.modes, "given": class.given,
            "taken": class.fill.map(|(taken, _)| taken), "capacity": class.fill.map(|(_, total)| total),
            "claims": class.claims, "pending": class.unbound,
        })
    });
    json!({
        "time": now.to_string(),
        "context": context,
        "thresholds": profile.thresholds,
        "cluster": cluster(&overview.cluster),
        "blades": overview.nodes.iter().map(node).collect::<Vec<_>>(),
        "losses": overview.losses.iter().map(loss).collect::<Vec<_>>(),
        "storage": classes.collect::<Vec<_>>(),
        "forecasts": forecasts,
        "namespaces": namespaces.collect::<Vec<_>>(),
        "proxmox_hosts": overview.hosts.iter().map(review_json::host).collect::<Vec<_>>(),
        "review": review_json::review(review),
    })
}

pub(super) fn answer(request: &WorkloadRequest, answer: &Answer) -> Value {
    let reasons = answer.reasons.iter();
    let nodes = answer.landings.iter().map(|placement| {
        json!({"name": &*placement.before.node, "replicas": placement.count, "before": node(&placement.before), "after": node(&placement.after)})
    });
    json!({
        "verdict": answer.verdict(),
        "replicas": request.count,
        "without_place": answer.homeless,
        "each": {"cpu": answer.each[0].as_f64(), "memory": answer.each[1].value()},
        "share": {"cpu": answer.share[0], "memory": answer.share[1]},
        "reasons": reasons.map(|reason| json!({"level": reason.level.as_str(), "text": reason.text})).collect::<Vec<_>>(),
        "blades": nodes.collect::<Vec<_>>(),
        "cluster": {"before": cluster(&answer.before), "after": cluster(&answer.after)},
        "not_modelled": NOT_MODELLED,
    })
}
