//! The Ingress or the HTTPRoute of an application, and the source of its traffic.

use std::collections::BTreeMap;

use serde::Serialize;
use serde_json::Value;

use super::{
    ScaffoldError, Site, Syntax,
    conventions::{Example, Names, applications, commonest, mentions},
    gateway::{self, Parent},
    neighbours::origin,
};
use crate::{
    domain::{Declared, Kind, json::items},
    new::advise::{self, CLUSTER_ISSUER},
};

/// The annotation that names a cert-manager Issuer in the namespace of the Ingress.
const ISSUER: &str = "cert-manager.io/issuer";
/// The annotation that chose a controller before `ingressClassName`. An Ingress may not have both.
const CLASS: &str = "kubernetes.io/ingress.class";
/// The domains of one label that private networks use. Any other is a public top-level domain.
const PRIVATE_DOMAINS: [&str; 8] = [
    "example",
    "home",
    "internal",
    "lab",
    "lan",
    "local",
    "localhost",
    "test",
];

/// Options for the Ingress.
#[derive(Clone, Debug, Default)]
pub(crate) struct IngressOptions {
    pub disabled: bool,
    pub host: Option<String>,
    /// The cert-manager ClusterIssuer.
    pub issuer: Option<String>,
    pub class: Option<String>,
    /// The namespace of the ingress controller.
    pub controller_namespace: Option<String>,
}

/// The values of the Ingress.
#[derive(Debug, Serialize)]
pub(super) struct Ingress<'a> {
    host: String,
    class: Option<&'a str>,
    annotations: BTreeMap<String, String>,
    tls: Option<Tls>,
    controller_namespace: Option<&'a str>,
    /// Makes it an HTTPRoute.
    route: Option<Route<'a>>,
}

#[derive(Debug, Serialize)]
struct Tls {
    /// `None` for the controller's default certificate.
    secret: Option<String>,
}

#[derive(Debug, Serialize)]
struct Route<'a> {
    api_version: String,
    parents: Vec<Parent<'a>>,
}

impl IngressOptions {
    /// Returns the Ingress, or `None` if it is disabled or has no host.
    pub(super) fn resolve<'a>(
        &'a self,
        site: Site<'a>,
        (namespace, name): (&str, &str),
        notes: &mut Vec<String>,
    ) -> Result<Option<Ingress<'a>>, ScaffoldError> {
        if self.disabled {
            return Ok(None);
        }
        let gateways = match (&self.issuer, &self.class) {
            (None, None) => gateway::usual(site, (namespace, name), self.host.as_deref(), notes),
            _ => None,
        };
        let of_routes = gateways.as_ref().and_then(|gateways| gateways.domain);
        let in_domain = || {
            Some(format!(
                "{name}.{}",
                domain(site, namespace, of_routes, notes)?
            ))
        };
        let Some(host) = self.host.clone().or_else(in_domain) else {
            notes.push("There is no Ingress, because no domain is known. --host adds one.".into());
            return Ok(None);
        };
        Syntax::Subdomain.check("--host", &host)?;
        let mut ingresses = site.inventory.ingresses.iter();
        if let Some(other) =
            ingresses.find(|other| other.rules.iter().any(|rule| *rule.host == *host))
        {
            notes.push(format!("Ingress {} already serves {host}.", other.meta.key));
        }
        let controller_namespace = Syntax::Label
            .check_optional("--ingress-namespace", self.controller_namespace.as_deref())?;
        if controller_namespace.is_none() && (gateways.is_some() || !site.is_openshift()) {
            notes.push("The NetworkPolicy opens the application's port to every source, so that the ingress controller reaches it. --ingress-namespace narrows that.".into());
        }
        let mut ingress = Ingress {
            host,
            class: None,
            annotations: BTreeMap::new(),
            tls: None,
            controller_namespace,
            route: None,
        };
        if let Some(gateways) = gateways {
            ingress.route = Some(Route {
                api_version: site.api_version("HTTPRoute", "gateway.networking.k8s.io/v1", notes),
                parents: gateways.parents,
            });
            return Ok(Some(ingress));
        }
        let class = Syntax::Subdomain.check_optional("--ingress-class", self.class.as_deref())?;
        ingress.class = class.or_else(|| usual_class(site, namespace, notes));
        ingress.annotations = site.profile.ingress.annotations.clone();
        // cert-manager rejects an Ingress that names both kinds of issuer
        ingress
            .annotations
            .retain(|key, _| key != ISSUER && key != CLUSTER_ISSUER);
        self.secure(site, (namespace, name), &mut ingress, notes)?;
        Ok(Some(ingress))
    }

    /// Gives the Ingress an issuer and a certificate, or what the neighbours have in their place.
    fn secure(
        &self,
        site: Site<'_>,
        (namespace, name): (&str, &str),
        ingress: &mut Ingress<'_>,
        notes: &mut Vec<String>,
    ) -> Result<(), ScaffoldError> {
        let neighbours = site.declared("Ingress").map(|one| {
            let names = Names::of(one, (namespace, name)).also(&one.name, name);
            let hosts = hosts_of(&one.manifest).into_iter();
            (
                one,
                hosts.fold(names, |names, host| names.also(host, &ingress.host)),
            )
        });
        let neighbours: Vec<(&Declared, Names)> = neighbours.collect();
        let secrets = neighbours.iter().map(|(one, names)| Example {
            value: &one.manifest["spec"]["tls"][0]["secretName"],
            names,
        });
        let secrets: Vec<Example<'_>> = secrets.collect();
        let secret = commonest(&secrets).map(|(secret, _)| secret);
        let secret = secret.filter(|secret| Syntax::Subdomain.accepts(secret));
        let is_own = |secret: &String| mentions(secret, name) || mentions(secret, &ingress.host);
        let given = Syntax::Subdomain.check_optional("--issuer", self.issuer.as_deref())?;
        let usual = usual_issuer(site, namespace);
        // Without an issuer, they have no TLS, the controller's certificate, or one for all of them.
        let is_shared =
            secret.as_ref().is_some_and(|secret| !is_own(secret)) && applications(&secrets) > 1;
        if let Some((first, _)) = neighbours.first()
            && given.is_none()
            && usual.is_none()
            && (is_shared || secrets.iter().all(|one| one.value.is_null()))
        {
            let has_tls = neighbours
                .iter()
                .any(|(one, _)| !one.items("/spec/tls").is_empty());
            let what = match &secret {
                Some(secret) => {
                    format!("No issuer, and TLS with Secret {secret}, which {namespace} needs too")
                }
                None if has_tls => {
                    "No issuer, and TLS with the controller's certificate".to_owned()
                }
                None => "No issuer and no TLS section".to_owned(),
            };
            notes.push(origin(&what, &first.origin));
            ingress.tls = has_tls.then_some(Tls { secret });
            return Ok(());
        }
        let (key, issuer) = match given {
            Some(issuer) => (CLUSTER_ISSUER, issuer),
            None => {
                let (key, issuer, source) = usual.or_else(|| other_issuer(site)).ok_or(ScaffoldError::Missing {
                    flag: "--issuer or --no-ingress",
                    reason: "neither the checkout nor the profile names a cert-manager issuer, and no single ClusterIssuer was found",
                })?;
                notes.push(origin(&format!("Issuer {issuer}"), source));
                (key, issuer)
            }
        };
        // cert-manager would overwrite a Secret that others use.
        let secret = secret
            .filter(is_own)
            .or_else(|| Some(format!("{name}-tls")));
        ingress.annotations.insert(key.into(), issuer.into());
        ingress.tls = Some(Tls { secret });
        Ok(())
    }
}

/// Returns the domain of the neighbours, otherwise of the profile, otherwise of the cluster.
fn domain<'a>(
    site: Site<'a>,
    namespace: &str,
    of_routes: Option<(&'a str, &'a str)>,
    notes: &mut Vec<String>,
) -> Option<String> {
    let usual = site.usual(namespace, domains_of);
    let (domain, source) = match of_routes.or(usual.map(|usual| (usual.value, usual.file))) {
        Some((domain, file)) => (domain.to_owned(), file),
        None => {
            let source = if site.profile.ingress.domain.is_empty() {
                "an Ingress in the cluster"
            } else {
                "the profile"
            };
            (advise::domain(site.inventory, site.profile)?, source)
        }
    };
    notes.push(origin(&format!("Domain {domain}"), source));
    Some(domain)
}

/// Returns the hosts of an Ingress, a Route or an HTTPRoute.
pub(super) fn hosts_of(manifest: &Value) -> Vec<&str> {
    let spec = &manifest["spec"];
    let hosts: Vec<&Value> = match manifest["kind"].as_str() {
        Some("Ingress") => items(&spec["rules"])
            .iter()
            .map(|rule| &rule["host"])
            .collect(),
        Some("Route") => vec![&spec["host"]],
        Some("HTTPRoute") => items(&spec["hostnames"]).iter().collect(),
        _ => Vec::new(),
    };
    hosts.into_iter().filter_map(Value::as_str).collect()
}

/// Returns the domain of each of an object's hosts.
pub(super) fn domains_of(object: &Declared) -> Vec<&str> {
    let hosts = hosts_of(&object.manifest);
    let domains = hosts.into_iter().filter_map(|host| {
        let (_, parent) = host.split_once('.')?;
        let is_domain = parent.contains('.') || PRIVATE_DOMAINS.contains(&parent);
        Some(if is_domain { parent } else { host })
    });
    domains
        .filter(|domain| Syntax::Subdomain.accepts(domain))
        .collect()
}

/// Returns the IngressClass of the neighbours, otherwise the cluster's only one.
fn usual_class<'a>(site: Site<'a>, namespace: &str, notes: &mut Vec<String>) -> Option<&'a str> {
    let usual = site.usual(namespace, |object| {
        let class = object.text("/spec/ingressClassName");
        class.filter(|class| object.kind() == "Ingress" && Syntax::Subdomain.accepts(class))
    });
    let is_annotated = |one: &Declared| one.manifest["metadata"]["annotations"][CLASS].is_string();
    let (class, source) = match usual {
        Some(usual) => (usual.value, usual.file),
        None if site.declared("Ingress").any(is_annotated) => return None,
        None => (site.only("IngressClass")?, "the cluster"),
    };
    notes.push(origin(&format!("IngressClass {class}"), source));
    Some(class)
}

/// Returns the annotation that names the issuer, the issuer, and where it comes from.
fn usual_issuer<'a>(site: Site<'a>, namespace: &str) -> Option<(&'static str, &'a str, &'a str)> {
    let usual = site.usual(namespace, |object| {
        let annotations = &object.manifest["metadata"]["annotations"];
        let annotated = |key: &'static str| Some((key, annotations[key].as_str()?));
        let mut found = annotated(CLUSTER_ISSUER);
        if object.namespace == namespace {
            found = found.or_else(|| annotated(ISSUER));
        }
        let is_for_host = matches!(object.kind(), "Ingress" | "Route");
        found.filter(|(_, issuer)| is_for_host && Syntax::Subdomain.accepts(issuer))
    });
    let in_profile = || {
        [CLUSTER_ISSUER, ISSUER].into_iter().find_map(|key| {
            let issuer = site.profile.ingress.annotations.get(key)?;
            Some((key, issuer.as_str(), "the profile"))
        })
    };
    let usual = usual.map(|usual| {
        let (key, issuer) = usual.value;
        (key, issuer, usual.file)
    });
    usual.or_else(in_profile)
}

/// Like [`usual_issuer`], for the ClusterIssuer of the checkout's Certificates or of the cluster.
fn other_issuer(site: Site<'_>) -> Option<(&'static str, &str, &str)> {
    let usual = site.usual("", |object| {
        let is_cluster_wide = object.text("/spec/issuerRef/kind") == Some("ClusterIssuer");
        let name = object.text("/spec/issuerRef/name");
        name.filter(|name| is_cluster_wide && Syntax::Subdomain.accepts(name))
    });
    if let Some(usual) = usual {
        return Some((CLUSTER_ISSUER, usual.value, usual.file));
    }
    let mut ingresses = site.inventory.ingresses.iter();
    let issuer = site.only(Kind::ClusterIssuer.as_str()).or_else(|| {
        ingresses.find_map(|ingress| Some(&**ingress.meta.annotations.get(CLUSTER_ISSUER)?))
    })?;
    Some((CLUSTER_ISSUER, issuer, "the cluster"))
}
