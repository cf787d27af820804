//! Requires that a patch changes the intended fields of one object, what follows from them, and
//! nothing else.

use serde_json::Value;

use super::{
    compare::difference,
    derived::{self, Derived},
};
use crate::{
    domain::{edit::FieldEdit, json::name},
    gitops::source::{
        rendering::Rendering,
        target::{Identity, group, reference, without_hash},
    },
};

pub(in crate::gitops) fn is_same_object(left: &Value, right: &Value) -> bool {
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
pub(in crate::gitops) fn added<'a>(before: &Rendering, after: &'a Rendering) -> Vec<&'a Value> {
    let is_new = |new: &&Value| !before.objects.iter().any(|old| is_same_object(old, new));
    after.objects.iter().filter(is_new).collect()
}

/// What a patch is meant to do.
pub(in crate::gitops) struct Intent<'a> {
    pub id: &'a Identity,
    pub edits: &'a [FieldEdit],
    /// The object with those edits.
    pub expected: &'a Value,
    /// The number of objects that it adds.
    pub new_objects: usize,
}

/// Returns the changes that follow from the intended ones. The error describes the first other
/// difference.
pub(in crate::gitops) fn compare(
    before: &Rendering,
    after: &Rendering,
    intent: &Intent<'_>,
) -> Result<Vec<Derived>, String> {
    if before.skipped.is_none()
        && let Some(reason) = &after.skipped
    {
        return Err(reason.clone());
    }
    let mut all = Vec::new();
    for old in &before.objects {
        let is_target = intent.id.matches(old);
        if !is_target && after.objects.contains(old) {
            continue;
        }
        let Some(changed) = after.objects.iter().find(|new| is_same_object(old, new)) else {
            return Err(format!("it removes or renames {}", reference(old)));
        };
        let mut expected = if is_target { intent.expected } else { old }.clone();
        for derived in derived::find(&expected, changed, intent.edits, &after.objects) {
            // A field that is edited has to get the value of its edit.
            let path = &derived.edit.path;
            if path.get(old) == path.get(&expected) && derived.edit.apply(&mut expected).is_ok() {
                all.push(derived);
            }
        }
        if let Some(path) = difference("", &expected, changed) {
            return Err(if path.get(old) == path.get(&expected) {
                format!("it also changes {path} of {}", reference(old))
            } else {
                format!("{path} of {} is not rendered as intended", intent.id.object)
            });
        }
    }
    let added = added(before, after);
    match added.get(intent.new_objects) {
        Some(extra) => Err(format!("it also adds {}", reference(extra))),
        None if added.len() < intent.new_objects => {
            Err("the source does not render the new file".into())
        }
        None => Ok(all),
    }
}
