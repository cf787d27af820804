//! Masks secrets in objects and texts before they are shown, recorded or exported. Secrets are
//! recognized by their field or their format.

mod command;
mod config;
mod diff;
mod fields;
mod log;
mod masked;
mod output;
mod printed;
mod screen;
mod text;
mod value;

use std::borrow::Cow;

pub(crate) use config::{mask_config_value, mask_keeping_lines};
pub(crate) use diff::{mask_manifest, mask_versions};
pub(crate) use fields::mask_fields;
pub(crate) use log::LogMasker;
pub(crate) use masked::Masked;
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
        let mut entry = entry.as_object().filter(|_| !owned.is_empty())?.clone();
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
/// embedded files, which may contain anything. References to Secrets are kept.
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
            for (name, value) in fields {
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
            if !is_message && (is_secret || text.trim_end().contains('\n')) {
                *text = MASK.into();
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
    match sensitivity.hides(text) {
        true => MASK.into(),
        false => mask_text(text),
    }
}

/// Counts the masks in a text. A longer row of asterisks is decoration.
pub(crate) fn count_masks(text: &str) -> usize {
    let inline = text.split(|c| c != '*').filter(|row| *row == INLINE_MASK);
    text.matches(MASK).count() + inline.count()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn secrets_are_masked_in_every_location() {
        let variable = |name: &str, value: &str| json!({"env": [{"name": name, "value": value}]});
        let pem = format!("-----BEGIN {}-----\nhunter2", "PRIVATE KEY");
        for mut object in [
            json!({"kind": "Secret", "metadata": {"managedFields": ["hunter2"]}, "data": {"k": "hunter2"}}),
            json!({"kind": "Route", "spec": {"tls": {"key": pem}}}),
            variable("DB_PASSWORD", "hunter2"),
            variable("RCLONE_PASS", "hunter2"),
            variable("Authorization", "Bearer hunter2"),
            variable("DATABASE_URL", "postgres://riven:hunter2@db:5432/riven"),
            json!({"args": ["--cookie-secret=hunter2", "--requirepass", "hunter2"]}),
            json!({"command": ["sh", "-c", "PGPASSWORD=hunter2 psql"]}),
            json!({"volumes": [{"cloudInitNoCloud": {"userData": "password: hunter2"}}]}),
            json!({"helm": {"valuesObject": {"driver": {"apiKey": "hunter2"}}}}),
            json!({"history": [{"helm": {"values": "secrets:\n  db: |\n    hunter2\n"}}]}),
            json!({"helm": {"values": "password: [hunter2"}}),
            json!({"helm": {"parameters": [{"name": "auth.password", "value": "hunter2"}]}}),
            json!({"metadata": {"annotations": {"example.com/api-token": "hunter2"}}}),
            json!({"kind": "Route", "spec": {"tls": {"key": "hunter2"}}}),
            json!({"args": ["-a", "hunter2"], "command": ["redis-cli"]}),
            json!({"args": ["--password", "my hunter2", "--token=my hunter2"]}),
            json!({"mountOptions": ["username=me", "password=hunter2"]}),
            json!({"httpGet": {"path": "/ping?apikey=hunter2"}}),
            json!({"httpHeaders": [{"name": "Cookie", "value": "id=hunter2"}]}),
            json!({"status": {"message": "cannot reach amqp://app:hunter2@mq"}}),
            variable("PLEX_CLAIM", "claim-Xhunter2"),
            variable("CONFIG", r#"[{"value":"hunter2","name":"TOKEN"}]"#),
            variable("MANIFEST", r#"{"kind":"Secret","data":{"a":"hunter2"}}"#),
        ] {
            sanitize(&mut object);
            assert!(!object.to_string().contains("hunter2"), "{object}");
        }
    }

    #[test]
    fn both_kinds_of_mask_are_counted() {
        assert_eq!(count_masks("***** a=*** b=*** (not shown)"), 3);
    }

    #[test]
    fn fields_needed_for_diagnosis_are_kept() {
        let object = json!({
            "env": [{"name": "HOME", "value": "/tmp"}, {"name": "TOKEN_FILE", "value": "/run/token"}],
            "args": ["--csi-name=org.democratic-csi.nfs", "--show-token", "--port", "80"],
            "volumes": [{"secret": {"secretName": "riven"}}],
            "imageID": "docker-pullable://registry.lab:5000/plex@sha256:12",
            "helm": {"values": "image:\n  tag: next\n", "valuesObject": {"existingSecret": "db-auth"}},
            "envs": [{"name": "DB_PASSWORD", "value": ""}, {"name": "USE_TOKEN", "value": "true"}],
            "secretKeyRef": {"name": "db-5f8g7h9k2m", "key": "password1"},
            "annotations": {"nginx.ingress.kubernetes.io/auth-secret": "basic-auth"},
            "parameters": {"csi.storage.k8s.io/node-stage-secret-name": "smbcreds1"},
            "matchLabels": {"example.com/token": "blue"},
            "topologyKey": "kubernetes.io/hostname",
            "hard": {"count/secrets": "1000"},
        });
        let mut shown = object.clone();
        sanitize(&mut shown);
        assert_eq!(shown, object);
    }
}
