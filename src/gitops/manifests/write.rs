//! Writes an edit to the place that decides its field.

use super::{
    beside,
    winner::{Winner, find},
};
use crate::{
    domain::{
        edit::{EditOp, FieldEdit, FieldPath, PathStep},
        json::{name, text},
    },
    gitops::{
        error::SourceError,
        helm::Chart,
        kustomize,
        patch::compare::{last_key, merge_key},
        repository::draft::Draft,
        source::{
            Source,
            image::Image,
            place::Place,
            target::{Identity, kind, without_hash},
            traced::Traced,
        },
    },
};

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
                let new = Image::parse(text(new));
                let before = Image::parse(before);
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
    let names = [Some(reference), without_hash(reference)];
    let mut objects = objects
        .iter()
        .filter(|object| kind(&object.value) == kind_of);
    let object = objects.find(|object| names.contains(&Some(name(&object.value))))?;
    Some(name(&object.declared).into())
}
