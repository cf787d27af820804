//! OpenAPI v3 for the built-in kinds, enough for `kubectl explain` and client-side validation.
//! Field names and types come from the protobuf table.

use serde_json::{Map, Value, json};

use super::kinds::{KINDS, ServedKind};

const MESSAGES: &str = include_str!("../../../assets/lab/protobuf.txt");

/// Returns the index of documents served at `/openapi/v3`.
pub(super) fn index() -> Value {
    let mut paths = Map::new();
    for kind in KINDS.iter().filter(|kind| message(kind).is_some()) {
        let path = prefix(kind);
        paths.insert(
            path.clone(),
            json!({"serverRelativeURL": format!("/openapi/v3/{path}?hash=lab")}),
        );
    }
    json!({"paths": paths})
}

/// An OpenAPI v2 document in protobuf that contains only its version.
pub(super) const EMPTY_V2: &[u8] = b"\x0a\x032.0";
/// The media type of OpenAPI v2 in protobuf.
pub(super) const V2: &str = "application/com.github.proto-openapi.spec.v2@v1.0+protobuf";

/// Returns the document for one group and version, such as `api/v1` or `apis/apps/v1`.
pub(super) fn document(path: &str) -> Option<Value> {
    let kinds: Vec<&ServedKind> = KINDS
        .iter()
        .filter(|kind| prefix(kind) == path && message(kind).is_some())
        .collect();
    if kinds.is_empty() {
        return None;
    }
    let mut schemas: Map<String, Value> = lines()
        .map(|(name, fields)| (name.to_owned(), schema(fields)))
        .collect();
    let mut paths = Map::new();
    for kind in kinds {
        let gvk = json!({"group": kind.group, "version": kind.version, "kind": kind.kind});
        if let Some(kind_schema) = message(kind).and_then(|name| schemas.get_mut(name)) {
            kind_schema["x-kubernetes-group-version-kind"] = json!([gvk]);
            kind_schema["properties"]["apiVersion"] = json!({"type": "string"});
            kind_schema["properties"]["kind"] = json!({"type": "string"});
        }
        let middle = if kind.namespaced {
            "/namespaces/{namespace}"
        } else {
            ""
        };
        paths.insert(
            format!("/{path}{middle}/{}", kind.plural),
            json!({"get": {"x-kubernetes-action": "list", "x-kubernetes-group-version-kind": gvk, "responses": {}}}),
        );
        // This parameter tells kubectl that the server validates fields, so kubectl need not.
        let checked =
            json!([{"name": "fieldValidation", "in": "query", "schema": {"type": "string"}}]);
        paths.insert(
            format!("/{path}{middle}/{}/{{name}}", kind.plural),
            json!({"patch": {"x-kubernetes-action": "patch", "x-kubernetes-group-version-kind": gvk, "parameters": checked, "responses": {}}}),
        );
    }
    Some(
        json!({"openapi": "3.0.0", "info": {"title": "Kubernetes", "version": "v1.33.5"}, "paths": paths, "components": {"schemas": schemas}}),
    )
}

fn prefix(kind: &ServedKind) -> String {
    if kind.group.is_empty() {
        format!("api/{}", kind.version)
    } else {
        format!("apis/{}/{}", kind.group, kind.version)
    }
}

fn lines() -> impl Iterator<Item = (&'static str, &'static str)> {
    MESSAGES
        .lines()
        .filter(|line| !line.starts_with('#'))
        .filter_map(|line| line.split_once(' '))
}

/// Returns the name of a kind's message in the table.
fn message(kind: &ServedKind) -> Option<&'static str> {
    let name = super::protobuf::message_name(kind)?;
    lines()
        .map(|(candidate, _)| candidate)
        .find(|candidate| **candidate == *name)
}

/// Returns the schema of a message whose fields are given as `name=number:type`.
fn schema(fields: &'static str) -> Value {
    let mut properties = Map::new();
    let mut parts = Vec::new();
    for field in fields.split(' ') {
        let Some((name, type_name)) = field
            .split_once('=')
            .and_then(|(name, rest)| rest.split_once(':').map(|(_, type_name)| (name, type_name)))
        else {
            continue;
        };
        if name == "." {
            parts.push(type_schema(type_name));
        } else {
            properties.insert(name.to_owned(), field_schema(type_name));
        }
    }
    let own = json!({"type": "object", "properties": properties});
    if parts.is_empty() {
        return own;
    }
    // Messages that are inlined in JSON become parts of an `allOf`.
    parts.push(own);
    json!({"allOf": parts})
}

fn field_schema(of: &str) -> Value {
    if let Some(of) = of.strip_prefix("[]") {
        json!({"type": "array", "items": type_schema(of)})
    } else if let Some(of) = of.strip_prefix("{}") {
        json!({"type": "object", "additionalProperties": type_schema(of)})
    } else {
        type_schema(of)
    }
}

fn type_schema(type_name: &str) -> Value {
    match type_name {
        "string" | "quantity" => json!({"type": "string"}),
        "int" => json!({"type": "integer"}),
        "bool" => json!({"type": "boolean"}),
        "bytes" => json!({"type": "string", "format": "byte"}),
        "time" => json!({"type": "string", "format": "date-time"}),
        "int-or-string" => json!({"type": "string", "format": "int-or-string"}),
        "json" => json!({"type": "object"}),
        message => json!({"$ref": format!("#/components/schemas/{message}")}),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pod_schema_includes_containers() {
        let paths = index();
        assert!(paths["paths"]["api/v1"].is_object() && paths["paths"]["apis/apps/v1"].is_object());
        let core = document("api/v1").unwrap();
        let pod = &core["components"]["schemas"]["Pod"];
        assert_eq!(
            pod["properties"]["spec"]["$ref"],
            "#/components/schemas/PodSpec"
        );
        assert_eq!(pod["x-kubernetes-group-version-kind"][0]["kind"], "Pod");
        let spec = &core["components"]["schemas"]["PodSpec"]["properties"];
        assert_eq!(
            spec["containers"]["items"]["$ref"],
            "#/components/schemas/Container"
        );
        assert!(document("apis/argoproj.io/v1alpha1").is_none());
    }
}
