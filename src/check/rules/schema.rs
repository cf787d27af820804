//! Finds the field of a schema that an unknown one was meant to be.

use std::collections::BTreeSet;

use serde_json::Value;

use crate::{
    domain::{
        declared::manifest::{group, kind},
        edit::{FieldPath, PathStep},
        json::{items, text},
    },
    text::similar::is_misspelling,
};

/// The OpenAPI v3 document of one API group and version.
pub(crate) struct ApiSchemas(pub Value);

impl ApiSchemas {
    fn resolved<'a>(&'a self, schema: &'a Value) -> &'a Value {
        let reference = schema["$ref"]
            .as_str()
            .or(schema["allOf"][0]["$ref"].as_str());
        let target = reference.and_then(|reference| self.0.pointer(reference.strip_prefix('#')?));
        target.unwrap_or(schema)
    }

    fn at(&self, manifest: &Value, path: &FieldPath) -> Option<&Value> {
        let root = self.0["components"]["schemas"]
            .as_object()?
            .values()
            .find(|schema| {
                let mut kinds = items(&schema["x-kubernetes-group-version-kind"]).iter();
                kinds.any(|own| own["kind"] == kind(manifest) && own["group"] == group(manifest))
            })?;
        path.0.iter().try_fold(root, |schema, step| {
            let child = match step {
                PathStep::Key(key) => schema["properties"]
                    .get(key)
                    .or(schema.get("additionalProperties")),
                PathStep::Item { .. } | PathStep::Index(_) => schema.get("items"),
            };
            Some(self.resolved(child?))
        })
    }

    /// Whether a schema has the type of a value, and all its keys.
    fn fits(&self, schema: &Value, value: &Value) -> bool {
        let schema = self.resolved(schema);
        match (text(&schema["type"]), value) {
            ("object", Value::Object(fields)) => {
                schema["properties"].is_null()
                    || fields
                        .keys()
                        .all(|key| schema["properties"][key].is_object())
            }
            ("array", Value::Array(all)) => {
                all.iter().all(|item| self.fits(&schema["items"], item))
            }
            ("", _)
            | ("string", Value::String(_))
            | ("boolean", Value::Bool(_))
            | ("integer" | "number", Value::Number(_)) => true,
            _ => false,
        }
    }

    /// Returns the fields of a mapping that a manifest does not set, and that can take a value.
    fn free_fields(&self, manifest: &Value, parent: &FieldPath, value: &Value) -> Vec<FieldPath> {
        let fields = self
            .at(manifest, parent)
            .and_then(|schema| schema["properties"].as_object());
        let fitting = fields
            .into_iter()
            .flatten()
            .filter(|(_, schema)| self.fits(schema, value));
        let paths = fitting.map(|(key, _)| parent.clone().keys(&[key]));
        paths.filter(|path| path.get(manifest).is_none()).collect()
    }

    /// Returns the only field with nearly that name beside an unknown one, or else with that name a level above or below.
    pub(crate) fn meant_field(&self, manifest: &Value, unknown: &FieldPath) -> Option<FieldPath> {
        let ([parent @ .., PathStep::Key(written)], value) =
            (&unknown.0[..], unknown.get(manifest)?)
        else {
            return None;
        };
        let parent = FieldPath(parent.to_vec());
        let below = parent
            .get(manifest)?
            .as_object()?
            .iter()
            .filter(|(_, field)| field.is_object());
        let mut levels: Vec<FieldPath> =
            below.map(|(key, _)| parent.clone().keys(&[key])).collect();
        let above = parent
            .0
            .iter()
            .rposition(|step| matches!(step, PathStep::Key(_)));
        levels.extend(above.map(|length| FieldPath(parent.0[..length].to_vec())));
        let beside = self.free_fields(manifest, &parent, value);
        let elsewhere = Vec::from_iter(
            levels
                .iter()
                .flat_map(|level| self.free_fields(manifest, level, value)),
        );
        let named = |paths: &[FieldPath], test: fn(&str, &str) -> bool| {
            let is_alike =
                |path: &&FieldPath| path.key_names().pop().is_some_and(|key| test(written, key));
            Vec::from_iter(paths.iter().filter(is_alike).cloned())
        };
        let ranks = [
            named(&beside, is_misspelling),
            named(&elsewhere, |written, key| written == key),
            named(&beside, differs_by_one_word),
        ];
        let mut best = ranks.into_iter().find(|paths| !paths.is_empty())?;
        if best.len() == 1 { best.pop() } else { None }
    }
}

/// Whether one name in camel case is the other with a further word, as `backupStorageLocation` and `storageLocation`.
fn differs_by_one_word(left: &str, right: &str) -> bool {
    let words = |name: &str| -> BTreeSet<String> {
        let letters: Vec<char> = name.chars().collect();
        let words = letters.chunk_by(|letter, next| letter.is_uppercase() || !next.is_uppercase());
        words
            .map(|word| String::from_iter(word).to_lowercase())
            .collect()
    };
    let left = words(left);
    let right = words(right);
    // With such a word, the name means the opposite, or the value has another unit.
    let changes_meaning = |word: &String| {
        [
            "disable", "enable", "exclude", "excluded", "max", "min", "no", "non", "not",
            "seconds", "skip",
        ]
        .contains(&&**word)
    };
    let further = Vec::from_iter(left.symmetric_difference(&right));
    matches!(further[..], [word] if !changes_meaning(word)) && left.len().max(right.len()) > 1
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn meant(key: &str, value: Value) -> Option<String> {
        let string = json!({"type": "string"});
        let template = json!({"type": "object", "properties": {
            "storageLocation": string, "ttl": string, "sourceName": string, "targetName": string,
            "disableHooks": {"type": "boolean"},
            "labelSelector": {"type": "object", "properties": {"matchLabels": {"type": "object"}}},
        }});
        let spec = json!({"properties": {"paused": {"type": "boolean"}, "template": {"allOf": [{"$ref": "#/components/schemas/template"}]}}});
        let root = json!({"x-kubernetes-group-version-kind": [{"group": "example.com", "kind": "Plan"}], "properties": {"spec": spec}});
        let schemas =
            ApiSchemas(json!({"components": {"schemas": {"template": template, "root": root}}}));
        let manifest = json!({"apiVersion": "example.com/v1", "kind": "Plan", "spec": {"template": {"ttl": "1h", key: value}}});
        let found = schemas.meant_field(&manifest, &FieldPath::of(&["spec", "template", key]));
        found.map(|path| path.to_string())
    }

    #[test]
    fn a_misspelt_misnamed_or_misplaced_field_is_found() {
        for (key, value, expected) in [
            (
                "storagelocation",
                json!("a"),
                "spec.template.storageLocation",
            ),
            (
                "storageLocatoin",
                json!("a"),
                "spec.template.storageLocation",
            ),
            (
                "backupStorageLocation",
                json!("a"),
                "spec.template.storageLocation",
            ),
            (
                "selector",
                json!({"matchLabels": {}}),
                "spec.template.labelSelector",
            ),
            ("paused", json!(true), "spec.paused"),
        ] {
            assert_eq!(meant(key, value).as_deref(), Some(expected), "{key}");
        }
    }

    #[test]
    fn nothing_is_guessed() {
        for (key, value) in [
            ("keepFor", json!("a")),
            ("name", json!("a")),
            ("TTL", json!("2h")),
            ("storageLocations", json!(["a"])),
            ("selector", json!({"app": "web"})),
            ("hooks", json!(true)),
        ] {
            assert_eq!(meant(key, value), None, "{key}");
        }
    }
}
