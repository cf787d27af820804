//! Looks up the fields that a push changes in the live objects.

use std::collections::BTreeMap;

use serde_json::Value;

use super::site::name;
use crate::real::argocd::server::ArgoCd;

/// Manifests, by their API paths.
pub type Manifests = BTreeMap<String, Value>;

/// Returns the API path of a manifest that is applied in a namespace.
pub fn path_of(manifest: &Value, namespace: &str) -> String {
    let api = match manifest["apiVersion"].as_str().unwrap() {
        "v1" => "/api/v1".into(),
        other => format!("/apis/{other}"),
    };
    let kind = manifest["kind"].as_str().unwrap().to_lowercase();
    let singular = kind.trim_end_matches('s');
    format!(
        "{api}/namespaces/{namespace}/{singular}s/{}",
        name(manifest)
    )
}

/// Returns the scalars of a value, by their JSON pointers.
fn scalars(value: &Value, pointer: &str) -> BTreeMap<String, Value> {
    let below = |key: &str, value| scalars(value, &format!("{pointer}/{}", key.replace('/', "~1")));
    match value {
        Value::Null => BTreeMap::new(),
        Value::Object(fields) => fields
            .iter()
            .flat_map(|(key, value)| below(key, value))
            .collect(),
        Value::Array(items) => (0..)
            .zip(items)
            .flat_map(|(index, item)| below(&index.to_string(), item))
            .collect(),
        scalar => [(pointer.into(), scalar.clone())].into(),
    }
}

/// Returns each field that was added, changed or removed in Git, and is otherwise in the cluster.
pub async fn not_applied(argo: &ArgoCd, before: &Manifests, after: &Manifests) -> Vec<String> {
    let mut wrong = Vec::new();
    for (path, manifest) in after {
        let old = scalars(before.get(path).unwrap_or_default(), "");
        let new = scalars(manifest, "");
        let live = argo.get(path).await.unwrap_or_default();
        for pointer in old.keys().chain(new.keys()) {
            let wanted = new.get(pointer);
            let found = live.pointer(pointer);
            if wanted != old.get(pointer) && wanted != found {
                wrong.push(format!("{path}: {pointer} is {found:?}, not {wanted:?}"));
            }
        }
    }
    wrong.dedup();
    wrong
}
