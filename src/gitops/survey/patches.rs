//! Applies the patches of a kustomization that name one kind, so that an overlay's values are seen.

use std::collections::BTreeMap;

use serde_json::Value;

use crate::{
    domain::{
        Declared, Documents,
        json::{items, name, text},
        repo_path::join,
    },
    gitops::{
        kustomize::{apply_operation, merge},
        source::target::kind,
    },
    yaml,
};

/// Patches the objects of the kustomization in `dir`. Returns each patched object's index with the
/// file of the patch, which is `None` for an inline patch.
pub(super) fn apply(
    documents: &Documents,
    (dir, kustomization): (&str, &Value),
    objects: &mut [Declared],
) -> BTreeMap<usize, Option<String>> {
    let mut patched = BTreeMap::new();
    for entry in entries(kustomization) {
        let file = path(entry).and_then(|path| join(dir, path));
        let patches = match &file {
            Some(file) => documents.get(file).cloned().unwrap_or_default(),
            None => yaml::documents(text(&entry["patch"])).0,
        };
        for patch in &patches {
            for (index, object) in objects.iter_mut().enumerate() {
                if selects(&entry["target"], patch, object) {
                    change(&mut object.manifest, patch);
                    patched.insert(index, file.clone());
                }
            }
        }
    }
    patched
}

/// Returns the paths of a kustomization's patches.
pub(super) fn paths(kustomization: &Value) -> impl Iterator<Item = &str> {
    entries(kustomization).filter_map(path)
}

fn entries(kustomization: &Value) -> impl Iterator<Item = &Value> {
    let keys = ["patchesStrategicMerge", "patches", "patchesJson6902"].into_iter();
    keys.flat_map(move |key| items(&kustomization[key]))
}

fn path(entry: &Value) -> Option<&str> {
    entry.as_str().or(entry["path"].as_str())
}

/// A target with a pattern or a selector selects nothing.
fn selects(target: &Value, patch: &Value, object: &Declared) -> bool {
    let (wanted_kind, wanted_name) = match target.is_object() {
        true => (text(&target["kind"]), text(&target["name"])),
        false => (kind(patch), name(patch)),
    };
    wanted_kind == object.kind()
        && ["", name(&object.manifest), object.name.as_str()].contains(&wanted_name)
        && target["labelSelector"].is_null()
        && target["annotationSelector"].is_null()
}

fn change(manifest: &mut Value, patch: &Value) {
    match patch {
        Value::Array(operations) => {
            for operation in operations {
                apply_operation(manifest, operation);
            }
        }
        Value::Object(_) => *manifest = merge(manifest, "", manifest, patch),
        _ => {}
    }
}
