//! The last stage: follows a pod or a workload to the writers of its Secrets.

use std::{collections::BTreeSet, sync::Arc};

use super::{Failure, label, misplaced, missing, writer::State};
use crate::{
    domain::{ContainerState, Custom, Key, Object, ObjectRef, Pod, PodSpec, join_truncated},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                context::Context,
                findings::{Finding, Mark, Remark},
                signal::{Signal, field},
            },
            lookup::{controller_logs, words},
            rules,
        },
        graph::{Need, config_of, need, secrets::Writer},
    },
    inventory::DetailKey,
};

/// Causes that an outdated or unwritten Secret can explain.
const OF_VALUE: [&str; 6] = [
    causes::DB_AUTH_FAILED,
    causes::ENCRYPTION_KEY_MISMATCH,
    causes::IMAGE_PULL_AUTH,
    causes::MISSING_ENV,
    causes::OPTIONAL_VOLUME_EMPTY,
    causes::VARIABLE_OPTIONAL_SOURCE,
];
const MAX_KEYS: usize = 6;

/// Examines those of some writers that are broken, and quotes `effect` for their causes. Returns whether
/// one has a cause.
pub(super) fn follow_broken(
    cx: &mut Context<'_>,
    writers: &[&Arc<Custom>],
    effect: &Evidence,
) -> bool {
    let before = cx.findings.mark();
    let mut is_explained = false;
    for writer in writers {
        if State::of(cx, writer).is_broken() {
            rules::resource(cx, &writer.reference());
            is_explained |= cx.has_examined(&writer.reference());
        }
    }
    cx.support_since(before, effect.clone());
    is_explained
}

/// Whether a pod cannot start for lack of a Secret or of one of its keys.
pub(super) fn is_waiting_for(cx: &Context<'_>, pod: &Pod, secret: &str) -> bool {
    pod.phase == "Pending" && last_complaint(cx, pod, secret).is_some()
}

/// Returns the kubelet's last error about a Secret.
fn last_complaint(cx: &Context<'_>, pod: &Pod, secret: &str) -> Option<Failure> {
    let is_about_it = |message: &str| {
        message.to_lowercase().contains("secret") && words::contains_word(message, secret)
    };
    let mut events = cx.events("Pod", pod).into_iter();
    if let Some(event) = events.rfind(|event| event.warning && is_about_it(&event.message)) {
        return Some(Failure {
            signal: Signal::event(event),
            at: event.last,
        });
    }
    pod.all_statuses().find_map(|status| match &status.state {
        ContainerState::Waiting { message, .. } if is_about_it(message) => {
            let path = format!("status.containerStatuses[{}].state.waiting", status.name);
            let signal = Signal::field(&pod.reference(), "status", &path, &**message);
            Some(Failure { signal, at: None })
        }
        _ => None,
    })
}

fn complaint_or_need(cx: &Context<'_>, pod: &Pod, secret: &Key) -> Failure {
    last_complaint(cx, pod, &secret.name).unwrap_or_else(|| {
        let text = format!("needs Secret {}", secret.name);
        let signal = Signal::field(&pod.reference(), "field", "spec", text);
        Failure { signal, at: None }
    })
}

/// Follows the Secrets of a failing pod to their writers.
pub(crate) fn of_pod(cx: &mut Context<'_>, pod: &Pod) {
    let namespace = pod.meta.namespace();
    let missing_here = |found: &Finding| {
        if found.cause != causes::MISSING_SECRET || found.object.key.namespace != *namespace {
            return None;
        }
        found.facts.get("secret").cloned()
    };
    let names: BTreeSet<String> = cx.findings.iter().filter_map(missing_here).collect();
    for name in &names {
        let is_effect = |found: &Finding| missing_here(found).as_ref() == Some(name);
        follow_missing(cx, pod, &Key::new(namespace, name), is_effect);
    }
    for (writer, secret) in writers_of_spec(cx, namespace, &pod.spec) {
        let is_followed =
            names.contains(&*secret.key.name) || follow_key(cx, pod, writer, &secret.key);
        if !is_followed {
            follow_value(cx, pod, writer, &secret);
        }
    }
}

fn follow_missing(
    cx: &mut Context<'_>,
    pod: &Pod,
    secret: &Key,
    is_effect: impl Fn(&Finding) -> bool,
) {
    let user = cx.inventory().workload_of(&pod.reference());
    let failure = complaint_or_need(cx, pod, secret);
    let demand = missing::Demand {
        secret,
        waiting: &user,
        user: user.clone(),
        failure: &failure,
    };
    let effects = cx.findings.iter().filter(|found| is_effect(found));
    let ids: Vec<usize> = effects.flat_map(|found| found.ids.clone()).collect();
    if missing::explain(cx, &demand) {
        return cx.findings.remark(
            Mark::START,
            |found| found.is_among(&ids),
            Remark::Superseded,
        );
    }
    if let Some(near) = misplaced::similar_name(cx, secret) {
        cx.findings
            .remark(Mark::START, &is_effect, Remark::Fact("near", near));
    }
    other_operators(cx, secret);
}

/// Matches the errors of operators that are not known to write Secrets. Usually one creates a Secret from
/// an object of the same name.
pub(super) fn other_operators(cx: &mut Context<'_>, secret: &Key) {
    let before = cx.findings.mark();
    if let Some(forbidden) = controller_logs::forbidden(cx, &secret.namespace, "secrets") {
        cx.match_runbooks(&forbidden);
    }
    let tables = cx.inventory().customs.values();
    for object in tables.filter_map(|table| table.get(secret)) {
        controller_logs::match_operator_errors(cx, object);
    }
    cx.demote_if_deeper(causes::MISSING_SECRET, before);
}

/// Returns the writers of the Secrets that a pod spec names, each with its Secret.
fn writers_of_spec<'a>(
    cx: &Context<'a>,
    namespace: &str,
    spec: &PodSpec,
) -> Vec<(&'a Arc<Custom>, ObjectRef)> {
    let writers = cx.graph().writers(Some(namespace)).into_iter();
    let with_secret = writers.filter_map(|writer| Some((writer, Writer::of(writer)?.secret()?)));
    with_secret
        .filter(|(_, secret)| need(spec, secret).is_some())
        .collect()
}

fn use_of(user: &ObjectRef, secret: &ObjectRef) -> Evidence {
    field(user, "spec", format!("uses {}", label(secret)))
}

/// Follows a Secret that lacks a key which a pod needs. Returns whether it lacks one.
fn follow_key(cx: &mut Context<'_>, pod: &Pod, writer: &Arc<Custom>, secret: &Key) -> bool {
    let lacks_key = |found: &Finding| {
        let holder = found.facts.get("in").map_or("", String::as_str);
        let is_of_secret = found
            .evidence
            .iter()
            .any(|item| item.quote.to_lowercase().contains("secret"));
        let names_it = holder.rsplit(['/', ' ']).next() == Some(&secret.name);
        found.object == pod.reference()
            && found.cause == causes::MISSING_CONFIG_KEY
            && is_of_secret
            && names_it
    };
    let finding = cx.findings.iter().find(|found| lacks_key(found));
    let Some(key) = finding.and_then(|found| found.facts.get("key")).cloned() else {
        return false;
    };
    let user = cx.inventory().workload_of(&pod.reference());
    let demand = missing::Demand {
        secret,
        waiting: &user,
        user: user.clone(),
        failure: &complaint_or_need(cx, pod, secret),
    };
    if missing::explain_key(cx, &demand, writer, &key) {
        cx.findings
            .remark(Mark::START, lacks_key, Remark::Superseded);
        return true;
    }
    let name = label(&writer.reference());
    cx.findings
        .remark(Mark::START, lacks_key, Remark::Fact("writer", name));
    if let Some(keys) = Writer::of(writer).and_then(|writer| writer.keys()) {
        let keys = join_truncated(&keys, MAX_KEYS);
        cx.findings
            .remark(Mark::START, lacks_key, Remark::Fact("keys", keys));
    }
    true
}

/// Follows a Secret whose old or unwritten value may be why a pod fails.
fn follow_value(cx: &mut Context<'_>, pod: &Pod, writer: &Arc<Custom>, secret: &ObjectRef) {
    let user = pod.reference();
    if !State::of(cx, writer).is_broken() {
        return;
    }
    let is_pull_secret = need(&pod.spec, secret) == Some(Need::ImagePull);
    let is_only_secret = secrets_in(pod) == 1;
    let is_effect = |found: &Finding| {
        let names_it = found
            .evidence
            .iter()
            .any(|item| words::contains_word(&item.quote, &secret.key.name));
        let fits = if found.cause == causes::IMAGE_PULL_AUTH {
            is_pull_secret
        } else {
            !is_pull_secret && (is_only_secret || names_it)
        };
        fits && OF_VALUE.contains(&&*found.cause) && found.quotes(&user)
    };
    if !cx.findings.iter().any(is_effect) {
        // Its own incident has the cause. Nothing ties it to the failure of this pod.
        let title = format!(
            "{} does not keep {} up to date",
            label(&writer.reference()),
            label(secret)
        );
        return cx.fail(title, "it may not be why the pod fails");
    }
    let before = cx.findings.mark();
    follow_broken(cx, &[writer], &use_of(&user, secret));
    cx.explain(is_effect, before, confidence::LIKELY);
}

/// Counts the Secrets that configure a pod.
fn secrets_in(pod: &Pod) -> usize {
    let config = config_of(pod.meta.namespace(), &pod.spec);
    config
        .iter()
        .filter(|detail| matches!(detail, DetailKey::Secret(_)))
        .count()
}

/// Follows the Secrets of a pod or a workload that has no fault of its own. Returns whether a writer is broken.
pub(crate) fn while_ready(cx: &mut Context<'_>, object: &Object) -> bool {
    let spec = match object {
        Object::Pod(pod) if pod.is_ready() => &pod.spec,
        Object::Workload(workload) if workload.ready > 0 => &workload.template,
        _ => return false,
    };
    let user = object.reference();
    let mut is_broken = false;
    for (writer, secret) in writers_of_spec(cx, &user.key.namespace, spec) {
        is_broken |= follow_broken(cx, &[writer], &use_of(&user, &secret));
    }
    is_broken
}
