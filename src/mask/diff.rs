//! Masks both sides of a diff, so that a changed secret still differs.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{count_masks, sanitize};

/// Follows a masked value that is not the same on the other side.
const CHANGED: &str = " (changed)";

/// Masks two versions of an object, and marks the secrets of `new` that `old` does not have.
pub(crate) fn mask_versions(old: &mut Value, new: &mut Value) {
    let mut known = BTreeSet::new();
    mask_and_visit(old, &mut |path, clear, masked| {
        let lines = hidden_lines(clear, masked);
        known.extend(lines.map(|(_, line)| (path.to_owned(), line.to_owned())));
    });
    mask_and_visit(new, &mut |path, clear, masked| {
        let changed: Vec<usize> = hidden_lines(clear, masked)
            .filter(|(_, line)| !known.contains(&(path.to_owned(), (*line).to_owned())))
            .map(|(at, _)| at)
            .collect();
        let is_aligned = clear.lines().count() == masked.lines().count();
        let lines = masked.split('\n').enumerate().map(|(at, line)| {
            let is_changed = changed.contains(&at) || (!is_aligned && !changed.is_empty());
            if is_changed && count_masks(line) > 0 {
                format!("{line}{CHANGED}")
            } else {
                line.to_owned()
            }
        });
        *masked = lines.collect::<Vec<_>>().join("\n");
    });
}

/// Receives the path of a value that was masked, its text before, and its text now.
type Visitor<'a> = dyn FnMut(&str, &str, &mut String) + 'a;

fn mask_and_visit(object: &mut Value, visitor: &mut Visitor<'_>) {
    let clear = object.clone();
    sanitize(object);
    visit("", &clear, object, visitor);
}

/// A path names the items of a list rather than counting them, because an insertion moves them.
fn visit(path: &str, clear: &Value, masked: &mut Value, visitor: &mut Visitor<'_>) {
    match masked {
        Value::Object(fields) => {
            for (name, value) in fields {
                visit(&format!("{path}/{name}"), &clear[name], value, visitor);
            }
        }
        Value::Array(items) => {
            for (at, item) in items.iter_mut().enumerate() {
                let name = clear[at]["name"].as_str().unwrap_or_default();
                visit(&format!("{path}/{name}"), &clear[at], item, visitor);
            }
        }
        Value::String(text) => match clear.as_str() {
            Some(clear) if clear == text.as_str() => {}
            Some(clear) => visitor(path, clear, text),
            None => visitor(path, &clear.to_string(), text),
        },
        _ => {}
    }
}

/// Returns the lines that the masking has changed, with their numbers.
fn hidden_lines<'a>(clear: &'a str, masked: &'a str) -> impl Iterator<Item = (usize, &'a str)> {
    let shown: BTreeSet<&str> = masked.lines().map(str::trim).collect();
    let lines = clear.lines().map(str::trim).enumerate();
    lines.filter(move |(_, line)| !shown.contains(line))
}
