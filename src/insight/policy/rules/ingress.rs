//! Ingress rules: Ingresses, Routes, load balancers and their certificates.

use jiff::SignedDuration;
use serde_json::json;

use crate::{
    domain::{Conditions, Custom, Ingress, Key, Kind, Service, ServicePort, Time, counted},
    insight::graph::Graph,
    insight::policy::{Finding, Severity, context::PolicyContext, patch::patch},
};

const INSECURE: &str = "route.openshift.io/insecure-policy";
/// Annotations that request a certificate from cert-manager.
const ISSUERS: [&str; 3] = [
    "cert-manager.io/cluster-issuer",
    "cert-manager.io/issuer",
    "kubernetes.io/tls-acme",
];
/// Ports commonly used for HTTP.
const HTTP_PORTS: [i32; 9] = [80, 443, 8000, 8008, 8080, 8081, 8088, 8443, 8888];

pub(super) fn find(cx: &PolicyContext<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    let managed = cx.managed_namespaces();
    for route in cx.custom(Kind::Route.as_str()) {
        // OpenShift copies the certificate into the Routes that it generates from Ingresses
        if route
            .meta
            .owners
            .iter()
            .any(|owner| &*owner.kind == "Ingress")
        {
            continue;
        }
        if managed.contains(&*route.meta.key.namespace) {
            let host = route.text("spec.host").unwrap_or_default();
            found.push(
                cx.finding(
                    "route-not-ingress",
                    Severity::Medium,
                    &route.kind,
                    &route.meta,
                )
                .with_evidence(
                    "metadata.ownerReferences",
                    format!("no Ingress owns it; host {host}"),
                ),
            );
        }
        found.extend(inline_certificate(cx, route));
    }
    for ingress in cx.scoped(&cx.inventory.ingresses) {
        let is_solver = ingress
            .meta
            .labels
            .has("acme.cert-manager.io/http01-solver");
        if !is_solver {
            found.extend(certificate(cx, ingress));
            found.extend(tls(cx, ingress));
        }
    }
    found.extend(
        cx.scoped(&cx.inventory.services)
            .filter_map(|service| http_load_balancer(cx, service)),
    );
    found.extend(
        cx.custom(Kind::Certificate.as_str())
            .filter_map(|custom| expiring(cx, custom)),
    );
    found
}

fn inline_certificate(cx: &PolicyContext<'_>, route: &Custom) -> Option<Finding> {
    let fields = [
        "certificate",
        "key",
        "caCertificate",
        "destinationCACertificate",
    ];
    let present: Vec<&str> = fields
        .into_iter()
        .filter(|field| {
            route
                .text(&format!("spec.tls.{field}"))
                .is_some_and(|text| !text.trim().is_empty())
        })
        .collect();
    if present.is_empty() {
        return None;
    }
    let finding = cx.finding(
        "route-inline-certificate",
        Severity::High,
        &route.kind,
        &route.meta,
    );
    Some(present.into_iter().fold(finding, |finding, field| {
        finding.with_evidence(
            format!("spec.tls.{field}"),
            "inline in the Route (not shown)",
        )
    }))
}

fn ingress_finding(cx: &PolicyContext<'_>, id: &str, ingress: &Ingress) -> Finding {
    cx.finding(id, Severity::Medium, Kind::Ingress.as_str(), &ingress.meta)
}

fn certificate(cx: &PolicyContext<'_>, ingress: &Ingress) -> Option<Finding> {
    let meta = &ingress.meta;
    if ISSUERS.iter().any(|key| {
        meta.annotations
            .get(key)
            .is_some_and(|value| !value.is_empty())
    }) {
        return None;
    }
    let graph = Graph::new(cx.inventory);
    let has = |secret: &str| {
        let writers = graph.writers_of(&Key::new(meta.namespace(), secret));
        writers
            .iter()
            .any(|writer| writer.kind == Kind::Certificate.as_str())
    };
    let unmanaged = ingress.tls.iter().find(|(_, secret)| !has(secret));
    let quote = match unmanaged {
        None if ingress.tls.is_empty() => "no issuer annotation and no TLS Secret".to_owned(),
        None => return None,
        Some((_, secret)) if secret.is_empty() => {
            "no issuer annotation and no secretName".to_owned()
        }
        Some((_, secret)) => format!("no issuer annotation, and no Certificate manages {secret}"),
    };
    let issuer = cx
        .inventory
        .custom(Kind::ClusterIssuer.as_str())
        .and_then(|all| all.keys().next());
    let of_profile = cx.profile.ingress.annotations.get(ISSUERS[0]);
    let issuer = of_profile.map_or(
        issuer.map_or("letsencrypt", |key| &*key.name),
        String::as_str,
    );
    let change = json!({"metadata": {"annotations": {ISSUERS[0]: issuer}}});
    Some(
        ingress_finding(cx, "ingress-no-cert-manager", ingress)
            .with_evidence(format!("metadata.annotations[{}]", ISSUERS[0]), quote)
            .with_patch(patch(Kind::Ingress, meta, change)),
    )
}

fn tls(cx: &PolicyContext<'_>, ingress: &Ingress) -> Option<Finding> {
    let meta = &ingress.meta;
    if ingress.tls.is_empty() {
        let mut hosts: Vec<&str> = ingress.rules.iter().map(|rule| &*rule.host).collect();
        hosts.retain(|host| !host.is_empty());
        hosts.dedup();
        let tls = json!([{"hosts": hosts, "secretName": format!("{}-tls", meta.key.name)}]);
        return Some(
            ingress_finding(cx, "ingress-no-tls", ingress)
                .with_evidence("spec.tls", format!("not set; hosts: {}", hosts.join(", ")))
                .with_patch(patch(Kind::Ingress, meta, json!({"spec": {"tls": tls}}))),
        );
    }
    // OpenShift redirects by default
    let policy = meta.annotations.get(INSECURE)?;
    if &**policy == "Redirect" {
        return None;
    }
    let change = json!({"metadata": {"annotations": {INSECURE: "Redirect"}}});
    Some(
        ingress_finding(cx, "ingress-tls-not-redirected", ingress)
            .with_evidence(format!("metadata.annotations[{INSECURE}]"), &**policy)
            .with_patch(patch(Kind::Ingress, meta, change)),
    )
}

fn http_load_balancer(cx: &PolicyContext<'_>, service: &Service) -> Option<Finding> {
    let speaks_http = |port: &ServicePort| {
        &*port.protocol == "TCP"
            && (HTTP_PORTS.contains(&port.port)
                || port
                    .name
                    .split('-')
                    .any(|word| matches!(word, "http" | "https" | "web")))
    };
    let is_http = !service.ports.is_empty() && service.ports.iter().all(speaks_http);
    if &*service.kind != "LoadBalancer" || !is_http || is_ingress_controller(cx, service) {
        return None;
    }
    let ports: Vec<String> = service
        .ports
        .iter()
        .map(|port| port.port.to_string())
        .collect();
    Some(
        cx.finding(
            "service-loadbalancer-for-http",
            Severity::Low,
            Kind::Service.as_str(),
            &service.meta,
        )
        .with_evidence("spec.ports", format!("{}: HTTP only", ports.join(", ")))
        .with_patch(patch(
            Kind::Service,
            &service.meta,
            json!({"spec": {"type": "ClusterIP"}}),
        )),
    )
}

/// Whether a Service belongs to the ingress controller itself: Ingresses are served at its address.
fn is_ingress_controller(cx: &PolicyContext<'_>, service: &Service) -> bool {
    let mut served = cx
        .inventory
        .ingresses
        .iter()
        .flat_map(|ingress| &ingress.addresses);
    served.any(|address| service.balancer.contains(address))
}

fn expiring(cx: &PolicyContext<'_>, certificate: &Custom) -> Option<Finding> {
    let expiry: Option<Time> = certificate
        .text("status.notAfter")
        .and_then(|at| at.parse().ok());
    let rules = &cx.profile.policy;
    let left = expiry.map(|at| at.duration_since(cx.now));
    let within = |days: u32| {
        left.is_some_and(|left| left <= SignedDuration::from_hours(24 * i64::from(days)))
    };
    let conditions = certificate.conditions.as_slice();
    let severity = if within(rules.certificate_critical_days) {
        Severity::Critical
    } else if within(rules.certificate_days) || conditions.fails("Ready") {
        Severity::High
    } else {
        return None;
    };
    let kind = Kind::Certificate.as_str();
    let mut finding = cx.finding("certificate-expiring", severity, kind, &certificate.meta);
    if let Some(at) = expiry
        && within(rules.certificate_days)
    {
        let days = left.map_or(0, |left| left.as_hours() / 24);
        let day = at.strftime("%Y-%m-%d");
        let quote = if days < 0 || left.is_some_and(|left| left.is_negative()) {
            format!("expired on {day}")
        } else {
            format!("expires in {}, on {day}", counted(days, "day"))
        };
        finding = finding.with_evidence("status.notAfter", quote);
    }
    if conditions.fails("Ready")
        && let Some(ready) = conditions.condition("Ready")
    {
        finding = finding.with_evidence(
            "status.conditions[Ready]",
            format!("False: {}", ready.message),
        );
    }
    Some(finding)
}
