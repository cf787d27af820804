//! Reads a record that a supervisor has wrapped in a JSON record of its own, whose level says nothing.

use serde_json::Value;

/// The fields that hold the wrapped record, as an object or as its JSON text.
const WRAPPERS: [&str; 6] = ["record", "log", "entry", "fields", "msg", "message"];
const SEVERITIES: [&str; 3] = ["error_severity", "severity", "level"];
const PARTS: [&str; 5] = ["message", "msg", "error", "detail", "hint"];

/// A wrapped record.
pub(super) struct Nested {
    severity: String,
    /// The message, followed by its error, detail and hint.
    pub message: String,
}

impl Nested {
    /// Returns the record as a plain-text line in PostgreSQL's format.
    pub(super) fn line(&self) -> String {
        format!("{}:  {}", self.severity, self.message)
    }
}

/// Returns the record inside a JSON line, if there is one with a severity and a message.
pub(super) fn record(line: &str) -> Option<Nested> {
    let (_, inner) = line.strip_prefix('{')?.split_once('{')?;
    if !inner.contains("severity") && !inner.contains("level") {
        return None;
    }
    let outer: Value = serde_json::from_str(line).ok()?;
    WRAPPERS.iter().find_map(|key| match outer.get(key)? {
        Value::String(text) => from_fields(&serde_json::from_str(text).ok()?),
        fields => from_fields(fields),
    })
}

fn from_fields(fields: &Value) -> Option<Nested> {
    let text = |key: &&str| fields.get(key)?.as_str();
    let severity = SEVERITIES.iter().find_map(text)?.to_ascii_uppercase();
    let parts: Vec<&str> = PARTS.iter().filter_map(text).collect();
    let message = parts.join(": ");
    (!message.is_empty()).then_some(Nested { severity, message })
}
