//! The CertificateRequests, Orders and Challenges of a Certificate. They hold its errors, but cert-manager
//! generates them, so the object to change is the Certificate, its issuer or the issuer's token.

use std::sync::Arc;

use super::{Failure, credential, relocate, source, writer};
use crate::{
    domain::{Conditions, Custom, Meta, ObjectRef},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::{Finding, Remark},
                signal::{Signal, field},
            },
            lookup::conditions,
            rules,
        },
        graph::Relation,
        health::status,
    },
};

const PART_KINDS: [&str; 3] = ["CertificateRequest", "Order", "Challenge"];
/// Causes that lie in the solvers or the account of an issuer, whichever Certificate meets them.
const IN_ISSUER: [&str; 5] = [
    causes::ACME_DNS01_FAILED,
    causes::ACME_HTTP01_WRONG_RESPONSE,
    causes::ACME_NO_SOLVER,
    causes::ACME_PROFILE_UNKNOWN,
    causes::MISSING_SECRET,
];

/// Leaves a request, an Order or a Challenge to its Certificate. Returns `None` for any other object,
/// and if the Certificate is not known.
pub(super) fn examine_part(cx: &mut Context<'_>, part: &Custom) -> Option<bool> {
    if !PART_KINDS.contains(&&*part.kind) {
        return None;
    }
    let Some(certificate) = certificate_of(cx, part) else {
        return examine_alone(cx, part);
    };
    if is_of_earlier_revision(part, certificate) {
        let title = format!(
            "{} is of a revision that was issued",
            part.reference().short()
        );
        cx.pass(title, status::summary(certificate));
        return Some(false);
    }
    let is_failing = writer::State::of(cx, certificate).is_broken();
    rules::resource(cx, &certificate.reference());
    Some(is_failing)
}

/// Examines a failing Order whose Certificate is not known through its Challenges.
fn examine_alone(cx: &mut Context<'_>, part: &Custom) -> Option<bool> {
    let is_failing = matches!(
        status::of(cx.inventory(), part, cx.input.now),
        status::Status::Failing(_)
    );
    if part.kind != "Order" || !is_failing {
        return None;
    }
    let before = cx.findings.mark();
    for challenge in parts(cx, part) {
        read(cx, &challenge);
    }
    if cx.findings.has_since(before) {
        Some(true)
    } else {
        None
    }
}

/// Whether a part of the current issuance reports an error.
pub(super) fn has_failed(cx: &Context<'_>, certificate: &Custom) -> bool {
    let parts = parts(cx, certificate);
    parts
        .iter()
        .any(|part| status::has_failed(part) || has_error(part))
        || issuer_error(cx, certificate).is_some()
}

/// Returns the condition in which a Certificate's request says that its issuer does not exist.
pub(super) fn issuer_error(cx: &Context<'_>, certificate: &Custom) -> Option<Failure> {
    if certificate.kind != "Certificate" {
        return None;
    }
    parts(cx, certificate).iter().find_map(|request| {
        let conditions = request.conditions.as_slice();
        let ready = conditions.condition("Ready")?;
        if !ready.is_bad()
            || !ready.message.starts_with("Referenced")
            || !ready.message.contains("not found")
        {
            return None;
        }
        Some(Failure {
            signal: conditions::signal(&request.reference(), ready),
            at: None,
        })
    })
}

/// Examines the parts of a failing Certificate. Returns whether they show a cause.
pub(super) fn examine(cx: &mut Context<'_>, certificate: &Custom) -> bool {
    let reference = certificate.reference();
    let issuer = source::of_writer(cx, certificate).into_iter().next();
    let parts = parts(cx, certificate);
    if let Some(issuer) = &issuer {
        let errors: Vec<Failure> = parts
            .iter()
            .filter_map(|part| challenge_error(cx, part))
            .collect();
        if errors
            .iter()
            .any(|error| credential::is_missing(cx, issuer, &reference, error))
        {
            return true;
        }
    }
    if parts.iter().any(|part| solver_fails(cx, part)) {
        return true;
    }
    let before = cx.findings.mark();
    parts.iter().for_each(|part| read(cx, part));
    let is_at_part = |found: &Finding| PART_KINDS.contains(&&*found.object.kind);
    let name = format!("Certificate {}", reference.key);
    cx.findings
        .remark(before, is_at_part, Remark::Fact("name", name));
    if let Some(issuer) = &issuer {
        let failed = parts
            .iter()
            .find(|part| part.kind == "Challenge" && has_error(part));
        let solver = failed.and_then(|challenge| challenge.at("spec.solver"));
        credential::take_over_rejections(cx, issuer, before, solver);
        // The rejection says why the challenge fails, wherever it has led.
        let is_elsewhere = |found: &Finding| !is_at_part(found) && !found.symptom && !found.is_note;
        if cx.findings.since(before).any(is_elsewhere) {
            let is_echo =
                |found: &Finding| is_at_part(found) && found.cause == causes::ACME_DNS01_FAILED;
            cx.findings.remark(before, is_echo, Remark::Superseded);
        }
    }
    relocate(cx, before, |found| match &issuer {
        _ if !is_at_part(found) => None,
        Some(issuer) if IN_ISSUER.contains(&&*found.cause) => Some(issuer.reference()),
        _ => Some(reference.clone()),
    });
    cx.findings.has_since(before)
}

/// Examines the pod and the Ingress that answer an HTTP-01 challenge. Returns whether one has a cause.
fn solver_fails(cx: &mut Context<'_>, part: &Custom) -> bool {
    if part.text("spec.type") != Some("HTTP-01") {
        return false;
    }
    let before = cx.findings.mark();
    for solver in cx.graph().targets(&part.reference(), Relation::Owns) {
        rules::resource(cx, &solver);
    }
    let has_cause = cx.has_root_cause_since(before, confidence::STRONG);
    if let Some(error) = challenge_error(cx, part) {
        cx.support_since(before, error.signal.evidence());
    }
    has_cause
}

/// Returns the issuer from whose solver cert-manager has generated a pod, a Service or an Ingress.
pub(crate) fn issuer_of_solver(cx: &Context<'_>, object: &ObjectRef) -> Option<ObjectRef> {
    let inventory = cx.inventory();
    let solver = inventory.object(object)?;
    let owner = solver
        .meta()
        .owners
        .iter()
        .find(|owner| owner.kind == "Challenge")?;
    let challenge = inventory
        .custom("Challenge")?
        .find(&object.key.namespace, &owner.name)?;
    let issuer = source::of_writer(cx, certificate_of(cx, challenge)?)
        .into_iter()
        .next()?;
    Some(issuer.reference())
}

fn certificate_of<'a>(cx: &Context<'a>, part: &Custom) -> Option<&'a Arc<Custom>> {
    let mut certificates = cx
        .inventory()
        .custom("Certificate")?
        .in_namespace(part.meta.namespace());
    certificates.find(|certificate| belongs_to(cx, part, certificate))
}

fn challenge_error(cx: &Context<'_>, part: &Custom) -> Option<Failure> {
    let reason = part.text("status.reason")?;
    let event = Failure::newest(cx, part);
    Some(Failure {
        signal: Signal::field(&part.reference(), "status", "status.reason", reason),
        at: event.and_then(|event| event.at),
    })
}

fn read(cx: &mut Context<'_>, part: &Custom) {
    if part.kind == "Challenge" && part.text("status.state") == Some("valid") {
        return passed_challenge(cx, part);
    }
    conditions::match_status(cx, part);
    cx.read_events(&part.kind, &part.meta, |event| event.warning);
    challenge(cx, part);
}

fn has_error(object: &Custom) -> bool {
    conditions::messages(object).iter().any(|(_, text)| {
        let text = text.to_lowercase();
        ["error", "fail", "denied", "invalid"]
            .iter()
            .any(|word| text.contains(word))
    })
}

/// A Challenge that has passed can still block its Order, if cert-manager fails to clean it up.
fn passed_challenge(cx: &mut Context<'_>, object: &Custom) {
    let reason = object.text("status.reason").unwrap_or_default();
    if object.body["status"]["processing"] == true && has_error(object) {
        cx.read_events(&object.kind, &object.meta, |event| {
            event.reason == "CleanUpError"
        });
        let reference = object.reference();
        let finding = Finding::new(
            causes::RESOURCE_HEALTH_DEGRADED,
            &reference,
            confidence::SUPPORTED,
        )
        .evidence([field(&reference, "status.reason", reason)])
        .fact("message", reason);
        cx.report(finding);
    }
}

/// Reports a Challenge that has a `status.reason`, whatever its wording.
fn challenge(cx: &mut Context<'_>, object: &Custom) {
    let reason = object.text("status.reason").unwrap_or_default();
    let (cause, confidence) = match object.text("spec.type") {
        Some("DNS-01") => (causes::ACME_DNS01_FAILED, confidence::STRONG),
        // Lower, so that a runbook that matches the reason can name what does not respond.
        Some("HTTP-01") => (causes::CHALLENGE_NOT_ANSWERED, confidence::SUPPORTED),
        _ => return,
    };
    if !reason.is_empty() {
        let reference = object.reference();
        let solver = object.text("spec.type").unwrap_or_default();
        let values = Comparison::between(
            field(&reference, "status.reason", reason),
            field(&reference, "spec.type", solver),
        );
        cx.report(Finding::new(cause, &reference, confidence).confirmed_by(values));
    }
}

/// Returns the objects that cert-manager has generated for the current issuance of a Certificate, or for
/// an Order.
fn parts(cx: &Context<'_>, whole: &Custom) -> Vec<Arc<Custom>> {
    PART_KINDS
        .iter()
        .filter_map(|kind| cx.inventory().custom(kind))
        .flat_map(|table| table.in_namespace(whole.meta.namespace()))
        .filter(|part| belongs_to(cx, part, whole) && !is_of_earlier_revision(part, whole))
        .cloned()
        .collect()
}

/// The owners decide where they are known. Otherwise the name does.
fn belongs_to(cx: &Context<'_>, part: &Custom, whole: &Custom) -> bool {
    let owner = |meta: &Meta| {
        let first = meta.owners.first()?;
        cx.inventory()
            .custom(&first.kind)?
            .find(meta.namespace(), &first.name)
    };
    let mut owners = std::iter::successors(owner(&part.meta), |parent| owner(&parent.meta))
        .take(PART_KINDS.len());
    match owners.find(|parent| parent.kind == whole.kind) {
        Some(parent) => parent.meta.key == whole.meta.key,
        None => numbers(part, whole).is_some(),
    }
}

/// Returns the numbers after the name of the whole, as `1-2345` of `NAME-1-2345`.
fn numbers<'p>(part: &'p Custom, whole: &Custom) -> Option<&'p str> {
    let rest = part
        .meta
        .name()
        .strip_prefix(&**whole.meta.name())?
        .strip_prefix('-')?;
    Some(rest).filter(|rest| rest.chars().all(|c| c.is_ascii_digit() || c == '-'))
}

/// Whether the Certificate has been issued since. The first number of a part is its revision.
fn is_of_earlier_revision(part: &Custom, certificate: &Custom) -> bool {
    let issued = certificate
        .at("status.revision")
        .and_then(serde_json::Value::as_i64);
    let revision = numbers(part, certificate)
        .and_then(|numbers| numbers.split('-').next()?.parse::<i64>().ok());
    revision.is_some() && revision <= issued
}
