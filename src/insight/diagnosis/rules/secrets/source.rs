//! The stage before a writer: its store or issuer, which may be missing or not ready.

use std::sync::Arc;

use super::{Failure, answers, credential, issuance, label, provider, report_retry};
use crate::{
    domain::{ConditionStatus, Conditions, Custom, Object, ObjectRef},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::{Finding, Remark},
                signal::field,
            },
            lookup::{conditions, similar, success},
            rules::{self, backend, custom_resource},
        },
        graph::secrets::{SourceRef, Writer},
        health::status::{self, Status},
    },
};

/// Runbooks that only say that a store or an issuer fails.
const UNSPECIFIC: [&str; 4] = [
    causes::CERTIFICATE_ISSUER_NOT_READY,
    causes::EXTERNAL_SECRET_SYNC_FAILED,
    causes::RESOURCE_HEALTH_DEGRADED,
    causes::SECRET_STORE_UNREACHABLE,
];

fn find(cx: &Context<'_>, source: &ObjectRef) -> Option<Arc<Custom>> {
    match cx.inventory().object(source)? {
        Object::Custom(custom) => Some(custom),
        _ => None,
    }
}

/// Returns the stores or the issuer of a writer, as far as they exist.
pub(super) fn of_writer(cx: &Context<'_>, object: &Custom) -> Vec<Arc<Custom>> {
    let named = Writer::of(object)
        .map(|writer| writer.sources())
        .unwrap_or_default();
    named
        .iter()
        .filter_map(|named| find(cx, &named.object))
        .collect()
}

/// Examines the sources of a failing writer. Returns whether one of them explains the failure.
pub(super) fn behind(cx: &mut Context<'_>, object: &Custom, failure: Option<&Failure>) -> bool {
    let Some(writer) = Writer::of(object) else {
        return false;
    };
    let request_error = issuance::issuer_error(cx, object);
    let failure = request_error.as_ref().or(failure);
    writer
        .sources()
        .iter()
        .any(|named| match find(cx, &named.object) {
            Some(source) => is_broken(cx, object, &source, failure),
            None => is_missing(cx, &writer, named, failure),
        })
}

fn is_broken(
    cx: &mut Context<'_>,
    writer: &Custom,
    source: &Custom,
    failure: Option<&Failure>,
) -> bool {
    let reference = source.reference();
    let name = label(&reference);
    let conditions = source.conditions.as_slice();
    let Some(ready) = conditions.condition("Ready") else {
        cx.unknown(
            format!("{name} was not checked"),
            "it has no Ready condition",
        );
        return false;
    };
    if ready.status == ConditionStatus::False {
        if provider::needs_secret_of(cx, source, writer) {
            return true;
        }
        let before = cx.findings.mark();
        let was_examined = cx.has_seen(&reference);
        rules::resource(cx, &reference);
        return was_examined || cx.findings.has_since(before);
    }
    let status = conditions::signal(&reference, ready).evidence();
    cx.expect(
        !ready.is_bad(),
        format!("{name} is ready"),
        format!("{name} is not ready"),
        status.quote,
    );
    let Some(failure) = failure else {
        return false;
    };
    let blames_source = failure
        .signal
        .text
        .contains(&format!("\"{}\"", reference.key.name))
        && failure.says(&[
            "is not ready",
            "secretstore.external-secrets.io",
            "issuer.cert-manager.io",
        ]);
    if blames_source && let Some(since) = success::ready_since(source) {
        report_retry(cx, &writer.reference(), &reference, since, failure);
        return true;
    }
    if failure.says(&["denied by spec.condition"]) {
        let namespace = [("denied", &**writer.meta.namespace())];
        let allowed = field(
            &reference,
            "spec.conditions",
            source.body["spec"]["conditions"].to_string(),
        );
        let values = Comparison::between(failure.signal.evidence(), allowed);
        let cause = causes::SECRET_STORE_DENIES_NAMESPACE;
        let finding = Finding::new(cause, &reference, confidence::CERTAIN)
            .facts(&namespace)
            .confirmed_by(values);
        cx.report(finding);
        return true;
    }
    credential::is_missing(cx, source, &writer.reference(), failure)
        || answers::explain(cx, source, writer, failure)
}

/// Reports a source that is known to be absent, or that the writer's error says is.
fn is_missing(
    cx: &mut Context<'_>,
    writer: &Writer<'_>,
    named: &SourceRef,
    failure: Option<&Failure>,
) -> bool {
    let wanted = &named.object;
    let quoted_name = format!("\"{}\" not found", wanted.key.name);
    let complaint = failure.filter(|failure| failure.signal.text.contains(&quoted_name));
    let state = cx.inventory().exists(wanted);
    if !state.is_absent() && complaint.is_none() {
        let title = format!("{} was not checked", label(wanted));
        cx.unknown(title, "it is not among the objects that were read");
        return false;
    }
    cx.fail(format!("{} does not exist", label(wanted)), &named.field);
    let stated = if named.has_kind {
        label(wanted)
    } else {
        format!("name: {}, without a kind", wanted.key.name)
    };
    let reference = field(&writer.object, &named.field, stated);
    let evidence = Vec::from_iter(complaint.map(|failure| failure.signal.evidence()));
    let missing = label(wanted);
    let user = label(&writer.object);
    let mut facts = vec![
        ("missing", &*missing),
        ("field", &*named.field),
        ("user", &*user),
    ];

    let other = named.with_other_kind(&writer.object.key.namespace);
    if find(cx, &other).is_some() {
        facts.push(("source", &other.key.name));
        facts.push(("meant_kind", &other.kind));
        let values = Comparison::between(reference, field(&other, "kind", &*other.kind));
        let cause = causes::SECRET_SOURCE_WRONG_KIND;
        let finding = Finding::new(cause, &writer.object, confidence::CERTAIN)
            .evidence(evidence)
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
        return true;
    }
    let meant = similar_source(cx, wanted);
    facts.extend(meant.as_deref().map(|meant| ("near", meant)));
    // A source that several writers name has been renamed or removed.
    let is_shared = cx.graph().writers_using(wanted).len() > 1;
    let place = if is_shared { wanted } else { &writer.object };
    let values = Comparison::absent(reference.clone(), &state);
    let evidence = [evidence, vec![reference]].concat();
    let finding = Finding::new(causes::SECRET_SOURCE_MISSING, place, confidence::CERTAIN)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}

/// Names a source of the same kind with a similar name, or with the same name in another namespace.
fn similar_source(cx: &Context<'_>, wanted: &ObjectRef) -> Option<String> {
    let table = cx.inventory().custom(&wanted.kind)?;
    let neighbours = table.in_namespace(&wanted.key.namespace);
    let names = neighbours.map(|source| source.meta.name().to_string());
    similar::nearest(&wanted.key.name, names).or_else(|| {
        let namesake = table
            .iter()
            .find(|source| *source.meta.name() == wanted.key.name)?;
        Some(format!(
            "the one in namespace {}",
            namesake.meta.namespace()
        ))
    })
}

/// Examines a store or an issuer that reports a problem. Returns `None` if it reports none.
pub(super) fn examine(cx: &mut Context<'_>, source: &Custom) -> Option<bool> {
    let Status::Failing(problems) = status::of(cx.inventory(), source, cx.input.now) else {
        return None;
    };
    custom_resource::record_problems(cx, source, &problems);
    let reference = source.reference();
    let conditions = source.conditions.as_slice();
    let ready = conditions.condition("Ready")?;
    let status = conditions::signal(&reference, ready);
    // The condition of a store only says which step fails, and its event says why.
    let is_store = source.kind.ends_with("Store");
    let failure = match Failure::newest(cx, source) {
        Some(event) if is_store => event,
        _ => Failure {
            signal: status.clone(),
            at: None,
        },
    };
    if credential::is_missing(cx, source, &reference, &failure) {
        return Some(true);
    }
    let before = cx.findings.mark();
    cx.match_runbooks(&failure.signal.clone().with("error", failure.reason()));
    if !is_store {
        let cause = causes::CERTIFICATE_ISSUER_NOT_READY;
        let facts = [("message", &*ready.message)];
        let finding = Finding::new(cause, &reference, confidence::CONFIRMED)
            .evidence([status.evidence()])
            .facts(&facts);
        cx.report(finding);
        cx.demote_if_deeper(cause, before);
    } else if provider::is_unreachable(&failure) {
        provider::report_unreachable(cx, source, &failure);
    } else if !cx.findings.has_since(before) {
        custom_resource::quote_status(cx, source, &problems);
    }
    credential::take_over_rejections(cx, source, before, None);

    let deeper = cx.findings.mark();
    if provider::is_down(cx, source, &failure) {
        let is_echo =
            |found: &Finding| found.object == reference && UNSPECIFIC.contains(&&*found.runbook);
        cx.findings.remark(before, is_echo, Remark::Superseded);
        let is_own = |found: &Finding| found.object == reference;
        cx.explain(is_own, deeper, confidence::STRONG);
        cx.support_since(deeper, failure.signal.evidence());
    } else {
        backend::examine(cx, source);
    }
    Some(true)
}
