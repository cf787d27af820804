//! Masks secrets in objects before they are shown or exported. Secrets are recognized by their
//! field or their format.

use serde_json::{Map, Value, json};

use crate::domain::{masked, takes_secret, without_passwords};

/// The placeholder that replaces a secret.
const MASK: &str = "(not shown)";

/// Removes managed fields and the last applied configuration, and masks secrets.
pub(super) fn sanitize(object: &mut Value) {
    if let Some(meta) = object.get_mut("metadata").and_then(Value::as_object_mut) {
        meta.remove("managedFields");
        if let Some(annotations) = meta.get_mut("annotations").and_then(Value::as_object_mut) {
            annotations.remove("kubectl.kubernetes.io/last-applied-configuration");
        }
    }
    if object["kind"] == "Secret" {
        mask_values(object, &["data", "stringData"]);
    }
    mask_recursively(object);
}

/// Like [`sanitize`], but keeps the `managedFields` entries that own `spec.replicas` and
/// `spec.template`.
pub(super) fn sanitize_keeping_writers(object: &mut Value) {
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
pub(super) fn mask_by_field_name(object: &mut Value) {
    for (name, value) in object.as_object_mut().into_iter().flatten() {
        if name != "metadata" {
            mask_field(name, value, false);
        }
    }
}

fn mask_field(name: &str, value: &mut Value, is_below_secret: bool) {
    const REFERENCE: [&str; 4] = ["name", "namespace", "key", "kind"];
    const HOLDS_SECRETS: [&str; 2] = ["data", "stringData"];
    let is_secret = is_below_secret || is_secret_name(name);
    match value {
        Value::Object(fields) => {
            let is_secret = is_secret || HOLDS_SECRETS.contains(&name);
            let is_reference = fields.contains_key("name") && !HOLDS_SECRETS.contains(&name);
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
            if !is_message && (is_secret || text.trim_end().contains('\n')) {
                *text = MASK.into();
            }
        }
        _ => {}
    }
}

/// Masks all values in these map fields and keeps their keys.
pub(super) fn mask_values(object: &mut Value, fields: &[&str]) {
    for field in fields {
        let Some(values) = object.get_mut(*field).and_then(Value::as_object_mut) else {
            continue;
        };
        values.values_mut().for_each(|value| *value = MASK.into());
    }
}

/// Masks secrets at every depth, because templates, histories and revisions repeat the contents of
/// a spec.
fn mask_recursively(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            mask_known_fields(fields);
            fields.values_mut().for_each(mask_recursively);
        }
        Value::Array(items) => items.iter_mut().for_each(mask_recursively),
        Value::String(text) if text.contains("PRIVATE KEY-----") => *text = MASK.into(),
        Value::String(text) if text.contains("://") => *text = without_passwords(text),
        _ => {}
    }
}

fn mask_known_fields(fields: &mut Map<String, Value>) {
    let name = fields.get("name").and_then(Value::as_str);
    let is_secret = name.is_some_and(is_secret_name);
    for (field, value) in fields {
        match (field.as_str(), value) {
            ("value", Value::String(text)) if is_secret => *text = MASK.into(),
            // cloud-init data, which sets the initial password of a VM.
            ("userData" | "userDataBase64", Value::String(text)) => *text = MASK.into(),
            ("command" | "args", Value::Array(args)) => mask_arguments(args),
            ("helm", helm) => mask_helm_values(helm),
            _ => {}
        }
    }
}

fn mask_arguments(args: &mut [Value]) {
    let mut is_secret = false;
    for arg in args {
        let Value::String(arg) = arg else { continue };
        *arg = match is_secret && !arg.starts_with("--") {
            true => MASK.into(),
            false => masked(arg),
        };
        is_secret = takes_secret(arg);
    }
}

/// Masks the Helm values of an application, given as an object or as a YAML string.
fn mask_helm_values(helm: &mut Value) {
    if let Some(values) = helm.get_mut("valuesObject") {
        mask_by_key(values, false);
    }
    let Some(Value::String(text)) = helm.get_mut("values") else {
        return;
    };
    let written = crate::yaml::from_str(text)
        .ok()
        .and_then(|mut values: Value| {
            mask_by_key(&mut values, false);
            mask_recursively(&mut values);
            crate::yaml::to_string(&values).ok()
        });
    *text = written.unwrap_or_else(|| MASK.into());
}

/// Masks everything below a key with a secret-like name.
fn mask_by_key(value: &mut Value, is_secret: bool) {
    match value {
        Value::Object(fields) => {
            for (key, value) in fields {
                mask_by_key(value, is_secret || is_secret_name(key));
            }
        }
        Value::Array(items) => items
            .iter_mut()
            .for_each(|item| mask_by_key(item, is_secret)),
        Value::String(_) | Value::Number(_) if is_secret => *value = MASK.into(),
        _ => {}
    }
}

/// Whether the name of a variable, header or key suggests that its value is a secret.
fn is_secret_name(name: &str) -> bool {
    const PARTS: [&str; 9] = [
        "PASSWORD",
        "PASSWD",
        "PASSPHRASE",
        "TOKEN",
        "APIKEY",
        "SECRET",
        "PRIVATEKEY",
        "ACCESSKEY",
        "CREDENTIAL",
    ];
    const SUFFIXES: [&str; 4] = ["_PASS", "_PWD", "_KEY", "AUTHORIZATION"];
    /// Suffixes of names whose value is the location of a secret.
    const LOCATION_SUFFIXES: [&str; 5] = ["FILE", "NAME", "PATH", "URL", "DIR"];
    let upper = name.to_uppercase();
    let joined = upper.replace(['_', '-'], "");
    let ends = |suffixes: &[&str]| suffixes.iter().any(|end| upper.ends_with(end));
    ends(&SUFFIXES) || (PARTS.iter().any(|part| joined.contains(part)) && !ends(&LOCATION_SUFFIXES))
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
        ] {
            sanitize(&mut object);
            assert!(!object.to_string().contains("hunter2"), "{object}");
        }
    }

    #[test]
    fn fields_needed_for_diagnosis_are_kept() {
        let object = json!({
            "env": [{"name": "HOME", "value": "/tmp"}, {"name": "TOKEN_FILE", "value": "/run/token"}],
            "args": ["--csi-name=org.democratic-csi.nfs", "--show-token", "--port", "80"],
            "volumes": [{"secret": {"secretName": "riven"}}],
            "imageID": "docker-pullable://registry.lab:5000/plex@sha256:12",
            "helm": {"values": "image:\n  tag: next\n"},
        });
        let mut shown = object.clone();
        sanitize(&mut shown);
        assert_eq!(shown, object);
    }
}
