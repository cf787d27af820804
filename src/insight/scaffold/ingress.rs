//! The Ingress of an application, and the source of its traffic.

use std::collections::BTreeMap;

use serde::Serialize;

use super::{ScaffoldError, Site, Syntax};
use crate::{
    domain::Kind,
    insight::advise::{self, CLUSTER_ISSUER},
};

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
        name: &str,
        notes: &mut Vec<String>,
    ) -> Result<Option<Ingress<'a>>, ScaffoldError> {
        if self.disabled {
            return Ok(None);
        }
        let in_domain = || {
            Some(format!(
                "{name}.{}",
                advise::domain(site.inventory, site.profile)?
            ))
        };
        let Some(host) = self.host.clone().or_else(in_domain) else {
            notes.push("There is no Ingress, because no domain is known. --host adds one.".into());
            return Ok(None);
        };
        Syntax::Subdomain.check("--host", &host)?;
        if self.host.is_none() && site.profile.ingress.domain.is_empty() {
            notes.push(format!(
                "The host is {host}, in the domain of an existing Ingress. --host chooses another."
            ));
        }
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
            class: class.or_else(|| site.only("IngressClass")),
            annotations: self.annotations(site)?,
            controller_namespace,
        }))
    }

    /// Returns the profile's annotations, with an issuer.
    fn annotations(&self, site: Site<'_>) -> Result<BTreeMap<String, String>, ScaffoldError> {
        let mut annotations = site.profile.ingress.annotations.clone();
        let issuer = match Syntax::Subdomain.check_optional("--issuer", self.issuer.as_deref())? {
            Some(issuer) => issuer,
            None if advise::names_issuer(site.profile) => return Ok(annotations),
            None => site.only(Kind::ClusterIssuer.as_str()).ok_or(ScaffoldError::Missing {
                flag: "--issuer or --no-ingress",
                reason: "the profile names no cert-manager issuer, and no single ClusterIssuer was found",
            })?,
        };
        // cert-manager rejects an Ingress that names both kinds of issuer
        annotations.remove("cert-manager.io/issuer");
        annotations.insert(CLUSTER_ISSUER.into(), issuer.into());
        Ok(annotations)
    }
}
