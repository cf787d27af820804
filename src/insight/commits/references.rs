//! The objects that a manifest of any kind names.

use crate::domain::{ObjectRef, declared::manifest::namespace, edit::FieldPath};
use serde_json::Value;

pub(crate) fn references(manifest: &Value) -> Vec<ObjectRef> {
    let named = FieldPath::leaves(manifest)
        .into_iter()
        .filter_map(|(mut path, name)| {
            let kind = match path.key_names()[..] {
                ["metadata", "namespace"] => {
                    return Some(ObjectRef::new("Namespace", "", name.as_str()?));
                }
                ["metadata" | "status", ..] => return None,
                [.., "configMap" | "configMapRef" | "configMapKeyRef", "name"] => "ConfigMap",
                [
                    ..,
                    "secret" | "secretRef" | "secretKeyRef" | "imagePullSecrets",
                    "name",
                ]
                | [.., "secretName"] => "Secret",
                [.., "service" | "backendRefs", "name"]
                | [.., "serviceName"]
                | ["spec", "to", "name"] => "Service",
                [.., "claimName"] => "PersistentVolumeClaim",
                [.., "volumeName"] => "PersistentVolume",
                [.., "serviceAccountName"] => "ServiceAccount",
                [.., "storageClassName"] => "StorageClass",
                [.., "ingressClassName"] => "IngressClass",
                [.., "priorityClassName"] => "PriorityClass",
                [.., "networkName"] => "NetworkAttachmentDefinition",
                [.., "name"] => {
                    path.0.pop();
                    path.get(manifest)?["kind"].as_str()?
                }
                _ => return None,
            };
            let is_global = kind.ends_with("Class")
                || kind.starts_with("Cluster")
                || kind == "PersistentVolume";
            Some(ObjectRef::new(
                kind,
                if is_global { "" } else { namespace(manifest) },
                name.as_str()?,
            ))
        });
    named.collect()
}
