//! The edits that turn one version of a manifest into another.

use std::collections::BTreeSet;

use serde_json::Value;
use similar::{Algorithm, DiffTag, capture_diff_slices};

use crate::domain::edit::{EditOp, FieldEdit, FieldPath, PathStep};

/// Fields whose text is never a secret, nor is that of the fields below them.
const QUOTABLE: [&str; 9] = [
    "claimName",
    "image",
    "imagePullPolicy",
    "labels",
    "nodeSelector",
    "priorityClassName",
    "resources",
    "secretName",
    "serviceAccountName",
];

/// Returns the edits that turn the field at `path` from `before` into `after`. Null is a missing
/// field.
pub(crate) fn edits(path: FieldPath, before: &Value, after: &Value) -> Vec<FieldEdit> {
    let children = match (before, after) {
        _ if before == after => return Vec::new(),
        (Value::Object(old), Value::Object(new)) => {
            let removed = old.keys().filter(|key| !new.contains_key(*key));
            let keys = new.keys().chain(removed);
            Some(keys.cloned().map(PathStep::Key).collect())
        }
        (Value::Array(old), Value::Array(new)) => named_items(&path, old, new),
        _ => None,
    };
    let Some(children) = children else {
        let op = match after {
            Value::Null => EditOp::Remove,
            value => EditOp::Set(value.clone()),
        };
        return vec![FieldEdit { path, op }];
    };
    let mut all = Vec::new();
    for child in children {
        let step = FieldPath(vec![child.clone()]);
        let mut path = path.clone();
        let [old, new] = [before, after].map(|parent| step.get(parent).unwrap_or(&Value::Null));
        path.0.push(child);
        all.extend(edits(path, old, new));
    }
    all
}

/// Returns the items of two lists by name, unless a list must be replaced as a whole.
fn named_items(path: &FieldPath, old: &[Value], new: &[Value]) -> Option<Vec<PathStep>> {
    let old_names = unique_names(old)?;
    let new_names = unique_names(new)?;
    let (mut edited, removed): (Vec<&str>, Vec<&str>) =
        old_names.iter().partition(|name| new_names.contains(*name));
    let shared = new_names.iter().filter(|name| old_names.contains(*name));
    let is_reordered = !shared.eq(&edited);
    // An edit adds an item at the end. Init containers run in order, and `$(NAME)` is expanded only
    // after its variable.
    edited.extend(new_names.iter().filter(|name| !old_names.contains(*name)));
    let is_ordered = path.0.last() == Some(&PathStep::Key("initContainers".into()))
        || new.iter().any(|item| {
            let value = item["value"].as_str();
            value.is_some_and(|value| value.contains("$("))
        });
    if is_reordered || is_ordered && edited != new_names {
        return None;
    }
    let step = |name: &str| PathStep::Item {
        key: "name".into(),
        value: name.into(),
    };
    Some(edited.into_iter().chain(removed).map(step).collect())
}

fn unique_names(items: &[Value]) -> Option<Vec<&str>> {
    let mut names = Vec::new();
    for item in items {
        let name = item["name"].as_str().filter(|name| !names.contains(name))?;
        names.push(name);
    }
    Some(names)
}

/// Describes an edit of `manifest`. Text that may be a secret, such as a variable, is left out.
pub(crate) fn describe(FieldEdit { path, op }: &FieldEdit, manifest: &Value) -> String {
    let is_quotable = |step: &PathStep| match step {
        PathStep::Key(key) => QUOTABLE.contains(&key.as_str()),
        PathStep::Item { .. } | PathStep::Index(_) => false,
    };
    let quote = |value: &Value| match value {
        Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
        Value::String(text) if path.0.iter().any(is_quotable) => Some(text.clone()),
        _ => None,
    };
    let EditOp::Set(new) = op else {
        return format!("{path} is removed");
    };
    match (path.get(manifest).map(quote), quote(new)) {
        (Some(Some(old)), Some(new)) => format!("{path}: {old} → {new}"),
        (Some(_), _) => format!("{path} changes"),
        (None, Some(new)) => format!("{path} is added: {new}"),
        (None, None) => format!("{path} is added"),
    }
}

/// Returns a line with the old and the new value of each field that differs. Both versions must be
/// masked. Of a file or a list, only the lines or the items that differ are quoted.
pub(crate) fn changed_values(before: &Value, after: &Value) -> Vec<String> {
    let all = edits(FieldPath::default(), before, after);
    all.iter()
        .map(|edit| changed_value(&edit.path, before, after))
        .collect()
}

/// Returns the line of [`changed_values`] for one field.
pub(crate) fn changed_value(path: &FieldPath, before: &Value, after: &Value) -> String {
    describe_change(&path.to_string(), path.get(before), path.get(after))
}

fn describe_change(path: &str, old: Option<&Value>, new: Option<&Value>) -> String {
    if let (Some(Value::Array(old)), Some(Value::Array(new))) = (old, new) {
        return changed_items(path, old, new);
    }
    let quote = |own: Option<&Value>, other: Option<&Value>| match (own, other) {
        (Some(Value::String(own)), Some(Value::String(other)))
            if own.contains('\n') || other.contains('\n') =>
        {
            let shared: BTreeSet<&str> = other.lines().collect();
            let lines = own.lines().filter(|line| !shared.contains(line));
            format!("lines {}", lines.map(str::trim).collect::<Value>())
        }
        _ => own.map_or_else(|| "not set".into(), Value::to_string),
    };
    format!("{path} {} → {}", quote(old, new), quote(new, old))
}

/// Describes the items that differ between two lists. The value of a flag comes with that flag.
fn changed_items(path: &str, old: &[Value], new: &[Value]) -> String {
    let keys = |items: &[Value]| Vec::from_iter(items.iter().map(Value::to_string));
    let is_flag = |item: &Value| item.as_str().is_some_and(|word| word.starts_with('-'));
    let has_parts =
        |item: &Value| item.is_object() || item.as_str().is_some_and(|text| text.contains('\n'));
    let mut changes: Vec<String> = Vec::new();
    for op in capture_diff_slices(Algorithm::Myers, &keys(old), &keys(new)) {
        let (tag, dropped, added) = op.as_tag_tuple();
        let [was, is] = [&old[dropped.clone()], &new[added.clone()]];
        let subject = if changes.is_empty() { path } else { "and" };
        match tag {
            DiffTag::Equal => {}
            DiffTag::Insert => changes.push(format!("{subject} adds {}", Value::from(is))),
            DiffTag::Delete => changes.push(format!("{subject} drops {}", Value::from(was))),
            DiffTag::Replace if was.len() == is.len() && is.iter().all(has_parts) => {
                for (at, (was, is)) in added.zip(was.iter().zip(is)) {
                    changes.extend(edits(FieldPath::default(), was, is).iter().map(|edit| {
                        let field = &edit.path;
                        let dot = if field.0.is_empty() { "" } else { "." };
                        let path = format!("{path}[{at}]{dot}{field}");
                        describe_change(&path, field.get(was), field.get(is))
                    }));
                }
            }
            DiffTag::Replace => {
                let flag = new[..added.start].last();
                let flag = flag.filter(|flag| is_flag(flag) && !is.first().is_some_and(is_flag));
                let [was, is] = [was, is]
                    .map(|items| flag.into_iter().chain(items).cloned().collect::<Value>());
                changes.push(format!("{subject} changes {was} → {is}"));
            }
        }
    }
    if changes.is_empty() {
        return format!("{path} changes in a masked item");
    }
    changes.join(", ")
}

/// Like [`changed_values`], for the fields of an applied configuration that now have another value.
pub(crate) fn changed_since(applied: &Value, live: &Value) -> Vec<String> {
    changed_values(applied, &restricted(live, applied))
}

/// Returns a value without the fields that `applied` lacks, most of which are defaults. A missing
/// field counts as unchanged, because the server drops those that are empty.
fn restricted(live: &Value, applied: &Value) -> Value {
    match (live, applied) {
        (Value::Null, _) | (_, Value::Null) => applied.clone(),
        (_, Value::Object(fields)) => {
            let field =
                |(name, value): (&String, &Value)| (name.clone(), restricted(&live[name], value));
            Value::Object(fields.iter().map(field).collect())
        }
        (Value::Array(now), Value::Array(then)) if now.len() == then.len() => now
            .iter()
            .zip(then)
            .map(|(now, then)| restricted(now, then))
            .collect(),
        _ => live.clone(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Checks that the edits lead to `after`, and describes them.
    fn described(before: Value, after: Value) -> Vec<String> {
        let all = edits(FieldPath::default(), &before, &after);
        let mut edited = before.clone();
        all.iter().for_each(|edit| edit.apply(&mut edited).unwrap());
        assert_eq!(edited, after);
        all.iter().map(|edit| describe(edit, &before)).collect()
    }

    #[test]
    fn values_are_quoted_only_if_they_cannot_be_secret() {
        let env = |value: &str| json!([{"name": "A", "value": value}]);
        let before = json!({"image": "a:2", "env": env("hunter2"), "args": ["x"], "tty": true});
        let after = json!({"image": "a:1", "env": env("hunter1"), "args": ["y"], "stdin": true});
        assert_eq!(
            described(before, after),
            [
                "image: a:2 → a:1",
                "env[name=A].value changes",
                "args changes",
                "stdin is added: true",
                "tty is removed"
            ]
        );
    }

    #[test]
    fn a_default_is_no_change_since_the_last_apply() {
        let applied =
            json!({"ports": [{"port": 80}], "file": "a 1\nb 2\n", "size": 1, "tty": false});
        let live = json!({"ports": [{"port": 80, "name": ""}], "file": "a 1\nb 3\n", "size": 2, "ip": "x"});
        let expected = [r#"file lines ["b 2"] → lines ["b 3"]"#, "size 1 → 2"];
        assert_eq!(changed_since(&applied, &live), expected);
        assert_eq!(
            changed_values(&json!({}), &json!({"a": 1})),
            ["a not set → 1"]
        );
    }

    #[test]
    fn a_list_is_replaced_if_edits_of_its_items_would_give_another_order() {
        let list = |field: &str, names: &[&str]| {
            let items: Value = names.iter().map(|name| json!({"name": name})).collect();
            json!({ field: items })
        };
        for (field, before, after, expected) in [
            ("env", &["a"][..], &["a", "b"][..], "env[name=b] is added"),
            ("env", &["a", "b"], &["b"], "env[name=a] is removed"),
            ("env", &["a", "b"], &["b", "a"], "env changes"),
            ("env", &["a", "a"], &["a"], "env changes"),
            (
                "initContainers",
                &["b"],
                &["a", "b"],
                "initContainers changes",
            ),
        ] {
            let found = described(list(field, before), list(field, after));
            assert_eq!(found, [expected]);
        }
    }
}
