//! Places a new request in the patch that sets its limit, and a new limit in the one that sets its
//! request. In the base, it would meet the values of other overlays.

use serde_json::{Value, json};

use super::winner::{deciding_layer, is_shared, pointer};
use crate::{
    domain::edit::{EditOp, FieldPath},
    gitops::{
        repository::draft::prefix,
        source::{
            place::Place,
            traced::{Layer, LayerEffect, Traced},
        },
    },
};

/// Returns the write that adds a field beside its counterpart, if it would otherwise go below that.
pub(super) fn counterpart(
    objects: &[Traced],
    object: &Traced,
    path: &FieldPath,
    value: &Value,
) -> Option<(Place, EditOp)> {
    let counterparts = path.counterparts();
    let existing = counterparts
        .iter()
        .filter(|other| other.get(&object.value).is_some());
    let position = existing
        .filter_map(|other| deciding_layer(objects, object, other))
        .max()?;
    let Layer { place, effect } = object.layers.get(position)?;
    if path.get(&object.value).is_some()
        || deciding_layer(objects, object, path) >= Some(position)
        || is_shared(objects, place)
    {
        return None;
    }
    if matches!(effect, LayerEffect::Merge { .. }) {
        return Some((place.join(&path.0), EditOp::Set(value.clone())));
    }
    let patch = place.parent();
    let patched = object
        .layers
        .iter()
        .rev()
        .find_map(|layer| match &layer.effect {
            LayerEffect::Operation { after, .. } if layer.place.parent() == patch => Some(after),
            _ => None,
        })?;
    Some((patch, EditOp::Append(add_operation(patched, path, value)?)))
}

/// Returns the operation of a JSON patch that adds a field, with the parents that are missing.
fn add_operation(object: &Value, path: &FieldPath, value: &Value) -> Option<Value> {
    let depth = (1..=path.0.len())
        .find(|depth| prefix(path, *depth).get(object).is_none_or(Value::is_null))?;
    let steps = pointer(path, object);
    let value = steps[depth..]
        .iter()
        .rev()
        .fold(value.clone(), |inner, key| json!({key: inner}));
    let escaped: Vec<String> = steps[..depth]
        .iter()
        .map(|step| step.replace('~', "~0").replace('/', "~1"))
        .collect();
    Some(json!({"op": "add", "path": format!("/{}", escaped.join("/")), "value": value}))
}
