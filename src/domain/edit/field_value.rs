//! A value that the user or a model chose for a field.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// A value for one field of a manifest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FieldValue {
    /// Path of the field, such as `spec.template.spec.containers[name=app].image`. A key with dots
    /// is quoted: `data["app.conf"]`. The path may go on to one setting in such a file:
    /// `data["app.ini"].db.port`.
    pub path: String,
    /// The present text of one line, if the field holds a file and only that line changes.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<String>,
    /// The new value, of the type that the field has. Null removes the field.
    pub value: Value,
}
