//! Masks secrets in objects and texts before they are shown, recorded or exported. Secrets are
//! recognized by their name, their place in a structure, or their format.

mod command;
mod committed;
mod config;
mod diff;
mod embedded;
mod fields;
mod line;
mod log;
mod masked;
mod nested;
mod object;
mod output;
mod patterns;
mod printed;
mod screen;
mod signs;
mod structure;
mod table;
mod text;
mod value;

use std::borrow::Cow;

pub(crate) use committed::{FileSecret, secrets_in_file};
pub(crate) use config::{mask_config_value, mask_keeping_lines};
pub(crate) use diff::mask_versions;
pub(crate) use fields::mask_fields;
pub(crate) use log::{LogMasker, mask_across_lines, mask_log};
pub(crate) use masked::Masked;
pub(crate) use object::{masked_content, without_secrets};
pub(crate) use output::OutputMasker;
pub(crate) use screen::RowScanner;
use serde_json::{Map, Value, json};
pub(crate) use text::mask_text;

use crate::domain::{
    INLINE_MASK, VALUE_MASK as MASK,
    secret_patterns::{Sensitivity, groups_secrets},
};

/// The fields of a Secret that hold its values.
const SECRET_FIELDS: [&str; 2] = ["data", "stringData"];

/// Removes managed fields and the last applied configuration, and masks secrets.
pub(crate) fn sanitize(object: &mut Value) {
    if let Some(meta) = object.get_mut("metadata").and_then(Value::as_object_mut) {
        meta.remove("managedFields");
        if let Some(annotations) = meta.get_mut("annotations").and_then(Value::as_object_mut) {
            annotations.remove("kubectl.kubernetes.io/last-applied-configuration");
        }
    }
    if object["kind"] == "Secret" {
        mask_values(object, &SECRET_FIELDS);
    }
    mask_fields(object);
}

/// Like [`sanitize`], but keeps the `managedFields` entries that own `spec.replicas` and
/// `spec.template`.
pub(crate) fn sanitize_keeping_writers(object: &mut Value) {
    let entries = object["metadata"]["managedFields"].as_array();
    let writers = entries.into_iter().flatten().filter_map(|entry| {
        let owned = ["f:replicas", "f:template"].into_iter();
        let owned = owned.filter(|field| entry["fieldsV1"]["f:spec"].get(field).is_some());
        let owned: Map<String, Value> = owned.map(|field| (field.into(), json!({}))).collect();
        if owned.is_empty() {
            return None;
        }
        let mut entry = entry.as_object()?.clone();
        entry.insert("fieldsV1".into(), json!({"f:spec": owned}));
        Some(Value::Object(entry))
    });
    let writers: Vec<Value> = writers.collect();
    sanitize(object);
    if !writers.is_empty() {
        object["metadata"]["managedFields"] = writers.into();
    }
}

/// Masks an object whose schema is unknown: strings in and below fields with secret-like names, and
/// the secrets in embedded files. References to Secrets are kept.
pub(crate) fn mask_by_field_name(object: &mut Value) {
    for (name, value) in object.as_object_mut().into_iter().flatten() {
        if name != "metadata" {
            mask_field(name, value, false);
        }
    }
}

fn mask_field(name: &str, value: &mut Value, is_below_secret: bool) {
    const REFERENCE: [&str; 4] = ["name", "namespace", "key", "kind"];
    let is_secret = is_below_secret || groups_secrets(name);
    match value {
        Value::Object(fields) => {
            let is_secret = is_secret || SECRET_FIELDS.contains(&name);
            let is_reference = fields.contains_key("name") && !SECRET_FIELDS.contains(&name);
            let has_remote_ref = fields.contains_key(fields::REMOTE_REF);
            embedded::mask_named_content(fields);
            for (name, value) in fields {
                if fields::is_key_name(name, has_remote_ref) {
                    continue;
                }
                let is_pointer = (is_reference && REFERENCE.contains(&name.as_str()))
                    || ["Name", "Namespace"].iter().any(|end| name.ends_with(end));
                mask_field(name, value, is_secret && !is_pointer);
            }
        }
        Value::Array(items) => items
            .iter_mut()
            .for_each(|item| mask_field(name, item, is_below_secret)),
        Value::String(text) => {
            let lower = name.to_lowercase();
            let is_message = ["message", "error", "reason"]
                .iter()
                .any(|keyword| lower.contains(keyword));
            let is_secret = is_secret && (groups_secrets(name) || !is_service_address(text));
            match (is_message, is_secret) {
                (true, _) => {}
                (false, true) => *text = MASK.into(),
                (false, false) => embedded::mask_file(name, text),
            }
        }
        _ => {}
    }
}

/// Whether a text is only the URL of a Service: it has no user, path or query that could be a secret.
fn is_service_address(text: &str) -> bool {
    let Some(("http" | "https", authority)) = text.split_once("://") else {
        return false;
    };
    let (host, port) = authority.split_once(':').unwrap_or((authority, "80"));
    let is_host = host
        .chars()
        .all(|c| c.is_ascii_lowercase() || c.is_ascii_digit() || "-.".contains(c));
    is_host
        && port.parse::<u16>().is_ok()
        && (host.ends_with(".svc") || host.ends_with(".svc.cluster.local"))
}

/// Masks all values in these map fields and keeps their keys.
pub(crate) fn mask_values(object: &mut Value, fields: &[&str]) {
    for field in fields {
        let Some(values) = object.get_mut(*field).and_then(Value::as_object_mut) else {
            continue;
        };
        values.values_mut().for_each(|value| *value = MASK.into());
    }
}

/// Masks a cell of a server-side table by its heading and its text. A column `Secret` usually names
/// a Secret, but not in a kind that holds credentials.
pub(crate) fn mask_cell<'a>(heading: &str, text: &'a str, holds_credentials: bool) -> Cow<'a, str> {
    // A heading in capitals is not the name of a variable.
    let name = heading.to_lowercase().replace(' ', "_");
    let sensitivity = match Sensitivity::of(&name) {
        Sensitivity::Ambiguous if holds_credentials => Sensitivity::Secret,
        other => other,
    };
    if sensitivity.hides(text) {
        MASK.into()
    } else {
        mask_text(text)
    }
}

/// Counts the masks in a text. A longer row of asterisks is decoration.
pub(crate) fn count_masks(text: &str) -> usize {
    let inline = text.split(|c| c != '*').filter(|row| *row == INLINE_MASK);
    text.matches(MASK).count() + inline.count()
}

#[cfg(test)]
mod tests;
