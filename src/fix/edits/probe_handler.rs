//! The check that a probe in a manifest runs.

use serde_json::Value;

/// Returns the key and the value of a probe's network check.
pub(super) fn handler(probe: &Value) -> Option<(&'static str, &Value)> {
    let mut keys = ["httpGet", "tcpSocket", "grpc"].into_iter();
    keys.find_map(|key| Some((key, probe.get(key)?)))
}

/// Returns a probe's check for use in another probe, without the API server's defaults. A command
/// or a header may hold a password, so a check that has one is not copied.
pub(super) fn reusable_handler(probe: &Value) -> Option<(&'static str, Value)> {
    let (key, check) = handler(probe).filter(|(_, check)| check.get("httpHeaders").is_none())?;
    let mut fields = check.as_object()?.clone();
    fields.retain(|key, value| !(key == "scheme" && value == "HTTP" || value == ""));
    Some((key, fields.into()))
}
