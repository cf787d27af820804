//! One manifest of a checkout, and the place where it is written.

use serde_json::Value;

use crate::domain::{
    Kind, ObjectRef,
    edit::{FieldPath, PathStep},
};

/// A manifest as it would be applied.
#[derive(Clone, Debug)]
pub(super) struct Manifest {
    pub value: Value,
    /// Its file, or the kustomization or the chart that renders it.
    pub file: String,
    /// Its document in that file or in the rendered output, from 0.
    pub document: usize,
    /// Its position in that document, if the document is a list.
    pub item: Option<usize>,
    /// The position of the output that it is part of. `None` if it is applied as it is written.
    pub output: Option<usize>,
}

impl Manifest {
    /// Returns the objects in the documents of a file. Other YAML, such as a CI workflow, has none.
    pub(super) fn all_in(file: &str, documents: &[Value]) -> Vec<Self> {
        let mut all = Vec::new();
        for (document, value) in documents.iter().enumerate() {
            let mut add = |value: &Value, item| {
                let named = |field: &str| value["metadata"][field].is_string();
                if value["apiVersion"].is_string()
                    && value["kind"].is_string()
                    && (named("name") || named("generateName"))
                {
                    all.push(Self {
                        value: value.clone(),
                        file: file.into(),
                        document,
                        item,
                        output: None,
                    });
                }
            };
            match value["items"].as_array() {
                Some(items) => (0..)
                    .zip(items)
                    .for_each(|(nth, item)| add(item, Some(nth))),
                None => add(value, None),
            }
        }
        all
    }

    pub(super) fn text(&self, pointer: &str) -> &str {
        let value = self.value.pointer(pointer);
        value.and_then(Value::as_str).unwrap_or_default()
    }

    pub(super) fn with_file(&self) -> (&str, &Value) {
        (&self.file, &self.value)
    }

    pub(super) fn reference(&self) -> ObjectRef {
        let namespace = self.text("/metadata/namespace");
        let name = self.text("/metadata/name");
        ObjectRef::new(self.text("/kind"), namespace, name)
    }

    /// Whether it has a field that only an API server or a controller sets. Generators leave an empty
    /// status, such as `loadBalancer: {}`, which does not count.
    pub(super) fn was_applied(&self) -> bool {
        let stamps = ["uid", "resourceVersion", "creationTimestamp"];
        let mut stamps = stamps.iter().map(|field| &self.value["metadata"][field]);
        stamps.any(has_content) || has_content(&self.value["status"])
    }

    /// Sets the namespace if the manifest needs one and has none.
    pub(super) fn default_namespace(&mut self, namespace: &str) {
        let is_namespaced = match self.text("/kind") {
            "Role" | "RoleBinding" | "ServiceAccount" => true,
            kind => Kind::parse(kind).is_some_and(|kind| kind.resource().namespaced),
        };
        if is_namespaced && self.text("/metadata/namespace").is_empty() {
            self.value["metadata"]["namespace"] = namespace.into();
        }
    }

    /// Converts the place that a finding's evidence names, such as `spec.containers[web].image`, to a
    /// path, as far as the manifest has it.
    pub(super) fn path_of(&self, evidence: &str) -> FieldPath {
        let mut path = FieldPath::default();
        let mut rest = evidence;
        while !rest.is_empty() {
            let (name, after) = match rest.strip_prefix('[') {
                Some(inner) => inner.split_once(']').unwrap_or((inner, "")),
                None => rest.split_at(rest.find(['.', '[']).unwrap_or(rest.len())),
            };
            let longer = match path.get(&self.value) {
                Some(Value::Array(_)) => path.clone().item("name", name),
                _ => path.clone().keys(&[name]),
            };
            if longer.get(&self.value).is_none() {
                break;
            }
            (path, rest) = (longer, after.trim_start_matches('.'));
        }
        path
    }

    /// Returns a path from the root of its document.
    pub(super) fn in_document(&self, path: FieldPath) -> FieldPath {
        let list = self
            .item
            .map(|nth| [PathStep::Key("items".into()), PathStep::Index(nth)]);
        FieldPath(list.into_iter().flatten().chain(path.0).collect())
    }
}

fn has_content(value: &Value) -> bool {
    match value {
        Value::Null => false,
        Value::Bool(flag) => *flag,
        Value::Number(number) => number.as_i64() != Some(0),
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => items.iter().any(has_content),
        Value::Object(fields) => fields.values().any(has_content),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn pod(status: &Value) -> Manifest {
        let metadata = json!({"name": "a", "creationTimestamp": null, "labels": {"a.b/c": "d"}});
        let spec = json!({"containers": [{"name": "web", "image": "x"}]});
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec, "status": status});
        Manifest::all_in("pod.yaml", &[pod]).remove(0)
    }

    #[test]
    fn an_empty_status_is_no_sign_of_a_cluster() {
        assert!(!pod(&json!({"loadBalancer": {}, "replicas": 0})).was_applied());
        assert!(pod(&json!({"phase": "Pending"})).was_applied());
    }

    #[test]
    fn evidence_leads_to_the_deepest_field_that_exists() {
        for (evidence, path) in [
            (
                "spec.containers[web].image",
                "spec.containers[name=web].image",
            ),
            (
                "spec.containers[web].resources.limits",
                "spec.containers[name=web]",
            ),
            ("spec.containers[*].image", "spec.containers"),
            ("metadata.labels[a.b/c]", "metadata.labels[\"a.b/c\"]"),
            ("NetworkPolicy shop/*", ""),
        ] {
            assert_eq!(pod(&Value::Null).path_of(evidence).to_string(), path);
        }
    }
}
