//! Turns a strategic merge patch into edits.

use serde_json::Value;

use crate::{
    domain::{
        edit::{FieldEdit, FieldPath, PathStep},
        json::items,
    },
    fix::edits::target::{append, remove, set},
};

/// The lists that are merged item by item, each with the key that identifies an item. Any other
/// list is replaced.
const MERGE_KEYS: [(&str, &str); 5] = [
    ("containers", "name"),
    ("initContainers", "name"),
    ("env", "name"),
    ("volumes", "name"),
    ("volumeMounts", "mountPath"),
];

/// Returns the edits that have the effect of `patch` on `live`.
pub(super) fn edits(live: &Value, patch: &Value) -> Vec<FieldEdit> {
    let mut edits = Vec::new();
    // The other top-level fields only identify the object.
    let fields = patch.as_object().into_iter().flatten();
    let fields = fields.filter(|(key, _)| !matches!(&***key, "apiVersion" | "kind" | "metadata"));
    let paths = fields.map(|(key, _)| FieldPath::of(&[key]));
    let metadata = ["labels", "annotations"].map(|key| FieldPath::of(&["metadata", key]));
    for path in paths.chain(metadata) {
        if let Some(change) = path.get(patch) {
            let current = path.get(live).unwrap_or(&Value::Null);
            merge(path, current, change, &mut edits);
        }
    }
    edits
}

fn merge(path: FieldPath, live: &Value, patch: &Value, edits: &mut Vec<FieldEdit>) {
    match patch {
        _ if live == patch => {}
        Value::Null => edits.push(remove(path)),
        Value::Object(fields) if !fields.is_empty() => {
            let is_removed = |key: &String| fields.get(key).is_some_and(Value::is_null);
            let is_emptied = fields.values().all(Value::is_null)
                && live
                    .as_object()
                    .is_some_and(|live| live.keys().all(is_removed));
            if is_emptied {
                return edits.push(remove(path));
            }
            for (key, value) in fields {
                merge(path.clone().keys(&[key]), &live[key], value, edits);
            }
        }
        Value::Array(wanted) => merge_list(path, items(live), wanted, edits),
        _ => edits.push(set(path, patch.clone())),
    }
}

fn merge_list(path: FieldPath, live: &[Value], wanted: &[Value], edits: &mut Vec<FieldEdit>) {
    let is_list = |name: &str| matches!(path.0.last(), Some(PathStep::Key(key)) if key == name);
    let Some((_, key)) = MERGE_KEYS.into_iter().find(|(name, _)| is_list(name)) else {
        // Appending keeps the comments and the style of the existing items.
        return match wanted.strip_prefix(live) {
            Some(added) if !live.is_empty() => {
                edits.extend(added.iter().map(|item| append(path.clone(), item.clone())))
            }
            _ => edits.push(set(path, wanted)),
        };
    };
    for item in wanted {
        let item_path = path.clone().item(key, item[key].clone());
        match live.iter().find(|existing| existing[key] == item[key]) {
            Some(existing) => merge(item_path, existing, item, edits),
            None => edits.push(append(path.clone(), item.clone())),
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn lists_are_merged_by_key_extended_or_replaced() {
        let live = json!({"spec": {
            "containers": [{"name": "a"}, {"name": "b", "args": ["x"], "command": ["y"]}],
            "nodeSelector": {"disk": "ssd"},
        }});
        let patch = json!({"kind": "Pod", "metadata": {"name": "p"}, "spec": {
            "containers": [{"name": "b", "args": ["x", "z"], "command": ["z"], "tty": null}],
            "nodeSelector": {"disk": null},
        }});
        let container = FieldPath::of(&["spec", "containers"]).item("name", "b");
        let expected = [
            append(container.clone().keys(&["args"]), "z"),
            set(container.keys(&["command"]), json!(["z"])),
            remove(FieldPath::of(&["spec", "nodeSelector"])),
        ];
        assert_eq!(edits(&live, &patch), expected);
    }
}
