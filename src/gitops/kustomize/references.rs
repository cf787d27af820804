//! Fields that name another object, which kustomize updates when it renames that object.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use crate::{
    domain::{
        edit::{FieldPath, PathStep},
        json::{name, text},
    },
    gitops::source::{target::kind, traced::Traced},
};

/// The last keys of a field's path, and the kind that the field names.
const REFERENCES: [(&str, &str); 19] = [
    ("/configMap/name", "ConfigMap"),
    ("/configMapRef/name", "ConfigMap"),
    ("/configMapKeyRef/name", "ConfigMap"),
    ("/secret/name", "Secret"),
    ("/secret/secretName", "Secret"),
    ("/tls/secretName", "Secret"),
    ("/envFrom/secretRef/name", "Secret"),
    ("/secretKeyRef/name", "Secret"),
    ("/imagePullSecrets/name", "Secret"),
    ("/serviceAccountName", "ServiceAccount"),
    ("/persistentVolumeClaim/claimName", "PersistentVolumeClaim"),
    ("/spec/volumeName", "PersistentVolume"),
    ("/storageClassName", "StorageClass"),
    ("/priorityClassName", "PriorityClass"),
    ("/spec/serviceName", "Service"),
    ("/backend/serviceName", "Service"),
    ("/backend/service/name", "Service"),
    ("/defaultBackend/service/name", "Service"),
    ("/clientConfig/service/name", "Service"),
];

/// Fields that name an object together with its kind.
const TYPED_REFERENCES: [&str; 3] = ["/scaleTargetRef", "/roleRef", "/subjects"];

/// Returns the mapping keys of a path as `/spec/volumes/configMap`.
pub(in crate::gitops) fn context(path: &FieldPath) -> String {
    let keys = path.0.iter().filter_map(|step| match step {
        PathStep::Key(key) => Some(format!("/{key}")),
        _ => None,
    });
    keys.collect()
}

/// Renames the references in a value that is at `context`. `rename` gets the kind and the name.
pub(in crate::gitops) fn rename_references(
    context: &str,
    value: &mut Value,
    rename: &dyn Fn(&str, &str) -> Option<String>,
) {
    if TYPED_REFERENCES.iter().any(|end| context.ends_with(end))
        && value["name"].is_string()
        && let Some(new) = rename(kind(value), text(&value["name"]))
    {
        value["name"] = new.into();
    }
    match value {
        Value::Object(fields) => {
            for (key, field) in fields {
                rename_references(&format!("{context}/{key}"), field, rename);
            }
        }
        Value::Array(items) => {
            for item in items {
                rename_references(context, item, rename);
            }
        }
        Value::String(name) => {
            let found = REFERENCES.iter().find(|(end, _)| context.ends_with(end));
            if let Some(new) = found.and_then(|(_, kind)| rename(kind, name)) {
                *name = new;
            }
        }
        _ => {}
    }
}

/// Makes references to an earlier name of an object use its current name.
pub(super) fn follow_renames(objects: &mut [Traced]) {
    let taken: BTreeSet<(&str, &str)> = objects
        .iter()
        .map(|object| (kind(&object.value), name(&object.value)))
        .collect();
    let mut renames = BTreeMap::new();
    for object in &*objects {
        let kind_of = kind(&object.value);
        let current = name(&object.value);
        for (_, former) in &object.former {
            if !taken.contains(&(kind_of, former.as_str())) {
                let entry = renames.entry((kind_of.to_owned(), former.clone()));
                entry.or_insert_with(|| current.to_owned());
            }
        }
    }
    for object in objects {
        rename_references("", &mut object.value, &|kind_of, reference| {
            let key = (kind_of.to_owned(), reference.to_owned());
            renames.get(&key).cloned()
        });
    }
}
