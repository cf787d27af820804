//! The state and the dates of a Certificate.

use super::issuance;
use crate::{
    domain::{Condition, ConditionStatus, Custom},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{
                context::{Context, span},
                findings::{Finding, Mark, Remark},
                signal::field,
            },
        },
        health::{
            renewal::{Lapse, lapse},
            status::{Problem, Status},
        },
    },
};

/// Seconds that the ACME server and DNS propagation may take.
const ISSUANCE_GRACE: i64 = 600;
/// Seconds for which a renewal may have errors. The first self check of a challenge usually fails.
const RENEWAL_GRACE: i64 = 120;

fn issuing(object: &Custom) -> Option<&Condition> {
    let mut conditions = object.conditions.iter();
    conditions
        .find(|condition| condition.kind == "Issuing" && condition.status == ConditionStatus::True)
}

/// Whether issuance started recently and has no error yet.
pub(super) fn is_being_issued(cx: &Context<'_>, object: &Custom) -> bool {
    let Some(since) = issuing(object).and_then(|condition| condition.since.time()) else {
        return false;
    };
    let is_recent = cx.is_newer_than(since, ISSUANCE_GRACE) && !cx.is_newer_than(since, 0);
    let attempts = object.at("status.failedIssuanceAttempts");
    let failed_before = attempts.and_then(serde_json::Value::as_i64).unwrap_or(0) > 0;
    is_recent
        && !failed_before
        && !issuance::has_failed(cx, object)
        && lapse(object, cx.input.now).is_none()
}

/// Returns the field with the date that has passed, and says how long ago that was.
fn overdue(cx: &Context<'_>, object: &Custom) -> Option<(&'static str, String)> {
    Some(match lapse(object, cx.input.now)? {
        Lapse::Expired(ended) => ("notAfter", format!("expired {} ago", span(cx.age(ended)))),
        Lapse::Overdue(due) => (
            "renewalTime",
            format!("renewal is {} late", span(cx.age(due))),
        ),
    })
}

/// Returns a problem that `Ready` does not show: a date has passed, or a renewal does not complete.
pub(super) fn renewal_problem(
    cx: &Context<'_>,
    object: &Custom,
    status: &Status,
) -> Option<Problem> {
    if let Some((date, text)) = overdue(cx, object) {
        return Some(Problem {
            name: date.into(),
            path: format!("status.{date}"),
            text,
            since: None,
            is_condition: false,
        });
    }
    let renewal = issuing(object)?;
    if *status != Status::Healthy || cx.is_newer_than(renewal.since.time()?, RENEWAL_GRACE) {
        return None;
    }
    Some(Problem {
        name: "Issuing".into(),
        path: "status.conditions[Issuing]".into(),
        text: format!("{}: {}", renewal.reason, renewal.message),
        since: renewal.since.time(),
        is_condition: true,
    })
}

/// Reports a certificate that has expired or is overdue. The findings after a mark say what blocks it.
pub(super) fn report_lapse(cx: &mut Context<'_>, object: &Custom, since: Mark) {
    let Some((date, words)) = overdue(cx, object) else {
        return;
    };
    let reference = object.reference();
    let path = format!("status.{date}");
    let evidence = field(&reference, &path, object.text(&path).unwrap_or_default());
    if cx.has_root_cause_since(since, confidence::SUPPORTED) {
        let is_cause = |found: &Finding| !found.is_note;
        return cx
            .findings
            .remark(since, is_cause, Remark::Supported(vec![evidence]));
    }
    let cause = match date {
        "notAfter" => causes::CERTIFICATE_EXPIRED,
        _ => causes::CERTIFICATE_NOT_RENEWED,
    };
    let finding = Finding::new(cause, &reference, confidence::STRONG)
        .evidence([evidence])
        .fact("words", &words);
    cx.report(finding);
}
