//! Finds and examines the server that a custom resource connects to, such as that of a backup location,
//! if it runs in this cluster.

use std::sync::Arc;

use crate::{
    domain::{Custom, Service, json::first_url},
    insight::diagnosis::{
        causes, confidence,
        engine::{
            context::Context,
            findings::{Finding, Mark},
            signal::Signal,
        },
        lookup::{hostnames, log_tail},
        rules::{self, network::service},
    },
    insight::graph::secrets::Source,
};

/// Examines the pods behind the server that an object names, and adds their errors as evidence to
/// the findings so far.
pub(crate) fn examine(cx: &mut Context<'_>, object: &Custom) {
    let Some(service) = service_of(cx, object) else {
        return;
    };
    let before = cx.findings.mark();
    rules::resource(cx, &service.reference());
    for pod in service::live_pods(cx, &service).iter().take(2) {
        for container in &pod.spec.containers {
            cx.request_log(pod, &container.name);
        }
        let errors = pod
            .statuses
            .iter()
            .flat_map(|status| log_tail::last_errors(cx, pod, status));
        let errors: Vec<Signal> = errors.take(3).collect();
        for error in &errors {
            cx.support_since(Mark::START, error.evidence());
        }
        // A server that runs has outlived its older errors.
        if let Some(newest) = errors.first()
            && pod.is_ready()
        {
            cx.match_runbooks(&Signal {
                weight: 0.9,
                ..newest.clone()
            });
        }
    }
    let reference = object.reference();
    let is_own = |found: &Finding| found.object == reference && !found.confirmed;
    cx.explain(is_own, before, confidence::STRONG);
    cx.demote_if_deeper(causes::RESOURCE_HEALTH_DEGRADED, before);
}

/// Returns the first URL in the spec of an object.
pub(crate) fn address(object: &Custom) -> Option<&str> {
    first_url(object.at("spec")?)
}

/// Returns the Service at that address, or behind the Ingress or the Route that has it.
pub(crate) fn service_of(cx: &Context<'_>, object: &Custom) -> Option<Arc<Service>> {
    let provider = Source::of(object).and_then(|source| cx.graph().provider_of(&source));
    provider.or_else(|| hostnames::service_in(cx, object.meta.namespace(), address(object)?))
}
