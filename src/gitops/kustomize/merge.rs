//! Strategic merge, as kustomize does it.

use serde_json::Value;

use crate::{domain::json::items, gitops::patch::compare::merge_key};

/// Merges a patch into `base`, which is the field `key` of `manifest`.
pub(in crate::gitops) fn merge(manifest: &Value, key: &str, base: &Value, patch: &Value) -> Value {
    match (patch, merge_key(manifest, key)) {
        (Value::Object(fields), _) => {
            let kept = if patch["$patch"] == "replace" {
                None
            } else {
                base.as_object()
            };
            let mut merged = kept.cloned().unwrap_or_default();
            for (key, field) in fields.iter().filter(|(key, _)| *key != "$patch") {
                if field.is_null() || field["$patch"] == "delete" {
                    merged.shift_remove(key);
                } else {
                    let field = merge(
                        manifest,
                        key,
                        merged.get(key).unwrap_or(&Value::Null),
                        field,
                    );
                    merged.insert(key.clone(), field);
                }
            }
            merged.into()
        }
        (Value::Array(list), Some(id)) => {
            let is_directive = |item: &&Value| item[id].is_null() && item["$patch"] == "replace";
            let base = if list.iter().any(|item| is_directive(&item)) {
                &[]
            } else {
                items(base)
            };
            // The items of the patch come first.
            let patched = list
                .iter()
                .filter(|item| !is_directive(item) && item["$patch"] != "delete");
            let patched = patched.map(|item| {
                let old = base.iter().find(|old| old[id] == item[id]);
                merge(manifest, "", old.unwrap_or(&Value::Null), item)
            });
            let others = base
                .iter()
                .filter(|old| !list.iter().any(|item| item[id] == old[id]));
            patched.chain(others.cloned()).collect()
        }
        _ => patch.clone(),
    }
}
