//! Reads the fields that a Kubernetes patch or manifest sets.

use serde_json::Value;

/// A scalar field and its new value, which is null if the field is removed.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Assignment {
    /// Keys and list indexes from the top of the object.
    pub path: Vec<String>,
    pub value: Value,
}

/// The assignments of a merge patch, a JSON patch or a stream of manifests, in JSON or YAML. `None`
/// if the text is none of these.
pub(super) fn assignments(text: &str) -> Option<Vec<Assignment>> {
    let mut found = Vec::new();
    for document in documents(text) {
        match &document {
            Value::Array(operations) => {
                for operation in operations {
                    json_patch(operation, &mut found);
                }
            }
            Value::Object(fields) => match fields.get("items").and_then(Value::as_array) {
                Some(items) => items.iter().for_each(|item| flatten(&[], item, &mut found)),
                None => flatten(&[], &document, &mut found),
            },
            _ => {}
        }
    }
    (!found.is_empty()).then_some(found)
}

/// The documents up to the first that cannot be parsed: `kubectl` applies those too.
fn documents(text: &str) -> Vec<Value> {
    if let Ok(json) = serde_json::from_str(text) {
        return vec![json];
    }
    // JSON whose quotes a shell has removed, for example when passed through `ssh`
    let is_unquoted = text.starts_with(['{', '[']) && !text.contains(['"', '\'']);
    let text = text.replace(':', if is_unquoted { ": " } else { ":" });
    let (readable, _) = crate::yaml::manifests(&text);
    readable
}

fn json_patch(operation: &Value, found: &mut Vec<Assignment>) {
    if operation["op"] != "test" {
        let pointer = operation["path"].as_str().unwrap_or_default();
        let path: Vec<String> = pointer.split('/').skip(1).map(str::to_owned).collect();
        flatten(&path, &operation["value"], found);
    }
}

fn flatten(path: &[String], value: &Value, found: &mut Vec<Assignment>) {
    let below = |key: String| [path, &[key]].concat();
    match value {
        Value::Object(fields) => {
            for (key, field) in fields {
                flatten(&below(key.clone()), field, found);
            }
        }
        Value::Array(items) => {
            for (index, item) in items.iter().enumerate() {
                flatten(&below(index.to_string()), item, found);
            }
        }
        scalar => found.push(Assignment {
            path: path.to_vec(),
            value: scalar.clone(),
        }),
    }
}
