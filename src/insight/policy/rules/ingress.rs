//! Ingress rules: Ingresses, Routes, load balancers and their certificates.

use jiff::SignedDuration;
use serde_json::json;

use super::super::{Finding, Severity, estate::Estate, patch::patch};
use crate::domain::{Conditions, Custom, Ingress, Kind, Service, ServicePort, Time};

const INSECURE: &str = "route.openshift.io/insecure-policy";
/// Annotations that request a certificate from cert-manager.
const ISSUERS: [&str; 3] = [
    "cert-manager.io/cluster-issuer",
    "cert-manager.io/issuer",
    "kubernetes.io/tls-acme",
];
/// Ports commonly used for HTTP.
const HTTP_PORTS: [i32; 9] = [80, 443, 8000, 8008, 8080, 8081, 8088, 8443, 8888];

pub(super) fn find(of: &Estate<'_>) -> Vec<Finding> {
    let mut found = Vec::new();
    let managed = of.managed_namespaces();
    for route in of.custom(Kind::Route.as_str()) {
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
                of.finding(
                    "route-not-ingress",
                    Severity::Medium,
                    &route.kind,
                    &route.meta,
                )
                .saw(
                    "metadata.ownerReferences",
                    format!("no Ingress owns it; host {host}"),
                ),
            );
        }
        found.extend(inline(of, route));
    }
    for ingress in of.of(&of.inventory.ingresses) {
        let solves = ingress
            .meta
            .labels
            .has("acme.cert-manager.io/http01-solver");
        if !solves {
            found.extend(certificate(of, ingress));
            found.extend(encrypted(of, ingress));
        }
    }
    found.extend(
        of.of(&of.inventory.services)
            .filter_map(|service| balancer(of, service)),
    );
    found.extend(
        of.custom(Kind::Certificate.as_str())
            .filter_map(|one| expiring(of, one)),
    );
    found
}

fn inline(of: &Estate<'_>, route: &Custom) -> Option<Finding> {
    let fields = [
        "certificate",
        "key",
        "caCertificate",
        "destinationCACertificate",
    ];
    let there: Vec<&str> = fields
        .into_iter()
        .filter(|field| {
            route
                .text(&format!("spec.tls.{field}"))
                .is_some_and(|text| !text.trim().is_empty())
        })
        .collect();
    if there.is_empty() {
        return None;
    }
    let finding = of.finding(
        "route-inline-certificate",
        Severity::High,
        &route.kind,
        &route.meta,
    );
    Some(there.into_iter().fold(finding, |finding, field| {
        finding.saw(
            format!("spec.tls.{field}"),
            "inline in the Route (not shown)",
        )
    }))
}

fn of_ingress(of: &Estate<'_>, id: &str, ingress: &Ingress) -> Finding {
    of.finding(id, Severity::Medium, Kind::Ingress.as_str(), &ingress.meta)
}

fn certificate(of: &Estate<'_>, ingress: &Ingress) -> Option<Finding> {
    let meta = &ingress.meta;
    if ISSUERS.iter().any(|key| {
        meta.annotations
            .get(key)
            .is_some_and(|value| !value.is_empty())
    }) {
        return None;
    }
    let certificates = of.inventory.custom(Kind::Certificate.as_str());
    let has = |secret: &str| {
        certificates
            .into_iter()
            .flat_map(|table| table.in_namespace(&meta.key.namespace))
            .any(|one| one.text("spec.secretName") == Some(secret))
    };
    let open = ingress.tls.iter().find(|(_, secret)| !has(secret));
    let words = match open {
        None if ingress.tls.is_empty() => "no issuer annotation and no TLS Secret".to_owned(),
        None => return None,
        Some((_, secret)) if secret.is_empty() => "no issuer annotation and no secretName".to_owned(),
        Some((_, secret)) => format!("no issuer annotation, and no Certificate manages {secret}"),
    };
    let issuer = of
        .inventory
        .custom(Kind::ClusterIssuer.as_str())
        .and_then(|all| all.keys().next());
    let issuer = issuer.map_or("letsencrypt", |key| &*key.name);
    let change = json!({"metadata": {"annotations": {ISSUERS[0]: issuer}}});
    Some(
        of_ingress(of, "ingress-no-cert-manager", ingress)
            .saw(format!("metadata.annotations[{}]", ISSUERS[0]), words)
            .patched(patch(Kind::Ingress, meta, change)),
    )
}

fn encrypted(of: &Estate<'_>, ingress: &Ingress) -> Option<Finding> {
    let meta = &ingress.meta;
    if ingress.tls.is_empty() {
        let mut hosts: Vec<&str> = ingress.rules.iter().map(|(host, ..)| &**host).collect();
        hosts.retain(|host| !host.is_empty());
        hosts.dedup();
        let tls = json!([{"hosts": hosts, "secretName": format!("{}-tls", meta.key.name)}]);
        return Some(
            of_ingress(of, "ingress-no-tls", ingress)
                .saw(
                    "spec.tls",
                    format!("not set; hosts: {}", hosts.join(", ")),
                )
                .patched(patch(Kind::Ingress, meta, json!({"spec": {"tls": tls}}))),
        );
    }
    // OpenShift redirects by default
    let policy = meta.annotations.get(INSECURE)?;
    if &**policy == "Redirect" {
        return None;
    }
    let change = json!({"metadata": {"annotations": {INSECURE: "Redirect"}}});
    Some(
        of_ingress(of, "ingress-tls-not-redirected", ingress)
            .saw(format!("metadata.annotations[{INSECURE}]"), &**policy)
            .patched(patch(Kind::Ingress, meta, change)),
    )
}

fn balancer(of: &Estate<'_>, service: &Service) -> Option<Finding> {
    let speaks_http = |port: &ServicePort| {
        &*port.protocol == "TCP"
            && (HTTP_PORTS.contains(&port.port)
                || port
                    .name
                    .split('-')
                    .any(|word| matches!(word, "http" | "https" | "web")))
    };
    let is_http = !service.ports.is_empty() && service.ports.iter().all(speaks_http);
    if &*service.kind != "LoadBalancer" || !is_http || is_way_in(of, service) {
        return None;
    }
    let ports: Vec<String> = service
        .ports
        .iter()
        .map(|port| port.port.to_string())
        .collect();
    Some(
        of.finding(
            "service-loadbalancer-for-http",
            Severity::Low,
            Kind::Service.as_str(),
            &service.meta,
        )
        .saw("spec.ports", format!("{}: HTTP only", ports.join(", ")))
        .patched(patch(
            Kind::Service,
            &service.meta,
            json!({"spec": {"type": "ClusterIP"}}),
        )),
    )
}

/// Whether a Service belongs to the ingress controller itself: Ingresses are served at its address.
fn is_way_in(of: &Estate<'_>, service: &Service) -> bool {
    let mut served = of.inventory.ingresses.iter().flat_map(|one| &one.addresses);
    served.any(|address| service.balancer.contains(address))
}

fn expiring(of: &Estate<'_>, certificate: &Custom) -> Option<Finding> {
    let ends: Option<Time> = certificate
        .text("status.notAfter")
        .and_then(|at| at.parse().ok());
    let rules = &of.profile.policy;
    let left = ends.map(|at| at.duration_since(of.now));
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
    let mut finding = of.finding("certificate-expiring", severity, kind, &certificate.meta);
    if let (Some(at), true) = (ends, within(rules.certificate_days)) {
        let days = left.map_or(0, |left| left.as_hours() / 24);
        let day = at.strftime("%Y-%m-%d");
        let words = if days < 0 || left.is_some_and(|left| left.is_negative()) {
            format!("expired on {day}")
        } else {
            format!("expires in {days} days, on {day}")
        };
        finding = finding.saw("status.notAfter", words);
    }
    if let Some(told) = conditions
        .condition("Ready")
        .filter(|_| conditions.fails("Ready"))
    {
        finding = finding.saw(
            "status.conditions[Ready]",
            format!("False: {}", told.message),
        );
    }
    Some(finding)
}
