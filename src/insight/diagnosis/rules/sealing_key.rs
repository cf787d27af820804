//! The rule for a sealing key that is gone, while the controller of Sealed Secrets has it in memory.
//! Nothing fails until the controller restarts, and then the key is lost.

use crate::{
    domain::{
        Kind, LogKey, Lookup, Object, Pod, Text, Time, WorkloadKind, counted, distinct,
        join_truncated,
    },
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::Finding,
                signal::{Signal, field},
            },
        },
        graph::secrets::{FIRST_KEY_SECONDS, SealingController},
    },
    inventory::SealingKey,
};

const MAX_NAMES: usize = 3;
/// The controller logs this before the keys that it loads.
const START_OF_KEYS: &str = "Searching for existing private keys";

/// A key that a controller has in memory, and what shows that.
struct HeldKey {
    name: Text,
    evidence: Evidence,
}

/// Examines the controller's Deployment or one of its pods.
pub(crate) fn examine(cx: &mut Context<'_>, subject: &Object) -> bool {
    let inventory = cx.inventory();
    let workload = match subject {
        Object::Workload(workload) if workload.kind == WorkloadKind::Deployment => {
            workload.reference()
        }
        Object::Pod(pod) => inventory.workload_of(&pod.reference()),
        _ => return false,
    };
    if workload.kind != Kind::Deployment.as_str() {
        return false;
    }
    let deployment = inventory.deployments.get(&workload.key);
    let Some(controller) = deployment.and_then(|deployment| SealingController::of(deployment))
    else {
        return false;
    };
    let present = match inventory.sealing_keys(controller.namespace()) {
        Lookup::Found(present) => present,
        Lookup::NotRead(reason) => {
            cx.unknown("the sealing keys were not checked", &*reason);
            return false;
        }
        Lookup::Absent => return false,
    };
    let holders = cx.graph().key_holders(controller);
    holders
        .iter()
        .any(|(pod, started)| examine_pod(cx, controller, pod, *started, &present))
}

fn examine_pod(
    cx: &mut Context<'_>,
    controller: SealingController<'_>,
    pod: &Pod,
    started: Time,
    present: &[SealingKey],
) -> bool {
    let namespace = controller.namespace();
    let mut held = logged_keys(cx, pod, &controller.container.name, started);
    let has_unlabelled_key = held.iter().any(|key| key.name == controller.key_prefix());
    held.retain(|key| key.name != controller.key_prefix());
    for name in cx.inventory().keys_deleted_since(namespace, started) {
        let text = format!("Secret {name} went while this pod was running");
        let evidence = field(&pod.reference(), "the watch of the keys", text);
        held.push(HeldKey { name, evidence });
    }
    held.retain(|held| present.iter().all(|key| key.name != held.name));
    let has_no_key = present.is_empty()
        && !has_unlabelled_key
        && pod.is_ready()
        && cx.is_older_than(started, FIRST_KEY_SECONDS);
    if held.is_empty() && !has_no_key {
        return false;
    }
    report(cx, controller, pod, held, present);
    true
}

fn report(
    cx: &mut Context<'_>,
    controller: SealingController<'_>,
    pod: &Pod,
    missing: Vec<HeldKey>,
    present: &[SealingKey],
) {
    let namespace = controller.namespace();
    let deployment = controller.deployment.reference();
    let names: Vec<Text> = distinct(missing.iter().map(|key| key.name.clone())).collect();
    let keys = match names.as_slice() {
        [] => "every sealing key is".to_owned(),
        [name] => format!("sealing key {name} is"),
        names => format!("the sealing keys {} are", join_truncated(names, MAX_NAMES)),
    };
    let remaining: Vec<&Text> = present.iter().map(|key| &key.name).collect();
    let remaining = match remaining.as_slice() {
        [] => format!("none in namespace {namespace}"),
        names => format!("only {}", join_truncated(names, MAX_NAMES)),
    };
    cx.fail(format!("{keys} gone"), &remaining);
    let listed = field(&deployment, "Secrets with the label of a key", remaining);
    let running = field(&pod.reference(), "status.phase", &*pod.phase);
    let mut evidence: Vec<Evidence> = missing.into_iter().map(|key| key.evidence).collect();
    evidence.truncate(MAX_NAMES);
    let sealed = match cx.graph().sealed_with_keys_in(namespace).len() {
        0 => "SealedSecrets".to_owned(),
        count => format!("up to {}", counted(count, "SealedSecret")),
    };
    let facts = [
        ("keys", keys.as_str()),
        ("sealed", sealed.as_str()),
        ("holder", pod.meta.name().as_str()),
        ("process", controller.container.name.as_str()),
    ];
    let finding = Finding::new(causes::SEALING_KEY_GONE, &deployment, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(Comparison::between(listed, running));
    cx.report(finding);
}

/// Returns the keys that a pod has logged as loaded or created.
fn logged_keys(cx: &mut Context<'_>, pod: &Pod, container: &Text, started: Time) -> Vec<HeldKey> {
    cx.request_log(pod, container);
    let key = LogKey::of(&pod.meta.key, container, false);
    let logs = cx.input.logs;
    let log = logs.at(&key).and_then(Result::ok).unwrap_or_default();
    if !log.contains(START_OF_KEYS) {
        cx.unknown(
            "the keys that the controller has loaded were not checked",
            "the start of its log was not read",
        );
    }
    let mut held = Vec::new();
    for (index, line) in log.lines().enumerate() {
        let logged_at = logs.times(&key).get(index).and_then(|at| at.time());
        // The keys may have been listed just before this one was created.
        let is_settled = || cx.is_older_than(logged_at.unwrap_or(started), FIRST_KEY_SECONDS);
        let name = match created_key(line) {
            Some(name) if is_settled() => Some(name),
            Some(_) => None,
            None => loaded_key(line),
        };
        held.extend(name.map(|name| HeldKey {
            name: name.into(),
            evidence: Signal::line(&pod.reference(), "log:app", &key, line, None).evidence(),
        }));
    }
    held
}

/// Reads `----- NAME`, or the structured record of later versions.
fn loaded_key(line: &str) -> Option<&str> {
    match line.split_once("registered private key") {
        Some((_, fields)) => word_after(fields, "secretname"),
        None => line
            .split_once("----- ")
            .map(|(_, name)| name.trim())
            .filter(|name| is_name(name)),
    }
}

/// Reads `New key written to NAMESPACE/NAME`, or the structured record of later versions.
fn created_key(line: &str) -> Option<&str> {
    let (_, rest) = line.split_once("New key written")?;
    match rest.strip_prefix(" to ") {
        Some(path) => path.trim().rsplit('/').next().filter(|name| is_name(name)),
        None => word_after(rest, "name"),
    }
}

/// Returns the value of a field in logfmt or JSON.
fn word_after<'l>(fields: &'l str, name: &str) -> Option<&'l str> {
    let words = fields.split([' ', '=', '"', ':', ',', '}']);
    let mut from_name = words
        .filter(|word| !word.is_empty())
        .skip_while(|word| *word != name);
    from_name.nth(1).filter(|value| is_name(value))
}

fn is_name(word: &str) -> bool {
    let is_valid = |c: char| matches!(c, 'a'..='z' | '0'..='9' | '-' | '.');
    !word.is_empty() && word.chars().all(is_valid)
}
