//! Builds patches for manifests in Git, in the form that kustomize and `oc patch` accept.

use serde_json::{Value, json};

use crate::domain::{Kind, Meta};

/// Builds a patch from an object's identity and the fields to change.
pub(super) fn patch(kind: Kind, meta: &Meta, change: Value) -> String {
    manifest(
        kind.as_str(),
        &kind.api_version(),
        &meta.key.namespace,
        &meta.key.name,
        change,
    )
}

/// Builds a manifest from its parts; an empty namespace is omitted.
pub(super) fn manifest(
    kind: &str,
    version: &str,
    namespace: &str,
    name: &str,
    mut change: Value,
) -> String {
    let mut metadata = json!({"name": name});
    if !namespace.is_empty() {
        metadata["namespace"] = namespace.into();
    }
    if let Some(more) = change.get_mut("metadata").map(Value::take)
        && let Value::Object(fields) = more
    {
        for (field, value) in fields {
            metadata[field] = value;
        }
    }
    let mut document = json!({"apiVersion": version, "kind": kind, "metadata": metadata});
    if let Value::Object(fields) = change {
        for (field, value) in fields.into_iter().filter(|(field, _)| field != "metadata") {
            document[field] = value;
        }
    }
    crate::yaml::to_string(&document).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::domain::Key;

    #[test]
    fn a_patch_names_its_object_first() {
        let meta = Meta {
            key: Key::new("media", "plex"),
            ..Meta::default()
        };
        let change = json!({"metadata": {"labels": {"a": "b"}}, "spec": {"paused": true}});
        assert_eq!(
            patch(Kind::Deployment, &meta, change),
            "apiVersion: apps/v1\nkind: Deployment\nmetadata:\n  name: plex\n  namespace: media\n  labels:\n    a: b\nspec:\n  paused: true\n"
        );
    }
}
