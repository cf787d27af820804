//! Writes a change of the merged values to the place that wins.
//!
//! From the weakest: the chart's `values.yaml`, each of `valueFiles`, `values` or `valuesObject`,
//! and `parameters`. A kustomization has `valuesFile`, `valuesInline` and `additionalValuesFiles`.

use serde_json::{Value, json};

use super::chart::{Chart, ReleaseDeclaration};
use crate::{
    domain::{
        edit::{EditOp, FieldEdit, FieldPath, PathStep},
        json::{items, text},
    },
    gitops::{
        error::SourceError,
        repository::draft::{Draft, prefix},
        source::place::Place,
    },
    yaml,
};

/// A document of values that can be edited.
struct Layer {
    root: Place,
    values: Value,
}

impl Layer {
    fn of_file(draft: &Draft, file: &str) -> Result<Self, SourceError> {
        Ok(Self {
            root: Place::document(file, 0),
            values: draft
                .documents(file)?
                .into_iter()
                .next()
                .unwrap_or_default(),
        })
    }

    fn has(&self, key: &FieldPath) -> bool {
        key.get(&self.values).is_some()
    }
}

impl Chart {
    /// Returns the place and the text of the values in the Application. `valuesObject` hides `values`.
    pub(super) fn inline_values(
        &self,
        draft: &Draft,
    ) -> Result<Option<(Place, String)>, SourceError> {
        let (place, object) = self.option(draft, "valuesObject")?;
        if object.is_object() {
            return Ok(Some((place, object.to_string())));
        }
        let (as_text, values) = self.option(draft, "values")?;
        // A chart from elsewhere is never edited, so its release can always get values.
        let can_add =
            self.remote.is_some() || matches!(self.release, ReleaseDeclaration::Entry(..));
        Ok(match values.as_str() {
            Some(text) => Some((as_text.inside(0), text.into())),
            None => can_add.then(|| (place, "{}".into())),
        })
    }

    /// Returns the chart's `values.yaml`, if it is in the checkout.
    fn defaults(&self, draft: &Draft) -> Result<Option<Layer>, SourceError> {
        let file = self.defaults_file(draft);
        file.map(|file| Layer::of_file(draft, &file)).transpose()
    }

    /// Returns the release's values that can be edited, from the weakest.
    fn layers(&self, draft: &Draft) -> Result<Vec<Layer>, SourceError> {
        let files = self.own_files().map(|file| Layer::of_file(draft, file));
        let mut layers = files.collect::<Result<Vec<_>, _>>()?;
        if let Some((root, text)) = self.inline_values(draft)? {
            let values = yaml::readable_documents(&text).pop().unwrap_or_default();
            let below = self.files[..self.inline_position].iter();
            let position = below.filter(|file| file.checkout.is_none()).count();
            layers.insert(position, Layer { root, values });
        }
        Ok(layers)
    }

    /// Returns the values that the checkout and the Application give, without those of other charts.
    pub(super) fn own_values(&self, draft: &Draft) -> Result<Value, SourceError> {
        let mut values = json!({});
        for layer in self.defaults(draft)?.into_iter().chain(self.layers(draft)?) {
            if layer.values.is_object() {
                merge(&mut values, layer.values);
            }
        }
        for parameter in items(&self.option_value(draft, "parameters")?) {
            let path = parameter_path(text(&parameter["name"]));
            let op = EditOp::Set(parameter["value"].clone());
            // A parameter can name an item of a list that only the chart has.
            FieldEdit { path, op }.apply(&mut values).ok();
        }
        Ok(values)
    }

    /// Changes the draft so that the merged values go from `old` to `new`, and returns the first
    /// place that changed.
    pub(super) fn write_values(
        &self,
        draft: &mut Draft,
        old: &Value,
        new: &Value,
    ) -> Result<Option<Place>, SourceError> {
        let mut old = old.clone();
        let mut writes = self.parameter_writes(draft, &mut old, new)?;

        let defaults = self.defaults(draft)?;
        let layers = self.layers(draft)?;
        // The chart is shared, so a key that only its defaults have is overridden if possible.
        let last_file = layers.iter().rfind(|layer| layer.root.path.0.is_empty());
        let overrides = last_file.or(layers.first());
        // A new key goes beside its neighbours. An earlier file may reach more releases, though.
        let beside = |key: &FieldPath| {
            let is_inline =
                |layer: &&Layer| layer.root.file.is_some() && !layer.root.path.0.is_empty();
            let own = layers.iter().filter(is_inline).chain(overrides);
            own.max_by_key(|layer| known_steps(key, &layer.values))
        };

        for (key, value) in changed_keys(&FieldPath::default(), &old, new) {
            let mut holders = layers.iter().filter(|layer| layer.has(&key));
            let at = |layer: &Layer| layer.root.join(&key.0);
            if let Some(value) = value {
                let holder = holders.next_back();
                if holder.is_none()
                    && let Some(added) = self.parameters_beside(draft, &key, value)?
                {
                    writes.extend(added);
                    continue;
                }
                let winner = holder.or_else(|| with_counterpart(&layers, beside(&key), &key));
                let winner = winner.or(defaults.as_ref());
                writes.extend(winner.map(|layer| (at(layer), EditOp::Set(value.clone()))));
                continue;
            }
            writes.extend(holders.map(|layer| (at(layer), EditOp::Remove)));
            let in_defaults = defaults.as_ref().filter(|layer| layer.has(&key));
            match (overrides, in_defaults) {
                (None, Some(defaults)) => writes.push((at(defaults), EditOp::Remove)),
                // A null deletes a default. In `valuesObject` it would not survive `kubectl apply`.
                (Some(layer), _)
                    if (in_defaults.is_some() || writes.is_empty())
                        && (layer.root.file.is_some() || layer.root.inline.is_some())
                        && defaults.as_ref().is_none_or(|own| own.root != layer.root) =>
                {
                    writes.retain(|(place, _)| *place != at(layer));
                    writes.push((at(layer), EditOp::Set(Value::Null)));
                }
                _ => {}
            }
        }
        let first = writes.first().map(|(place, _)| place.clone());
        for (place, op) in writes {
            draft.write(&place, op)?;
        }
        Ok(first)
    }

    /// Returns new parameters for a request or a limit, if a parameter sets its counterpart.
    fn parameters_beside(
        &self,
        draft: &Draft,
        key: &FieldPath,
        value: &Value,
    ) -> Result<Option<Vec<(Place, EditOp)>>, SourceError> {
        let (list, parameters) = self.option(draft, "parameters")?;
        let counterparts = key.counterparts();
        let is_counterpart =
            |parameter: &Value| counterparts.contains(&parameter_path(text(&parameter["name"])));
        let added = changed_keys(key, &json!({}), value)
            .into_iter()
            .map(|(key, value)| {
                let parameter = json!({"name": key.to_string(), "value": scalar_text(value?)?});
                Some((list.clone(), EditOp::Append(parameter)))
            });
        Ok(items(&parameters)
            .iter()
            .any(is_counterpart)
            .then(|| added.collect())
            .flatten())
    }

    /// Returns the changes to the parameters, and applies their new values to `old`.
    fn parameter_writes(
        &self,
        draft: &Draft,
        old: &mut Value,
        new: &Value,
    ) -> Result<Vec<(Place, EditOp)>, SourceError> {
        let (list, parameters) = self.option(draft, "parameters")?;
        let mut writes = Vec::new();
        for parameter in items(&parameters) {
            let path = parameter_path(text(&parameter["name"]));
            if path.get(old) == path.get(new) {
                continue;
            }
            let item = list.join(
                &FieldPath::default()
                    .item("name", parameter["name"].clone())
                    .0,
            );
            let Some(value) = path.get(new) else {
                writes.push((item, EditOp::Remove));
                continue;
            };
            if let Some(text) = scalar_text(value) {
                writes.push((item.key("value"), EditOp::Set(text.into())));
                let op = EditOp::Set(value.clone());
                FieldEdit { path, op }.apply(old)?;
            }
        }
        Ok(writes)
    }
}

/// Returns the layer for a new key: `usual`, unless a stronger one has the limit that bounds it, or the
/// request that it bounds.
fn with_counterpart<'l>(
    layers: &'l [Layer],
    usual: Option<&Layer>,
    key: &FieldPath,
) -> Option<&'l Layer> {
    let counterparts = key.counterparts();
    layers.iter().rfind(|layer| {
        usual.is_some_and(|usual| usual.root == layer.root)
            || counterparts.iter().any(|other| layer.has(other))
    })
}

fn merge(values: &mut Value, stronger: Value) {
    match (values, stronger) {
        (Value::Object(fields), Value::Object(stronger)) => {
            for (key, value) in stronger {
                merge(fields.entry(key).or_insert(Value::Null), value);
            }
        }
        (values, stronger) => *values = stronger,
    }
}

/// Returns the keys that differ, with their new value. Helm merges mappings and replaces lists.
pub(super) fn changed_keys<'v>(
    path: &FieldPath,
    old: &Value,
    new: &'v Value,
) -> Vec<(FieldPath, Option<&'v Value>)> {
    match (old, new) {
        _ if old == new => Vec::new(),
        (Value::Object(before), Value::Object(after)) => {
            let below = |key: &str| path.clone().keys(&[key]);
            let set = after
                .iter()
                .flat_map(|(key, new)| changed_keys(&below(key), &old[key], new));
            let removed = before.keys().filter(|key| !after.contains_key(*key));
            set.chain(removed.map(|key| (below(key), None))).collect()
        }
        _ => vec![(path.clone(), Some(new))],
    }
}

/// Parses the name of a parameter, such as `hosts[0].labels.example\.com/tier`.
fn parameter_path(name: &str) -> FieldPath {
    let name = name.replace("\\.", "\0");
    let steps = name.split(['.', '[']).map(|part| {
        let index = part.strip_suffix(']').and_then(|index| index.parse().ok());
        index.map_or_else(|| PathStep::Key(part.replace('\0', ".")), PathStep::Index)
    });
    FieldPath(steps.collect())
}

/// Counts the steps of a key that `values` has.
pub(super) fn known_steps(key: &FieldPath, values: &Value) -> usize {
    let is_known = |length: &usize| prefix(key, *length).get(values).is_some();
    (1..=key.0.len()).take_while(is_known).count()
}

/// Returns a scalar as a template prints it.
pub(super) fn scalar_text(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Bool(_) | Value::Number(_) => Some(value.to_string()),
        _ => None,
    }
}
