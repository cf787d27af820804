//! Typed edits to a manifest, independent of the file that holds it.

mod apply;
mod field_value;
mod parse;
mod proposal;
mod repair;
mod text;

use std::fmt;

use serde_json::Value;

pub(crate) use self::{
    apply::EditError,
    field_value::FieldValue,
    parse::PathError,
    proposal::{PatchMethod, PathEdit, Proposal, Revert, RevertScope, SourceRepair},
    repair::Repair,
    text::replace_within,
};

/// A step from a value to one of its children.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PathStep {
    /// A key of a mapping.
    Key(String),
    /// The list item whose field `key` has this value, such as the container named `app`.
    Item { key: String, value: Value },
    /// The list item at this position, for lists whose items have no name.
    Index(usize),
}

impl PathStep {
    /// Returns the position of the item that this step selects, if the list has it.
    pub(crate) fn position(&self, items: &[Value]) -> Option<usize> {
        match self {
            Self::Key(_) => None,
            Self::Item { key, value } => items.iter().position(|item| item.get(key) == Some(value)),
            Self::Index(index) => (*index < items.len()).then_some(*index),
        }
    }
}

/// The path of a field, written as `spec.containers[name=app].image`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct FieldPath(pub Vec<PathStep>);

impl FieldPath {
    /// Creates a path from mapping keys.
    pub(crate) fn of(keys: &[&str]) -> Self {
        Self::default().keys(keys)
    }

    /// Appends mapping keys.
    pub(crate) fn keys(mut self, keys: &[&str]) -> Self {
        let steps = keys.iter().map(|key| PathStep::Key((*key).into()));
        self.0.extend(steps);
        self
    }

    /// Appends the list item whose field `key` has this value.
    pub(crate) fn item(mut self, key: &str, value: impl Into<Value>) -> Self {
        self.0.push(PathStep::Item {
            key: key.into(),
            value: value.into(),
        });
        self
    }

    /// Returns the limits that bound the request at this path, or the requests that a limit bounds.
    pub(crate) fn counterparts(&self) -> Vec<Self> {
        let other = |step: &PathStep| match step {
            PathStep::Key(key) if key == "requests" => Some("limits"),
            PathStep::Key(key) if key == "limits" => Some("requests"),
            _ => None,
        };
        let mut steps = self.0.iter().enumerate().rev();
        let Some((depth, list)) = steps.find_map(|(depth, step)| Some((depth, other(step)?)))
        else {
            return Vec::new();
        };
        let resources = match self.0.get(depth + 1) {
            Some(PathStep::Key(resource)) => vec![resource.as_str()],
            _ => vec!["memory", "cpu"],
        };
        let path = |resource| Self(self.0[..depth].to_vec()).keys(&[list, resource]);
        resources.into_iter().map(path).collect()
    }

    /// Returns every scalar and empty collection in a value, with its path.
    pub(crate) fn leaves(root: &Value) -> Vec<(Self, &Value)> {
        let mut found = Vec::new();
        let mut pending = vec![(Self::default(), root)];
        while let Some((path, value)) = pending.pop() {
            let below = |step| Self([&path.0[..], &[step]].concat());
            match value {
                Value::Object(fields) if !fields.is_empty() => pending.extend(
                    fields
                        .iter()
                        .rev()
                        .map(|(key, field)| (below(PathStep::Key(key.clone())), field)),
                ),
                Value::Array(items) if !items.is_empty() => pending.extend(
                    items
                        .iter()
                        .enumerate()
                        .rev()
                        .map(|(at, item)| (below(PathStep::Index(at)), item)),
                ),
                _ => found.push((path, value)),
            }
        }
        found
    }

    /// Whether it and another path lead to the same field of a manifest, or one leads into the other's.
    pub(crate) fn overlaps(&self, other: &Self, manifest: &Value) -> bool {
        let length = self.0.len().min(other.0.len());
        let [own, other] = [self, other].map(|path| Self(path.0[..length].to_vec()));
        own == other
            || own
                .get(manifest)
                .zip(other.get(manifest))
                .is_some_and(|(own, other)| std::ptr::eq(own, other))
    }

    /// Returns its mapping keys.
    pub(crate) fn key_names(&self) -> Vec<&str> {
        self.0
            .iter()
            .filter_map(|step| match step {
                PathStep::Key(key) => Some(key.as_str()),
                _ => None,
            })
            .collect()
    }

    /// Returns the value at this path.
    pub(crate) fn get<'v>(&self, root: &'v Value) -> Option<&'v Value> {
        self.0.iter().try_fold(root, |parent, step| match step {
            PathStep::Key(key) => parent.get(key),
            _ => parent.get(step.position(parent.as_array()?)?),
        })
    }
}

impl fmt::Display for FieldPath {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (position, step) in self.0.iter().enumerate() {
            match step {
                PathStep::Key(key) if key.contains(['.', '[']) => write!(out, "[{key:?}]"),
                PathStep::Key(key) if position == 0 => write!(out, "{key}"),
                PathStep::Key(key) => write!(out, ".{key}"),
                PathStep::Item { key, value } => match value.as_str() {
                    Some(text) => write!(out, "[{key}={text}]"),
                    None => write!(out, "[{key}={value}]"),
                },
                PathStep::Index(index) => write!(out, "[{index}]"),
            }?;
        }
        Ok(())
    }
}

/// The change to a field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum EditOp {
    /// Sets the value. Missing mappings, lists and named items on the path are created.
    Set(Value),
    /// Removes the field or the list item.
    Remove,
    /// Adds an item to the end of a list, which is created if it is missing.
    Append(Value),
    /// Replaces `old` by `new` wherever a string has the text `within`, which contains `old`. The
    /// rest of the string stays as it is. `within` may hold a secret, so it is never shown.
    Replace {
        within: String,
        old: String,
        new: String,
    },
}

/// A change to one field.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct FieldEdit {
    pub path: FieldPath,
    pub op: EditOp,
}
