//! Requires that a patch changes the intended fields of one object, and nothing else.

use serde_json::Value;

use super::{
    compare::difference,
    kustomize::without_hash,
    source::Rendering,
    target::{Identity, group, name, reference},
};

fn is_same_object(left: &Value, right: &Value) -> bool {
    reference(left) == reference(right) && group(left) == group(right)
}

/// Gives a generated object, and the references to it, the name that it has in the cluster. The
/// hash in its name changes with its data.
pub(super) fn with_live_name(mut rendering: Rendering, id: &Identity) -> Rendering {
    let live = &*id.object.key.name;
    let is_renamed = |object: &&Value| {
        without_hash(name(object)).is_some_and(|plain| without_hash(live) == Some(plain)) && {
            let mut renamed = (*object).clone();
            renamed["metadata"]["name"] = live.into();
            id.matches(&renamed)
        }
    };
    if rendering.object(id).is_err()
        && let Some(object) = rendering.objects.iter().find(is_renamed)
    {
        let rendered = name(object).to_owned();
        for object in &mut rendering.objects {
            replace_strings(object, &rendered, live);
        }
    }
    rendering
}

fn replace_strings(value: &mut Value, old: &str, new: &str) {
    let replace = |child: &mut Value| replace_strings(child, old, new);
    match value {
        Value::String(text) if text == old => *text = new.into(),
        Value::Array(items) => items.iter_mut().for_each(replace),
        Value::Object(fields) => fields.values_mut().for_each(replace),
        _ => {}
    }
}

/// Returns the objects that only `after` has.
pub(super) fn added<'a>(before: &Rendering, after: &'a Rendering) -> Vec<&'a Value> {
    let is_new = |new: &&Value| !before.objects.iter().any(|old| is_same_object(old, new));
    after.objects.iter().filter(is_new).collect()
}

/// Describes the first difference other than the object becoming `expected`, and `new` more objects.
pub(super) fn problem(
    before: &Rendering,
    after: &Rendering,
    id: &Identity,
    expected: &Value,
    new: usize,
) -> Option<String> {
    if let (None, Some(reason)) = (&before.skipped, &after.skipped) {
        return Some(reason.clone());
    }
    for old in &before.objects {
        if !id.matches(old) && after.objects.contains(old) {
            continue;
        }
        let Some(changed) = after.objects.iter().find(|new| is_same_object(old, new)) else {
            return Some(format!("it removes or renames {}", reference(old)));
        };
        if id.matches(old) {
            if let Some(path) = difference("", expected, changed) {
                return Some(format!(
                    "{path} of {} is not rendered as intended",
                    id.object
                ));
            }
        } else if let Some(path) = difference("", old, changed) {
            return Some(format!("it also changes {path} of {}", reference(old)));
        }
    }
    let added = added(before, after);
    match added.get(new) {
        Some(extra) => Some(format!("it also adds {}", reference(extra))),
        None => (added.len() < new).then(|| "the source does not render the new file".into()),
    }
}
