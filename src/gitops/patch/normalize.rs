//! Restates edits to a live object as the smallest edits to its rendered manifest.

use serde_json::Value;

use super::compare::{covers, last_key, merge_key, same};
use crate::{
    domain::{
        edit::{EditError, EditOp, FieldEdit, FieldPath, PathStep, replace_within},
        json::{items, text},
    },
    gitops::{error::SourceError, repository::draft::prefix},
};

/// Addresses list items by their merge key, because their positions differ between the cluster, the
/// base and the patches.
pub(in crate::gitops) fn by_merge_key(path: &FieldPath, manifest: &Value) -> FieldPath {
    let steps = path.0.iter().enumerate().map(|(depth, step)| {
        let keyed = || {
            let item = prefix(path, depth + 1).get(manifest)?;
            let list = prefix(path, depth).get(manifest)?.as_array()?;
            let key = merge_key(manifest, last_key(&path.0[..depth]))?;
            let value = item.get(key)?;
            let is_unique = list.iter().filter(|other| other[key] == *value).count() == 1;
            is_unique.then(|| PathStep::Item {
                key: key.into(),
                value: value.clone(),
            })
        };
        keyed().unwrap_or_else(|| step.clone())
    });
    FieldPath(steps.collect())
}

/// Returns the edits that `rendered` needs, one for each field that changes, and the result.
pub(in crate::gitops) fn needed(
    edits: &[FieldEdit],
    live: &Value,
    rendered: &Value,
) -> Result<(Vec<FieldEdit>, Value), SourceError> {
    let mut needed = Vec::new();
    let mut result = rendered.clone();
    let mut live = live.clone();
    for edit in edits {
        let path = by_merge_key(&edit.path, &live);
        require_containers(&path, &live, &result)?;
        let current = path.get(&result);
        let mut parts = Vec::new();
        match &edit.op {
            EditOp::Set(value) => {
                let manifests = LiveAndRendered {
                    live: &live,
                    rendered: &result,
                };
                manifests.split(&path, value, &mut parts);
            }
            // The rest of the string is Git's, which may differ from the cluster's.
            EditOp::Replace { within, old, new } => {
                let declared = current.map(text).unwrap_or_default();
                let applied = replace_within(within, within, old, new).unwrap_or_default();
                match replace_within(declared, within, old, new) {
                    Some(replaced) => {
                        let op = EditOp::Set(replaced.into());
                        parts.push(FieldEdit { path, op });
                    }
                    None if declared.contains(&applied) => {}
                    None => return Err(EditError::NoSuchText(path).into()),
                }
            }
            EditOp::Remove if current.is_none() => {}
            EditOp::Append(item) if has_new_item(current, path.get(&live), item) => {}
            op => parts.push(FieldEdit {
                path,
                op: op.clone(),
            }),
        }
        for part in &parts {
            part.apply(&mut result)?;
        }
        needed.extend(parts);
        edit.apply(&mut live)?;
    }
    Ok((needed, result))
}

/// Whether Git's list has the item more often than the cluster's. Arguments can repeat.
fn has_new_item(declared: Option<&Value>, live: Option<&Value>, item: &Value) -> bool {
    let count = |list: Option<&Value>| {
        let list = list.map(items).unwrap_or_default().iter();
        list.filter(|other| covers("", other, item)).count()
    };
    count(declared) > if item.is_object() { 0 } else { count(live) }
}

/// Fails if the path leads into a container that only the cluster has.
fn require_containers(path: &FieldPath, live: &Value, rendered: &Value) -> Result<(), SourceError> {
    for depth in 1..path.0.len() {
        let container = prefix(path, depth);
        let is_container = !matches!(path.0[depth - 1], PathStep::Key(_))
            && matches!(last_key(&container.0), "containers" | "initContainers");
        if is_container && container.get(live).is_some() && container.get(rendered).is_none() {
            return Err(SourceError::Untraceable {
                what: container.to_string(),
                reason: "the manifest in Git has no such container; a webhook adds it, or the checkout is outdated".into(),
            });
        }
    }
    Ok(())
}

struct LiveAndRendered<'a> {
    live: &'a Value,
    rendered: &'a Value,
}

impl LiveAndRendered<'_> {
    /// Splits setting a mapping or a list into the changes to its entries, which may be in
    /// different files.
    fn split(&self, path: &FieldPath, new: &Value, parts: &mut Vec<FieldEdit>) {
        let key = last_key(&path.0);
        let edit = |path: &FieldPath, op| FieldEdit {
            path: path.clone(),
            op,
        };
        let identity = merge_key(self.rendered, key).unwrap_or("name");
        let lines_up = |old: &[Value], new: &[Value]| {
            old.len() <= new.len() && old.iter().zip(new).all(|(a, b)| a[identity] == b[identity])
        };
        match (path.get(self.rendered), new) {
            (Some(old), _) if same(key, old, new) => {}
            (Some(Value::Object(old)), Value::Object(fields)) => {
                for (key, value) in fields {
                    let field = path.clone().keys(&[key]);
                    let is_default = !old.contains_key(key) && field.get(self.live) == Some(value);
                    if !is_default {
                        self.split(&field, value, parts);
                    }
                }
                let gone = old.keys().filter(|key| !fields.contains_key(*key));
                parts.extend(gone.map(|key| edit(&path.clone().keys(&[key]), EditOp::Remove)));
            }
            (Some(Value::Array(old)), Value::Array(list)) if lines_up(old, list) => {
                for (index, item) in list.iter().enumerate().take(old.len()) {
                    let mut field = path.clone();
                    field.0.push(PathStep::Index(index));
                    self.split(&by_merge_key(&field, self.rendered), item, parts);
                }
                let added = list[old.len()..].iter().cloned();
                parts.extend(added.map(|item| edit(path, EditOp::Append(item))));
            }
            _ => parts.push(edit(path, EditOp::Set(new.clone()))),
        }
    }
}
