//! Applies the patches of a kustomization.

use serde_json::Value;

use super::{
    file::{Kustomization, is_remote},
    json_patch,
    merge::merge,
    select::{is_named_by, selects},
};
use crate::{
    domain::json::text,
    gitops::{
        error::SourceError,
        repository::draft::{Draft, yaml_error},
        source::{
            place::Place,
            traced::{LayerEffect, Traced},
        },
    },
    yaml,
};

/// Applies the entries of the list `key`.
pub(super) fn apply(
    draft: &Draft,
    kustomization: &Kustomization,
    key: &str,
    objects: &mut Vec<Traced>,
) -> Result<(), SourceError> {
    for (entry, place) in kustomization.get(key) {
        let target = entry.get("target").filter(|target| target.is_object());
        if is_remote(entry["path"].as_str().unwrap_or_default()) {
            for object in objects.iter_mut() {
                object.is_approximate |= target.is_none_or(|target| selects(target, object));
            }
        }
        for (patch, place) in read(draft, &kustomization.dir, entry, place)? {
            let applies = |object: &Traced| match target {
                Some(target) => selects(target, object),
                None => is_named_by(&patch, object),
            };
            if patch["$patch"] == "delete" {
                objects.retain(|object| !applies(object));
            }
            for object in objects.iter_mut().filter(|object| applies(object)) {
                match &patch {
                    Value::Array(operations) => {
                        apply_operations(draft, operations, &place, object)?
                    }
                    Value::Object(_) => apply_merge(&patch, &entry["options"], &place, object),
                    _ => {}
                }
            }
        }
    }
    Ok(())
}

/// Returns the documents of an entry, which is a path, a patch, or a mapping with either.
pub(super) fn read(
    draft: &Draft,
    dir: &str,
    entry: &Value,
    place: &Place,
) -> Result<Vec<(Value, Place)>, SourceError> {
    let (source, inline) = match (entry.as_str(), entry["patch"].as_str()) {
        (Some(patch), _) if patch.contains(['\n', '{']) => (patch, Some(place.clone())),
        (Some(path), _) => (path, None),
        (None, Some(patch)) if !patch.is_empty() => (patch, Some(place.key("patch"))),
        (None, _) => (text(&entry["path"]), None),
    };
    if let Some(place) = inline {
        let documents = yaml::edit::documents(source);
        let documents = documents.map_err(|err| yaml_error(&draft.describe(&place))(err))?;
        return Ok(documents
            .into_iter()
            .zip((0..).map(|index| place.inside(index)))
            .collect());
    }
    if is_remote(source) {
        return Ok(Vec::new());
    }
    let file = draft.resolve(dir, source)?;
    let places = (0..).map(|index| Place::document(&file, index));
    Ok(draft.documents(&file)?.into_iter().zip(places).collect())
}

fn apply_merge(patch: &Value, options: &Value, place: &Place, object: &mut Traced) {
    let mut patch = patch.clone();
    // These only identify the object.
    if let Some(fields) = patch.as_object_mut() {
        fields.retain(|key, _| {
            key != "apiVersion" && (key != "kind" || options["allowKindChange"] == true)
        });
    }
    if let Some(Value::Object(fields)) = patch.get_mut("metadata") {
        fields.retain(|key, _| {
            key != "namespace" && (key != "name" || options["allowNameChange"] == true)
        });
    }
    let before = object.value.clone();
    object.update(|value| *value = merge(&before, "", &before, &patch));
    object.record(place.clone(), LayerEffect::Merge { patch, before });
}

fn apply_operations(
    draft: &Draft,
    operations: &[Value],
    place: &Place,
    object: &mut Traced,
) -> Result<(), SourceError> {
    for (index, operation) in operations.iter().enumerate() {
        let op = text(&operation["op"]);
        if op == "test" {
            continue;
        }
        let mut after = object.value.clone();
        let pointer = json_patch::apply(&mut after, operation);
        if pointer.is_none() && object.is_approximate {
            continue;
        }
        let pointer = pointer.ok_or_else(|| SourceError::Invalid {
            file: draft.describe(&place.index(index)),
            problem: format!(
                "cannot {op} {}: the object has no such path",
                text(&operation["path"])
            ),
        })?;
        let replaced = object.value.pointer(text(&operation["path"])).cloned();
        object.update(|value| value.clone_from(&after));
        let op = op.into();
        object.record(
            place.index(index),
            LayerEffect::Operation {
                op,
                pointer,
                replaced,
                after,
            },
        );
    }
    Ok(())
}
