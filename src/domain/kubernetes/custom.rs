//! Kinds of which only a few fields are read. They are stored as JSON and queried by path.

use serde_json::Value;

use crate::domain::{Condition, HasMeta, List, Meta, ObjectRef, Text};

/// An object of a kind that has no struct of its own (OpenShift, LVMS, Velero, cert-manager, …).
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Custom {
    /// Object metadata.
    pub meta: Meta,
    /// API group and version.
    pub api_version: Text,
    /// Kind.
    pub kind: Text,
    /// Conditions from `status.conditions`, if any.
    pub conditions: List<Condition>,
    /// `spec`, `status` and other top-level fields, without metadata.
    pub body: Value,
}

impl HasMeta for Custom {
    fn meta(&self) -> &Meta {
        &self.meta
    }
}

impl Custom {
    /// Returns a reference to the object.
    pub fn reference(&self) -> ObjectRef {
        ObjectRef::at(self.kind.clone(), &self.meta.key)
    }

    /// The value at a dotted path such as `status.phase`; numbers index lists.
    pub fn at(&self, path: &str) -> Option<&Value> {
        path.split('.')
            .try_fold(&self.body, |value, step| match value {
                Value::Array(items) => items.get(step.parse::<usize>().ok()?),
                // Comparing a few keys is faster than hashing one.
                Value::Object(fields) if fields.len() <= 8 => fields
                    .iter()
                    .find(|(key, _)| *key == step)
                    .map(|(_, field)| field),
                other => other.get(step),
            })
    }

    /// The text at a dotted path.
    pub fn text(&self, path: &str) -> Option<&str> {
        self.at(path)?.as_str()
    }

    /// The list at a dotted path; empty if there is none.
    pub fn list(&self, path: &str) -> &[Value] {
        self.at(path)
            .and_then(Value::as_array)
            .map_or(&[], Vec::as_slice)
    }
}
