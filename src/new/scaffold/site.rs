//! Facts about the environment that the files are generated for.

use std::collections::BTreeMap;

use super::Syntax;
use crate::{
    domain::{Declared, Documents, Profile, installation::OPENSHIFT_GITOPS},
    inventory::Inventory,
};

/// The profile, the cluster and the checkout. Without a cluster, the inventory is empty.
#[derive(Clone, Copy)]
pub(crate) struct Site<'a> {
    pub profile: &'a Profile,
    pub inventory: &'a Inventory,
    pub checkout: &'a [Declared],
    pub files: &'a Documents,
    /// The checkout's certificates for kubeseal, from the directory that is written to.
    pub sealing_certificates: &'a [String],
}

impl<'a> Site<'a> {
    /// Describes a site without a checkout.
    pub(crate) const fn new(profile: &'a Profile, inventory: &'a Inventory) -> Self {
        const NO_FILES: &Documents = &Documents::new();
        Self {
            profile,
            inventory,
            checkout: &[],
            files: NO_FILES,
            sealing_certificates: &[],
        }
    }

    /// Whether the cluster, the profile or the checkout shows that this is OpenShift.
    pub(super) fn is_openshift(self) -> bool {
        let mut annotations = self.profile.ingress.annotations.keys();
        !self.inventory.identity.openshift.is_empty()
            || self
                .inventory
                .namespaces
                .find("", "openshift-ingress")
                .is_some()
            || annotations.any(|key| key.starts_with("route.openshift.io/"))
            || self.checkout.iter().any(|object| {
                let version = object.text("/apiVersion").unwrap_or_default();
                object.namespace == OPENSHIFT_GITOPS || version.starts_with("route.openshift.io/")
            })
    }

    /// Returns the command-line client of the platform.
    pub(super) fn kubectl(self) -> &'static str {
        if self.is_openshift() { "oc" } else { "kubectl" }
    }

    /// Returns the namespace that has the most Applications, otherwise the platform's usual one.
    pub(super) fn argocd_namespace(self, notes: &mut Vec<String>) -> &'a str {
        let usual = self.usual("", |object| {
            let namespace = Some(object.namespace.as_str());
            namespace.filter(|name| object.kind() == "Application" && Syntax::Label.accepts(name))
        });
        if let Some(usual) = usual {
            let what = format!("Namespace {} for the Application", usual.value);
            return usual.noted(&what, notes);
        }
        let mut counts = BTreeMap::<&str, usize>::new();
        for app in self.inventory.apps.iter() {
            *counts.entry(app.namespace_there()).or_default() += 1;
        }
        match counts.into_iter().max_by_key(|(_, count)| *count) {
            Some((namespace, _)) => namespace,
            None if self.is_openshift() => OPENSHIFT_GITOPS,
            None => "argocd",
        }
    }

    /// Returns the name of the object of this kind, if the cluster has exactly one.
    pub(crate) fn only(self, kind: &str) -> Option<&'a str> {
        let table = self.inventory.custom(kind)?;
        if table.len() != 1 {
            return None;
        }
        table.keys().next().map(|key| &*key.name)
    }

    /// Whether the profile leaves a policy rule on.
    pub(super) fn enforces(self, rule: &str) -> bool {
        !self.profile.policy.off.iter().any(|off| off == rule)
    }
}
