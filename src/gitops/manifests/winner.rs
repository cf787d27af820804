//! Finds the place that decides a field of an object, and writes to it.

use serde_json::Value;

use super::{Effect, Layer, Traced, beside};
use crate::{
    domain::{
        edit::{EditOp, FieldEdit, FieldPath, PathStep},
        json::{name, text},
    },
    gitops::{
        compare::{last_key, merge_key},
        draft::{Draft, prefix},
        error::SourceError,
        helm::Chart,
        kustomize::{self, Holder, Image},
        place::Place,
        source::Source,
        target::{Identity, kind},
    },
};

/// How a place decides a field.
enum Winner<'a> {
    /// It holds the value.
    Value(Place),
    /// It is an operation of a JSON patch whose value is the field.
    Operation(Place),
    /// It is an entry of `images`.
    Image {
        place: Place,
        entry: &'a Value,
        before: &'a str,
    },
    /// It is an entry of `helmCharts`.
    Chart(Place),
    /// It is the part of a generator that holds this key of a ConfigMap.
    Data(Place, &'a Holder, String),
    /// It cannot be edited, for this reason.
    Fixed(Place, &'static str),
}

pub(in crate::gitops) fn place(objects: &[Traced], object: &Traced, path: &FieldPath) -> Place {
    if path.0.is_empty() {
        return object.manifest.clone();
    }
    match find(objects, object, &object.layers, path).0 {
        Winner::Operation(place) => place.key("value"),
        Winner::Chart(place)
        | Winner::Value(place)
        | Winner::Image { place, .. }
        | Winner::Data(place, ..)
        | Winner::Fixed(place, _) => place,
    }
}

/// Whether a lower layer still has what the edit removes, or the item whose key it changes.
pub(super) fn is_pending(object: &Traced, edit: &FieldEdit) -> bool {
    let current = edit.path.get(&object.value);
    match (&edit.op, &edit.path.0[..]) {
        (EditOp::Remove, [.., PathStep::Index(_)]) => false,
        (EditOp::Remove, _) => current.is_some_and(|value| !value.is_null()),
        (EditOp::Set(new), [.., PathStep::Item { key, .. }, PathStep::Key(field)]) => {
            key == field && current.is_some_and(|value| value != new)
        }
        _ => false,
    }
}

pub(super) fn write(
    draft: &mut Draft,
    objects: &[Traced],
    object: &Traced,
    edit: &FieldEdit,
) -> Result<Place, SourceError> {
    let mut op = edit.op.clone();
    if let EditOp::Set(value) | EditOp::Append(value) = &mut op {
        kustomize::rename_references(
            &kustomize::context(&edit.path),
            value,
            &|kind_of, reference| declared_name(objects, kind_of, reference),
        );
    }
    let mut layers = &object.layers[..];
    // A list that is merged by key can be extended in the place that declares it.
    let path = match (&op, merge_key(&object.value, last_key(&edit.path.0))) {
        (EditOp::Append(item), Some(key)) if !item[key].is_null() => {
            let path = edit.path.clone().item(key, item[key].clone());
            op = EditOp::Set(item.clone());
            path
        }
        _ => edit.path.clone(),
    };
    if let EditOp::Set(value) = &op
        && let Some((place, op)) = beside::counterpart(objects, object, &path, value)
    {
        draft.write(&place, op)?;
        return Ok(place);
    }
    loop {
        let (winner, below) = find(objects, object, layers, &path);
        let place = match (winner, &op) {
            (
                Winner::Image {
                    place,
                    entry,
                    before,
                },
                EditOp::Set(new),
            ) => {
                let (new, before) = (Image::parse(text(new)), Image::parse(before));
                match kustomize::write_image(draft, &place, entry, before, new)? {
                    None => return Ok(place),
                    Some(image) => (op, layers) = (EditOp::Set(image.into()), below),
                }
                continue;
            }
            (Winner::Data(place, holder, key), _) => {
                kustomize::write_data(draft, &place, holder, &key, &op)?;
                return Ok(place);
            }
            (Winner::Value(place), _) | (Winner::Operation(place), EditOp::Remove) => place,
            (Winner::Chart(entry), _) => {
                let id = Identity::of_manifest(&object.declared);
                return Chart::of_entry(draft, &entry)?.write(draft, &id, &FieldEdit { path, op });
            }
            (Winner::Operation(place), _) => place.key("value"),
            (Winner::Image { place, .. }, _) => {
                return Err(not_editable(
                    draft,
                    &path,
                    &place,
                    "an image can only be replaced",
                ));
            }
            (Winner::Fixed(place, reason), _) => {
                return Err(not_editable(draft, &path, &place, reason));
            }
        };
        draft.write(&place, op)?;
        return Ok(place);
    }
}

fn not_editable(draft: &Draft, path: &FieldPath, place: &Place, reason: &str) -> SourceError {
    SourceError::NotEditable {
        field: path.to_string(),
        place: draft.describe(place),
        reason: reason.into(),
    }
}

/// Returns the name in the files of the object that has this name in the cluster.
fn declared_name(objects: &[Traced], kind_of: &str, reference: &str) -> Option<String> {
    let names = [Some(reference), kustomize::without_hash(reference)];
    let mut objects = objects
        .iter()
        .filter(|object| kind(&object.value) == kind_of);
    let object = objects.find(|object| names.contains(&Some(name(&object.value))))?;
    Some(name(&object.declared).into())
}

/// Returns the position of the layer that decides a field, unless the manifest does.
pub(super) fn deciding_layer(
    objects: &[Traced],
    object: &Traced,
    path: &FieldPath,
) -> Option<usize> {
    match find(objects, object, &object.layers, path) {
        (Winner::Value(place), []) if place == object.manifest.join(&path.0) => None,
        (_, below) => Some(below.len()),
    }
}

/// Whether the layer at a place changes several objects.
pub(super) fn is_shared(objects: &[Traced], place: &Place) -> bool {
    let layers = objects.iter().flat_map(|object| &object.layers);
    layers
        .filter(|layer| layer.place == *place)
        .nth(1)
        .is_some()
}

/// Returns the last of `layers` that decides the field, or else the manifest, and the layers below.
fn find<'a>(
    objects: &[Traced],
    object: &Traced,
    layers: &'a [Layer],
    path: &FieldPath,
) -> (Winner<'a>, &'a [Layer]) {
    let (rendered_path, path) = (pointer(path, &object.value), &mut path.clone());
    for (index, Layer { place, effect }) in layers.iter().enumerate().rev() {
        let is_at = |field: &FieldPath| pointer(field, &object.value) == rendered_path;
        let winner = match effect {
            Effect::Chart => Some(Winner::Chart(place.clone())),
            Effect::Merge { patch, before } => {
                decides(patch, before, path, is_shared(objects, place))
                    .then(|| Winner::Value(place.join(&path.0)))
            }
            Effect::Operation {
                op,
                pointer,
                replaced,
                after,
            } => {
                let winner = of_operation(place, op, pointer, after, path);
                if let Some(replaced) = replaced {
                    restore_key(path, pointer, replaced, after);
                }
                winner
            }
            Effect::Image {
                path,
                entry,
                before,
            } => is_at(path).then(|| Winner::Image {
                place: place.clone(),
                entry,
                before,
            }),
            Effect::Field(field) => is_at(field).then(|| Winner::Value(place.clone())),
            Effect::Data { key, holder } => match &rendered_path[..] {
                [data, wanted]
                    if data == "data" && key.as_ref().is_none_or(|key| key == wanted) =>
                {
                    Some(Winner::Data(place.clone(), holder, wanted.clone()))
                }
                _ => None,
            },
            Effect::Fixed {
                path: field,
                reason,
            } => {
                let within = rendered_path.starts_with(&pointer(field, &object.value));
                within.then(|| Winner::Fixed(place.clone(), reason))
            }
        };
        if let Some(winner) = winner {
            return (winner, &layers[..index]);
        }
    }
    (Winner::Value(object.manifest.join(&path.0)), &[])
}

/// Whether a strategic merge patch sets the field, or replaces or introduces one of its parents. A
/// new field stays out of a patch that other objects share, where it can.
fn decides(patch: &Value, before: &Value, path: &FieldPath, is_shared: bool) -> bool {
    for depth in 1..=path.0.len() {
        let parent = prefix(path, depth);
        let Some(node) = parent.get(patch) else {
            return false;
        };
        let replaces = match node {
            Value::Object(fields) => fields.contains_key("$patch"),
            Value::Array(items) => {
                merge_key(before, last_key(&parent.0)).is_none()
                    || items.iter().any(|item| item["$patch"] == "replace")
            }
            _ => true,
        };
        let is_item = !matches!(path.0[depth - 1], PathStep::Key(_));
        if replaces || (parent.get(before).is_none() && (is_item || !is_shared)) {
            return true;
        }
    }
    true
}

fn of_operation<'a>(
    place: &Place,
    op: &str,
    changed: &[String],
    after: &Value,
    path: &FieldPath,
) -> Option<Winner<'a>> {
    let rest = path.0.get(changed.len()..)?;
    if !pointer(path, after).starts_with(changed) {
        return None;
    }
    match op {
        "add" | "replace" if rest.is_empty() => Some(Winner::Operation(place.clone())),
        "add" | "replace" => Some(Winner::Value(place.key("value").join(rest))),
        // The item at this position is the one after the removed one.
        "remove"
            if !matches!(
                path.0.get(changed.len().checked_sub(1)?),
                Some(PathStep::Key(_))
            ) =>
        {
            None
        }
        "remove" => Some(Winner::Fixed(place.clone(), "this patch removes it")),
        _ => Some(Winner::Fixed(
            place.clone(),
            "this patch takes it from another field",
        )),
    }
}

/// If an operation changed the field that identifies an item on the path, such as a port's number,
/// makes the path name the item as the layers below do.
fn restore_key(path: &mut FieldPath, changed: &[String], replaced: &Value, after: &Value) {
    if let Some((field, item)) = changed.split_last()
        && pointer(path, after).starts_with(item)
        && let Some(PathStep::Item { key, value }) = path.0[..item.len()].last_mut()
        && key == field
    {
        value.clone_from(replaced);
    }
}

/// Returns the steps of a path as a JSON pointer has them. A missing item matches no position.
pub(super) fn pointer(path: &FieldPath, root: &Value) -> Vec<String> {
    let steps = path.0.iter().enumerate().map(|(depth, step)| match step {
        PathStep::Key(key) => key.clone(),
        PathStep::Index(index) => index.to_string(),
        PathStep::Item { key, value } => {
            let list = prefix(path, depth).get(root).and_then(Value::as_array);
            let index = list.and_then(|list| step.position(list));
            index.map_or_else(|| format!("{key}={value}"), |index| index.to_string())
        }
    });
    steps.collect()
}
