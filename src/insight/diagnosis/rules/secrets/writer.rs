//! Examines a SealedSecret, an ExternalSecret or a Certificate: first the stages before it, and then its
//! own error.

use super::{
    Failure, certificate, conflict, controller, issuance, old_secret, sealed, source, users,
};
use crate::{
    domain::{Conditions, Custom},
    insight::{
        diagnosis::{
            Evidence, causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::{Finding, Mark, Remark},
                signal::field,
            },
            lookup::{conditions, controller_logs},
            rules::{custom_resource, warnings::MIN_OCCURRENCES},
        },
        graph::secrets::{Operator, Writer, Writing},
        health::status::{self, Problem, Status},
    },
};

pub(super) enum State {
    /// It is new, or a certificate is being issued.
    Starting,
    Failing(Vec<Problem>),
    /// Its controller has not done what is due, as the evidence shows.
    Unattended(Evidence),
    /// It reports no problem.
    Quiet(Status),
}

impl State {
    pub(super) fn of(cx: &Context<'_>, object: &Custom) -> Self {
        let is_certificate = object.kind == "Certificate";
        if is_certificate && certificate::is_being_issued(cx, object) {
            return Self::Starting;
        }
        let status = status::of(cx.inventory(), object, cx.input.now);
        let mut problems = match &status {
            Status::Failing(problems) => problems.clone(),
            Status::Progressing => Vec::from_iter(repeated_failure(cx, object)),
            _ => Vec::new(),
        };
        if is_certificate {
            problems.extend(certificate::renewal_problem(cx, object, &status));
        }
        if !problems.is_empty() {
            return Self::Failing(problems);
        }
        match controller::neglect(cx, object) {
            Some(evidence) => Self::Unattended(evidence),
            None if controller::is_new(cx, object) && status != Status::Healthy => Self::Starting,
            None => Self::Quiet(status),
        }
    }

    pub(super) const fn is_broken(&self) -> bool {
        matches!(self, Self::Failing(_) | Self::Unattended(_))
    }
}

/// Returns the problem of a new writer that has already failed several times.
fn repeated_failure(cx: &Context<'_>, object: &Custom) -> Option<Problem> {
    let name = Operator::of_writer(&object.kind)?.condition();
    let mut conditions = object.conditions.iter();
    let outcome = conditions.find(|condition| condition.kind == name && condition.is_bad())?;
    let events = cx.events(&object.kind, object);
    if !events
        .iter()
        .any(|event| event.warning && event.count >= MIN_OCCURRENCES)
    {
        return None;
    }
    let signal = conditions::signal(&object.reference(), outcome);
    Some(Problem {
        name: name.into(),
        path: format!("status.conditions[{name}]"),
        text: signal.text,
        since: outcome.since.time(),
        is_condition: true,
    })
}

/// Returns whether a writer is failing.
pub(super) fn examine(cx: &mut Context<'_>, object: &Custom) -> bool {
    let reference = object.reference();
    let name = reference.short();
    let before = cx.findings.mark();
    match State::of(cx, object) {
        State::Starting if object.kind == "Certificate" => {
            cx.pass(format!("{name} is being issued"), status::summary(object));
            return false;
        }
        State::Starting => return custom_resource::not_failing(cx, object, &Status::Progressing),
        State::Quiet(status) => return custom_resource::not_failing(cx, object, &status),
        State::Unattended(evidence) => {
            cx.fail(format!("{name} is not being processed"), &evidence.quote);
            controller::explain(cx, object, evidence);
        }
        State::Failing(problems) => {
            custom_resource::record_problems(cx, object, &problems);
            failing(cx, object, &problems);
        }
    }
    old_secret::describe(cx, object, before);
    true
}

fn failing(cx: &mut Context<'_>, object: &Custom, problems: &[Problem]) {
    let Some(writer) = Writer::of(object) else {
        return;
    };
    let before = cx.findings.mark();
    let failure = Failure::newest(cx, object);
    let state = field(&writer.object, &problems[0].path, &problems[0].text);
    let is_explained = controller::is_down(cx, writer.operator)
        || conflict::examine_writer(cx, object)
        || source::behind(cx, object, failure.as_ref());
    if is_explained {
        let mut evidence = Vec::from_iter(failure.map(|failure| failure.signal.evidence()));
        evidence.push(state);
        cx.findings
            .remark(before, |_| true, Remark::Supported(evidence));
    } else {
        own_error(cx, object, &writer, problems, failure.as_ref());
    }
    if writer.operator == Operator::CertManager {
        certificate::report_lapse(cx, object, before);
    }
    if !is_explained && !cx.findings.has_since(before) {
        custom_resource::quote_status(cx, object, problems);
    }
}

fn own_error(
    cx: &mut Context<'_>,
    object: &Custom,
    writer: &Writer<'_>,
    problems: &[Problem],
    failure: Option<&Failure>,
) {
    let before = cx.findings.mark();
    let is_explained = match writer.operator {
        Operator::SealedSecrets => sealed::examine(cx, object),
        Operator::ExternalSecrets => merges_into_nothing(cx, object, writer),
        Operator::CertManager => issuance::examine(cx, object),
    };
    if is_explained {
        return;
    }
    // The condition of an ExternalSecret only says which step fails, and its event says why.
    if let Some(failure) = failure {
        cx.match_runbooks(&failure.signal.clone().with("error", failure.reason()));
    }
    if !cx.findings.has_since(before) || writer.operator != Operator::ExternalSecrets {
        custom_resource::read_status(cx, object, problems);
    }
    if failure.is_none() && !cx.has_root_cause_since(before, confidence::CONFIRMED) {
        match_controller_log(cx, object, writer.operator, before);
    }
}

/// Reads the controller's record about a writer whose events have expired.
fn match_controller_log(cx: &mut Context<'_>, object: &Custom, operator: Operator, before: Mark) {
    if operator != Operator::ExternalSecrets && cx.has_root_cause_since(before, confidence::LIKELY)
    {
        return;
    }
    for pod in controller::pods(cx, operator) {
        controller_logs::match_errors_of(cx, &pod, &object.reference());
    }
}

/// An ExternalSecret with the creationPolicy Merge is Ready although it has written nothing.
fn merges_into_nothing(cx: &mut Context<'_>, object: &Custom, writer: &Writer<'_>) -> bool {
    let conditions = object.conditions.as_slice();
    let Some(ready) = conditions.condition("Ready") else {
        return false;
    };
    let Some(secret) = writer.secret() else {
        return false;
    };
    if writer.writing() != Writing::Merges || ready.reason != "SecretMissing" {
        return false;
    }
    let status = conditions::signal(&writer.object, ready).evidence();
    let mut creators = cx.graph().writers_of(&secret.key);
    creators
        .retain(|other| Writer::of(other).is_some_and(|other| other.writing() != Writing::Merges));
    if users::follow_broken(cx, &creators, &status) {
        return true;
    }
    let policy = field(&writer.object, "spec.target.creationPolicy", "Merge");
    let finding = Finding::new(
        causes::EXTERNAL_SECRET_MERGES_INTO_NOTHING,
        &writer.object,
        confidence::CERTAIN,
    )
    .fact("secret", &secret.key.name)
    .confirmed_by(Comparison::between(status, policy));
    cx.report(finding);
    true
}
