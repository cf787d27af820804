//! Finds out why a SealedSecret is not unsealed: its scope, the key, or a Secret in its way.

use std::sync::Arc;

use super::controller;
use crate::{
    domain::{Condition, Conditions, ContainerState, Custom, Time, counted},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{comparison::Comparison, context::Context, findings::Finding, signal::field},
            lookup::{conditions, success},
        },
        graph::secrets::Operator,
    },
};

const UNDECRYPTABLE: &str = "no key could decrypt";
const CLUSTER_WIDE: &str = "sealedsecrets.bitnami.com/cluster-wide";
const NAMESPACE_WIDE: &str = "sealedsecrets.bitnami.com/namespace-wide";
/// Seconds within which a controller that has started tries every SealedSecret.
const FIRST_PASS: i64 = 120;

fn failure(object: &Custom) -> Option<&Condition> {
    let mut conditions = object.conditions.iter();
    conditions.find(|condition| condition.kind == "Synced" && condition.is_bad())
}

fn is_undecryptable(object: &Custom) -> bool {
    failure(object).is_some_and(|synced| synced.message.contains(UNDECRYPTABLE))
}

/// Returns whether the objects show the cause.
pub(super) fn examine(cx: &mut Context<'_>, object: &Custom) -> bool {
    let Some(synced) = failure(object) else {
        return false;
    };
    let reference = object.reference();
    let status = conditions::signal(&reference, synced).evidence();
    if synced.message.contains("is not managed by SealedSecret") {
        let values = Comparison::failing(&status, synced);
        let cause = causes::SEALED_SECRET_NOT_MANAGED;
        let facts = [("secret", &*reference.key.name)];
        let finding = Finding::new(cause, &reference, confidence::CERTAIN)
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
        return true;
    }
    if !is_undecryptable(object) {
        return false;
    }
    let Some((sealed_for, evidence)) = other_scope(object) else {
        return key_is_lost(cx, object, status);
    };
    let values = Comparison::between(status, evidence);
    let cause = causes::SEALED_SECRET_WRONG_SCOPE;
    let finding = Finding::new(cause, &reference, confidence::CERTAIN)
        .fact("sealed_for", &sealed_for)
        .confirmed_by(values);
    cx.report(finding);
    true
}

/// Describes what a SealedSecret was sealed for, if it has been moved from there. kubeseal writes the name,
/// the namespace and the scope into the template too, and the controller reads them from the metadata.
fn other_scope(object: &Custom) -> Option<(String, Evidence)> {
    let template = &object.body["spec"]["template"]["metadata"];
    let quote = |name: &str, value: &str| {
        field(
            &object.reference(),
            &format!("spec.template.metadata.{name}"),
            value,
        )
    };
    let has_scope = |scope: &str| object.meta.annotations.is(scope, "true");
    for scope in [CLUSTER_WIDE, NAMESPACE_WIDE] {
        if template["annotations"][scope] == "true" && !has_scope(scope) {
            let sealed_for = format!("the scope of {scope}, which its metadata.annotations lack");
            return Some((sealed_for, quote("annotations", scope)));
        }
    }
    if has_scope(CLUSTER_WIDE) {
        return None;
    }
    let differs = |name: &str, actual: &str| {
        template[name]
            .as_str()
            .filter(|sealed| !sealed.is_empty() && *sealed != actual)
    };
    if let Some(namespace) = differs("namespace", object.meta.namespace()) {
        return Some((
            format!("namespace {namespace}"),
            quote("namespace", namespace),
        ));
    }
    if has_scope(NAMESPACE_WIDE) {
        return None;
    }
    let name = differs("name", object.meta.name())?;
    Some((format!("the name {name}"), quote("name", name)))
}

/// Reports a controller that lacks the key: SealedSecrets that it had unsealed began to fail when it
/// started, or it can unseal none of several.
fn key_is_lost(cx: &mut Context<'_>, object: &Custom, status: Evidence) -> bool {
    let Some(pod) = controller::pods(cx, Operator::SealedSecrets)
        .into_iter()
        .next()
    else {
        return false;
    };
    let started = pod
        .statuses
        .iter()
        .find_map(|container| match &container.state {
            ContainerState::Running(since) => since.time(),
            _ => None,
        });
    let all = cx
        .inventory()
        .custom(&object.kind)
        .into_iter()
        .flat_map(|table| table.iter());
    let all: Vec<&Arc<Custom>> = all.collect();
    let mut failing = all.clone();
    failing.retain(|sealed| is_undecryptable(sealed) && other_scope(sealed).is_none());
    let oldest_key = cx.graph().oldest_sealing_key_created();
    let lost_its_key = |sealed: &Custom| {
        started.is_some_and(|started| began_to_fail_at(sealed, started))
            || oldest_key.is_some_and(|created| is_unchanged_since_before(sealed, created))
    };
    let has_none_working = !all
        .iter()
        .any(|sealed| sealed.conditions.as_slice().holds("Synced"));
    let is_certain = failing.iter().any(|sealed| lost_its_key(sealed));
    let is_one_of_all = has_none_working && failing.len() > 1;
    if !lost_its_key(object) && !is_one_of_all {
        return false;
    }
    let count = counted(failing.len(), "SealedSecret");
    let start = started.map(|started| {
        field(
            &pod.reference(),
            "status",
            format!("running since {started}"),
        )
    });
    let values = if is_certain {
        start.and_then(|start| Comparison::between(status.clone(), start))
    } else {
        None
    };
    let deployment = cx.inventory().workload_of(&pod.reference());
    let cause = causes::SEALING_KEY_REPLACED;
    let finding = Finding::new(cause, &deployment, confidence::CERTAIN)
        .evidence([status])
        .fact("victims", &count)
        .confirmed_by(values);
    cx.report(finding);
    true
}

/// Whether a SealedSecret from before a controller's start changed its state right after it.
fn began_to_fail_at(sealed: &Custom, started: Time) -> bool {
    let is_older = sealed
        .meta
        .created
        .time()
        .is_some_and(|created| created < started);
    let after_start =
        success::failing_since(sealed).map(|since| since.duration_since(started).as_secs());
    is_older && after_start.is_some_and(|seconds| (0..=FIRST_PASS).contains(&seconds))
}

/// Whether a SealedSecret is older than a key, and so cannot have been sealed with it.
fn is_unchanged_since_before(sealed: &Custom, key_created: Time) -> bool {
    let created = sealed.meta.created.time();
    sealed.meta.generation == 1 && created.is_some_and(|created| created < key_created)
}
