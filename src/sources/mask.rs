//! Masks secrets in objects before they are shown or exported. Secrets are recognized by their
//! field or their format.

use serde_json::{Map, Value, json};

use crate::domain::{masked, takes_secret, without_passwords};

/// The placeholder that replaces a secret.
const MASK: &str = "(not shown)";

/// Removes managed fields and the last applied configuration, and masks secrets.
pub(super) fn tidy(object: &mut Value) {
    if let Some(meta) = object.get_mut("metadata").and_then(Value::as_object_mut) {
        meta.remove("managedFields");
        if let Some(annotations) = meta.get_mut("annotations").and_then(Value::as_object_mut) {
            annotations.remove("kubectl.kubernetes.io/last-applied-configuration");
        }
    }
    if object["kind"] == "Secret" {
        mask_values(object, &["data", "stringData"]);
    }
    anywhere(object);
}

/// Like [`sanitize`], but keeps the `managedFields` entries that own `spec.replicas` and
/// `spec.template`.
pub(super) fn tidy_but_writers(object: &mut Value) {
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
    tidy(object);
    if !writers.is_empty() {
        object["metadata"]["managedFields"] = writers.into();
    }
}

/// Masks an object whose schema is unknown: strings in and below fields with secret-like names, and
/// embedded files, which may contain anything. References to Secrets are kept.
pub(super) fn mask_by_field_name(object: &mut Value) {
    for (name, value) in object.as_object_mut().into_iter().flatten() {
        if name != "metadata" {
            by_field_name(name, value, false);
        }
    }
}

fn by_field_name(name: &str, value: &mut Value, is_below_secret: bool) {
    const REFERENCE: [&str; 4] = ["name", "namespace", "key", "kind"];
    const HOLDS_SECRETS: [&str; 2] = ["data", "stringData"];
    let is_secret = is_below_secret || says_secret(name);
    match value {
        Value::Object(fields) => {
            let is_secret = is_secret || HOLDS_SECRETS.contains(&name);
            let is_reference = fields.contains_key("name") && !HOLDS_SECRETS.contains(&name);
            for (name, value) in fields {
                let is_pointer = (is_reference && REFERENCE.contains(&name.as_str()))
                    || ["Name", "Namespace"].iter().any(|end| name.ends_with(end));
                by_field_name(name, value, is_secret && !is_pointer);
            }
        }
        Value::Array(items) => items
            .iter_mut()
            .for_each(|item| by_field_name(name, item, is_below_secret)),
        Value::String(text) => {
            let lower = name.to_lowercase();
            let is_message = ["message", "error", "reason"]
                .iter()
                .any(|word| lower.contains(word));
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
fn anywhere(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            by_place(fields);
            fields.values_mut().for_each(anywhere);
        }
        Value::Array(items) => items.iter_mut().for_each(anywhere),
        Value::String(text) if text.contains("PRIVATE KEY-----") => *text = MASK.into(),
        Value::String(text) if text.contains("://") => *text = without_passwords(text),
        _ => {}
    }
}

fn by_place(fields: &mut Map<String, Value>) {
    let name = fields.get("name").and_then(Value::as_str);
    let is_secret = name.is_some_and(says_secret);
    for (field, value) in fields {
        match (field.as_str(), value) {
            ("value", Value::String(text)) if is_secret => *text = MASK.into(),
            // cloud-init data, which sets the initial password of a VM.
            ("userData" | "userDataBase64", Value::String(text)) => *text = MASK.into(),
            ("command" | "args", Value::Array(words)) => arguments(words),
            ("helm", helm) => chart_values(helm),
            _ => {}
        }
    }
}

fn arguments(words: &mut [Value]) {
    let mut is_secret = false;
    for word in words {
        let Value::String(word) = word else { continue };
        *word = match is_secret && !word.starts_with("--") {
            true => MASK.into(),
            false => masked(word),
        };
        is_secret = takes_secret(word);
    }
}

/// Masks the Helm values of an application, given as an object or as a YAML string.
fn chart_values(helm: &mut Value) {
    if let Some(values) = helm.get_mut("valuesObject") {
        by_key(values, false);
    }
    let Some(Value::String(text)) = helm.get_mut("values") else {
        return;
    };
    let written = serde_yaml::from_str(text).and_then(|mut values: Value| {
        by_key(&mut values, false);
        anywhere(&mut values);
        serde_yaml::to_string(&values)
    });
    *text = written.unwrap_or_else(|_| MASK.into());
}

/// Masks everything below a key with a secret-like name.
fn by_key(value: &mut Value, is_secret: bool) {
    match value {
        Value::Object(fields) => {
            for (key, value) in fields {
                by_key(value, is_secret || says_secret(key));
            }
        }
        Value::Array(items) => items.iter_mut().for_each(|item| by_key(item, is_secret)),
        Value::String(_) | Value::Number(_) if is_secret => *value = MASK.into(),
        _ => {}
    }
}

/// Whether the name of a variable, header or key suggests that its value is a secret.
fn says_secret(name: &str) -> bool {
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
    const ENDS: [&str; 4] = ["_PASS", "_PWD", "_KEY", "AUTHORIZATION"];
    /// Suffixes of names whose value is the location of a secret.
    const POINTERS: [&str; 5] = ["FILE", "NAME", "PATH", "URL", "DIR"];
    let upper = name.to_uppercase();
    let joined = upper.replace(['_', '-'], "");
    let ends = |all: &[&str]| all.iter().any(|end| upper.ends_with(end));
    ends(&ENDS) || (PARTS.iter().any(|part| joined.contains(part)) && !ends(&POINTERS))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn no_secret_stays_wherever_it_stands() {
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
            tidy(&mut object);
            assert!(!object.to_string().contains("hunter2"), "{object}");
        }
    }

    #[test]
    fn what_a_diagnosis_reads_stays() {
        let object = json!({
            "env": [{"name": "HOME", "value": "/tmp"}, {"name": "TOKEN_FILE", "value": "/run/token"}],
            "args": ["--csi-name=org.democratic-csi.nfs", "--show-token", "--port", "80"],
            "volumes": [{"secret": {"secretName": "riven"}}],
            "imageID": "docker-pullable://registry.lab:5000/plex@sha256:12",
            "helm": {"values": "image:\n  tag: next\n"},
        });
        let mut shown = object.clone();
        tidy(&mut shown);
        assert_eq!(shown, object);
    }
}
