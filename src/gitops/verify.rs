//! Requires that a patch changes the intended fields of one object, and nothing else.

use serde_json::Value;

use super::{
    compare::difference,
    source::Rendering,
    target::{Identity, group, reference},
};

fn is_same_object(left: &Value, right: &Value) -> bool {
    reference(left) == reference(right) && group(left) == group(right)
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
