//! Object metadata: identity and owners.

use std::fmt;

use crate::domain::{Labels, List, Moment, Shared, Text};

/// The namespace and name of an object. Cluster-scoped kinds have an empty namespace.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, PartialOrd, Ord)]
pub struct Key {
    /// Namespace; empty for cluster-scoped kinds.
    pub namespace: Text,
    /// Name.
    pub name: Text,
}

impl Key {
    /// The key of a namespaced object (an empty namespace means cluster-scoped).
    pub fn new(namespace: &str, name: &str) -> Self {
        Self {
            namespace: Text::from(namespace),
            name: Text::from(name),
        }
    }
}

/// Whether a namespace is named like those of Kubernetes, OpenShift and their add-ons.
pub(crate) fn is_platform_namespace(name: &str) -> bool {
    name.starts_with("openshift") || name.starts_with("kube-") || name.ends_with("-system")
}

/// Whether a text is a DNS label, as the name of a namespace must be.
pub(crate) fn is_dns_label(text: &str) -> bool {
    let is_allowed = |c: char| c.is_ascii_lowercase() || c.is_ascii_digit() || c == '-';
    (1..=63).contains(&text.len()) && text.chars().all(is_allowed) && text.trim_matches('-') == text
}

impl fmt::Display for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.namespace.is_empty() {
            write!(f, "{}", self.name)
        } else {
            write!(f, "{}/{}", self.namespace, self.name)
        }
    }
}

/// An owner reference.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Owner {
    /// Kind, such as `ReplicaSet`.
    pub kind: Text,
    /// API group and version, such as `apps/v1`.
    pub api_version: Text,
    /// Name, in the same namespace.
    pub name: Text,
    /// UID.
    pub uid: Text,
    /// Whether it is the managing controller.
    pub controller: bool,
}

/// The metadata of a Kubernetes object.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Meta {
    /// Namespace and name.
    pub key: Key,
    /// UID. It changes when the object is recreated.
    pub uid: Text,
    /// The `resourceVersion`, used in preconditions; empty in hand-written dumps.
    pub resource_version: Text,
    /// Generation of the spec, 0 where the kind has none.
    pub generation: i64,
    /// When it was created.
    pub created: Moment,
    /// Deletion timestamp. Finalizers may have blocked the deletion since then.
    pub deleting: Moment,
    /// Finalizers.
    pub finalizers: List<Text>,
    /// Labels.
    pub labels: Labels,
    /// Annotations, without the last applied configuration and without values over 1 KiB.
    pub annotations: Labels,
    /// Owners.
    pub owners: Shared<Owner>,
}

impl Meta {
    /// Namespace; empty for cluster-scoped kinds.
    pub const fn namespace(&self) -> &Text {
        &self.key.namespace
    }

    /// Name.
    pub const fn name(&self) -> &Text {
        &self.key.name
    }

    /// The managing controller.
    pub fn controller(&self) -> Option<&Owner> {
        self.owners.iter().find(|owner| owner.controller)
    }

    /// Whether the object exists only to run a VM, as a virt-launcher pod does.
    pub fn runs_vm(&self) -> bool {
        self.labels.is("kubevirt.io", "virt-launcher")
    }

    /// Whether this is a pod through which a VM has its disks, including hot-plugged ones.
    pub(crate) fn holds_vm_disks(&self) -> bool {
        self.runs_vm() || self.labels.is("kubevirt.io", "hotplug-disk")
    }

    /// The Argo CD application that tracks this object, as the tracking annotation or label names it.
    ///
    /// The annotation is `[namespace_]app:group/kind:namespace/name`.
    pub fn tracking_app(&self) -> Option<&str> {
        self.annotations
            .get("argocd.argoproj.io/tracking-id")
            .and_then(|id| id.split(':').next())
            .or_else(|| {
                self.labels
                    .get("argocd.argoproj.io/instance")
                    .map(|app| &**app)
            })
            .filter(|app| !app.is_empty())
    }
}

/// Anything with metadata.
pub trait HasMeta {
    /// Its metadata.
    fn meta(&self) -> &Meta;
}
