//! Follows an Ingress to the writers of its certificates.

use std::sync::Arc;

use super::{controller, label, users};
use crate::{
    domain::{Custom, Ingress, Key, Kind, Object, Text, json::text},
    insight::{
        addresses::urls::covers,
        diagnosis::{
            Evidence, causes, confidence,
            engine::{context::Context, findings::Finding, signal::field},
        },
        graph::secrets::{AnnotatedRequest, Operator, Writer},
    },
};

/// Seconds that it may take until an Ingress has its Certificate.
const GRACE: i64 = 60;

pub(super) fn requests_certificate(ingress: &Arc<Ingress>) -> bool {
    AnnotatedRequest::of(&Object::Ingress(ingress.clone())).is_some()
}

fn reference_to(ingress: &Ingress, secret: &Key) -> Evidence {
    field(
        &Kind::Ingress.at(&ingress.meta.key),
        "spec.tls[].secretName",
        &*secret.name,
    )
}

/// Returns whether a certificate of an Ingress is not issued or renewed.
pub(crate) fn examine(cx: &mut Context<'_>, ingress: &Arc<Ingress>) -> bool {
    let mut is_broken = false;
    for (hosts, name) in ingress.tls.iter().filter(|(_, name)| !name.is_empty()) {
        let secret = Key::new(ingress.meta.namespace(), name);
        let writers = cx.graph().writers_of(&secret);
        is_broken |= if writers.is_empty() {
            without_writer(cx, ingress, hosts, &secret)
        } else {
            users::follow_broken(cx, &writers, &reference_to(ingress, &secret))
        };
    }
    is_broken
}

/// Follows a TLS Secret without which an Ingress is not served.
pub(crate) fn follow_missing(cx: &mut Context<'_>, ingress: &Ingress, name: &str) {
    let secret = Key::new(ingress.meta.namespace(), name);
    let writers = cx.graph().writers_of(&secret);
    if !users::follow_broken(cx, &writers, &reference_to(ingress, &secret)) {
        users::other_operators(cx, &secret);
    }
}

/// A Secret without a writer may have been created by hand, so it takes more to call that a fault.
fn without_writer(
    cx: &mut Context<'_>,
    ingress: &Arc<Ingress>,
    hosts: &[Text],
    secret: &Key,
) -> bool {
    let created = ingress.meta.created.time();
    if created.is_some_and(|created| cx.is_newer_than(created, GRACE)) {
        return false;
    }
    if !requests_certificate(ingress) {
        return is_written_elsewhere(cx, ingress, hosts, secret);
    }
    let before = cx.findings.mark();
    let is_down = controller::is_down(cx, Operator::CertManager);
    cx.support_since(before, reference_to(ingress, secret));
    is_down
}

/// Reports a Certificate for a host of an Ingress whose Secret nothing uses.
fn is_written_elsewhere(
    cx: &mut Context<'_>,
    ingress: &Ingress,
    hosts: &[Text],
    wanted: &Key,
) -> bool {
    let Some(host) = hosts.first() else {
        return false;
    };
    let graph = cx.graph();
    let unused_secret = |certificate: &Custom| {
        let names = certificate.list("spec.dnsNames");
        if !names.iter().any(|name| covers(text(name), host)) {
            return None;
        }
        let secret = Writer::of(certificate)?.secret()?;
        Some(secret).filter(|secret| graph.users_of(&secret.key).is_empty())
    };
    let writers = graph.writers(Some(&wanted.namespace));
    let Some((certificate, actual)) = writers
        .iter()
        .find_map(|writer| Some((writer.reference(), unused_secret(writer)?)))
    else {
        return false;
    };
    if cx
        .inventory()
        .exists(&Kind::Secret.at(wanted))
        .found()
        .is_some()
    {
        return false;
    }
    let evidence = vec![
        reference_to(ingress, wanted),
        field(&certificate, "spec.secretName", &*actual.key.name),
    ];
    let writer = label(&certificate);
    let facts = [
        ("wanted", &*wanted.name),
        ("actual", &*actual.key.name),
        ("writer", &*writer),
        ("host", &**host),
    ];
    let cause = causes::CERTIFICATE_WRITTEN_UNDER_OTHER_NAME;
    let finding = Finding::new(
        cause,
        &Kind::Ingress.at(&ingress.meta.key),
        confidence::SUPPORTED,
    )
    .evidence(evidence)
    .facts(&facts);
    cx.report(finding);
    true
}
