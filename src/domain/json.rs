//! Reads untyped JSON, in which any field may be missing or have another type.

use serde_json::Value;

/// Returns a string, or an empty one for any other value.
pub(crate) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// Returns the string at a JSON pointer, or an empty one if there is none.
pub(crate) fn text_at<'v>(value: &'v Value, pointer: &str) -> &'v str {
    value.pointer(pointer).map_or("", text)
}

/// Returns the items of a list, or none for any other value.
pub(crate) fn items(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// Returns the strings in a list.
pub(crate) fn texts(list: &Value) -> Vec<&str> {
    items(list).iter().filter_map(Value::as_str).collect()
}

/// Formats any value: a string without its quotes, and null as nothing.
pub(crate) fn printed(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        other => other.to_string(),
    }
}

/// Returns the name of a Kubernetes object.
pub(crate) fn name(object: &Value) -> &str {
    text(&object["metadata"]["name"])
}

/// Returns the first URL in a value, at any depth.
pub(crate) fn first_url(value: &Value) -> Option<&str> {
    match value {
        Value::String(text) => text.contains("://").then_some(text),
        Value::Array(items) => items.iter().find_map(first_url),
        Value::Object(fields) => fields.values().find_map(first_url),
        _ => None,
    }
}
