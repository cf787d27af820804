//! Namespaces, ResourceQuotas, LimitRanges, and the names and keys of ConfigMaps and Secrets.

use crate::domain::{Condition, HasMeta, List, Meta, ResourceList, Text};

/// A Namespace.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Namespace {
    /// Object metadata.
    pub meta: Meta,
    /// `Active` or `Terminating`.
    pub phase: Text,
    /// Conditions of a namespace that is being deleted.
    pub conditions: List<Condition>,
}

impl HasMeta for Namespace {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// A ResourceQuota.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Quota {
    /// Object metadata.
    pub meta: Meta,
    /// Hard limits.
    pub hard: ResourceList,
    /// Current usage.
    pub used: ResourceList,
}

impl HasMeta for Quota {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// A LimitRange.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LimitRange {
    /// Object metadata.
    pub meta: Meta,
    /// Its items.
    pub items: Vec<LimitItem>,
}

impl HasMeta for LimitRange {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

/// One item of a LimitRange.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LimitItem {
    /// `Container`, `Pod` or `PersistentVolumeClaim`.
    pub kind: Text,
    /// Upper bounds.
    pub max: ResourceList,
    /// Lower bounds.
    pub min: ResourceList,
    /// Default limits.
    pub default: ResourceList,
    /// Default requests.
    pub default_request: ResourceList,
}

/// The name and keys of a ConfigMap or Secret. Secret values are never stored.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ConfigObject {
    /// Object metadata.
    pub meta: Meta,
    /// Its keys; `None` where only metadata could be read.
    pub keys: Option<List<Text>>,
    /// Type of a Secret; empty for a ConfigMap.
    pub kind: Text,
    /// The Velero resource policy that a ConfigMap holds. It is known only from dumps. It stays a
    /// JSON document, because a setting that is not known here must be reported.
    pub resource_policy: Option<Text>,
}

impl HasMeta for ConfigObject {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}
