//! The one step from the findings of the rules to the causes of a diagnosis. It refutes, merges and
//! ranks them, and then describes only those that are shown.

mod advice;
mod circumstances;
mod client;
mod counter_evidence;
mod evidence_chain;
mod kept;
mod log_context;
pub(super) mod mask;
mod outdated;
mod own_error;
mod owner;
mod place;
mod rank;
mod remedy;
mod render;
mod route;
mod scc;
mod steps;
mod title;
mod typed;
mod vm;

use crate::{
    domain::ObjectRef,
    insight::diagnosis::{
        Cause, causes, confidence,
        engine::{context::Context, findings::Finding, placeholders},
        rules::{leads, resolve::mention},
    },
    insight::incidents::says_why,
};
pub(crate) use render::ASK;
pub(super) use render::distinct;

/// Causes that are reported even without a fault, because the state may be intentional.
const INTENTIONAL: [&str; 4] = [
    causes::WAIT_FOR_FIRST_CONSUMER,
    causes::UNBOUND_PVC,
    causes::NODE_CORDONED,
    causes::NODE_MAINTENANCE,
];

/// Returns the findings that hold, the most likely first.
pub(super) fn settle(cx: &mut Context<'_>, fault: bool) -> Vec<Finding> {
    let mut findings = cx.findings.weighed();
    if fault {
        let current = findings.into_iter().map(|found| outdated::check(cx, found));
        findings = current.collect();
    } else if !findings
        .iter()
        .any(|found| INTENTIONAL.contains(&&*found.cause))
    {
        findings.retain(|found| found.is_note);
    }
    let placed = findings
        .into_iter()
        .map(|found| place::at_source(cx, found));
    let mut findings = rank::merged(placed.collect());
    for finding in &mut findings {
        counter_evidence::weigh(cx, finding);
        remedy::weigh(cx, finding);
    }
    let mut findings = rank::ranked(cx.inventory(), findings);
    for finding in &mut findings {
        advice::look_up(cx, finding);
        vm::look_up(cx.inventory(), finding);
        kept::look_up(cx, finding);
        scc::look_up(cx.inventory(), finding);
    }
    if fault && let Some(first) = findings.first_mut() {
        mention::add(cx, first);
    }
    // A cause that cannot say what to change is at most possible. The order stays.
    let mut ceiling = 1.0_f64;
    for finding in &mut findings {
        if finding.confidence.min(ceiling) >= confidence::LIKELY
            && says_why(&finding.cause, finding.confidence)
            && !steps::has_any(cx, finding)
        {
            ceiling = confidence::LIKELY - 0.01;
        }
        finding.confidence = finding.confidence.min(ceiling);
    }
    findings
}

/// Describes settled findings about a subject.
pub(super) fn describe(
    cx: &Context<'_>,
    subject: &ObjectRef,
    fault: bool,
    findings: &mut [Finding],
) -> Vec<Cause> {
    let mut causes: Vec<Cause> = findings
        .iter_mut()
        .map(|finding| cause(cx, subject, finding))
        .collect();
    if fault && let Some((first, finding)) = causes.first_mut().zip(findings.first()) {
        own_error::show(cx, finding, first);
        leads::name_in(cx, finding, first);
        circumstances::add(cx, finding, first);
        advice::quote_named_fields(cx.inventory(), first);
        evidence_chain::complete(cx, subject, first);
        scc::abridge(&mut first.evidence);
        remedy::add_step(cx, finding, first);
        log_context::add(cx, finding, first);
    }
    causes
}

/// Describes one finding, with no evidence but its own.
pub(super) fn cause(cx: &Context<'_>, subject: &ObjectRef, finding: &mut Finding) -> Cause {
    let recheck = format!("oc get {}", placeholders::target(subject));
    finding.facts.insert("again".into(), recheck);
    if !cx.inventory().has_only_messages() {
        finding.facts.insert("subject".into(), subject.short());
    }
    advice::name_intended(cx.inventory(), finding);
    let mut cause = render::cause(cx, finding);
    place::to_template(cx, &mut cause);
    owner::name_in_steps(cx, &mut cause);
    cause
}

/// Describes one finding by its title, its object and its own evidence.
pub(super) fn headline(cx: &Context<'_>, finding: &Finding) -> Cause {
    let mut cause = render::headline(&cx.input, finding);
    place::to_template(cx, &mut cause);
    own_error::show(cx, finding, &mut cause);
    cause
}
