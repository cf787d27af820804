//! Looks up what an error mentions, as an engineer would: the volume behind a path, the setting
//! behind a value, the Service behind an address, the bindings of an identity.
//!
//! The resolvers know no program. Each takes a [`Failure`] and returns a [`Lead`] only if the
//! objects have something to add to the message.

mod access;
pub(crate) mod call;
mod capabilities;
mod configuration;
mod data_path;
mod failure;
pub(crate) mod limits;
pub(crate) mod listener;
pub(crate) mod mention;
mod missing_file;
mod open_mode;
mod program;
mod rbac;
mod traceback;
pub(crate) mod variable;

use crate::{
    domain::{Container, Pod},
    insight::diagnosis::{
        Evidence, causes, confidence,
        engine::{
            comparison::Comparison,
            context::Context,
            findings::{Finding, Mark, Remark},
            signal::{Signal, field},
        },
        lookup::settings::Settings,
    },
};
use failure::{Failure, Lead};

type Resolver = fn(&Context<'_>, &Failure<'_>) -> Option<Lead>;

/// The first resolver with a lead explains an error, so the more specific ones come first.
const RESOLVERS: [Resolver; 15] = [
    open_mode::resolve,
    variable::unexpanded,
    program::line_endings,
    missing_file::sub_path,
    rbac::resolve,
    listener::cannot_bind,
    capabilities::user,
    capabilities::resolve,
    access::resolve,
    program::missing_module,
    missing_file::resolve,
    program::missing_program,
    variable::missing,
    limits::killed_child,
    configuration::rejected,
];

/// Maximum number of quotes of a lead, with those of the pattern matches that it replaces.
const MAX_EVIDENCE: usize = 8;

/// Resolves the errors of a container, most telling first, after they were matched against the
/// runbooks. Returns whether it found a cause.
pub(crate) fn errors(cx: &mut Context<'_>, pod: &Pod, container: &str, errors: &[Signal]) -> bool {
    let Some((container, first)) = pod.spec.container(container).zip(errors.first()) else {
        return false;
    };
    let settings = Settings::of(cx, pod, container);
    let parse = |signal| Failure::new(pod, container, &settings, signal);
    let failures: Vec<Failure<'_>> = errors.iter().map(parse).collect();
    if call::follow(cx, &failures[0]) {
        return true;
    }
    let leads = failures.iter().enumerate().filter_map(|(nth, failure)| {
        let lead = RESOLVERS.iter().find_map(|resolve| resolve(cx, failure))?;
        // A runbook that knows the most telling error outranks a lead from a later one.
        let is_minor = nth > 0
            && cx.findings.iter().any(|found| {
                quotes(found, first)
                    && found.confidence >= confidence::STRONG
                    && !found.symptom
                    && !covers(cx, &lead, found)
            });
        (!is_minor).then_some((lead, failure.signal))
    });
    match leads.min_by(|(a, _), (b, _)| b.confidence.total_cmp(&a.confidence)) {
        Some((lead, signal)) => conclude(cx, pod, container, lead, Some(signal)),
        None => failures[1..]
            .iter()
            .any(|failure| call::follow(cx, failure)),
    }
}

/// Resolves the last of these log records that was matched as a denied request to the API server.
pub(crate) fn denial(cx: &mut Context<'_>, records: &[Signal]) {
    let is_denial = |record: &&Signal| {
        cx.findings
            .iter()
            .any(|found| found.cause == causes::RBAC_FORBIDDEN && quotes(found, record))
    };
    if let Some(record) = records.iter().rfind(is_denial)
        && let Some(log) = &record.log
        && let Some(pod) = cx.inventory().pods.find(&log.namespace, &log.pod)
    {
        errors(cx, pod, &log.container, std::slice::from_ref(record));
    }
}

/// Checks a container that exits without an error that could be resolved. Returns whether it found a
/// cause.
pub(crate) fn exit(
    cx: &mut Context<'_>,
    pod: &Pod,
    container: &str,
    code: i32,
    log_explains: bool,
) -> bool {
    let Some(container) = pod.spec.container(container) else {
        return false;
    };
    let mut usage = program::usage(cx, pod, container);
    if log_explains && !cx.has_cause(causes::APP_CONFIG_ERROR) {
        usage = None;
    }
    let found = usage.or_else(|| {
        let lead = (code == 0).then(|| program::daemonizes(cx, pod, container))??;
        let path = format!("status.containerStatuses[{}]", container.name);
        Some(lead.quoting([field(&pod.reference(), &path, "exit code 0")]))
    });
    found.is_some_and(|lead| conclude(cx, pod, container, lead, None))
}

fn quotes(finding: &Finding, error: &Signal) -> bool {
    finding.evidence.iter().any(|item| is_quote(item, error))
}

fn is_quote(item: &Evidence, error: &Signal) -> bool {
    item.object == error.object && item.quote.starts_with(&error.text)
}

/// Whether a lead says more exactly what a finding says.
fn covers(cx: &Context<'_>, lead: &Lead, found: &Finding) -> bool {
    let runbook = cx.input.runbooks.get(lead.runbook);
    runbook.is_some_and(|runbook| runbook.cause == found.cause)
        || lead.decides.contains(&&*found.cause)
}

/// Reports a lead for an error, or for the first thing that it quotes. It stands for the pattern matches that it covers, and a
/// confirmed one outranks other readings of the same error. Returns whether it is likely.
fn conclude(
    cx: &mut Context<'_>,
    pod: &Pod,
    container: &Container,
    lead: Lead,
    error: Option<&Signal>,
) -> bool {
    let own = pod.reference();
    let object = lead.object.as_ref().unwrap_or(&own);
    let mut finding = cx.finding(lead.runbook, object, lead.confidence);
    let is_covered = |found: &Finding| {
        let name = found.facts.get("container");
        found.object == own
            && (found.cause == finding.cause || lead.decides.contains(&&*found.cause))
            && name.is_none_or(|name| *name == *container.name)
    };
    let covered = cx.findings.supersede(Mark::START, is_covered);
    // A pattern's quote has the telling phrase highlighted.
    let quoted = covered.iter().flat_map(|found| &found.evidence);
    finding.quote(error.map(|error| {
        let highlighted = quoted.clone().find(|item| is_quote(item, error));
        highlighted.cloned().unwrap_or_else(|| error.evidence())
    }));
    finding.quote(lead.evidence);
    let mut pairs = finding.evidence.windows(2);
    let values = if lead.confidence >= confidence::CONFIRMED {
        pairs.find_map(|pair| Comparison::between(pair[0].clone(), pair[1].clone()))
    } else {
        None
    };
    if values.is_some()
        && let Some(error) = error
    {
        let is_rival =
            |found: &Finding| (found.object == own || !found.confirmed) && quotes(found, error);
        cx.findings
            .remark(Mark::START, is_rival, Remark::AtMost(confidence::LIKELY));
    }
    if let Some(check) = lead.failed_check {
        cx.fail(
            check,
            finding.evidence.last().map_or("", |item| &item.quote),
        );
    }
    finding.quote(quoted.cloned());
    finding.evidence.truncate(MAX_EVIDENCE);
    for found in covered {
        finding.confidence = finding.confidence.max(found.confidence);
        finding.confirmed |= found.confirmed && found.cause == finding.cause;
        finding.facts.extend(found.facts);
        finding.ids.extend(found.ids);
    }
    finding.facts.extend(cx.names(&own));
    let names = [("container", &container.name), ("image", &container.image)];
    finding
        .facts
        .extend(names.map(|(name, value)| (name.into(), value.to_string())));
    finding.facts.extend(lead.facts);
    finding.corrections = lead.corrections;
    let is_likely = finding.confidence >= confidence::LIKELY;
    cx.add(finding.confirmed_by(values));
    is_likely
}
