//! Facts about the environment that the files are generated for.

use std::collections::BTreeMap;

use crate::{domain::Profile, inventory::Inventory};

/// The profile and the cluster. Without a cluster, the inventory is empty.
#[derive(Clone, Copy)]
pub(crate) struct Site<'a> {
    pub profile: &'a Profile,
    pub inventory: &'a Inventory,
}

impl<'a> Site<'a> {
    /// Whether the cluster or the profile shows that this is OpenShift.
    pub(super) fn is_openshift(self) -> bool {
        let mut annotations = self.profile.ingress.annotations.keys();
        !self.inventory.identity.openshift.is_empty()
            || (self.inventory.namespaces.find("", "openshift-ingress")).is_some()
            || annotations.any(|key| key.starts_with("route.openshift.io/"))
    }

    /// Returns the command-line client of the platform.
    pub(super) fn kubectl(self) -> &'static str {
        if self.is_openshift() { "oc" } else { "kubectl" }
    }

    /// Returns the namespace that has the most Applications, otherwise the platform's usual one.
    pub(super) fn argocd_namespace(self) -> &'a str {
        let mut counts = BTreeMap::<&str, usize>::new();
        for app in self.inventory.apps.iter() {
            *counts.entry(app.namespace_there()).or_default() += 1;
        }
        match counts.into_iter().max_by_key(|(_, count)| *count) {
            Some((namespace, _)) => namespace,
            None if self.is_openshift() => "openshift-gitops",
            None => "argocd",
        }
    }

    /// Returns the name of the object of this kind, if the cluster has exactly one.
    pub(crate) fn only(self, kind: &str) -> Option<&'a str> {
        let table = self.inventory.custom(kind)?;
        let first = table.keys().next().filter(|_| table.len() == 1);
        first.map(|key| &*key.name)
    }

    /// Whether the profile leaves a policy rule on.
    pub(super) fn enforces(self, rule: &str) -> bool {
        !self.profile.policy.off.iter().any(|off| off == rule)
    }
}
