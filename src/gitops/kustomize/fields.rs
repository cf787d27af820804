//! Paths in the form that kustomize's transformers use.

use serde_json::Value;

use crate::domain::{
    edit::{EditOp, FieldEdit, FieldPath, PathStep},
    json::items,
};

/// Returns the paths that `spec/ingress[]/from[]/podSelector` has in an object. Lists must exist,
/// but the keys after the last list need not.
pub(super) fn expand(spec: &str, root: &Value) -> Vec<FieldPath> {
    spec.split('/')
        .fold(vec![FieldPath::default()], |paths, part| {
            let paths = paths.into_iter();
            let paths = paths.map(|path| path.keys(&[part.trim_end_matches("[]")]));
            if !part.ends_with("[]") {
                return paths.collect();
            }
            paths.flat_map(|list| each_item(&list, root)).collect()
        })
}

/// Returns the path of each item of a list.
pub(super) fn each_item(list: &FieldPath, root: &Value) -> Vec<FieldPath> {
    let count = list.get(root).map_or(0, |list| items(list).len());
    let paths =
        (0..count).map(|index| FieldPath([&list.0[..], &[PathStep::Index(index)]].concat()));
    paths.collect()
}

/// Sets a field, and returns whether the object has a shape that allows it.
pub(super) fn set(root: &mut Value, path: &FieldPath, value: Value) -> bool {
    let path = path.clone();
    let op = EditOp::Set(value);
    FieldEdit { path, op }.apply(root).is_ok()
}
