//! Decides whether the files of a kustomization alone tell which objects it has.

use serde_json::Value;

use super::{
    file::{Kustomization, is_remote},
    patches,
};
use crate::{domain::json::text, gitops::repository::draft::Draft};

/// Fields that change neither an object's identity nor a field that leads to a deletion.
const NEUTRAL: [&str; 10] = [
    "apiVersion",
    "buildMetadata",
    "commonAnnotations",
    "commonLabels",
    "generatorOptions",
    "images",
    "kind",
    "labels",
    "metadata",
    "sortOptions",
];
const PATCHES: [&str; 3] = ["patches", "patchesJson6902", "patchesStrategicMerge"];
/// Fields whose effect on the identities of objects is evaluated.
const FOLLOWED: [&str; 9] = [
    "bases",
    "components",
    "configMapGenerator",
    "namePrefix",
    "nameSuffix",
    "namespace",
    "replicas",
    "resources",
    "secretGenerator",
];

/// Returns false for a remote base, a chart, a plugin, a replacement, a patch that may rename, and any unknown field.
pub(super) fn are_certain(draft: &Draft, kustomization: &Kustomization) -> bool {
    let dir = &kustomization.dir;
    let documents = draft.documents(&kustomization.file).unwrap_or_default();
    let [Value::Object(fields)] = documents.as_slice() else {
        return false;
    };
    let is_known = |key: &String| {
        let mut known = NEUTRAL.iter().chain(&PATCHES).chain(&FOLLOWED);
        known.any(|known| *known == key.as_str())
    };
    let mut included = ["resources", "bases", "components"]
        .into_iter()
        .flat_map(|key| kustomization.get(key));
    let mut patch_entries = PATCHES.into_iter().flat_map(|key| kustomization.get(key));
    fields.keys().all(is_known)
        && included.all(|(entry, _)| !is_remote(text(entry)) || draft.has(dir, text(entry)))
        && patch_entries.all(|(entry, place)| {
            // A remote patch has no documents.
            let documents = patches::read(draft, dir, entry, place).unwrap_or_default();
            entry["options"].is_null()
                && !documents.is_empty()
                && documents.iter().all(|(patch, _)| keeps_identity(patch))
        })
}

/// Whether a kustomization may change other fields of its objects that lead to a deletion.
pub(super) fn has_patches(kustomization: &Kustomization) -> bool {
    let mut keys = PATCHES.into_iter().chain(["replicas"]);
    keys.any(|key| kustomization.get(key).next().is_some())
}

/// Whether a patch leaves the kind, the name and the owners of its objects as they are.
fn keeps_identity(patch: &Value) -> bool {
    let is_safe = |operation: &Value| {
        let path = operation["path"].as_str().unwrap_or_default();
        let safe = [
            "/spec",
            "/data",
            "/metadata/annotations",
            "/metadata/labels",
        ];
        safe.iter().any(|start| path.starts_with(start))
    };
    match patch.as_array() {
        Some(operations) => operations.iter().all(is_safe),
        None => patch["metadata"]["ownerReferences"].is_null(),
    }
}
