//! Concise path lookups in JSON values.

use serde_json::Value;

use crate::domain::Time;

/// A JSON value with lookup helpers. Missing and null values read as empty.
#[derive(Clone, Copy)]
pub(crate) struct Json<'a>(pub &'a Value);

const NULL: &Value = &Value::Null;

impl<'a> Json<'a> {
    /// Returns the value at a dot-separated path. Field names must not contain dots.
    pub(crate) fn at(self, path: &str) -> Self {
        Self(
            path.split('.')
                .try_fold(self.0, |value, step| value.get(step))
                .unwrap_or(NULL),
        )
    }

    /// Returns the string at `path`, or an empty string.
    pub(crate) fn text(self, path: &str) -> &'a str {
        self.at(path).0.as_str().unwrap_or_default()
    }

    /// Returns the integer at `path`, or 0.
    pub(crate) fn int(self, path: &str) -> i64 {
        self.at(path).0.as_i64().unwrap_or_default()
    }

    /// Returns the boolean at `path`, or `false`.
    pub(crate) fn flag(self, path: &str) -> bool {
        self.at(path).0.as_bool().unwrap_or_default()
    }

    /// Returns the timestamp at `path`.
    pub(crate) fn time(self, path: &str) -> Option<Time> {
        self.text(path).parse().ok()
    }

    /// Iterates over the array at `path`. Yields nothing if there is no array.
    pub(crate) fn list(self, path: &str) -> impl Iterator<Item = Json<'a>> {
        self.at(path)
            .0
            .as_array()
            .map_or(&[] as &[_], Vec::as_slice)
            .iter()
            .map(Json)
    }

    /// Iterates over the strings in the array at `path`.
    pub(crate) fn texts(self, path: &str) -> impl Iterator<Item = &'a str> {
        self.list(path).filter_map(|item| item.0.as_str())
    }

    /// Whether there is a non-null value at `path`.
    pub(crate) fn has(self, path: &str) -> bool {
        !self.at(path).0.is_null()
    }

    /// Iterates over the field names and values of an object.
    pub(crate) fn fields(self) -> impl Iterator<Item = (&'a str, Json<'a>)> {
        self.0
            .as_object()
            .into_iter()
            .flatten()
            .map(|(name, value)| (name.as_str(), Json(value)))
    }
}
