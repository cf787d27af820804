//! The `images` of a kustomization.

use serde_json::Value;

use super::{
    fields::{each_item, set},
    file::Kustomization,
};
use crate::{
    domain::{
        edit::{EditOp, FieldPath},
        json::text,
    },
    gitops::{
        error::SourceError,
        patch::{compare::last_key, normalize::by_merge_key},
        repository::draft::Draft,
        source::{
            image::Image,
            place::Place,
            traced::{LayerEffect, Traced},
        },
    },
};

pub(super) fn apply(kustomization: &Kustomization, objects: &mut [Traced]) {
    for (entry, place) in kustomization.get("images") {
        let wanted = text(&entry["name"]);
        for object in &mut *objects {
            for path in image_paths(&FieldPath::default(), &object.value) {
                let before = path
                    .get(&object.value)
                    .map(text)
                    .unwrap_or_default()
                    .to_owned();
                let image = Image::parse(&before);
                if image.name == wanted || before == wanted {
                    let image = image.changed_by(Image::of_entry(entry)).to_string();
                    set(&mut object.value, &path, image.into());
                    let path = by_merge_key(&path, &object.value);
                    let entry = entry.clone();
                    object.record(
                        place.clone(),
                        LayerEffect::Image {
                            path,
                            entry,
                            before,
                        },
                    );
                }
            }
        }
    }
}

/// Returns the images of all containers below `at`, in an object of any kind.
fn image_paths(at: &FieldPath, root: &Value) -> Vec<FieldPath> {
    let children = match at.get(root) {
        Some(Value::Object(fields)) => fields.keys().map(|key| at.clone().keys(&[key])).collect(),
        _ => each_item(at, root),
    };
    if matches!(last_key(&at.0), "containers" | "initContainers") {
        return children
            .into_iter()
            .map(|container| container.keys(&["image"]))
            .collect();
    }
    children
        .iter()
        .flat_map(|child| image_paths(child, root))
        .collect()
}

/// Changes an entry so that it turns `before` into `new`. If the entry only renames the image and
/// the name stays, it is left alone, and the result is the image that the layer below must have.
pub(in crate::gitops) fn write_image(
    draft: &mut Draft,
    place: &Place,
    entry: &Value,
    before: Image<'_>,
    new: Image<'_>,
) -> Result<Option<String>, SourceError> {
    let old = Image::of_entry(entry);
    if !old.has_version() && before.changed_by(old).name == new.name {
        return Ok(Some(
            Image {
                name: before.name,
                ..new
            }
            .to_string(),
        ));
    }
    let keeps_name = old.name.is_empty() && new.name == before.name;
    if place.file.is_none() {
        let name = text(&entry["name"]);
        let setting = if keeps_name {
            new.to_string()
        } else {
            format!("{name}={new}")
        };
        draft.write(place, EditOp::Set(setting.into()))?;
        return Ok(None);
    }
    let keeps_version = !old.has_version() && (new.tag, new.digest) == (before.tag, before.digest);
    let version = if keeps_version { old } else { new };
    let wanted = Image {
        name: if keeps_name { "" } else { new.name },
        ..version
    };
    for ((key, old), (_, wanted)) in old.fields().into_iter().zip(wanted.fields()) {
        match wanted {
            _ if old == wanted => {}
            "" => draft.write(&place.key(key), EditOp::Remove)?,
            _ => draft.write(&place.key(key), EditOp::Set(wanted.into()))?,
        }
    }
    Ok(None)
}
