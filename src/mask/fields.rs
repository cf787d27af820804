//! Masks the secrets in a JSON value, by the name and place of each field and by its text.

use std::borrow::Cow;

use serde_json::{Map, Value};

use super::{
    MASK, SECRET_FIELDS, mask_config_value, mask_keeping_lines, mask_values, signs::Signs, text,
};
use crate::domain::secret_patterns::{Sensitivity, groups_secrets, has_word};

/// Fields that identify something. References must still resolve after masking.
const IDENTIFIERS: &str = "name namespace uid kind apiVersion image imageID containerID labels matchLabels \
    nodeSelector selector";

/// The field that stands beside `secretKey` in an ExternalSecret.
pub(super) const REMOTE_REF: &str = "remoteRef";

/// Masks secrets at every depth, because templates, histories and revisions repeat the contents of
/// a spec.
pub(crate) fn mask_fields(value: &mut Value) {
    match value {
        Value::Object(fields) => {
            mask_config_map(fields);
            mask_related_fields(fields);
            let has_remote_ref = fields.contains_key(REMOTE_REF);
            for (name, value) in fields {
                if !is_key_name(name, has_remote_ref) {
                    mask_field(name, value);
                }
            }
        }
        Value::Array(items) => items.iter_mut().for_each(mask_fields),
        Value::String(text) => mask_string(text),
        _ => {}
    }
}

/// Whether a field is the `secretKey` of an ExternalSecret, which names a key and holds no value.
pub(super) fn is_key_name(field: &str, has_remote_ref: bool) -> bool {
    has_remote_ref && field == "secretKey"
}

/// Masks the values of a ConfigMap as configuration files.
fn mask_config_map(fields: &mut Map<String, Value>) {
    if fields.get("kind").is_none_or(|kind| kind != "ConfigMap") {
        return;
    }
    for (field, values) in fields {
        for (key, value) in values.as_object_mut().into_iter().flatten() {
            match (field.as_str(), value) {
                ("binaryData", value) => *value = MASK.into(),
                ("data", Value::String(text)) => *text = mask_config_value(key, text).into_owned(),
                _ => {}
            }
        }
    }
}

fn mask_field(name: &str, value: &mut Value) {
    match (name, &mut *value) {
        // A configuration may have anything under `name` or `image`, but not in one word.
        (_, Value::String(text)) if has_word(IDENTIFIERS, name) && !text.contains([' ', '=']) => {}
        (_, Value::Object(fields))
            if has_word(IDENTIFIERS, name) && fields.values().all(is_label) => {}
        // cloud-init data, which sets the initial password of a VM.
        ("userData" | "userDataBase64", Value::String(text)) => *text = MASK.into(),
        // The contents of a file in an Ignition config.
        ("source", Value::String(text)) if text.starts_with("data:") => *text = MASK.into(),
        (_, Value::String(text)) if sensitivity(name).hides(text) => *text = MASK.into(),
        ("tls", Value::Object(tls)) => {
            // A Route has the key itself here; other kinds may name its file.
            if let Some(Value::String(key)) = tls.get_mut("key")
                && !key.contains('.')
                && Sensitivity::Secret.hides(key)
            {
                *key = MASK.into();
            }
            mask_fields(value);
        }
        ("helm", Value::Object(helm)) => {
            mask_helm_values(helm);
            mask_fields(value);
        }
        _ => mask_fields(value),
    }
}

/// Whether a value is valid as that of a label.
fn is_label(value: &Value) -> bool {
    let is_valid = |c: char| c.is_ascii_alphanumeric() || "-_.".contains(c);
    value
        .as_str()
        .is_some_and(|text| text.chars().all(is_valid))
}

/// Classifies a field or an annotation, whose prefix names its owner rather than its value.
fn sensitivity(field: &str) -> Sensitivity {
    match field.rsplit_once('/') {
        _ if !Signs::of(field).has_name() => Sensitivity::Plain,
        Some(("checksum", _)) => Sensitivity::Plain,
        Some((_, name)) => Sensitivity::of(name),
        // The key of a selector, a taint or a Secret.
        None if field == "key" => Sensitivity::Plain,
        None => Sensitivity::of(field),
    }
}

/// Masks the fields whose meaning depends on a neighbor: the value of a variable, header or
/// parameter, and the arguments of a command.
fn mask_related_fields(fields: &mut Map<String, Value>) {
    if fields.contains_key("value") {
        let name = fields.get("name").and_then(Value::as_str);
        let name = name.filter(|name| Signs::of(name).has_name());
        let name = name.map_or(Sensitivity::Plain, Sensitivity::of);
        if let Some(Value::String(value)) = fields.get_mut("value")
            && name.hides(value)
        {
            *value = MASK.into();
        }
    }
    let mut lists: Vec<_> = fields
        .iter_mut()
        .filter(|(name, _)| ["command", "args", "extraArgs"].contains(&name.as_str()))
        .collect();
    lists.sort_by_key(|(name, _)| *name != "command");
    let items = lists
        .into_iter()
        .filter_map(|(_, list)| list.as_array_mut());
    let words = items.flatten().filter_map(|item| match item {
        Value::String(word) => Some(word),
        _ => None,
    });
    mask_arguments(words.collect());
}

/// Masks a command as one line, because the program or the flag before an argument tells whether it
/// is a secret.
fn mask_arguments(args: Vec<&mut String>) {
    if args.is_empty() {
        return;
    }
    let line: String = args.iter().flat_map(|arg| [arg.as_str(), " "]).collect();
    let secrets = text::secrets(&line);
    let mut start = 0;
    for arg in args {
        let end = start + arg.len();
        let inside = secrets
            .iter()
            .filter(|secret| (start..end).contains(&secret.start));
        let inside = inside.map(|secret| {
            // An argument needs no quotes, so a value that fills it may contain spaces.
            let flag = line.get(start..secret.start).unwrap_or_default();
            let is_flag = flag.starts_with("--") && flag.find(['=', ' ']) == Some(flag.len() - 1);
            if flag.is_empty() || is_flag {
                flag.len()..arg.len()
            } else {
                flag.len()..secret.end.min(end) - start
            }
        });
        *arg = text::replace(arg, inside.collect()).into_owned();
        start = end + 1;
    }
}

fn mask_string(text: &mut String) {
    if text.starts_with(['{', '['])
        && let Ok(original) = serde_json::from_str::<Value>(text)
    {
        let mut embedded = original.clone();
        if embedded["kind"] == "Secret" {
            mask_values(&mut embedded, &SECRET_FIELDS);
        }
        mask_fields(&mut embedded);
        if embedded != original {
            *text = embedded.to_string();
        }
    }
    if let Cow::Owned(masked) = mask_keeping_lines(text) {
        *text = masked;
    }
}

/// Masks the Helm values of an application, given as an object or as a YAML string.
fn mask_helm_values(helm: &mut Map<String, Value>) {
    if let Some(values) = helm.get_mut("valuesObject") {
        mask_by_key("", values, false);
    }
    if let Some(Value::String(text)) = helm.get_mut("values") {
        mask_values_text(text);
    }
}

/// Masks Helm values in YAML. A text that cannot be parsed is masked whole.
pub(super) fn mask_values_text(text: &mut String) {
    let written = crate::yaml::value(text).ok().and_then(|mut values: Value| {
        mask_by_key("", &mut values, false);
        mask_fields(&mut values);
        crate::yaml::to_string(&values).ok()
    });
    *text = written.unwrap_or_else(|| MASK.into());
}

/// Masks everything below a key with a secret-like name, except references to Secrets.
fn mask_by_key(name: &str, value: &mut Value, is_below_secret: bool) {
    let is_reference =
        ["name", "namespace", "secretName"].contains(&name) || name.starts_with("existing");
    let hides = |text: &str| {
        if is_below_secret && !is_reference {
            Sensitivity::Secret.hides(text)
        } else {
            Sensitivity::of(name).hides(text)
        }
    };
    match value {
        Value::Object(fields) => {
            let is_group = name == "stringData" || (groups_secrets(name) && !name.ends_with("Ref"));
            for (key, value) in fields {
                mask_by_key(key, value, is_below_secret || is_group);
            }
        }
        Value::Array(items) => items
            .iter_mut()
            .for_each(|item| mask_by_key(name, item, is_below_secret)),
        Value::String(text) if hides(text) => *value = MASK.into(),
        Value::Number(number) if hides(&number.to_string()) => *value = MASK.into(),
        _ => {}
    }
}
