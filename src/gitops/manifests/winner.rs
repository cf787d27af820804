//! Finds the place that decides a field of an object.

use serde_json::Value;

use crate::{
    domain::edit::{FieldPath, PathStep},
    gitops::{
        patch::compare::{last_key, merge_key},
        repository::draft::prefix,
        source::{
            place::Place,
            traced::{Holder, Layer, LayerEffect, Traced},
        },
    },
};

/// How a place decides a field.
pub(super) enum Winner<'a> {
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
    let (winner, _) = find(objects, object, &object.layers, path);
    match winner {
        Winner::Operation(place) => place.key("value"),
        Winner::Chart(place)
        | Winner::Value(place)
        | Winner::Image { place, .. }
        | Winner::Data(place, ..)
        | Winner::Fixed(place, _) => place,
    }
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
pub(super) fn find<'a>(
    objects: &[Traced],
    object: &Traced,
    layers: &'a [Layer],
    path: &FieldPath,
) -> (Winner<'a>, &'a [Layer]) {
    let rendered_path = pointer(path, &object.value);
    let path = &mut path.clone();
    for (index, Layer { place, effect }) in layers.iter().enumerate().rev() {
        let is_at = |field: &FieldPath| pointer(field, &object.value) == rendered_path;
        let winner = match effect {
            LayerEffect::Chart => Some(Winner::Chart(place.clone())),
            LayerEffect::Merge { patch, before } => {
                decides(patch, before, path, is_shared(objects, place))
                    .then(|| Winner::Value(place.join(&path.0)))
            }
            LayerEffect::Operation {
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
            LayerEffect::Image {
                path,
                entry,
                before,
            } => is_at(path).then(|| Winner::Image {
                place: place.clone(),
                entry,
                before,
            }),
            LayerEffect::Field(field) => is_at(field).then(|| Winner::Value(place.clone())),
            LayerEffect::Data { key, holder } => match &rendered_path[..] {
                [data, wanted]
                    if data == "data" && key.as_ref().is_none_or(|key| key == wanted) =>
                {
                    Some(Winner::Data(place.clone(), holder, wanted.clone()))
                }
                _ => None,
            },
            LayerEffect::Fixed {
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
