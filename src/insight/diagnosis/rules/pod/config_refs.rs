//! Checks the Secrets and ConfigMaps that a pod refers to: whether they and their keys exist.

use crate::{
    domain::{Lookup, Pod, join_truncated},
    insight::diagnosis::{
        causes, confidence,
        engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
        lookup::mounts::{self, Use},
        rules::secrets::users,
    },
};

const MAX_KEYS: usize = 6;
/// The ConfigMaps that the platform puts into every namespace.
const PLATFORM: [&str; 2] = ["kube-root-ca.crt", "openshift-service-ca.crt"];

/// Looks for missing objects and keys that no event has reported yet, and follows the Secrets to their
/// writers.
pub(crate) fn examine(cx: &mut Context<'_>, pod: &Pod) {
    let is_reported = cx.has_any_cause(&[causes::MISSING_SECRET, causes::MISSING_CONFIGMAP]);
    if !is_reported && !cx.has_root_cause(confidence::STRONG) {
        required(pod).for_each(|used| look_up(cx, pod, &used));
    }
    users::of_pod(cx, pod);
}

fn required(pod: &Pod) -> impl Iterator<Item = Use<'_>> {
    let containers = pod.spec.all_containers();
    let all = containers.flat_map(|container| mounts::uses(pod, container));
    all.filter(|used| !used.is_optional && !PLATFORM.contains(&&*used.object.key.name))
}

/// Reports a reference to an object or a key that is known to be absent.
fn look_up(cx: &mut Context<'_>, pod: &Pod, used: &Use<'_>) {
    let object = pod.reference();
    let name = &used.object.key.name;
    let key = used.key.map_or("", |key| key);
    let (cause, fact, level) = match (mounts::keys(cx, &used.object), &*used.object.kind) {
        (Lookup::Absent, "Secret") => (causes::MISSING_SECRET, "secret", confidence::POSSIBLE),
        (Lookup::Absent, _) => (causes::MISSING_CONFIGMAP, "configmap", confidence::POSSIBLE),
        (Lookup::Found(keys), _) if !key.is_empty() && !keys.contains(&key) => {
            (causes::MISSING_CONFIG_KEY, "in", confidence::LIKELY)
        }
        _ => return,
    };
    let evidence = vec![field(&object, &used.path, &**used.key.unwrap_or(name))];
    let finding = Finding::new(cause, &object, level)
        .evidence(evidence)
        .fact(fact, name)
        .fact("key", key);
    cx.report(finding);
}

/// Compares a key that is reported as missing with the keys of its object.
pub(crate) fn with_keys(cx: &Context<'_>, mut finding: Finding) -> Finding {
    let pod = if finding.object.kind == "Pod" {
        cx.inventory().pods.get(&finding.object.key)
    } else {
        None
    };
    let lacking = pod.zip(finding.facts.get("key")).and_then(|(pod, wanted)| {
        let uses = required(pod).filter(|used| used.key.is_some_and(|key| **key == **wanted));
        uses.map(|used| (mounts::keys(cx, &used.object).found(), used))
            .find(|(keys, _)| keys.as_ref().is_none_or(|keys| !keys.contains(&&**wanted)))
    });
    let Some((keys, Use { object, .. })) = lacking else {
        return finding;
    };
    let holder = format!("{} {}", object.kind, object.key.name);
    finding.facts.insert("in".into(), holder);
    let Some(keys) = keys.filter(|keys| !keys.is_empty()) else {
        return finding;
    };
    let keys = join_truncated(&keys, MAX_KEYS);
    let actual = field(&object, "data", format!("keys: {keys}"));
    let reported = finding.evidence.first().cloned();
    finding.facts.insert("keys".into(), keys);
    finding.confirmed_by(reported.and_then(|reported| Comparison::between(reported, actual)))
}

/// Reports the keys that a pod needs and that its ConfigMaps and Secrets lack. An object without any key
/// is there for a controller to fill.
pub(crate) fn missing_keys(cx: &mut Context<'_>, pod: &Pod) {
    for used in required(pod) {
        let keys = mounts::keys(cx, &used.object)
            .found()
            .filter(|keys| !keys.is_empty());
        let Some((key, keys)) = used
            .key
            .zip(keys)
            .filter(|(key, keys)| !keys.contains(&key.as_str()))
        else {
            continue;
        };
        let holder = format!("{} {}", used.object.kind, used.object.key.name);
        let keys = join_truncated(&keys, MAX_KEYS);
        let values = Comparison::between(
            field(&pod.reference(), &used.path, &**key),
            field(&used.object, "data", format!("keys: {keys}")),
        );
        let facts = [("key", &**key), ("in", &*holder), ("keys", &*keys)];
        let finding = Finding::new(
            causes::MISSING_CONFIG_KEY,
            &pod.reference(),
            confidence::CERTAIN,
        )
        .facts(&facts)
        .confirmed_by(values);
        cx.report(finding);
    }
}
