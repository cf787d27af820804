//! Generic rule for kinds that have no rule of their own: judges an object by its status and
//! follows its dependencies.

use std::sync::Arc;

use crate::{
    domain::{CompactSort, Custom},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                context::Context,
                findings::{Finding, Remark},
                signal::{Signal, field},
            },
            lookup::conditions,
            rules::{
                backend,
                network::routes,
                openshift::{cluster_operator, olm},
                related, secrets,
                storage::lvms,
                warnings,
            },
        },
        health::status::{self, Problem, Status},
        incidents::says_why,
    },
};

/// Examines a custom resource. Returns whether it is failing.
pub(crate) fn examine(cx: &mut Context<'_>, object: &Arc<Custom>) -> bool {
    let reference = object.reference();
    if let Some(is_failing) = secrets::examine(cx, object) {
        return is_failing;
    }
    let forwarding = routes::KINDS.contains(&&*object.kind) && routes::custom(cx, object);
    let status = status::of(cx.inventory(), object, cx.input.now);
    let Status::Failing(problems) = &status else {
        return not_failing(cx, object, &status)
            | forwarding
            | related::lacks_companion(cx, object)
            | olm::operator_groups(cx, object);
    };
    record_problems(cx, object, problems);
    let before = cx.findings.mark();
    read_status(cx, object, problems);
    cx.read_events(&object.kind, &object.meta, |event| event.warning);
    let matched = cx.findings.has_since(before);
    let own = cx.findings.mark();
    match &*object.kind {
        "ClusterOperator" => cluster_operator::operands(cx, object),
        "LVMCluster" => lvms::objects(cx),
        _ => {}
    }
    let explained = forwarding || related::examine(cx, object, problems, matched);
    if !matched
        && cx
            .findings
            .since(before)
            .all(|finding| finding.object != reference)
    {
        quote_status(cx, object, problems);
    }
    if explained {
        // Its own status only repeats that one of its dependencies is failing, unless it gives a
        // reason and they do not.
        let has_deeper = cx.has_root_cause_since(own, confidence::WEAK);
        let repeats = |found: &Finding| {
            found.object == reference
                && (has_deeper || !says_why(&found.cause, found.confidence))
                && (!found.confirmed || found.confidence < confidence::CONFIRMED)
        };
        cx.findings.remark(before, repeats, Remark::Symptom);
        // So does a finding that blames a dependency on the word of this object alone.
        let is_hearsay = |found: &Finding| {
            found.object != reference
                && !found.confirmed
                && found.evidence.iter().all(|item| item.object == reference)
        };
        cx.explain(is_hearsay, own, confidence::SUPPORTED);
    } else {
        backend::examine(cx, object);
    }
    true
}

pub(super) fn record_problems(cx: &mut Context<'_>, object: &Custom, problems: &[Problem]) {
    let name = object.reference().short();
    for problem in problems {
        let title = format!("{name} reports a problem in {}", problem.name);
        cx.fail(title, problem.text.clone());
    }
}

/// Records the checks for an object whose status reports no problem. Returns whether its events
/// report one.
pub(super) fn not_failing(cx: &mut Context<'_>, object: &Custom, status: &Status) -> bool {
    let name = object.reference().short();
    match status {
        Status::Healthy => cx.pass(
            format!("{name} reports that it is healthy"),
            status::summary(object),
        ),
        Status::Superseded => cx.pass(
            format!("{name} failed, but is no longer the latest run"),
            status::summary(object),
        ),
        Status::Cancelled => cx.pass(format!("{name} was cancelled"), status::summary(object)),
        Status::Progressing => cx.unknown(
            format!("{name} is still being reconciled"),
            status::summary(object),
        ),
        _ => cx.unknown(
            format!("The status of {name} was not checked"),
            "it has no known condition or phase",
        ),
    }
    if let Some(observed) = object.body["status"]["observedGeneration"]
        .as_i64()
        .filter(|seen| *seen < object.meta.generation && *status == Status::Progressing)
    {
        let text = format!(
            "{observed}, but metadata.generation is {}",
            object.meta.generation
        );
        let evidence = vec![field(
            &object.reference(),
            "status.observedGeneration",
            text,
        )];
        let finding =
            Finding::note(causes::SPEC_NOT_OBSERVED, &object.reference()).evidence(evidence);
        cx.report(finding);
    }
    !matches!(status, Status::Superseded | Status::Cancelled)
        && warnings::examine(
            cx,
            &object.reference(),
            &object.meta,
            *status == Status::Healthy,
        )
}

pub(super) fn read_status(cx: &mut Context<'_>, object: &Custom, problems: &[Problem]) {
    let reference = object.reference();
    for problem in problems {
        let topic = if problem.is_condition {
            format!("condition:{}", problem.name)
        } else {
            "status".into()
        };
        cx.match_runbooks(&Signal::field(
            &reference,
            topic,
            &problem.path,
            &*problem.text,
        ));
    }
    for (path, text) in conditions::messages(object) {
        cx.match_runbooks(&Signal::field(&reference, "status", &path, text));
    }
}

/// Quotes the object's own status and events, for when no runbook matches.
pub(super) fn quote_status(cx: &mut Context<'_>, object: &Custom, problems: &[Problem]) {
    let reference = object.reference();
    let mut evidence: Vec<Evidence> = problems
        .iter()
        .map(|problem| field(&reference, &problem.path, &*problem.text))
        .collect();
    evidence.extend(conditions::status_evidence(object));
    evidence.extend(cx.warnings(&reference, &object.meta).into_iter().next());
    evidence.compact_sort_by_key(|item| std::cmp::Reverse(item.quote.len()));
    let message = evidence
        .first()
        .map(|item| item.quote.clone())
        .unwrap_or_default();
    let finding = Finding::new(
        causes::RESOURCE_HEALTH_DEGRADED,
        &reference,
        confidence::LIKELY,
    )
    .evidence(evidence)
    .fact("message", &message);
    cx.report(finding);
}
