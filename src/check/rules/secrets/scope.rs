//! The name and the namespace to which Sealed Secrets binds a ciphertext.

use std::fmt;

use serde_json::Value;

use crate::domain::{
    declared::manifest::{annotation, namespace},
    json::name,
};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Scope {
    Strict,
    NamespaceWide,
    ClusterWide,
}

impl Scope {
    fn of(object: &Value) -> Self {
        if annotation(object, "sealedsecrets.bitnami.com/cluster-wide") == "true" {
            Self::ClusterWide
        } else if annotation(object, "sealedsecrets.bitnami.com/namespace-wide") == "true" {
            Self::NamespaceWide
        } else {
            Self::Strict
        }
    }
}

/// A ciphertext can be decrypted only with the binding that it was sealed with.
#[derive(Clone, Copy, Debug)]
pub(super) struct Binding<'a> {
    scope: Scope,
    /// Empty if the manifest does not tell.
    namespace: &'a str,
    name: &'a str,
}

impl<'a> Binding<'a> {
    /// Returns the one that the controller tries. It does not look at the template.
    pub(super) fn of(manifest: &'a Value) -> Self {
        Self {
            scope: Scope::of(manifest),
            namespace: namespace(manifest),
            name: name(manifest),
        }
    }

    /// Returns the one that kubeseal has recorded in the template, which kustomize leaves as it is.
    /// What the template lacks, as after `kubeseal --raw`, comes from the SealedSecret.
    pub(super) fn recorded(manifest: &'a Value) -> Self {
        let template = &manifest["spec"]["template"];
        let mut binding = Self::of(manifest);
        if Scope::of(template) != Scope::Strict {
            binding.scope = Scope::of(template);
        }
        if !namespace(template).is_empty() {
            binding.namespace = namespace(template);
        }
        if !name(template).is_empty() {
            binding.name = name(template);
        }
        binding
    }

    pub(super) fn may_equal(self, other: Binding<'_>) -> bool {
        let is_same_namespace = self.namespace == other.namespace
            || self.namespace.is_empty()
            || other.namespace.is_empty();
        self.scope == other.scope
            && match self.scope {
                Scope::Strict => is_same_namespace && self.name == other.name,
                Scope::NamespaceWide => is_same_namespace,
                Scope::ClusterWide => true,
            }
    }
}

impl fmt::Display for Binding<'_> {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.scope {
            Scope::Strict if self.namespace.is_empty() => write!(out, "{}", self.name),
            Scope::Strict => write!(out, "{}/{}", self.namespace, self.name),
            Scope::NamespaceWide if self.namespace.is_empty() => write!(out, "namespace-wide use"),
            Scope::NamespaceWide => write!(out, "namespace-wide use in {}", self.namespace),
            Scope::ClusterWide => write!(out, "cluster-wide use"),
        }
    }
}
