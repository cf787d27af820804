//! Kinds without a struct of their own: certificates, secrets from outside, operators. Their
//! conditions and messages are signs like any other.

use std::sync::Arc;

use serde_json::Value;

use crate::{
    domain::{Condition, Custom, Said, Text, Truth},
    insight::diagnosis::{
        Evidence,
        engine::{context::Context, signal::Signal},
        lookup::conditions,
        rules::{certificate, cluster_operator, issuer_backend, storage::lvms},
    },
};

/// Conditions that are good when they are true.
const GOOD: [&str; 10] = [
    "Ready",
    "Available",
    "Synced",
    "Healthy",
    "Succeeded",
    "Valid",
    "Approved",
    "Admitted",
    "Accepted",
    "ResourcesAvailable",
];

/// An object may need so long for its first state, seconds.
const YOUNG: i64 = 60;

/// Looks into such an object and into those it made. Says whether it is in trouble.
pub(crate) fn examine(cx: &mut Context<'_>, object: &Arc<Custom>) -> bool {
    let reference = object.reference();
    if &*object.kind == "Certificate" && certificate::is_on_its_way(cx, object) {
        cx.check(
            format!("{} is issued", reference.short()),
            true,
            "on its way",
        );
        return false;
    }
    if &*object.kind == "Certificate" && certificate::is_unattended(cx, object) {
        cx.check(
            format!("{} is issued", reference.short()),
            false,
            "nobody has begun",
        );
        return true;
    }
    let before = cx.findings.len();
    let mut bad = bad_conditions(object);
    if &*object.kind == "Certificate" {
        bad.extend(certificate::end(cx, object));
    }
    for (kind, text) in &bad {
        cx.check(format!("{} {kind}", reference.short()), false, text.clone());
    }
    let young = object
        .meta
        .created
        .time()
        .is_some_and(|created| cx.age(created) < YOUNG);
    if bad.is_empty() && !has_failed(object) || young && !has_ended(object) {
        cx.check(format!("{} is well", reference.short()), true, "");
        return false;
    }
    if bad.is_empty() {
        let title = format!("{} is well", reference.short());
        cx.check(title, false, states(object).next().unwrap_or_default());
    }
    conditions::read_texts(cx, object);
    cx.read_events(&object.kind, &object.meta, |event| event.warning);
    match &*object.kind {
        "Certificate" => certificate::examine(cx, object),
        "ClusterOperator" => cluster_operator::operands(cx, object),
        "LVMCluster" => lvms::objects(cx),
        "ExternalSecret" => {
            if let Some(store) = issuer_backend::store_of(cx, object) {
                issuer_backend::examine(cx, &store);
            }
        }
        _ => {}
    }
    if cx.findings.len() == before {
        let mut evidence: Vec<Evidence> = bad
            .iter()
            .map(|(kind, text)| {
                Signal::field(
                    &reference,
                    "condition",
                    &format!("status.conditions[{kind}]"),
                    text.clone(),
                )
                .evidence()
            })
            .collect();
        evidence.extend(conditions::words(object));
        let said = bad.first().map_or(String::new(), |(_, text)| text.clone());
        cx.report(
            "resource-health-degraded",
            &reference,
            0.6,
            evidence,
            &[("message", &said)],
        );
    }
    true
}

fn bad_conditions(object: &Custom) -> Vec<(String, String)> {
    let within = of_parts(object);
    object
        .conditions
        .iter()
        .chain(&within)
        .filter(|one| {
            let good = GOOD.contains(&&*one.kind);
            (good && one.status == Truth::False)
                || ((one.kind.ends_with("Degraded")
                    || matches!(&*one.kind, "Failing" | "Failed" | "NotReady"))
                    && one.status == Truth::True)
                || (&*one.kind == "Issuing"
                    && one.status == Truth::False
                    && &*one.reason == "Failed")
        })
        .map(|one| {
            (
                one.kind.to_string(),
                format!("{}: {}", one.reason, one.message),
            )
        })
        .collect()
}

/// Conditions that a router or a gateway keeps for itself within the status of what it serves.
fn of_parts(object: &Custom) -> Vec<Condition> {
    let lists = ["status.ingress", "status.parents"].into_iter();
    let parts = lists.flat_map(|path| object.list(path));
    let conditions = parts
        .filter_map(|part| part["conditions"].as_array())
        .flatten();
    let text = |value: &Value| Text::from(value.as_str().unwrap_or_default());
    let said = conditions.map(|one| Said {
        kind: text(&one["type"]),
        status: Truth::parse(one["status"].as_str().unwrap_or_default()),
        reason: text(&one["reason"]),
        message: text(&one["message"]),
    });
    let read = said.map(|said| Condition {
        said: Arc::new(said),
        ..Condition::default()
    });
    read.collect()
}

/// What it says of itself in one word, as `Ready`.
fn states(object: &Custom) -> impl Iterator<Item = &str> {
    let paths = ["status.state", "status.phase"].into_iter();
    paths.filter_map(|path| object.text(path))
}

fn has_failed(object: &Custom) -> bool {
    has_ended(object) || states(object).any(|word| word.eq_ignore_ascii_case("pending"))
}

/// Whether the object itself says that it will not go on.
pub(crate) fn has_ended(object: &Custom) -> bool {
    states(object).any(|word| {
        matches!(
            word.to_lowercase().as_str(),
            "failed"
                | "error"
                | "errored"
                | "degraded"
                | "invalid"
                | "partiallyfailed"
                | "unavailable"
        )
    })
}
