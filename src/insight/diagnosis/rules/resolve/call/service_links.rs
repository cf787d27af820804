//! Detects variables that Kubernetes injects for each Service in a namespace and that a program
//! mistakes for its own settings: a Service named `web` sets `WEB_PORT=tcp://10.0.0.7:80`.

use crate::insight::diagnosis::{
    causes, confidence,
    engine::{context::Context, placeholders, signal::field},
    rules::resolve::failure::{Failure, Lead},
};

const BAD_VALUE: [&str; 9] = [
    "invalid", "parse", "parsing", "integer", "number", "convert", "nan", "valid ", "format",
];

/// Finds the Service whose injected variable or value appears in an error about a bad value.
pub(super) fn injected(cx: &Context<'_>, failure: &Failure<'_>) -> Option<Lead> {
    let text = &failure.error.text;
    let namespace = failure.pod.meta.namespace();
    if failure.pod.spec.disables_service_links || !failure.error.has(&BAD_VALUE) {
        return None;
    }
    let by_value = || {
        let (_, address) = text.split_once("tcp://")?;
        cx.service_at(address.split(':').next()?)
    };
    let service = by_value().or_else(|| {
        let variable = placeholders::variable(text)?.to_lowercase();
        let name = variable.strip_suffix("_port")?.replace('_', "-");
        cx.inventory().services.find(namespace, &name).cloned()
    })?;
    let name = service.meta.name();
    let ip = &service.cluster_ip;
    let variable = format!("{}_PORT", name.to_uppercase().replace('-', "_"));
    let value = format!("{variable}=tcp://{ip}:{}", service.ports.first()?.port);
    let is_injected = service.meta.namespace() == namespace
        && *ip != "None"
        && failure.settings.variable(&variable).is_none();
    let lead = Lead::new(causes::SERVICE_LINK_VARIABLE, confidence::CERTAIN)
        .with("variable", variable)
        .with("service", name)
        .quoting([field(&service.reference(), "spec.clusterIP", value)]);
    is_injected.then_some(lead)
}
