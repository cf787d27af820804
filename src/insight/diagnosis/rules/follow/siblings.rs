//! Reads what the other parts of an application log about a failure that nothing explains: its
//! controller, and the workloads and Jobs of the same owner or Helm release.

use std::sync::Arc;

use crate::{
    domain::{Meta, Object, Pod},
    insight::diagnosis::{
        causes, confidence,
        engine::{context::Context, findings::Finding, signal::Signal},
        logs::line,
        lookup::{controller_logs, log_tail, workloads},
        rules::related,
    },
};

/// Causes that only say that something fails.
const OPEN: [&str; 4] = [
    causes::UNEXPLAINED,
    causes::RESOURCE_HEALTH_DEGRADED,
    causes::RECURRING_WARNING,
    causes::APP_NOT_READY,
];
const RELEASE: &str = "app.kubernetes.io/instance";
/// Maximum number of siblings whose logs are read.
const MAX_SIBLINGS: usize = 4;
/// A complaint is current if it is among this many lines at the end of a log.
const CURRENT_LINES: usize = 8;
/// Weight of a line that does not name the failing object.
const WEIGHT: f64 = 0.8;

/// Adds the first complaint of a sibling to the best finding, unless a finding says why it fails.
pub(super) fn examine(cx: &mut Context<'_>) {
    let is_open = |found: &Finding| {
        found.symptom || found.confidence < confidence::WEAK || OPEN.contains(&&*found.cause)
    };
    let faults = cx.findings.iter().filter(|found| !found.is_note);
    let best = faults.max_by(|a, b| a.confidence.total_cmp(&b.confidence));
    if !cx.findings.iter().all(is_open) {
        return;
    }
    let best = best.cloned();
    let Some((best, object)) = best.and_then(|best| {
        let object = cx.inventory().object(&best.object)?;
        Some((best, object))
    }) else {
        return;
    };
    let mut said = match &object {
        Object::Custom(_) => {
            controller_logs::error_about(cx, &best.object).filter(|line| is_current(cx, line))
        }
        _ => None,
    };
    let before = cx.findings.mark();
    for (pod, has_same_owner) in siblings(cx, &object) {
        for container in &pod.spec.containers {
            cx.request_log(&pod, &container.name);
        }
        let complaint = complaint(cx, &pod).filter(|line| is_current(cx, line));
        // The parts of a release can fail independently, so their lines are only quoted.
        if has_same_owner && let Some(line) = complaint.clone() {
            cx.match_runbooks(&Signal {
                weight: WEIGHT,
                ..line
            });
        }
        said = said.or(complaint);
    }
    cx.explain(is_open, before, confidence::LIKELY);
    if let Some(said) = said {
        let writer = cx.inventory().workload_of(&said.object);
        let mut facts = best.facts.clone();
        facts.insert("sibling".into(), writer.key.name.to_string());
        facts.insert("logged".into(), line::message(&said.text));
        let evidence = vec![said.evidence()];
        cx.add(Finding {
            evidence,
            facts,
            ..cx.finding(&best.runbook, &best.object, confidence::GUESS)
        });
    }
}

/// Returns one pod of each sibling, from the same node if possible, and whether the two have the same
/// owner.
fn siblings(cx: &Context<'_>, object: &Object) -> Vec<(Arc<Pod>, bool)> {
    let inventory = cx.inventory();
    let meta = object.meta();
    let own = inventory.workload_of(&object.reference());
    let owner = inventory
        .top_owner(meta)
        .and_then(|top| inventory.object(&top));
    let owner = match owner.as_ref().unwrap_or(object) {
        Object::Custom(owner) => Some(&**owner),
        _ => None,
    };
    let release = meta.labels.get(RELEASE);
    if owner.is_none() && release.is_none() {
        return Vec::new();
    }
    let is_owned = |other: &Meta| owner.is_some_and(|owner| related::owns(owner, other));
    let is_sibling = |other: &Meta| {
        let is_released_with = release.is_some_and(|name| other.labels.is(RELEASE, name));
        other.key != own.key && (is_owned(other) || is_released_with && other.owners.is_empty())
    };
    let owned_by = |meta: &Meta| {
        inventory
            .pods_owned_by(&meta.uid)
            .cloned()
            .collect::<Vec<_>>()
    };
    let jobs = inventory
        .jobs
        .in_namespace(meta.namespace())
        .filter(|job| is_sibling(&job.meta));
    let index = cx.index(meta.namespace());
    let others = index
        .all_workloads()
        .iter()
        .filter(|other| is_sibling(&other.meta));
    let groups = jobs
        .map(|job| (owned_by(&job.meta), is_owned(&job.meta)))
        .chain(others.map(|other| (workloads::pods_of(cx, other), is_owned(&other.meta))))
        .chain(owner.map(|owner| (owned_by(&owner.meta), true)));
    let node = match object {
        Object::Pod(pod) => pod.node.as_ref(),
        _ => None,
    };
    let closest = |(pods, has_same_owner): (Vec<Arc<Pod>>, bool)| {
        let others = pods.into_iter().filter(|pod| pod.meta.key != meta.key);
        let pod = others.max_by_key(|pod| (pod.node.as_ref() == node, pod.meta.created.time()))?;
        Some((pod, has_same_owner))
    };
    groups.filter_map(closest).take(MAX_SIBLINGS).collect()
}

/// Returns the last line in which a pod says that something fails or is missing. A controller that has
/// nothing to work with says so at INFO, so the level does not count. A running pod must repeat it.
fn complaint(cx: &Context<'_>, pod: &Pod) -> Option<Signal> {
    let lines = controller_logs::lines(cx, pod, log_tail::log_topic(pod, ""));
    let mut current = lines.iter().rev().take(CURRENT_LINES);
    let is_complaint = |own: &&Signal| {
        let message = line::message(&own.text);
        let lower = message.to_lowercase();
        let is_empty_handed = lower.starts_with("no ")
            && ["found", "available", "match"]
                .iter()
                .any(|word| lower.contains(word));
        let mut same = lines.iter().filter(|other| other.text.contains(&message));
        (is_empty_handed || line::has_error_word(&message))
            && (pod.is_finished() || same.nth(1).is_some())
    };
    current.find(is_complaint).cloned()
}

/// A line from before a crash says nothing about a pod that is ready again.
fn is_current(cx: &Context<'_>, line: &Signal) -> bool {
    let pod = cx.inventory().pods.get(&line.object.key);
    line.log.as_ref().is_none_or(|log| !log.previous) || pod.is_none_or(|pod| !pod.is_ready())
}
