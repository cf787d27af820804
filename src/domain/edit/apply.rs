//! Applies an edit to a parsed manifest.

use serde_json::{Map, Value, json};

use super::{EditOp, FieldEdit, FieldPath, PathStep, replace_within};

/// An edit that does not fit the shape of the manifest.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum EditError {
    #[error("cannot change {0}: the path needs a mapping where the manifest has another type")]
    NotAMapping(FieldPath),
    #[error("cannot change {0}: the path needs a list where the manifest has another type")]
    NotAList(FieldPath),
    #[error("cannot change {0}: the list has no item at that position")]
    NoSuchItem(FieldPath),
    #[error("cannot change {0}: it does not contain the text to replace")]
    NoSuchText(FieldPath),
    #[error("cannot remove the whole manifest")]
    RemovesRoot,
}

impl FieldEdit {
    /// Applies the edit. A null on the path counts as missing, and removing a missing field changes
    /// nothing. After an error, `root` is unchanged.
    pub(crate) fn apply(&self, root: &mut Value) -> Result<(), EditError> {
        let mut edited = root.clone();
        match &self.op {
            EditOp::Set(value) => *self.path.get_or_create(&mut edited)? = value.clone(),
            EditOp::Append(item) => {
                let list = self.path.get_or_create(&mut edited)?;
                self.path.as_list(list)?.push(item.clone());
            }
            EditOp::Replace { within, old, new } => {
                let field = self.path.get_or_create(&mut edited)?;
                let text = replace_within(field.as_str().unwrap_or_default(), within, old, new);
                *field = text
                    .ok_or_else(|| EditError::NoSuchText(self.path.clone()))?
                    .into();
            }
            EditOp::Remove => self.path.remove(&mut edited)?,
        }
        *root = edited;
        Ok(())
    }
}

impl FieldPath {
    fn get_or_create<'v>(&self, root: &'v mut Value) -> Result<&'v mut Value, EditError> {
        self.0.iter().try_fold(root, |parent, step| {
            if let PathStep::Key(key) = step {
                return Ok(self.as_mapping(parent)?.entry(key).or_insert(Value::Null));
            }
            let items = self.as_list(parent)?;
            let position = match (step.position(items), step) {
                (Some(position), _) => position,
                (None, PathStep::Item { key, value }) => {
                    items.push(json!({ key: value }));
                    items.len() - 1
                }
                (None, _) => return Err(EditError::NoSuchItem(self.clone())),
            };
            Ok(&mut items[position])
        })
    }

    fn remove(&self, root: &mut Value) -> Result<(), EditError> {
        let (last, parents) = self.0.split_last().ok_or(EditError::RemovesRoot)?;
        if self.get(root).is_none() {
            return Ok(());
        }
        match (Self(parents.to_vec()).get_or_create(root)?, last) {
            (Value::Object(fields), PathStep::Key(key)) => drop(fields.shift_remove(key)),
            (Value::Array(items), step) => drop(step.position(items).map(|at| items.remove(at))),
            _ => {}
        }
        Ok(())
    }

    fn as_mapping<'v>(
        &self,
        value: &'v mut Value,
    ) -> Result<&'v mut Map<String, Value>, EditError> {
        if value.is_null() {
            *value = json!({});
        }
        let fields = value.as_object_mut();
        fields.ok_or_else(|| EditError::NotAMapping(self.clone()))
    }

    fn as_list<'v>(&self, value: &'v mut Value) -> Result<&'v mut Vec<Value>, EditError> {
        if value.is_null() {
            *value = json!([]);
        }
        let items = value.as_array_mut();
        items.ok_or_else(|| EditError::NotAList(self.clone()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edited(mut root: Value, path: &str, op: EditOp) -> Result<Value, EditError> {
        let path = path.parse().unwrap();
        FieldEdit { path, op }.apply(&mut root).map(|()| root)
    }

    #[test]
    fn missing_mappings_lists_and_named_items_are_created() {
        let set = EditOp::Set(json!("/tmp"));
        assert_eq!(
            edited(json!({"a": null}), "a.env[name=HOME].value", set),
            Ok(json!({"a": {"env": [{"name": "HOME", "value": "/tmp"}]}}))
        );
        let append = EditOp::Append(json!(1));
        assert_eq!(edited(json!({}), "a", append), Ok(json!({"a": [1]})));
    }

    #[test]
    fn removing_keeps_the_order_and_ignores_a_missing_field() {
        let root = json!({"a": 1, "b": [{"name": "x"}, {"name": "y"}], "c": 3});
        let without = |path| edited(root.clone(), path, EditOp::Remove).unwrap();
        assert!(without("a").to_string().starts_with(r#"{"b":"#));
        assert_eq!(without("b[name=x]")["b"], json!([{"name": "y"}]));
        assert_eq!(without("d.e"), root);
    }

    #[test]
    fn a_path_that_does_not_fit_is_an_error() {
        let set = |path| edited(json!({"a": 1, "b": []}), path, EditOp::Set(json!(2)));
        assert!(matches!(set("a.b"), Err(EditError::NotAMapping(_))));
        assert!(matches!(set("a[0]"), Err(EditError::NotAList(_))));
        assert!(matches!(set("b[0]"), Err(EditError::NoSuchItem(_))));
    }
}
