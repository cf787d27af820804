//! Capacity as JSON: CPU in cores, memory and storage in bytes, shares as fractions of 1.0.

use serde_json::{Value, json};

use super::Stand;
use crate::{
    domain::{Profile, Quantity, Time},
    insight::capacity::{Answer, Blade, Cluster, Forecast, NOT_MODELLED, Share, Wish},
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

fn blade(blade: &Blade) -> Value {
    json!({
        "name": &*blade.node,
        "label": blade.label,
        "ready": blade.ready,
        "cordoned": blade.cordoned,
        "link_gbit": (blade.link_gbit > 0).then_some(blade.link_gbit),
        "cpu": cpu(&blade.cpu),
        "memory": memory(&blade.memory),
        "pods": blade.pods.0,
        "pods_max": blade.pods.1,
        "pods_without_memory_limit": blade.unbounded,
        "level": blade.level.as_str(),
    })
}

fn cluster(cluster: &Cluster) -> Value {
    json!({
        "cpu": cpu(&cluster.cpu),
        "memory": memory(&cluster.memory),
        "pods": cluster.pods.0,
        "pods_max": cluster.pods.1,
        "level": cluster.level.as_str(),
    })
}

pub(super) fn loss(forecast: &Forecast) -> Value {
    let loss = &forecast.loss;
    let tight = forecast.tight.iter().map(
        |(pod, reason)| json!({"namespace": &*pod.namespace, "pod": &*pod.name, "why": reason}),
    );
    let preempted = forecast.preemptions.iter().map(|one| {
        json!({
            "namespace": &*one.victim.namespace, "pod": &*one.victim.name, "by": one.by.to_string(),
            "on": &*one.node, "to": forecast.target(&one.victim),
        })
    });
    let stranded = loss.stranded.iter().map(|one| {
        json!({
            "namespace": &*one.pod.namespace, "pod": &*one.pod.name,
            "machine": one.machine, "why": one.why,
        })
    });
    let moves = loss
        .moves
        .iter()
        .map(|(pod, to)| json!({"namespace": &*pod.namespace, "pod": &*pod.name, "to": &**to}));
    json!({
        "blade": &*loss.node,
        "verdict": forecast.verdict().as_str(),
        "stranded": stranded.collect::<Vec<_>>(),
        "moves": moves.collect::<Vec<_>>(),
        "bound_to_blade": loss.bound_to_node,
        "tight": tight.collect::<Vec<_>>(),
        "preempted": preempted.collect::<Vec<_>>(),
        "not_checked": forecast.unchecked,
        "not_modelled": NOT_MODELLED,
    })
}

pub(super) fn stand(stand: &Stand, context: &str, now: Time, profile: &Profile) -> Value {
    let namespaces = stand.namespaces.iter().map(|one| {
        json!({
            "name": &*one.name, "cpu": cpu(&one.cpu), "memory": memory(&one.memory),
            "pods": one.pods, "pods_without_memory_limit": one.unbounded,
        })
    });
    let classes = stand.classes.iter().map(|one| {
        json!({
            "class": &*one.class, "modes": one.modes, "given": one.given,
            "taken": one.fill.map(|(taken, _)| taken), "capacity": one.fill.map(|(_, all)| all),
            "claims": one.claims, "pending": one.unbound,
        })
    });
    json!({
        "time": now.to_string(),
        "context": context,
        "thresholds": profile.thresholds,
        "cluster": cluster(&stand.cluster),
        "blades": stand.blades.iter().map(blade).collect::<Vec<_>>(),
        "losses": stand.losses.iter().map(loss).collect::<Vec<_>>(),
        "storage": classes.collect::<Vec<_>>(),
        "namespaces": namespaces.collect::<Vec<_>>(),
    })
}

pub(super) fn answer(wish: &Wish, answer: &Answer) -> Value {
    let reasons = answer.reasons.iter();
    let blades = answer.landings.iter().map(|one| {
        json!({"name": &*one.before.node, "replicas": one.count, "before": blade(&one.before), "after": blade(&one.after)})
    });
    json!({
        "verdict": answer.verdict(),
        "replicas": wish.count,
        "without_place": answer.homeless,
        "each": {"cpu": answer.each[0].as_f64(), "memory": answer.each[1].value()},
        "share": {"cpu": answer.share[0], "memory": answer.share[1]},
        "reasons": reasons.map(|one| json!({"level": one.level.as_str(), "text": one.text})).collect::<Vec<_>>(),
        "blades": blades.collect::<Vec<_>>(),
        "cluster": {"before": cluster(&answer.before), "after": cluster(&answer.after)},
        "not_modelled": NOT_MODELLED,
    })
}
