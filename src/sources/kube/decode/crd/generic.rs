//! Decodes the metadata and conditions of JSON objects, and objects that are kept as raw JSON.

use serde_json::{Map, Value};

use super::Json;
use crate::{
    domain::{Condition, Custom, List, Meta},
    sources::kube::{translate::Translator, wire},
};

impl Translator {
    /// Decodes the metadata of a JSON object. An object without metadata gets an empty name.
    pub(crate) fn json_meta(&mut self, object: Json<'_>) -> Meta {
        let wire: Option<wire::ObjectMeta> =
            serde_json::from_value(object.at("metadata").0.clone()).ok();
        self.meta(wire)
    }

    /// Decodes the conditions at `path`.
    pub(crate) fn json_conditions(&mut self, object: Json<'_>, path: &str) -> List<Condition> {
        object
            .list(path)
            .map(|condition| Condition {
                since: condition.time("lastTransitionTime").into(),
                ..self.condition(
                    condition.text("type"),
                    condition.text("status"),
                    condition.text("reason"),
                    condition.text("message"),
                    None,
                )
            })
            .collect()
    }

    /// Decodes an object of a kind that has no dedicated struct.
    pub(crate) fn custom(&mut self, mut object: Value) -> Custom {
        let meta = self.json_meta(Json(&object));
        let conditions = self.json_conditions(Json(&object), "status.conditions");
        let api_version = self.text(Json(&object).text("apiVersion"));
        let kind = self.text(Json(&object).text("kind"));
        if let Some(fields) = object.as_object_mut() {
            for field in ["metadata", "apiVersion", "kind"] {
                fields.remove(field);
            }
        }
        Custom {
            meta,
            api_version,
            kind,
            conditions,
            body: compact(object),
        }
    }
}

/// Removes the spare capacity that parsing leaves in objects and arrays: half of their memory.
fn compact(value: Value) -> Value {
    match value {
        Value::Object(fields) => {
            let mut exact = Map::with_capacity(fields.len());
            for (name, value) in fields {
                exact.insert(name, compact(value));
            }
            Value::Object(exact)
        }
        Value::Array(items) => {
            let mut exact = Vec::with_capacity(items.len());
            exact.extend(items.into_iter().map(compact));
            Value::Array(exact)
        }
        scalar => scalar,
    }
}
