//! Follows a failed call from the client's error to its cause, which is often in another pod.
//!
//! `logs::call` reads how the call failed, and `callee` finds what was called. `address` compares
//! the address with the objects. If it is right, `server` examines the Service, its pods and their
//! logs, whose errors are followed in turn.

mod address;
mod callee;
mod login;
mod server;
mod server_setting;
mod service_links;
pub(crate) mod unlogged;

use std::sync::Arc;

use super::failure::{Failure, Lead};
use crate::{
    domain::{Key, Pod, Service},
    insight::diagnosis::{
        causes, confidence,
        engine::{
            context::Context,
            findings::{Finding, Mark},
            signal::Signal,
        },
        logs::call::Fault,
        lookup::settings::{Setting, Settings},
        rules::{
            network::{dns, egress},
            resolve,
        },
    },
};
use callee::{Call, Target, Tie};

/// Returns whether an error is a failed call whose cause was found.
pub(super) fn follow(cx: &mut Context<'_>, failure: &Failure<'_>) -> bool {
    let call = Call::of(cx, failure);
    examine(cx, &call)
}

fn examine(cx: &mut Context<'_>, call: &Call<'_>) -> bool {
    let failure = call.failure;
    let malformed = service_links::injected(cx, failure).or_else(|| address::malformed(cx, call));
    if let Some(lead) = malformed {
        let error = Some(failure.signal);
        resolve::conclude(cx, failure.pod, failure.container, lead, error);
        return true;
    }
    match call.fault {
        Fault::Unreachable | Fault::Slow
            if egress::blocks(cx, failure.pod, &failure.error, failure.signal) =>
        {
            true
        }
        Fault::Unresolved | Fault::LookupUnanswered => unresolved(cx, call),
        Fault::Unreachable => unconnected(cx, call) || server::reachable(cx, call),
        Fault::Gateway => unconnected(cx, call) || server::answered(cx, call),
        Fault::Slow => server::answered(cx, call) || call.conclude(cx, address::slow(call)),
        Fault::NoPassword | Fault::LoginRefused | Fault::UnknownLogin => login::examine(cx, call),
        Fault::CertificateExpired | Fault::CertificateRejected => {
            server_setting::certificate(cx, call)
        }
        Fault::Limit(limit) => server_setting::limit(cx, call, limit),
        Fault::SchemaMissing => {
            let before = cx.findings.mark();
            unlogged::jobs(cx, failure.pod, &["migrat", "schema"]);
            server::explain(cx, call, &[], before)
        }
        Fault::NoScheme | Fault::NotTls => false,
        Fault::ReadOnlyServer | Fault::Other => server::answered(cx, call),
    }
}

/// Follows an error that proves little by itself. Returns whether it leads to a Service that is down.
pub(crate) fn follow_if_down(cx: &mut Context<'_>, pod: &Pod, signal: &Signal) -> bool {
    let is_down = with_call(cx, pod, signal, |cx, call| {
        let is_unconnected = matches!(call.fault, Fault::Unreachable | Fault::Gateway);
        (is_unconnected || call.tie == Tie::Named) && server::any_down(cx, call)
    });
    is_down.unwrap_or_default()
}

/// Follows the line that a runbook took for the cause, which may be far from the end of the log.
fn follow_matched(cx: &mut Context<'_>, pod: &Pod) -> Option<bool> {
    let object = pod.reference();
    let found = cx.findings.root_causes(Mark::START, confidence::LIKELY);
    let matched = found.filter(|found| found.object == object && found.cause == found.runbook);
    let lines: Vec<_> = matched.filter_map(|found| found.evidence.first()).collect();
    let line = lines.into_iter().find(|line| {
        let fault = Fault::of_text(&line.quote);
        line.log.is_some() && matches!(fault, Fault::Limit(_) | Fault::Unreachable)
    })?;
    let signal = Signal::line(&object, "log:app", line.log.as_ref()?, &line.quote, None);
    with_call(cx, pod, &signal, examine)
}

/// Whether a line of a pod's log may be about a call to another pod.
pub(crate) fn leads_to(cx: &mut Context<'_>, pod: &Pod, signal: &Signal, server: &Pod) -> bool {
    let selects = |service: &Arc<Service>| {
        service.meta.namespace() == server.meta.namespace() && callee::selects(service, server)
    };
    with_call(cx, pod, signal, |_, call| call.services().any(selects)).unwrap_or_default()
}

/// Returns the Service that an error comes from, if there is no doubt about it.
pub(super) fn server_of(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Arc<Service>> {
    Call::of(cx, failure).server().cloned()
}

/// Returns the address that an error is about, and the setting that has it.
pub(super) fn address_of<'f>(
    cx: &Context<'_>,
    failure: &'f Failure<'f>,
) -> Option<(String, Option<&'f Setting>)> {
    let call = Call::of(cx, failure);
    let is_about_address = call.is_certain() && call.fault != Fault::SchemaMissing;
    if !is_about_address {
        return None;
    }
    let target = call.target()?;
    Some((target.at.to_string(), target.setting))
}

fn with_call<T>(
    cx: &mut Context<'_>,
    pod: &Pod,
    signal: &Signal,
    examine: impl FnOnce(&mut Context<'_>, &Call<'_>) -> T,
) -> Option<T> {
    let container = pod.spec.container(&signal.log.as_ref()?.container)?;
    let settings = Settings::of(cx, pod, container);
    let failure = Failure::new(pod, container, &settings, signal);
    let call = Call::of(cx, &failure);
    Some(examine(cx, &call))
}

/// Examines a call that did not reach its server: first the address, then the Service.
fn unconnected(cx: &mut Context<'_>, call: &Call<'_>) -> bool {
    wrong_address(cx, call, address::check) || server::any_down(cx, call)
}

/// Reports the address that `check` finds fault with. If the error names none, it must be the only
/// such one.
fn wrong_address(
    cx: &mut Context<'_>,
    call: &Call<'_>,
    check: fn(&Context<'_>, &Call<'_>, &Target<'_>) -> Option<Lead>,
) -> bool {
    let targets = call.targets.iter();
    let wrong = targets.filter_map(|target| Some((target, check(cx, call, target)?)));
    let mut wrong: Vec<_> = wrong.take(2).collect();
    if wrong.is_empty() || wrong.len() > 1 && call.tie != Tie::Named {
        return false;
    }
    let (target, lead) = wrong.swap_remove(0);
    address::lacks_service(cx, call, target) || call.conclude(cx, lead)
}

fn unresolved(cx: &mut Context<'_>, call: &Call<'_>) -> bool {
    let pod = call.failure.pod;
    let signal = call.failure.signal;
    let target = call.target();
    let host = target.map_or("", |target| &target.at.host);
    let service = target.and_then(|target| target.service.as_deref());
    let is_unanswered = call.fault == Fault::LookupUnanswered;
    if dns::is_broken(cx, pod, signal, host, service.is_some(), is_unanswered) {
        return true;
    }
    let name_server = dns::server_in(&signal.text).filter(|_| is_unanswered);
    if let Some(service) = name_server.and_then(|ip| cx.service_at(&ip.to_string()))
        && server::is_down(cx, call, &service, Some(53))
    {
        return true;
    }
    // A lookup that got no response says nothing about whether the name exists.
    let is_judged =
        !is_unanswered || target.is_some_and(|target| target.is_absent && target.setting.is_some());
    if is_judged && wrong_address(cx, call, address::unknown_name) {
        return true;
    }
    // A headless Service has records only for its ready pods.
    if service.is_some() && server::any_down(cx, call) {
        return true;
    }
    if !is_unanswered && let Some(lead) = target.and_then(|target| short_name(call, target)) {
        return call.conclude(cx, lead);
    }
    let (cause, confidence) = match service {
        Some(_) if call.tie == Tie::Named => (causes::DNS_LOOKUP_FAILED, confidence::SUPPORTED),
        _ if is_unanswered => (causes::DNS_LOOKUP_UNANSWERED, confidence::POSSIBLE),
        _ => (causes::SERVICE_NOT_FOUND, confidence::LIKELY),
    };
    let facts = Vec::from_iter((call.tie == Tie::Named).then_some(("host", host)));
    let evidence = vec![signal.evidence()];
    let finding = Finding::new(cause, &pod.reference(), confidence)
        .evidence(evidence)
        .facts(&facts);
    cx.report(finding);
    false
}

/// Finds the short name of a Service in a program that asks a name server itself, and so adds no search
/// domain.
fn short_name(call: &Call<'_>, target: &Target<'_>) -> Option<Lead> {
    let host = &target.at.host;
    let service = target
        .service
        .as_ref()
        .filter(|_| !host.contains(".svc."))?;
    let is_resolver = |setting: &&Setting| {
        let mut names = setting.names();
        names.any(|name| matches!(name, "resolver" | "resolvers" | "nameserver"))
    };
    let resolver = call.failure.settings.iter().find(is_resolver)?;
    let Key { namespace, name } = &service.meta.key;
    let lead = Lead::new(causes::SHORT_NAME_NOT_RESOLVED, confidence::STRONG)
        .with("host", host)
        .with("full_name", format!("{name}.{namespace}.svc.cluster.local"))
        .changing(target.setting);
    Some(lead.quoting([resolver.evidence()]))
}
