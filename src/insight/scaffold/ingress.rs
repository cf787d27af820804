//! The Ingress of an application, and the source of its traffic.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{ScaffoldError, Site, Syntax, neighbours::origin};
use crate::{
    domain::{Declared, Kind},
    insight::advise::{self, CLUSTER_ISSUER},
};

/// The annotation that names a cert-manager Issuer in the namespace of the Ingress.
const ISSUER: &str = "cert-manager.io/issuer";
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
    controller_namespace: Option<&'a str>,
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
        let in_domain = || Some(format!("{name}.{}", domain(site, namespace, notes)?));
        let Some(host) = self.host.clone().or_else(in_domain) else {
            notes.push("There is no Ingress, because no domain is known. --host adds one.".into());
            return Ok(None);
        };
        Syntax::Subdomain.check("--host", &host)?;
        let mut ingresses = site.inventory.ingresses.iter();
        if let Some(other) = ingresses.find(|other| other.rules.iter().any(|rule| *rule.0 == *host))
        {
            notes.push(format!("Ingress {} already serves {host}.", other.meta.key));
        }
        let controller_namespace = Syntax::Label
            .check_optional("--ingress-namespace", self.controller_namespace.as_deref())?;
        if controller_namespace.is_none() && !site.is_openshift() {
            notes.push("The NetworkPolicy opens the application's port to every source, so that the ingress controller reaches it. --ingress-namespace narrows that.".into());
        }
        let class = Syntax::Subdomain.check_optional("--ingress-class", self.class.as_deref())?;
        Ok(Some(Ingress {
            host,
            class: class.or_else(|| usual_class(site, namespace, notes)),
            annotations: self.annotations(site, namespace, notes)?,
            controller_namespace,
        }))
    }

    /// Returns the profile's annotations, with an issuer.
    fn annotations(
        &self,
        site: Site<'_>,
        namespace: &str,
        notes: &mut Vec<String>,
    ) -> Result<BTreeMap<String, String>, ScaffoldError> {
        let (key, issuer) = match Syntax::Subdomain
            .check_optional("--issuer", self.issuer.as_deref())?
        {
            Some(issuer) => (CLUSTER_ISSUER, issuer),
            None => {
                let (key, issuer, source) = usual_issuer(site, namespace).ok_or(ScaffoldError::Missing {
                    flag: "--issuer or --no-ingress",
                    reason: "neither the checkout nor the profile names a cert-manager issuer, and no single ClusterIssuer was found",
                })?;
                notes.push(origin(&format!("Issuer {issuer}"), source));
                (key, issuer)
            }
        };
        let mut annotations = site.profile.ingress.annotations.clone();
        // cert-manager rejects an Ingress that names both kinds of issuer
        annotations.retain(|key, _| key != ISSUER && key != CLUSTER_ISSUER);
        annotations.insert(key.into(), issuer.into());
        Ok(annotations)
    }
}

/// Returns the domain of the neighbours, otherwise of the profile, otherwise of the cluster.
fn domain(site: Site<'_>, namespace: &str, notes: &mut Vec<String>) -> Option<String> {
    let (domain, source) = match site.usual(namespace, domains_of) {
        Some(usual) => (usual.value.to_owned(), usual.file),
        None => {
            let source = match site.profile.ingress.domain.is_empty() {
                true => "an Ingress in the cluster",
                false => "the profile",
            };
            (advise::domain(site.inventory, site.profile)?, source)
        }
    };
    notes.push(origin(&format!("Domain {domain}"), source));
    Some(domain)
}

/// Returns the domain of each host of an Ingress or a Route.
fn domains_of(object: &Declared) -> Vec<&str> {
    let hosts: Vec<&str> = match object.kind() {
        "Ingress" => (object.items("/spec/rules").iter())
            .filter_map(|rule| rule["host"].as_str())
            .collect(),
        "Route" => object.text("/spec/host").into_iter().collect(),
        _ => Vec::new(),
    };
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
    let (class, source) = match usual {
        Some(usual) => (usual.value, usual.file),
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
        let found = annotated(CLUSTER_ISSUER)
            .or_else(|| annotated(ISSUER).filter(|_| object.namespace == namespace));
        let is_for_host = matches!(object.kind(), "Ingress" | "Route");
        found.filter(|(_, issuer)| is_for_host && Syntax::Subdomain.accepts(issuer))
    });
    let in_profile = || {
        [CLUSTER_ISSUER, ISSUER].into_iter().find_map(|key| {
            let issuer = site.profile.ingress.annotations.get(key)?;
            Some((key, issuer.as_str(), "the profile"))
        })
    };
    let in_cluster = || {
        let mut ingresses = site.inventory.ingresses.iter();
        let issuer = site.only(Kind::ClusterIssuer.as_str()).or_else(|| {
            ingresses.find_map(|ingress| Some(&**ingress.meta.annotations.get(CLUSTER_ISSUER)?))
        })?;
        Some((CLUSTER_ISSUER, issuer, "the cluster"))
    };
    let usual = usual.map(|usual| (usual.value.0, usual.value.1, usual.file));
    usual.or_else(in_profile).or_else(in_cluster)
}
