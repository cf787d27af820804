//! cert-manager: from a certificate to its order, its challenge and its issuer, and when it ends.

use std::sync::Arc;

use crate::{
    domain::{Condition, Conditions, Custom, Truth},
    insight::{
        diagnosis::{
            engine::{
                context::{Context, span},
                signal::{Signal, field},
            },
            lookup::{conditions, controller_logs},
            rules::{custom_resource, issuer_backend, workload},
        },
        renewal::{Lapse, lapse},
    },
};

/// An ACME server and the zone's name servers may need so long, seconds.
const ON_ITS_WAY: i64 = 600;

/// What cert-manager makes for a certificate on its way.
const MADE: [&str; 3] = ["CertificateRequest", "Order", "Challenge"];

/// Whether it is being issued, since a short while, and nobody speaks of an error yet.
pub(crate) fn is_on_its_way(cx: &Context<'_>, object: &Custom) -> bool {
    let conditions = object.conditions.as_slice();
    let issuing = conditions
        .condition("Issuing")
        .filter(|one| one.status == Truth::True)
        .and_then(|one: &Condition| one.since.time());
    let Some(since) = issuing.filter(|since| cx.age(*since) < ON_ITS_WAY) else {
        return false;
    };
    let attempts = object.at("status.failedIssuanceAttempts");
    let failed_before = attempts.and_then(serde_json::Value::as_i64).unwrap_or(0) > 0;
    let refused = made(cx, object)
        .iter()
        .any(|one| custom_resource::has_ended(one) || speaks_of_error(one));
    !failed_before && !refused && end(cx, object).is_none() && cx.age(since) >= 0
}

/// Whether nobody has said a word of it since it was made: then its controller is the one to look at.
pub(crate) fn is_unattended(cx: &mut Context<'_>, object: &Custom) -> bool {
    let made = object.meta.created.time();
    if !object.conditions.is_empty() || made.is_none_or(|made| cx.age(made) <= ON_ITS_WAY) {
        return false;
    }
    let deployments = cx.inventory().deployments.iter();
    let controller = deployments.filter(|one| one.meta.name().starts_with("cert-manager"));
    let before = cx.findings.len();
    for one in controller.cloned().collect::<Vec<_>>() {
        cx.descend(&one.reference(), |cx| {
            workload::examine(cx, &one);
        });
    }
    cx.findings.len() > before
}

fn speaks_of_error(one: &Custom) -> bool {
    conditions::messages(one).iter().any(|(_, text)| {
        let text = text.to_lowercase();
        ["error", "fail", "denied", "invalid"]
            .iter()
            .any(|word| text.contains(word))
    })
}

/// What its dates say: it has ended, or should have been renewed by now.
pub(crate) fn end(cx: &Context<'_>, object: &Custom) -> Option<(String, String)> {
    let (date, words) = match lapse(object, cx.case.now)? {
        Lapse::Expired(ended) => ("notAfter", format!("expired {} ago", span(cx.age(ended)))),
        Lapse::Overdue(due) => (
            "renewalTime",
            format!("renewal is {} late", span(cx.age(due))),
        ),
    };
    Some((date.to_owned(), words))
}

/// Looks into what was made for a certificate, and into its issuer.
pub(crate) fn examine(cx: &mut Context<'_>, object: &Custom) {
    for one in made(cx, object) {
        conditions::read_texts(cx, &one);
        cx.read_events(&one.kind, &one.meta, |event| event.warning);
        challenge(cx, &one);
    }
    issuer(cx, object);
    if !cx.knows(0.6) {
        controller_logs::of_controller(cx, &object.reference(), "cert-manager-controller");
    }
    if let Some((date, words)) = end(cx, object) {
        let reference = object.reference();
        let path = format!("status.{date}");
        let text = object.text(&path).unwrap_or_default().to_owned();
        let evidence = vec![field(&reference, &path, text)];
        // whoever keeps it from being renewed is the deeper cause
        let confidence = if cx.knows(0.7) { 0.6 } else { 0.85 };
        let ended = date == "notAfter";
        let cause = if ended {
            "certificate-expired"
        } else {
            "certificate-not-renewed"
        };
        cx.report(
            cause,
            &reference,
            confidence,
            evidence,
            &[("words", &words)],
        );
    }
}

/// A challenge that says why it is not done, in whatever words its solver or its own check has.
fn challenge(cx: &mut Context<'_>, one: &Custom) {
    let says = one.text("status.reason").unwrap_or_default();
    let (cause, confidence) = match one.text("spec.type") {
        Some("DNS-01") => ("acme-dns01-failed", 0.85),
        // who does not answer at that address is looked for by its words
        Some("HTTP-01") => ("challenge-not-answered", 0.7),
        _ => return,
    };
    if !says.is_empty() {
        let reference = one.reference();
        let proof = Signal::field(&reference, "status", "status.reason", says).evidence();
        cx.report(cause, &reference, confidence, vec![proof], &[]);
    }
}

/// Requests, orders and challenges of a certificate.
fn made(cx: &Context<'_>, object: &Custom) -> Vec<Arc<Custom>> {
    let inventory = cx.inventory();
    let namespace = &object.meta.key.namespace;
    MADE.iter()
        .filter_map(|kind| inventory.custom(kind))
        .flat_map(|table| table.in_namespace(namespace))
        .filter(|one| is_named_after(one, object) || descends(cx, one, object))
        .cloned()
        .collect()
}

/// `NAME-1`, `NAME-1-2345`: cert-manager counts up what it makes for a certificate.
fn is_named_after(one: &Custom, object: &Custom) -> bool {
    one.meta
        .key
        .name
        .strip_prefix(&*object.meta.key.name)
        .and_then(|rest| rest.strip_prefix('-'))
        .is_some_and(|rest| rest.chars().all(|c| c.is_ascii_digit() || c == '-'))
}

/// An owner chain of at most three steps leads to the object.
fn descends(cx: &Context<'_>, one: &Custom, above: &Custom) -> bool {
    let mut owner = one.meta.owners.first().cloned();
    for _ in 0..3 {
        let Some(up) = owner else { return false };
        if up.name == above.meta.key.name && up.kind == above.kind {
            return true;
        }
        owner = cx
            .inventory()
            .custom(&up.kind)
            .and_then(|table| table.find(&one.meta.key.namespace, &up.name))
            .and_then(|found| found.meta.owners.first().cloned());
    }
    false
}

/// An issuer that is not ready issues nothing, and is what has to be fixed.
fn issuer(cx: &mut Context<'_>, object: &Custom) {
    let Some(name) = object.text("spec.issuerRef.name") else {
        return;
    };
    let kind = object.text("spec.issuerRef.kind").unwrap_or("Issuer");
    let namespace = if kind == "ClusterIssuer" {
        ""
    } else {
        &*object.meta.key.namespace
    };
    let title = format!("issuer {name} is ready");
    let found = cx
        .inventory()
        .custom(kind)
        .and_then(|table| table.find(namespace, name))
        .cloned();
    let Some(issuer) = found else {
        cx.unknown(title, "it is not among what was read");
        return;
    };
    let reference = issuer.reference();
    let conditions = issuer.conditions.as_slice();
    let Some(ready) = conditions
        .condition("Ready")
        .filter(|one| one.status == Truth::False)
    else {
        cx.check(title, true, "");
        return;
    };
    cx.check(title, false, ready.message.to_string());
    let before = cx.findings.len();
    cx.descend(&reference, |cx| {
        conditions::read_texts(cx, &issuer);
        issuer_backend::examine(cx, &issuer);
    });
    let deeper = cx.findings[before..]
        .iter()
        .any(|found| found.confidence >= 0.7);
    let proof = field(
        &reference,
        "status.conditions[Ready].message",
        format!("{}: {}", ready.reason, ready.message),
    );
    cx.report(
        "certificate-issuer-not-ready",
        &reference,
        if deeper { 0.6 } else { 0.92 },
        vec![proof],
        &[("message", &ready.message)],
    );
}
