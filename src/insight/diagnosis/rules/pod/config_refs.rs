//! Checks the Secrets and ConfigMaps that a pod refers to: whether they and their keys exist, and
//! which controller should create them.

use std::collections::BTreeSet;

use crate::{
    domain::{Custom, Lookup, Pod, join_truncated},
    insight::diagnosis::{
        causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Mark, Remark},
            signal::field,
        },
        lookup::{
            controller_logs,
            mounts::{self, Use},
        },
        rules::custom_resource,
    },
};

const MAX_KEYS: usize = 6;
/// The ConfigMaps that the platform puts into every namespace.
const PLATFORM: [&str; 2] = ["kube-root-ca.crt", "openshift-service-ca.crt"];

/// Follows the Secrets that the findings report as missing, and looks for missing objects and keys
/// that no event has reported yet.
pub(crate) fn examine(cx: &mut Context<'_>, pod: &Pod) {
    let secrets = cx.findings.iter().filter_map(missing_secret);
    let secrets: BTreeSet<String> = secrets.cloned().collect();
    for name in &secrets {
        producer(cx, pod.meta.namespace(), name);
    }
    let is_reported = !secrets.is_empty() || cx.has_cause(causes::MISSING_CONFIGMAP);
    if !is_reported && !cx.has_root_cause(confidence::STRONG) {
        required(pod).for_each(|used| look_up(cx, pod, &used));
    }
}

fn missing_secret(finding: &Finding) -> Option<&String> {
    let name = finding.facts.get("secret");
    name.filter(|_| finding.cause == causes::MISSING_SECRET)
}

fn required(pod: &Pod) -> impl Iterator<Item = Use<'_>> {
    let containers = pod.spec.all_containers();
    let all = containers.flat_map(|container| mounts::uses(pod, container));
    all.filter(|used| !used.is_optional && !PLATFORM.contains(&&*used.object.key.name))
}

/// Reports a reference to an object or a key that is known to be absent.
fn look_up(cx: &mut Context<'_>, pod: &Pod, used: &Use<'_>) {
    let (object, name) = (pod.reference(), &used.object.key.name);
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
    cx.report(
        cause,
        &object,
        level,
        evidence,
        &[(fact, name), ("key", key)],
    );
}

/// Compares a key that is reported as missing with the keys of its object.
pub(crate) fn with_keys(cx: &Context<'_>, mut finding: Finding) -> Finding {
    let pod = cx.inventory().pods.get(&finding.object.key);
    let pod = pod.filter(|_| finding.object.kind == "Pod");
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

/// Examines whatever should have created a Secret. A failed ExternalSecret, SealedSecret or
/// Certificate is the deeper cause.
pub(crate) fn producer(cx: &mut Context<'_>, namespace: &str, name: &str) {
    let (inventory, before) = (cx.inventory(), cx.findings.mark());
    if let Some(forbidden) = controller_logs::forbidden(cx, namespace, "secrets") {
        cx.match_runbooks(&forbidden);
    }
    // Usually an operator creates the Secret from an object of the same name.
    let tables = inventory.customs.values();
    for object in tables.filter_map(|table| table.find(namespace, name)) {
        controller_logs::match_operator_errors(cx, object);
    }
    cx.demote_if_deeper(causes::MISSING_SECRET, before);
    let creates_it = |object: &Custom| {
        let paths = [
            "spec.target.name",
            "spec.template.metadata.name",
            "spec.secretName",
        ];
        let target = paths.into_iter().find_map(|path| object.text(path));
        target.unwrap_or(object.meta.name()) == name
    };
    let kinds = ["ExternalSecret", "SealedSecret", "Certificate"].into_iter();
    let tables = kinds.filter_map(|kind| inventory.custom(kind));
    for object in tables.filter_map(|table| table.in_namespace(namespace).find(|it| creates_it(it)))
    {
        let reference = object.reference();
        let mut is_failing = cx.findings.iter().any(|found| found.object == reference);
        cx.descend(&reference, |cx| {
            is_failing = custom_resource::examine(cx, object)
        });
        let is_effect =
            |found: &Finding| is_failing && missing_secret(found).is_some_and(|own| own == name);
        cx.findings.remark(Mark::START, is_effect, Remark::Symptom);
    }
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
        let (holder, keys) = (
            format!("{} {}", used.object.kind, used.object.key.name),
            join_truncated(&keys, MAX_KEYS),
        );
        let values = Comparison::between(
            field(&pod.reference(), &used.path, &**key),
            field(&used.object, "data", format!("keys: {keys}")),
        );
        let facts = [("key", &**key), ("in", &*holder), ("keys", &*keys)];
        cx.confirm(
            values,
            causes::MISSING_CONFIG_KEY,
            &pod.reference(),
            confidence::CERTAIN,
            Vec::new(),
            &facts,
        );
    }
}
