//! The server behind a store or an issuer, if the controller cannot reach it.

use std::sync::Arc;

use super::{Failure, controller, label};
use crate::{
    domain::{Custom, Pod, Service},
    insight::{
        diagnosis::{
            causes, confidence,
            engine::{
                comparison::Comparison,
                context::Context,
                findings::{Finding, Mark, Remark},
                signal::field,
            },
            lookup::{success, workloads},
            rules::{
                self, backend,
                network::{network_policy, service},
            },
        },
        graph::{
            Need, need,
            secrets::{Source, Writer},
        },
    },
};

/// Phrases of an error on the way to a provider, in lower case.
const UNREACHABLE: [&str; 8] = [
    "dial tcp",
    "no such host",
    "connection refused",
    "connection reset",
    "i/o timeout",
    "deadline exceeded",
    "x509:",
    "error accessing external store",
];

pub(super) fn is_unreachable(failure: &Failure) -> bool {
    failure.says(&UNREACHABLE)
}

/// Reports the address of a store that its controller cannot connect to.
pub(super) fn report_unreachable(cx: &mut Context<'_>, store: &Custom, failure: &Failure) {
    let reference = store.reference();
    let mut evidence = vec![failure.signal.evidence()];
    let address =
        backend::address(store).map(|address| field(&reference, "spec.provider", address));
    evidence.extend(address.clone());
    let mut facts = vec![("error", failure.reason().to_owned())];
    let mut values = None;
    if let Some(service) = backend::service_of(cx, store)
        && let Some(port) = port_of(store)
        && service.ports.iter().all(|offered| offered.port != port)
    {
        let ports: Vec<String> = service
            .ports
            .iter()
            .map(|offered| offered.port.to_string())
            .collect();
        let offered = field(&service.reference(), "spec.ports", ports.join(", "));
        values = Comparison::against(address.as_ref(), &offered);
        facts.push(("port", port.to_string()));
        facts.push(("service", service.meta.key.to_string()));
        facts.push(("ports", ports.join(", ")));
    }
    let facts: Vec<_> = facts
        .iter()
        .map(|(name, value)| (*name, value.as_str()))
        .collect();
    let is_generic = |found: &Finding| {
        found.object == reference && found.runbook == causes::EXTERNAL_SECRET_SYNC_FAILED
    };
    cx.findings
        .remark(Mark::START, is_generic, Remark::Superseded);
    let level = if values.is_some() {
        confidence::CERTAIN
    } else {
        confidence::STRONG
    };
    let finding = Finding::new(causes::SECRET_STORE_UNREACHABLE, &reference, level)
        .evidence(evidence)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
}

fn port_of(source: &Custom) -> Option<i32> {
    let address = url::Url::parse(backend::address(source)?).ok()?;
    address.port_or_known_default().map(i32::from)
}

/// Examines the pods and the policies of a provider that runs in this cluster. Returns whether they
/// explain a failure.
pub(super) fn is_down(cx: &mut Context<'_>, source: &Custom, failure: &Failure) -> bool {
    let Some(service) = backend::service_of(cx, source) else {
        return false;
    };
    let pods = service::live_pods(cx, &service);
    if pods.iter().any(|pod| pod.is_ready()) {
        return is_unreachable(failure) && is_cut_off(cx, source, &service, failure);
    }
    let servers = workloads::selected_by(cx, service.meta.namespace(), &service.selector);
    if let Some(server) = servers.first()
        && servers.iter().all(|server| server.desired == 0)
    {
        let replicas = workloads::counts(server);
        let values = Comparison::between(replicas, failure.signal.evidence());
        let facts = [("source", &*label(&source.reference()))];
        let cause = causes::SECRET_PROVIDER_STOPPED;
        let finding = Finding::new(cause, &server.reference(), confidence::CERTAIN)
            .facts(&facts)
            .confirmed_by(values);
        cx.report(finding);
        return true;
    }
    let before = cx.findings.mark();
    let was_examined = cx.has_seen(&service.reference());
    rules::resource(cx, &service.reference());
    was_examined || cx.has_root_cause_since(before, confidence::WEAK)
}

/// Whether a Service or a NetworkPolicy keeps the controller from a provider whose pods are ready.
fn is_cut_off(cx: &mut Context<'_>, source: &Custom, service: &Service, failure: &Failure) -> bool {
    let before = cx.findings.mark();
    let was_examined = cx.has_seen(&service.reference());
    if rules::resource(cx, &service.reference())
        && cx.has_root_cause_since(before, confidence::LIKELY)
    {
        return true;
    }
    let is_at_service = |found: &Finding| found.object == service.reference() && !found.is_note;
    if was_examined && cx.findings.iter().any(is_at_service) {
        return true;
    }
    let Some(operator) = Source::of(source).map(|source| source.operator()) else {
        return false;
    };
    let Some(client) = controller::pods(cx, operator).into_iter().next() else {
        return false;
    };
    let error = failure.signal.evidence();
    network_policy::blocks(
        cx,
        &client,
        service,
        port_of(source),
        error,
        confidence::CONFIRMED,
    )
}

/// Reports a writer whose Secret its own source needs before it can work. Returns whether it is one.
pub(super) fn needs_secret_of(cx: &mut Context<'_>, source: &Custom, writer: &Custom) -> bool {
    let Some(secret) = Writer::of(writer).and_then(|writer| writer.secret()) else {
        return false;
    };
    if success::last_success(writer).is_some() {
        return false;
    }
    let credentials = Source::of(source)
        .map(|source| cx.graph().credentials(&source))
        .unwrap_or_default();
    let as_credential = credentials
        .iter()
        .find(|credential| credential.secret().as_ref() == Some(&secret.key))
        .map(|credential| field(&source.reference(), &credential.field, &credential.name));
    let is_waiting = |pod: &&Arc<Pod>| {
        *pod.meta.namespace() == secret.key.namespace
            && pod.phase == "Pending"
            && need(&pod.spec, &secret) == Some(Need::Required)
    };
    let pods = pods_of(cx, source);
    let as_setting = pods.iter().find(is_waiting).map(|pod| {
        field(
            &pod.reference(),
            "spec",
            format!("needs {}", label(&secret)),
        )
    });
    let Some(needed) = as_credential.or(as_setting) else {
        return false;
    };
    let name = label(&source.reference());
    let values = Comparison::between(
        field(&writer.reference(), "spec", format!("reads from {name}")),
        needed,
    );
    let facts = [("source", &*name), ("secret", &*secret.key.name)];
    let cause = causes::SECRET_NEEDED_BY_OWN_SOURCE;
    let finding = Finding::new(cause, &writer.reference(), confidence::CERTAIN)
        .facts(&facts)
        .confirmed_by(values);
    cx.report(finding);
    true
}

pub(super) fn pods_of(cx: &Context<'_>, source: &Custom) -> Vec<Arc<Pod>> {
    let service = backend::service_of(cx, source);
    service
        .map(|service| service::live_pods(cx, &service))
        .unwrap_or_default()
}
