//! Lists the objects of a local kustomization without running a program or using the network. It follows
//! only what decides which objects there are, and gives up on anything else that could.

use std::path::Path;

use serde_json::{Value, json};

use super::manifests::{Manifest, Reader, items, parse};

const FILE_NAMES: [&str; 3] = ["kustomization.yaml", "kustomization.yml", "Kustomization"];
const MAX_DEPTH: usize = 16;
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
/// Fields that [`build_into`] follows itself.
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
/// Kinds whose names get no prefix and no suffix.
const FIXED_NAMES: [&str; 3] = ["APIService", "CustomResourceDefinition", "Namespace"];

/// Returns `None` for a remote base, a chart, a plugin, a replacement, or a patch that may rename.
pub(super) fn build(reader: &mut Reader<'_>, directory: &Path) -> Option<Vec<Manifest>> {
    let mut objects = Vec::new();
    build_into(reader, directory, 0, &mut objects)?;
    Some(objects)
}

/// Adds the objects of a kustomization, and transforms all. A component starts with those of its parent.
fn build_into(
    reader: &mut Reader<'_>,
    directory: &Path,
    depth: usize,
    objects: &mut Vec<Manifest>,
) -> Option<()> {
    let mut files = FILE_NAMES.iter().map(|name| directory.join(name));
    let file = files.find(|file| file.exists() && depth < MAX_DEPTH)?;
    let [fields] = <[Value; 1]>::try_from(parse(&reader.text(&file)?)?).ok()?;
    let is_known = |key: &String| {
        let mut known = NEUTRAL.iter().chain(&PATCHES).chain(&FOLLOWED);
        known.any(|known| *known == key.as_str())
    };
    fields.as_object()?.keys().all(is_known).then_some(())?;
    let list = |key: &str| fields[key].as_array().into_iter().flatten();
    for entry in list("resources").chain(list("bases")) {
        let path = directory.join(entry.as_str()?);
        if path.is_dir() {
            let mut added = Vec::new();
            build_into(reader, &path, depth + 1, &mut added)?;
            objects.extend(added);
        } else {
            objects.extend(items(parse(&reader.text(&path)?)?));
        }
    }
    for (key, kind) in [
        ("configMapGenerator", "ConfigMap"),
        ("secretGenerator", "Secret"),
    ] {
        let generated = list(key).map(|entry| {
            let metadata = json!({"name": entry["name"], "namespace": entry["namespace"]});
            json!({"apiVersion": "v1", "kind": kind, "metadata": metadata})
        });
        objects.extend(items(generated.collect()));
    }
    for entry in list("components") {
        build_into(reader, &directory.join(entry.as_str()?), depth + 1, objects)?;
    }
    let mut is_patched = list("replicas").next().is_some();
    for entry in PATCHES.into_iter().flat_map(list) {
        is_patched = true;
        let text = match (
            entry["patch"].as_str(),
            entry["path"].as_str().or(entry.as_str()),
        ) {
            (Some(inline), _) => inline.to_owned(),
            (None, Some(inline)) if inline.contains('\n') => inline.to_owned(),
            (None, path) => reader.text(&directory.join(path?))?,
        };
        (entry["options"].is_null() && parse(&text)?.iter().all(keeps_identity)).then_some(())?;
    }
    for object in objects {
        object.is_patched |= is_patched;
        rename(&mut object.value, &fields)?;
    }
    Some(())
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

fn rename(object: &mut Value, fields: &Value) -> Option<()> {
    let text = |key: &str| fields[key].as_str().unwrap_or_default();
    let kind = object["kind"].as_str()?.to_owned();
    let metadata = object.get_mut("metadata")?.as_object_mut()?;
    if !text("namespace").is_empty() {
        let field = if kind == "Namespace" {
            "name"
        } else {
            "namespace"
        };
        metadata.insert(field.into(), text("namespace").into());
    }
    if !FIXED_NAMES.contains(&&*kind) {
        let name = metadata.get("name")?.as_str()?;
        let name = format!("{}{name}{}", text("namePrefix"), text("nameSuffix"));
        metadata.insert("name".into(), name.into());
    }
    Some(())
}
